import { z } from 'zod'
import { arg, formatSize, GiB } from '../../../src/core/args.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { Refused } from '../../../src/core/errors.ts'
import { chooseStorage } from '../../../src/guests/choose-storage.ts'
import { freeSlot, planConfigChanges, printOptions } from '../../../src/guests/config-change.ts'
import { disksOf, riskOfLocalDisk } from '../../../src/guests/disks.ts'
import { changesGuest, readUnlockedGuest } from '../../../src/guests/guest-command.ts'
import { snapshotSupport } from '../../../src/storage/storage-features.ts'
import guestConfig from '../../../workers/guest-config.ts'

/** Adds an empty disk to a VM, on the bus of its first disk, or a mount point to a container. */
export default defineCommand({
  ...changesGuest,
  aliases: { es: ['agregar'] },
  args: z.object({
    guest: arg.guest(),
    size: arg.disk(),
    storage: arg.storage().optional(),
    path: arg.text({ longest: 255 }).optional(),
  }),
  positionals: ['guest', 'size'],
  text: {
    en: {
      summary: 'Add a disk',
      args: {
        guest: 'Name or VMID',
        size: 'Size, such as 50G',
        storage: 'Default: that of its first disk',
        path: 'Mount point in a container',
      },
      words: {
        title: 'Add a disk to {guest}',
        running: 'Adding a disk to {guest}',
        click: 'Under "Hardware" or "Resources": "Add", then "Hard Disk" or "Mount Point"',
      },
      refusals: {
        'bad-path': {
          says: 'path: is for containers, and must be an absolute path without spaces.',
          hint: 'path:/srv/data',
        },
      },
    },
    es: {
      summary: 'Agregar un disco',
      args: {
        guest: 'Nombre o VMID',
        size: 'Tamaño, como 50G',
        storage: 'Por defecto: el de su primer disco',
        path: 'Punto de montaje en un contenedor',
      },
      words: {
        title: 'Agregar un disco a {guest}',
        running: 'Agregando un disco a {guest}',
        click: 'En «Hardware» o «Resources»: «Add», luego «Hard Disk» o «Mount Point»',
      },
      refusals: {
        'bad-path': {
          says: 'path: es para contenedores, y debe ser una ruta absoluta sin espacios.',
          hint: 'path:/srv/data',
        },
      },
    },
  },
  examples: [
    { say: 'vm disk add web1 50G', plans: 'guest-config' },
    { say: 'ct disk add dns1 8G path:/srv/data', plans: 'guest-config' },
    { say: 'vm disk add web1 900T', refuses: 'too-little-space' },
    { say: 'vm disk add web1 0', refuses: 'bad-argument' },
  ],
  async plan(context) {
    const { args, services, asker } = context
    const words = services.words[asker.language]
    const facts = await readUnlockedGuest(context, args.guest)
    const { kind, node } = facts.guest
    const first = disksOf(facts.config).find(({ key }) => /^(?:rootfs|scsi|virtio|sata|ide)/.test(key))
    const storage = chooseStorage(facts.storages, node, {
      kind,
      storage: args.storage ?? args.size.storage ?? first?.storage,
      disk: args.size,
    })
    // The system has a driver for the bus that it boots from.
    const bus = (['virtio', 'sata', 'ide'] as const).find((one) => first?.key.startsWith(one)) ?? 'scsi'
    const key = freeSlot(facts, kind === 'lxc' ? 'mp' : bus)
    if (args.path !== undefined && (kind === 'qemu' || !/^(?:\/[\w-][\w.-]*)+$/.test(args.path)))
      throw new Refused('bad-path')
    const path = kind === 'lxc' ? (args.path ?? `/mnt/${key}`) : undefined
    const sizeGiB = Math.ceil(args.size.bytes / GiB)
    // Without these options, backups would leave out the mount point, and a raw image file would prevent snapshots.
    const options = path
      ? { mp: path, backup: 1 }
      : { format: snapshotSupport(storage.type) === 'qcow2' ? 'qcow2' : undefined }
    const value = printOptions({ '': `${storage.storage}:${sizeGiB}`, ...options })
    const after = [storage.storage, formatSize(sizeGiB * GiB), path].filter(Boolean).join(', ')
    return planConfigChanges(context, facts, guestConfig, {
      changes: [{ key, value, isNewDevice: true, label: key, before: '-', after }],
      ...riskOfLocalDisk(facts, storage, words),
    })
  },
})
