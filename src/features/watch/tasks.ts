/**
 * Reports failures that would otherwise go unnoticed, because no user is waiting for the result: HA tasks, backups and
 * replication jobs. We also report the first success after a failure, so that the resulting incident can be resolved.
 *
 * A finished task appears in many polls, so we store the IDs (UPIDs) of the failures that we have handled. HA also
 * retries, so three starts of VM 100 that fail with the same error are three tasks but only one `task.failed` event. We
 * ignore tasks that ended before we began watching, and backups that Quorum stopped at a user's request.
 *
 * A node only lists 25 tasks. So we also store the time up to which we have seen each node's tasks, and the poller
 * includes all that have ended since (see `proxmox/calls/recent-tasks.ts`).
 */
import { hasSucceeded, withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import type { RecentTask } from '../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../proxmox/port.ts'
import type { BackupResult } from './backup-results.ts'
import { findBusyGuests, hasFailedOnBusyGuest } from './busy-guests.ts'
import { isCephUnavailable } from './ceph/compare.ts'
import { CopyOnWriteRecord, CopyOnWriteTable, emptyTable } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { findLateBoots } from './open-starts.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import { getTaskError, type StartErrors } from './start-errors.ts'
import type { KnownGuest, ReplicationState, ServiceState, WatchedTasks, WatchState } from './state.ts'

type ServiceLookup = Pick<CopyOnWriteTable<ServiceState>, 'get'>

/** The task types that HA runs for guests. It runs them as `root@pam` without an API token. */
const haTasks = /^((qm|vz)(start|shutdown|stop)|qmigrate|vzmigrate)$/
const migrations = /^(qmigrate|vzmigrate)$/

/** Maps Proxmox's error messages to their likely cause, which is the key of a translated text. The first match wins. */
const causePatterns: readonly [cause: string, error: RegExp][] = [
  [
    'storage-missing',
    /storage '[^']*' (does not exist|is not available|is disabled)|no such storage|storage .* is not online/i,
  ],
  ['no-quorum', /no quorum|not ready - no quorum/i],
  [
    'disk-missing',
    /volume '[^']*' does not exist|no such (logical )?volume|can't open .*(iso|raw|qcow2)|unable to (parse|find) volume/i,
  ],
  ['local-disk', /can't migrate (local|vm which uses local)|local (disk|cdrom)|storage .* is not available on node/i],
  ['locked', /(VM|CT) is locked|can't lock file/i],
  ['no-space', /no space left|not enough (free )?space|out of space|insufficient free space/i],
  ['no-memory', /cannot allocate memory|not enough memory|out of memory/i],
  ['bridge-missing', /bridge '?[^' ]*'? does not exist|no physical interface/i],
  ['device-missing', /no such (pci|usb) device|pci device .* (not found|already in use)|cannot prepare pci/i],
  ['kvm-missing', /kvm virtualisation configured, but not available|no kvm/i],
  ['node-unreachable', /no route to host|connection (timed out|refused)|can't connect|ssh .*failed/i],
  ['timed-out', /got timeout|timed? ?out|timeout/i],
  ['stopped', /received interrupt|interrupted by signal|unexpected status/i],
]

const findCause = (error = ''): string | undefined => causePatterns.find(([, pattern]) => pattern.test(error))?.[0]

/**
 * Reports failed HA tasks, failed backups, and the first success after either. Returns the new task state, which is the
 * same object if nothing changed. HA retries a task until it succeeds, so we only report a repeated error once.
 */
export function compareTasks(
  before: WatchState,
  { tasks, backups = {}, stoppedBackups = [], startErrors, resources }: ClusterSnapshot,
  services: ServiceLookup,
  collector: EventCollector,
): WatchedTasks {
  const old = before.tasks
  const handled = new CopyOnWriteRecord(old.handled)
  const failing = new CopyOnWriteRecord(old.failing)
  // `failing` has each guest's last failure per task type, keyed like `vm:100 qmstart`, until a success clears it.
  const inventory = new CopyOnWriteTable<KnownGuest>(before.inventory ?? emptyTable)
  const context = { failing, inventory, services, collector, startErrors, isCephUnavailable: isCephUnavailable(before) }

  // Treat a VM that is working despite its failed start task as a success.
  for (const start of findLateBoots(before, resources?.guests ?? [], collector.now)) {
    reportSuccess({ ...start, endtime: Math.floor(collector.now / 1000) }, `vm:${start.id}`, context)
  }
  if (!tasks) return failing.value === old.failing ? old : { ...old, failing: failing.value }

  // Go through the finished tasks in the order in which they ended, so that a later success clears a failure.
  for (const task of tasks.toSorted((a, b) => (a.endtime ?? 0) - (b.endtime ?? 0))) {
    if (task.endtime === undefined || handled.get(task.upid) !== undefined) continue

    const guest = findHaGuest(task, services)
    const isBackup = task.type === 'vzdump'
    if (!isBackup && guest === undefined) {
      // A manual start by root looks just like one by HA. Mark it as handled, so that it isn't reported if the guest is
      // added to HA later.
      if (isByHa(task) && !hasSucceeded(task)) handled.set(task.upid, task.node)
      continue
    }

    // Remember failures, and backups whose log we have read, so that later polls don't handle them again.
    if (!hasSucceeded(task) || task.upid in backups) handled.set(task.upid, task.node)
    if (task.endtime < before.startedAt || wasSeenBefore(task, before) || stoppedBackups.includes(task.upid)) continue

    if (isBackup) compareBackup(task, backups[task.upid] ?? [], context)
    else if (hasSucceeded(task)) reportSuccess(task, guest!, context)
    else if (isByHa(task) && !hasFailedOnBusyGuest(task, tasks)) reportHaFailure(task, guest!, context)
  }
  // Update the rest of the state, and keep the old object if nothing has changed.
  forgetUnlisted(handled, tasks)

  const migrating = listMigratingGuests(tasks, services)
  const busy = findBusyGuests(tasks, collector.now / 1000)
  const hasSameGuests = migrating.join() === old.migrating.join() && busy.join() === (old.busy ?? []).join()
  const readUntil = advanceReadUntil(old, tasks)
  const hasSameTasks = handled.value === old.handled && failing.value === old.failing && readUntil === old.readUntil
  return hasSameTasks && hasSameGuests
    ? old
    : { handled: handled.value, failing: failing.value, migrating, busy, readUntil }
}

/**
 * Returns the time up to which we have seen a node's finished tasks, in seconds on the cluster's clock. Until we have
 * read the first task list there is no gap to fill, so we return infinity and only use the current list.
 */
export function findReadUntil({ tasks: { readUntil }, startedAt }: WatchState, node: string): number {
  return readUntil ? (readUntil[node] ?? startedAt) : Number.POSITIVE_INFINITY
}

/** Returns whether a task from the node's history was seen earlier. It may have been dropped from `handled` since. */
const wasSeenBefore = ({ isUnlisted, endtime = 0, node }: RecentTask, state: WatchState): boolean =>
  isUnlisted === true && endtime < findReadUntil(state, node)

/** Advances each node's `readUntil`, except past a gap of unread tasks. Returns the same object if nothing changed. */
function advanceReadUntil({ readUntil }: WatchedTasks, tasks: readonly RecentTask[]): Readonly<Record<string, number>> {
  const next = new CopyOnWriteRecord(readUntil ?? {})
  for (const { node, endtime = 0, followsGap } of tasks) {
    const isHeldBack = followsGap && readUntil !== undefined
    if (!isHeldBack && endtime > (next.get(node) ?? 0)) next.set(node, endtime)
  }
  return next.value
}

interface Context {
  isCephUnavailable: boolean
  startErrors: StartErrors | undefined
  failing: CopyOnWriteRecord<WatchedTasks['failing'][string]>
  inventory: CopyOnWriteTable<KnownGuest>
  services: ServiceLookup
  collector: EventCollector
}

export const isByHa = (task: Task): boolean =>
  haTasks.test(task.type) && task.user === 'root@pam' && task.tokenid === undefined

function reportHaFailure(task: Task, guest: string, context: Context): void {
  const { failing, collector } = context
  const { type, node, upid, endtime = 0 } = task
  const error = withoutQemuArguments(task.exit ?? '')
  const isRepeated = failing.get(`${guest} ${type}`)?.error === error
  failing.set(`${guest} ${type}`, { error, at: endtime })
  if (isRepeated) return

  const raw = getTaskError(task, context.startErrors)
  const mayWaitForCeph = context.isCephUnavailable && /timeout|timed out|rbd/i.test(raw)
  const cause = mayWaitForCeph ? 'ceph-unavailable' : findCause(raw)
  const details = { node, guest, raw, upid, cause, values: { type } }
  collector.report('task.failed', guest, details, endtime * 1000)
}

/**
 * Reports a backup's result for each guest, or for the whole node if it failed without a failure for any guest.
 * @param loggedResults the results from the task's log. Empty if we didn't read it, or if the task ended before it
 *   reached a guest.
 */
function compareBackup(task: Task, loggedResults: readonly BackupResult[], context: Context): void {
  const { type, node, upid, exit: raw = '', endtime = 0 } = task
  const results = loggedResults.length > 0 ? loggedResults : inferResultsFromTask(task)
  for (const result of results) {
    if (result.outcome === 'failed') reportBackupFailure(task, result, context)
    else for (const guest of listPossibleSids(result.vmid)) reportSuccess(task, guest, context)
  }

  const hasReportedGuest = results.some(({ outcome }) => outcome === 'failed')
  if (hasSucceeded(task) || hasReportedGuest) return

  const details = { node, raw, upid, cause: findCause(raw), values: { type } }
  context.collector.report('backup.failed', node, details, endtime * 1000)
}

function inferResultsFromTask(task: Task): BackupResult[] {
  const { id: vmid, exit: error = '' } = task
  if (!/^\d+$/.test(vmid)) return []
  return [hasSucceeded(task) ? { vmid, outcome: 'done' } : { vmid, outcome: 'failed', error }]
}

function reportBackupFailure(task: Task, { vmid, error }: { vmid: string; error: string }, context: Context): void {
  const { type, node, upid, endtime = 0 } = task
  const { inventory, services, failing, collector } = context
  const guest = listPossibleSids(vmid).find((sid) => inventory.get(sid) ?? services.get(sid)) ?? `vm:${vmid}`
  failing.set(`${guest} ${type}`, { error, at: endtime })

  const details = { node, guest, raw: error, upid, cause: findCause(error), values: describeTask(task, guest, context) }
  collector.report('backup.failed', guest, details, endtime * 1000)
}

/** Reports a success, but only if it is the first after a failure of the same task type for this guest. */
function reportSuccess(task: Task, guest: string, context: Context): void {
  const { type, node, upid, endtime = 0 } = task
  const lastFailure = context.failing.get(`${guest} ${type}`)
  if (lastFailure === undefined || endtime <= lastFailure.at) return

  context.failing.delete(`${guest} ${type}`)
  const kind = type === 'vzdump' ? 'backup.done' : 'task.done'
  context.collector.report(
    kind,
    guest,
    { node, guest, upid, values: describeTask(task, guest, context) },
    endtime * 1000,
  )
}

function describeTask({ type }: Task, guest: string, { inventory }: Context): Record<string, string> {
  const inventoryEntry = inventory.get(guest)
  return inventoryEntry ? { type, name: inventoryEntry.name } : { type }
}

/** Returns both possible IDs for a VMID, since a task only has the number, which could be a VM's or a container's. */
const listPossibleSids = (vmid: string): string[] => [`vm:${vmid}`, `ct:${vmid}`]

const findHaGuest = ({ id }: Task, services: ServiceLookup): string | undefined =>
  listPossibleSids(id).find((sid) => services.get(sid) !== undefined)

/**
 * Forgets a handled task once its node lists other tasks but not this one, as a node only lists its newest 25 or so. We
 * keep it while the node is offline or has unread tasks, because its list or history may still return it.
 */
function forgetUnlisted(handled: CopyOnWriteRecord<string>, tasks: readonly RecentTask[]): void {
  const listed = new Set(tasks.map(({ upid }) => upid))
  const nodes = new Set(tasks.filter(({ followsGap }) => !followsGap).map(({ node }) => node))
  const nodeByUpid = handled.value
  handled.keepOnly((upid) => listed.has(upid) || !nodes.has(nodeByUpid[upid] ?? ''))
}

const listMigratingGuests = (tasks: readonly Task[], services: ServiceLookup): string[] =>
  tasks
    .filter(({ type, endtime }) => migrations.test(type) && endtime === undefined)
    .flatMap((task) => findHaGuest(task, services) ?? [])
    .sort()

/**
 * Reports replication jobs that are failing, even if they already were when we first saw them, and those that work
 * again. Repeated failures aren't reported.
 */
export function compareReplication(
  before: WatchState,
  { replication }: ClusterSnapshot,
  collector: EventCollector,
): Readonly<Record<string, ReplicationState>> {
  const jobs = new CopyOnWriteRecord(before.replication)
  if (!replication) return jobs.value

  for (const { id, guest, failCount, error, isDisabled } of replication.jobs) {
    const old = jobs.get(id)
    const details = { node: replication.node, guest: `vm:${guest}`, values: { job: id } }
    const hasRecovered = failCount === 0 && old?.isReported
    // Skip disabled jobs. They keep their old failure count, and no run would ever resolve the incident.
    const hasBegunToFail = failCount !== 0 && !old?.isReported && !isDisabled
    if (hasRecovered) collector.report('replication.done', id, details)
    if (hasBegunToFail) collector.report('replication.failed', id, { ...details, raw: error, cause: findCause(error) })

    const isReported = failCount !== 0 && (hasBegunToFail || old?.isReported)
    jobs.set(id, isReported ? { failCount, isReported: true } : { failCount })
  }
  return jobs.value
}
