import { describeTarget } from '../../../cluster/guests/prediction.ts'
import { Refused } from '../../../core/errors.ts'
import { fill } from '../../../core/language.ts'
import type { Field, Message } from '../../../core/message.ts'
import { formatDuration, moment } from '../../../core/time.ts'
import type { CardClicks } from '../../../orders/events.ts'
import { requireRole } from '../../../orders/rights.ts'
import type { Reader } from '../../incidents/cards/incident-lines.ts'
import { nameFaultTarget } from '../order.ts'
import { type DrillSchedule, nextOpenRun, type RunOutcome, type SkipReason } from './schedule.ts'

/** The time of a run, in the time zone of its schedule. */
export const formatRunTime = (
  { tz }: Pick<DrillSchedule, 'tz'>,
  at: number,
  { language }: Pick<Reader, 'language'>,
): string => moment(at, { language, tz })

/** The id of the card that announces a run begins with this. Each channel has its own card. */
export const announcementId = ({ id }: Pick<DrillSchedule, 'id'>, at: number): string => `drill-${id}.${at}`

/** Finds the run that a card announces, if it is an announcement. */
export function announcedRun(card: string): { id: string; at: number } | undefined {
  const [, id, at] = /^drill-([a-z0-9]+)\.(\d{1,15})(?:~|$)/.exec(card) ?? []
  return id === undefined ? undefined : { id, at: Number(at) }
}

/** The card that announces a run, with a button that cancels it. */
export function announcementCard(schedule: DrillSchedule, at: number, reader: Reader): Message {
  const { ha } = reader.words
  const texts = ha.drill.schedule
  const values = {
    time: formatRunTime(schedule, at, reader),
    node: nameFaultTarget(schedule.order),
    kind: ha.impact.kinds[schedule.order.kind],
  }
  return {
    title: fill(texts.announced, values),
    state: 'waiting',
    text: fill(texts.announcedText, { id: schedule.id }),
    fields: approvedFields(schedule, reader),
    actions: [{ id: 'reject', label: texts.cancel, style: 'danger' }],
  }
}

/** The same card while something temporary is in the way of the run. */
export function waitingCard(
  schedule: DrillSchedule,
  at: number,
  reasons: readonly SkipReason[],
  reader: Reader,
): Message {
  const until = formatRunTime(schedule, at + schedule.withinMs, reader)
  const text = fill(reader.words.ha.drill.schedule.waits, { why: describeReasons(reasons, reader), until })
  return { ...announcementCard(schedule, at, reader), text }
}

/** What happened to a run. `next`: when the next one is due. */
export function outcomeCard(
  schedule: DrillSchedule,
  { at, outcome, next }: { at: number; outcome: RunOutcome; next: number | undefined },
  reader: Reader,
): Message {
  const texts = reader.words.ha.drill.schedule
  const node = nameFaultTarget(schedule.order)
  if (outcome.type === 'started') {
    return { title: fill(texts.started, { node, job: outcome.job.id }), state: 'info', job: outcome.job.id }
  }

  const time = formatRunTime(schedule, at, reader)
  const nextRun = fill(texts.nextRun, { next: next === undefined ? texts.none : formatRunTime(schedule, next, reader) })
  if (outcome.type === 'cancelled') {
    const title = fill(texts.cancelled, { node, time, who: reader.nameOf(outcome.by) })
    return { title, state: 'warning', text: nextRun }
  }

  const reason = fill(texts.reason, { why: describeReasons(outcome.reasons, reader) })
  return { title: fill(texts.skipped, { node, time }), state: 'warning', text: `${reason} ${nextRun}` }
}

/** The card of a schedule that has ended after its year. */
export function scheduleEndCard({ id, order, line }: DrillSchedule, { words }: Pick<Reader, 'words'>): Message {
  const { ended, endedText } = words.ha.drill.schedule
  const values = { id, node: nameFaultTarget(order), line }
  return { title: fill(ended, values), state: 'warning', text: fill(endedText, values) }
}

/** The schedules of a cluster, each with its next run and the outcome of the last one. */
export function schedulesCard(schedules: readonly DrillSchedule[], reader: Reader): Message {
  const { drill, impact } = reader.words.ha
  const { labels, schedule: texts } = drill
  const title = fill(texts.list, { count: schedules.length })
  if (schedules.length === 0) return { title, state: 'info', text: texts.noSchedules }

  const now = Date.now()
  const rows = schedules.map((schedule) => {
    const { id, order, when, runs } = schedule
    const next = nextOpenRun(schedule, now)
    const last = runs.find(({ at, outcome }) => outcome && at <= now)?.outcome
    return [
      id,
      nameFaultTarget(order),
      impact.kinds[order.kind],
      when,
      next === undefined ? texts.none : formatRunTime(schedule, next, reader),
      last ? describeOutcome(last, reader) : '',
    ]
  })

  const columns = [texts.id, labels.node, labels.kind, labels.when, texts.next, texts.last]
  return { title, state: 'info', text: texts.change, table: { columns, rows } }
}

function describeOutcome(outcome: RunOutcome, reader: Reader): string {
  const { outcomes } = reader.words.ha.drill.schedule
  if (outcome.type === 'started') return fill(outcomes.started, { job: outcome.job.id })
  if (outcome.type === 'cancelled') return fill(outcomes.cancelled, { who: reader.nameOf(outcome.by) })
  return fill(outcomes.skipped, { why: describeReasons(outcome.reasons, reader) })
}

const describeReasons = (reasons: readonly SkipReason[], { words }: Pick<Reader, 'words'>): string =>
  reasons.map(({ code, about }) => fill(words.ha.drill.schedule.why[code], { about })).join('; ')

function approvedFields({ order, approved, requester, approvedBy, withinMs }: DrillSchedule, reader: Reader): Field[] {
  const { drill, impact } = reader.words.ha
  const effects = approved.predictions.map(({ name, sid, outcome, ...target }) => {
    const text = impact.outcomes[outcome as keyof typeof impact.outcomes]
    return `${name} (${sid}): ${fill(text, { node: order.node, to: describeTarget(target, reader.words) })}`
  })

  const fields: Field[] = [
    { name: drill.labels.predicted, value: effects.join('\n') || drill.labels.none },
    { name: drill.schedule.scheduledBy, value: reader.nameOf(requester) },
  ]
  const approvers = approvedBy.map(reader.nameOf).join(', ')
  if (approvers !== '') fields.push({ name: drill.schedule.approvedBy, value: approvers })
  fields.push({ name: drill.schedule.canWait, value: formatDuration(withinMs / 1000) })
  return fields
}

/** The button of an announcement cancels the run. The card then shows the outcome in every channel. */
export const drillClicks: CardClicks = async (clicked, asker, services) => {
  const run = announcedRun(clicked.card)
  if (!run) return undefined

  const { access, clusters, drills } = services
  return {
    line: `drill skip ${run.id}`,
    async take() {
      const schedules = await Promise.all(clusters.names.map((cluster) => drills.schedules(cluster)))
      const schedule = schedules.flat().find(({ id }) => id === run.id)
      if (!schedule) throw new Refused('drill-decided')
      if (clicked.action !== 'reject') throw new Refused('not-a-decision')

      const place = { cluster: schedule.cluster, channel: clicked.target }
      const role = await access.roleOf(clicked.identity, place)
      const wanted = { identity: clicked.identity, place, language: asker.language }
      requireRole(role, { command: 'drill skip', needs: 'operator', ...wanted }, services)

      const result = await drills.cancelRun(schedule, run.at, clicked.identity)
      if (result === 'too-late') throw new Refused('drill-decided')
    },
  }
}
