/**
 * Renders the report of a drill (a node failure caused on purpose) as a chat message, as Markdown for a ticket, and as
 * JSON.
 *
 * The report compares each guest's prediction with what actually happened. Its title shows the longest downtime among
 * the guests that HA recovered, as in "Drill passed: node pve1 shut down, web1 started; downtime 73 s". Guests outside
 * HA only count if there are no others, because their downtime depends on when the node returns. Up to five earlier
 * drills of the same kind are listed for comparison.
 */
import { describeTarget } from '../../../cluster/guests/prediction.ts'
import type { DrillKind } from '../../../cluster/ha/prediction/impact.ts'
import { asDetail } from '../../../core/cards/marks.ts'
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { isSilence } from '../../../core/evidence/guest-condition.ts'
import { shortJobId } from '../../../core/job-id.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { type AttachedFile, type Field, type Message, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { formatDay, formatDuration, timestampMarkup, timestampsAsText } from '../../../core/time.ts'
import type { Outcome } from '../../../core/worker.ts'
import { plural, type RenderContext } from '../../incidents/cards/incident-lines.ts'
import { isMoving } from '../downtime.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillReport } from './report.ts'

/** The texts, language and time zone for the reader of a report. */
export type ReportContext = Omit<RenderContext, 'nameOf'>

const maxComparedDrills = 5

const cardStates = { passed: 'ok', failed: 'failed', stopped: 'warning' } as const

const badVerdicts: readonly DrillGuest['verdict'][] = ['elsewhere', 'late', 'not-back', 'hit']

/** How long after an HA state begins we may first see it. */
const stateDelaySeconds = 20
const maxTimelineLines = 30

/** Formats a downtime such as `73 s` or `2 min 56 s`, which is the same in every language. */
export const formatDowntime = (seconds: number): string => (seconds < 120 ? `${seconds} s` : formatDuration(seconds))

/**
 * Returns the guests that HA recovered, slowest first. If there are none, returns all guests with a measured downtime.
 */
function listRecoveredGuests({ guests }: DrillReport): (DrillGuest & { downSeconds: number })[] {
  const measured = guests.flatMap((guest) =>
    guest.downSeconds === undefined ? [] : [{ ...guest, downSeconds: guest.downSeconds }],
  )
  const byHa = measured.filter(({ predicted }) => isMoving(predicted))
  return (byHa.length > 0 ? byHa : measured).sort((a, b) => b.downSeconds - a.downSeconds)
}

/** Returns the guests that have started again but whose probe or guest agent hasn't responded yet. */
const listSilentGuests = (report: DrillReport): DrillGuest[] =>
  listRecoveredGuests(report).filter(({ signal }) => isSilence(signal))

export const findSlowestGuest = (report: DrillReport): (DrillGuest & { downSeconds: number }) | undefined =>
  listRecoveredGuests(report)[0]

/**
 * Returns the longest downtime in seconds. For a storage drill, that is how long the guests' probes failed, or
 * `unknown` if a guest that should hang has no probe result.
 */
function findLongestDowntime(report: DrillReport): number | 'none' | 'unknown' {
  const longest = findSlowestGuest(report)
  if (longest) return longest.downSeconds

  const hanging = report.guests.filter(({ predicted }) => predicted.outcome === 'stalls')
  if (hanging.length === 0) return 'none'

  const probed = hanging.flatMap(({ probeSeconds }) => probeSeconds ?? [])
  return probed.length < hanging.length ? 'unknown' : Math.max(...probed)
}

/** Formats the longest downtime for a table cell. Returns an empty string if no guest was down. */
export function formatLongestDowntime(report: DrillReport, strings: Strings): string {
  const seconds = findLongestDowntime(report)
  if (seconds === 'none') return ''
  return seconds === 'unknown' ? strings.common.unknown : formatDowntime(seconds)
}

const findEarlierOfKind = (report: DrillReport, history: readonly DrillReport[]): DrillReport[] =>
  history
    .filter(({ cluster, kind }) => cluster === report.cluster && kind === report.kind)
    .filter(({ startedAt }) => startedAt < report.startedAt)
    .sort((a, b) => b.startedAt - a.startedAt)

/** Returns the newest drills that measured a downtime. Skips stopped drills, which may not have seen the end of it. */
function listComparable(earlier: readonly DrillReport[]) {
  const measured = earlier.flatMap((report) => {
    const { id, node, startedAt, verdict } = report
    const downSeconds = findLongestDowntime(report)
    return typeof downSeconds === 'number' && verdict !== 'stopped' ? [{ id, node, startedAt, downSeconds }] : []
  })
  return measured.slice(0, maxComparedDrills)
}

