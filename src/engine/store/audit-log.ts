/**
 * Stores the recent part of the audit trail (who ordered what, and what came of it) in a Redis stream.
 *
 * The trail is a chain: each entry is signed together with the signature of the one before it. The "head",
 * `NUMBER.SIGNATURE`, names the newest entry. Old entries are moved to files, and the "floor" is the signed head of the
 * last one that left Redis.
 *
 * All processes append without a lock. For example, if a bot and a worker both sign an entry after head 41, a Lua
 * script accepts the first and returns head 42 to the second, which signs its entry again and retries. If a write is
 * repeated because its answer was lost, the script finds its signature among the newest 200 entries and does not add it
 * twice.
 */
import type { AuditEntry, Head } from '../../core/audit.ts'
import { Unavailable } from '../../core/errors.ts'
import type { Redis } from './redis.ts'

/** An entry is three pairs of name and value: `entry`, `prev` and `mac`. */
const storedFieldCount = 6

interface StoredEntry {
  entry: Buffer
  prev: Buffer
  mac: Buffer
}

interface Options {
  redis: Redis
  prefix: string
  /** Makes the entry that follows `head` in the signed chain. */
  link(entry: AuditEntry, at: string, head: Head): { entry: string; prev: string; mac: string }
  /** Milliseconds. */
  now(): number
}

const initialHead: Head = '0.start'
/** Entries that arrive during a write are sent together in the next one, up to this many. */
const maxBatchSize = 200
const pageSize = 500
/** How many entries to search for a write whose answer was lost. */
const duplicateSearchDepth = 200

/**
 * Adds entries if the chain still ends where the writer expects. Otherwise another process was faster: the script returns
 * the new head, and the writer links its entries to that one. Returns '' when the entries are stored, also when an earlier
 * try has stored them and its answer was lost.
 * KEYS stream head; ARGV expected next lookBack, then entry prev mac of each.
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
 * The recent part of the audit trail, in a Redis stream. One round trip for an entry, or for as many as were handed over
 * meanwhile.
 */
export class AuditLog {
  /** Heads that this process has written. `AuditedJobEnds` removes each when it reads it back. */
  readonly unread = new Set<Head>()
  readonly #options: Options
  readonly #keys: { stream: string; head: string; floor: string }
  readonly #pending: PendingEntry[] = []
  #head: Head | undefined
  #isWriting = false

  constructor(options: Options) {
    this.#options = options
    const base = `${options.prefix}:audit`
    this.#keys = { stream: base, head: `${base}:head`, floor: `${base}:floor` }
  }

  /**
   * Resolves when the entry is stored, after all earlier ones of this process.
   * @throws Unavailable `audit-gone` when Redis does not store it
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

      // Somebody else has written an invalid head. A new chain begins, and `audit verify` reports the gap.
      if (this.#head !== reply) await redis.eval(replaceHeadScript, 1, head, reply, this.#head).catch(throwUnavailable)
    }
  }

  #linkBatch(batch: readonly PendingEntry[], from: Head): { rows: string[]; next: Head } {
    let next = from
    const rows = batch.flatMap(({ entry, at }) => {
      const link = this.#options.link(entry, at, next)
      next = `${Number(next.split('.')[0]) + 1}.${link.mac}`
      return [link.entry, link.prev, link.mac]
    })
    return { rows, next }
  }

  /** The number and signature of the newest entry. */
  async head(): Promise<Head> {
    return sanitizeHead((await this.#options.redis.get(this.#keys.head)) ?? initialHead)
  }

  /** The signed head of the newest entry that was deleted from Redis. The reader checks the signature. */
  async floor(): Promise<string | undefined> {
    return (await this.#options.redis.get(this.#keys.floor)) ?? undefined
  }

  /** The entries in Redis, oldest first. The bounds are ids as XRANGE takes them: `(` before an id excludes it. */
  async *recent(from = '-', until = '+'): AsyncGenerator<StoredEntry & { id: string }> {
    let next = from
    for (;;) {
      const rows = await this.#options.redis.xrangeBuffer(this.#keys.stream, next, until, 'COUNT', pageSize)
      for (const row of rows) yield toStoredEntry(row)
      if (rows.length < pageSize) return
      next = `(${rows.at(-1)![0]}`
    }
  }

  /** The entries in Redis, newest first. */
  async *newest(): AsyncGenerator<StoredEntry & { id: string }> {
    let from = '+'
    for (;;) {
      const rows = await this.#options.redis.xrevrangeBuffer(this.#keys.stream, from, '-', 'COUNT', pageSize)
      for (const row of rows) yield toStoredEntry(row)
      if (rows.length < pageSize) return
      from = `(${rows.at(-1)![0]}`
    }
  }

  /** True if an entry is neither in Redis nor among the old ones that were moved to files. */
  async hasLost({ id, seq }: { id: string; seq: number }): Promise<boolean> {
    if ((await this.#options.redis.xrange(this.#keys.stream, id, id)).length > 0) return false
    return seq > (Number.parseInt((await this.floor()) ?? '', 10) || 0)
  }

  /** How many entries are in Redis. */
  async length(): Promise<number> {
    return this.#options.redis.xlen(this.#keys.stream)
  }

  /** Deletes the entries up to `id`, that one included. `floor` is its signed head. */
  async trim(id: string, floor: string): Promise<void> {
    const { stream, floor: key } = this.#keys
    await this.#options.redis.eval(trimScript, 2, stream, key, id, floor)
  }

  /**
   * Returns true only to the first process that claims this name within the time, so that one process does the work.
   */
  async claimOnce(name: string, withinSeconds = 2 * 24 * 3600): Promise<boolean> {
    return (await this.#options.redis.set(`${this.#keys.stream}:once:${name}`, '1', 'EX', withinSeconds, 'NX')) === 'OK'
  }
}

const throwUnavailable = (cause: unknown): never => {
  throw new Unavailable('audit-gone', { service: 'Redis', cause })
}

/** KEYS head; ARGV wrong right. */
const replaceHeadScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end
return 1`

/**
 * Does nothing if another process has already deleted the entry, perhaps with newer ones.
 * It trims by length, because on Redis 6.2.6 trimming by MINID can delete newer entries too.
 * KEYS stream floor; ARGV newestToDelete signedHead.
 */
const trimScript = `
if #redis.call('XRANGE', KEYS[1], ARGV[1], ARGV[1]) == 0 then return 0 end
redis.call('SET', KEYS[2], ARGV[2])
repeat
  local count = #redis.call('XRANGE', KEYS[1], '-', ARGV[1], 'COUNT', 1000)
  redis.call('XTRIM', KEYS[1], 'MAXLEN', redis.call('XLEN', KEYS[1]) - count)
until count == 0
return 1`

const sanitizeHead = (head: string): Head => (/^\d{1,15}\.([\w-]{43}|start)$/.test(head) ? head : initialHead)

/** Somebody else may have written an entry with any fields. A missing field becomes empty, so its signature is wrong. */
function toStoredEntry([id, fields]: [id: Buffer, fields: Buffer[]]): StoredEntry & { id: string } {
  const values = new Map<string, Buffer>()
  for (let i = 0; i + 1 < fields.length; i += 2) values.set(fields[i]!.toString(), fields[i + 1]!)

  const getField = (name: string) => values.get(name) ?? Buffer.alloc(0)
  // Additional fields make the entry invalid too.
  const entry = fields.length === storedFieldCount ? getField('entry') : Buffer.alloc(0)
  return { id: id.toString(), entry, prev: getField('prev'), mac: getField('mac') }
}
