/**
 * The `vm nic add` command, which adds a network card to a guest. A VM gets a VirtIO card, and a container's card uses
 * DHCP by default.
 */
import { z } from 'zod'
import { checkChangedAddresses } from '../../../src/cluster/guests/address-check.ts'
import { freeSlot, planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { defaultBridge, nicArgs, nicChanges, requireBridge } from '../../../src/cluster/guests/network.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './add.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  // `guest-config` can change any configuration key, but this command only needs the privileges for network settings.
  workers: [limitToKeys(guestConfig, ['net', 'ipconfig'])],
  args: z.object({ guest: arg.guest(), ...nicArgs }),
  positionals: ['guest', 'bridge'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, strings } = context
    const facts = await readUnlockedGuest(context, args.guest)
    await requireBridge(proxmox, facts.guest.node, { ...args, bridge: args.bridge ?? defaultBridge })
    const changes = nicChanges(facts, freeSlot(facts, 'net'), args, strings)
    const plan = await planConfigChanges(context, facts, guestConfig, { changes })
    // Check whether another guest already has the new IP address.
    return checkChangedAddresses(context, plan, facts, changes)
  },
})
