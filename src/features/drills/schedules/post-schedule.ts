import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import type { Message, Target } from '../../../core/message.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import type { Post } from '../../incidents/cards/post-incident.ts'
import { type DrillSchedule, nextRunAfter } from './schedule.ts'
import { announcementCard, announcementId, outcomeCard, scheduleEndCard, waitingCard } from './schedule-cards.ts'
import type { ScheduleActions } from './schedule-manager.ts'

interface Options {
  outbox: Outbox
  posts(cluster: string): readonly Post[]
  renderContextOf(schedule: DrillSchedule): RenderContext
  /** Makes a short id from a value, always the same for the same value. */
  makeId(value: unknown): string
  /** Milliseconds since 1970. */
  now(): number
}

/**
 * Posts what happens to the runs of drill schedules: in the channels of the cluster, and where the drill was scheduled. The
 * announcement of a run is one card that changes, so after a crash each can be repeated.
 */
export function postSchedules({
  outbox,
  posts,
  renderContextOf,
  makeId,
  now,
}: Options): Pick<ScheduleActions, 'announce' | 'reportWaiting' | 'reportOutcome' | 'reportEnd'> {
  const listPosts = (schedule: DrillSchedule): readonly Post[] => {
    const clusterPosts = posts(schedule.cluster)
    const { target } = schedule
    return clusterPosts.some((post) => post.target === target)
      ? clusterPosts
      : [...clusterPosts, { target, renderContext: renderContextOf(schedule) }]
  }

  const toCardKey = (schedule: DrillSchedule, at: number, target: Target) =>
    `${announcementId(schedule, at)}~${makeId(target).slice(0, 8)}`

  const show = async (
    schedule: DrillSchedule,
    at: number,
    order: number,
    card: (context: RenderContext) => Message,
  ) => {
    for (const { target, renderContext } of listPosts(schedule)) {
      const key = toCardKey(schedule, at, target)
      await outbox.put({ key, target, message: card(renderContext), language: renderContext.language, order })
    }
  }

  return {
    announce: (schedule, at) =>
      show(schedule, at, CardStage.waiting, (context) => announcementCard(schedule, at, context)),
    reportWaiting: (schedule, at, reasons) =>
      show(schedule, at, CardStage.decided, (context) => waitingCard(schedule, at, reasons, context)),
    async reportOutcome(schedule, at, outcome) {
      const next = nextRunAfter(schedule, Math.max(at, now()))
      const card = (context: RenderContext) => outcomeCard(schedule, { at, outcome, next }, context)
      await show(schedule, at, CardStage.final, card)

      // An edited card notifies nobody, so the outcome is also a new line in its thread.
      for (const { target, renderContext } of listPosts(schedule)) {
        const thread = toCardKey(schedule, at, target)
        const message = { ...card(renderContext), thread }
        const { language } = renderContext
        await outbox.put({ key: `${thread}.outcome`, target, thread, message, language, order: CardStage.final })
      }
    },
    async reportEnd(schedule) {
      const { id, target, language } = schedule
      const message = scheduleEndCard(schedule, renderContextOf(schedule))
      await outbox.put({ key: `over-${id}`, target, message, language, order: CardStage.final })
    },
  }
}
