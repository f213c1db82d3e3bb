/**
 * Signs and encrypts values with the installation's key, `QUORUM_KEY`.
 *
 * Jobs, approvals and chat messages all pass through Redis, and workers act on them with the cluster's credentials.
 * Write access to Redis must not be enough to start a job, so records are stored as `SIGNATURE.JSON` (using
 * HMAC-SHA256), and a record with an invalid signature is treated as missing.
 *
 * The signature also covers a "purpose" (the type of record) and an ID. For example, one job's signed record is invalid
 * under another job's ID. Separate keys for signing and encryption are derived with HKDF.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto'
import { canonical } from '../../core/canonical.ts'
import { RecordMonitor } from './record-monitor.ts'
import type { Redis } from './redis.ts'

/** What a store needs to access an installation's records: the connection, the key prefix and the signer. */
export type Keyspace = { redis: Redis; prefix: string; recordCrypto: RecordCrypto }

const keyLength = 32
const nameLength = 20

// An encrypted value begins with a header of salt, IV and authentication tag. The lengths are in bytes.
const saltLength = 16
const ivLength = 12
const tagLength = 16
const headerLength = saltLength + ivLength + tagLength

/** Validates the shape of a correctly signed value. Returns it in the current format, or `undefined` to skip it. */
type ReadValue = (purpose: string, id: string, value: unknown) => unknown

/**
 * Signs what this installation stores in Redis, so that write access to Redis isn't enough to forge an order, an
 * approval or a report. A signature is only valid for one purpose and one ID, so a record that is copied elsewhere is
 * rejected.
 *
 * `wrap` signs a value but leaves it readable. Use `encrypt` for secrets.
 */
export class RecordCrypto {
  /**
   * Detects deleted records and records replaced by an older copy, which signatures can't reveal. Stores register with
   * it.
   */
  readonly monitor = new RecordMonitor()
  readonly #rootKey: Buffer
  readonly #signingKey: Buffer
  readonly #onBadSignature: (purpose: string) => void
  readonly #readValue: ReadValue

  /** @param key The installation's 32-byte key, `QUORUM_KEY`. */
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
    // Prefix the lengths, so that two different combinations of purpose, ID and body can't produce the same input.
    return createHmac('sha256', this.#signingKey)
      .update(`${purpose.length}:${id.length}:${body.length}:${purpose}${id}${body}`)
      .digest()
  }

  /** Serializes and signs a value. Returns `SIGNATURE.JSON`. */
  wrap(purpose: string, id: string, value: unknown): string {
    const body = JSON.stringify(value)
    return `${this.#computeMac(purpose, id, body).toString('base64url')}.${body}`
  }

  /**
   * Verifies and parses the output of `wrap`. Returns `undefined` if the value is missing, has an invalid shape, or
   * wasn't signed by this installation for this purpose and ID. A bad signature is also reported to `onBadSignature`.
   */
  unwrap<T>(purpose: string, id: string, raw: unknown): T | undefined {
    if (typeof raw !== 'string' || raw === '') return undefined

    const value = this.verify(purpose, id, raw)
    if (value !== undefined) return this.#readValue(purpose, id, value) as T | undefined

    this.#onBadSignature(purpose)
    return undefined
  }

  /**
   * Returns the value exactly as it was signed, or `undefined` if the signature is invalid. Unlike `unwrap`, this
   * doesn't validate or upgrade the value, and doesn't report a bad signature.
   */
  verify(purpose: string, id: string, raw: string): unknown {
    const dot = raw.indexOf('.')
    const body = raw.slice(dot + 1)

    // Compare the signatures as text, because several base64url strings can decode to the same bytes.
    const actual = Buffer.from(raw.slice(0, dot))
    const expected = Buffer.from(this.#computeMac(purpose, id, body).toString('base64url'))
    if (dot < 0 || actual.length !== expected.length) return undefined

    return timingSafeEqual(actual, expected) ? JSON.parse(body) : undefined
  }

  /**
   * Encrypts a text with AES-256-GCM, using a key that is derived for this text alone (HKDF with a random salt).
   * @param about Identifies what the text belongs to. `decrypt` must be given the same value.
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

  /**
   * Decrypts the output of `encrypt`. Returns `undefined` if it was modified, or wasn't encrypted by this installation
   * with the same `purpose` and `about`.
   */
  decrypt(purpose: string, about: unknown, encrypted: unknown): string | undefined {
    if (typeof encrypted !== 'string') return undefined

    const bytes = Buffer.from(encrypted, 'base64url')
    // Node skips invalid base64 characters, so encode the bytes again to reject any text that isn't exactly what we
    // wrote.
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

  /** Returns a short alphanumeric hash of any JSON value. The hash can't be computed without the key. */
  name(value: unknown): string {
    return this.#computeMac('name', '', canonical(value))
      .toString('base64url')
      .replaceAll(/[-_]/g, 'x')
      .slice(0, nameLength)
  }
}

const toAssociatedData = (purpose: string, about: unknown): Buffer => Buffer.from(canonical([purpose, about]))
