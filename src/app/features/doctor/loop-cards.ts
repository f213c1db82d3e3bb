/**
 * Posts a warning in the chat when one of Quorum's background loops keeps failing or hangs, and edits that message (a
 * card) when the loop recovers.
 *
 * Every bot and worker does this for the loops of all processes, so that a stuck process doesn't have to report itself.
 * The card's ID is shared in Redis, so a restart or a second process doesn't post a duplicate.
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
  /** Returns the channels that receive a cluster's alerts. */
  readonly #channelsOf: (cluster: string) => IncidentChannel[]
  readonly #clusters: string[]
  /** The IDs of the failure cards that this process has already posted. */
  readonly #postedCardIds = new Set<string>()

  constructor(runtime: Runtime, channelsOf: (cluster: string) => IncidentChannel[]) {
    this.#runtime = runtime
    this.#channelsOf = channelsOf
    this.#clusters = runtime.config.clusters.map(({ name }) => name)
  }

  #cardIdKey = (loop: LoopId): string => `${this.#runtime.prefix}:loop-card:${formatLoopId(loop)}`

  /**
   * Announces new failures and recoveries. Recoveries are skipped unless `areReportsComplete()` returns true, because
   * the process with the broken loop may not have reported yet.
   */
  async update(areReportsComplete: () => boolean): Promise<void> {
    const { queueRedis: redis, processReports } = this.#runtime
    const loops = listLoopIds(this.#clusters)

    // Read the card IDs before the reports. Otherwise a report from before a failure could resolve the card that
    // another process has just posted.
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
    // The first process to notice the failure chooses the card ID, and the others reuse it.
    await redis.set(this.#cardIdKey(loop), loop.failureId, 'NX')
    const cardId = await redis.get(this.#cardIdKey(loop))
    if (cardId === null || this.#postedCardIds.has(cardId)) return

    await this.#post(loop, cardId, CardStage.running, (language) => buildFailureCard(loop, language))
    this.#postedCardIds.add(cardId)
  }

  async #announceRecovery(loop: LoopId, cardId: string): Promise<void> {
    await this.#post(loop, cardId, CardStage.final, (language) => ({
      title: describeRecoveredLoop(loop, language),
      state: 'ok',
    }))
    await this.#runtime.queueRedis.del(this.#cardIdKey(loop))
  }

  /** Posts or edits the card in each relevant channel. `stage` keeps an older version from replacing a newer one. */
  async #post(loop: LoopId, cardId: string, stage: number, messageIn: (language: Language) => Message): Promise<void> {
    // A loop that doesn't belong to a cluster is announced in the channels of all clusters.
    const clusters = this.#clusters.filter((name) => name === (loop.cluster ?? name))
    for (const { target, renderContext } of clusters.flatMap(this.#channelsOf)) {
      const { language } = renderContext
      const key = `loop-${cardId}-${target}`
      await this.#runtime.outbox.put({
        key,
        target,
        stage,
        audience: { cluster: loop.cluster },
        message: messageIn(language),
      })
    }
  }
}

/**
 * Returns whether the loop is working in every process that runs it, and at least one does. A lack of errors isn't
 * enough, because errors also stop when the process dies.
 */
function worksEverywhere(loop: LoopId, reports: readonly ProcessReport[]): boolean {
  const statuses = reports.flatMap(({ loops }) => loops).filter((other) => formatLoopId(other) === formatLoopId(loop))
  return statuses.length > 0 && statuses.every(({ state }) => state === 'working')
}

/** Builds the warning. For a critical loop, it also explains what Quorum may fail to do in the meantime. */
function buildFailureCard(loop: BrokenLoop, language: Language): Message {
  const { title, advice } = describeBrokenLoop(loop, language)
  if (!isCritical(loop)) return { title, state: 'warning', text: advice }
  if (loop.name === 'ups') return { title, state: 'warning', text: interpolate(texts[language].ups, { advice }) }

  const status = loop.cluster === undefined ? 'status' : `status cluster:${loop.cluster}`
  return { title, state: 'warning', text: interpolate(texts[language].critical, { advice, status }) }
}
