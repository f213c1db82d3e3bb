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
import { guestsEn, guestsEs } from '../../../src/cluster/guests/texts.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['agregar'] },
  // `guest-config` can change any configuration key, but this command only needs the privileges for network settings.
  workers: [limitToKeys(guestConfig, ['net', 'ipconfig'])],
  args: z.object({ guest: arg.guest(), ...nicArgs }),
  positionals: ['guest', 'bridge'],
  text: {
    en: {
      summary: 'Add a network card',
      act: 'Add a network card',
      args: { guest: 'Name or VMID', ...guestsEn.nicArgs },
      strings: {
        title: 'Add a network card to {guest}',
        running: 'Adding a network card to {guest}',
        click: 'Under "Hardware" or "Network": "Add", "Network Device": {newValues}',
      },
    },
    es: {
      summary: 'Agregar una tarjeta de red',
      act: 'Agregar tarjeta de red',
      args: { guest: 'Nombre o VMID', ...guestsEs.nicArgs },
      strings: {
        title: 'Agregar una tarjeta de red a {guest}',
        running: 'Agregando una tarjeta de red a {guest}',
        click: 'En «Hardware» o «Network»: «Add», «Network Device»: {newValues}',
      },
    },
  },
  phrases: {
    en: ['(add|another|new|attach) (nic|network) to {guest}'],
    es: ['agregar una tarjeta de red a {guest}'],
  },
  examples: [
    { input: 'vm nic add web1 vmbr0 vlan:20', plans: 'guest-config' },
    { input: 'vm nic add web1 vmbr9', refuses: 'unknown-bridge' },
  ],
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
