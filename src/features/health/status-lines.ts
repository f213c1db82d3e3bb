/** The lines of the card of `status`. Their texts are those of the command. */
import { describeQuorum } from '../../cluster/ha/prediction/outlook.ts'
import { computeQuorum, parseQdevice } from '../../cluster/ha/quorum.ts'
import { formatSize } from '../../core/args.ts'
import { nearlyFullPercent } from '../../core/cards/marks.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { shortJobId } from '../../core/job-id.ts'
import { fill, type Locale, type Values } from '../../core/language.ts'
import type { Field, State, Tone } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import type { Jobs } from '../../core/services.ts'
import { moment } from '../../core/time.ts'
import type { ClusterStatus, Guest, HaEntry, Node, Qdevice, StorageOnNode, Task, Votes } from '../../proxmox/port.ts'
import { taskTitle } from '../../proxmox/tasks/task-history.ts'
import { describeTask } from '../../proxmox/tasks/task-titles.ts'
import { incidentTitle } from '../incidents/cards/incident-card.ts'
import type { Reader } from '../incidents/cards/incident-lines.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isPowerJob } from '../power/planned-outage.ts'
import type { ShutdownRecord } from '../power/shutdown-record.ts'

const maxNodesInTitle = 3
export const maxTasks = 5
const maxFrozenGuests = 3

export interface Texts {
  say(key: string, values?: Values): string
  words: Words
}

export interface Line extends Field {
  state: State
  /** What the title says of it, if its state is `warning` or `failed`. */
  problem?: string
}

const tones: Partial<Record<State, Tone>> = { ok: 'good', warning: 'warning', failed: 'bad' }

export function toField({ state, problem: _problem, ...field }: Line): Field {
  const tone = tones[state]
  return tone === undefined || field.weight === 'detail' ? field : { tone, ...field }
}

const unknownLine = (name: string, problem: string, { say }: Words): Line => ({
  name,
  value: say.unknown,
  state: 'warning',
  tone: 'unknown',
  problem,
})

/** A list that is of little interest while it is empty. */
function listLine(name: string, entries: readonly string[], none: string): Line {
  if (entries.length === 0) return { name, value: none, state: 'info', weight: 'detail' }
  return { name, value: entries.join('\n'), state: 'info' }
}

/** There is no line while no VM is frozen. */
export function frozenLines(guests: readonly Guest[], downNodes: ReadonlySet<string>, { say, words }: Texts): Line[] {
  const frozen = guests.filter(({ status, node }) => status === 'io-error' && !downNodes.has(node))
  if (frozen.length === 0) return []

  const names = frozen.slice(0, maxFrozenGuests).map(({ name, vmid }) => `${name} (\`why ${vmid}\`)`)
  if (frozen.length > names.length)
    names.push(fill(words.incidents.moreGuests, { count: frozen.length - names.length }))
  const problem = say('frozenGuests', { count: frozen.length })
  return [{ name: say('frozen'), value: names.join(', '), state: 'failed', problem }]
}

export function countGuests(
  guests: readonly Guest[],
  downNodes: ReadonlySet<string>,
): { count: number; running: number; unknownCount: number } {
  const withoutTemplates = guests.filter(({ template }) => !template)

  // For up to a minute Proxmox lists the guests of a failed node as running.
  const running = withoutTemplates.filter(({ status, node }) => status === 'running' && !downNodes.has(node))
  const unknown = withoutTemplates.filter(({ status, node }) => status === 'unknown' || downNodes.has(node))
  return { count: withoutTemplates.length, running: running.length, unknownCount: unknown.length }
}

/** The worst comes first. */
export const problemStates = ['failed', 'warning'] as const

interface Findings {
  nodes: readonly Node[]
  quorum: Line
  otherLines: readonly Line[]
  unknownGuestCount: number
}

/** Lists what the title may name, the most important first. */
export function listProblems({ nodes, quorum, otherLines, unknownGuestCount }: Findings, texts: Texts): string[] {
  const { say } = texts
  const nodeProblems = [...describeNodes(nodes, 'offline', texts), ...describeNodes(nodes, 'unknown', texts)]
  const areAllOnline = nodeProblems.length === 0
  const hasQuorum = quorum.state !== 'failed'

  const problems = hasQuorum ? nodeProblems : [say('noQuorum'), ...nodeProblems]
  if (unknownGuestCount > 0) problems.push(say('unknownGuests', { count: unknownGuestCount }))

  // A narrow quorum goes without saying while a node is offline.
  const lines = areAllOnline && hasQuorum ? [quorum, ...otherLines] : otherLines
  for (const state of problemStates) {
    problems.push(...lines.filter((line) => line.state === state).flatMap(({ problem }) => problem ?? []))
  }

  // A single problem leaves room in the title for the good news.
  if (problems.length === 1 && areAllOnline) problems.unshift(say('allOnline', { count: nodes.length }))
  return problems
}

function describeNodes(nodes: readonly Node[], status: 'offline' | 'unknown', { say }: Texts): string[] {
  const names = nodes.filter((node) => node.status === status).map(({ name }) => name)
  if (names.length === 0) return []

  const listed = names.length > maxNodesInTitle ? say('manyNodes', { count: names.length }) : names.join(', ')
  return [say(hasLeftCluster({ status }) ? 'offline' : 'unknownNodes', { nodes: listed })]
}

