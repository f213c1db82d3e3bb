/**
 * Builds the chat messages (cards) for recurring drills, and handles the button that cancels a run.
 *
 * A drill makes a node fail on purpose, so each run is announced in advance. We later edit the same card to show that
 * the run is waiting, has started, or was cancelled or skipped. The card's key, `drill-<schedule>.<time>~<channel>`,
 * tells the button which run to cancel.
 */
import { describeTarget } from '../../../cluster/guests/prediction.ts'
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field, Message } from '../../../core/message.ts'
import { formatDuration } from '../../../core/time.ts'
import type { CardClicks } from '../../../orders/events.ts'
import { requireAccess } from '../../../orders/rights.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import { describeOutcome, describeReasons, formatRunTime } from '../../schedules/describe-run.ts'
import { nextOpenRun, type RunOutcome, type SkipReason } from '../../schedules/schedule.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillSchedule } from './drill-schedule.ts'

/** Returns the start of the key for a run's announcement. Each channel has its own card, whose key adds a suffix. */
export const announcementId = ({ id }: Pick<DrillSchedule, 'id'>, at: number): string => `drill-${id}.${at}`

/** Extracts the schedule ID and run time from a card key. Returns `undefined` if the card isn't an announcement. */
export function announcedRun(card: string): { id: string; at: number } | undefined {
  const [, id, at] = /^drill-([a-z0-9]+)\.(\d{1,15})(?:~|$)/.exec(card) ?? []
  return id === undefined ? undefined : { id, at: Number(at) }
}

export function upcomingDrillCard(schedule: DrillSchedule, at: number, context: RenderContext): Message {
  const { ha } = context.strings
  const texts = ha.drill.schedule
  const values = {
    time: formatRunTime(schedule, at, context),
    node: nameFaultTarget(schedule.order),
    kind: ha.impact.kinds[schedule.order.kind],
  }
  return {
    title: interpolate(texts.announced, values),
    state: 'waiting',
    text: interpolate(texts.announcedText, { id: schedule.id }),
    fields: buildApprovalFields(schedule, context),
    actions: [{ id: 'reject', label: texts.cancel, style: 'danger' }],
  }
}

/** Builds the announcement for a run that is held up by a temporary problem. */
export function waitingCard(
  schedule: DrillSchedule,
  at: number,
  reasons: readonly SkipReason[],
  context: RenderContext,
): Message {
  const until = formatRunTime(schedule, at + schedule.withinMs, context)
  const text = interpolate(context.strings.ha.drill.schedule.waits, { why: describeReasons(reasons, context), until })
  return { ...upcomingDrillCard(schedule, at, context), text }
}

/**
 * Builds the card that says whether a run started, was cancelled or was skipped. `next` is when the next run is due.
 */
export function outcomeCard(
  schedule: DrillSchedule,
  { at, outcome, next }: { at: number; outcome: RunOutcome; next: number | undefined },
  context: RenderContext,
): Message {
  const texts = context.strings.ha.drill.schedule
  const node = nameFaultTarget(schedule.order)
  if (outcome.type === 'started') {
    return { title: interpolate(texts.started, { node, job: outcome.job.id }), state: 'info', job: outcome.job.id }
  }

  const time = formatRunTime(schedule, at, context)
  const nextRun = interpolate(texts.nextRun, {
    next: next === undefined ? context.strings.schedules.none : formatRunTime(schedule, next, context),
  })
  if (outcome.type === 'cancelled') {
    const title = interpolate(texts.cancelled, { node, time, who: context.nameOf(outcome.by) })
    return { title, state: 'warning', text: nextRun }
  }

  const reason = interpolate(context.strings.schedules.reason, { why: describeReasons(outcome.reasons, context) })
  return { title: interpolate(texts.skipped, { node, time }), state: 'warning', text: `${reason} ${nextRun}` }
}

/** Builds the card that announces the end of a schedule after its year. */
export function scheduleEndCard(
  { id, order, line }: DrillSchedule,
  { strings }: Pick<RenderContext, 'strings'>,
): Message {
  const { ended } = strings.ha.drill.schedule
  const values = { id, node: nameFaultTarget(order), line }
  return { title: interpolate(ended, values), state: 'warning', text: interpolate(strings.schedules.endedText, values) }
}

/** Lists a cluster's schedules, each with its next run and the outcome of its last one. */
export function schedulesCard(schedules: readonly DrillSchedule[], context: RenderContext): Message {
  const { drill, impact } = context.strings.ha
  const { labels, schedule: texts } = drill
  const title = interpolate(texts.list, { count: schedules.length })
  if (schedules.length === 0) return { title, state: 'info', text: texts.noSchedules }

  const now = Date.now()
  const rows = schedules.map((schedule) => {
    const { id, order, when, runs } = schedule
    const next = nextOpenRun(schedule, now)
    // `runs` is sorted newest first. Skip a future run that has been cancelled in advance.
    const last = runs.find(({ at, outcome }) => outcome && at <= now)?.outcome
    return [
      id,
      nameFaultTarget(order),
      impact.kinds[order.kind],
      when,
      next === undefined ? context.strings.schedules.none : formatRunTime(schedule, next, context),
      last ? describeOutcome(last, context) : '',
    ]
  })

  const columns = [context.strings.schedules.id, labels.node, labels.kind, labels.when, texts.next, texts.last]
  return { title, state: 'info', text: texts.change, table: { columns, rows } }
}

function buildApprovalFields(
  { order, approved, requester, approvedBy, withinMs }: DrillSchedule,
  context: RenderContext,
): Field[] {
  const { drill, impact } = context.strings.ha
  const effects = approved.predictions.map(({ name, sid, outcome, ...target }) => {
    const text = impact.outcomes[outcome as keyof typeof impact.outcomes]
    return `${name} (${sid}): ${interpolate(text, { node: order.node, to: describeTarget(target, context.strings) })}`
  })

  const fields: Field[] = [
    { name: drill.labels.predicted, value: effects.join('\n') || drill.labels.none },
    { name: drill.schedule.scheduledBy, value: context.nameOf(requester) },
  ]
  const approvers = approvedBy.map(context.nameOf).join(', ')
  if (approvers !== '') fields.push({ name: drill.schedule.approvedBy, value: approvers })
  fields.push({ name: drill.schedule.canWait, value: formatDuration(withinMs / 1000) })
  return fields
}

/**
 * Handles a click on an announcement's cancel button, which needs the operator role. The card then shows the outcome in
 * every channel. Returns `undefined` for other cards.
 */
export const drillClicks: CardClicks = async (clicked, caller, services) => {
  const run = announcedRun(clicked.card)
  if (!run) return undefined

  const { clusters, drills } = services
  return {
    // `line` is the equivalent command, which the error message quotes if the click is rejected. `take` performs the
    // click.
    line: `drill skip ${run.id}`,
    async take() {
      const schedules = await Promise.all(clusters.names.map((cluster) => drills.schedules(cluster)))
      const schedule = schedules.flat().find(({ id }) => id === run.id)
      // The schedule has ended since the card was posted.
      if (!schedule) throw new UserError('drill-decided')
      if (clicked.action !== 'reject') throw new UserError('not-a-decision')

      const place = { cluster: schedule.cluster, channel: clicked.target }
      const wanted = { identity: clicked.identity, place, language: caller.language }
      await requireAccess({ command: 'drill skip', needs: 'operator', ...wanted }, services)

      const result = await drills.cancelRun(schedule, run.at, clicked.identity)
      if (result === 'too-late') throw new UserError('drill-decided')
    },
  }
}
