/** Wakes the person on call for an outage, and keeps the external pager in agreement with it. */
import { fill, type Language } from '../../../core/language.ts'
import { type Identity, upsRule } from '../../../core/roles.ts'
import type { Oncall } from '../../incidents/oncall/oncall.ts'
import { type PagerEvent, PagerRefused } from '../../incidents/oncall/pagerduty.ts'
import { isReachable, type Pages } from '../../incidents/oncall/pages/pages.ts'
import { chainAt } from '../../incidents/oncall/rotation.ts'
import { describeBattery } from '../nut/texts.ts'
import { hasEnded, type Outage, type PageResult, type UpsState } from './outage.ts'
import { upsTexts } from './texts.ts'
import type { UpsStore } from './ups-store.ts'

interface PageParts {
  cluster: string
  oncall: Pick<Oncall, 'now' | 'plan' | 'swaps'>
  pages: Pick<Pages, 'reachOf' | 'send'>
  languageOf(person: string): Promise<Language>
  nameOf(identity: Identity): string
  hash(value: unknown): string
  now(): number
}

/** Stores the page, which the workers then deliver. The same outage twice is one page. */
export async function pageOncall(outage: Outage, parts: PageParts): Promise<PageResult> {
  const { cluster, oncall, pages, languageOf, nameOf, hash, now } = parts
  const [person] = chainAt(oncall.now(), oncall.plan, await oncall.swaps())
  if (person === undefined) return { state: 'nobody' }

  const personName = nameOf(person)
  const reach = pages.reachOf(person)
  if (!isReachable(reach)) return { state: 'unreachable', personName }

  const { kind } = await pages.send({
    ...reach,
    id: `ups-${hash([cluster, outage.beganAtMs])}`,
    by: upsRule.identity,
    byName: upsRule.name,
    person,
    personName,
    text: describeDanger(outage, cluster, await languageOf(person)),
    atMs: now(),
  })
  return { state: kind === 'limited' ? 'limited' : 'sent', personName }
}

function describeDanger({ countdown, status }: Outage, cluster: string, language: Language): string {
  const { text, silentText } = upsTexts[language].pages
  return fill(countdown ? text : silentText, { cluster, battery: describeBattery(status, language) })
}

interface PagerParts {
  cluster: string
  store: Pick<UpsStore, 'read' | 'update'>
  /** See `pagerClient`. */
  send(event: PagerEvent): Promise<void>
  onRefused(error: PagerRefused): void
}

/**
 * Triggers one alert for an outage in which people are paged, and resolves it at its end. An event may be sent twice, with the same
 * dedup key, which the pager ignores.
 * @throws PagerUnavailable, after which the next call tries again
 */
export async function syncPager(parts: PagerParts): Promise<void> {
  const { cluster, store } = parts
  const { outage, pagerAlert } = await store.read(cluster)
  const alarming = outage?.page && !hasEnded(outage) ? outage : undefined

  if (pagerAlert && pagerAlert.outageBeganAtMs !== alarming?.beganAtMs) {
    await sendEvent({ action: 'resolve', beganAtMs: pagerAlert.outageBeganAtMs, summary: '' }, parts)
    await store.update(cluster, ({ pagerAlert: _resolved, ...state }): UpsState => state)
    return
  }
  if (!alarming || pagerAlert?.isAccepted) return

  // The alert is stored first: if this process is killed after the pager has accepted it, it must still be resolved.
  const { beganAtMs } = alarming
  const remember = (alert: { isAccepted: boolean }) =>
    store.update(cluster, (state) => ({ ...state, pagerAlert: { ...alert, outageBeganAtMs: beganAtMs } }))
  if (!pagerAlert) await remember({ isAccepted: false })

  await sendEvent({ action: 'trigger', beganAtMs, summary: describeDanger(alarming, cluster, 'en') }, parts)
  await remember({ isAccepted: true })
}

async function sendEvent(
  { action, beganAtMs, summary }: Pick<PagerEvent, 'action' | 'summary'> & { beganAtMs: number },
  { cluster, send, onRefused }: PagerParts,
): Promise<void> {
  const dedupKey = `quorum-ups-${cluster}-${beganAtMs}`
  const timestamp = new Date(beganAtMs).toISOString()

  try {
    await send({ action, dedupKey, summary, timestamp, source: cluster, severity: 'critical', class: 'ups.on-battery' })
  } catch (error) {
    // Sending it again would change nothing, so it counts as sent.
    if (error instanceof PagerRefused) onRefused(error)
    else throw error
  }
}
