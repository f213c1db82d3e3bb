/**
 * Stores orders (the users' requests) in Redis while they wait for a form, a confirmation, an approval or other work.
 *
 * Each order is keyed by its chat card. Two users can click at the same time, so writes use optimistic locking: each
 * write specifies the version that it replaces, and only the first one succeeds.
 *
 * Entries are signed, but anyone with access to Redis could still delete one or restore an old copy. We therefore
 * register each saved version with the `RecordMonitor`, which detects such tampering. A regular removal leaves a signed
 * tombstone so that the monitor doesn't report it.
 */
import type { AuditEntry } from '../../core/audit.ts'
import type { CardReviews, Decision, PendingOrder, PendingOrders } from '../../core/cards/pending-order.ts'
import { jobIdOf } from '../../core/order.ts'
import { cardReviewsKey, openCardReviews } from '../messaging/card-reviews.ts'
import { KeyspaceStore } from '../store/keyspace-store.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import { monitorForMs, type RecordState, type TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'

const keepForSeconds = 7 * 24 * 3600

/**
 * Saves an entry if its stored version is the expected one, and returns 1 on success. The version, kind and requester
 * are also stored next to the signed (`sealed`) value so that Redis can compare them. KEYS: entry, tombstone, index,
 * reviews. ARGV: expectedVersion, newVersion, sealed, ttlSeconds, kind, requester, card, expiresAt.
 */
const saveScript = `
local version = redis.call('HGET', KEYS[1], 'version') or '0'
if version ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'version', ARGV[2], 'sealed', ARGV[3], 'kind', ARGV[5], 'requester', ARGV[6])
redis.call('ZADD', KEYS[3], ARGV[8], ARGV[7])
redis.call('ZADD', KEYS[4], math.ceil(ARGV[8]) + 1, ARGV[7])
redis.call('EXPIRE', KEYS[1], ARGV[4])
redis.call('DEL', KEYS[2])
return 1`

/**
 * Replaces an entry with a tombstone if its stored version is the expected one, and returns 1 on success. Also stores
 * the decision, unless that is an empty string. KEYS: entry, decision, tombstone, reviews. ARGV: version, decision,
 * decisionTtlSeconds, tombstone, tombstoneTtlMs, card.
 */
const removeScript = `
if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then return 0 end
if ARGV[2] ~= '' then redis.call('SET', KEYS[2], ARGV[2], 'EX', ARGV[3]) end
redis.call('SET', KEYS[3], ARGV[4], 'PX', ARGV[5])
redis.call('ZREM', KEYS[4], ARGV[6])
return redis.call('DEL', KEYS[1])`

/**
 * Returns `[card, sealed]` for each order whose `field` equals `value`. Along the way, it drops removed and expired
 * orders from the index. Orders of the kind `wait` stay listed even after they expire. KEYS: index. ARGV: entryPrefix,
 * field, value, now.
 */
const listScript = `
local found, index = {}, redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES')
for i = 1, #index, 2 do
  local kind, value, sealed = unpack(redis.pcall('HMGET', ARGV[1] .. index[i], 'kind', ARGV[2], 'sealed'))
  local isOpen = kind == 'wait' or (kind and tonumber(index[i + 1]) >= tonumber(ARGV[4]))
  if not isOpen then redis.call('ZREM', KEYS[1], index[i])
  elseif value == ARGV[3] then found[#found + 1] = {index[i], sealed} end
end
return found`

/** Reads an entry and its tombstone atomically. KEYS: entry, tombstone. */
const readScript = `return {redis.call('HGET', KEYS[1], 'sealed'), redis.call('GET', KEYS[2])}`

/**
 * Builds the ID under which the record monitor tracks one question, meaning one saved version of an order. The card and
 * version aren't enough, because a card can ask several times and start from version 1 each time.
 */
const questionId = ({ order, version, expiresAt }: PendingOrder) =>
  `${order.card} ${jobIdOf(order)} ${version} ${expiresAt}`

// The states of a question as the record monitor sees them. It reports a revision that goes down as a rollback.
const notYetAskedState: RecordState = { revision: 0 }
const openState: RecordState = { revision: 1 }
const closedState: RecordState = { revision: 2, mayBeDeleted: true }

const toEndedOrderId = (job: string) => `order-${job}`

/**
 * Returns the ID under which each host records that an order has ended, if the audit entry is about a rejected or
 * cancelled order. Returns `undefined` for other entries.
 */
export const droppedOrderOf = ({ kind, job }: Pick<AuditEntry, 'kind' | 'job'>): string | undefined =>
  (kind === 'rejected' || kind === 'dropped') && job !== undefined ? toEndedOrderId(job) : undefined

