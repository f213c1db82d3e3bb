import type { AuditEntry } from '../../../src/core/audit.ts'
import type { Outbox } from '../../../src/core/cards/outbox.ts'
import type { Access } from '../../../src/core/roles.ts'
import { CardStore } from '../../../src/engine/messaging/outbox.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import type { IncidentChannel } from '../../../src/features/incidents/cards/post-incident.ts'
import { IncidentService } from '../../../src/features/incidents/incident-service.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import type { TestRedis } from '../../fixtures/test-redis.ts'

/** One installation, with as many processes as a test wants. Its clock moves only when the test lets it. */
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

  /** What one process has, with its own connection to Redis. */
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
    const start = `${this.keyspace.prefix}:card:`
    return (await this.keyspace.redis.keys(`${start}*`)).map((key) => key.slice(start.length)).sort()
  }
}

/** The connection of a process that is killed at its command number `at`, before or after Redis has executed it. */
export function killedRedis(redis: Redis, at: number, when: 'before' | 'after' = 'after'): Redis {
  let count = 0
  return new Proxy(redis, {
    get(target, name) {
      const value = Reflect.get(target, name, target) as unknown
      if (typeof value !== 'function' || !/^[a-z]+$/.test(String(name)) || name === 'on') return value
      return (...given: unknown[]) => {
        const number = ++count
        if (number > at || (number === at && when === 'before')) throw new Error('killed')
        const result: unknown = (value as (...all: unknown[]) => unknown).apply(target, given)
        if (number < at || !(result instanceof Promise)) return result
        return result.then(() => Promise.reject(new Error('killed')))
      }
    },
  })
}
