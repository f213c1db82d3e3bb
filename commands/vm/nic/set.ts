/**
 * The `vm nic set` command, which changes a guest's network card. For a running guest we ask for a confirmation,
 * because the change may make it unreachable.
 */
import { z } from 'zod'
import { checkChangedAddresses } from '../../../src/cluster/guests/address-check.ts'
import { planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { findNic, nicArgs, nicChanges, requireBridge } from '../../../src/cluster/guests/network.ts'
import { guestsEn, guestsEs } from '../../../src/cluster/guests/texts.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['cambiar'] },
  workers: [limitToKeys(guestConfig, ['net', 'ipconfig'])],
  args: z.object({ guest: arg.guest(), nic: arg.device().optional(), ...nicArgs, connected: arg.boolean().optional() }),
  positionals: ['guest', 'nic'],
  mainArguments: ['nic', 'bridge', 'vlan', 'connected'],
  text: {
    en: {
      summary: 'Change a network card',
      act: 'Change a network card',
      args: {
        guest: 'Name or VMID',
        nic: 'Such as net0. Default: its only one',
        ...guestsEn.nicArgs,
        connected: 'false: disconnect it',
      },
      strings: {
        title: 'Change {nic} of {guest}',
        running: 'Changing {nic} of {guest}',
        click: 'Under "Hardware" or "Network" double-click {nic}: {newValues}',
        interrupts: 'Open connections of the guest can break.',
      },
    },
    es: {
      summary: 'Cambiar una tarjeta de red',
      act: 'Cambiar tarjeta de red',
      args: {
        guest: 'Nombre o VMID',
        nic: 'Como net0. Por defecto: la única',
        ...guestsEs.nicArgs,
        connected: 'false: desconectarla',
      },
      strings: {
        title: 'Cambiar {nic} de {guest}',
        running: 'Cambiando {nic} de {guest}',
        click: 'En «Hardware» o «Network», doble clic en {nic}: {newValues}',
        interrupts: 'Las conexiones abiertas del guest pueden cortarse.',
      },
    },
  },
  phrases: {
    en: [
      '(put|move|set) {guest} on vlan {number}',
      'change the (network|nic|vlan|ip|gateway) of {guest}',
      '(give|put) {guest} the (ip|gateway)',
      ['disconnect the network of {guest}', 'connected:false'],
    ],
    es: ['cambiar la vlan de {guest}'],
  },
  examples: [
    { input: 'vm nic set web1 net0 vlan:30', plans: 'guest-config' },
    { input: 'ct nic set dns1 ip:10.0.0.53/24 gateway:10.0.0.1', plans: 'guest-config' },
    { input: 'vm nic set web1 ip:dhcp', refuses: 'no-cloud-init' },
  ],
  async plan(context) {
    const { args, proxmox, translate, strings } = context
    const { guest, nic: typedNic, ...settings } = args
    if (Object.keys(settings).length === 0) throw new UserError('nothing-to-change')

    const facts = await readUnlockedGuest(context, guest)
    const nic = findNic(facts, typedNic)
    // Check that the node has the bridge and VLAN. The card's current value fills in whichever of them wasn't typed.
    await requireBridge(proxmox, facts.guest.node, args, facts.config[nic])

    const mayLoseConnection = facts.state.status !== 'stopped'
    const changes = nicChanges(facts, nic, settings, strings)
    const plan = await planConfigChanges(context, facts, guestConfig, {
      values: { nic },
      defaults: { nic },
      changes,
      warnings: mayLoseConnection ? [translate('interrupts')] : [],
      risk: mayLoseConnection ? 'endangers' : undefined,
    })
    // Check whether another guest already has the new IP address.
    return checkChangedAddresses(context, plan, facts, changes)
  },
})
