/**
 * Brings a secret, such as root's password, from a person to a job without passing through the chat.
 *
 * The job makes a request, and the person gets a private message with a link and a six-digit code. They type the code
 * and the secret on that page, or run `quorum secret set` on the bot's machine. A request is valid for ten minutes and
 * five tries.
 *
 * In Redis the secret is encrypted for one job, step and person, and it is deleted when the job takes it. The Lua
 * scripts keep simultaneous submissions from getting extra tries or replacing the first secret.
 */
import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import { interpolate } from '../../core/language.ts'
import type { Field, Message } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { Secret } from '../../core/secret.ts'
import type { SecretAsk, Secrets } from '../../core/secrets.ts'
import type { Keyspace } from '../store/record-crypto.ts'

/** How long the link, the code and `quorum secret set` are valid. */
const requestTtlMs = 10 * 60_000
/** How long a secret is stored for its job, which may have to wait for a lock. */
const secretTtlMs = 60 * 60_000
const maxTries = 5
export const maxSecretLength = 4096

/** KEYS entry; ARGV maxTries. Counts a try before its code is checked. Deletes the entry after too many. */
const tryScript = `
if redis.call('HEXISTS', KEYS[1], 'request') == 0 or redis.call('HEXISTS', KEYS[1], 'secret') == 1 then return 0 end
local tries = redis.call('HINCRBY', KEYS[1], 'tries', 1)
if tries > tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) return 0 end
return tries`

/** KEYS entry. Deletes a request after its last try, unless the secret was given meanwhile. */
const endScript = `if redis.call('HEXISTS', KEYS[1], 'secret') == 0 then return redis.call('DEL', KEYS[1]) end return 0`

/** KEYS entry; ARGV secret secretTtlMs. Only the first secret is stored. */
const giveScript = `
if redis.call('HEXISTS', KEYS[1], 'request') == 0 or redis.call('HSETNX', KEYS[1], 'secret', ARGV[1]) == 0 then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
return 1`

/** KEYS entry. Reads and deletes in one step, so that a secret is given out once. */
const takeScript = `
local secret = redis.call('HGET', KEYS[1], 'secret')
if secret then redis.call('DEL', KEYS[1]) end
return secret`

interface Request extends SecretAsk {
  /** A keyed hash of the code. Without the key, nobody can find the six digits by trying all of them. */
  code?: string
  until: number
}

interface Options extends Keyspace {
  outbox: Outbox
  strings: { en: Strings; es: Strings }
  /** Without it there is no link, and secrets are typed on the bot's machine. */
  publicUrl: string | undefined
  now: () => number
  random: (bytes: number) => Buffer
}

/** What the page shows before anything is typed. */
export type SecretPrompt = Pick<SecretAsk, 'label' | 'job' | 'step' | 'language'>
export type SecretSubmitResult = 'given' | 'gone' | 'unfit' | { triesLeft: number }

export class SecretBox implements Secrets {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  #key = (handle: string) => `${this.#options.prefix}:secret:${handle}`

  async request(ask: SecretAsk) {
    const { redis, recordCrypto, publicUrl, now } = this.#options
    const handle = `s-${this.#options.random(16).toString('hex')}`
    const code = String(this.#options.random(6).readUIntBE(0, 6) % 1_000_000).padStart(6, '0')

    const request: Request = { ...ask, until: now() + requestTtlMs }
    if (publicUrl !== undefined) request.code = this.#hashCode(handle, code)

    const key = this.#key(handle)
    await redis
      .multi()
      .hset(key, 'request', recordCrypto.wrap('secret request', handle, request))
      .pexpire(key, requestTtlMs)
      .exec()

    const access: { handle: string; cli: string; url?: string } = { handle, cli: `quorum secret set ${handle}` }
    if (publicUrl !== undefined) access.url = `${publicUrl}/secret/${handle}`

    const { cardByLink, cardByHand } = this.#options.strings[ask.language].pages
    const { cli, url } = access
    const values = { cli, code, minutes: requestTtlMs / 60_000 }
    const text = url === undefined ? interpolate(cardByHand, values) : interpolate(cardByLink, { ...values, url })
    await this.#show(handle, request, CardStage.waiting, 'waiting', text)
    return access
  }

  #hashCode = (handle: string, code: string) => this.#options.recordCrypto.name(['secret code', handle, code])

  async #read(handle: string): Promise<{ request: Request; given: boolean } | undefined> {
    if (!/^s-[\da-f]{32}$/.test(handle)) return undefined
    const [raw, encrypted] = await this.#options.redis.hmget(this.#key(handle), 'request', 'secret')
    const request = this.#options.recordCrypto.unwrap<Request>('secret request', handle, raw)
    return request && { request, given: typeof encrypted === 'string' }
  }

