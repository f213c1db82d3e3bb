import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'

/** Three reports may be lost before the last one expires. */
const keepSeconds = 20 * 60
export const reportIntervalMs = 5 * 60_000

const purpose = 'rights'

/** The token or password that a report is about. */
export type Holder = 'act' | 'access' | 'root'

/**
 * Reports of the worker processes about the rights of their tokens, for `quorum doctor`, which does not have these tokens.
 * Signed, so that nobody else can make the doctor say that all is well.
 */
export class RightsBoard {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #recordCrypto: RecordCrypto

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#redis = redis
    this.#prefix = prefix
    this.#recordCrypto = recordCrypto
  }

  async post(cluster: string, holder: Holder, report: unknown): Promise<void> {
    const key = this.#key(cluster, holder)
    await this.#redis.set(key, this.#recordCrypto.wrap(purpose, key, report), 'EX', keepSeconds)
  }

  /** Undefined when there is no recent report that this installation has signed. */
  async read<T>(cluster: string, holder: Holder): Promise<T | undefined> {
    const key = this.#key(cluster, holder)
    return this.#recordCrypto.unwrap<T>(purpose, key, await this.#redis.get(key))
  }

  #key(cluster: string, holder: string): string {
    return `${this.#prefix}:rights:${holder}:${cluster}`
  }
}
