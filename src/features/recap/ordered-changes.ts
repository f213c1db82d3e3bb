/**
 * For a recap: turns the entries of Quorum's audit trail into changes, one for each job that somebody ordered.
 *
 * Proxmox's task list names only Quorum's API token, while the audit trail knows the person and the approvers. A job
 * leaves several entries there: `ordered`, an `effect` for each write, a `upid` for each Proxmox task, and `ended`.
 * They are grouped by job and become, for example, "Ana rebooted web1".
 *
 * The trail is dated by Quorum's clock and tasks by the cluster's. All times are converted to the cluster's, so that
 * both sort into one history.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { AuditKind, AuditRecord } from '../../core/audit.ts'
import { hasFailed } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { isUpid, parseUpid } from '../../proxmox/replies/upid.ts'
import { endOfTaskMs } from './failed-backups.ts'
import { listGuestsInTitle } from './guest-history.ts'
import type { Sources } from './read-sources.ts'
import { type Change, type ChangeAction, type Ending, type GuestVerb, guestVerbs, type NodeVerb } from './recap.ts'

type AuditSources = Pick<
  Sources,
  'cluster' | 'records' | 'tasks' | 'resources' | 'clockOffsetMs' | 'nowMs' | 'failedDrills'
>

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

/** Only admins may list rights and the team. */
const isAuditOnly = (path = ''): boolean => /^(?:access|team) /.test(path)

/** These change nothing that lasts, or are told with their incident or job. */
const isRoutine = (path = ''): boolean => /^(?:incident |job |class |language$|node update-check$)/.test(path)

/** A request for confirmation already has the id of its future job. Only these entries show that the job was queued. */
const queuedJobKinds: readonly AuditKind[] = ['ordered', 'retried', 'started', 'effect', 'upid', 'cancelled', 'ended']

const maxAbortDelayMs = 30_000

/** The VMID of a task, if it is about a guest. */
export const vmidOfTask = ({ id }: Pick<Task, 'id'>): number | undefined =>
  /^[1-9]\d{2,8}$/.test(id) ? Number(id) : undefined

