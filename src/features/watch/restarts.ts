/**
 * Detects that a guest under high availability (HA) has stopped and that HA has started it again on the same node.
 *
 * The HA manager's status stays `started` throughout, so the only sign is the uptime. If a VM that was up for days is
 * listed with 40 seconds, it has a new process. That is reported as `guest.restarted` when later snapshots agree on the
 * new start time and no task, such as a reboot or a migration, explains it.
 *
 * Task types begin with `qm` for VMs and `vz` for containers. An "unasked" start is one by HA although no task had
 * ended the previous process, which indicates a crash even shortly after a reboot.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { getCachedSid } from './cached-sid.ts'
import { TableDraft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ComparedServices } from './services.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { GuestRun, ServiceState, WatchedNode, WatchState } from './state.ts'
import { isSuccessfulStart } from './stop-reasons.ts'
import { isByHa } from './tasks.ts'

/** `/cluster/resources` shows uptimes up to this late, so start times vary by as much. */
const uptimeJitterMs = 15_000
/** A later start time must stay the same for this long, which is longer than uptimes are late. */
const confirmAfterMs = 20_000
/** A task explains a new process up to this long before its start and after its end. */
const taskToleranceMs = 10 * 60_000
/** HA starts a guest at most this long after it changed its state or node: until it has the node's lock. */
const haStartTimeoutMs = 150_000

const stopTasks = /^(qm|vz)(shutdown|stop)$/
/** Tasks after which a guest runs in a new process although it did not crash. */
const restartTasks =
  /^(qmigrate|vzmigrate)$|^(qm|vz)(reboot|reset|stop|shutdown|suspend|resume|rollback|restore|create|clone|template)|^hast|^vzdump$|^hamigrate$/

/**
 * Updates the start time of each HA guest and reports unexplained restarts. A crash, a shutdown from inside, and a
 * container that HA finds in the middle of its reboot all look the same.
 */
export function compareStartTimes(
  before: WatchState,
  snapshot: ClusterSnapshot,
  { services, removed }: Pick<ComparedServices, 'services' | 'removed'>,
  nodes: Readonly<Record<string, WatchedNode>>,
  collector: EventCollector,
): TableDraft<GuestRun> {
  const guests = TableDraft.indexed(before.guests)
  for (const sid of removed) guests.delete(sid)
  recordTasks(guests, snapshot.tasks)
  recordUnaskedStarts(guests, snapshot.tasks ?? [], nodes)

  const requestedAt = snapshot.resources?.watchedMs ?? snapshot.watchedMs
  const rows = snapshot.resources?.guests ?? []
  // `for…of` would allocate an object for each guest, except while V8 has optimized this function.
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!
    const sid = getCachedSid(row)
    const service = services.get(sid)
    if (!service) continue

    const guest = guests.get(sid)
    const startedAt = requestedAt - row.uptime * 1000
    // Fast path: nearly all guests still have the same start time.
    if (guest && hasSameStart(guest, service, startedAt)) continue

    const isRunningForHa = service.state === 'started' && !service.recovery && snapshot.manager?.services[sid]?.running
    const isListedAsRunning =
      row.node === service.node && row.uptime > 0 && judgeListedGuest(row, before, collector.now) === 'works'
    // Proxmox goes on listing the guests of an offline node with their last uptime.
    const node = nodes[row.node]
    if (!isRunningForHa || !isListedAsRunning || !node?.isOnline) continue

    const previous = guest && isStartAfterNodeLoss(guest, startedAt, node) ? undefined : guest
    guests.set(sid, compareStart(sid, previous, { node: row.node, startedAt }, service, snapshot, collector))
  }
  return guests
}

function hasSameStart(guest: GuestRun, service: ServiceState, startedAt: number): boolean {
  if (!guest.isConfirmed || guest.laterStart) return false
  return guest.serviceSince === service.since && isSameStartTime(startedAt, guest.startedAt)
}

/** A guest that went down with its node has not crashed. After an outage HA first needs a master, then the node's lock. */
function isStartAfterNodeLoss(guest: GuestRun, startedAt: number, { lostAt, since }: WatchedNode): boolean {
  const isFirstStart = guest.startedAt < since && !isSameStartTime(startedAt, guest.startedAt)
  return lostAt !== undefined && isFirstStart && startedAt - since < 2 * haStartTimeoutMs
}

function compareStart(
  sid: string,
  guest: GuestRun | undefined,
  { node, startedAt }: { node: string; startedAt: number },
  service: ServiceState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): GuestRun {
  if (!guest) return { serviceSince: service.since, startedAt, isConfirmed: false }

  const { laterStart, ...recorded } = guest
  if (guest.serviceSince !== service.since) {
    return { ...recorded, serviceSince: service.since, startedAt, isConfirmed: false }
  }
  if (isSameStartTime(startedAt, guest.startedAt)) return { ...recorded, isConfirmed: true }
  if (startedAt < guest.startedAt || !guest.isConfirmed) return { ...recorded, startedAt, isConfirmed: false }

  // An uptime that Proxmox no longer updates stands still. The start time is then later each time, and is never confirmed.
  if (laterStart === undefined || !isSameStartTime(startedAt, laterStart.startedAt)) {
    return { ...recorded, laterStart: { startedAt, since: snapshot.watchedMs } }
  }
  if (snapshot.watchedMs - laterStart.since < confirmAfterMs) return { ...recorded, laterStart }

  const restartedAt = collector.now - (snapshot.watchedMs - startedAt)
  const isStartByHa = startedAt - service.since < haStartTimeoutMs
  const isRebootFromInside = sid.startsWith('ct:') && !isStartedByHaTask(guest, restartedAt)
  const mayBeExplained = isStartByHa || isRebootFromInside || isExplainedByTask(guest, restartedAt)
  if (!mayBeExplained || isUnaskedStart(guest, restartedAt)) {
    collector.report('guest.restarted', sid, { guest: sid, node, cause: 'died' }, restartedAt)
  }
  return { ...recorded, startedAt, isConfirmed: true }
}