function describeComparison(report: DrillReport, history: readonly DrillReport[], context: ReportContext): string {
  const { labels } = context.strings.ha.drill
  const earlier = findEarlierOfKind(report, history)
  if (earlier.length === 0) return labels.noEarlier

  const drills = listComparable(earlier).map(
    ({ node, startedAt, downSeconds }) =>
      `${formatDowntime(downSeconds)} (${node}, ${formatDay(startedAt * 1000, context)})`,
  )
  return drills.length === 0 ? labels.noEarlierDowntime : interpolate(labels.compared, { drills: drills.join('; ') })
}

const describeSubject = (report: DrillReport, strings: Strings): string =>
  `${nameFaultTarget(report)} (${strings.ha.impact.kinds[report.kind as DrillKind]})`

/** Returns a heading that doesn't state the result, such as `Timeline: pve1 (graceful shutdown)`. */
export const reportHeading = (part: 'report' | 'timeline', report: DrillReport, strings: Strings): string =>
  interpolate(strings.ha.drill.headings[part], { subject: describeSubject(report, strings) })

/** Builds a title such as `Drill passed: node pve1 shut down, web1 answers again; downtime 73 s`. */
function buildTitle(report: DrillReport, strings: Strings): string {
  const { titles, faults } = strings.ha.drill
  const kind = report.kind as DrillKind
  const { node, storage = '' } = report
  const hasFaultHappened = report.lostAt !== undefined
  const subject = hasFaultHappened ? interpolate(faults[kind], { node, storage }) : describeSubject(report, strings)

  const title = `${titles[report.verdict]}: ${subject}`
  const detail = describeTitleDetail(report, strings)
  return detail === '' ? title : `${title}, ${detail}`
}

/** Returns the part of the title after the comma, such as `still offline` or `no downtime`. May be empty. */
function describeTitleDetail(report: DrillReport, strings: Strings): string {
  const texts = strings.ha.drill.details
  // A failed drill without `backAt` never got its node or storage back, which matters more than any downtime.
  if (report.verdict === 'failed' && report.backAt === undefined && !report.hasJobFailed) {
    return report.storage === undefined ? texts.stillOffline : texts.stillCut
  }

  const longest = findSlowestGuest(report)
  // Without a measured downtime, as in a storage drill, show how long the probes failed.
  if (!longest) {
    const time = formatLongestDowntime(report, strings)
    return time === '' || time === strings.common.unknown ? '' : interpolate(texts.hung, { time })
  }
  if (longest.downSeconds === 0) return texts.noDowntime

  const recovered = listRecoveredGuests(report)
  const count = recovered.length
  const values = { count, name: longest.name, time: formatDowntime(longest.downSeconds) }
  if (listSilentGuests(report).length > 0) return interpolate(plural(texts.silent, count), values)

  const doAllAnswer = recovered.every(({ signal }) => signal === 'answers')
  return interpolate(plural(doAllAnswer ? texts.answers : texts.started, count), values)
}

const describeStoppedAgain = ({ stoppedAgain = [] }: DrillReport, strings: Strings): Field[] =>
  optionalField(strings.ha.drill.labels.stoppedAgain, stoppedAgain.join(', '))

function describeGuest({ name, sid, ...guest }: DrillGuest, strings: Strings): Field {
  const parts = [strings.ha.drill.verdicts[guest.verdict], guest.to ?? '', describeDowntime(guest, strings)]
  const field = { name: `${name} (${sid})`, value: parts.filter((part) => part !== '').join(', ') }
  // Highlight a bad verdict. Any other is a detail, which is shown in small print after the other fields.
  return badVerdicts.includes(guest.verdict) ? { ...field, tone: 'bad' } : asDetail(field)
}

/** Builds the final result that is shown on the job's own chat message. */
export function reportOutcome(report: DrillReport, strings: Strings): Outcome & { values: { title: string } } {
  const fields = report.guests.map((guest) => describeGuest(guest, strings))
  fields.push(...describeStoppedAgain(report, strings))

  const warnings: string[] = []
  if (report.stop !== undefined) warnings.push(report.stop)
  warnings.push(...(report.left ?? []))
  if (report.verdict === 'failed' && warnings.length === 0) warnings.push(strings.ha.drill.details.notAsPredicted)
  for (const { name } of listSilentGuests(report)) warnings.push(`${name}: ${strings.ha.drill.labels.stillSilent}`)

  return { values: { title: buildTitle(report, strings) }, fields, warnings }
}

