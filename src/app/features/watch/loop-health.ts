/**
 * Notices when the workers no longer watch a cluster or update its incidents, and tells its channels.
 *
 * A dead worker raises no alert, which looks the same as a healthy cluster. So the bot checks two signs in Redis: the
 * time of the last poll, which must keep changing, and a count of recent errors for each loop. One card announces the
 * failure, and the same card is edited when the loop works again.
 */
import { randomUUID } from 'node:crypto'
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'

/** The two loops of a worker without which no failure is announced. */
export type Loop = 'watcher' | 'incidents'
const loops: readonly Loop[] = ['watcher', 'incidents']

const texts = defineTexts({
  en: {
    watcher: { failing: 'Quorum is not watching {cluster}', working: 'Quorum is watching {cluster} again' },
    incidents: {
      failing: 'Quorum cannot update the incidents of {cluster}',
      working: 'Quorum updates the incidents of {cluster} again',
    },
    advice:
      'Failures may not be announced. Check that a worker runs, and read its log. Meanwhile, check the cluster yourself: `status cluster:{cluster}`',
  },
  es: {
    watcher: { failing: 'Quorum no está vigilando {cluster}', working: 'Quorum vuelve a vigilar {cluster}' },
    incidents: {
      failing: 'Quorum no puede actualizar los incidentes de {cluster}',
      working: 'Quorum vuelve a actualizar los incidentes de {cluster}',
    },
    advice:
      'Puede que las fallas no se anuncien. Revisa que haya un worker en ejecución y lee su log. Mientras tanto, revisa tú el clúster: `status cluster:{cluster}`',
  },
})

interface WatchedCluster {
  redis: Redis
  prefix: string
  cluster: string
  pollMs: number
}

/** One error can be a reconnect, which the next round makes up for. */
const errorsUntilFailing = 3
/** This is longer than a restart or the takeover by another worker. */
const minSilenceMs = 45_000
const minErrorCountLifetimeMs = 10_000

const errorsKey = ({ prefix, cluster }: WatchedCluster, loop: Loop): string =>
  `${prefix}:loop-errors:${loop}:${cluster}`

/** A worker calls this for each round that throws. The count expires once a few rounds have passed without an error. */
export async function countLoopError(watched: WatchedCluster, loop: Loop): Promise<void> {
  const key = errorsKey(watched, loop)
  const keepMs = Math.max(minErrorCountLifetimeMs, 3 * watched.pollMs)

  // If Redis refuses this too, the bot still notices that no poll is stored.
  await watched.redis
    .multi()
    .incr(key)
    .pexpire(key, keepMs)
    .exec()
    .catch(() => {})
}

interface MonitorOptions extends WatchedCluster {
  outbox: Outbox
  posts: readonly IncidentChannel[]
  checkIntervalMs: number
  /** Reads when a worker last polled this cluster, if one ever has. */
  lastPolledAt(): Promise<number | undefined>
}

/** Runs in the bot, which can still speak when every worker is dead. It tells the channels when a loop fails and recovers. */
export class LoopMonitor {
  /** The result of the last check. */
  failing: readonly Loop[] = []
  readonly #options: MonitorOptions
  #polledAt: number | undefined
  /** Counted in checks, so that neither the clock of another host nor an outage of Redis looks like silence. */
  #silentChecks = 0

  constructor(options: MonitorOptions) {
    this.#options = options
  }

  async check(): Promise<void> {
    const polledAt = await this.#options.lastPolledAt()
    const hasPolledAgain = this.#polledAt !== undefined && polledAt !== this.#polledAt
    const isUnchanged = polledAt !== undefined && polledAt === this.#polledAt
    this.#silentChecks = isUnchanged ? this.#silentChecks + 1 : 0
    this.#polledAt = polledAt

    this.failing = await this.#findFailingLoops()

    for (const loop of loops) {
      if (this.failing.includes(loop)) await this.#announceFailure(loop)
      // Errors also stop when the worker dies, so only a new poll proves a recovery.
      else if (hasPolledAgain) await this.#announceRecovery(loop)
    }
  }

  async #findFailingLoops(): Promise<Loop[]> {
    const { redis, checkIntervalMs, pollMs } = this.#options
    const isSilent = this.#silentChecks * checkIntervalMs > Math.max(minSilenceMs, 5 * pollMs)
    const errorCounts = await redis.mget(loops.map((loop) => errorsKey(this.#options, loop)))

    return loops.filter((loop, i) => Number(errorCounts[i]) >= errorsUntilFailing || (loop === 'watcher' && isSilent))
  }

  /** Holds the id of the card about the present failure, which all bots share. */
  #cardIdKey(loop: Loop): string {
    return `${this.#options.prefix}:loop-card:${loop}:${this.#options.cluster}`
  }

  async #announceFailure(loop: Loop): Promise<void> {
    const { redis, cluster } = this.#options
    await redis.set(this.#cardIdKey(loop), randomUUID(), 'NX')
    await this.#post(loop, CardStage.running, (texts) => ({
      title: interpolate(texts[loop].failing, { cluster }),
      state: 'warning',
      text: interpolate(texts.advice, { cluster }),
    }))
  }

  async #announceRecovery(loop: Loop): Promise<void> {
    const { redis, cluster } = this.#options
    if (!(await redis.exists(this.#cardIdKey(loop)))) return

    await this.#post(loop, CardStage.final, (texts) => ({
      title: interpolate(texts[loop].working, { cluster }),
      state: 'ok',
    }))
    await redis.del(this.#cardIdKey(loop))
  }

  async #post(loop: Loop, order: number, messageIn: (strings: typeof texts.en) => Message): Promise<void> {
    const { redis, outbox, posts } = this.#options
    const cardId = await redis.get(this.#cardIdKey(loop))
    if (cardId === null) return

    for (const { target, renderContext } of posts) {
      await outbox.put({
        key: `loop-${cardId}-${target}`,
        target,
        order,
        message: messageIn(texts[renderContext.language]),
      })
    }
  }
}