function isExplainedByTask({ restartTask }: GuestRun, restartedAt: number): boolean {
  if (!restartTask) return false
  const [start, end] = restartTask
  return restartedAt > start * 1000 - taskToleranceMs && restartedAt < end * 1000 + taskToleranceMs
}

function isUnaskedStart({ unaskedStartAt, restartTask }: GuestRun, restartedAt: number): boolean {
  if (unaskedStartAt === undefined || unaskedStartAt <= (restartTask?.[1] ?? 0)) return false
  return Math.abs(restartedAt - unaskedStartAt * 1000) < 2 * uptimeJitterMs
}

/** A container that reboots itself gets a new process without a task. After a crash, HA starts it with one. */
const isStartedByHaTask = ({ haStartAt }: GuestRun, restartedAt: number): boolean =>
  haStartAt !== undefined && Math.abs(restartedAt - haStartAt * 1000) < haStartTimeoutMs

const isSameStartTime = (a: number, b: number): boolean => Math.abs(a - b) <= uptimeJitterMs

/** Tasks are recorded when they are seen, because the task list of a node that fails is lost with it. */
function recordTasks(guests: TableDraft<GuestRun>, tasks: readonly Task[] | undefined): void {
  for (const task of tasks ?? []) {
    const isRestart = restartTasks.test(task.type) || (!isByHa(task) && /^(qm|vz)start$/.test(task.type))
    const isFinishedStop = stopTasks.test(task.type) && task.endtime !== undefined
    const end = task.endtime ?? task.starttime

    for (const sid of [`vm:${task.id}`, `ct:${task.id}`]) {
      const guest = guests.get(sid)
      if (!guest) continue

      const next = { ...guest }
      if (isFinishedStop && end > (guest.stoppedAt ?? 0)) next.stoppedAt = end
      if (isRestart && end > (guest.restartTask?.[1] ?? 0)) next.restartTask = [task.starttime, end]
      // HA may find a container stopped in the middle of its reboot. Only if its own start wins does that look like a crash.
      const isContainerStartByHa = isByHa(task) && task.type === 'vzstart' && hasSucceeded(task)
      if (isContainerStartByHa) next.haStartAt = Math.max(task.starttime, guest.haStartAt ?? 0)
      guests.set(sid, next)
    }
  }
}

/**
 * Records HA's starts that follow a crash. A task explains at most one new process, so once that has started, the next
 * start by HA is unexplained, however soon it comes.
 */
function recordUnaskedStarts(guests: TableDraft<GuestRun>, tasks: readonly Task[], nodes: WatchState['nodes']): void {
  const lifecycleTasks = tasks.filter((task) => isSuccessfulStart(task) || mayEndProcess(task))
  // A migration begins before the start on its target, at times within the same second.
  lifecycleTasks.sort(
    (a, b) => a.starttime - b.starttime || Number(isSuccessfulStart(a)) - Number(isSuccessfulStart(b)),
  )

  const previousByVmid = new Map<string, Task>()
  for (const task of lifecycleTasks) {
    const previous = previousByVmid.get(task.id)
    const movesStoppedGuest = task.type === 'qmigrate' && previous !== undefined && !leavesRunning(previous)
    if (!movesStoppedGuest) previousByVmid.set(task.id, task)
    if (!previous || !isSuccessfulStart(task) || !isByHa(task) || mayCauseStart(previous, task)) continue

    const hasNodeFailedSince = (nodes[task.node]?.lostAt ?? 0) >= previous.starttime * 1000
    const sid = `${task.type === 'vzstart' ? 'ct' : 'vm'}:${task.id}`
    const guest = guests.get(sid)
    if (guest && !hasNodeFailedSince && task.starttime > (guest.unaskedStartAt ?? 0)) {
      guests.set(sid, { ...guest, unaskedStartAt: task.starttime })
    }
  }
}

/** A backup or a clone that has succeeded leaves its guest as it was. */
const mayEndProcess = (task: Task): boolean =>
  restartTasks.test(task.type) && (!hasSucceeded(task) || !/^vzdump$|clone$/.test(task.type))

const leavesRunning = (task: Task): boolean =>
  /^(qm|vz)(start|resume|reset)$|^qmigrate$/.test(task.type) && hasSucceeded(task)

function mayCauseStart(previous: Task, start: Task): boolean {
  if (!leavesRunning(previous)) return true
  return previous.type === 'qmigrate' ? start.starttime <= previous.endtime! : previous.node !== start.node
}