export function quorumLine(
  status: ClusterStatus | undefined,
  votes: Votes[],
  device: Qdevice,
  { say, words }: Texts,
): Line {
  const name = say('quorum')
  if (!status) return unknownLine(name, say('quorumUnknown'), words)

  const { cluster, members } = status
  if (!cluster) return { name, value: say('lone'), state: 'ok', weight: 'detail' }

  const quorum = computeQuorum({
    quorate: cluster.quorate,
    members,
    votes,
    qdevice: parseQdevice(device, members.length),
  })
  let state: State = 'ok'
  if (!quorum.quorate) state = 'failed'
  else if (!quorum.margin) state = 'warning'

  const problem = say(quorum.margin === undefined ? 'quorumUnknown' : 'noMargin')
  return { name, value: describeQuorum(quorum, words), state, problem }
}

export function haLine(ha: HaEntry[] | undefined, nodes: readonly Node[], quorum: Line, { say, words }: Texts): Line {
  const name = 'HA'
  if (!ha) return unknownLine(name, say('haUnknown'), words)

  const guests = ha.filter(({ type }) => type === 'service')
  const manager = ha.find(({ type }) => type === 'master')
  const fencing = ha.find(({ type }) => type === 'fencing')?.armedState
  if (guests.length === 0 && !manager) return { name, value: say('noHa'), state: 'ok', weight: 'detail' }

  const inError = guests.filter(({ state, crmState }) => (crmState ?? state) === 'error')
  const isOffline = nodes.some((node) => node.name === manager?.node && hasLeftCluster(node))
  const isStale = /old timestamp|dead/.test(manager?.status ?? '')

  const offlineText = quorum.state === 'failed' ? 'managerWithoutQuorum' : 'managerOffline'
  const parts: string[] = []
  if (manager) parts.push(say(isOffline ? offlineText : 'manager', { node: manager.node }))
  else parts.push(say('noManager'))
  if (manager && isStale && !isOffline) parts.push(manager.status)
  parts.push(say('services', { count: guests.length }))
  if (inError.length > 0) parts.push(say('errors', { sids: inError.map(({ sid }) => sid ?? '').join(', ') }))
  if (fencing !== undefined) parts.push(fencing)

  const value = parts.join(' · ')
  if (inError.length > 0) return { name, value, state: 'warning', problem: say('haErrors', { count: inError.length }) }
  if (isOffline || isStale) return { name, value, state: 'warning', problem: say('haManager') }
  if (fencing?.startsWith('disarm')) return { name, value, state: 'warning', problem: say('haDisarmed') }

  // Fencing is armed whenever all is well, so people are not told.
  return { name, value, short: parts.filter((part) => part !== 'armed').join(' · '), state: 'ok' }
}

export function storageLine(storages: StorageOnNode[], { say }: Texts): Line {
  const name = say('storage')
  const problems = storages.flatMap(({ storage, node, shared, status, used = 0, total = 0 }) => {
    if (status !== 'available') {
      const text = say('unreadable', { storage: `${storage} (${node})` })
      return { text, inTitle: text }
    }
    if (total === 0 || (used / total) * 100 < nearlyFullPercent) return []

    const percent = Math.round((used / total) * 100)
    const values = { storage: shared ? storage : `${storage} (${node})`, percent, total: formatSize(total) }
    return { text: say('full', values), inTitle: say('storageFull', values) }
  })

  const [first] = problems
  if (!first) return { name, value: say('storageFine', { percent: nearlyFullPercent }), state: 'ok' }
  const value = [...new Set(problems.map(({ text }) => text))].join('\n')
  return { name, value, state: 'warning', problem: first.inTitle }
}

export function tasksLine(tasks: Task[] | undefined, guests: readonly Guest[], { say, words }: Texts): Line {
  const running = (tasks ?? []).filter(({ endtime }) => endtime === undefined)
  const list = (describe: (task: Task) => string): string[] => {
    const lines = running.slice(0, maxTasks).map((task) => say('task', { task: describe(task), node: task.node }))
    if (running.length > lines.length) lines.push(`+${running.length - lines.length}`)
    return lines
  }

  const line = listLine(say('tasks'), list(taskTitle), tasks ? say('noTasks') : words.say.unknown)
  if (running.length > 0) line.short = list((task) => describeTask(task, guests, words)).join('\n')
  return line
}

export function jobsLine(jobs: Awaited<ReturnType<Jobs['list']>> | undefined, { say, words }: Texts): Line {
  const entries = jobs?.map(({ id, title }) => `${title} (${id})`) ?? []
  const line = listLine(say('jobs'), entries, jobs ? words.say.none : words.say.unknown)
  if (jobs?.length) line.short = jobs.map(({ id, title }) => `${title} (${shortJobId(id)})`).join('\n')
  return line
}

export function incidentsLine(incidents: Incident[] | undefined, reader: Reader, { say, words }: Texts): Line {
  const name = say('incidents')
  if (!incidents) return unknownLine(name, say('incidentsUnknown'), words)

  const entries = incidents.slice(0, maxTasks).map((incident) => `${incidentTitle(incident, reader)} (${incident.id})`)
  const line = listLine(name, entries, words.say.none)
  if (incidents.length === 0) return line

  const short = incidents
    .slice(0, maxTasks)
    .map((incident) => incidentTitle(incident, reader))
    .join('\n')
  return { ...line, short, state: 'warning', problem: say('openIncidents', { count: incidents.length }) }
}

/** There is no line unless a shutdown has left something to put back, and no job is at it. */
export function owedStartLines(
  record: ShutdownRecord | undefined,
  jobs: Awaited<ReturnType<Jobs['list']>> | undefined,
  locale: Locale,
  { say }: Texts,
): Line[] {
  if (!record || record.phase === 'started' || jobs?.some(isPowerJob)) return []

  const value = say('startOwed', { time: moment(record.beganAtMs, locale) })
  return [{ name: say('shutdown'), value, state: 'warning', problem: say('notStarted') }]
}
