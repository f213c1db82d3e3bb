/**
 * Tells the channels once that a background loop fails or hangs, and edits that card when the loop works again.
 *
 * Every bot and worker does this for the loops of all, so that none has to report its own silence. They share the card's
 * id in Redis, so a restart or a second process posts no second card.
 */
import { CardStage } from '../../../core/cards/outbox.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import { formatLoopId, isCritical, type LoopId, listLoopIds } from '../../../engine/loops/list.ts'
import { type BrokenLoop, listBrokenLoops, type ProcessReport } from '../../../engine/loops/process-reports.ts'
import { describeBrokenLoop, describeRecoveredLoop } from '../../../features/doctor/loop-texts.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'
import type { Runtime } from '../../runtime.ts'

const texts = defineTexts({
  en: {
    critical: 'Failures may not be announced. {advice} Meanwhile, check the cluster yourself: `{status}`',
    ups: 'In a power cut, Quorum may neither alert you nor shut the cluster down. {advice}',
  },
  es: {
    critical: 'Puede que las fallas no se anuncien. {advice} Mientras tanto, revisa tú el clúster: `{status}`',
    ups: 'En un corte de luz, puede que Quorum no te avise ni apague el clúster. {advice}',
  },
})

export class LoopCards {
  readonly #runtime: Runtime
  readonly #postsOf: (cluster: string) => IncidentChannel[]
  readonly #clusters: string[]
  /** The ids of the cards that this process has posted. */
  readonly #posted = new Set<string>()

  constructor(runtime: Runtime, postsOf: (cluster: string) => IncidentChannel[]) {
    this.#runtime = runtime
    this.#postsOf = postsOf
    this.#clusters = runtime.config.clusters.map(({ name }) => name)
  }

  #cardIdKey = (loop: LoopId): string => `${this.#runtime.prefix}:loop-card:${formatLoopId(loop)}`

  async update(areReportsComplete: () => boolean): Promise<void> {
    const { queueRedis: redis, processReports } = this.#runtime
    const loops = listLoopIds(this.#clusters)

    // In this order, a report from before a failure cannot end the card that another process has just posted.
    const cardIds = await redis.mget(loops.map(this.#cardIdKey))
    const reports = await processReports.list()

    for (const loop of listBrokenLoops(reports)) await this.#announceFailure(loop)
    if (!areReportsComplete()) return

    for (const [i, loop] of loops.entries()) {
      const cardId = cardIds[i]
      if (cardId && worksEverywhere(loop, reports)) await this.#announceRecovery(loop, cardId)
    }
  }

  async #announceFailure(loop: BrokenLoop): Promise<void> {
    const { queueRedis: redis } = this.#runtime
    await redis.set(this.#cardIdKey(loop), loop.failureId, 'NX')
    const cardId = await redis.get(this.#cardIdKey(loop))
    if (cardId === null || this.#posted.has(cardId)) return

    await this.#post(loop, cardId, CardStage.running, (language) => buildFailureCard(loop, language))
    this.#posted.add(cardId)
  }

  async #announceRecovery(loop: LoopId, cardId: string): Promise<void> {
    await this.#post(loop, cardId, CardStage.final, (language) => ({
      title: describeRecoveredLoop(loop, language),
      state: 'ok',
    }))
    await this.#runtime.queueRedis.del(this.#cardIdKey(loop))
  }

  async #post(loop: LoopId, cardId: string, order: number, messageIn: (language: Language) => Message): Promise<void> {
    const clusters = this.#clusters.filter((name) => name === (loop.cluster ?? name))
    for (const { target, renderContext } of clusters.flatMap(this.#postsOf)) {
      const { language } = renderContext
      await this.#runtime.outbox.put({ key: `loop-${cardId}-${target}`, target, order, message: messageIn(language) })
    }
  }
}

/** Errors also stop when their process dies, so only a round that has succeeded proves a recovery. */
function worksEverywhere(loop: LoopId, reports: readonly ProcessReport[]): boolean {
  const running = reports.flatMap(({ loops }) => loops).filter((other) => formatLoopId(other) === formatLoopId(loop))
  return running.length > 0 && running.every(({ state }) => state === 'working')
}

function buildFailureCard(loop: BrokenLoop, language: Language): Message {
  const { title, advice } = describeBrokenLoop(loop, language)
  if (!isCritical(loop)) return { title, state: 'warning', text: advice }
  if (loop.name === 'ups') return { title, state: 'warning', text: interpolate(texts[language].ups, { advice }) }

  const status = loop.cluster === undefined ? 'status' : `status cluster:${loop.cluster}`
  return { title, state: 'warning', text: interpolate(texts[language].critical, { advice, status }) }
}
