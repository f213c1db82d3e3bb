import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import type { Message, Target } from '../../../core/message.ts'
import type { Reader } from '../../incidents/cards/incident-lines.ts'
import type { Post } from '../../incidents/cards/post-incident.ts'
import { type DrillSchedule, nextRunAfter } from './schedule.ts'
import { announcementCard, announcementId, outcomeCard, scheduleEndCard, waitingCard } from './schedule-cards.ts'
import type { ScheduleActions } from './schedule-manager.ts'

interface Options {
  outbox: Outbox
  posts(cluster: string): readonly Post[]
  readerOf(schedule: DrillSchedule): Reader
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
  readerOf,
  makeId,
  now,
}: Options): Pick<ScheduleActions, 'announce' | 'reportWaiting' | 'reportOutcome' | 'reportEnd'> {
  const listPosts = (schedule: DrillSchedule): readonly Post[] => {
    const clusterPosts = posts(schedule.cluster)
    const { target } = schedule
    return clusterPosts.some((post) => post.target === target)
      ? clusterPosts
      : [...clusterPosts, { target, reader: readerOf(schedule) }]
  }

  const toCardKey = (schedule: DrillSchedule, at: number, target: Target) =>
    `${announcementId(schedule, at)}~${makeId(target).slice(0, 8)}`

  const show = async (schedule: DrillSchedule, at: number, order: number, card: (reader: Reader) => Message) => {
    for (const { target, reader } of listPosts(schedule)) {
      const key = toCardKey(schedule, at, target)
      await outbox.put({ key, target, message: card(reader), language: reader.language, order })
    }
  }

  return {
    announce: (schedule, at) =>
      show(schedule, at, CardStage.waiting, (reader) => announcementCard(schedule, at, reader)),
    reportWaiting: (schedule, at, reasons) =>
      show(schedule, at, CardStage.decided, (reader) => waitingCard(schedule, at, reasons, reader)),
    async reportOutcome(schedule, at, outcome) {
      const next = nextRunAfter(schedule, Math.max(at, now()))
      const card = (reader: Reader) => outcomeCard(schedule, { at, outcome, next }, reader)
      await show(schedule, at, CardStage.final, card)

      // An edited card notifies nobody, so the outcome is also a new line in its thread.
      for (const { target, reader } of listPosts(schedule)) {
        const thread = toCardKey(schedule, at, target)
        const message = { ...card(reader), thread }
        const { language } = reader
        await outbox.put({ key: `${thread}.outcome`, target, thread, message, language, order: CardStage.final })
      }
    },
    async reportEnd(schedule) {
      const { id, target, language } = schedule
      const message = scheduleEndCard(schedule, readerOf(schedule))
      await outbox.put({ key: `over-${id}`, target, message, language, order: CardStage.final })
    },
  }
}
