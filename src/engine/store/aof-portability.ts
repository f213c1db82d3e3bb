/**
 * Keeps the files of the private Redis readable when its program is replaced, as when a distribution changes from Redis
 * to Valkey. Used by redis-process.ts.
 *
 * By default, an append-only file begins with a binary snapshot (RDB), whose format differs between the two servers and
 * their versions. Quorum has the server write plain commands instead. Folders of Quorum 0.5.0 and earlier still have a
 * snapshot, which is replaced at the first start. The server switches to the new file only when it is complete, so an
 * interrupted replacement loses nothing and is repeated at the next start.
 */
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { bestEffort } from '../../core/observed.ts'
import { listAofFiles } from './aof-repair.ts'
import { findServer } from './redis-server.mjs'

/** Enough for a snapshot's signature and the version of the server that wrote it. */
const headerBytes = 64
const probeIntervalMs = 25

/** What a server logs about intact data in a format, or with a command, that it does not know. */
const foreignDataPattern = /Can't handle|Wrong signature|Unknown RDB|Unknown command|Bad file format .*\.rdb/

async function readHeader(folder: string): Promise<string> {
  const [firstFile] = await listAofFiles(folder)
  if (firstFile === undefined) return ''

  const reading = buffer(createReadStream(firstFile, { end: headerBytes }))
  const header = await bestEffort(reading, 'a new folder has no file yet', Buffer.alloc(0))
  return header.toString('latin1')
}

export async function beginsWithSnapshot(folder: string): Promise<boolean> {
  return /^(?:REDIS|VALKEY)/.test(await readHeader(folder))
}

/**
 * Returns the arguments with which a server also tries a snapshot of a newer Redis. Valkey 9 then loads one that has
 * only the types of data that it knows, and refuses any other. Other servers would not start with this setting.
 */
export function listSnapshotArguments(binary: string): string[] {
  const server = findServer([binary])
  const canTryNewerFormat = server?.isValkey && Number.parseInt(server.version ?? '', 10) >= 9
  return canTryNewerFormat ? ['--rdb-version-check', 'relaxed'] : []
}

/**
 * Has the running server rewrite its file, and waits for that. A failure is only a warning: the old file still works.
 */
export async function replaceSnapshot(folder: string, socketPath: string, warn: (line: string) => void): Promise<void> {
  await bestEffort(rewriteAof(socketPath), 'the file itself shows whether it was rewritten')
  if (!(await beginsWithSnapshot(folder))) return

  warn(
    `The private Redis could not rewrite its data in the form that both Redis and Valkey read. Nothing is lost, and the next start tries again. Check the free space of ${folder}.`,
  )
}

async function rewriteAof(socketPath: string): Promise<void> {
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
 * Explains a failed start if the server's log shows that another server wrote the data. Otherwise returns undefined.
 */
export async function describeForeignData(folder: string, binary: string, log: string): Promise<string | undefined> {
  if (!foreignDataPattern.test(log)) return undefined

  const writer = nameWriter(await readHeader(folder))
  return [
    `The private Redis cannot start: ${binary} cannot read the data in ${folder}, which ${writer} wrote. Nothing is lost.`,
    'Install that server again, or put it first on the PATH under the name redis-server, and run: quorum backup',
    'That also rewrites the data in a form that both Redis and Valkey read. Then start Quorum with the new server.',
    'If that fails too, move the folder "redis" out of the data folder and run, with the new server: quorum restore FILE',
  ].join('\n')
}

/** A snapshot's first field is `redis-ver` or `valkey-ver`, followed by one byte of length and the version. */
function nameWriter(header: string): string {
  const [, product, version] = /(redis|valkey)-ver.(\d+\.\d+\.\d+)/s.exec(header) ?? []
  if (version === undefined) return 'another server'
  return `${product === 'valkey' ? 'Valkey' : 'Redis'} ${version}`
}
