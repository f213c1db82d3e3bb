import type { Task } from '../../proxmox/port.ts'
import type { TableDraft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ComparedServices } from './services.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { GuestState, Recovery } from './state.ts'

/** The HA manager learns this late that a guest runs. */
const managerRoundMs = 10_000
/** How long to wait for the task that started the guest, which has the exact time. */
const taskWaitMs = 15_000

/** HA states in which the guest will not start by itself, so its downtime is never known. */
const givenUpStates = new Set(['error', 'stopped', 'request_stop', 'freeze'])

/**
 * Reports once that a recovered guest runs again, and its downtime: from the loss of its node, or the task that stopped
 * it, until the end of the first task that started it.
 */
export function reportRecoveredGuests(
  { services, unsettled }: ComparedServices,
  snapshot: ClusterSnapshot,
  guests: TableDraft<GuestState>,
  collector: EventCollector,
): void {
  for (const sid of unsettled) {
    const service = services.get(sid)
    if (!service?.recovery) continue
    const { recovery, ...finished } = service
    const now = snapshot.manager?.services[sid]
    if (!now || givenUpStates.has(now.state)) {
      services.set(sid, finished)
      continue
    }
    const start = firstStart(sid, recovery, snapshot.tasks)
    const isRunning = now.state === 'started' && now.running
    if (!start && !isRunning) continue
    const runningSince = recovery.runningSince ?? snapshot.watchedMs
    const runningAt = recovery.runningAt ?? collector.now
    if (!start && snapshot.watchedMs - runningSince < taskWaitMs) {
      services.set(sid, { ...finished, recovery: { ...recovery, runningSince, runningAt } })
      continue
    }
    services.set(sid, finished)
    const { downAt, uncertaintyMs } = beginOfDowntime(recovery, guests.get(sid))
    const end = start ? start.endtime! * 1000 : runningAt
    const details = {
      guest: sid,
      node: start?.node ?? now.node,
      planned: recovery.planned,
      downSeconds: Math.max(0, Math.round((end - downAt) / 1000)),
      uncertaintySeconds: Math.ceil((uncertaintyMs + (start ? 1000 : managerRoundMs)) / 1000),
    }
    collector.report('guest.running', sid, details, end)
  }
}

/** The first successful start since the guest went down. A later one may belong to its failback. */
function firstStart(sid: string, { downAt }: Recovery, tasks: readonly Task[] = []): Task | undefined {
  const id = sid.split(':')[1]
  const starts = tasks.filter(
    (task) =>
      task.id === id &&
      (task.type === 'qmstart' || task.type === 'vzstart') &&
      (task.exit === 'OK' || task.exit?.startsWith('WARNINGS')) &&
      (task.endtime ?? 0) * 1000 > downAt,
  )
  return starts.sort((a, b) => a.endtime! - b.endtime!)[0]
}

/** A planned shutdown stops the guest some time before its node goes offline. */
function beginOfDowntime({ downAt, uncertaintyMs, planned }: Recovery, guest: GuestState | undefined) {
  const stoppedAt = guest?.stoppedAt === undefined ? undefined : guest.stoppedAt * 1000
  const isSameShutdown =
    planned && stoppedAt !== undefined && stoppedAt <= downAt + uncertaintyMs && stoppedAt > downAt - 10 * 60_000
  return isSameShutdown ? { downAt: stoppedAt, uncertaintyMs: 1000 } : { downAt, uncertaintyMs }
}
