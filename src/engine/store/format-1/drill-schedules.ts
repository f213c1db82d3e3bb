/**
 * Converts the schedules of drills (planned node failures) from format 1, the first layout of Quorum's data.
 *
 * Format 1 stored the events of each scheduled run in a separate hash. The current format keeps them in the schedule's
 * `runs`, and uses different names for the outcomes and for the reasons to skip a run.
 */
import { z } from 'zod'
import { orderCardKey } from '../../../core/cards/card-keys.ts'
import type { Fields } from './fields.ts'
import { upgradeApprovedEffects } from './jobs.ts'

export const oldSchedule = z.looseObject({ approved: z.looseObject({ fates: z.array(z.unknown()) }) })

const oldOutcome = z.discriminatedUnion('how', [
  z.looseObject({ how: z.literal('ran'), job: z.string() }),
  z.object({ how: z.literal('skipped'), against: z.array(z.object({ code: z.string(), about: z.string() })) }),
  z.object({ how: z.literal('vetoed'), by: z.string() }),
])

/** Maps format 1's reasons for skipping a run to their current codes. */
const skipCodes: Readonly<Record<string, string>> = {
  unannounced: 'announced-late',
  unclear: 'start-failed',
  trail: 'audit-damaged',
  unproven: 'not-approved',
  rights: 'rights-removed',
  changed: 'does-more',
  margin: 'quorum',
  busy: 'task',
  jobs: 'job',
  incidents: 'incident',
  unseen: 'unreachable',
  gate: 'check',
}

/**
 * Converts a schedule and merges its `ticks` into `runs`, newest first. The ticks are format 1's separate hash, with
 * the fields `notice@TIME`, `end@TIME` and `told@TIME` for each run.
 */
export function upgradeSchedule(schedule: Fields, ticks: Fields): Fields {
  const dueTimes = new Set(Object.keys(ticks).map((name) => Number(name.split('@')[1])))
  const runs = [...dueTimes]
    .sort((a, b) => b - a)
    .map((at) => ({
      at,
      announcedAt: ticks[`notice@${at}`],
      outcome: ticks[`end@${at}`] && upgradeOutcome(ticks[`end@${at}`], schedule, at),
      isDone: ticks[`told@${at}`],
    }))
  return { ...upgradeApprovedEffects(schedule), runs }
}

function upgradeOutcome(stored: unknown, schedule: Fields, dueAt: number): Fields {
  const outcome = oldOutcome.parse(stored)
  if (outcome.how === 'vetoed') return { type: 'cancelled', by: outcome.by }
  if (outcome.how === 'skipped') {
    return {
      type: 'skipped',
      reasons: outcome.against.map(({ code, about }) => ({ code: skipCodes[code] ?? code, about })),
    }
  }
  // The run took place. The current format stores its whole job, so rebuild that from the schedule.
  const { how: _how, job: id, ...plan } = outcome
  const { cluster, requester, approvedBy, approvedIn, target, language, tz, line, order: payload } = schedule
  // A job's ID is its card's key with `j-` in place of `c-`.
  const order = {
    card: orderCardKey(id.slice(2)),
    path: 'drill schedule',
    values: {},
    line,
    cluster,
    requester,
    askedAt: dueAt,
    target,
    language,
    tz,
  }
  return { type: 'started', job: { ...order, ...plan, id, worker: 'drill', payload, approvedBy, approvedIn } }
}
