import { z } from 'zod'
import { arg } from '../../../src/core/args.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { Refused } from '../../../src/core/errors.ts'
import { planConfigChanges } from '../../../src/guests/config-change.ts'
import { findDisk } from '../../../src/guests/disks.ts'
import { changesGuest, readUnlockedGuest } from '../../../src/guests/guest-command.ts'
import { bootOrderOf } from '../../../src/guests/settings.ts'
import guestConfig from '../../../workers/guest-config.ts'

/** Detaches a disk. Proxmox keeps its volume as an unused disk of the guest. */
export default defineCommand({
  ...changesGuest,
  aliases: { es: ['desconectar'] },
  risk: 'endangers',
  args: z.object({ guest: arg.guest(), disk: arg.device() }),
  positionals: ['guest', 'disk'],
  text: {
    en: {
      summary: 'Detach a disk and keep its data',
      args: { guest: 'Name or VMID', disk: 'Such as scsi1' },
      words: {
        title: 'Detach disk {disk} of {guest}',
        running: 'Detaching disk {disk} of {guest}',
        click: 'Under "Hardware" or "Resources" select {disk}, then "Detach"',
        unused: 'unused disk, its data is kept',
        inUse: 'Unmount it in the guest first, or its files can be damaged.',
        boots: 'The VM boots from this disk.',
      },
      refusals: { 'is-root-disk': { says: 'A container cannot be without its root disk.', hint: 'ct show {vmid}' } },
    },
    es: {
      summary: 'Desconectar un disco y conservar sus datos',
      args: { guest: 'Nombre o VMID', disk: 'Como scsi1' },
      words: {
        title: 'Desconectar el disco {disk} de {guest}',
        running: 'Desconectando el disco {disk} de {guest}',
        click: 'En «Hardware» o «Resources» selecciona {disk}, luego «Detach»',
        unused: 'disco sin usar, sus datos se conservan',
        inUse: 'Desmóntalo primero en el guest, o sus archivos pueden dañarse.',
        boots: 'La VM arranca desde este disco.',
      },
      refusals: {
        'is-root-disk': { says: 'Un contenedor no puede quedar sin su disco raíz.', hint: 'ct show {vmid}' },
      },
    },
  },
  examples: [
    { say: 'vm disk detach db1 scsi0', plans: 'guest-config' },
    { say: 'vm disk detach db1 scsi7', refuses: 'which-disk' },
    { say: 'ct disk detach dns1 rootfs', refuses: 'is-root-disk' },
  ],
  async plan(context) {
    const { args, say } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, state } = facts
    const { key, volid = '' } = findDisk(facts, args.disk)
    if (key === 'rootfs') throw new Refused('is-root-disk', { vmid: guest.vmid })
    if (config.protection === '1') throw new Refused('guest-protected', { vmid: guest.vmid })
    return planConfigChanges(context, facts, guestConfig, {
      values: { disk: key },
      changes: [{ key, label: key, before: volid, after: say('unused') }],
      warnings: [
        ...(state.status === 'stopped' ? [] : [say('inUse')]),
        ...(bootOrderOf(config.boot).includes(key) ? [say('boots')] : []),
      ],
    })
  },
})