/** If a probe failed for this much longer than the guest was down, the title doesn't tell the whole story. */
const notableProbeDelaySeconds = 20

function isUneventful({ verdict, downSeconds, probeSeconds = 0, probeSilent, signal }: DrillGuest): boolean {
  if (verdict !== 'as-predicted' || downSeconds === undefined || probeSilent || isSilence(signal)) return false
  return probeSeconds - downSeconds < notableProbeDelaySeconds
}

/**
 * Builds the summary below the title of the job's chat message. Uneventful guests are covered by a few sentences, while
 * a guest that needs attention keeps its own field.
 */
export function summarizeReport(report: DrillReport, strings: Strings): NonNullable<Outcome['summary']> {
  const texts = strings.ha.drill.result
  const { node, kind, guests } = report
  const nameAll = (group: readonly DrillGuest[]): string =>
    joinInSentence(
      group.map(({ name }) => name),
      getLanguage(strings),
    )
  // Write one sentence for the guests that took the same way, and one for those that waited for their own node.
  const uneventful = guests.filter(isUneventful)
  const moved = uneventful.filter(({ to }) => to !== undefined && to !== node)
  const waited = uneventful.filter((guest) => !moved.includes(guest))

  const sentences = [...Map.groupBy(moved, ({ to, end }) => `${to} ${end}`).values()].map((group) => {
    const { to = '', end = to } = group[0]!
    const sentence = plural(end === to ? texts.moved : texts.movedOn, group.length)
    return interpolate(sentence, { guests: nameAll(group), to, end })
  })
  // If there is only one guest, the title already shows its downtime.
  if (waited.length > 0 && guests.length > 1) {
    const time = formatDowntime(Math.max(...waited.map(({ downSeconds }) => downSeconds!)))
    sentences.push(interpolate(plural(texts.waited, waited.length), { guests: nameAll(waited), time }))
  }
  if (report.lostAt !== undefined && report.backAt !== undefined)
    sentences.push(interpolate(texts.back, { node: nameFaultTarget(report) }))
  if (report.verdict === 'passed' && ['shutdown', 'migrate', 'reboot'].includes(kind)) sentences.push(texts.powerLoss)

  const fields = guests.filter((guest) => !isUneventful(guest)).map((guest) => describeGuest(guest, strings))
  fields.push(...describeStoppedAgain(report, strings))
  // `answered` lists the incidents that the drill didn't predict.
  if (report.answered?.length)
    fields.push({ name: strings.ha.drill.labels.incidents, value: describeIncidents(report, strings) })
  return { text: sentences.join(' '), fields }
}

/**
 * Builds the full report as a chat message, with a table of each guest's prediction and measurement, and the timeline.
 *
 * @param history The cluster's stored reports, for the comparison.
 */
export function reportCard(report: DrillReport, context: ReportContext, history: readonly DrillReport[] = []): Message {
  const { strings } = context
  const { labels, explanations } = strings.ha.drill
  return {
    title: buildTitle(report, strings),
    state: report.verdict === 'passed' && listSilentGuests(report).length > 0 ? 'warning' : cardStates[report.verdict],
    text: explanations[report.kind as DrillKind],
    fields: buildFields(report, context, history),
    table: {
      columns: [labels.guest, labels.predicted, labels.actual, labels.downtime],
      rows: report.guests.map((guest) => [
        `${guest.name} (${guest.sid})`,
        describePredicted(guest, strings),
        describeActual(guest, strings),
        describeDowntime(guest, strings),
      ]),
    },
    log: formatTimeline(report),
  }
}

function buildFields(report: DrillReport, context: ReportContext, history: readonly DrillReport[]): Field[] {
  const { strings, language, tz } = context
  const { labels } = strings.ha.drill
  const fields: Field[] = [
    asDetail({ name: labels.drill, value: report.id, short: shortJobId(report.id) }),
    asDetail({ name: labels.when, value: timestampMarkup(report.startedAt * 1000, { language, tz }) }),
  ]

  if (report.stop !== undefined) fields.push({ name: labels.stopped, value: report.stop })
  for (const value of report.left ?? []) fields.push({ name: labels.left, value })
  fields.push(...describeStoppedAgain(report, strings))

  const incidents = { name: labels.incidents, value: describeIncidents(report, strings) }
  fields.push(report.answered?.length ? incidents : asDetail(incidents))

  const phases = describeHaPhases(report)
  if (phases !== undefined) fields.push(asDetail({ name: labels.phases, value: phases }))

  fields.push(asDetail({ name: labels.comparison, value: describeComparison(report, history, context) }))
  return fields
}

