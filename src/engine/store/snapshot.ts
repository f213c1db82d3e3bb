/**
 * Reads and writes all of an installation's Redis keys as plain values, for backup and restore. Unlike the output of
 * `DUMP`, these values don't depend on the Redis or Valkey version. For example, a hash with two fields becomes
 * `rows: [[field1, value1], [field2, value2]]`, which are the arguments of the `HSET` that recreates it.
 *
 * Quorum may be running during a backup, so a single Lua script reads all keys atomically. Only the bulk of the audit
 * stream is read beforehand. A restore replaces the keys in one transaction.
 */
import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import type { Redis } from './redis.ts'

const maxRowsPerCommand = 500

/** One Redis key in a snapshot. Values are decoded as Latin-1, so that bytes that aren't valid UTF-8 survive. */
export const storedKey = z.object({
  key: z.string(),
  type: z.enum(['string', 'hash', 'list', 'set', 'zset', 'stream']),
  expiresAtMs: z.number().optional(),
  /** The key's items, as arguments for the command that adds them: a field and value, a score and member, and so on. */
  rows: z.array(z.array(z.string()).min(1)),
})
export type StoredKey = z.output<typeof storedKey>

const fillCommands = { string: 'SET', hash: 'HSET', list: 'RPUSH', set: 'SADD', zset: 'ZADD', stream: 'XADD' } as const

const auditEntriesPerPage = 1000

/**
 * Reads all matching keys atomically, so that jobs, queues and the audit trail are consistent with each other. For our
 * audit stream, it returns the length and only the entries that haven't been read yet. It skips the entries of other
 * installations' audit streams.
 *
 * ARGV: key pattern, audit stream key, `XRANGE` start of the unread entries
 */
const readScript = `
local function rowsOf(key, kind)
  local rows = {}
  if kind == 'string' then return {{redis.call('GET', key)}} end
  if kind == 'stream' then
    local from = '-'
    if key == ARGV[2] then from = ARGV[3]
    elseif key:sub(-6) == ':audit' and redis.call('EXISTS', key .. ':head') == 1 then return rows end
    for i, entry in ipairs(redis.call('XRANGE', key, from, '+')) do rows[i] = {entry[1], unpack(entry[2])} end
  elseif kind == 'hash' then
    local flat = redis.call('HGETALL', key)
    for i = 1, #flat, 2 do rows[#rows + 1] = {flat[i], flat[i + 1]} end
  elseif kind == 'zset' then
    local flat = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
    for i = 1, #flat, 2 do rows[#rows + 1] = {flat[i + 1], flat[i]} end
  else
    local members = kind == 'set' and redis.call('SMEMBERS', key) or redis.call('LRANGE', key, 0, -1)
    for i, member in ipairs(members) do rows[i] = {member} end
  end
  return rows
end
local keys = {}
for i, key in ipairs(redis.call('KEYS', ARGV[1])) do
  local kind = redis.call('TYPE', key).ok
  keys[i] = {key, kind, redis.call('PTTL', key), rowsOf(key, kind), kind == 'stream' and redis.call('XLEN', key) or 0}
end
return keys`

type ScriptReply = [key: Buffer, type: Buffer, ttlMs: number, rows: Buffer[][], streamLength: number][]

/**
 * Filters out the keys of other installations whose prefix starts with ours, such as `quorum:test` for `quorum`. We
 * recognize an installation by its `audit:head` key.
 */
function filterInstallationKeys(keys: readonly string[], prefix: string): Set<string> {
  const auditPrefixes = keys.filter((key) => key.endsWith(':audit:head')).map((key) => key.replace(/audit:head$/, ''))
  const otherPrefixes = auditPrefixes.filter((start) => start !== `${prefix}:`)
  return new Set(keys.filter((key) => !otherPrefixes.some((start) => key.startsWith(start))))
}

/**
 * Returns a consistent snapshot of the installation's keys. The audit stream, which is most of the data, is read in
 * pages first, because a script blocks Redis and needs several times the size of its result in memory.
 */
export async function readSnapshot(redis: Redis, prefix: string): Promise<StoredKey[]> {
  const auditKey = `${prefix}:audit`
  const pagedRows = await readStreamInPages(redis, auditKey)

  const nowMs = Date.now()
  const args = [`${prefix}:*`, auditKey, startAfter(pagedRows)]
  const reply = (await redis.callBuffer('EVAL', readScript, 0, ...args)) as ScriptReply
  const names = reply.map(([key]) => key.toString())
  const installationKeys = filterInstallationKeys(names, prefix)

  const keys: StoredKey[] = []
  for (const [name, type, ttlMs, scriptRows, streamLength] of reply) {
    const key = name.toString()
    if (!installationKeys.has(key)) continue

    let rows = scriptRows.map(toRow)
    if (key === auditKey && type.toString() === 'stream') {
      // The stream may have been trimmed since we read the pages. Entries are only appended at the end and deleted from
      // the start, so the last `streamLength` entries are the ones that the script saw.
      const allRows = pagedRows.concat(rows)
      rows = allRows.slice(allRows.length - streamLength)
    }
    // A negative TTL means that the key doesn't expire.
    const expiresAtMs = ttlMs < 0 ? undefined : nowMs + ttlMs
    keys.push({ key, type: storedKey.shape.type.parse(type.toString()), expiresAtMs, rows })
  }
  return keys
}

async function readStreamInPages(redis: Redis, key: string): Promise<StoredKey['rows']> {
  const rows: StoredKey['rows'] = []
  if ((await redis.type(key)) !== 'stream') return rows

  for (;;) {
    const page = await redis.xrangeBuffer(key, startAfter(rows), '+', 'COUNT', auditEntriesPerPage)
    for (const [id, fields] of page) rows.push(toRow([id, ...fields]))
    if (page.length < auditEntriesPerPage) return rows
  }
}

/** Returns the `XRANGE` start argument that continues after these stream rows. */
function startAfter(rows: StoredKey['rows']): string {
  const lastId = rows.at(-1)?.[0]
  return lastId === undefined ? '-' : `(${lastId}`
}

const toRow = (values: Buffer[]): string[] => values.map((bytes) => bytes.toString('latin1'))

/**
 * Replaces all of the installation's keys in one transaction. Keys that have expired since the snapshot are dropped.
 */
export async function writeSnapshot(redis: Redis, prefix: string, keys: readonly StoredKey[]): Promise<void> {
  const existingKeys = filterInstallationKeys(await redis.keys(`${prefix}:*`), prefix)
  const transaction = redis.multi()
  for (const key of existingKeys) transaction.del(key)

  for (const { key, type, rows, expiresAtMs } of keys) {
    // `XADD` takes only one entry, while the other commands take many.
    const rowsPerCommand = type === 'stream' ? 1 : maxRowsPerCommand
    for (let i = 0; i < rows.length; i += rowsPerCommand) {
      const values = rows.slice(i, i + rowsPerCommand).flat()
      transaction.call(fillCommands[type], key, ...values.map(toArgument))
    }
    if (expiresAtMs !== undefined) transaction.pexpire(key, expiresAtMs - Date.now())
  }

  const results = await transaction.exec()
  for (const [error] of results ?? []) {
    if (error) throw error
  }
}

/** Decodes a stored value. Uses a string if it is valid UTF-8, because ioredis needs far more memory for a Buffer. */
function toArgument(latin1: string): string | Buffer {
  const bytes = Buffer.from(latin1, 'latin1')
  return isUtf8(bytes) ? bytes.toString() : bytes
}
