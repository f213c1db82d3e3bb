/** Stores users' personal settings in Redis. Currently the only setting is the language. */
import { type Language, pickLanguage } from '../../core/language.ts'
import type { Access, Identity } from '../../core/roles.ts'
import type { Preferences } from '../../core/services.ts'
import type { Redis } from '../store/redis.ts'

/** If the configuration lists several chat accounts for one person, those accounts share their settings. */
export class RedisPreferences implements Preferences {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #access: Access

  constructor(redis: Redis, prefix: string, access: Access) {
    this.#redis = redis
    this.#prefix = prefix
    this.#access = access
  }

  #getHashField = (identity: Identity) => {
    const person = this.#access.person(identity)
    return person ? `person:${person.name}` : identity
  }

  async language(identity: Identity): Promise<Language | undefined> {
    // Fall back to the account's own setting, which may date from before the account was linked to a person.
    const [personLanguage, accountLanguage] = await this.#redis.hmget(
      `${this.#prefix}:languages`,
      this.#getHashField(identity),
      identity,
    )
    return pickLanguage(personLanguage ?? accountLanguage ?? undefined)
  }

  async setLanguage(identity: Identity, language: Language): Promise<void> {
    await this.#redis.hset(`${this.#prefix}:languages`, this.#getHashField(identity), language)
  }
}
