/**
 * Determines whether a guest is really working, and if not, what condition it is in.
 *
 * Proxmox reports every VM that has a QEMU process as `running`. QEMU may have halted the VM, which shows as a more
 * specific status such as `internal-error`. QEMU may also hang while opening a disk, in which case every list says
 * `running` and only the start task or the storage reveals the problem. So a guest only `works` if its status is
 * `running` and no other evidence contradicts that.
 *
 * A backup holds the `backup` lock and may stop or pause its guest. To read the disks of a stopped VM, it starts a QEMU
 * process that stays in `prelaunch`. The lock remains if the backup is killed, so we only attribute these states to a
 * backup while its task is running. The exception is a locked VM that was stopped and is now listed as `running`.
 *
 * `works` only means that the process has started. Whether the operating system responds is known from the guest agent
 * or a probe (see `src/features/watch/signals/`). Callers that pass such a `signal` get it back in place of `works`.
 */
import type { Liveness } from './node-liveness.ts'
import { hasSucceeded } from './task-exit.ts'

export type GuestCondition =
  | 'works'
  | 'stopped'
  /** The guest was paused or has gone to sleep. `vm resume` brings it back. */
  | 'paused'
  /** QEMU is waiting after a failed disk write. */
  | 'frozen'
  /** QEMU has stopped executing the guest. Only a stop followed by a start brings it back. */
  | 'halted'
  | 'starting'
  /** The guest is briefly suspended, for example for a migration or a snapshot. */
  | 'busy'
  /** The guest is off or paused during a backup. A guest that keeps running during its backup `works`. */
  | 'in-backup'
  /** The start task failed and left a process behind, and nothing shows that this process works. */
  | 'start-failed'
  | 'storage-unavailable'
  /** The status isn't in `conditionByStatus`. Cards show the raw status instead. */
  | 'unfamiliar'
  | 'unknown'

/**
 * How a running guest fails to respond. `silent` means that its probe fails. `agent-silent` means that its guest agent
 * doesn't respond and no probe tells us more.
 */
export type Silence = 'silent' | 'agent-silent'
export type GuestSignal = Silence | 'answers'
export type SignalledCondition = GuestCondition | GuestSignal

export const isSilence = (condition: SignalledCondition | undefined): condition is Silence =>
  condition === 'silent' || condition === 'agent-silent'

/** Maps Proxmox's own statuses, and the QEMU `RunState` values that pvestatd passes on, to conditions. */
const conditionByStatus: ReadonlyMap<string, GuestCondition> = new Map([
  ['running', 'works'],
  ['stopped', 'stopped'],
  ['paused', 'paused'],
  ['suspended', 'paused'],
  ['io-error', 'frozen'],
  ['internal-error', 'halted'],
  ['guest-panicked', 'halted'],
  ['prelaunch', 'starting'],
  ['inmigrate', 'busy'],
  ['finish-migrate', 'busy'],
  ['postmigrate', 'busy'],
  ['save-vm', 'busy'],
  ['restore-vm', 'busy'],
  ['shutdown', 'busy'],
  ['unknown', 'unknown'],
])

export interface TaskFacts {
  type: string
  id: string
  node: string
  starttime: number
  endtime?: number
  exit?: string
}

/** What we know about a guest. An entry of `/cluster/resources` or a `status/current` response can be passed as is. */
export interface ConditionFacts {
  status: string
  /** The state of the guest's node. Proxmox keeps listing a guest's last status for a while after its node is gone. */
  nodeLiveness?: Liveness | undefined
  /** The state of the guest's latest start task on its current node, unless it succeeded. Set by `markOpenStarts`. */
  openStart?: 'running' | 'failed' | undefined
  /** Whether one of the guest's disks is on a storage that is known to be unavailable. */
  isStorageUnavailable?: boolean | undefined
  lock?: string | undefined
  /** The running backup that holds the guest's lock. Set by `markBackups`. */
  backup?: RunningBackup | undefined
  /**
   * Whether an earlier reading showed the guest as stopped. We need this because lists that don't include QEMU's own
   * status report a backup's process as `running`.
   */
  wasStopped?: boolean | undefined
}

export interface RunningBackup {
  upid: string
  /** Whether a pause of the VM has a cause other than this backup, for example because it predates the backup task. */
  hasOtherPause?: boolean
}

/** Returns a guest's condition. If the guest works and has a `signal`, returns that signal instead of `works`. */
export function judgeGuest(guest: ConditionFacts & { signal: GuestSignal | undefined }): SignalledCondition
export function judgeGuest(guest: ConditionFacts): GuestCondition
export function judgeGuest(guest: ConditionFacts & { signal?: GuestSignal | undefined }): SignalledCondition {
  const { status, nodeLiveness, openStart, isStorageUnavailable, signal } = guest
  // Check the node first, because the listed status is stale once the node is gone.
  if (nodeLiveness === 'powered-off') return 'stopped'
  if (nodeLiveness === 'not-in-cluster' || nodeLiveness === 'unknown') return 'unknown'

  if (isHeldByBackup(guest)) return 'in-backup'
  if (isSwitchedOff(guest)) return 'stopped'

  const condition = conditionByStatus.get(status) ?? 'unfamiliar'
  if (condition !== 'works') return condition

  // The status is `running`, so look for evidence against it.
  if (isStorageUnavailable) return 'storage-unavailable'
  if (openStart === 'running') return 'starting'
  return openStart === 'failed' ? 'start-failed' : (signal ?? 'works')
}

