/**
 * Keeps the real URL for each stand-in (see core/values/hidden-urls.ts) in Redis, encrypted.
 *
 * The encryption is bound to the whole stand-in. So nobody can put the end of a stand-in after another host, and have
 * a card show one address while the job uses a different one.
 */
import { UserError } from '../../core/errors.ts'
import { type HiddenUrls, separateSecrets, standInPattern } from '../../core/values/hidden-urls.ts'
import { KeyspaceStore } from './keyspace-store.ts'

const encryptionPurpose = 'url'

const daySeconds = 24 * 3600
/** How long a URL is kept if no command uses it. This outlasts the cards whose buttons may contain its stand-in. */
const unusedSeconds = 15 * daySeconds
/** How long a URL is kept after a command has used it. A job can be scheduled a year ahead, and retried after that. */
const usedSeconds = 400 * daySeconds

interface Commands {
  set(key: string, value: string, unit: 'EX', seconds: number, condition: 'NX'): Promise<unknown>
  getex(key: string, unit: 'EX', seconds: number): Promise<string | null>
}

export class UrlStore extends KeyspaceStore<Commands> implements HiddenUrls {
  #key = (standIn: string): string => `${this.prefix}:url:${this.recordCrypto.name(standIn)}`

  async hideSecrets(typed: string): Promise<string> {
    const { text, urlsByStandIn } = separateSecrets(typed, (url) => this.recordCrypto.name(['url', url]))

    const writes = [...urlsByStandIn].map(([standIn, url]) => {
      const encrypted = this.recordCrypto.encrypt(encryptionPurpose, standIn, url)
      // `NX` keeps the longer lifetime of a URL that a scheduled job is waiting to use.
      return this.redis.set(this.#key(standIn), encrypted, 'EX', unusedSeconds, 'NX')
    })
    await Promise.all(writes)
    return text
  }

  async reveal(url: string): Promise<string> {
    const standIn = standInPattern.exec(url)?.[0]
    if (standIn === undefined) return url

    const encrypted = await this.redis.getex(this.#key(standIn), 'EX', usedSeconds)
    const realUrl = this.recordCrypto.decrypt(encryptionPurpose, standIn, encrypted)
    if (realUrl === undefined) throw new UserError('url-gone')
    // A URL may end with what looked like the punctuation of a sentence.
    return realUrl + url.slice(standIn.length)
  }
}