  async #findOpenRequest(handle: string): Promise<Request | undefined> {
    const entry = await this.#read(handle)
    if (!entry || entry.given) return undefined
    return entry.request.until > this.#options.now() ? entry.request : undefined
  }

  async state(handle: string): Promise<'asked' | 'given' | 'gone'> {
    const entry = await this.#read(handle)
    if (entry?.given) return 'given'
    return entry && entry.request.until > this.#options.now() ? 'asked' : 'gone'
  }

  /** What a request asks for. Undefined if it was answered or has expired. */
  async findPrompt(handle: string): Promise<SecretPrompt | undefined> {
    return this.#findOpenRequest(handle)
  }

  /** Stores a secret from the web page, if the code is right. */
  async give(handle: string, code: string, text: string): Promise<SecretSubmitResult> {
    const request = await this.#findOpenRequest(handle)
    if (request?.code === undefined) return 'gone'
    if (!isAcceptable(text)) return 'unfit'

    const tries = (await this.#options.redis.eval(tryScript, 1, this.#key(handle), maxTries)) as number
    if (tries === 0) return 'gone'
    if (request.code === this.#hashCode(handle, code)) return this.#storeSecret(handle, request, text)
    if (tries < maxTries) return { triesLeft: maxTries - tries }

    await this.#options.redis.eval(endScript, 1, this.#key(handle))
    return 'gone'
  }

  /** Stores a secret that was typed on the bot's machine. No code is needed there: whoever can do that has the key. */
  async put(handle: string, text: string): Promise<Exclude<SecretSubmitResult, object>> {
    const request = await this.#findOpenRequest(handle)
    if (!request) return 'gone'
    return isAcceptable(text) ? this.#storeSecret(handle, request, text) : 'unfit'
  }

  async #storeSecret(handle: string, request: Request, text: string): Promise<'given' | 'gone'> {
    const { redis, recordCrypto, now, strings } = this.#options
    const plainText = JSON.stringify({ text, until: now() + secretTtlMs })
    const encrypted = recordCrypto.encrypt('secret', toEncryptionContext(handle, request), plainText)

    const isFirst = (await redis.eval(giveScript, 1, this.#key(handle), encrypted, secretTtlMs)) === 1
    if (!isFirst) return 'gone'

    await this.#show(handle, request, CardStage.final, 'ok', strings[request.language].pages.cardGiven)
    return 'given'
  }

  async take(handle: string, by: { job?: string; step?: string }): Promise<Secret | undefined> {
    const entry = await this.#read(handle)
    if (!entry?.given) return undefined

    const isForThisStep = entry.request.job === by.job && entry.request.step === by.step
    if (!isForThisStep) return undefined

    const encrypted = await this.#options.redis.eval(takeScript, 1, this.#key(handle))
    const plainText = this.#options.recordCrypto.decrypt(
      'secret',
      toEncryptionContext(handle, { ...entry.request, ...by }),
      encrypted,
    )
    if (plainText === undefined) return undefined

    const { text, until } = JSON.parse(plainText) as { text: string; until: number }
    return until > this.#options.now() ? new Secret(text) : undefined
  }

  async #show(handle: string, request: Request, order: number, state: Message['state'], text: string) {
    const strings = this.#options.strings[request.language]
    const fields: Field[] = request.job === undefined ? [] : [{ name: strings.common.job, value: request.job }]
    const title = interpolate(strings.pages.cardTitle, { label: request.label })

    await this.#options.outbox.put({
      key: `secret-${handle}`,
      language: request.language,
      order,
      ...addressPrivately(request, { title, state, text, fields }),
    })
  }
}

/** Shows a card to one person. Discord can do that only in answer to a click, so there it is a direct message. */
function addressPrivately({ person, target, thread }: Request, message: Message) {
  if (person.startsWith('discord:')) return { target: person, origin: { target, thread }, message }
  if (thread === undefined) return { target, onlyTo: person, message }
  return { target, thread, onlyTo: person, message: { ...message, thread } }
}

const toEncryptionContext = (handle: string, { purpose, job, step, person }: SecretAsk) => ({
  handle,
  purpose,
  job,
  step,
  person,
})

const isAcceptable = (text: string) => text !== '' && text.length <= maxSecretLength && !/\p{Cc}/u.test(text)
