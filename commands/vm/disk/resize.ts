/**
 * The `vm disk resize` command, which grows a disk. It never shrinks one.
 *
 * We convert an increase such as `+10G` to an absolute size here, and workers/guests/disk-resize.ts only receives that
 * size. Planning the same command again would add another 10G, so we mark such a plan as `isCumulative`, which prevents
 * its job from being retried.
 */
import { z } from 'zod'
import { findStorageOnNode, refuseUnfitStorage } from '../../../src/cluster/guests/create/choose-storage.ts'
import { readDiskBytes } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findVolumeDrive } from '../../../src/cluster/guests/disks/disks.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../../src/cluster/guests/guest-job.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { arg, formatSize, MiB } from '../../../src/core/values/args.ts'
import diskResize from '../../../workers/guests/disk-resize.ts'

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['ampliar'] },
  args: z.object({ guest: arg.guest(), disk: arg.device().optional(), size: arg.newSize() }),
  positionals: ['guest', 'disk', 'size'],
  text: {
    en: {
      summary: 'Grow a disk',
      act: 'Grow a disk',
      args: { guest: 'Name or VMID', disk: 'Such as scsi0. Default: its only disk', size: '64G, or +10G' },
      strings: {
        title: 'Grow disk {disk} of {guest}',
        running: 'Growing disk {disk} of {guest}',
        click: 'Under "Hardware" or "Resources" select {disk}, then "Disk Action", "Resize"',
      },
      errors: {
        'fixed-size': {
          says: '{disk} has a fixed size, like every EFI, TPM and cloud-init drive.',
          hint: 'vm show {vmid}',
        },
        'no-size-limit': {
          says: '{disk} has no size limit: it can fill its storage already.',
          hint: 'storage show {storage}',
        },
        'not-larger': {
          says: 'Disk {disk} has {size} already, and a disk cannot shrink.',
          hint: 'vm disk resize {vmid} disk:{disk} size:SIZE   # a larger size, or an increase such as +10G',
        },
      },
    },
    es: {
      summary: 'Ampliar un disco',
      act: 'Ampliar un disco',
      args: { guest: 'Nombre o VMID', disk: 'Como scsi0. Por defecto: su único disco', size: '64G, o +10G' },
      strings: {
        title: 'Ampliar el disco {disk} de {guest}',
        running: 'Ampliando el disco {disk} de {guest}',
        click: 'En «Hardware» o «Resources» selecciona {disk}, luego «Disk Action», «Resize»',
      },
      errors: {
        'fixed-size': '{disk} tiene un tamaño fijo, como toda unidad EFI, TPM o de cloud-init.',
        'no-size-limit': '{disk} no tiene límite de tamaño: ya puede llenar su almacenamiento.',
        'not-larger': {
          says: 'El disco {disk} ya tiene {size}, y un disco no se puede reducir.',
          hint: 'vm disk resize {vmid} disk:{disk} size:TAMAÑO   # un tamaño mayor, o un aumento como +10G',
        },
      },
    },
  },
  phrases: {
    en: [
      '(resize|set|make) the disk of {guest} {size}',
      'resize {guest} {size}',
      'add {disk} to {guest}',
      'resize the (disk|space|storage) of {guest}',
      '(give|needs|add) more (space|disk space|storage) {guest}',
      '(give|needs) more disk {guest}',
      '(add|give|needs) {size} of (space|disk space) to {guest}',
      'give {guest} {size} of disk',
      'resize {guest} {device} {size}',
    ],
    es: ['agrandar el disco de {guest}', '{guest} necesita más espacio'],
  },
  examples: [
    { input: 'vm disk resize web1 scsi0 64G', plans: 'disk-resize' },
    { input: 'vm disk resize web1 +10G', plans: 'disk-resize' },
    { input: 'vm disk resize web1 512M', refuses: 'not-larger' },
  ],
  async plan(context) {
    const { args, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, storages, tool } = facts

    const drive = findVolumeDrive(facts, args.disk)
    const { key: disk, storage } = drive
    if (drive.kind === 'unused') throw new UserError('disk-unused', { vmid: guest.vmid, disk })
    if (drive.kind !== 'disk') throw userError('fixed-size', { vmid: guest.vmid, disk })

    const oldBytes = await readDiskBytes(context, guest, drive)
    // A container's volume with size 0 has no limit.
    if (oldBytes === 0 && guest.kind === 'lxc') throw userError('no-size-limit', { disk, storage })
    const typedBytes = args.size.isRelative ? oldBytes + args.size.bytes : args.size.bytes
    const bytes = Math.ceil(typedBytes / MiB) * MiB
    if (bytes <= oldBytes) {
      const refusal = userError('not-larger', { vmid: guest.vmid, disk, size: formatSize(oldBytes) })
      // In a pasted block of commands, a disk that already has exactly this size counts as success.
      throw bytes === oldBytes ? refusal.withMetGoal() : refusal
    }

    const onNode = findStorageOnNode(storages, guest.node, storage)
    if (onNode) refuseUnfitStorage(onNode, bytes - oldBytes, guest.kind)

    return planGuestJob(context, facts, diskResize.job({ ...toGuestId(guest), disk, bytes, digest: config.digest }), {
      values: { disk },
      defaults: { disk },
      isCumulative: args.size.isRelative,
      fields: [{ name: disk, value: `${formatSize(oldBytes)} → ${formatSize(bytes)}` }],
      shell: `${tool} resize ${guest.vmid} ${disk} ${bytes / MiB}M`,
    })
  },
})
