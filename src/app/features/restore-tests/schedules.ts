/**
 * Starts the runs of scheduled restore tests, which boot temporary copies of backups to prove that they work. The
 * conditions for starting a run are the same as for drills (see `../scheduled-runs.ts`).
 *
 * A test doesn't disturb any guest, so runs aren't announced. Each run gets one chat message, in the channel where it
 * was scheduled: either its job's message, or one that explains why it was skipped.
 */
import { readAllBackups } from '../../../cluster/backups/ownership.ts'
import { toGuestId } from '../../../cluster/guests/guest-job.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import { pickClockNode } from '../../../core/evidence/node-liveness.ts'
import { readResources } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import { isCovered, sortByLongestUntested } from '../../../features/restore-tests/history.ts'
import { type TestSchedule, testScheduleKind } from '../../../features/restore-tests/restore-tests.ts'
import { restoreTestTexts } from '../../../features/restore-tests/texts.ts'
import { describeReasons, formatRunTime } from '../../../features/schedules/describe-run.ts'
import { nextRunAfter } from '../../../features/schedules/schedule.ts'
import type { ScheduleActions, ScheduleManager } from '../../../features/schedules/schedule-manager.ts'
import type { Clusters } from '../../../proxmox/port.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { type PlannedRun, startScheduler } from '../scheduled-runs.ts'
import type { WorkerContext } from '../types.ts'

/** Limits the size of a run's message and its number of requests. The remaining guests come first in the next run. */
const maxGuestsPerRun = 50

export function startTestSchedules({ runtime, config, jobs, services }: WorkerContext): ScheduleManager<TestSchedule> {
  const parts = { config, jobs, cards: createMessageCallbacks(runtime), now: Date.now, planRun }
  return startScheduler(runtime, { ...parts, kind: testScheduleKind, loop: 'restore-test-schedules' })

  /** Selects the guests to test: those that the schedule covers and that have a backup, longest untested first. */
  async function planRun(schedule: TestSchedule, at: number, views: Clusters): Promise<PlannedRun> {
    const { cluster, language, withinMs, timeoutSeconds } = schedule
    const texts = restoreTestTexts[language]
    const proxmox = views.get(cluster)
    const signal = proxmox.pace.signal('background')

    const resources = await readResources(proxmox, signal)
    const { backups, unread } = await readAllBackups({ proxmox, services, cluster, signal }, resources)
    const backedUpVmids = new Set(backups.map(({ vmid }) => vmid))
    const guests = resources.guests.filter((guest) => isCovered(guest, schedule) && backedUpVmids.has(guest.vmid))

    // `unread` lists the places whose backups couldn't be read, so there may be backups that we can't see.
    if (guests.length === 0 && unread.length > 0)
      return { reasons: [{ code: 'unreachable', about: unread.join(', ') }] }
    if (guests.length === 0) return { reasons: [{ code: 'check', about: texts.noBackups }] }

    const histories = await services.restoreTests.store.histories(cluster)
    const queue = sortByLongestUntested(guests, histories).slice(0, maxGuestsPerRun).map(toGuestId)
    return {
      worker: 'restore-test-run',
      payload: { queue, guestCount: guests.length, unread, windowEndsAtMs: at + withinMs, timeoutSeconds },
      node: pickClockNode(resources),
      title: texts.runTitle,
      shows: [],
    }
  }
}

/** Creates the scheduler's callbacks for posting. Only a skipped run and the schedule's expiry get a message. */
function createMessageCallbacks({ outbox }: Runtime): Omit<ScheduleActions<TestSchedule>, 'checkConditions' | 'start'> {
  const post = async (
    { id, target, cluster, language }: TestSchedule,
    keySuffix: string | number,
    message: Message,
  ): Promise<void> => {
    const key = `restore-test-${id}.${keySuffix}`
    await outbox.put({ key, target, language, audience: { cluster }, message, stage: CardStage.final })
  }

  return {
    announce: async () => {},
    reportWaiting: async () => {},
    async reportOutcome(schedule, at, outcome) {
      if (outcome.type !== 'skipped') return

      const { language } = schedule
      const texts = restoreTestTexts[language]
      const scheduleTexts = strings[language].schedules
      const next = nextRunAfter(schedule, Math.max(at, Date.now()))
      const reason = interpolate(scheduleTexts.reason, {
        why: describeReasons(outcome.reasons, { strings: strings[language] }),
      })
      const nextRun = interpolate(texts.nextRun, {
        time: next ? formatRunTime(schedule, next, schedule) : scheduleTexts.none,
      })

      const title = interpolate(texts.runSkipped, { time: formatRunTime(schedule, at, schedule) })
      await post(schedule, at, { title, state: 'warning', text: `${reason} ${nextRun}` })
    },
    reportEnd(schedule) {
      const { id, line, language } = schedule
      const title = interpolate(restoreTestTexts[language].scheduleEnded, { id })
      const text = interpolate(strings[language].schedules.endedText, { line })
      return post(schedule, 'end', { title, state: 'warning', text })
    },
  }
}
