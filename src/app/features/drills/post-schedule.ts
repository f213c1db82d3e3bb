/**
 * Posts the chat messages about a scheduled drill, such as one that takes a node down every Monday at 03:00. They go to
 * the cluster's channels and to the channel in which the drill was scheduled.
 *
 * Each run has one message (card) per channel, which we edit as the run goes from announced to waiting to its outcome.
 * The card's key is derived from the schedule, the run's due time and the channel, so a call that is repeated after a
 * crash posts nothing new. `stage` keeps an earlier stage from overwriting a later one.
 */

import { copyCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import type { Message, Target } from '../../../core/message.ts'
import type { DrillSchedule } from '../../../features/drills/schedules/drill-schedule.ts'
import {
  announcementId,
  outcomeCard,
  scheduleEndCard,
  upcomingDrillCard,
  waitingCard,
} from '../../../features/drills/schedules/schedule-cards.ts'
import { createRenderContext, type RenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'
import { nextRunAfter } from '../../../features/schedules/schedule.ts'
import type { ScheduleActions } from '../../../features/schedules/schedule-manager.ts'
import { type Runtime, strings } from '../../runtime.ts'

/** Creates the callbacks through which the scheduler posts. `getChannels` returns a cluster's alert channels. */
export function postSchedules(
  { outbox, access, recordCrypto }: Runtime,
  getChannels: (cluster: string) => readonly IncidentChannel[],
  now: () => number,
): Omit<ScheduleActions<DrillSchedule>, 'checkConditions' | 'start'> {
  const listChannels = (schedule: DrillSchedule): readonly IncidentChannel[] => {
    const clusterChannels = getChannels(schedule.cluster)
    const { target } = schedule
    return clusterChannels.some((channel) => channel.target === target)
      ? clusterChannels
      : [...clusterChannels, { target, renderContext: createRenderContext(strings, access, schedule) }]
  }

  const toCardKey = (schedule: DrillSchedule, at: number, target: Target) =>
    copyCardKey(announcementId(schedule, at), recordCrypto.name(target).slice(0, 8))

  /** Posts or edits, in every channel, the card of the run that is due at `at`. */
  const putCards = async (
    schedule: DrillSchedule,
    at: number,
    stage: number,
    buildCard: (context: RenderContext) => Message,
  ) => {
    for (const { target, renderContext } of listChannels(schedule)) {
      const key = toCardKey(schedule, at, target)
      const { language } = renderContext
      const audience = { cluster: schedule.cluster }
      await outbox.put({ key, target, audience, message: buildCard(renderContext), language, stage })
    }
  }

  return {
    announce: (schedule, at) =>
      putCards(schedule, at, CardStage.waiting, (context) => upcomingDrillCard(schedule, at, context)),
    reportWaiting: (schedule, at, reasons) =>
      putCards(schedule, at, CardStage.decided, (context) => waitingCard(schedule, at, reasons, context)),
    async reportOutcome(schedule, at, outcome) {
      const next = nextRunAfter(schedule, Math.max(at, now()))
      const buildCard = (context: RenderContext) => outcomeCard(schedule, { at, outcome, next }, context)
      await putCards(schedule, at, CardStage.final, buildCard)

      // Editing a card doesn't notify anyone, so also post the outcome as a new reply in its thread.
      for (const { target, renderContext } of listChannels(schedule)) {
        const thread = toCardKey(schedule, at, target)
        const message = buildCard(renderContext)
        const { language } = renderContext
        const audience = { cluster: schedule.cluster }
        await outbox.put({
          key: `${thread}.outcome`,
          target,
          thread,
          audience,
          message,
          language,
          stage: CardStage.final,
        })
      }
    },
    async reportEnd(schedule) {
      const { id, target, cluster, language } = schedule
      const message = scheduleEndCard(schedule, createRenderContext(strings, access, schedule))
      await outbox.put({ key: `over-${id}`, target, audience: { cluster }, message, language, stage: CardStage.final })
    },
  }
}
