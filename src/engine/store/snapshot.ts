/**
 * Reads and writes all Redis keys of an installation as plain values, for backup and restore. Unlike the output of
 * DUMP, these do not depend on the version of Redis or Valkey.
 *
 * Quorum may be running during a backup, so one Lua script reads the keys at a single moment; only the bulk of the
 * audit stream is read beforehand. A restore replaces the keys in one transaction. For example, a hash with two fields
 * becomes `rows: [[field1, value1], [field2, value2]]`, which are the arguments of the HSET that recreates it.
 */
import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import type { Redis } from './redis.ts'

const maxRowsPerCommand = 500

/** Texts hold one byte per character (Latin-1), so that values which are not UTF-8 survive too. */
export const storedKey = z.object({
  key: z.string(),
  type: z.enum(['string', 'hash', 'list', 'set', 'zset', 'stream']),
  expiresAtMs: z.number().optional(),
  /** The arguments of each command that fills the key: a field and its value, a score and its member, and so on. */
  rows: z.array(z.array(z.string()).min(1)),
})
export type StoredKey = z.output<typeof storedKey>

const fillCommands = { string: 'SET', hash: 'HSET', list: 'RPUSH', set: 'SADD', zset: 'ZADD', stream: 'XADD' } as const

const auditEntriesPerPage = 1000

/**
 * One script reads the keys, so that jobs, queues and the audit trail are of the same moment. Of the audit stream it returns
 * the length and only the entries that the pages did not have. It skips the entries of other installations' audit streams.
 * ARGV pattern auditKey firstUnreadId.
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

/** Leaves out other installations whose prefix begins with this one, such as `quorum:test`. Each has an audit trail. */
function filterInstallationKeys(keys: readonly string[], prefix: string): Set<string> {
  const auditPrefixes = keys.filter((key) => key.endsWith(':audit:head')).map((key) => key.replace(/audit:head$/, ''))
  const otherPrefixes = auditPrefixes.filter((start) => start !== `${prefix}:`)
  return new Set(keys.filter((key) => !otherPrefixes.some((start) => key.startsWith(start))))
}

/**
 * All keys as of one moment. Redis needs several times the size of a script's result in memory and serves nobody meanwhile,
 * so the audit stream, which is most of the data, is read in pages beforehand.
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
      // Entries are only added at the end and deleted at the start, so the newest ones are the stream that the script saw.
      const allRows = pagedRows.concat(rows)
      rows = allRows.slice(allRows.length - streamLength)
    }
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

/** The start for XRANGE that follows these rows of a stream. */
function startAfter(rows: StoredKey['rows']): string {
  const lastId = rows.at(-1)?.[0]
  return lastId === undefined ? '-' : `(${lastId}`
}

const toRow = (values: Buffer[]): string[] => values.map((bytes) => bytes.toString('latin1'))

/** Replaces all keys of the installation in one transaction. What has expired since the snapshot is left out. */
export async function writeSnapshot(redis: Redis, prefix: string, keys: readonly StoredKey[]): Promise<void> {
  const existingKeys = filterInstallationKeys(await redis.keys(`${prefix}:*`), prefix)
  const transaction = redis.multi()
  for (const key of existingKeys) transaction.del(key)

  for (const { key, type, rows, expiresAtMs } of keys) {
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

/** ioredis needs much less memory for a text than for a Buffer, so only what is not UTF-8 stays one. */
function toArgument(latin1: string): string | Buffer {
  const bytes = Buffer.from(latin1, 'latin1')
  return isUtf8(bytes) ? bytes.toString() : bytes
}
