/**
 * Builds the lines of the `status` command's reply: quorum, HA, storages, guests with problems, running tasks, jobs and
 * incidents.
 *
 * Each line has a state. A line in a bad state also has a short `problem`, and the title is put together from these, as
 * in "Cluster lab: 3 nodes online, HA is disarmed".
 *
 * Inputs of the type `Observed` hold either a value or the reason why it couldn't be fetched. This lets us show a
 * failed request as "unknown" instead of mistaking it for "fine". The texts are in status-texts.ts.
 */
import { describeCondition } from '../../cluster/guests/describe-guest.ts'
import { sidOf } from '../../cluster/guests/ha-state.ts'
import { describeUnread } from '../../cluster/guests/prediction.ts'
import { isTroubled } from '../../cluster/guests/troubles.ts'
import { listGuestsWithGap, listHaFaults } from '../../cluster/ha/describe-protection.ts'
import { describeQuorum } from '../../cluster/ha/prediction/outlook.ts'
import { describeQdevice } from '../../cluster/hosts/describe-qdevice.ts'
import { computeQuorum, type Voters } from '../../cluster/hosts/quorum.ts'
import { isUsable } from '../../cluster/storage/lost-storages.ts'
import { nearlyFullPercent } from '../../core/cards/marks.ts'
import { joinFirstNames, shortenList } from '../../core/cards/name-list.ts'
import { isSilence, isWorking, judgeGuest } from '../../core/evidence/guest-condition.ts'
import { judgeHa } from '../../core/evidence/ha-protection.ts'
import { hasLeftCluster, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../core/evidence/second-node.ts'
import { getLanguage, type Language, type Locale, type Translate } from '../../core/language.ts'
import type { Field, State, Tone } from '../../core/message.ts'
import { describeReason, type Observed, type Unobserved } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { Guest, HaEntry, Node, StorageOnNode, Task } from '../../proxmox/port.ts'
import { describeTask } from '../../proxmox/tasks/task-titles.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import { titleWithAck } from '../incidents/cards/incident-title.ts'
import type { Incident } from '../incidents/incidents.ts'
import { describeJob, type NamedJob } from '../incidents/own-acts.ts'
import { isPowerJob } from '../power/planned-outage.ts'
import type { ShutdownRecord } from '../power/shutdown-record.ts'
import { type ClusterSignals, findVerdict } from '../watch/signals/signals.ts'
import type { statusTexts } from './status-texts.ts'

const maxNodesInTitle = 3
export const maxTasks = 5
const maxNamedGuests = 3

export interface Texts {
  translate: Translate<typeof statusTexts.en>
  strings: Strings
  language: Language
}

/** One line of the reply. */
export interface Line extends Field {
  state: State
  /** How the title describes this line, if its state is `warning` or `failed`. */
  problem?: string
}

const tones: Partial<Record<State, Tone>> = { ok: 'good', warning: 'warning', failed: 'bad' }

/** Converts a line to a message field. Its state sets the default tone, unless the line is only a detail. */
export function toField({ state, problem: _problem, ...field }: Line): Field {
  const tone = tones[state]
  return tone === undefined || field.weight === 'detail' ? field : { tone, ...field }
}

const buildUnknownLine = (
  name: string,
  problem: string,
  { reason }: Unobserved,
  { strings, language }: Texts,
): Line => ({
  name,
  value: `${strings.common.unknown}: ${describeReason(reason, language)}`,
  state: 'warning',
  tone: 'unknown',
  problem,
})

/** Builds a line that lists `entries`. If there are none, it shows `emptyText` in small print. */
function buildListLine(name: string, entries: readonly string[], emptyText: string): Line {
  if (entries.length === 0) return { name, value: emptyText, state: 'info', weight: 'detail' }
  return { name, value: entries.join('\n'), state: 'info' }
}

/**
 * The HA states in which a guest should be running. They include the states of a move, so that we report a guest that
 * stays off while HA keeps failing to move it.
 */
const runningHaStates = ['started', 'fence', 'recovery', 'migrate', 'relocate']

/** The problems that a guest can have. Each key is also the text key of its line, and `inTitle` that for the title. */
const troubles = {
  frozen: { state: 'failed', inTitle: 'frozenGuests' },
  broken: { state: 'failed', inTitle: 'brokenGuests' },
  silent: { state: 'failed', inTitle: 'silentGuests' },
  'agent-silent': { state: 'warning', inTitle: 'silentAgents' },
  unfamiliar: { state: 'warning', inTitle: 'unfamiliarGuests' },
  paused: { state: 'warning', inTitle: 'pausedGuests' },
  stopped: { state: 'warning', inTitle: 'stoppedGuests' },
  // Not a problem, but it explains why fewer guests are running.
  'in-backup': { state: 'info', inTitle: 'in-backup' },
} as const

/** Classifies a guest's problem, if it has one. `signals` holds the results of probes and guest agent checks. */
function findTrouble(guest: Guest, signals: ClusterSignals | undefined): keyof typeof troubles | 'none' {
  const condition = judgeGuest({ ...guest, signal: findVerdict(signals, sidOf(guest), guest.uptime)?.signal })
  if (isSilence(condition) || condition === 'in-backup') return condition
  // A stopped guest is only a problem if HA expects it to run.
  if (condition === 'stopped' && runningHaStates.includes(guest.haState ?? '')) return condition
  if (!isTroubled(guest)) return 'none'
  return condition === 'frozen' || condition === 'paused' || condition === 'unfamiliar' ? condition : 'broken'
}

/** Builds one line for each kind of guest problem that occurs. Guests on nodes that are down are left out. */
export function troubleLines(
  guests: readonly Guest[],
  downNodes: ReadonlySet<string>,
  { translate, strings }: Texts,
  signals?: ClusterSignals,
): Line[] {
  const troubled = guests.filter((guest) => findTrouble(guest, signals) !== 'none' && !downNodes.has(guest.node))

  return (Object.keys(troubles) as (keyof typeof troubles)[]).flatMap((trouble) => {
    const { state, inTitle } = troubles[trouble]
    const group = troubled.filter((guest) => findTrouble(guest, signals) === trouble)
    if (group.length === 0) return []

    const showsCondition = trouble === 'broken' || trouble === 'unfamiliar'
    const names = group.map((guest) => {
      const label = showsCondition ? `${guest.name}: ${describeCondition(guest, strings)}` : guest.name
      return `${label} (\`why ${guest.vmid}\`)`
    })
    return {
      name: translate(trouble),
      value: joinFirstNames(names, getLanguage(strings), maxNamedGuests),
      state,
      problem: translate(inTitle, { count: group.length }),
    }
  })
}

export function countGuests(
  guests: readonly Guest[],
  downNodes: ReadonlySet<string>,
): { count: number; running: number; unknownCount: number } {
  const withoutTemplates = guests.filter(({ template }) => !template)

  // Proxmox keeps listing a failed node's guests as running for up to a minute, so exclude them.
  const running = withoutTemplates.filter((guest) => isWorking(guest) && !downNodes.has(guest.node))
  const unknown = withoutTemplates.filter(({ status, node }) => status === 'unknown' || downNodes.has(node))
  return { count: withoutTemplates.length, running: running.length, unknownCount: unknown.length }
}

/** The line states that appear in the title, worst first. */
const problemStates = ['failed', 'warning'] as const

interface TitleInput {
  nodes: readonly Node[]
  /** The nodes to describe as "cut off" instead of "offline". */
  cutOffNodes: readonly string[]
  quorum: Line
  otherLines: readonly Line[]
  unknownGuestCount: number
}

/**
 * Lists the problems for the title, most important first: lost quorum, nodes that aren't online, guests in an unknown
 * state, and then the other lines' failures and warnings.
 */
export function listTitleProblems(input: TitleInput, texts: Texts): string[] {
  const { nodes, cutOffNodes, quorum, otherLines, unknownGuestCount } = input
  const { translate } = texts
  const nodeProblems = describeAbsences(nodes, cutOffNodes, texts)
  const areAllOnline = nodeProblems.length === 0
  const hasQuorum = quorum.state !== 'failed'

  const problems = hasQuorum ? nodeProblems : [translate('noQuorum'), ...nodeProblems]
  if (unknownGuestCount > 0) problems.push(translate('unknownGuests', { count: unknownGuestCount }))

  // Only warn that one node failure could cost quorum if all nodes are online. Otherwise it is to be expected.
  const lines = areAllOnline && hasQuorum ? [quorum, ...otherLines] : otherLines
  for (const state of problemStates) {
    problems.push(...lines.filter((line) => line.state === state).flatMap(({ problem }) => problem ?? []))
  }

  // With only one problem, the title also has room to say that all nodes are online.
  if (problems.length === 1 && areAllOnline) problems.unshift(translate('allOnline', { count: nodes.length }))
  return problems
}

/** Returns one phrase each for offline, cut-off and unknown nodes, such as `pve1, pve2 offline`. */
export function describeAbsences(
  nodes: readonly Node[],
  cutOffNodes: readonly string[],
  { translate }: Texts,
): string[] {
  const absent = nodes.filter(hasLeftCluster)
  const groups = [
    ['offline', absent.filter(({ name }) => !cutOffNodes.includes(name))],
    ['cutOff', absent.filter(({ name }) => cutOffNodes.includes(name))],
    ['unknownNodes', nodes.filter(({ status }) => status === 'unknown')],
  ] as const

  return groups.flatMap(([key, group]) => {
    const names = group.map(({ name }) => name)
    const listed = names.length > maxNodesInTitle ? translate('manyNodes', { count: names.length }) : names.join(', ')
    return names.length === 0 ? [] : translate(key, { nodes: listed })
  })
}

/** Builds the line about quorum. `'lone'` stands for a node that isn't part of a cluster. */
export function quorumLine(voters: Observed<Voters | 'lone'>, texts: Texts): Line {
  const { translate, strings } = texts
  const name = translate('quorum')
  if (!voters.isKnown) return buildUnknownLine(name, translate('quorumUnknown'), voters, texts)
  if (voters.value === 'lone') return { name, value: translate('lone'), state: 'ok', weight: 'detail' }

  const quorum = computeQuorum(voters.value)
  const isAlone = quorum.quorate && !hasSecondNode(voters.value.members)
  if (isAlone) return { name, value: translate('onlyNode'), state: 'ok', weight: 'detail' }

  // `margin` is how many more nodes may fail without losing quorum. Warn if it is 0 or unknown.
  let state: State = 'ok'
  if (!quorum.quorate) state = 'failed'
  else if (!quorum.margin) state = 'warning'

  const problem = translate(quorum.margin === undefined ? 'quorumUnknown' : 'noMargin')
  const sentences = [describeQuorum(quorum, strings)]
  if (quorum.unread) sentences.push(describeUnread(quorum.unread, strings))

  // Add any problem with the QDevice, the external tie-breaker. Only a note that is more than `info` causes a warning.
  const qdeviceNote = describeQdevice(voters.value.qdevice, texts.language)
  if (!qdeviceNote) return { name, value: sentences.join('. '), state, problem }

  const value = [...sentences, qdeviceNote.text].join('. ')
  if (state === 'ok' && qdeviceNote.state === 'info') return { name, value, state: 'info', tone: 'unknown' }
  return {
    name,
    value,
    state: state === 'ok' ? 'warning' : state,
    problem: qdeviceNote.state === 'info' ? problem : qdeviceNote.summary,
  }
}

/** Builds the line about HA: where its manager runs, how many guests it manages, and anything that is wrong. */
export function haLine(entries: Observed<HaEntry[]>, nodes: readonly Node[], quorum: Line, texts: Texts): Line {
  const { translate, language } = texts
  const name = 'HA'
  if (!entries.isKnown) return buildUnknownLine(name, translate('haUnknown'), entries, texts)

  const ha = entries.value
  const guests = ha.filter(({ type }) => type === 'service')
  const manager = ha.find(({ type }) => type === 'master')
  const fencing = ha.find(({ type }) => type === 'fencing')?.armedState
  if (guests.length === 0 && !manager) return { name, value: translate('noHa'), state: 'ok', weight: 'detail' }

  // Evaluate HA. Its manager is `offline` if its node has left the cluster, and `silent` if it has stopped reporting.
  const verdict = judgeHa(ha, listAbsentNodes(nodes))
  const inError = listGuestsWithGap(verdict, 'error')
  const isOffline = verdict.manager.verdict === 'offline'
  const isStale = verdict.manager.verdict === 'silent'
  const faults = listHaFaults(verdict, language)

  const offlineText = quorum.state === 'failed' ? 'managerWithoutQuorum' : 'managerOffline'
  // Build the text, such as `manager on pve1 · 12 guests · armed`, with one more line for each fault.
  const parts: string[] = []
  if (manager) parts.push(translate(isOffline ? offlineText : 'manager', { node: manager.node }))
  else parts.push(translate('noManager'))
  if (manager && isStale) parts.push(manager.status)
  parts.push(translate('services', { count: guests.length }))
  if (inError.length > 0) parts.push(translate('errors', { sids: inError.join(', ') }))
  if (fencing !== undefined) parts.push(fencing)

  const value = [parts.join(' · '), ...faults.map(({ text }) => text)].join('\n')
  // The title only gets the most important of HA's problems.
  if (inError.length > 0)
    return { name, value, state: 'warning', problem: translate('haErrors', { count: inError.length }) }
  if (isOffline || isStale) return { name, value, state: 'warning', problem: translate('haManager') }
  if (fencing?.startsWith('disarm')) return { name, value, state: 'warning', problem: translate('haDisarmed') }
  if (faults[0]) return { name, value, state: 'warning', problem: faults[0].summary }

  // Leave out "armed", since that is fencing's normal state.
  return { name, value: parts.filter((part) => part !== 'armed').join(' · '), state: 'ok' }
}

/** Builds the line that lists unreadable and nearly full storages. The title only mentions the first of them. */
export function storageLine(storages: StorageOnNode[], { translate }: Texts): Line {
  const name = translate('storage')
  const problems = storages.flatMap((row) => {
    const { storage, node, shared, used = 0, total = 0 } = row
    if (!isUsable(row)) {
      const text = translate('unreadable', { storage: `${storage} (${node})` })
      return { text, inTitle: text }
    }
    if (total === 0 || (used / total) * 100 < nearlyFullPercent) return []

    const percent = Math.round((used / total) * 100)
    const values = { storage: shared ? storage : `${storage} (${node})`, percent, total: formatSize(total) }
    return { text: translate('full', values), inTitle: translate('storageFull', values) }
  })

  const [first] = problems
  if (!first) return { name, value: translate('storageFine', { percent: nearlyFullPercent }), state: 'ok' }
  // A shared storage has one row per node, so remove the duplicates.
  const value = [...new Set(problems.map(({ text }) => text))].join('\n')
  return { name, value, state: 'warning', problem: first.inTitle }
}

/**
 * Builds the line that lists running tasks. It is a warning if they couldn't be read, because only the tasks would
 * reveal a guest start that hangs.
 */
export function tasksLine(tasks: Observed<Task[]>, guests: readonly Guest[], texts: Texts): Line {
  const { translate, strings } = texts
  if (!tasks.isKnown) return buildUnknownLine(translate('tasks'), translate('tasksUnknown'), tasks, texts)

  const running = tasks.value.filter(({ endtime }) => endtime === undefined)
  const lines = running.map((task) => translate('task', { task: describeTask(task, guests, strings), node: task.node }))
  return buildListLine(translate('tasks'), shortenList(lines, getLanguage(strings), maxTasks), translate('noTasks'))
}

export function jobsLine(reading: Observed<NamedJob[]>, { translate, strings, language }: Texts): Line {
  if (!reading.isKnown) return buildListLine(translate('jobs'), [], strings.common.unknown)

  const lines = reading.value.map((job) => describeJob(job, language))
  return buildListLine(translate('jobs'), lines, strings.common.none)
}

export function incidentsLine(reading: Observed<Incident[]>, context: RenderContext, texts: Texts): Line {
  const { translate, strings } = texts
  const name = translate('incidents')
  if (!reading.isKnown) return buildUnknownLine(name, translate('incidentsUnknown'), reading, texts)

  const incidents = reading.value
  const titles = incidents.map((incident) => titleWithAck(incident, context))
  const line = buildListLine(name, shortenList(titles, getLanguage(strings), maxTasks), strings.common.none)
  if (incidents.length === 0) return line

  return { ...line, state: 'warning', problem: translate('openIncidents', { count: incidents.length }) }
}

/**
 * Returns a reminder to run `cluster start` if a cluster shutdown hasn't been fully undone. Returns no lines while a
 * job is shutting down or starting the cluster.
 */
export function owedStartLines(
  record: ShutdownRecord | undefined,
  jobs: readonly OwnJob[],
  locale: Locale,
  { translate }: Texts,
): Line[] {
  if (!record || record.phase === 'started' || jobs.some(isPowerJob)) return []

  const value = translate('startOwed', { time: timestampMarkup(record.beganAtMs, locale) })
  return [{ name: translate('shutdown'), value, state: 'warning', problem: translate('notStarted') }]
}
