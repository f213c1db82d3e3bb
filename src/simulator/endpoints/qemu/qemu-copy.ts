/**
 * Simulates copying a VM's disk, for clones and for moves to another storage. There are three ways:
 *
 * - A linked clone only refers to the template's disk.
 * - A stopped VM's disk is copied by `qemu-img`.
 * - A running VM's disk is "mirrored": QEMU copies it while the VM keeps writing to it.
 *
 * No data is moved. Each way only takes time, allocates space, and produces the log lines and errors of the real tool.
 */
import { fail } from '../../base/fault.ts'
import { renderBytes } from '../../base/sizes.ts'
import { type DriveEntry, driveValue, isCloudinit } from '../../model/drives.ts'
import { hasAgent } from '../../model/guests.ts'
import { isPve9, type NodeContext } from '../../model/model.ts'
import { isInterrupted, type TaskHandle } from '../../system/tasks.ts'
import { type FoundVolume, requireEnabledStorage, requireVolume, withStorageLock } from '../storage/storage-access.ts'
import { copyDisk, transferred } from '../storage/storage-copy.ts'
import { imageFormats, volumePath } from '../storage/storage-types.ts'
import { createVolume, imageName, linkVolume } from '../storage/storage-volumes.ts'

interface DiskCopy {
  disk: DriveEntry
  full: boolean
  /** The VM that will own the copy. */
  vmid: number
  /** The target storage, or `undefined` for the source disk's storage. */
  storage: string | undefined
  /** The target format, or `undefined` for the source disk's format. */
  format: string | undefined
  /** Whether the source disk is in use by a running VM, so that a full copy has to be mirrored. */
  running: boolean
}

/** Copies the disk, adds the new volume's ID to `createdVolids`, and returns the drive value for the configuration. */
export async function cloneDisk(
  context: NodeContext,
  task: TaskHandle,
  copy: DiskCopy,
  createdVolids: string[],
): Promise<string> {
  const { disk, full, vmid } = copy
  const source = requireVolume(context, disk.drive.file)
  task.log(`create ${full ? 'full' : 'linked'} clone of drive ${disk.key} (${disk.drive.file})`)

  if (isCloudinit(disk.drive)) return copyCloudinit(context, task, copy, source, createdVolids)
  if (full) return copyFull(context, task, copy, source, createdVolids)

  await task.sleep(0.4)
  const volume = await withStorageLock(context, source.entry, task, () => linkVolume(context, source, vmid, task.log))
  const volid = `${source.entry.storage}:${volume.name}`
  createdVolids.push(volid)
  return driveValue(volid, volume.size, disk.drive)
}

async function copyFull(
  context: NodeContext,
  task: TaskHandle,
  copy: DiskCopy,
  source: FoundVolume,
  createdVolids: string[],
) {
  const entry = requireEnabledStorage(context, copy.storage ?? source.entry.storage)
  const isAlwaysRaw = copy.disk.key === 'tpmstate0' && !isPve9(context.sim)
  const format = isAlwaysRaw ? 'raw' : supportedFormat(entry, copy.format ?? source.volume.format)

  const { size } = source.volume
  const target = await createVolume(context, task, { entry, vmid: copy.vmid, size, format }, createdVolids)
  task.log(`allocated target volume '${target.volid}'`)

  if (copy.running) await mirror(context, task, copy, source, target)
  else await copyWithQemuImg(task, source, target)
  return driveValue(target.volid, target.volume.size, copy.disk.drive)
}

/** Returns `format` if the storage supports it, and otherwise the storage's default format. */
export const supportedFormat = (entry: FoundVolume['entry'], format: string) =>
  imageFormats(entry).includes(format) ? format : imageFormats(entry)[0]

async function copyWithQemuImg(task: TaskHandle, source: FoundVolume, target: FoundVolume) {
  try {
    await copyDisk(task, source, target, transferred)
  } catch (error) {
    const reason = isInterrupted(task) ? 'interrupted by signal' : 'exit code 1'
    if (!task.signal.aborted) task.log((error as Error).message)
    throw fail(`copy failed: command '${convertCommand(source, target)}' failed: ${reason}`)
  }
}

function convertCommand(source: FoundVolume, target: FoundVolume) {
  const path = ({ entry, volume }: FoundVolume) => volumePath(entry, volume.name)
  return (
    `/usr/bin/qemu-img convert -p -n -f ${source.volume.format} -O ${target.volume.format} ` +
    `${path(source)} zeroinit:${path(target)}`
  )
}

/** Formats a progress line for QEMU's block job `drive-KEY`. `done` and `total` are in bytes. */
export function mirrorProgress(key: string, done: number, total: number, elapsedSeconds: number) {
  const percent = ((done / total) * 100).toFixed(2)
  const ready = done === total ? ', ready' : ''
  const amount = `${renderBytes(done)} of ${renderBytes(total)} (${percent}%)`
  return `drive-${key}: transferred ${amount} in ${Math.round(elapsedSeconds)}s${ready}`
}

/**
 * Mirrors a running VM's disk. For a move, the block job completes and the VM switches to the copy. For a clone, the
 * job is cancelled once the copy is in sync, so the VM keeps its original disk.
 */
async function mirror(
  context: NodeContext,
  task: TaskHandle,
  copy: DiskCopy,
  source: FoundVolume,
  target: FoundVolume,
) {
  const { key } = copy.disk
  const job = `drive-${key}`
  task.log(`drive mirror is starting for ${job}`)
  const logCancellation = () => {
    task.log(`${job}: Cancelling block job`)
    task.log(`${job}: Done.`)
  }

  try {
    await copyDisk(task, source, target, (done, total, elapsed) => mirrorProgress(key, done, total, elapsed))
  } catch (error) {
    logCancellation()
    if (isInterrupted(task)) throw fail('mirroring error: interrupted by signal')
    throw fail(`block job (mirror) error: ${job}: ${(error as Error).message.replace(/^qemu-img: /, '')}`)
  }

  task.log(`all 'mirror' jobs are ready`)
  const isMove = source.volume.vmid === copy.vmid
  if (isMove) return logMirrorEnd(task, key)

  const sourceProcess = context.node.processes.get(Number(source.volume.vmid))
  const freezesFilesystems = hasAgent(sourceProcess?.keys ?? {})

  if (freezesFilesystems) task.log(`issuing guest agent 'guest-fsfreeze-freeze' command`)
  logCancellation()
  if (freezesFilesystems) task.log(`issuing guest agent 'guest-fsfreeze-thaw' command`)
}

export function logMirrorEnd(task: TaskHandle, key: string) {
  task.log(`drive-${key}: Completing block job...`)
  task.log(`drive-${key}: Completed successfully.`)
  task.log(`drive-${key}: mirror-job finished`)
}

/** Creates a new cloud-init volume for the copy's owner. Its contents are generated, so there is nothing to copy. */
async function copyCloudinit(
  context: NodeContext,
  task: TaskHandle,
  copy: DiskCopy,
  source: FoundVolume,
  createdVolids: string[],
) {
  const entry = requireEnabledStorage(context, copy.storage ?? source.entry.storage)
  const format = supportedFormat(entry, source.volume.format) ?? 'raw'
  const name = imageName(entry, copy.vmid, `vm-${copy.vmid}-cloudinit`, format)

  const { size } = source.volume
  const { volid } = await createVolume(context, task, { entry, vmid: copy.vmid, size, format, name }, createdVolids)
  task.log(`allocated target volume '${volid}'`)
  return driveValue(volid, size, copy.disk.drive)
}