/** The jobs of the cluster, and its maintenance windows. Lines that were refused, or never confirmed, have no job. */
export function findOrderedChanges(sources: AuditSources): Change[] {
  const recordsByJob = new Map<string, AuditRecord[]>()
  const ordersByJob = new Map<string, AuditRecord>()

  for (const record of sources.records) {
    const { kind, cluster, path } = record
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

/** An abort is recorded before it is tried. If the countdown ends in between, the next entry says so. */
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

/** The same command ends a window, which it then names by its id, such as `end:w-4f2a`. */
const opensWindow = ({ kind, path, line = '' }: AuditRecord): boolean =>
  kind === 'ended' && path === 'oncall maintenance' && !/\bw-[\da-f]+\b/.test(line)

/** A job that is tried or planned again is `j-1-r1`. Only the first one is sure to have the entry with the plan. */
const withoutRetry = (job: string): string => job.replace(/-r\d+$/, '')

interface Lookups {
  tasksByUpid: ReadonlyMap<string, Task>
  nodesByWord: ReadonlyMap<string, string>
  clockReadings: readonly ClockReading[]
  failedDrills: ReadonlySet<string>
}

/** How far the cluster's clock was ahead at a time of the audit trail. */
interface ClockReading {
  auditMs: number
  offsetMs: number
}

/** Clocks that differ may also run at different speeds, as in the lab. Each task of a job then shows the difference of its time. */
function listClockReadings({ records, cluster, nowMs, clockOffsetMs }: AuditSources): ClockReading[] {
  const present = { auditMs: nowMs - clockOffsetMs, offsetMs: clockOffsetMs }
  if (clockOffsetMs === 0) return [present]

  const readings: ClockReading[] = []
  for (const record of records) {
    const [upid = ''] = record.upids ?? []
    if (record.kind !== 'upid' || record.cluster !== cluster || !isUpid(upid)) continue

    const auditMs = Date.parse(record.at)
    readings.push({ auditMs, offsetMs: parseUpid(upid).starttime * 1000 - auditMs })
  }
  return [...readings, present]
}

/** Between two readings, the difference of the clocks is taken to have changed evenly. */
function toClusterMs({ at }: AuditRecord, { clockReadings }: Lookups): number {
  const atMs = Date.parse(at)
  const previous = clockReadings.findLast(({ auditMs }) => auditMs <= atMs)
  const next = clockReadings.find(({ auditMs }) => auditMs > atMs)
  if (!previous || !next) return atMs + (previous ?? next)!.offsetMs

  const share = (atMs - previous.auditMs) / (next.auditMs - previous.auditMs)
  return atMs + previous.offsetMs + Math.round(share * (next.offsetMs - previous.offsetMs))
}

function toChange(records: readonly AuditRecord[], orderRecord: AuditRecord | undefined, lookups: Lookups): Change[] {
  if (!records.some(({ kind }) => queuedJobKinds.includes(kind))) return []

  const { path = '', line, plan, approvals = [] } = orderRecord ?? records[0]!
  const end = records.findLast(({ kind }) => kind === 'ended' || kind === 'cancelled')

  // The entries of a cancellation name the person who cancelled.
  const isByRequester = ({ kind, result }: AuditRecord): boolean =>
    kind !== 'cancelled' && kind !== 'asked' && result !== 'cancelled'
  const who = records.find(isByRequester)?.who
  if (!who || end?.result === 'plan-changed') return []

  const upids = [...new Set(records.flatMap((record) => record.upids ?? []))].filter(isUpid)
  const startedTasks = upids.map(parseUpid)
  const tasks = upids.flatMap((upid) => lookups.tasksByUpid.get(upid) ?? [])

  const titledVmids = listGuestsInTitle(plan?.title).map(({ vmid }) => vmid)
  const taskVmids = startedTasks.flatMap((task) => vmidOfTask(task) ?? [])
  const vmids = [...new Set([...titledVmids, ...taskVmids, ...listHaVmids(records)])]
  const typedNodes = findNodes(line, lookups)
  const titledNodes = findNodes(plan?.title, lookups)

  const outcome = lookups.failedDrills.has(end?.job ?? '') ? 'failed' : toOutcome(end, titledVmids)
  const deed = chooseDeed({ path, outcome, vmids, typedNodes, titledNodes })
  const hasSentNothing = orderRecord !== undefined && !records.some(({ kind }) => kind === 'effect' || kind === 'upid')
  if (deed.kind === 'guests' && outcome === 'done' && hasSentNothing) return []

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
    order: { path, title: plan?.title, upids },
  }
  if (outcome === 'cancelled') change.cancelledBy = end?.who
  return [change]
}

/** A request to HA starts no task, and only its entry names the guest, as `vm:100`. */
function listHaVmids(records: readonly AuditRecord[]): number[] {
  const ids = records.map(({ effect }) => effect?.id ?? '')
  return ids.filter((id) => /^(?:vm|ct):\d+$/.test(id)).map(vmidOfSid)
}

/** A job can wait in the queue for long before it sends its first call. */
const findBeginning = (records: readonly AuditRecord[]): AuditRecord =>
  records.find(({ kind }) => kind === 'effect') ?? records[0]!

/** A task is dated by the cluster itself, so the first one relates the clocks best. Calls without a task can precede it. */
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

function findNodes(text: string | undefined, { nodesByWord }: Lookups): string[] {
  const words = text?.toLowerCase().match(/[\w.-]+/g) ?? []
  return [...new Set(words.flatMap((word) => nodesByWord.get(word) ?? []))]
}

function toOutcome(end: AuditRecord | undefined, titledVmids: readonly number[]): Ending {
  if (!end) return 'unconfirmed'
  if (end.kind === 'cancelled' || end.result === 'cancelled') return 'cancelled'

  // A job on one guest has made its change in spite of a warning. Any other may warn of a guest for which it failed.
  if (end.result === 'warning') return titledVmids.length === 1 ? 'done' : 'mixed'
  return end.result === 'ok' ? 'done' : 'failed'
}

interface JobFacts {
  path: string
  outcome: Ending
  vmids: readonly number[]
  typedNodes: readonly string[]
  titledNodes: readonly string[]
}

/** A job gets a sentence of its own only if that is sure to be true. Of any other, the title is quoted. */
function chooseDeed({ path, outcome, vmids, typedNodes, titledNodes }: JobFacts): ChangeAction {
  const nodeVerb = nodeVerbsByPath[path]
  const nodes = typedNodes.length > 0 ? typedNodes : titledNodes
  const node = nodes.length === 1 ? nodes[0] : undefined
  if (nodeVerb && node !== undefined) return { kind: 'node', verb: nodeVerb, node }

  const vmPath = path.replace(/^ct /, 'vm ')
  const verb = guestVerbsByPath[vmPath] ?? guestVerbs.find((candidate) => vmPath === `vm ${candidate}`)
  // A job on many guests that stops early has tasks for only some of them, and a clone or a restore can name a source and a copy.
  const hasReachedAll =
    (outcome === 'done' || outcome === 'mixed') && verb !== 'clone' && verb !== 'restore' && verb !== 'create'
  const namesItsGuests = vmids.length === 1 || (vmids.length > 1 && hasReachedAll)
  if (!verb || !namesItsGuests) return { kind: 'command' }

  return { kind: 'guests', verb, destination: verb === 'migrate' ? node : undefined }
}
