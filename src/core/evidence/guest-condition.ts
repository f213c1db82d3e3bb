/**
 * Decides whether a guest (a VM or container) works.
 *
 * Proxmox calls every VM with a QEMU process `running`. QEMU may have halted it, which shows as another word such as
 * `internal-error`. Or QEMU hangs while it opens a disk: then every list says `running`, and only the start task or the storage
 * tells the truth. So a guest works only if its word is `running` and nothing else that was read speaks against it.
 *
 * A backup holds the lock `backup`, and may stop or pause its guest. To read the disks of a VM that is off, it starts a
 * process that stays in `prelaunch`. The lock outlives a backup that is killed, so only a running task explains these states.
 *
 * `works` says only that a process has started. Whether the system inside answers is known from its guest agent or a probe
 * (src/features/watch/signals/). A caller that has such a `signal` gets a finer verdict in place of `works`.
 */
import type { Liveness } from './node-liveness.ts'
import { hasSucceeded } from './task-exit.ts'

export type GuestCondition =
  | 'works'
  | 'stopped'
  /** It was paused or has gone to sleep, and `vm resume` brings it back. */
  | 'paused'
  /** QEMU waits after a failed write. */
  | 'frozen'
  /** QEMU has ended its execution, and only a stop and a start bring it back. */
  | 'halted'
  | 'starting'
  /** A migration or a snapshot holds it for a moment. */
  | 'busy'
  /** It is off or paused while a backup holds it. A guest that runs during its backup `works`. */
  | 'in-backup'
  /** Its start has failed and left a process behind. */
  | 'start-failed'
  | 'storage-unavailable'
  /** Its word is not in the list below. A card shows that word. */
  | 'unfamiliar'
  | 'unknown'

/** `silent`: its probe fails. `agent-silent`: its guest agent does not answer, and no probe shows more. */
export type Silence = 'silent' | 'agent-silent'
export type GuestSignal = Silence | 'answers'
export type SignalledCondition = GuestCondition | GuestSignal

export const isSilence = (condition: SignalledCondition | undefined): condition is Silence =>
  condition === 'silent' || condition === 'agent-silent'

/** The words of Proxmox, and QEMU's `RunState`, which pvestatd passes on. */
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

/** What has been read about a guest. Its row of `/cluster/resources` or its `status/current` fits as it is. */
export interface ConditionFacts {
  status: string
  /** The list keeps the last state of a guest for a while after its node has gone. */
  nodeLiveness?: Liveness | undefined
  /** How its newest start on its present node stands, if that has not succeeded. See `markOpenStarts`. */
  openStart?: 'running' | 'failed' | undefined
  /** One of its disks is on a storage that is known to serve no data. */
  isStorageUnavailable?: boolean | undefined
  lock?: string | undefined
  /** See `markBackups`. */
  backup?: RunningBackup | undefined
  /** An earlier reading showed it stopped. A list without QEMU's own word calls the process of a backup `running`. */
  wasStopped?: boolean | undefined
}

export interface RunningBackup {
  upid: string
  /** If the VM is paused, this backup has not done that, as when the pause is older than its task. */
  hasOtherPause?: boolean
}

export function judgeGuest(guest: ConditionFacts & { signal: GuestSignal | undefined }): SignalledCondition
export function judgeGuest(guest: ConditionFacts): GuestCondition
export function judgeGuest(guest: ConditionFacts & { signal?: GuestSignal | undefined }): SignalledCondition {
  const { status, nodeLiveness, openStart, isStorageUnavailable, signal } = guest
  if (nodeLiveness === 'powered-off') return 'stopped'
  if (nodeLiveness === 'not-in-cluster' || nodeLiveness === 'unknown') return 'unknown'

  if (isHeldByBackup(guest)) return 'in-backup'
  if (isSwitchedOff(guest)) return 'stopped'

  const condition = conditionByStatus.get(status) ?? 'unfamiliar'
  if (condition !== 'works') return condition

  if (isStorageUnavailable) return 'storage-unavailable'
  if (openStart === 'running') return 'starting'
  return openStart === 'failed' ? 'start-failed' : (signal ?? 'works')
}

export const isWorking = (guest: ConditionFacts): boolean => judgeGuest(guest) === 'works'

function isHeldByBackup({ status, lock, backup, wasStopped }: ConditionFacts): boolean {
  if (lock !== 'backup') return false
  if (status === 'running') return wasStopped === true
  if (!backup) return false
  return status === 'paused' ? !backup.hasOtherPause : isSwitchedOff({ status, lock })
}

/** It has no process, or only the one that a backup has started. HA counts in the same way. */
export const isSwitchedOff = ({ status, lock }: Pick<ConditionFacts, 'status' | 'lock'>): boolean =>
  status === 'stopped' || (status === 'prelaunch' && lock === 'backup')

/** A job for several guests names none of them. A node runs one backup at a time, and later ones wait for the oldest. */
export function findBackupTask<T extends TaskFacts>(
  { vmid, node }: Pick<StartedGuest, 'vmid' | 'node'>,
  tasks: readonly T[],
): T | undefined {
  return tasks
    .filter((task) => task.type === 'vzdump' && task.node === node && task.endtime === undefined)
    .filter(({ id }) => id === '' || id === String(vmid))
    .sort((a, b) => a.starttime - b.starttime)[0]
}

/** Sets `backup` on copies of the guests whose lock a running backup explains. The others are not copied. */
export function markBackups<G extends StartedGuest>(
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

/** A start that fails like this has not touched the process that was there. */
export const harmlessStartError = /already running|is locked|can't lock file|no quorum/

interface StartedGuest extends ConditionFacts {
  vmid: number
  node: string
  counters?: { diskread: number; netin: number; netout: number } | undefined
}

/** While QEMU hangs before the boot, all its counters are 0. Only a row of `/cluster/resources` has them. */
export function judgeTraffic({ counters }: Pick<StartedGuest, 'counters'>): 'some' | 'none' | 'unknown' {
  if (!counters) return 'unknown'
  return counters.diskread + counters.netin + counters.netout > 0 ? 'some' : 'none'
}

/** QEMU goes on after its start task has timed out, and may still boot. */
const hasBootedLate = (guest: StartedGuest, { exit = '' }: TaskFacts): boolean =>
  exit.endsWith('got timeout') && judgeTraffic(guest) === 'some'

/** The newest start of each guest on each node, if it still runs or has failed. */
export function findOpenStarts<T extends TaskFacts>(tasks: readonly T[]): T[] {
  // The node is part of the key, because a live migration runs a start task on its target.
  const newestStarts = new Map<string, T>()
  for (const task of tasks) {
    if (task.type !== 'qmstart' && task.type !== 'vzstart') continue
    if (harmlessStartError.test(task.exit ?? '')) continue

    const key = `${task.node}/${task.id}`
    if (task.starttime > (newestStarts.get(key)?.starttime ?? 0)) newestStarts.set(key, task)
  }
  return [...newestStarts.values()].filter((task) => !hasSucceeded(task))
}

/** Sets `openStart` on copies of the guests whose newest start task still runs or has failed. The others are not copied. */
export function markOpenStarts<G extends StartedGuest>(guests: readonly G[], tasks: readonly TaskFacts[]): G[] {
  const openStarts = new Map(findOpenStarts(tasks).map((task) => [`${task.node}/${task.id}`, task]))

  return guests.map((guest) => {
    const start = openStarts.get(`${guest.node}/${guest.vmid}`)
    if (!start || hasBootedLate(guest, start)) return guest
    return { ...guest, openStart: start.exit === undefined ? 'running' : 'failed' }
  })
}
