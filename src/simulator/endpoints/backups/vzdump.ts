/**
 * Simulates the endpoints of `vzdump`, Proxmox's backup tool, based on the responses recorded in
 * `test/recordings/daily/backup.jsonl.gz`.
 *
 * A single task backs up all the guests in a request, using `vzdump-guest.ts` for each. If one guest fails, the others
 * are still backed up and the task ends with `job errors`. Only the task log says which guest failed.
 *
 * Guests on other nodes are skipped. If that leaves none, the request returns `OK` instead of a task ID (unless it has
 * `all`). Old backups aren't pruned.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { logTime } from '../../logs/local-time.ts'
import { isCloudinit } from '../../model/drives.ts'
import { type ConfigKeys, guestsOn } from '../../model/guests.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { formatDuration, type TaskHandle } from '../../system/tasks.ts'
import { activate, requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { checkVolumeAccess } from '../storage/volume-rights.ts'
import { volumesForBackup } from './backup-jobs.ts'
import { backUpGuest } from './vzdump-guest.ts'

export const routes: Routes = {
  'POST /nodes/{node}/vzdump': startBackup,
  'GET /nodes/{node}/vzdump/defaults': ({ params }) => ({
    storage: params.storage,
    dumpdir: '/var/lib/vz/dump',
    mode: 'snapshot',
    compress: '0',
    zstd: 1,
    pigz: 0,
    all: 0,
    stop: 0,
    stopwait: 10,
    lockwait: 180,
    ionice: 7,
    bwlimit: 0,
    quiet: 0,
    stdexcludes: 1,
    remove: 1,
    'prune-backups': 'keep-all=1',
    mailnotification: 'always',
    'notification-mode': 'auto',
    fleecing: { enabled: 0 },
    performance: { 'max-workers': 16, 'pbs-entries-max': 1_048_576 },
  }),
  'GET /nodes/{node}/vzdump/extractconfig': extractConfig,
}

/**
 * Returns the guest's configuration file as stored in a backup: the description as comments, the settings sorted by
 * key, and then a container's raw LXC lines or a VM's disk map.
 */
function extractConfig(ctx: Context): string {
  const { entry, volume } = requireVolume(ctx, ctx.str('volume'))
  checkVolumeAccess(ctx, entry.storage, volume)

  const { description, lxc, ...keys } = volume.archived ?? {}
  const splitLines = (text: string | number | undefined): string[] => text?.toString().trimEnd().split('\n') ?? []
  // Percent-encode `%`, `:` and everything outside of printable ASCII.
  const comments = splitLines(description).map((line) => `#${line.replace(/[^ -~]+|[%:]/g, encodeURIComponent)}`)
  const settings = Object.keys(keys)
    .sort()
    .map((key) => `${key}: ${keys[key]}`)
  return [...comments, ...settings, ...splitLines(lxc), ...listDiskMaps(keys)].map((line) => `${line}\n`).join('')
}

/**
 * Returns a `#qmdump#map` comment for each disk whose data is in a VM's backup. A disk with `backup=0` gets none,
 * although its setting stays in the configuration. Returns nothing for a container.
 */
function listDiskMaps(keys: ConfigKeys): string[] {
  if (keys.rootfs !== undefined) return []

  const disks = volumesForBackup({ type: 'qemu', keys }).filter(
    ({ included, drive }) => included && !isCloudinit(drive),
  )
  return disks.map(({ key, drive }) => {
    const format = /\.(qcow2|vmdk)$/.exec(drive.file)?.[1] ?? 'raw'
    return `#qmdump#map:${key}:drive-${key}:${splitVolid(drive.file)[0]}:${format}:`
  })
}

function startBackup(ctx: Context): Json {
  const { config, node } = ctx
  const storage = ctx.optStr('storage')
  if (storage !== undefined) ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  const requestedVmids = readVmids(ctx)
  for (const vmid of requestedVmids) ctx.check(`/vms/${vmid}`, 'VM.Backup')

  // Keep VMIDs that don't exist, so that the task reports them as failed.
  const vmids = requestedVmids.filter((vmid) => (config.guests.get(vmid)?.node ?? node.name) === node.name)
  if (vmids.length === 0 && !ctx.flag('all')) return 'OK'

  const taskId = vmids.length === 1 ? vmids[0]! : ''
  return ctx.task('vzdump', taskId, (task) => runJob(ctx, task, vmids, storage ?? 'local'))
}

function readVmids(ctx: Context): number[] {
  if (ctx.params.vmid !== undefined) return ctx.list('vmid').map(Number)

  const pool = ctx.optStr('pool')
  const localVmids = guestsOn(ctx.config, ctx.node).map(({ vmid }) => vmid)
  if (pool !== undefined) return localVmids.filter((vmid) => ctx.config.access.pools.get(pool)?.vmids.has(vmid))
  if (ctx.flag('all')) return localVmids.filter((vmid) => !ctx.list('exclude').includes(String(vmid)))
  throw fail('you need to specify a VM ID')
}

async function runJob(ctx: Context, task: TaskHandle, vmids: number[], storage: string) {
  checkStorage(ctx, storage)
  task.log(`INFO: starting new backup job: vzdump ${vmids.join(' ')} ${renderOptions(ctx)}`)

  let hasErrors = false
  for (const vmid of vmids) {
    const result = await tryBackUp(ctx, task, vmid, storage)
    if (result === 'failed') hasErrors = true
  }

  task.log(`INFO: Backup job finished ${hasErrors ? 'with errors' : 'successfully'}`)
  if (hasErrors) throw fail('job errors')
}

function checkStorage(ctx: Context, storage: string) {
  const noInformation = `could not get storage information for '${storage}'`
  try {
    activate(ctx, requireEnabledStorage(ctx, storage))
  } catch (error) {
    const reason = (error as Error).message
    throw fail(`could not activate storage '${storage}': ${reason}\n${noInformation}: ${reason}`)
  }

  if (requireEnabledStorage(ctx, storage).content.includes('backup')) return
  throw fail(`${noInformation}: can't use storage '${storage}' for backups - wrong content type`)
}

/** Formats the request's parameters as command-line options for the log, such as `--mode snapshot --storage local`. */
const renderOptions = ({ params }: Context) =>
  Object.entries(params)
    .filter(([name]) => name !== 'vmid')
    .map(([name, value]) => `--${name} ${/^[\w./:,=-]+$/.test(String(value)) ? value : `'${value}'`}`)
    .join(' ')

/** Backs up one guest. Logs an error instead of throwing it, unless the whole task has been aborted. */
async function tryBackUp(ctx: Context, task: TaskHandle, vmid: number, storage: string): Promise<'saved' | 'failed'> {
  const now = () => ctx.sim.clock.now()
  const startedAt = now()

  try {
    const guest = ctx.config.guests.get(vmid)
    if (guest?.node !== ctx.node.name) throw fail(`unable to find VM '${vmid}'`)

    task.log(`INFO: Starting Backup of VM ${vmid} (${guest.type})`)
    task.log(`INFO: Backup started at ${logTime(ctx.node, startedAt)}`)
    await backUpGuest(ctx, task, guest, storage)
    task.log(`INFO: Finished Backup of VM ${vmid} (${formatDuration(now() - startedAt)})`)
    task.log(`INFO: Backup finished at ${logTime(ctx.node, now())}`)
    return 'saved'
  } catch (error) {
    if (task.signal.aborted) throw error
    task.log(`ERROR: Backup of VM ${vmid} failed - ${(error as Error).message}`)
    task.log(`INFO: Failed at ${logTime(ctx.node, now())}`)
    return 'failed'
  }
}
