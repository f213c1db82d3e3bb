import type { AuditEntry } from '../core/audit.ts'
import { type Decision, jobIdOf, type PendingOrder, type PendingOrders } from '../core/order.ts'
import type { Redis } from './redis.ts'
import type { Seal } from './seal.ts'

const keepForSeconds = 7 * 24 * 3600

/** KEYS entry; ARGV version next seconds. The version is also stored outside of the sealed entry, for Redis to compare. */
const saveScript = `
local version = redis.call('HGET', KEYS[1], 'version') or '0'
if version ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'version', ARGV[2], 'sealed', ARGV[3])
redis.call('EXPIRE', KEYS[1], ARGV[4])
return 1`

/** KEYS entry decision; ARGV version decision seconds. */
const removeScript = `
if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then return 0 end
if ARGV[2] ~= '' then redis.call('SET', KEYS[2], ARGV[2], 'EX', ARGV[3]) end
return redis.call('DEL', KEYS[1])`

const orderId = (job: string) => `order-${job}`

/** If this entry says that an order was rejected or cancelled: the id under which hosts remember that. */
export const droppedOrderOf = ({ kind, job }: Pick<AuditEntry, 'kind' | 'job'>): string | undefined =>
  (kind === 'rejected' || kind === 'dropped') && job !== undefined ? orderId(job) : undefined

/** Orders that wait for a click, in Redis, signed. */
export class RedisPendingOrders implements PendingOrders {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #seal: Seal
  readonly #hasEnded: (id: string) => Promise<boolean>

  /** @param hasEnded from outside Redis; without it, anyone who can write to Redis can put a rejected order back */
  constructor(redis: Redis, prefix: string, seal: Seal, hasEnded = async (_id: string) => false) {
    this.#hasEnded = hasEnded
    this.#redis = redis
    this.#prefix = prefix
    this.#seal = seal
  }

  #key = (card: string) => `${this.#prefix}:pending:${card}`
  #decisionKey = (card: string) => `${this.#prefix}:decision:${card}`

  async find(card: string): Promise<PendingOrder | undefined> {
    const sealed = await this.#redis.hget(this.#key(card), 'sealed')
    const pending = this.#seal.unwrap<PendingOrder>('pending', card, sealed)
    // An order of a version that did not store its time would match every task.
    if (pending?.order.askedAt === undefined) return undefined
    return (await this.#hasEnded(orderId(jobIdOf(pending.order)))) ? undefined : pending
  }

  async save(pending: PendingOrder): Promise<boolean> {
    const { version, order } = pending
    const sealed = this.#seal.wrap('pending', order.card, pending)
    const values = [version - 1, version, sealed, keepForSeconds]
    return (await this.#redis.eval(saveScript, 1, this.#key(order.card), ...values)) === 1
  }

  async remove({ version, order: { card } }: PendingOrder, decision?: Decision): Promise<boolean> {
    const sealed = decision === undefined ? '' : this.#seal.wrap('decision', card, decision)
    const keys = [this.#key(card), this.#decisionKey(card)]
    return (await this.#redis.eval(removeScript, 2, ...keys, version, sealed, keepForSeconds)) === 1
  }

  async decisionOf(card: string): Promise<Decision | undefined> {
    return this.#seal.unwrap<Decision>('decision', card, await this.#redis.get(this.#decisionKey(card)))
  }
}
