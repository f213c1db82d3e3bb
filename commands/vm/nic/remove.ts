/** The `vm nic remove` command, which removes a network card from a guest, with a warning if it is the only one. */
import { z } from 'zod'
import { planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { describeNic, findNic, nicsOf } from '../../../src/cluster/guests/network.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './remove.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  risk: 'endangers',
  workers: [limitToKeys(guestConfig, ['net'])],
  args: z.object({ guest: arg.guest(), nic: arg.device().optional() }),
  positionals: ['guest', 'nic'],
  text,
  phrases,
  examples,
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
