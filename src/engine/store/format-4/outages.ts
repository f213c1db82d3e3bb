/**
 * Converts the stored state of each UPS, for an upgrade during a power cut.
 *
 * Up to format 3, an outage had its own cards and its own pager alert. Today it is an incident, which posts and alerts
 * by itself, so nothing would ever update those cards or resolve that alert. We queue both here.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import type { Language } from '../../../core/language.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { openQueue } from '../queues.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

interface StoredUps {
  outage?: StoredOutage
  endedOutage?: StoredOutage
  pagerAlert?: { outageBeganAtMs: number }
}

interface StoredOutage {
  beganAtMs: number
  readAtMs: number
  polledAtMs?: number
}

const closingTitles: Record<Language, (cluster: string) => string> = {
  en: (cluster) => `The power failure of ${cluster} continues on the card of its incident`,
  es: (cluster) => `El corte de energía de ${cluster} sigue en la tarjeta de su incidente`,
}

export async function* findOutages(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto } = context
  const key = `${prefix}:ups`
  if ((await redis.type(key)) !== 'hash') return

  for (const [cluster, sealed] of Object.entries(await redis.hgetall(key))) {
    const ups = recordCrypto.verify('ups', cluster, sealed) as StoredUps | undefined
    if (!ups) continue
    if (ups.outage) yield* findOutageCards(cluster, ups.outage, context)

    const lacksPollTime = [ups.outage, ups.endedOutage].some((outage) => outage && outage.polledAtMs === undefined)
    if (!ups.pagerAlert && !lacksPollTime) continue

    const apply = async (): Promise<void> => {
      const { pagerAlert, ...converted } = ups
      if (pagerAlert) await queuePagerResolve(cluster, pagerAlert.outageBeganAtMs, context)

      // The last poll that got an answer is the last one that we know of.
      for (const outage of [converted.outage, converted.endedOutage]) {
        if (outage) outage.polledAtMs ??= outage.readAtMs
      }
      const set = { [cluster]: recordCrypto.wrap('ups', cluster, converted) }
      await rewriteHash(redis, key, { onlyIf: [cluster, sealed], set })
    }
    yield { kind: 'ups', id: cluster, apply }
  }
}

/** Finds the outage's own card in each channel, which would otherwise show the same stage forever. */
async function* findOutageCards(
  cluster: string,
  { beganAtMs }: StoredOutage,
  { redis, prefix, recordCrypto }: StoreContext,
): AsyncGenerator<Conversion> {
  for await (const { key } of scanKeys(redis, `${prefix}:card:ups-${beganAtMs}-`, 'hash')) {
    const id = key.slice(`${prefix}:card:`.length)
    const [sealed, version] = await redis.hmget(key, 'sealed', 'version')
    const card = recordCrypto.verify('card', id, sealed ?? '') as Omit<Card, 'key' | 'stage'> | undefined
    // The outage's notices, such as `ups-START-countdown-HASH`, stay as they are.
    if (!card || id !== `ups-${beganAtMs}-${recordCrypto.name([cluster, card.target])}`) continue

    const title = closingTitles[card.language ?? 'en'](cluster)
    if (Object.values(closingTitles).some((write) => write(cluster) === card.message.title)) continue

    const apply = async (): Promise<void> => {
      // Put the card into its lane of the outbox first, so that a crash can't leave it closed but unsent.
      const lane = `${card.target}|${id}`
      await redis.zadd(`${prefix}:lane:${lane}`, 'NX', await redis.incr(`${prefix}:lane-counter`), id)
      await redis.sadd(`${prefix}:lanes:${card.target.split(':')[0]}`, lane)

      const closed = recordCrypto.wrap('card', id, { ...card, message: { title, state: 'info' } })
      const set = { sealed: closed, version: String(Number(version) + 1) }
      await rewriteHash(redis, key, { onlyIf: ['sealed', sealed ?? ''], set })
    }
    yield { kind: 'card', id, apply }
  }
}

/** Queues the event for `PagerSync`, which retries it because the pager is often unreachable during a power cut. */
async function queuePagerResolve(cluster: string, beganAtMs: number, context: StoreContext): Promise<void> {
  const dedupKey = `quorum-ups-${cluster}-${beganAtMs}`
  const event = context.recordCrypto.wrap('pager event', '', {
    action: 'resolve',
    dedupKey,
    summary: '',
    timestamp: new Date(beganAtMs).toISOString(),
    source: cluster,
    severity: 'critical',
    class: 'ups.on-battery',
  })

  const retries = { attempts: 100_000, backoff: { type: 'pager' }, removeOnComplete: true, removeOnFail: true }
  const queue = openQueue('pager', context, retries)
  try {
    await queue.add('pager', { event }, { deduplication: { id: dedupKey } })
  } finally {
    await queue.close()
  }
}
