/**
 * Decides whether the watcher can leave a stopped guest to HA, or must report it like a guest without HA. Being listed
 * in HA isn't enough: HA restarts nothing while it is disarmed, has frozen the guest, has given up on it, or lacks a
 * working manager or LRM.
 */
import { type HaVerdict, protectionOf } from '../../core/evidence/ha-protection.ts'
import type { ServiceState } from './state.ts'

/**
 * - `none`: HA doesn't manage the guest, or won't restart it.
 * - `expected`: HA should restart the guest, as far as we know. A dead LRM only shows after half a minute.
 * - `handled`: HA is stopping, moving or recovering the guest, or has failed to restart it. Other events cover those.
 */
export type HaRestart = 'none' | 'expected' | 'handled'

interface HaFacts {
  /** The guest's HA state in the guest list, which lags behind the manager's status in `service`. */
  haState: string | undefined
  service: ServiceState | undefined
  /** Returns `undefined` if this poll couldn't read the HA status. */
  readVerdict(): HaVerdict | undefined
  /** The guest was still running at this time, on the watcher's `watchedMs` clock. */
  ranAtMs: number
}

export const isManagedByHa = ({ haState, service }: Pick<HaFacts, 'haState' | 'service'>): boolean =>
  [haState, service?.state].some((state) => state !== undefined && state !== 'ignored')

export function judgeHaRestart(sid: string, { haState, service, readVerdict, ranAtMs }: HaFacts): HaRestart {
  if (!isManagedByHa({ haState, service })) return 'none'

  // HA leaves a guest running if it fails to stop it, so the error can be older than the stop.
  if (service?.state === 'error') return service.since < ranAtMs ? 'none' : 'handled'

  const verdict = readVerdict()
  if (!verdict) return 'expected'
  if (protectionOf(verdict, sid).verdict === 'unprotected') return 'none'
  return service?.state === 'started' ? 'expected' : 'handled'
}
