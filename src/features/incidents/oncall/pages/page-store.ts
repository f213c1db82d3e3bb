/**
 * Stores pages in Redis, and rate-limits them. A page is an urgent notification that one user sends to another with the
 * `page` command.
 *
 * Each page is a hash with one signed field per fact: the request, each delivery result, the acknowledgement, the
 * outcome and the role request that it carries.
 * Fields are never overwritten, so processes can't conflict and the first acknowledgement wins.
 *
 * A request whose ID is already stored is accepted again without counting against the limit, so it is safe to repeat
 * after a crash.
 */
import type { Keyspace } from '../../../../engine/store/record-crypto.ts'
import type { TrackRecord } from '../../../../engine/store/record-monitor.ts'
import type { Notification } from '../../incidents.ts'
import { type Alerted, addAlerted } from '../alerted.ts'
import { keepPagesSeconds } from '../page-cards.ts'
import {
  countFacts,
  isRecent,
  type PageAck,
  type PageAdmission,
  type PageOutcome,
  type PageRequest,
  type PageState,
  pageLimit,
} from './pages.ts'

const limitWindowMs = pageLimit.withinMinutes * 60_000
/** An identical page within this time is treated as an accidental duplicate. */
const repeatWindowMs = 60_000

/**
 * Checks the limits and stores the request atomically, so that two bot processes can't both use the last free slot.
 *
 * KEYS:
 * 1. the page's hash
 * 2. the sorted set of the pages that workers follow
 * 3. the sorted set of the recipient's recent pages, for the rate limit
 * 4. a short-lived marker for pages with the same content
 *
 * ARGV: id, sealed, atMs, limitWindowMs, limitCount, repeatWindowMs, keepSeconds
 */
const admitScript = `
if redis.call('EXISTS', KEYS[1]) == 1 then return {'admitted'} end
if redis.call('EXISTS', KEYS[4]) == 1 then return {'repeated'} end
redis.call('ZREMRANGEBYSCORE', KEYS[3], '-inf', ARGV[3] - ARGV[4])
if redis.call('ZCARD', KEYS[3]) >= tonumber(ARGV[5]) then
  return {'limited', redis.call('ZRANGE', KEYS[3], 0, 0, 'WITHSCORES')[2]}
end
redis.call('HSET', KEYS[1], 'request', ARGV[2])
redis.call('EXPIRE', KEYS[1], ARGV[7])
redis.call('ZADD', KEYS[2], ARGV[3], ARGV[1])
redis.call('ZADD', KEYS[3], ARGV[3], ARGV[1])
redis.call('PEXPIRE', KEYS[3], ARGV[4])
redis.call('SET', KEYS[4], ARGV[1], 'PX', ARGV[6])
return {'admitted'}`

export class PageStore {
  readonly #options: Keyspace
  readonly #trackRecord: TrackRecord

  constructor(options: Keyspace) {
    this.#options = options
    // Register pages with the monitor that detects lost records in Redis.
    this.#trackRecord = options.recordCrypto.monitor.register('page', async (id) => {
      const page = await this.#read(id)
      return page && { revision: countFacts(page) }
    })
  }

  /** Stores a new page, unless it is a duplicate or the recipient has been paged too often. */
  async admit(request: PageRequest): Promise<PageAdmission> {
    const { redis, recordCrypto } = this.#options
    const { id, person, atMs } = request
    const keys = [
      this.#key(`facts:${id}`),
      this.#key('recent'),
      // `recordCrypto.name` returns a keyed hash, so the keys don't reveal the recipient or the text.
      this.#key(`times:${recordCrypto.name(person)}`),
      this.#repeatKey(request),
    ]
    const sealed = recordCrypto.wrap('page-request', id, request)
    const values = [id, sealed, atMs, limitWindowMs, pageLimit.count, repeatWindowMs, keepPagesSeconds]

    const reply = await redis.eval(admitScript, keys.length, ...keys, ...values)
    const [kind, oldestAtMs] = reply as [PageAdmission['kind'], string?]
    return kind === 'limited' ? { kind, waitMs: Number(oldestAtMs) + limitWindowMs - atMs } : { kind }
  }

  async get(id: string): Promise<PageState | undefined> {
    const page = await this.#read(id)
    // Only monitor recent pages. An old one could expire while it is monitored, and would be reported as lost.
    if (page && isRecent(page, Date.now())) this.#trackRecord(id, { revision: countFacts(page) })
    return page
  }

  async #read(id: string): Promise<PageState | undefined> {
    const { redis, recordCrypto } = this.#options
    const {
      request: sealedRequest,
      ack: sealedAck,
      outcome: sealedOutcome,
      'role-request': sealedRoleRequest,
      ...sealedNotifications
    } = await redis.hgetall(this.#key(`facts:${id}`))
    const request = recordCrypto.unwrap<PageRequest>('page-request', id, sealedRequest)
    if (!request) return undefined

    const notifications = Object.values(sealedNotifications).flatMap(
      (sealed) => recordCrypto.unwrap<Notification>('page-notification', id, sealed) ?? [],
    )
    const ack = recordCrypto.unwrap<PageAck>('page-ack', id, sealedAck)
    const outcome = recordCrypto.unwrap<{ outcome: PageOutcome }>('page-outcome', id, sealedOutcome)?.outcome
    const roleRequest = recordCrypto.unwrap<string>('page-role-request', id, sealedRoleRequest)
    return { request, notifications, ack, outcome, roleRequest }
  }

  /** Stores a delivery result under its `once` key, such as `person.delivered`, unless that key already has one. */
  async addNotification(id: string, notification: Notification): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.hsetnx(
      this.#key(`facts:${id}`),
      notification.once,
      recordCrypto.wrap('page-notification', id, notification),
    )
  }

  /** Records that a page about an incident went to these accounts or services, which are then told of its end. */
  async addAlerted({ id, person, incident }: PageRequest, ways: readonly Alerted['way'][]): Promise<void> {
    if (!incident) return
    for (const way of ways) await addAlerted(incident.id, { person, way, page: id }, this.#options)
  }

  async addAck(id: string, ack: PageAck): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.hsetnx(this.#key(`facts:${id}`), 'ack', recordCrypto.wrap('page-ack', id, ack))
  }

  /** Ends a page. Sending the same page again is then no accidental duplicate. */
  async addOutcome(request: PageRequest, outcome: PageOutcome): Promise<void> {
    const { redis, recordCrypto } = this.#options
    const sealed = recordCrypto.wrap('page-outcome', request.id, { outcome })
    const isAdded = await redis.hsetnx(this.#key(`facts:${request.id}`), 'outcome', sealed)
    if (isAdded && !request.isHandover) await redis.del(this.#repeatKey(request))
  }

  async addRoleRequest(id: string, card: string): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.hsetnx(this.#key(`facts:${id}`), 'role-request', recordCrypto.wrap('page-role-request', id, card))
  }

  /** Returns the IDs of the pages that workers follow, until `stopFollowing`. */
  listFollowed(): Promise<string[]> {
    return this.#options.redis.zrange(this.#key('recent'), '0', '-1')
  }

  async stopFollowing(id: string): Promise<void> {
    await this.#options.redis.zrem(this.#key('recent'), id)
  }

  #repeatKey({ by, person, text = '', incident, isHandover }: PageRequest): string {
    const content = [by, person, text, incident?.id ?? '']
    if (isHandover) content.push('handover')
    return this.#key(`same:${this.#options.recordCrypto.name(content)}`)
  }

  #key = (name: string) => `${this.#options.prefix}:oncall:page:${name}`
}