export const isWorking = (guest: ConditionFacts): boolean => judgeGuest(guest) === 'works'

/** Returns whether the guest is off or paused as part of a backup, including a stopped VM that looks `running`. */
function isHeldByBackup({ status, lock, backup, wasStopped }: ConditionFacts): boolean {
  if (lock !== 'backup') return false
  // A stopped VM looks `running` while the backup's QEMU process reads its disks.
  if (status === 'running') return wasStopped === true
  if (!backup) return false
  return status === 'paused' ? !backup.hasOtherPause : isSwitchedOff({ status, lock })
}

/** Returns whether the guest has no process, or only the one that a backup started. HA uses the same definition. */
export const isSwitchedOff = ({ status, lock }: Pick<ConditionFacts, 'status' | 'lock'>): boolean =>
  status === 'stopped' || (status === 'prelaunch' && lock === 'backup')

/**
 * Returns the running backup task that may cover a guest. A backup of several guests has an empty `id`. We pick the
 * oldest match, because a node runs one backup at a time and later tasks wait.
 */
export function findBackupTask<T extends TaskFacts>(
  { vmid, node }: Pick<LocatedGuest, 'vmid' | 'node'>,
  tasks: readonly T[],
): T | undefined {
  return tasks
    .filter((task) => task.type === 'vzdump' && task.node === node && task.endtime === undefined)
    .filter(({ id }) => id === '' || id === String(vmid))
    .sort((a, b) => a.starttime - b.starttime)[0]
}

/** Returns the guests with `backup` set on those that are locked by a running backup. Only those guests are copied. */
export function markBackups<G extends LocatedGuest>(
  guests: readonly G[],
  tasks: readonly (TaskFacts & { upid: string })[],
): G[] {
  return guests.map((guest) => {
    const task = guest.lock === 'backup' ? findBackupTask(guest, tasks) : undefined
    if (!task) return guest

    const pauses = tasks.filter(({ type, id }) => id === String(guest.vmid) && isPauseTask({ type }))
    const hasOtherPause = pauses.length > 0 && pauses.every(({ starttime }) => starttime < task.starttime)
    return { ...guest, backup: { upid: task.upid, hasOtherPause } }
  })
}

export const isPauseTask = ({ type }: Pick<TaskFacts, 'type'>): boolean => type === 'qmpause' || type === 'qmsuspend'

/** Matches the errors of a start task that failed without affecting the guest's existing process. */
export const harmlessStartError = /already running|is locked|can't lock file|no quorum/

interface LocatedGuest extends ConditionFacts {
  vmid: number
  node: string
  counters?: { diskread: number; netin: number; netout: number } | undefined
}

/**
 * Returns whether the guest has had any disk reads or network traffic. All counters stay at 0 while QEMU hangs before
 * booting. The result is `unknown` without counters, which only `/cluster/resources` provides.
 */
export function judgeTraffic({ counters }: Pick<LocatedGuest, 'counters'>): 'some' | 'none' | 'unknown' {
  if (!counters) return 'unknown'
  return counters.diskread + counters.netin + counters.netout > 0 ? 'some' : 'none'
}

/**
 * Returns whether the guest's process works although its start task failed, as happens when QEMU keeps going after a
 * timeout. The task's result is only Proxmox's word about one moment, so any traffic outweighs it.
 */
const hasBootedAnyway = (guest: LocatedGuest, start: TaskFacts): boolean =>
  start.exit !== undefined && judgeTraffic(guest) === 'some'

/** Returns the latest start task of each guest on each node, if that task is still running or has failed. */
export function findOpenStarts<T extends TaskFacts>(tasks: readonly T[]): T[] {
  // Include the node in the key, because a live migration runs a start task on its target.
  const newestStarts = new Map<string, T>()
  for (const task of tasks) {
    if (task.type !== 'qmstart' && task.type !== 'vzstart') continue
    if (harmlessStartError.test(task.exit ?? '')) continue

    const key = `${task.node}/${task.id}`
    if (task.starttime > (newestStarts.get(key)?.starttime ?? 0)) newestStarts.set(key, task)
  }
  return [...newestStarts.values()].filter((task) => !hasSucceeded(task))
}

/**
 * Returns the guests with `openStart` set on those whose latest start task is still running or has failed. Only those
 * guests are copied.
 */
export function markOpenStarts<G extends LocatedGuest>(guests: readonly G[], tasks: readonly TaskFacts[]): G[] {
  const openStarts = new Map(findOpenStarts(tasks).map((task) => [`${task.node}/${task.id}`, task]))

  return guests.map((guest) => {
    const start = openStarts.get(`${guest.node}/${guest.vmid}`)
    if (!start || hasBootedAnyway(guest, start)) return guest
    return { ...guest, openStart: start.exit === undefined ? 'running' : 'failed' }
  })
}
