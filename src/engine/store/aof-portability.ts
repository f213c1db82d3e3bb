/**
 * Keeps the data files of the private Redis (the server that Quorum runs itself) readable when the server program is
 * replaced, for example when a distribution switches from Redis to Valkey. Used by redis-process.ts.
 *
 * By default, an append-only file (AOF) begins with a binary snapshot (RDB), whose format differs between the two
 * servers and between versions. Quorum configures the server to write plain commands instead. Data folders from Quorum
 * 0.5.0 and earlier still have a snapshot, which we replace at the first startup. The server only switches to the new
 * file once it is complete, so an interrupted replacement loses nothing and is repeated at the next startup.
 */
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { bestEffort } from '../../core/observed.ts'
import { listAofFiles } from './aof-repair.ts'
import { findServer } from './redis-server.mjs'

/** How much of the file we read. This covers a snapshot's signature and the version of the server that wrote it. */
const headerBytes = 64
const probeIntervalMs = 25

/** Matches what a server logs when the data is intact but uses a format or command that it doesn't know. */
const foreignDataPattern = /Can't handle|Wrong signature|Unknown RDB|Unknown command|Bad file format .*\.rdb/

/** Returns the first bytes of the first append-only file as text, or an empty string if there is no such file. */
async function readHeader(folder: string): Promise<string> {
  const [firstFile] = await listAofFiles(folder)
  if (firstFile === undefined) return ''

  const headerRead = buffer(createReadStream(firstFile, { end: headerBytes }))
  const header = await bestEffort(headerRead, 'a new folder has no file yet', Buffer.alloc(0))
  return header.toString('latin1')
}

export async function beginsWithSnapshot(folder: string): Promise<boolean> {
  return /^(?:REDIS|VALKEY)/.test(await readHeader(folder))
}

/**
 * Returns the command-line arguments that make the server try to load a snapshot from a newer Redis. Valkey 9 then
 * loads the snapshot if it knows all of the data types in it, and rejects it otherwise. Other servers get no arguments,
 * because they wouldn't start with this setting.
 */
export function listSnapshotArguments(binary: string): string[] {
  const server = findServer([binary])
  const canTryNewerFormat = server?.isValkey && Number.parseInt(server.version ?? '', 10) >= 9
  return canTryNewerFormat ? ['--rdb-version-check', 'relaxed'] : []
}

/**
 * Tells the running server to rewrite its append-only file, and waits until it is done. If the snapshot is still there
 * afterwards, we only warn, because the old file still works.
 */
export async function replaceSnapshot(folder: string, socketPath: string, warn: (line: string) => void): Promise<void> {
  await bestEffort(rewriteAof(socketPath), 'the file itself shows whether it was rewritten')
  if (!(await beginsWithSnapshot(folder))) return

  warn(
    `The private Redis could not rewrite its data in the form that both Redis and Valkey read. Nothing is lost, and the next start tries again. Check the free space of ${folder}.`,
  )
}

async function rewriteAof(socketPath: string): Promise<void> {
  // Don't reconnect. Connection errors reject the commands below, so the `error` event can be ignored.
  const redis = new Redis({ path: socketPath, retryStrategy: () => null })
  redis.on('error', () => {})
  try {
    await redis.bgrewriteaof()
    while (/aof_rewrite_(?:in_progress|scheduled):1/.test(await redis.info('persistence'))) await delay(probeIntervalMs)
  } finally {
    redis.disconnect()
  }
}

/**
 * Returns an explanation for a failed startup if the server's log shows that a different server wrote the data, and
 * `undefined` otherwise.
 */
export async function describeForeignData(folder: string, binary: string, log: string): Promise<string | undefined> {
  if (!foreignDataPattern.test(log)) return undefined

  const writer = identifyWritingServer(await readHeader(folder))
  return [
    `The private Redis cannot start: ${binary} cannot read the data in ${folder}, which ${writer} wrote. Nothing is lost.`,
    'Install that server again, or put it first on the PATH under the name redis-server, and run: quorum backup',
    'That also rewrites the data in a form that both Redis and Valkey read. Then start Quorum with the new server.',
    'If that fails too, move the folder "redis" out of the data folder and run, with the new server: quorum restore FILE',
  ].join('\n')
}

/**
 * Returns the name and version of the server that wrote a snapshot, such as `Redis 7.2.4`. A snapshot's first field is
 * `redis-ver` or `valkey-ver`, followed by a length byte and the version.
 */
function identifyWritingServer(header: string): string {
  const [, product, version] = /(redis|valkey)-ver.(\d+\.\d+\.\d+)/s.exec(header) ?? []
  if (version === undefined) return 'another server'
  return `${product === 'valkey' ? 'Valkey' : 'Redis'} ${version}`
}
