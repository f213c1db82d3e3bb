/** Up to format 3 an outage was no incident, and had a pager alert of its own. An upgrade must not leave that open for ever. */
import { type PagerEvent, PagerRefused } from '../../incidents/oncall/pagerduty.ts'
import { hasEnded } from './outage.ts'
import type { UpsStore } from './ups-store.ts'

interface Parts {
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
export async function resolveFormerPagerAlert({ cluster, store, send, onRefused }: Parts): Promise<void> {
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
