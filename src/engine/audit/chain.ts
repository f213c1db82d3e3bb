import { createHmac, hkdfSync } from 'node:crypto'
import type { AuditEntry, AuditRecord, Head, Who } from '../../core/audit.ts'
import { canonical } from '../../core/canonical.ts'
import { hidden, redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import { plainMoments } from '../../core/time.ts'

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

/** The head of an empty chain. */
export const emptyHead: Head = '0.start'

const longestText = 4000

/**
 * The signed chain of audit entries. The MAC of each entry covers the entry and the previous MAC, with a key that is
 * not in Redis. Somebody with write access to Redis can delete entries, but cannot forge them.
 */
export class Chain {
  readonly #key: Buffer

  /**
   * @param key 32 bytes, `QUORUM_KEY`
   * @param name which chain this is (the prefix in Redis): an entry of another one does not hold here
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
    const whoIs = (identity: Identity): Who => {
      const person = personOf(identity)
      return { identity, ...(person === undefined ? {} : { person }) }
    }
    const { who, approvals, ...rest } = entry
    const record: AuditRecord = {
      ...cleaned(rest),
      seq: seq + 1,
      at,
      ...(who === undefined ? {} : { who: whoIs(who) }),
      ...(approvals === undefined ? {} : { approvals: approvals.map(whoIs) }),
    }
    const text = canonical(record)
    return { entry: text, prev, mac: this.#mac('entry', prev, text) }
  }

  /** The record of a stored entry; undefined if it was modified. */
  open({ entry, prev, mac }: StoredEntry): AuditRecord | undefined {
    const right = this.#mac('entry', prev, entry)
    if (!Buffer.from(right).equals(mac)) return undefined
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

type Rest = Omit<AuditEntry, 'who' | 'approvals'>

/** A line that is no command, nor like one, may be a password that the bot has asked for outside of the chat. */
const mayBeSecret = ({ kind, path, action, result = '' }: Rest): boolean =>
  kind === 'refused' && path === undefined && action === undefined && !result.startsWith('unknown-command-')

/** Shortens texts from people and Proxmox, and removes secrets. Ids, hashes and UPIDs are kept. */
function cleaned(entry: Rest): Rest {
  const { line, plan, ...rest } = entry
  const clean = (text: string) => {
    // A secret at the end of what is kept is still whole in twice its length.
    const without = redact(plainMoments(text.slice(0, 2 * longestText)))
    return without.length > longestText ? `${without.slice(0, longestText)}…` : without
  }
  return {
    ...rest,
    ...(line === undefined ? {} : { line: mayBeSecret(entry) ? hidden : clean(line) }),
    ...(plan === undefined
      ? {}
      : {
          plan: {
            title: clean(plan.title),
            hash: plan.hash,
            fields: plan.fields.map(({ name, value, url }) => ({
              name: clean(name),
              value: clean(value),
              ...(url === undefined ? {} : { url: clean(url) }),
            })),
          },
        }),
  }
}
