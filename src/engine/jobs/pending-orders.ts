/**
 * Stores orders (commands that a person has typed) while they wait for people or for other work.
 *
 * An order is stored under the key of its card. Two people can click at once, so each write names the version that it
 * replaces, and only the first succeeds.
 *
 * Entries are signed, but somebody with access to Redis could still delete one or put an old one back. So the record
 * monitor watches each open question, and a regular removal leaves a signed tombstone by which the monitor tells the
 * two apart.
 */
import type { AuditEntry } from '../../core/audit.ts'
import { type Decision, jobIdOf, type PendingOrder, type PendingOrders } from '../../core/order.ts'
import { KeyspaceStore } from '../store/keyspace-store.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import { monitorForMs, type RecordState, type TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'

const keepForSeconds = 7 * 24 * 3600

/**
 * The version, kind and requester are also stored outside of the sealed entry, for Redis to compare.
 * KEYS entry tombstone index; ARGV version next sealed seconds kind requester card expiresAt
 */
const saveScript = `
local version = redis.call('HGET', KEYS[1], 'version') or '0'
if version ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'version', ARGV[2], 'sealed', ARGV[3], 'kind', ARGV[5], 'requester', ARGV[6])
redis.call('ZADD', KEYS[3], ARGV[8], ARGV[7])
redis.call('EXPIRE', KEYS[1], ARGV[4])
redis.call('DEL', KEYS[2])
return 1`

/** KEYS entry decision tombstone; ARGV version decision seconds tombstone tombstoneMs. */
const removeScript = `
if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then return 0 end
if ARGV[2] ~= '' then redis.call('SET', KEYS[2], ARGV[2], 'EX', ARGV[3]) end
redis.call('SET', KEYS[3], ARGV[4], 'PX', ARGV[5])
return redis.call('DEL', KEYS[1])`

/**
 * Returns the card and the entry of each order whose field has a value. It also clears the index of removed orders and expired questions.
 * KEYS index; ARGV entryPrefix field value now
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

/** KEYS entry tombstone. */
const readScript = `return {redis.call('HGET', KEYS[1], 'sealed'), redis.call('GET', KEYS[2])}`

/** A card can ask several times, each time from version 1. So each question is monitored by itself. */
const questionId = ({ order, version, expiresAt }: PendingOrder) =>
  `${order.card} ${jobIdOf(order)} ${version} ${expiresAt}`

const notYetAskedState: RecordState = { revision: 0 }
const openState: RecordState = { revision: 1 }
const closedState: RecordState = { revision: 2, mayBeDeleted: true }

const orderId = (job: string) => `order-${job}`

/** For an audit entry about a rejected or cancelled order, returns the id under which hosts remember its end. */
export const droppedOrderOf = ({ kind, job }: Pick<AuditEntry, 'kind' | 'job'>): string | undefined =>
  (kind === 'rejected' || kind === 'dropped') && job !== undefined ? orderId(job) : undefined

export class RedisPendingOrders extends KeyspaceStore implements PendingOrders {
  readonly #track: TrackRecord
  readonly #hasEnded: (id: string) => Promise<boolean>

  /** @param hasEnded asks a source outside Redis; without it, anyone who can write to Redis can put a rejected order back */
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, hasEnded = async (_id: string) => false) {
    super(redis, prefix, recordCrypto)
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
    // Earlier versions of Quorum did not store the time of an order. Such an order would match every task.
    if (pending?.order.askedAt === undefined) return undefined

    const hasEnded = await this.#hasEnded(orderId(jobIdOf(pending.order)))
    return hasEnded ? undefined : pending
  }

  listOf(requester: string): Promise<PendingOrder[]> {
    return this.#list('requester', requester)
  }

  listWaiting(): Promise<PendingOrder[]> {
    return this.#list('kind', 'wait')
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
    const keys = [this.#key(order.card), this.#tombstoneKey(order.card), this.#indexKey()]
    const isSaved = (await this.redis.eval(saveScript, keys.length, ...keys, ...values)) === 1
    if (isSaved) this.#track(questionId(pending), openState)
    return isSaved
  }

  async remove(pending: PendingOrder, decision?: Decision): Promise<boolean> {
    const { card } = pending.order
    const sealed = decision === undefined ? '' : this.recordCrypto.wrap('decision', card, decision)
    const tombstone = this.recordCrypto.wrap('tombstone', this.#tombstoneKey(card), true)

    const keys = [this.#key(card), this.#decisionKey(card), this.#tombstoneKey(card)]
    const values = [pending.version, sealed, keepForSeconds, tombstone, monitorForMs]
    const isRemoved = (await this.redis.eval(removeScript, keys.length, ...keys, ...values)) === 1
    if (isRemoved) this.#track(questionId(pending), closedState)
    return isRemoved
  }

  async #readRevision(id: string): Promise<RecordState | undefined> {
    const [card = '', job, version, expiresAt] = id.split(' ')
    const tombstoneKey = this.#tombstoneKey(card)
    const [sealed, tombstone] = (await this.redis.eval(readScript, 2, this.#key(card), tombstoneKey)) as unknown[]
    const pending = this.recordCrypto.unwrap<PendingOrder>('pending', card, sealed)

    if (!pending) return this.recordCrypto.unwrap('tombstone', tombstoneKey, tombstone) ? closedState : undefined
    if (questionId(pending) === id) return openState

    const isEarlier =
      jobIdOf(pending.order) === job && pending.version < Number(version) && pending.expiresAt <= Number(expiresAt)
    return isEarlier ? notYetAskedState : closedState
  }

  async decisionOf(card: string): Promise<Decision | undefined> {
    return this.recordCrypto.unwrap<Decision>('decision', card, await this.redis.get(this.#decisionKey(card)))
  }
}
