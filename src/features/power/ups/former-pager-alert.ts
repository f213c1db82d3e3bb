/**
 * Resolves a pager alert that an older release of Quorum opened for a power cut.
 *
 * Up to version 3 of our data format in Redis, an outage wasn't an incident and had its own pager alert. If Quorum is
 * upgraded during an outage, nothing else would ever resolve that alert.
 */
import { type PagerEvent, PagerRefused } from '../../incidents/oncall/pagerduty.ts'
import { hasEnded } from './outage.ts'
import type { UpsStore } from './ups-store.ts'

interface Dependencies {
  cluster: string
  store: Pick<UpsStore, 'read' | 'update'>
  /** Sends an event to the pager. Created by `pagerClient`. */
  send(event: PagerEvent): Promise<void>
  onRefused(error: PagerRefused): void
}

/**
 * Resolves the stored alert, if there is one and its outage is over.
 * @throws PagerUnavailable if the pager can't be reached. The next call tries again.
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
    // The pager would reject a retry too, so treat the event as sent.
    if (error instanceof PagerRefused) onRefused(error)
    else throw error
  }
  await store.update(cluster, ({ pagerAlert: _resolved, ...state }) => state)
}
