/**
 * Simulates the backup of a single guest, as one step of a `vzdump` task.
 *
 * We imitate the log output and duration of the real `vzdump`, and set the guest's `backup` lock while it runs. No data
 * is copied. The archive is just a volume with a size and a copy of the guest's configuration, from which a restore can
 * recreate the guest.
 */

import { fail } from '../../base/fault.ts'
import { GIB, MIB, renderBytes } from '../../base/sizes.ts'
import { logTime } from '../../logs/local-time.ts'
import type { GuestConfig } from '../../model/guests.ts'
import type { Volume } from '../../model/storages.ts'
import type { Context } from '../../requests/router.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { checkLock, findGuest, whileLocked } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { activate, requireEnabledStorage, requireVolume } from '../storage/storage-access.ts'
import { copySeconds, waitInSteps } from '../storage/storage-copy.ts'
import { volumePath } from '../storage/storage-types.ts'
import { getFreeBytes } from '../storage/storage-volumes.ts'
import { volumesForBackup } from './backup-jobs.ts'
import { backUpInMode } from './vzdump-power.ts'

/** Backs up the guest to `storage`. Throws if that fails, for example if the guest is locked or the storage is full. */
export const backUpGuest = (ctx: Context, task: TaskHandle, { vmid, type }: GuestConfig, storage: string) =>
  withGuestLock(ctx, vmid, task, async () => {
    const guest = findGuest(ctx, vmid, type)
    checkHaAllowsMode(ctx, guest)
    const isRunning = ctx.node.processes.has(vmid)

    task.log(`INFO: status = ${isRunning ? 'running' : 'stopped'}`)
    checkLock(guest)
    task.log(`INFO: backup mode: ${isRunning ? readMode(ctx) : 'stop'}`)
    task.log('INFO: ionice priority: 7')

    const volumes = type === 'lxc' ? selectMounts(ctx, task, guest) : selectDisks(ctx, task, guest)
    if (type === 'qemu' && guest.snapshots.length > 0) task.log('INFO: snapshots found (not included into backup)')
    await whileLocked(ctx, vmid, 'backup', () => writeArchive(ctx, task, guest, storage, volumes))
  })

const readMode = (ctx: Context): string => ctx.optStr('mode') ?? 'snapshot'

/** Throws if the backup uses the `stop` mode on a guest that HA is supposed to keep running. */
function checkHaAllowsMode(ctx: Context, { type, vmid }: GuestConfig): void {
  const resource = ctx.config.ha.resources.get(`${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`)
  if (readMode(ctx) !== 'stop' || !resource || (resource.keys.state ?? 'started') !== 'started') return
  throw fail(
    'Cannot execute a backup with stop mode on a HA managed and enabled Service. Use snapshot mode or disable the Service.',
  )
}

/** Returns the VM's volumes that go into the backup, and logs for each disk whether it is included. */
function selectDisks(ctx: Context, task: TaskHandle, guest: GuestConfig): Volume[] {
  const { keys } = guest
  if (keys.name !== undefined) task.log(`INFO: VM Name: ${keys.name}`)
  return volumesForBackup(guest).flatMap(({ key, drive, included, reason }) => {
    const { volume } = requireVolume(ctx, drive.file)
    if (included) task.log(`INFO: include disk '${key}' '${drive.file}' ${drive.options.size}`)
    else task.log(`INFO: exclude disk '${key}' '${drive.file}' (${reason})`)
    return included ? volume : []
  })
}

/** Like `selectDisks`, but for a container's mount points. */
function selectMounts(ctx: Context, task: TaskHandle, guest: GuestConfig): Volume[] {
  task.log(`INFO: CT Name: ${guest.keys.hostname}`)
  return volumesForBackup(guest).flatMap(({ key, drive, included, reason }) => {
    const where = `${key} ('${key === 'rootfs' ? '/' : drive.options.mp}')`
    if (included) task.log(`INFO: including mount point ${where} in backup`)
    else task.log(`INFO: excluding volume mount point ${where} from backup (${reason})`)
    return included ? requireVolume(ctx, drive.file).volume : []
  })
}

const SUFFIX_BY_COMPRESSION: Record<string, string> = { zstd: '.zst', gzip: '.gz', '1': '.lzo', lzo: '.lzo' }

