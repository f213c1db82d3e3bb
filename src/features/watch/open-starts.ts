/**
 * Determines whether a guest that Proxmox lists as running has really started.
 *
 * A VM whose start hangs is listed as `running`, and only its start task reveals the problem. The guest list and the
 * task list arrive in different polls, so we remember the "open" start tasks (those still running or failed) in
 * between. We also keep a failed start after newer tasks have pushed it out of the list.
 */
import {
  type ConditionFacts,
  findOpenStarts,
  type GuestCondition,
  judgeGuest,
  markBackups,
  markOpenStarts,
} from '../../core/evidence/guest-condition.ts'
import { withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import { isConsoleTask } from '../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../proxmox/port.ts'
import { CopyOnWriteTable, emptyTable } from './copy-on-write.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import type { KnownGuest, WatchState } from './state.ts'

/** Returns the open starts after this snapshot, which is the same array as before if nothing changed. */
export function rememberOpenStarts(state: WatchState, { tasks }: ClusterSnapshot): WatchState['openStarts'] {
  const { openStarts } = state
  if (!tasks) return openStarts

  const shorten = (task: Task): Task => (task.exit ? { ...task, exit: withoutQemuArguments(task.exit) } : task)
  const current = [...findOpenStarts(tasks).map(shorten), ...keepUnlistedFailures(state, tasks)]
  return JSON.stringify(current) === JSON.stringify(openStarts ?? []) ? openStarts : current
}

/** Keeps the failed starts that are no longer listed, until the guest gets a newer task or leaves the node. */
function keepUnlistedFailures({ openStarts = [], inventory }: WatchState, tasks: readonly Task[]): Task[] {
  const guests = new CopyOnWriteTable<KnownGuest>(inventory ?? emptyTable)
  return openStarts.filter(({ type, id, node, starttime, exit }) => {
    if (exit === undefined || guests.get(`${type === 'vzstart' ? 'ct' : 'vm'}:${id}`)?.node !== node) return false
    return !tasks.some((task) => task.id === id && task.starttime >= starttime && !isConsoleTask(task))
  })
}

const clockToleranceSeconds = 30

/**
 * Returns a guest's condition, taking into account its open start and any running backup.
 * @param nowMs the current time on Proxmox's clock
 */
export function judgeListedGuest(
  row: ListedGuest & ConditionFacts,
  { openStarts, faults }: WatchState,
  nowMs: number,
): GuestCondition {
  // If the guest is locked, first check the long-running tasks to see whether a backup holds that lock.
  const condition = judgeGuest(row.lock ? markBackups([row], Object.values(faults?.longTasks ?? {}))[0]! : row)
  if (condition !== 'works' || !openStarts?.length) return condition

  const vmid = String(row.vmid)
  const start = openStarts.find(({ id, node }) => id === vmid && node === row.node)
  if (!start) return condition

  // Ignore counters from an older process. Until its new node reports it, a recovered guest is listed with the counters
  // that it had on the failed node.
  const isOlderProcess = nowMs / 1000 - row.uptime < start.starttime - clockToleranceSeconds
  const current = { ...row, counters: isOlderProcess ? undefined : row.counters }
  return judgeGuest(markOpenStarts([current], [start])[0]!)
}

/** Returns the open starts whose guest is working by now, as happens when its storage comes back in time. */
export function findLateBoots(state: WatchState, rows: readonly ListedGuest[], nowMs: number): Task[] {
  return (state.openStarts ?? []).filter(({ id, node }) => {
    const vmid = Number(id)
    const row = rows.find((guest) => guest.vmid === vmid)
    return row?.node === node && judgeListedGuest(row, state, nowMs) === 'works'
  })
}
