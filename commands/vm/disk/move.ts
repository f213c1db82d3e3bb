import { z } from 'zod'
import { arg, formatSize } from '../../../src/core/args.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { Refused } from '../../../src/core/errors.ts'
import { shellOptions } from '../../../src/core/shell.ts'
import { chooseStorage } from '../../../src/guests/choose-storage.ts'
import { findDisk, riskOfLocalDisk } from '../../../src/guests/disks.ts'
import { refuseRunning } from '../../../src/guests/guest.ts'
import { changesGuest, readUnlockedGuest, runOnGuest } from '../../../src/guests/guest-command.ts'
import { idOf } from '../../../src/guests/guest-job.ts'
import diskMove from '../../../workers/disk-move.ts'

/** Moves a disk to another storage: that of a VM also while it runs. */
export default defineCommand({
  ...changesGuest,
  aliases: { es: ['mover'] },
  args: z.object({
    guest: arg.guest(),
    disk: arg.device().optional(),
    storage: arg.storage(),
    format: arg.choice(['raw', 'qcow2']).optional(),
  }),
  positionals: ['guest', 'disk', 'storage'],
  text: {
    en: {
      summary: 'Move a disk to another storage',
      args: {
        guest: 'Name or VMID',
        disk: 'Such as scsi0. Default: its only disk',
        storage: 'Target storage',
        format: 'Format of the image',
      },
      words: {
        title: 'Move disk {disk} of {guest} to {storage}',
        running: 'Moving disk {disk} of {guest} to {storage}',
        click:
          'Under "Hardware" or "Resources" select {disk}, then "Disk Action", "Move Storage"; tick "Delete source"',
      },
      refusals: { 'same-storage': { says: 'Disk {disk} is on {storage} already.', hint: 'storage list' } },
    },
    es: {
      summary: 'Mover un disco a otro almacenamiento',
      args: {
        guest: 'Nombre o VMID',
        disk: 'Como scsi0. Por defecto: su único disco',
        storage: 'Almacenamiento de destino',
        format: 'Formato de la imagen',
      },
      words: {
        title: 'Mover el disco {disk} de {guest} a {storage}',
        running: 'Moviendo el disco {disk} de {guest} a {storage}',
        click:
          'En «Hardware» o «Resources» selecciona {disk}, luego «Disk Action», «Move Storage»; marca «Delete source»',
      },
      refusals: { 'same-storage': { says: 'El disco {disk} ya está en {storage}.', hint: 'storage list' } },
    },
  },
  examples: [
    { say: 'vm disk move web1 scsi0 storage:Storage', plans: 'disk-move' },
    { say: 'vm disk move web1 storage:local-lvm', refuses: 'same-storage' },
    { say: 'vm disk move app1 storage:Storage', refuses: 'has-snapshots' },
  ],
  async plan(context) {
    const { args, services, asker } = context
    const words = services.words[asker.language]
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, storages } = facts
    const { vmid, kind, node } = guest
    const { format } = args
    const { key: disk, bytes = 0, storage: from } = findDisk(facts, args.disk)
    const target = chooseStorage(storages, node, { kind, storage: args.storage, disk: { bytes } })
    const { storage } = target
    if (storage === from && format === undefined) throw new Refused('same-storage', { disk, storage })
    if (config.parent !== undefined) throw new Refused('has-snapshots', { vmid })
    if (kind === 'lxc' && format !== undefined) throw new Refused('not-for-containers', { arg: 'format' })
    if (kind === 'lxc') refuseRunning(facts)
    return runOnGuest(context, facts, diskMove.job({ ...idOf(guest), disk, storage, format, digest: config.digest }), {
      values: { disk, storage },
      shows: [
        { name: words.labels.storage, value: `${from ?? '-'} → ${storage}` },
        { name: words.labels.size, value: formatSize(bytes) },
      ],
      shell: `${kind === 'qemu' ? 'qm disk move' : 'pct move-volume'} ${vmid} ${disk} ${storage} ${shellOptions({ delete: true, format })}`,
      ...riskOfLocalDisk(facts, target, words),
    })
  },
})