export class RedisPendingOrders extends KeyspaceStore implements PendingOrders {
  readonly reviews: CardReviews
  readonly #track: TrackRecord
  readonly #hasEnded: (id: string) => Promise<boolean>

  /**
   * @param hasEnded Checks a source outside Redis for whether an order has ended. Without it, anyone who can write to
   *   Redis could restore a rejected order.
   */
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, hasEnded = async (_id: string) => false) {
    super(redis, prefix, recordCrypto)
    this.reviews = openCardReviews(redis, prefix)
    this.#hasEnded = hasEnded
    this.#track = recordCrypto.monitor.register('pending-order', (id) => this.#readRevision(id))
  }

  #key = (card: string) => `${this.prefix}:pending:${card}`
  #indexKey = () => `${this.prefix}:pending-orders`
  #decisionKey = (card: string) => `${this.prefix}:decision:${card}`
  #tombstoneKey = (card: string) => `${this.#key(card)}:deleted`

  async find(card: string): Promise<PendingOrder | undefined> {
    const sealed = await this.redis.hget(this.#key(card), 'sealed')
    const pending = this.recordCrypto.unwrap<PendingOrder>('pending', card, sealed)
    if (!pending) return undefined

    // Ignore an order that is known to have been rejected or cancelled, in case someone has restored it in Redis.
    const hasEnded = await this.#hasEnded(toEndedOrderId(jobIdOf(pending.order)))
    return hasEnded ? undefined : pending
  }

  listOf(requester: string): Promise<PendingOrder[]> {
    return this.#list('requester', requester)
  }

  listWaiting(): Promise<PendingOrder[]> {
    return this.#list('kind', 'wait')
  }

  listAwaitingApproval(): Promise<PendingOrder[]> {
    return this.#list('kind', 'approve')
  }

  async #list(field: 'requester' | 'kind', value: string): Promise<PendingOrder[]> {
    const found = await this.redis.eval(listScript, 1, this.#indexKey(), this.#key(''), field, value, Date.now())
    return (found as [string, string][]).flatMap(
      ([card, sealed]) => this.recordCrypto.unwrap<PendingOrder>('pending', card, sealed) ?? [],
    )
  }

  async save(pending: PendingOrder): Promise<boolean> {
    const { version, order, kind, expiresAt } = pending
    const sealed = this.recordCrypto.wrap('pending', order.card, pending)

    const values = [version - 1, version, sealed, keepForSeconds, kind, order.requester, order.card, expiresAt]
    const keys = [this.#key(order.card), this.#tombstoneKey(order.card), this.#indexKey(), cardReviewsKey(this.prefix)]
    const isSaved = (await this.redis.eval(saveScript, keys.length, ...keys, ...values)) === 1
    if (isSaved) this.#track(questionId(pending), openState)
    return isSaved
  }

  async remove(pending: PendingOrder, decision?: Decision): Promise<boolean> {
    const { card } = pending.order
    const sealed = decision === undefined ? '' : this.recordCrypto.wrap('decision', card, decision)
    const tombstone = this.recordCrypto.wrap('tombstone', this.#tombstoneKey(card), true)

    const keys = [this.#key(card), this.#decisionKey(card), this.#tombstoneKey(card), cardReviewsKey(this.prefix)]
    const values = [pending.version, sealed, keepForSeconds, tombstone, monitorForMs, card]
    const isRemoved = (await this.redis.eval(removeScript, keys.length, ...keys, ...values)) === 1
    if (isRemoved) this.#track(questionId(pending), closedState)
    return isRemoved
  }

  /** Returns a question's state for the record monitor, or `undefined` if it is gone without a tombstone. */
  async #readRevision(id: string): Promise<RecordState | undefined> {
    const [card = '', job, version, expiresAt] = id.split(' ')
    const tombstoneKey = this.#tombstoneKey(card)
    const [sealed, tombstone] = (await this.redis.eval(readScript, 2, this.#key(card), tombstoneKey)) as unknown[]
    const pending = this.recordCrypto.unwrap<PendingOrder>('pending', card, sealed)

    if (!pending) return this.recordCrypto.unwrap('tombstone', tombstoneKey, tombstone) ? closedState : undefined
    if (questionId(pending) === id) return openState

    // The card now holds a different question. An older version of the same order means that the entry was rolled back.
    // Anything else means that our question was superseded.
    const isOlderVersion =
      jobIdOf(pending.order) === job && pending.version < Number(version) && pending.expiresAt <= Number(expiresAt)
    return isOlderVersion ? notYetAskedState : closedState
  }

  async decisionOf(card: string): Promise<Decision | undefined> {
    return this.recordCrypto.unwrap<Decision>('decision', card, await this.redis.get(this.#decisionKey(card)))
  }
}