function formatTimeline({ timeline, startedAt }: DrillReport): string[] {
  return timeline.slice(-maxTimelineLines).map(({ at, what }) => {
    const seconds = String(Math.round(at - startedAt))
    return `+${seconds.padStart(4)} s  ${what}`
  })
}

function describePredicted({ from, predicted }: DrillGuest, strings: Strings): string {
  const outcomes = { ...strings.ha.impact.outcomes, down: strings.ha.drill.down }
  return interpolate(outcomes[predicted.outcome as keyof typeof outcomes], {
    node: from,
    to: describeTarget(predicted, strings),
  })
}

/** Describes where the guest ended up, such as `pve2 ✅` or `pve3 ❌ not the predicted node`. */
function describeActual({ to, end = '', verdict }: DrillGuest, strings: Strings): string {
  const node = to ?? end
  if (verdict === 'as-predicted') return `${node} ✅`.trim()
  const isBad = badVerdicts.includes(verdict)
  return [node, isBad ? '❌' : '', strings.ha.drill.verdicts[verdict]].filter((part) => part !== '').join(' ')
}

function describeDowntime(guest: Omit<DrillGuest, 'sid' | 'name'>, strings: Strings): string {
  const { downSeconds, uncertaintySeconds, probeSeconds, probeSilent, predicted } = guest
  const { labels } = strings.ha.drill

  const parts: string[] = []
  if (downSeconds !== undefined) {
    const uncertainty = uncertaintySeconds ? ` (± ${uncertaintySeconds} s)` : ''
    parts.push(`${formatDowntime(downSeconds)}${uncertainty}`)
  }
  if (probeSeconds !== undefined) parts.push(interpolate(labels.noAnswer, { time: formatDowntime(probeSeconds) }))
  if (probeSilent) parts.push(labels.probeSilent)
  if (isSilence(guest.signal)) parts.push(labels.stillSilent)

  const hasNoProbe = probeSeconds === undefined && !probeSilent
  if (predicted.outcome === 'stalls' && hasNoProbe) parts.push(labels.unmeasured)
  return parts.join('; ')
}

function describeIncidents({ answered = [] }: DrillReport, strings: Strings): string {
  const { labels } = strings.ha.drill
  const lines = answered.map(({ incident, ackSeconds }) =>
    ackSeconds === undefined
      ? interpolate(labels.unacknowledged, { incident })
      : interpolate(labels.acknowledged, { incident, time: formatDuration(ackSeconds) }),
  )
  return lines.join('; ') || labels.none
}

/**
 * Lists the HA states that the slowest guest went through, with the seconds since the start of the drill, such as
 * `web1: +125 s fence @ pve1 → +135 s started @ pve2`.
 */
function describeHaPhases(report: DrillReport): string | undefined {
  const guest = findSlowestGuest(report)
  if (!guest?.downSeconds || guest.downAt === undefined) return undefined

  const { sid, name, downAt, upAt = Number.POSITIVE_INFINITY } = guest
  const isDuringDowntime = (at: number) => at >= downAt && at <= upAt + stateDelaySeconds
  const phases = report.timeline
    .filter(({ at, what }) => what.startsWith(`${sid} `) && isDuringDowntime(at))
    .map(({ at, what }) => `+${Math.round(at - report.startedAt)} s ${what.slice(sid.length + 1)}`)
  return phases.length === 0 ? undefined : `${name}: ${phases.join(' → ')}`
}

export const reportFiles = (
  report: DrillReport,
  context: ReportContext,
  history: readonly DrillReport[],
): AttachedFile[] => [
  { name: `${report.id}.md`, text: reportMarkdown(report, context, history) },
  { name: `${report.id}.json`, text: reportJson(report, history) },
]

export function reportJson(report: DrillReport, history: readonly DrillReport[] = []): string {
  const earlier = listComparable(findEarlierOfKind(report, history))
  return JSON.stringify({ ...report, compared: { earlier } })
}

export function reportMarkdown(
  report: DrillReport,
  context: ReportContext,
  history: readonly DrillReport[] = [],
): string {
  const card = reportCard(report, context, history)
  const row = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  const { columns = [], rows = [] } = card.table ?? {}

  const lines = [
    `# ${card.title}`,
    '',
    card.text ?? '',
    '',
    ...(card.fields ?? []).map(({ name, value }) => `- **${name}**: ${value}`),
    '',
    row(columns),
    row(columns.map(() => '---')),
    ...rows.map(row),
    '',
    ...(card.log ?? []).map((line) => `    ${line}`),
  ]
  return timestampsAsText(lines.join('\n'))
}
