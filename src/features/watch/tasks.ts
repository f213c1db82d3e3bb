/**
 * Reports failures that nobody is waiting for: tasks of the high-availability (HA) manager, backups and replication
 * jobs. The first success after a failure is reported too, so that its incident can end.
 *
 * Proxmox lists an ended task in many polls, so the ids (UPIDs) of handled failures are stored with the watcher's
 * state. HA also retries: three starts of VM 100 that fail with the same error are three tasks, but one `task.failed`.
 * Tasks that ended before watching began are ignored, and so are backups that Quorum has stopped on request.
 *
 * A node lists only 25 tasks. So the state also has the time up to which each node's tasks were seen, and the poller
 * asks for all that have ended since (proxmox/calls/recent-tasks.ts).
 */
import { hasSucceeded, withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import type { RecentTask } from '../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../proxmox/port.ts'
import type { BackupResult } from './backup-results.ts'
import { findBusyGuests, hasFailedOnBusyGuest } from './busy-guests.ts'
import { isCephUnavailable } from './ceph/compare.ts'
import { Draft, emptyTable, TableDraft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { findLateBoots } from './open-starts.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import { getTaskError, type StartErrors } from './start-errors.ts'
import type { KnownGuest, ReplicationState, ServiceState, WatchedTasks, WatchState } from './state.ts'

type ServiceLookup = Pick<TableDraft<ServiceState>, 'get'>

/** What the HA manager does with guests, as root and without a token. */
const haTasks = /^((qm|vz)(start|shutdown|stop)|qmigrate|vzmigrate)$/
const migrations = /^(qmigrate|vzmigrate)$/

/** What an error of Proxmox most likely means: a name that has a text in both languages. The first match wins. */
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
 * Reports failed tasks of the HA manager, failed backups, and the first success after either. HA retries a task until it
 * succeeds, so the same error of the same guest is reported only once in between.
 */
export function compareTasks(
  before: WatchState,
  { tasks, backups = {}, stoppedBackups = [], startErrors, resources }: ClusterSnapshot,
  services: ServiceLookup,
  collector: EventCollector,
): WatchedTasks {
  const old = before.tasks
  const handled = new Draft(old.handled)
  const failing = new Draft(old.failing)
  const inventory = new TableDraft<KnownGuest>(before.inventory ?? emptyTable)
  const context = { failing, inventory, services, collector, startErrors, isCephUnavailable: isCephUnavailable(before) }

  for (const start of findLateBoots(before, resources?.guests ?? [], collector.now)) {
    reportSuccess({ ...start, endtime: Math.floor(collector.now / 1000) }, `vm:${start.id}`, context)
  }
  if (!tasks) return failing.value === old.failing ? old : { ...old, failing: failing.value }

  for (const task of tasks.toSorted((a, b) => (a.endtime ?? 0) - (b.endtime ?? 0))) {
    if (task.endtime === undefined || handled.get(task.upid) !== undefined) continue

    const guest = findHaGuest(task, services)
    const isBackup = task.type === 'vzdump'
    if (!isBackup && guest === undefined) {
      // Root's own start looks like one by HA, and must not count as that once the guest is added to HA.
      if (isByHa(task) && !hasSucceeded(task)) handled.set(task.upid, task.node)
      continue
    }

    if (!hasSucceeded(task) || task.upid in backups) handled.set(task.upid, task.node)
    if (task.endtime < before.startedAt || wasSeenBefore(task, before) || stoppedBackups.includes(task.upid)) continue

    if (isBackup) compareBackup(task, backups[task.upid] ?? [], context)
    else if (hasSucceeded(task)) reportSuccess(task, guest!, context)
    else if (isByHa(task) && !hasFailedOnBusyGuest(task, tasks)) reportHaFailure(task, guest!, context)
  }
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

/** Seconds on the node's clock. A state of an earlier release does not say what it has seen, so it begins with the list. */
export function findReadUntil({ tasks: { readUntil }, startedAt }: WatchState, node: string): number {
  return readUntil ? (readUntil[node] ?? startedAt) : Number.POSITIVE_INFINITY
}

/** A node's history can bring back a failure that was reported and has left `handled` since. */
const wasSeenBefore = ({ isUnlisted, endtime = 0, node }: RecentTask, state: WatchState): boolean =>
  isUnlisted === true && endtime < findReadUntil(state, node)

/** A gap keeps the time of its node back until it is read. Returns the same object if nothing changed. */
function advanceReadUntil({ readUntil }: WatchedTasks, tasks: readonly RecentTask[]): Readonly<Record<string, number>> {
  const next = new Draft(readUntil ?? {})
  for (const { node, endtime = 0, followsGap } of tasks) {
    const isHeldBack = followsGap && readUntil !== undefined
    if (!isHeldBack && endtime > (next.get(node) ?? 0)) next.set(node, endtime)
  }
  return next.value
}

interface Context {
  isCephUnavailable: boolean
  startErrors: StartErrors | undefined
  failing: Draft<WatchedTasks['failing'][string]>
  inventory: TableDraft<KnownGuest>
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

/** @param loggedResults what the task's log says; empty if it was not read, or if the task ended before its first guest */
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

/** Only the first success after a failure is reported. */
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

/** A task names only the number, which may be that of a VM or of a container. */
const listPossibleSids = (vmid: string): string[] => [`vm:${vmid}`, `ct:${vmid}`]

const findHaGuest = ({ id }: Task, services: ServiceLookup): string | undefined =>
  listPossibleSids(id).find((sid) => services.get(sid) !== undefined)

/**
 * A node lists only its newest 25 or so tasks. A failure is forgotten when its node lists others but not this one; while
 * the node is offline or has a gap it is kept, since the node's list or history brings it again.
 */
function forgetUnlisted(handled: Draft<string>, tasks: readonly RecentTask[]): void {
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

/** Reports replication jobs that fail, also at first sight, and that work again. Retries are not reported. */
export function compareReplication(
  before: WatchState,
  { replication }: ClusterSnapshot,
  collector: EventCollector,
): Readonly<Record<string, ReplicationState>> {
  const jobs = new Draft(before.replication)
  if (!replication) return jobs.value

  for (const { id, guest, failCount, error, isDisabled } of replication.jobs) {
    const old = jobs.get(id)
    const details = { node: replication.node, guest: `vm:${guest}`, values: { job: id } }
    const hasRecovered = failCount === 0 && old?.isReported
    // A disabled job keeps the count of its last runs, and no run would end its incident.
    const hasBegunToFail = failCount !== 0 && !old?.isReported && !isDisabled
    if (hasRecovered) collector.report('replication.done', id, details)
    if (hasBegunToFail) collector.report('replication.failed', id, { ...details, raw: error, cause: findCause(error) })

    const isReported = failCount !== 0 && (hasBegunToFail || old?.isReported)
    jobs.set(id, isReported ? { failCount, isReported: true } : { failCount })
  }
  return jobs.value
}