/** Simulates copying the volumes, and adds the archive to the storage once that has succeeded. */
async function writeArchive(ctx: Context, task: TaskHandle, guest: GuestConfig, storage: string, volumes: Volume[]) {
  const entry = requireEnabledStorage(ctx, storage)
  // `backing` is the disk space behind the storage, which holds its volumes.
  const backing = activate(ctx, entry)

  const usedBytes = volumes.reduce((sum, { size, used = size }) => sum + used, 0)
  const suffix = SUFFIX_BY_COMPRESSION[ctx.optStr('compress') ?? ''] ?? ''
  const { name, format } = entry.type === 'pbs' ? nameOnServer(ctx, guest) : nameOfFile(ctx, guest, suffix)
  // Assume that compression shrinks the data to 45% of its size.
  const size = Math.max(MIB, Math.round(usedBytes * (suffix === '' ? 1 : 0.45)))
  const archive: Volume = {
    name,
    content: 'backup',
    format,
    size,
    vmid: guest.vmid,
    notes: renderNotes(ctx, guest),
    ctime: Math.floor(ctx.sim.clock.now()),
    archived: { ...guest.keys },
    protected: ctx.flag('protected'),
  }

  const creatingLine = `INFO: creating vzdump archive '${volumePath(entry, name)}'`
  const checkSpace = () => {
    if (size > getFreeBytes(backing)) throw fail('vma_queue_write: write error - Broken pipe')
  }
  async function write(): Promise<void> {
    if (guest.type === 'lxc') task.log(creatingLine)
    checkSpace()
    if (guest.type === 'lxc') await simulateFileCopy(task, usedBytes)
    else await simulateDiskCopy(ctx, task, volumes, usedBytes)
    // Check again, because something else may have filled the storage in the meantime.
    checkSpace()
  }

  if (guest.type === 'qemu') task.log(creatingLine)
  // Run `write`, stopping or pausing the guest as the backup mode requires.
  await backUpInMode({ place: ctx, task, guest, write }, readMode(ctx))

  const sizeText = size < GIB ? `${Math.floor(size / MIB)}MB` : `${(size / GIB).toFixed(2)}GB`
  task.log(`INFO: archive file size: ${sizeText}`)
  backing.volumes.push(archive)
  if (archive.notes !== undefined) task.log('INFO: adding notes to backup')
  if (archive.protected) task.log('INFO: marking backup as protected')
}

/** Returns the name and format of an archive file, such as `backup/vzdump-qemu-100-2025_01_31-02_00_00.vma.zst`. */
function nameOfFile({ node, sim }: Context, { type, vmid }: GuestConfig, suffix: string) {
  const time = logTime(node, sim.clock.now()).replace(/[-:]/g, '_').replace(' ', '-')
  const format = `${type === 'lxc' ? 'tar' : 'vma'}${suffix}`
  return { name: `backup/vzdump-${type}-${vmid}-${time}.${format}`, format }
}

/** Returns the name and format of a backup on a Proxmox Backup Server. This isn't based on a recorded response. */
function nameOnServer({ sim }: Context, { type, vmid }: GuestConfig) {
  const group = type === 'lxc' ? 'ct' : 'vm'
  const time = new Date(sim.clock.now() * 1000).toISOString().replace(/\.\d+/, '')
  return { name: `backup/${group}/${vmid}/${time}`, format: `pbs-${group}` }
}

/** Fills in placeholders such as `{{guestname}}` in `notes-template`. Returns `undefined` if there is no template. */
function renderNotes(ctx: Context, { keys, vmid }: GuestConfig) {
  const values: Record<string, unknown> = {
    guestname: keys.name ?? keys.hostname ?? '',
    vmid,
    node: ctx.node.name,
    cluster: ctx.config.corosync?.name ?? 'standalone node',
  }
  const template = ctx.optStr('notes-template')
  return template?.replaceAll(/\{\{(\w+)\}\}/g, (placeholder, name: string) => String(values[name] ?? placeholder))
}

async function simulateFileCopy(task: TaskHandle, bytes: number) {
  await task.sleep(1 + copySeconds(bytes))
  task.log(`INFO: Total bytes written: ${bytes} (${renderBytes(bytes).replace(' ', '')}, 140MiB/s)`)
}

async function simulateDiskCopy(ctx: Context, task: TaskHandle, volumes: Volume[], usedBytes: number) {
  const totalBytes = volumes.reduce((sum, { size }) => sum + size, 0)
  const seconds = Math.max(1, copySeconds(totalBytes))
  const speed = `${renderBytes(totalBytes / seconds)}/s`

  const logProgress = (share: number, elapsedSeconds: number) => {
    const percent = String(Math.floor(share * 100)).padStart(3)
    const amount = `${renderBytes(totalBytes * share)} of ${renderBytes(totalBytes)}`
    task.log(`INFO: ${percent}% (${amount}) in ${Math.round(elapsedSeconds)}s, read: ${speed}, write: ${speed}`)
  }
  task.log('INFO: starting backup via QMP command')
  task.log(`INFO: started backup task '${ctx.sim.random.uuid()}'`)
  // Log the progress in steps of at least three seconds.
  await waitInSteps(task, seconds, logProgress, 3)

  const zeroBytes = totalBytes - usedBytes
  if (zeroBytes > 0) {
    const zeroPercent = Math.round((zeroBytes / totalBytes) * 100)
    task.log(`INFO: backup is sparse: ${renderBytes(zeroBytes, 2)} (${zeroPercent}%) total zero data`)
  }
  task.log(`INFO: transferred ${(totalBytes / GIB).toFixed(2)} GiB in ${Math.round(seconds)} seconds (${speed})`)
}
