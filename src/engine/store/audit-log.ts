/**
 * Stores the recent entries of the audit trail (who requested what, and the outcome) in a Redis stream.
 *
 * The trail is a hash chain: each entry is signed together with the signature of the previous entry. The "head"
 * identifies the newest entry and has the form `NUMBER.SIGNATURE`. Old entries are archived to files, and the "floor"
 * is the signed head of the last entry that was removed from Redis.
 *
 * All processes append without a lock. For example, if a bot and a worker both sign an entry to follow head 41, a Lua
 * script accepts the first write and returns head 42 to the second writer, which signs its entry again and retries. If
 * a write is resent because its response was lost, the script finds its signature among the newest 200 entries and
 * doesn't add it twice.
 */
import type { AuditEntry, Head } from '../../core/audit.ts'
import { Unavailable } from '../../core/errors.ts'
import type { Redis } from './redis.ts'

/** The length of an entry's raw field list: a name and a value for each of `entry`, `prev` and `mac`. */
const storedFieldCount = 6

interface StoredEntry {
  entry: Buffer
  prev: Buffer
  mac: Buffer
}

interface Options {
  redis: Redis
  prefix: string
  /** Serializes and signs an entry so that it follows `head` in the chain. `at` is the entry's ISO timestamp. */
  link(entry: AuditEntry, at: string, head: Head): { entry: string; prev: string; mac: string }
  /** Returns the current time in milliseconds. */
  now(): number
}

const initialHead: Head = '0.start'
/** The maximum number of entries per write. Entries that arrive during a write are batched into the next one. */
const maxBatchSize = 200
const pageSize = 500
/** How many of the newest entries `addScript` searches to recognize a write that is being resent. */
const duplicateSearchDepth = 200

/**
 * Appends entries if the stored head is still the one that the writer expects. If another process has appended first,
 * returns the new head so that the writer can sign its entries again. Returns `''` once the entries are stored, even if
 * an earlier attempt stored them and its response was lost. To detect that, it compares the batch's last `mac` with
 * that of each recent entry (`row[2][6]`).
 *
 * - KEYS: stream, head
 * - ARGV: expected head, new head, duplicate search depth, then `entry`, `prev` and `mac` for each entry
 */
const addScript = `
local head = redis.call('GET', KEYS[2]) or '${initialHead}'
if head ~= ARGV[1] then
  local mine = ARGV[#ARGV]
  for _, row in ipairs(redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', ARGV[3])) do
    if row[2][6] == mine then return '' end
  end
  return head
end
for i = 4, #ARGV, 3 do
  redis.call('XADD', KEYS[1], '*', 'entry', ARGV[i], 'prev', ARGV[i + 1], 'mac', ARGV[i + 2])
end
redis.call('SET', KEYS[2], ARGV[2])
return ''`

interface PendingEntry {
  entry: AuditEntry
  at: string
  done(): void
  failed(error: unknown): void
}

/**
 * Appends to and reads the part of the audit trail that is in Redis. A write normally takes one round trip, which is
 * shared by the entries that arrived while the previous write was in progress.
 */
export class AuditLog {
  /**
   * The heads that this process has written but not yet read back. `AuditedJobEnds` removes them as it reads the trail.
   */
  readonly unread = new Set<Head>()
  readonly #options: Options
  readonly #keys: { stream: string; head: string; floor: string }
  readonly #pending: PendingEntry[] = []
  /** The newest head that this process knows of. It is outdated if another process has appended since. */
  #head: Head | undefined
  #isWriting = false

  constructor(options: Options) {
    this.#options = options
    const base = `${options.prefix}:audit`
    this.#keys = { stream: base, head: `${base}:head`, floor: `${base}:floor` }
  }

