/**
 * Turns Quorum's audit trail into the changes that a recap lists, such as "Ana rebooted web1". There is one change for
 * each job that a user requested ("ordered").
 *
 * Proxmox's task list only shows Quorum's API token, while the audit trail has the requester and the approvers. Each
 * job leaves several audit entries, which we group by job ID: `ordered`, an `effect` for each write, a `upid` for each
 * Proxmox task, and `ended`.
 *
 * Audit entries are timestamped with Quorum's clock and tasks with the cluster's. We convert all times to the cluster's
 * clock, so that both can be sorted into one timeline.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { AuditKind, AuditRecord } from '../../core/audit.ts'
import { hasFailed } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { isUpid, parseUpid } from '../../proxmox/replies/upid.ts'
import { endOfTaskMs } from './failed-backups.ts'
import { listOrderedGuests } from './guest-history.ts'
import type { Sources } from './read-sources.ts'
import { type Change, type ChangeAction, type Ending, type GuestVerb, guestVerbs, type NodeVerb } from './recap.ts'

type AuditSources = Pick<
  Sources,
  'cluster' | 'records' | 'tasks' | 'resources' | 'clockOffsetMs' | 'nowMs' | 'failedDrills'
>

/** The verbs for guest commands whose path isn't simply `vm <verb>`. */
const guestVerbsByPath: Readonly<Record<string, GuestVerb>> = {
  'backup run': 'backup',
  'backup restore': 'restore',
  'ha failback': 'migrate',
  'ha migrate': 'migrate',
  'ha relocate': 'migrate',
  'vm disk resize': 'resize',
  'vm disk move': 'move',
}

const nodeVerbsByPath: Readonly<Record<string, NodeVerb>> = {
  'node reboot': 'nodeReboot',
  'node shutdown': 'nodeShutdown',
  'node wake': 'wake',
  'node drain': 'drain',
  'node undrain': 'undrain',
  'node update': 'update',
  'drill run': 'drill',
  'oncall maintenance': 'maintenance',
}

/** Returns whether the command changes permissions or the team, which only admins are allowed to see. */
const isAuditOnly = (path = ''): boolean => /^(?:access|team) /.test(path)

/** Returns whether the command has no lasting effect, or is already reported as part of its incident or job. */
const isRoutine = (path = ''): boolean => /^(?:incident |job |class |language$|node update-check$)/.test(path)

/** The kinds of entry that prove a job was queued. A job ID isn't enough, since confirmation requests have one too. */
const queuedJobKinds: readonly AuditKind[] = ['ordered', 'retried', 'started', 'effect', 'upid', 'cancelled', 'ended']

/** How soon after an abort a `too-late` entry must follow for us to treat both as the same attempt. */
const maxAbortDelayMs = 30_000

/** Returns the VMID of the guest that a task is about, or `undefined` for other tasks. */
export const vmidOfTask = ({ id }: Pick<Task, 'id'>): number | undefined =>
  /^[1-9]\d{2,8}$/.test(id) ? Number(id) : undefined

/**
 * Lists the cluster's jobs, maintenance windows and aborted UPS shutdowns as changes. Commands that were rejected or
 * never confirmed have no job and are left out.
 */
export function findOrderedChanges(sources: AuditSources): Change[] {
  const recordsByJob = new Map<string, AuditRecord[]>()
  const ordersByJob = new Map<string, AuditRecord>()

  for (const record of sources.records) {
    const { kind, cluster, path } = record
    // Opening a maintenance window doesn't run a job, so use the key of its chat message as the ID.
    const job = opensWindow(record) ? record.card : record.job
    if (job === undefined || cluster !== sources.cluster || isAuditOnly(path) || isRoutine(path)) continue

    if (kind === 'ordered') ordersByJob.set(withoutRetry(job), record)
    const records = recordsByJob.get(job) ?? []
    records.push(record)
    recordsByJob.set(job, records)
  }

  const lookups: Lookups = {
    tasksByUpid: new Map(sources.tasks.map((task) => [task.upid, task])),
    nodesByWord: new Map(sources.resources.nodes.map(({ name }) => [name.toLowerCase(), name])),
    clockReadings: listClockReadings(sources),
    failedDrills: new Set(sources.failedDrills),
  }
  const jobs = [...recordsByJob].flatMap(([job, records]) =>
    toChange(records, ordersByJob.get(withoutRetry(job)), lookups),
  )
  return [...jobs, ...findAborts(sources, lookups)]
}

/**
 * Lists the aborts of a UPS shutdown countdown. An abort is logged as a `rejected` entry before it is attempted. If the
 * countdown ran out in between, a `too-late` entry follows and we skip the abort.
 */
function findAborts({ records, cluster }: AuditSources, lookups: Lookups): Change[] {
  const attempts = records.filter((record) => record.cluster === cluster && record.line === 'abort cluster shutdown')

  return attempts.flatMap((record, index): Change[] => {
    const next = attempts[index + 1]
    const wasTooLate = next?.result === 'too-late' && Date.parse(next.at) - Date.parse(record.at) < maxAbortDelayMs
    if (record.kind !== 'rejected' || !record.who || wasTooLate) return []

    const atMs = toClusterMs(record, lookups)
    const actor = { kind: 'person', who: record.who } as const
    return [{ atMs, endMs: atMs, actor, deed: { kind: 'abort' }, outcome: 'done', vmids: [], nodes: [], approvers: [] }]
  })
}

