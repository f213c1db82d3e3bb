/** The `vm nic remove` command, which removes a network card from a guest, with a warning if it is the only one. */
import { z } from 'zod'
import { planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { describeNic, findNic, nicsOf } from '../../../src/cluster/guests/network.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['quitar'] },
  risk: 'endangers',
  workers: [limitToKeys(guestConfig, ['net'])],
  args: z.object({ guest: arg.guest(), nic: arg.device().optional() }),
  positionals: ['guest', 'nic'],
  text: {
    en: {
      summary: 'Remove a network card',
      act: 'Remove a network card',
      args: { guest: 'Name or VMID', nic: 'Such as net0. Default: its only one' },
      strings: {
        title: 'Remove {nic} from {guest}',
        running: 'Removing {nic} from {guest}',
        click: 'Under "Hardware" or "Network" select {nic}, then "Remove"',
        last: 'This is its only network card.',
      },
    },
    es: {
      summary: 'Quitar una tarjeta de red',
      act: 'Quitar tarjeta de red',
      args: { guest: 'Nombre o VMID', nic: 'Como net0. Por defecto: la única' },
      strings: {
        title: 'Quitar {nic} de {guest}',
        running: 'Quitando {nic} de {guest}',
        click: 'En «Hardware» o «Network» selecciona {nic}, luego «Remove»',
        last: 'Es su única tarjeta de red.',
      },
    },
  },
  phrases: {
    en: ['remove the nic of {guest}'],
    es: ['quitar la tarjeta de red de {guest}'],
  },
  examples: [
    { input: 'vm nic remove db1 net0', plans: 'guest-config' },
    { input: 'vm nic remove db1 net5', refuses: 'which-nic' },
  ],
  async plan(context) {
    const { args, translate, strings } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const nic = findNic(facts, args.nic)
    return planConfigChanges(context, facts, guestConfig, {
      values: { nic },
      defaults: { nic },
      changes: [{ key: nic, label: nic, before: describeNic(facts.config[nic], strings), after: '-' }],
      warnings: nicsOf(facts.config).length === 1 ? [translate('last')] : [],
    })
  },
})