  /**
   * Appends an entry and resolves once it is stored. Entries from this process are stored in the order of the calls.
   * @throws Unavailable `audit-gone` if Redis fails to store the entry
   */
  append = (entry: AuditEntry): Promise<void> =>
    new Promise((done, failed) => {
      this.#pending.push({ entry, at: new Date(this.#options.now()).toISOString(), done, failed })
      if (!this.#isWriting) this.#flushPending()
    })

  async #flushPending(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#pending.length > 0) {
        const batch = this.#pending.splice(0, maxBatchSize)
        const error = await this.#appendBatch(batch).then(
          () => undefined,
          (error: unknown) => error,
        )
        for (const { done, failed } of batch) {
          if (error) failed(error)
          else done()
        }
      }
    } finally {
      this.#isWriting = false
    }
  }

  /** Signs and stores the entries, and retries with the new head whenever another process has appended first. */
  async #appendBatch(batch: readonly PendingEntry[]): Promise<void> {
    const { redis } = this.#options
    const { stream, head } = this.#keys
    this.#head ??= await this.head().catch(throwUnavailable)

    for (;;) {
      const expectedHead: Head = this.#head
      const { rows, next } = this.#linkBatch(batch, expectedHead)
      const reply = String(
        await redis
          .eval(addScript, 2, stream, head, expectedHead, next, duplicateSearchDepth, ...rows)
          .catch(throwUnavailable),
      )
      this.#head = reply === '' ? next : sanitizeHead(reply)
      if (reply === '') {
        this.unread.add(next)
        return
      }

      // The stored head is malformed, so Quorum didn't write it. Reset it to start a new chain. `audit verify` will
      // report the gap.
      if (this.#head !== reply) await redis.eval(replaceHeadScript, 1, head, reply, this.#head).catch(throwUnavailable)
    }
  }

  /** Signs the entries as a chain that follows `from`. Returns the arguments for `addScript` and the resulting head. */
  #linkBatch(batch: readonly PendingEntry[], from: Head): { rows: string[]; next: Head } {
    let next = from
    const rows = batch.flatMap(({ entry, at }) => {
      const link = this.#options.link(entry, at, next)
      next = `${Number(next.split('.')[0]) + 1}.${link.mac}`
      return [link.entry, link.prev, link.mac]
    })
    return { rows, next }
  }

  /** Returns the head: the number and signature of the newest entry. */
  async head(): Promise<Head> {
    return sanitizeHead((await this.#options.redis.get(this.#keys.head)) ?? initialHead)
  }

  /**
   * Returns the signed head of the newest entry that was trimmed from Redis, or `undefined` if none was. The caller
   * must verify the signature.
   */
  async floor(): Promise<string | undefined> {
    return (await this.#options.redis.get(this.#keys.floor)) ?? undefined
  }

  /**
   * Yields the entries in Redis, oldest first. The bounds are stream IDs in `XRANGE` syntax, where a leading `(` makes
   * a bound exclusive.
   */
  async *recent(from = '-', until = '+'): AsyncGenerator<StoredEntry & { id: string }> {
    let next = from
    for (;;) {
      const rows = await this.#options.redis.xrangeBuffer(this.#keys.stream, next, until, 'COUNT', pageSize)
      for (const row of rows) yield toStoredEntry(row)
      if (rows.length < pageSize) return
      next = `(${rows.at(-1)![0]}`
    }
  }

  /** Yields the entries in Redis, newest first. */
  async *newest(): AsyncGenerator<StoredEntry & { id: string }> {
    let from = '+'
    for (;;) {
      const rows = await this.#options.redis.xrevrangeBuffer(this.#keys.stream, from, '-', 'COUNT', pageSize)
      for (const row of rows) yield toStoredEntry(row)
      if (rows.length < pageSize) return
      from = `(${rows.at(-1)![0]}`
    }
  }

  /**
   * Returns whether an entry has been lost, which means that it is neither in Redis nor old enough to have been
   * archived.
   */
  async hasLost({ id, seq }: { id: string; seq: number }): Promise<boolean> {
    if ((await this.#options.redis.xrange(this.#keys.stream, id, id)).length > 0) return false
    // The floor starts with the number of the last archived entry, which is what `parseInt` reads.
    return seq > (Number.parseInt((await this.floor()) ?? '', 10) || 0)
  }

  /** Returns the number of entries in Redis. */
  async length(): Promise<number> {
    return this.#options.redis.xlen(this.#keys.stream)
  }

  /** Deletes all entries up to and including `id`, and stores `floor`, which is the signed head of that entry. */
  async trim(id: string, floor: string): Promise<void> {
    const { stream, floor: key } = this.#keys
    await this.#options.redis.eval(trimScript, 2, stream, key, id, floor)
  }

  /**
   * Returns `true` for the first process that claims `name`, and `false` for any further claim within `withinSeconds`.
   * Use this for work that only one process should do.
   */
  async claimOnce(name: string, withinSeconds: number): Promise<boolean> {
    return (await this.#options.redis.set(`${this.#keys.stream}:once:${name}`, '1', 'EX', withinSeconds, 'NX')) === 'OK'
  }
}

const throwUnavailable = (cause: unknown): never => {
  throw new Unavailable('audit-gone', { service: 'Redis', cause })
}

/** Replaces the head, unless it has changed in the meantime. KEYS: head. ARGV: malformed head, replacement. */
const replaceHeadScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end
return 1`

/**
 * Deletes the entries up to a given ID and updates the floor. Does nothing if that entry is already gone, because
 * another process may have trimmed even further. Trims by length, because on Redis 6.2.6 trimming by `MINID` can delete
 * newer entries too.
 *
 * - KEYS: stream, floor
 * - ARGV: ID of the newest entry to delete, signed head of that entry
 */
const trimScript = `
if #redis.call('XRANGE', KEYS[1], ARGV[1], ARGV[1]) == 0 then return 0 end
redis.call('SET', KEYS[2], ARGV[2])
repeat
  local count = #redis.call('XRANGE', KEYS[1], '-', ARGV[1], 'COUNT', 1000)
  redis.call('XTRIM', KEYS[1], 'MAXLEN', redis.call('XLEN', KEYS[1]) - count)
until count == 0
return 1`

/** Returns `head` if it has the form `NUMBER.SIGNATURE` or `NUMBER.start`, and the initial head otherwise. */
const sanitizeHead = (head: string): Head => (/^\d{1,15}\.([\w-]{43}|start)$/.test(head) ? head : initialHead)

/**
 * Converts a raw stream entry. Anyone with access to Redis could have written it, so it may have arbitrary fields. A
 * missing field becomes an empty buffer, which makes the signature check fail.
 */
function toStoredEntry([id, fields]: [id: Buffer, fields: Buffer[]]): StoredEntry & { id: string } {
  const values = new Map<string, Buffer>()
  for (let i = 0; i + 1 < fields.length; i += 2) values.set(fields[i]!.toString(), fields[i + 1]!)

  const getField = (name: string) => values.get(name) ?? Buffer.alloc(0)
  // Blank out an entry that has extra fields, so that it fails the signature check too.
  const entry = fields.length === storedFieldCount ? getField('entry') : Buffer.alloc(0)
  return { id: id.toString(), entry, prev: getField('prev'), mac: getField('mac') }
}
