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
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './set.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  workers: [limitToKeys(guestConfig, ['net', 'ipconfig'])],
  args: z.object({ guest: arg.guest(), nic: arg.device().optional(), ...nicArgs, connected: arg.boolean().optional() }),
  positionals: ['guest', 'nic'],
  mainArguments: ['nic', 'bridge', 'vlan', 'connected'],
  text,
  phrases,
  examples,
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
