/** Helpers for testing that incidents stay consistent when several processes share one Redis and some of them crash. */
import type { AuditEntry } from '../../../src/core/audit.ts'
import type { Outbox } from '../../../src/core/cards/outbox.ts'
import type { Access } from '../../../src/core/roles.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import type { IncidentChannel } from '../../../src/features/incidents/cards/post-incident.ts'
import { IncidentService } from '../../../src/features/incidents/incident-service.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import type { TestRedis } from '../../fixtures/test-redis.ts'

/** One Quorum installation with any number of simulated processes. Its clock only moves when a test changes `now`. */
export class Installation {
  readonly keyspace: ReturnType<TestRedis['newKeyspace']>
  readonly cards: CardStore
  readonly audited: AuditEntry[] = []
  now: number
  readonly #access: Access
  readonly #posts: readonly IncidentChannel[]

  constructor(testRedis: TestRedis, access: Access, posts: readonly IncidentChannel[], now: number) {
    this.keyspace = testRedis.newKeyspace()
    this.cards = new CardStore(this.keyspace.redis, this.keyspace.prefix, this.keyspace.recordCrypto)
    this.now = now
    this.#access = access
    this.#posts = posts
  }

  /** Returns the stores and services of one process. Pass `redis` to give the process its own connection. */
  openProcess(redis = this.keyspace.redis) {
    const { prefix, recordCrypto } = this.keyspace
    const now = () => this.now
    const store = new IncidentStore(redis, prefix, recordCrypto, now)
    const cards = new CardStore(redis, prefix, recordCrypto)
    const outbox: Outbox = { put: async (card) => (await cards.put(card)) !== 'outdated' }
    const audit = async (entry: AuditEntry) => void this.audited.push(entry)
    const posts = () => this.#posts
    const samePerson = (a: string, b: string) => this.#access.samePerson(a, b)
    const incidents = new IncidentService({ store, outbox, posts, audit, samePerson, now })
    const log = { error: () => {} }
    return { redis, prefix, recordCrypto, store, cards, outbox, audit, posts, incidents, now, log }
  }

  async cardKeys(): Promise<string[]> {
    const keyPrefix = `${this.keyspace.prefix}:card:`
    return (await this.keyspace.redis.keys(`${keyPrefix}*`)).map((key) => key.slice(keyPrefix.length)).sort()
  }
}

/**
 * Wraps a Redis connection to simulate a process that is killed at its `at`-th command (counting from 1), either before
 * or after Redis executes it. That command and all later ones fail with the error `killed`.
 */
export function killedRedis(redis: Redis, at: number, when: 'before' | 'after' = 'after'): Redis {
  let count = 0
  return new Proxy(redis, {
    get(target, name) {
      const value = Reflect.get(target, name, target) as unknown
      // Only intercept Redis commands, which we recognize by their all-lowercase names.
      if (typeof value !== 'function' || !/^[a-z]+$/.test(String(name)) || name === 'on') return value
      return (...args: unknown[]) => {
        const commandNumber = ++count
        if (commandNumber > at || (commandNumber === at && when === 'before')) throw new Error('killed')
        const result: unknown = (value as (...all: unknown[]) => unknown).apply(target, args)
        if (commandNumber < at || !(result instanceof Promise)) return result
        return result.then(() => Promise.reject(new Error('killed')))
      }
    },
  })
}
