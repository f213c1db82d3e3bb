/**
 * Closes a pager alert that an older release of Quorum has opened for a power cut.
 *
 * Up to format 3 of the data in Redis, an outage was not an incident and had a pager alert of its own. If Quorum is
 * upgraded during an outage, nothing else would ever resolve that alert.
 */
import { type PagerEvent, PagerRefused } from '../../incidents/oncall/pagerduty.ts'
import { hasEnded } from './outage.ts'
import type { UpsStore } from './ups-store.ts'

interface Dependencies {
  cluster: string
  store: Pick<UpsStore, 'read' | 'update'>
  /** See `pagerClient`. */
  send(event: PagerEvent): Promise<void>
  onRefused(error: PagerRefused): void
}

/**
 * Resolves the alert once its outage is over.
 * @throws PagerUnavailable, after which the next call tries again
 */
export async function resolveFormerPagerAlert({ cluster, store, send, onRefused }: Dependencies): Promise<void> {
  const { outage, pagerAlert } = await store.read(cluster)
  if (!pagerAlert) return

  const beganAtMs = pagerAlert.outageBeganAtMs
  if (outage?.beganAtMs === beganAtMs && !hasEnded(outage)) return

  try {
    await send({
      action: 'resolve',
      dedupKey: `quorum-ups-${cluster}-${beganAtMs}`,
      summary: '',
      timestamp: new Date(beganAtMs).toISOString(),
      source: cluster,
      severity: 'critical',
      class: 'ups.on-battery',
    })
  } catch (error) {
    // Sending it again would change nothing, so it counts as sent.
    if (error instanceof PagerRefused) onRefused(error)
    else throw error
  }
  await store.update(cluster, ({ pagerAlert: _resolved, ...state }) => state)
}
