/**
 * Passes a secret, such as root's password, from a user to a job without sending it through the chat.
 *
 * When a job requests a secret, the user gets a private message with a link and a six-digit code. They enter the code
 * and the secret on the linked page, or run `quorum secret set` on the bot's machine. A request is identified by a
 * random handle, and is valid for ten minutes and five attempts.
 *
 * The secret is stored in Redis, encrypted for that specific job, step and user, and is deleted when the job retrieves
 * it. Lua scripts ensure that concurrent submissions can't get extra attempts or overwrite the first secret.
 */
import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import { interpolate } from '../../core/language.ts'
import type { Field, Message } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Access } from '../../core/roles.ts'
import { Secret } from '../../core/secret.ts'
import type { SecretAsk, Secrets } from '../../core/secrets.ts'
import type { Keyspace } from '../store/record-crypto.ts'

/** How long the link, the code and `quorum secret set` are valid. */
const requestTtlMs = 10 * 60_000
/** How long a submitted secret is kept for its job, which may first have to wait for a lock. */
const secretTtlMs = 60 * 60_000
const maxTries = 5
export const maxSecretLength = 4096

/**
 * Counts an attempt before its code is checked, and returns the number of attempts so far. Returns 0 if the request is
 * missing, already has a secret, or has run out of attempts, in which case it is deleted. KEYS: entry. ARGV: maxTries.
 */
const countAttemptScript = `
if redis.call('HEXISTS', KEYS[1], 'request') == 0 or redis.call('HEXISTS', KEYS[1], 'secret') == 1 then return 0 end
local tries = redis.call('HINCRBY', KEYS[1], 'tries', 1)
if tries > tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) return 0 end
return tries`

/** Deletes a request after its last attempt, unless a secret was submitted in the meantime. KEYS: entry. */
const deleteRequestScript = `if redis.call('HEXISTS', KEYS[1], 'secret') == 0 then return redis.call('DEL', KEYS[1]) end return 0`

/**
 * Stores the secret and returns 1. Returns 0 if the request is missing or already has a secret. KEYS: entry. ARGV:
 * secret, secretTtlMs.
 */
const storeSecretScript = `
if redis.call('HEXISTS', KEYS[1], 'request') == 0 or redis.call('HSETNX', KEYS[1], 'secret', ARGV[1]) == 0 then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
return 1`

/** Reads and deletes the secret atomically, so that it can only be retrieved once. KEYS: entry. */
const takeScript = `
local secret = redis.call('HGET', KEYS[1], 'secret')
if secret then redis.call('DEL', KEYS[1]) end
return secret`

interface StoredRequest extends SecretAsk {
  /** A keyed hash of the six-digit code, which can't be brute-forced without the key. */
  code?: string
  /** When the request expires, in milliseconds since the epoch. */
  until: number
}

interface Options extends Keyspace {
  /** Ends the requests of users who are removed from the team. Omitted by `quorum secret set`, which has no team. */
  access?: Pick<Access, 'wasRemovedSince'>
  outbox: Outbox
  strings: { en: Strings; es: Strings }
  /** The base URL for links. If undefined, there is no link, and secrets must be entered on the bot's machine. */
  publicUrl: string | undefined
  now: () => number
  random: (bytes: number) => Buffer
}

/** What the web page shows about a request before the user enters anything. */
export type SecretPrompt = Pick<SecretAsk, 'label' | 'job' | 'step' | 'language'>
/**
 * `given` means that the secret was stored, `gone` that the request is no longer open, and `unfit` that the secret is
 * empty, too long or has control characters. `triesLeft` means that the code was wrong.
 */
export type SecretSubmitResult = 'given' | 'gone' | 'unfit' | { triesLeft: number }

export class SecretBox implements Secrets {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  #key = (handle: string) => `${this.#options.prefix}:secret:${handle}`

  /** Stores a new request and sends the user a private card that explains how to enter the secret. */
  async request(ask: SecretAsk) {
    const { redis, recordCrypto, publicUrl, now } = this.#options
    const handle = `s-${this.#options.random(16).toString('hex')}`
    // Reduce 48 random bits to six digits. With so many bits, the modulo has no noticeable bias.
    const code = String(this.#options.random(6).readUIntBE(0, 6) % 1_000_000).padStart(6, '0')

    const request: StoredRequest = { ...ask, until: now() + requestTtlMs }
    if (publicUrl !== undefined) request.code = this.#hashCode(handle, code)

    const key = this.#key(handle)
    await redis
      .multi()
      .hset(key, 'request', recordCrypto.wrap('secret request', handle, request))
      .pexpire(key, requestTtlMs)
      .exec()

    const access: { handle: string; cli: string; url?: string } = { handle, cli: `quorum secret set ${handle}` }
    if (publicUrl !== undefined) access.url = `${publicUrl}/secret/${handle}`

    // Send the link and code, or only the CLI command if there is no public URL.
    const { cardByLink, cardByHand } = this.#options.strings[ask.language].pages
    const { cli, url } = access
    const values = { cli, code, minutes: requestTtlMs / 60_000 }
    const text = url === undefined ? interpolate(cardByHand, values) : interpolate(cardByLink, { ...values, url })
    await this.#show(handle, request, CardStage.waiting, 'waiting', text)
    return access
  }

  #hashCode = (handle: string, code: string) => this.#options.recordCrypto.name(['secret code', handle, code])

  async #read(handle: string): Promise<{ request: StoredRequest; given: boolean } | undefined> {
    if (!/^s-[\da-f]{32}$/.test(handle)) return undefined
    const [raw, encrypted] = await this.#options.redis.hmget(this.#key(handle), 'request', 'secret')
    const request = this.#options.recordCrypto.unwrap<StoredRequest>('secret request', handle, raw)
    if (!request) return undefined

    const requestedAtMs = request.until - requestTtlMs
    if (await this.#options.access?.wasRemovedSince(request.person, requestedAtMs)) return undefined
    return { request, given: typeof encrypted === 'string' }
  }

  async #findOpenRequest(handle: string): Promise<StoredRequest | undefined> {
    const entry = await this.#read(handle)
    if (!entry || entry.given) return undefined
    return entry.request.until > this.#options.now() ? entry.request : undefined
  }

