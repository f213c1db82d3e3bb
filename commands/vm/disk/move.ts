/**
 * The `vm disk move` command, which moves a disk to another storage or converts its format. workers/guests/disk-move.ts
 * does the move.
 *
 * Proxmox copies the volume, switches the guest to the copy, and deletes the old volume. We therefore reject a volume
 * that a snapshot still needs or that belongs to another guest. A VM's disks can move while it runs, but container
 * volumes, TPM state and cloud-init drives only move while the guest is stopped.
 */

import { z } from 'zod'
import { formatOf, type VolumeDrive } from '../../../src/cluster/guests/config/drives.ts'
import { isOn, printOptions } from '../../../src/cluster/guests/config/grammar.ts'
import { chooseStorage } from '../../../src/cluster/guests/create/choose-storage.ts'
import { ownerInName, readDiskBytes, refuseDiskInSnapshot } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findVolumeDrive } from '../../../src/cluster/guests/disks/disks.ts'
import { withEraseGuard } from '../../../src/cluster/guests/guards/erase-guard.ts'
import { type GuestFacts, refuseRunning } from '../../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../../src/cluster/guests/guest-job.ts'
import { hasGuest } from '../../../src/cluster/guests/storage-users.ts'
import { readFailoverRisk } from '../../../src/cluster/ha/failover/config-risk.ts'
import { prefersQcow2 } from '../../../src/cluster/storage/storage-features.ts'
import { defineCommand, type PlanContext } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { optionalField } from '../../../src/core/message.ts'
import { shellOptions } from '../../../src/core/shell.ts'
import { arg, formatSize } from '../../../src/core/values/args.ts'
import type { StorageOnNode } from '../../../src/proxmox/port.ts'
import diskMove from '../../../workers/guests/disk-move.ts'
import { examples, phrases, text } from './move.text.ts'

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  ...guestCommandDefaults,
  workers: [diskMove],
  args: z.object({
    guest: arg.guest(),
    disk: arg.device().optional(),
    storage: arg.storage('images', 'rootdir'),
    format: arg.choice(['raw', 'qcow2']).optional(),
  }),
  positionals: ['guest', 'disk', 'storage'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, strings, userError } = context
    const { labels } = strings
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, storages } = facts
    const { vmid, kind, node } = guest

    const drive = findVolumeDrive(facts, args.disk)
    const { key: disk, storage: oldStorage, volid } = drive
    if (kind === 'lxc' && args.format !== undefined) throw new UserError('not-for-containers', { arg: 'format' })
    if (kind === 'lxc' && drive.kind === 'unused') throw new UserError('disk-unused', { vmid, disk })

    const bytes = await readDiskBytes(context, guest, drive)
    const target = chooseStorage(storages, node, { kind, storage: args.storage, disk: { bytes } })
    const { storage } = target

    // Staying on the same storage is only useful for converting the format, which a cloud-init drive can't do.
    const isCloudInit = drive.kind === 'cloud-init'
    const oldFormat = formatOf(drive)
    const keepsFormat = isCloudInit || (args.format ?? oldFormat) === oldFormat
    if (storage === oldStorage && keepsFormat) throw userError('same-storage', { disk, storage }).withAlreadyDone()
    const hasFormatChoice = kind === 'qemu' && !isCloudInit
    const format = hasFormatChoice ? await chooseFormat(context, disk, target, args.format) : undefined

    await refuseDiskInSnapshot(context, guest, drive)
    await refuseForeignDisk(context, facts, drive)
    const mustBeStopped = kind === 'lxc' || drive.kind === 'tpm' || isCloudInit
    if (mustBeStopped) refuseRunning(facts)

    // Check whether HA could still start the guest on other nodes once the disk is on the new storage.
    const movedValue = printOptions({ '': storage + volid.slice(oldStorage.length), ...drive.options })
    const { warnings = [], risk } = await readFailoverRisk(context, facts, { [disk]: movedValue })

    const changesFormat = format !== undefined && format !== oldFormat
    const shellCommand = kind === 'qemu' ? 'qm disk move' : 'pct move-volume'
    const plan = planGuestJob(
      context,
      facts,
      diskMove.job({ ...toGuestId(guest), disk, storage, format, digest: config.digest }),
      {
        values: { disk, storage },
        defaults: { disk },
        fields: [
          { name: labels.storage, value: `${oldStorage} → ${storage}` },
          { name: labels.size, value: formatSize(bytes) },
          ...optionalField(translate('format'), changesFormat && `${oldFormat} → ${format}`),
        ],
        shell: `${shellCommand} ${vmid} ${disk} ${storage} ${shellOptions({ delete: true, format })}`,
        warnings,
        risk,
      },
    )
    return withEraseGuard(context, facts, [drive], plan)
  },
})

/**
 * Throws if the volume is named after another existing guest, even one that our API token can't see. Moving it would
 * delete that guest's volume.
 */
async function refuseForeignDisk(
  { proxmox, signal, userError }: Context,
  { guest }: GuestFacts,
  { volid, storage }: VolumeDrive,
): Promise<void> {
  const ownerVmid = ownerInName(volid)
  if (ownerVmid === undefined || ownerVmid === guest.vmid) return
  if (await hasGuest(proxmox, ownerVmid, { signal })) throw userError('foreign-disk', { volid, storage })
}

/**
 * Returns the format to request, or `undefined` to leave the choice to Proxmox. We default to qcow2 on a file storage,
 * where Proxmox would keep a disk raw and so without snapshots.
 * @throws UserError `no-qcow2` if the storage doesn't support the requested qcow2, which Proxmox would silently ignore
 */
async function chooseFormat(
  { proxmox, signal, userError }: Context,
  disk: string,
  { storage, type }: StorageOnNode,
  typed: string | undefined,
): Promise<string | undefined> {
  const { version } = await proxmox.capabilities({ signal })
  if (prefersQcow2(disk, type, version)) return typed ?? 'qcow2'
  if (typed !== 'qcow2') return typed

  // Thick LVM can hold qcow2 too, but only if the storage has this option.
  const section = (await proxmox.storageConfig({ signal })).find((candidate) => candidate.storage === storage)
  if (type === 'lvm' && isOn(section?.options['snapshot-as-volume-chain'])) return typed
  throw userError('no-qcow2', { disk, storage })
}
