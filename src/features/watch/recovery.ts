/**
 * Measures the downtime of a guest that HA has recovered from a failed node.
 *
 * "Recovered" only means that HA has assigned the guest to another node. We keep a `recovery` record for the guest
 * until we see it running, either from a successful start task or because HA and the guest list agree. For example, if
 * pve1 is lost at 12:00:00 and the start on pve2 finishes at 12:02:56, the `guest.running` event reports 176 seconds.
 * Both times are estimates, so the event also includes their combined uncertainty.
 */
import { judgeTraffic } from '../../core/evidence/guest-condition.ts'
import type { Task } from '../../proxmox/port.ts'
import { getCachedSid } from './cached-sid.ts'
import type { CopyOnWriteTable } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ComparedServices } from './services.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import type { GuestRun, Recovery, WatchState } from './state.ts'
import { isSuccessfulStart } from './stop-reasons.ts'

/** How long the HA manager may take to notice that a guest is running. */
const managerRoundMs = 10_000
/** How long we wait for the guest's start task to be listed, since it has the exact time. */
const taskWaitMs = 15_000
/** Task timestamps are in whole seconds. */
const taskPrecisionMs = 1000
/** How long before a node goes offline a guest's stop can still be part of that node's shutdown. */
const maxShutdownMs = 10 * 60_000

/** A time in milliseconds on Proxmox's clock, and how far off it may be. */
interface Estimate {
  at: number
  uncertaintyMs: number
}

/** HA states in which the guest won't start automatically, so we stop measuring its downtime. */
const givenUpStates = new Set(['error', 'stopped', 'request_stop', 'freeze'])

/**
 * Reports `guest.running` once for each recovered guest that is running again. Its downtime lasts from the loss of its
 * node, or from the task that stopped it, until the end of its first start task.
 */
export function reportRecoveredGuests(
  state: WatchState,
  { services, unsettled }: ComparedServices,
  snapshot: ClusterSnapshot,
  guests: CopyOnWriteTable<GuestRun>,
  collector: EventCollector,
): void {
  let rowsBySid: Map<string, ListedGuest> | undefined
  // `unsettled` has the IDs of the HA guests that need attention, which includes those with a `recovery` record.
  for (const sid of unsettled) {
    const service = services.get(sid)
    if (!service?.recovery) continue

    const { recovery, ...withoutRecovery } = service
    const managed = snapshot.manager?.services[sid]
    if (!managed || givenUpStates.has(managed.state)) {
      services.set(sid, withoutRecovery)
      continue
    }

    const startTask = findFirstStart(sid, recovery, snapshot.tasks)
    const isRunning = managed.state === 'started' && managed.running
    if (!startTask && !isRunning) continue

    // HA calls any guest with a process running, so without a successful start task the guest list has to agree.
    rowsBySid ??= new Map(snapshot.resources?.guests.map((row) => [getCachedSid(row), row]))
    const row = rowsBySid.get(sid)
    const isSeenWorking = row !== undefined && row.node === managed.node && isWorking(row, state, collector.now)
    if (!startTask && row && !isSeenWorking) {
      const { runningSince: _, runningAt: __, ...stillDown } = recovery
      services.set(sid, { ...withoutRecovery, recovery: stillDown })
      continue
    }

    // HA or a task says that the guest runs. Wait a little for its start task, which has the exact time.
    const { runningSince = snapshot.watchedMs, runningAt = collector.now } = recovery
    const hasWaitedForTask = snapshot.watchedMs - runningSince >= taskWaitMs
    const isConfirmed = startTask !== undefined || (hasWaitedForTask && isSeenWorking)
    if (!isConfirmed) {
      services.set(sid, { ...withoutRecovery, recovery: { ...recovery, runningSince, runningAt } })
      continue
    }

    // The guest is back, so drop the record and report its downtime.
    services.set(sid, withoutRecovery)
    const downtimeStart = findDowntimeStart(recovery, guests.get(sid))
    const downtimeEnd = findDowntimeEnd(startTask, runningAt)
    const details = {
      guest: sid,
      node: startTask?.node ?? managed.node,
      planned: recovery.planned,
      downSeconds: Math.max(0, Math.round((downtimeEnd.at - downtimeStart.at) / 1000)),
      uncertaintySeconds: Math.ceil((downtimeStart.uncertaintyMs + downtimeEnd.uncertaintyMs) / 1000),
    }
    collector.report('guest.running', sid, details, downtimeEnd.at)
  }
}

const isWorking = (row: ListedGuest, state: WatchState, nowMs: number): boolean =>
  judgeListedGuest(row, state, nowMs) === 'works' && judgeTraffic(row) !== 'none'

/** Returns the first successful start since the guest went down. A later one may belong to its failback. */
function findFirstStart(sid: string, { downAt }: Recovery, tasks: readonly Task[] = []): Task | undefined {
  const vmid = sid.split(':')[1]
  const starts = tasks.filter((task) => task.id === vmid && isSuccessfulStart(task))
  const startsSinceDown = starts.filter(({ endtime = 0 }) => endtime * 1000 > downAt)
  return startsSinceDown.sort((a, b) => a.endtime! - b.endtime!)[0]
}

/** Returns when the guest went down. In a planned shutdown, that is some time before its node goes offline. */
function findDowntimeStart({ downAt, uncertaintyMs, planned }: Recovery, guest: GuestRun | undefined): Estimate {
  const nodeLoss = { at: downAt, uncertaintyMs }
  if (!planned || guest?.stoppedAt === undefined) return nodeLoss

  const stoppedAt = guest.stoppedAt * 1000
  const isSameShutdown = stoppedAt > downAt - maxShutdownMs && stoppedAt <= downAt + uncertaintyMs
  return isSameShutdown ? { at: stoppedAt, uncertaintyMs: taskPrecisionMs } : nodeLoss
}

function findDowntimeEnd(startTask: Task | undefined, runningAt: number): Estimate {
  if (startTask) return { at: startTask.endtime! * 1000, uncertaintyMs: taskPrecisionMs }
  return { at: runningAt, uncertaintyMs: managerRoundMs }
}
