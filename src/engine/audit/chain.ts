/**
 * Signs and checks the entries of the audit trail, which records who asked for what and what was sent to Proxmox.
 *
 * Entries form a chain: the MAC (signature) of each covers its text and the MAC of the entry before it. The key is not
 * in Redis, so somebody with write access to Redis can delete entries, but cannot change or insert one unnoticed.
 *
 * Because an entry cannot be edited later, what looks like a secret is removed from its typed line and its plan before
 * it is signed.
 */
import { createHmac, hkdfSync } from 'node:crypto'
import type { AuditEntry, AuditRecord, Head, Who } from '../../core/audit.ts'
import { canonical } from '../../core/canonical.ts'
import { redact, redactedPlaceholder } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import { timestampsAsText } from '../../core/time.ts'

/** An entry as stored in Redis. Raw bytes, because decoding would hide some modifications. */
export interface StoredEntry {
  entry: Uint8Array
  prev: Uint8Array
  mac: Uint8Array
}

export interface SignedEntry {
  entry: string
  prev: string
  mac: string
}

/** A head names the end of a chain, as `NUMBER.MAC` of its newest entry. This is the head of an empty one. */
export const emptyHead: Head = '0.start'

const maxTextLength = 4000

export class Chain {
  readonly #key: Buffer

  /**
   * @param key 32 bytes, `QUORUM_KEY`
   * @param name which chain this is (the prefix in Redis): an entry of another chain fails the check
   */
  constructor(key: Buffer, name: string) {
    if (key.length !== 32) throw new RangeError('the key must have 32 bytes')
    this.#key = Buffer.from(hkdfSync('sha256', key, '', `quorum audit v1 ${name}`, 32))
  }

  #mac(purpose: string, prev: Uint8Array | string, entry: Uint8Array | string): string {
    // The lengths come first, so that different pairs never give the same bytes.
    const lengths = `${Buffer.byteLength(prev)}:${Buffer.byteLength(entry)}:`
    return createHmac('sha256', this.#key)
      .update(`${purpose}:${lengths}`)
      .update(prev)
      .update(entry)
      .digest('base64url')
  }

  /** Creates the next entry after `head`. Secrets are removed from its texts. */
  link(entry: AuditEntry, at: string, head: Head, personOf: (identity: Identity) => string | undefined): SignedEntry {
    const { seq, mac: prev } = splitHead(head)
    const identify = (identity: Identity): Who => {
      const person = personOf(identity)
      return person === undefined ? { identity } : { identity, person }
    }

    const { who, approvals, ...facts } = entry
    const record: AuditRecord = { ...removeSecrets(facts), seq: seq + 1, at }
    if (who !== undefined) record.who = identify(who)
    if (approvals !== undefined) record.approvals = approvals.map(identify)

    const text = canonical(record)
    return { entry: text, prev, mac: this.#mac('entry', prev, text) }
  }

  /** The record of a stored entry; undefined if it was modified. */
  open({ entry, prev, mac }: StoredEntry): AuditRecord | undefined {
    const expectedMac = this.#mac('entry', prev, entry)
    if (!Buffer.from(expectedMac).equals(mac)) return undefined
    return JSON.parse(Buffer.from(entry).toString()) as AuditRecord
  }

  /** Signs the newest deleted entry. The oldest remaining entry follows it. */
  sealFloor(head: Head): string {
    return `${head} ${this.#mac('floor', '', head)}`
  }

  openFloor(sealed: string): Head | undefined {
    const [head = ''] = sealed.split(' ')
    return this.sealFloor(head) === sealed ? head : undefined
  }
}

export const headOf = ({ seq, mac }: { seq: number; mac: string }): Head => `${seq}.${mac}`

/** @throws RangeError for a text that is no head */
export function splitHead(head: Head): { seq: number; mac: string } {
  const match = /^(\d{1,15})\.([\w-]{43}|start)$/.exec(head.trim())
  if (!match) throw new RangeError(`"${head.slice(0, 80)}" is no head of an audit trail`)
  return { seq: Number(match[1]), mac: match[2]! }
}

type Facts = Omit<AuditEntry, 'who' | 'approvals'>
type Plan = NonNullable<AuditEntry['plan']>

/** Shortens texts from people and Proxmox, and removes secrets. Ids, hashes and UPIDs are kept. */
function removeSecrets(facts: Facts): Facts {
  const { line, plan, ...others } = facts

  const cleaned: Facts = others
  if (line !== undefined) cleaned.line = mayBePassword(facts) ? redactedPlaceholder : cleanText(line)
  if (plan !== undefined) cleaned.plan = cleanPlan(plan)
  return cleaned
}

/** A line that is no command, nor like one, may be a password that the bot has asked for outside of the chat. */
function mayBePassword({ kind, path, action, result = '' }: Facts): boolean {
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
  // Twice the length is searched, so that a secret which the cut would split is still recognized.
  const redacted = redact(timestampsAsText(text.slice(0, 2 * maxTextLength)))
  return redacted.length > maxTextLength ? `${redacted.slice(0, maxTextLength)}…` : redacted
}