  async state(handle: string): Promise<'asked' | 'given' | 'gone'> {
    const entry = await this.#read(handle)
    if (entry?.given) return 'given'
    return entry && entry.request.until > this.#options.now() ? 'asked' : 'gone'
  }

  /** Returns what the request asks for, or `undefined` if it doesn't exist, has expired or was already answered. */
  async findPrompt(handle: string): Promise<SecretPrompt | undefined> {
    return this.#findOpenRequest(handle)
  }

  /** Stores a secret that was submitted on the web page, provided that the code is correct. */
  async give(handle: string, code: string, text: string): Promise<SecretSubmitResult> {
    const request = await this.#findOpenRequest(handle)
    // A request has no code if there is no public URL, and can then only be answered through `put`.
    if (request?.code === undefined) return 'gone'
    if (!isAcceptable(text)) return 'unfit'

    const tries = (await this.#options.redis.eval(countAttemptScript, 1, this.#key(handle), maxTries)) as number
    if (tries === 0) return 'gone'
    if (request.code === this.#hashCode(handle, code)) return this.#storeSecret(handle, request, text)
    if (tries < maxTries) return { triesLeft: maxTries - tries }

    await this.#options.redis.eval(deleteRequestScript, 1, this.#key(handle))
    return 'gone'
  }

  /** Stores a secret that was entered on the bot's machine. No code is needed, since that user has Quorum's key. */
  async put(handle: string, text: string): Promise<Exclude<SecretSubmitResult, object>> {
    const request = await this.#findOpenRequest(handle)
    if (!request) return 'gone'
    return isAcceptable(text) ? this.#storeSecret(handle, request, text) : 'unfit'
  }

  async #storeSecret(handle: string, request: StoredRequest, text: string): Promise<'given' | 'gone'> {
    const { redis, recordCrypto, now, strings } = this.#options
    const plainText = JSON.stringify({ text, until: now() + secretTtlMs })
    const encrypted = recordCrypto.encrypt('secret', toEncryptionContext(handle, request), plainText)

    const isFirst = (await redis.eval(storeSecretScript, 1, this.#key(handle), encrypted, secretTtlMs)) === 1
    if (!isFirst) return 'gone'

    await this.#show(handle, request, CardStage.final, 'ok', strings[request.language].pages.cardGiven)
    return 'given'
  }

  /** Returns the secret and deletes it, but only for the job and step that requested it. */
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

  /** Posts or updates the request's private card. `stage` is a `CardStage`. */
  async #show(handle: string, request: StoredRequest, stage: number, state: Message['state'], text: string) {
    const strings = this.#options.strings[request.language]
    const fields: Field[] = request.job === undefined ? [] : [{ name: strings.common.job, value: request.job }]
    const title = interpolate(strings.pages.cardTitle, { label: request.label })

    await this.#options.outbox.put({
      key: `secret-${handle}`,
      language: request.language,
      stage,
      ...addressPrivately(request, { title, state, text, fields }),
    })
  }
}

/**
 * Addresses a card so that only the requested user sees it. Discord only allows ephemeral messages in response to an
 * interaction, so there we send a direct message instead.
 */
function addressPrivately({ person, target, thread }: StoredRequest, message: Message) {
  if (person.startsWith('discord:')) return { target: person, origin: { target, thread }, message }
  if (thread === undefined) return { target, onlyTo: person, message }
  return { target, thread, onlyTo: person, message }
}

/** Returns the values that the encrypted secret is bound to. Decryption fails if any of them differs. */
const toEncryptionContext = (handle: string, { purpose, job, step, person }: SecretAsk) => ({
  handle,
  purpose,
  job,
  step,
  person,
})

/** Returns whether the secret is non-empty, short enough and free of control characters (`\p{Cc}`). */
const isAcceptable = (text: string) => text !== '' && text.length <= maxSecretLength && !/\p{Cc}/u.test(text)