/**
 * Returns whether the entry opens a maintenance window. The same command also closes windows, but then its command line
 * contains the window's ID, as in `end:w-4f2a`.
 */
const opensWindow = ({ kind, path, line = '' }: AuditRecord): boolean =>
  kind === 'ended' && path === 'oncall maintenance' && !/\bw-[\da-f]+\b/.test(line)

/**
 * Strips the retry suffix from a job ID, so `j-1-r1` becomes `j-1`. Only the first attempt is guaranteed to have the
 * `ordered` entry with the job's title.
 */
const withoutRetry = (job: string): string => job.replace(/-r\d+$/, '')

interface Lookups {
  tasksByUpid: ReadonlyMap<string, Task>
  /** Node names, keyed by their lowercase form. */
  nodesByWord: ReadonlyMap<string, string>
  clockReadings: readonly ClockReading[]
  /** The job IDs of failed HA drills. Such a job only ends with a warning if it managed to restore its node. */
  failedDrills: ReadonlySet<string>
}

/** A sample of how far the cluster's clock was ahead (`offsetMs`) at a given time in the audit trail (`auditMs`). */
interface ClockReading {
  auditMs: number
  offsetMs: number
}

/**
 * Samples the offset between the two clocks over time. Clocks that differ may also run at different speeds, as in the
 * simulated lab, so we compare each task's start time with the timestamp of its audit entry.
 */
function listClockReadings({ records, cluster, nowMs, clockOffsetMs }: AuditSources): ClockReading[] {
  const currentReading = { auditMs: nowMs - clockOffsetMs, offsetMs: clockOffsetMs }
  if (clockOffsetMs === 0) return [currentReading]

  const readings: ClockReading[] = []
  for (const record of records) {
    const [upid = ''] = record.upids ?? []
    if (record.kind !== 'upid' || record.cluster !== cluster || !isUpid(upid)) continue

    const auditMs = Date.parse(record.at)
    readings.push({ auditMs, offsetMs: parseUpid(upid).starttime * 1000 - auditMs })
  }
  return [...readings, currentReading]
}

/** Converts an entry's timestamp to the cluster's clock, interpolating linearly between the nearest samples. */
function toClusterMs({ at }: AuditRecord, { clockReadings }: Lookups): number {
  const atMs = Date.parse(at)
  const previous = clockReadings.findLast(({ auditMs }) => auditMs <= atMs)
  const next = clockReadings.find(({ auditMs }) => auditMs > atMs)
  if (!previous || !next) return atMs + (previous ?? next)!.offsetMs

  const fraction = (atMs - previous.auditMs) / (next.auditMs - previous.auditMs)
  return atMs + previous.offsetMs + Math.round(fraction * (next.offsetMs - previous.offsetMs))
}

/**
 * Builds the change for one job from its audit entries. Returns an empty list if the job was never queued, has no known
 * requester, stopped because its plan had changed, or succeeded on guests without sending Proxmox anything.
 */
function toChange(records: readonly AuditRecord[], orderRecord: AuditRecord | undefined, lookups: Lookups): Change[] {
  if (!records.some(({ kind }) => queuedJobKinds.includes(kind))) return []

  const { path = '', line, plan, guests, approvals = [] } = orderRecord ?? records[0]!
  const end = records.findLast(({ kind }) => kind === 'ended' || kind === 'cancelled')

  // Skip `asked` entries and cancellations when looking for the requester. The latter name the user who cancelled.
  const isByRequester = ({ kind, result }: AuditRecord): boolean =>
    kind !== 'cancelled' && kind !== 'asked' && result !== 'cancelled'
  const who = records.find(isByRequester)?.who
  if (!who || end?.result === 'plan-changed') return []

  // Work out which guests and nodes were affected, from the job's title, its command line and its tasks.
  const upids = [...new Set(records.flatMap((record) => record.upids ?? []))].filter(isUpid)
  const startedTasks = upids.map(parseUpid)
  const tasks = upids.flatMap((upid) => lookups.tasksByUpid.get(upid) ?? [])

  const orderedVmids = listOrderedGuests({ guests, title: plan?.title }).map(({ vmid }) => vmid)
  const taskVmids = startedTasks.flatMap((task) => vmidOfTask(task) ?? [])
  const vmids = [...new Set([...orderedVmids, ...taskVmids, ...listHaVmids(records)])]
  const typedNodes = findNodes(line, lookups)
  const titledNodes = findNodes(plan?.title, lookups)

  // Work out how the job ended and which sentence describes it (its `deed`).
  const outcome = lookups.failedDrills.has(end?.job ?? '') ? 'failed' : toOutcome(end, orderedVmids)
  const deed = chooseDeed({ path, outcome, vmids, typedNodes, titledNodes })
  const hasSentNothing = orderRecord !== undefined && !records.some(({ kind }) => kind === 'effect' || kind === 'upid')
  if (deed.kind === 'guests' && outcome === 'done' && hasSentNothing) return []

  // The job ends after as much time as its audit entries span, or when its last task ends if that is later.
  const atMs = findStartMs(records, startedTasks, lookups)
  const recordedEndMs = atMs + toClusterMs(records.at(-1)!, lookups) - toClusterMs(findBeginning(records), lookups)

  const change: Change = {
    atMs,
    endMs: tasks.reduce((latestMs, task) => Math.max(latestMs, endOfTaskMs(task)), recordedEndMs),
    actor: { kind: 'person', who },
    deed,
    outcome,
    error: tasks.findLast(hasFailed)?.exit,
    vmids,
    nodes: [...new Set([...typedNodes, ...titledNodes, ...startedTasks.map(({ node }) => node)])],
    approvers: approvals,
    order: { path, title: plan?.title, guests, upids },
  }
  if (outcome === 'cancelled') change.cancelledBy = end?.who
  return [change]
}

