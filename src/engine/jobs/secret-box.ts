import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import { interpolate } from '../../core/language.ts'
import type { Field, Message } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { Secret } from '../../core/secret.ts'
import type { SecretAsk, Secrets } from '../../core/secrets.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'

/** How long the link, the code and `quorum secret set` are valid. */
const askedForMs = 10 * 60_000
/** How long a secret is stored for its job, which may have to wait for a lock. */
const keptForMs = 60 * 60_000
const triesAllowed = 5
export const maxSecretLength = 4096

/** KEYS entry; ARGV triesAllowed. Counts a try before its code is checked. Deletes the entry after too many. */
const tryScript = `
if redis.call('HEXISTS', KEYS[1], 'request') == 0 or redis.call('HEXISTS', KEYS[1], 'secret') == 1 then return 0 end
local tries = redis.call('HINCRBY', KEYS[1], 'tries', 1)
if tries > tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) return 0 end
return tries`

/** KEYS entry. Deletes a request after its last try, unless the secret was given meanwhile. */
const endScript = `if redis.call('HEXISTS', KEYS[1], 'secret') == 0 then return redis.call('DEL', KEYS[1]) end return 0`

/** KEYS entry; ARGV secret keptForMs. Only the first secret is stored. */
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

interface Options {
  redis: Redis
  prefix: string
  recordCrypto: RecordCrypto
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

/**
 * Brings secrets, such as root's password, from a person to a job without the chat. The person types them on a web page or
 * on the bot's machine. In Redis a secret is encrypted for one job, step and person, and deleted when the job takes it.
 */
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

    const request: Request = { ...ask, until: now() + askedForMs }
    if (publicUrl !== undefined) request.code = this.#hashCode(handle, code)

    const key = this.#key(handle)
    await redis
      .multi()
      .hset(key, 'request', recordCrypto.wrap('secret request', handle, request))
      .pexpire(key, askedForMs)
      .exec()

    const ways: { handle: string; cli: string; url?: string } = { handle, cli: `quorum secret set ${handle}` }
    if (publicUrl !== undefined) ways.url = `${publicUrl}/secret/${handle}`

    const { cardByLink, cardByHand } = this.#options.strings[ask.language].pages
    const template = publicUrl === undefined ? cardByHand : cardByLink
    const text = interpolate(template, { ...ways, code, minutes: askedForMs / 60_000 })
    await this.#show(handle, request, CardStage.waiting, 'waiting', text)
    return ways
  }

  #hashCode = (handle: string, code: string) => this.#options.recordCrypto.name(['secret code', handle, code])

  async #read(handle: string): Promise<{ request: Request; given: boolean } | undefined> {
    if (!/^s-[\da-f]{32}$/.test(handle)) return undefined
    const [raw, encrypted] = await this.#options.redis.hmget(this.#key(handle), 'request', 'secret')
    const request = this.#options.recordCrypto.unwrap<Request>('secret request', handle, raw)
    return request && { request, given: typeof encrypted === 'string' }
  }

  async #findOpenRequest(handle: string): Promise<Request | undefined> {
    const found = await this.#read(handle)
    if (!found || found.given) return undefined
    return found.request.until > this.#options.now() ? found.request : undefined
  }

  async state(handle: string): Promise<'asked' | 'given' | 'gone'> {
    const found = await this.#read(handle)
    if (found?.given) return 'given'
    return found && found.request.until > this.#options.now() ? 'asked' : 'gone'
  }

  /** What a request asks for. Undefined if it was answered or has expired. */
  async look(handle: string): Promise<SecretPrompt | undefined> {
    return this.#findOpenRequest(handle)
  }

  /** Stores a secret from the web page, if the code is right. */
  async give(handle: string, code: string, text: string): Promise<SecretSubmitResult> {
    const request = await this.#findOpenRequest(handle)
    if (request?.code === undefined) return 'gone'
    if (!isAcceptable(text)) return 'unfit'

    const tries = (await this.#options.redis.eval(tryScript, 1, this.#key(handle), triesAllowed)) as number
    if (tries === 0) return 'gone'
    if (request.code === this.#hashCode(handle, code)) return this.#storeSecret(handle, request, text)
    if (tries < triesAllowed) return { triesLeft: triesAllowed - tries }

    await this.#options.redis.eval(endScript, 1, this.#key(handle))
    return 'gone'
  }

  /** Stores a secret that was typed on the bot's machine. No code is needed there: who can do that has the key. */
  async put(handle: string, text: string): Promise<Exclude<SecretSubmitResult, object>> {
    const request = await this.#findOpenRequest(handle)
    if (!request) return 'gone'
    return isAcceptable(text) ? this.#storeSecret(handle, request, text) : 'unfit'
  }

  async #storeSecret(handle: string, request: Request, text: string): Promise<'given' | 'gone'> {
    const { redis, recordCrypto, now, strings } = this.#options
    const plainText = JSON.stringify({ text, until: now() + keptForMs })
    const encrypted = recordCrypto.encrypt('secret', boundTo(handle, request), plainText)

    const isFirst = (await redis.eval(giveScript, 1, this.#key(handle), encrypted, keptForMs)) === 1
    if (!isFirst) return 'gone'

    await this.#show(handle, request, CardStage.final, 'ok', strings[request.language].pages.cardGiven)
    return 'given'
  }

  async take(handle: string, by: { job?: string; step?: string }): Promise<Secret | undefined> {
    const found = await this.#read(handle)
    if (!found?.given) return undefined

    const isForThisStep = found.request.job === by.job && found.request.step === by.step
    if (!isForThisStep) return undefined

    const encrypted = await this.#options.redis.eval(takeScript, 1, this.#key(handle))
    const plainText = this.#options.recordCrypto.decrypt(
      'secret',
      boundTo(handle, { ...found.request, ...by }),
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

const boundTo = (handle: string, { purpose, job, step, person }: SecretAsk) => ({ handle, purpose, job, step, person })

const isAcceptable = (text: string) => text !== '' && text.length <= maxSecretLength && !/\p{Cc}/u.test(text)
