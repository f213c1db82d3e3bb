/**
 * Reports guests that Proxmox's HA leaves in a temporary state for too long.
 *
 * States like `migrate` or `fence` should end on their own. The limit is 10 minutes, or 2 hours while a migration task
 * is still running, or 1 minute for a state that we don't recognize.
 */
import { isFamiliarHaState } from '../../core/evidence/ha-protection.ts'
import { quote } from '../../core/observed.ts'
import { measureSinceBoot } from './boots.ts'
import type { EventCollector } from './event-collector.ts'
import type { ComparedServices } from './services.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchState } from './state.ts'

const minuteMs = 60_000
const stuckAfterMs = 10 * minuteMs
/** The limit while a migration task is running, which may have to copy memory and disks. */
const maxMigrationMs = 120 * minuteMs

/** The temporary HA states, each with the `cause` that we put in its `guest.stuck` event. */
const causeByState: Readonly<Record<string, string>> = {
  migrate: 'moving',
  relocate: 'moving',
  fence: 'fencing',
  freeze: 'frozen',
  request_stop: 'stopping',
}

const findCause = (state: string): string | undefined => (isFamiliarHaState(state) ? causeByState[state] : 'unfamiliar')

export const canGetStuck = (state: string): boolean => findCause(state) !== undefined

/** Reports guests that have been in a temporary or unrecognized HA state for too long, once per state. */
export function reportStuckServices(
  { ha, tasks, nodes }: WatchState,
  { watchedMs }: ClusterSnapshot,
  { services, unsettled }: ComparedServices,
  collector: EventCollector,
): void {
  for (const sid of unsettled) {
    const service = services.get(sid)
    const cause = service && findCause(service.state)
    if (!service || !cause || service.isStuckReported) continue

    const isMigrating = cause === 'moving' && tasks.migrating.includes(sid)
    const durationMs = watchedMs - service.since
    let limitMs = isMigrating ? maxMigrationMs : stuckAfterMs
    if (cause === 'unfamiliar') limitMs = minuteMs
    // Don't count the time in which the guest's node was booting.
    if (measureSinceBoot(service.since, nodes[service.node ?? ''], watchedMs) < limitMs) continue

    // Guests are supposed to stay frozen for as long as HA is disarmed.
    if (ha.isDisarmed && service.state === 'freeze') continue

    services.set(sid, { ...service, isStuckReported: true })
    collector.report('guest.stuck', sid, {
      guest: sid,
      node: service.node,
      to: service.target,
      cause,
      beganAt: collector.fromWatchedTime(service.since),
      values: { state: quote(service.state), minutes: Math.round(durationMs / minuteMs) },
    })
  }
}