/** Returns the VMIDs in the job's HA requests. These start no task, so only the audit entry has the ID (`vm:100`). */
function listHaVmids(records: readonly AuditRecord[]): number[] {
  const ids = records.map(({ effect }) => effect?.id ?? '')
  return ids.filter((id) => /^(?:vm|ct):\d+$/.test(id)).map(vmidOfSid)
}

/**
 * Returns the entry for the job's first write, or else its first entry. A job can wait in the queue for a long time.
 */
const findBeginning = (records: readonly AuditRecord[]): AuditRecord =>
  records.find(({ kind }) => kind === 'effect') ?? records[0]!

/**
 * Returns when the job began, on the cluster's clock. The first task is the best reference, because the cluster
 * timestamps it itself. From its start time we subtract the time spent on earlier writes that started no task.
 */
function findStartMs(
  records: readonly AuditRecord[],
  tasks: readonly Pick<Task, 'starttime'>[],
  lookups: Lookups,
): number {
  const beginning = findBeginning(records)
  if (tasks.length === 0) return toClusterMs(beginning, lookups)

  const firstTaskSeconds = tasks.reduce(
    (earliest, { starttime }) => Math.min(earliest, starttime),
    Number.POSITIVE_INFINITY,
  )
  const firstTaskEntry = records.find(({ kind }) => kind === 'upid') ?? beginning
  const leadSeconds = Math.floor((toClusterMs(firstTaskEntry, lookups) - toClusterMs(beginning, lookups)) / 1000)
  return (firstTaskSeconds - leadSeconds) * 1000
}

/** Returns the nodes whose names appear as whole words in the text, ignoring case. */
function findNodes(text: string | undefined, { nodesByWord }: Lookups): string[] {
  const words = text?.toLowerCase().match(/[\w.-]+/g) ?? []
  return [...new Set(words.flatMap((word) => nodesByWord.get(word) ?? []))]
}

function toOutcome(end: AuditRecord | undefined, orderedVmids: readonly number[]): Ending {
  if (!end) return 'unconfirmed'
  if (end.kind === 'cancelled' || end.result === 'cancelled') return 'cancelled'

  // A job on a single guest has made its change despite a warning. For any other job, the warning may mean that it
  // failed for some of the guests.
  if (end.result === 'warning') return orderedVmids.length === 1 ? 'done' : 'mixed'
  return end.result === 'ok' ? 'done' : 'failed'
}

interface JobFacts {
  path: string
  outcome: Ending
  vmids: readonly number[]
  /** The nodes mentioned in the command line. */
  typedNodes: readonly string[]
  /** The nodes mentioned in the job's title. */
  titledNodes: readonly string[]
}

/**
 * Chooses how the recap describes a job. We only use a specific sentence, such as "rebooted web1", if it is certain to
 * be true. Otherwise we return `command`, and the recap quotes the job's title.
 */
function chooseDeed({ path, outcome, vmids, typedNodes, titledNodes }: JobFacts): ChangeAction {
  const nodeVerb = nodeVerbsByPath[path]
  const nodes = typedNodes.length > 0 ? typedNodes : titledNodes
  const node = nodes.length === 1 ? nodes[0] : undefined
  if (nodeVerb && node !== undefined) return { kind: 'node', verb: nodeVerb, node }

  const vmPath = path.replace(/^ct /, 'vm ')
  const verb = guestVerbsByPath[vmPath] ?? guestVerbs.find((candidate) => vmPath === `vm ${candidate}`)
  // With several VMIDs, the list may be wrong: a job that stopped early only has tasks for some of its guests, and a
  // clone or restore can mention both the source and the copy.
  const hasReachedAll =
    (outcome === 'done' || outcome === 'mixed') && verb !== 'clone' && verb !== 'restore' && verb !== 'create'
  const isGuestListReliable = vmids.length === 1 || (vmids.length > 1 && hasReachedAll)
  if (!verb || !isGuestListReliable) return { kind: 'command' }

  return { kind: 'guests', verb, destination: verb === 'migrate' ? node : undefined }
}
