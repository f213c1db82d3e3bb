/**
 * Signs and verifies the entries of the audit trail, which records who requested what and what was sent to Proxmox.
 *
 * The entries form a chain: each entry's MAC (signature) covers its own text and the MAC of the previous entry. The key
 * isn't stored in Redis, so an attacker who can write to Redis can delete entries, but can't modify or insert one
 * without being detected.
 *
 * An entry can't be edited once it is signed, so we first remove anything that looks like a secret from its command
 * line and plan.
 */
import { createHmac, hkdfSync } from 'node:crypto'
import type { AuditEntry, AuditRecord, Head, Who } from '../../core/audit.ts'
import { canonical } from '../../core/canonical.ts'
import { redact, redactedPlaceholder } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import { timestampsAsText } from '../../core/time.ts'

/** An entry as it is stored in Redis. The fields are raw bytes, because decoding them would hide some modifications. */
export interface StoredEntry {
  entry: Uint8Array
  prev: Uint8Array
  mac: Uint8Array
}

/** A newly signed entry: its JSON text, the MAC of the previous entry, and its own MAC. */
export interface SignedEntry {
  entry: string
  prev: string
  mac: string
}

/**
 * The head of an empty chain. A head identifies a chain's newest entry by its sequence number and signature, in the
 * form `NUMBER.MAC`.
 */
export const emptyHead: Head = '0.start'

const maxTextLength = 4000

export class Chain {
  readonly #key: Buffer

  /**
   * @param key The 32-byte secret from `QUORUM_KEY`.
   * @param name The chain's name (its Redis key prefix). Entries that were signed for a different name fail
   *   verification.
   */
  constructor(key: Buffer, name: string) {
    if (key.length !== 32) throw new RangeError('the key must have 32 bytes')
    this.#key = Buffer.from(hkdfSync('sha256', key, '', `quorum audit v1 ${name}`, 32))
  }

  #mac(purpose: string, prev: Uint8Array | string, entry: Uint8Array | string): string {
    // Include the lengths, so that two different pairs of `prev` and `entry` never concatenate to the same input.
    const lengths = `${Buffer.byteLength(prev)}:${Buffer.byteLength(entry)}:`
    return createHmac('sha256', this.#key)
      .update(`${purpose}:${lengths}`)
      .update(prev)
      .update(entry)
      .digest('base64url')
  }

  /**
   * Builds and signs the entry that follows `head`, after removing secrets from its text.
   * @param personOf Returns the name of the user that a chat identity belongs to, if known.
   */
  link(entry: AuditEntry, at: string, head: Head, personOf: (identity: Identity) => string | undefined): SignedEntry {
    const { seq, mac: prev } = splitHead(head)
    const identify = (identity: Identity): Who => {
      const person = personOf(identity)
      return person === undefined ? { identity } : { identity, person }
    }

    const { who, approvals, ...content } = entry
    const record: AuditRecord = { ...removeSecrets(content), seq: seq + 1, at }
    if (who !== undefined) record.who = identify(who)
    if (approvals !== undefined) record.approvals = approvals.map(identify)

    const text = canonical(record)
    return { entry: text, prev, mac: this.#mac('entry', prev, text) }
  }

  /** Verifies a stored entry and returns its parsed record, or `undefined` if the entry has been modified. */
  open({ entry, prev, mac }: StoredEntry): AuditRecord | undefined {
    const expectedMac = this.#mac('entry', prev, entry)
    if (!Buffer.from(expectedMac).equals(mac)) return undefined
    return JSON.parse(Buffer.from(entry).toString()) as AuditRecord
  }

  /**
   * Signs a floor, which is the head of the newest entry that we have deleted. It proves that the trail is meant to
   * start with the entry after it.
   */
  sealFloor(head: Head): string {
    return `${head} ${this.#mac('floor', '', head)}`
  }

  /** Returns the head from a floor that `sealFloor` signed, or `undefined` if the signature is invalid. */
  openFloor(sealed: string): Head | undefined {
    const [head = ''] = sealed.split(' ')
    return this.sealFloor(head) === sealed ? head : undefined
  }
}

export const headOf = ({ seq, mac }: { seq: number; mac: string }): Head => `${seq}.${mac}`

/**
 * Parses a head into its sequence number and MAC.
 * @throws RangeError if the text isn't a valid head.
 */
export function splitHead(head: Head): { seq: number; mac: string } {
  const match = /^(\d{1,15})\.([\w-]{43}|start)$/.exec(head.trim())
  if (!match) throw new RangeError(`"${head.slice(0, 80)}" is no head of an audit trail`)
  return { seq: Number(match[1]), mac: match[2]! }
}

type EntryContent = Omit<AuditEntry, 'who' | 'approvals'>
type Plan = NonNullable<AuditEntry['plan']>

/**
 * Removes secrets from the command line and plan, which contain text from users and Proxmox, and truncates long values.
 * IDs, hashes and UPIDs are left as they are.
 */
function removeSecrets(content: EntryContent): EntryContent {
  const { line, plan, ...others } = content

  const cleaned: EntryContent = others
  if (line !== undefined) cleaned.line = mayBePassword(content) ? redactedPlaceholder : cleanText(line)
  if (plan !== undefined) cleaned.plan = cleanPlan(plan)
  return cleaned
}

/**
 * Returns whether the entry is for a refused message that doesn't even resemble a command. The message could be a
 * password that the bot asked the user to enter outside the chat.
 */
function mayBePassword({ kind, path, action, result = '' }: EntryContent): boolean {
  // Codes such as `unknown-command-near` mean that the text was close to a real command.
  const resemblesCommand = path !== undefined || action !== undefined || result.startsWith('unknown-command-')
  return kind === 'refused' && !resemblesCommand
}

function cleanPlan({ title, hash, fields }: Plan): Plan {
  const cleanedFields = fields.map(({ name, value, url }) => {
    const field = { name: cleanText(name), value: cleanText(value) }
    return url === undefined ? field : { ...field, url: cleanText(url) }
  })
  return { title: cleanText(title), hash, fields: cleanedFields }
}

function cleanText(text: string): string {
  // Redact twice as much text as we keep, so that we still recognize a secret that straddles the cut-off.
  const redacted = redact(timestampsAsText(text.slice(0, 2 * maxTextLength)))
  return redacted.length > maxTextLength ? `${redacted.slice(0, maxTextLength)}…` : redacted
}
