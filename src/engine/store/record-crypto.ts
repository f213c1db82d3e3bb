/**
 * Signs and encrypts values with the installation's key, `QUORUM_KEY`.
 *
 * Jobs, approvals and chat messages all pass through Redis, and workers act on them with the cluster's credentials.
 * Write access to Redis must not be enough to order a job, so a record is stored as `SIGNATURE.JSON` (HMAC-SHA256), and
 * one with a wrong signature is treated as missing.
 *
 * The signature also covers a purpose, which is the kind of record, and an id. For example, the signed record of one
 * job is invalid under the id of another. The keys for signing and for encrypting are derived separately, with HKDF.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto'
import { canonical } from '../../core/canonical.ts'
import { RecordMonitor } from './record-monitor.ts'
import type { Redis } from './redis.ts'

/** Where an installation stores its records, and what signs them. */
export type Keyspace = { redis: Redis; prefix: string; recordCrypto: RecordCrypto }

const keyLength = 32
const nameLength = 20

// An encrypted value begins with a header of salt, IV and authentication tag. The lengths are in bytes.
const saltLength = 16
const ivLength = 12
const tagLength = 16
const headerLength = saltLength + ivLength + tagLength

/** Checks the shape of a value whose signature is right. Returns it in the current format, or undefined to skip it. */
type ReadValue = (purpose: string, id: string, value: unknown) => unknown

/**
 * Signs what this installation stores in Redis, so that nobody who can write to Redis can order, approve or report
 * anything. A signature is valid for one purpose and one id: an entry that is copied to another place is refused.
 * `wrap` signs and does not hide; secrets need `encrypt`.
 */
export class RecordCrypto {
  /** An older copy of a record has a valid signature too. Stores register here to have that, and deletions, detected. */
  readonly monitor = new RecordMonitor()
  readonly #rootKey: Buffer
  readonly #signingKey: Buffer
  readonly #onBadSignature: (purpose: string) => void
  readonly #readValue: ReadValue

  /** @param key 32 bytes, `QUORUM_KEY` */
  constructor(
    key: Buffer,
    onBadSignature = (_purpose: string) => {},
    readValue: ReadValue = (_purpose, _id, value) => value,
  ) {
    if (key.length !== keyLength) throw new RangeError('the key must have 32 bytes')

    this.#onBadSignature = onBadSignature
    this.#readValue = readValue
    this.#rootKey = key
    this.#signingKey = Buffer.from(hkdfSync('sha256', key, '', 'quorum sign v1', keyLength))
  }

  #computeMac(purpose: string, id: string, body: string): Buffer {
    // With the lengths, two different triples never give the same bytes.
    return createHmac('sha256', this.#signingKey)
      .update(`${purpose.length}:${id.length}:${body.length}:${purpose}${id}${body}`)
      .digest()
  }

  wrap(purpose: string, id: string, value: unknown): string {
    const body = JSON.stringify(value)
    return `${this.#computeMac(purpose, id, body).toString('base64url')}.${body}`
  }

  /** The value, or undefined if it is unreadable or was not signed by this installation for this purpose and id. */
  unwrap<T>(purpose: string, id: string, raw: unknown): T | undefined {
    if (typeof raw !== 'string' || raw === '') return undefined

    const value = this.verify(purpose, id, raw)
    if (value !== undefined) return this.#readValue(purpose, id, value) as T | undefined

    this.#onBadSignature(purpose)
    return undefined
  }

  /** The value as it was signed, in whatever format, or undefined if the signature is wrong. Reports nothing. */
  verify(purpose: string, id: string, raw: string): unknown {
    const dot = raw.indexOf('.')
    const body = raw.slice(dot + 1)

    // Compared as text, because the same bytes can be written in several ways in base64url.
    const actual = Buffer.from(raw.slice(0, dot))
    const expected = Buffer.from(this.#computeMac(purpose, id, body).toString('base64url'))
    if (dot < 0 || actual.length !== expected.length) return undefined

    return timingSafeEqual(actual, expected) ? JSON.parse(body) : undefined
  }

  /**
   * Encrypts a text with AES-256-GCM and a key of its own (HKDF with a random salt).
   * @param about what the text belongs to; `decrypt` needs the same value
   */
  encrypt(purpose: string, about: unknown, text: string): string {
    const salt = randomBytes(saltLength)
    const iv = randomBytes(ivLength)
    const cipher = createCipheriv('aes-256-gcm', this.#deriveCipherKey(purpose, salt), iv).setAAD(
      toAssociatedData(purpose, about),
    )

    const ciphertext = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()])
    return Buffer.concat([salt, iv, cipher.getAuthTag(), ciphertext]).toString('base64url')
  }

  /** The text, or undefined if it was not encrypted by this installation for `purpose` and `about`, or was changed. */
  decrypt(purpose: string, about: unknown, encrypted: unknown): string | undefined {
    if (typeof encrypted !== 'string') return undefined

    const bytes = Buffer.from(encrypted, 'base64url')
    if (bytes.length < headerLength || bytes.toString('base64url') !== encrypted) return undefined

    const salt = bytes.subarray(0, saltLength)
    const iv = bytes.subarray(saltLength, saltLength + ivLength)
    const tag = bytes.subarray(saltLength + ivLength, headerLength)

    const decipher = createDecipheriv('aes-256-gcm', this.#deriveCipherKey(purpose, salt), iv, {
      authTagLength: tagLength,
    })
    decipher.setAAD(toAssociatedData(purpose, about)).setAuthTag(tag)
    try {
      return Buffer.concat([decipher.update(bytes.subarray(headerLength)), decipher.final()]).toString('utf8')
    } catch {
      return undefined
    }
  }

  #deriveCipherKey(purpose: string, salt: Buffer): Buffer {
    return Buffer.from(hkdfSync('sha256', this.#rootKey, salt, `quorum encrypt v1 ${purpose}`, keyLength))
  }

  /** A short name for any JSON value. Without the key nobody can compute it. */
  name(value: unknown): string {
    return this.#computeMac('name', '', canonical(value))
      .toString('base64url')
      .replaceAll(/[-_]/g, 'x')
      .slice(0, nameLength)
  }
}

const toAssociatedData = (purpose: string, about: unknown): Buffer => Buffer.from(canonical([purpose, about]))
