/**
 * Gives Quorum a Redis server of its own when none is configured.
 *
 * This file manages the server's folder: it makes it private, chooses where the Unix sockets go, and claims it so that
 * a second Quorum process cannot start another server on the same files. redis-process.ts runs the server itself.
 *
 * With the data folder `/var/lib/quorum`, the server listens on `/var/lib/quorum/redis/redis.sock`, and the owning
 * process answers with its id on `claim.sock` next to it.
 */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chmod, lstat, mkdir, rm } from 'node:fs/promises'
import { createConnection, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isSocketListening, launchRedis, NoPrivateRedis } from './redis-process.ts'
import {
  describeOldServer,
  findNewerServerSource,
  findServer,
  isTooOld,
  minRedisVersion,
  serverNames,
} from './redis-server.mjs'

export { NoPrivateRedis }

/** A Redis (or Valkey) server that Quorum starts itself. It has no TCP port, only a unix socket for this user. */
export interface PrivateRedis {
  /** For `REDIS_URL`: `unix:///folder/redis.sock`, percent-encoded like a `file:` URL. */
  readonly url: string
  readonly socketPath: string
  /** The process id of the server. It changes with `restart()`. */
  readonly pid: number
  /** Stops the server after it has saved its data. The data of a `test` server is deleted. */
  stop(): Promise<void>
  /** Stops the server by SIGKILL. No data is lost: what it has written is in the kernel's buffers. */
  kill9(): Promise<void>
  /** Starts the server again with its data and the same `url`. Stops it first if it runs. */
  restart(): Promise<void>
}

export interface PrivateRedisOptions {
  /** The server stores its files in `redis/` in this folder. Both are created with mode 0700. */
  dir: string
  /** Path of redis-server or valkey-server. @default the first one on PATH and in the usual folders */
  binary?: string | undefined
  /** `test`: `stop()` deletes the data. @default 'lab' */
  kind?: 'lab' | 'test' | undefined
  /** Gets the line that says that a damaged file was repaired. @default console.error */
  warn?: (line: string) => void
}

/** Unix sockets take about 104 bytes on macOS and 108 on Linux. */
const maxSocketPathBytes = 99

/**
 * Starts a server and resolves when it answers PING. The server stops with this process, also after a crash.
 * @throws NoPrivateRedis when the folder is in use, no recent server is installed, or it does not start
 */
export async function startPrivateRedis(options: PrivateRedisOptions): Promise<PrivateRedis> {
  const binary = requireServer(options.binary === undefined ? serverNames : [options.binary])
  const folder = resolve(options.dir, 'redis')
  const socketFolder = chooseSocketFolder(folder)
  await makePrivate(folder)
  await makePrivate(socketFolder)

  const socketPath = join(socketFolder, 'redis.sock')
  const claim = await claimFolder(join(socketFolder, 'claim.sock'), folder)
  const { warn = console.error } = options
  const start = () => launchRedis({ folder, socketPath, binary, warn })
  let server = await start().catch(async (error) => {
    await releaseClaim(claim)
    throw error
  })

  return {
    url: privateRedisUrl(options.dir),
    socketPath,
    get pid() {
      return server.pid
    },
    async stop() {
      await server.end()
      await releaseClaim(claim)
      if (socketFolder !== folder) await rm(socketFolder, { recursive: true, force: true })
      if (options.kind === 'test') await rm(folder, { recursive: true, force: true })
    },
    kill9: () => server.kill9(),
    async restart() {
      await server.end()
      server = await start()
    },
  }
}

function requireServer(names: readonly string[]): string {
  const server = findServer(names)
  if (!server) {
    throw new NoPrivateRedis(
      `Neither redis-server nor valkey-server is installed: install one (apt install redis-server, brew install redis), or set REDIS_URL to a Redis that runs. If your system's package is older than ${minRedisVersion}: ${findNewerServerSource()}`,
    )
  }
  if (isTooOld(server.version)) throw new NoPrivateRedis(describeOldServer(server.path, server.version))
  return resolve(server.path)
}

const getSocketPath = (dir: string): string => join(chooseSocketFolder(resolve(dir, 'redis')), 'redis.sock')

/** The address that the server of a data folder has while it runs. */
export const privateRedisUrl = (dir: string): string =>
  pathToFileURL(getSocketPath(dir)).href.replace(/^file:/, 'unix:')

export const isPrivateRedisRunning = (dir: string): Promise<boolean> => isSocketListening(getSocketPath(dir))

/** The server of a process that has just ended answers for a moment longer, so the process itself is asked. */
export async function isPrivateRedisClaimed(dir: string): Promise<boolean> {
  return isSocketListening(join(dirname(getSocketPath(dir)), 'claim.sock'))
}

export const hasPrivateRedisData = (dir: string): boolean => existsSync(resolve(dir, 'redis'))

/** Sockets are in the data folder. If its path is too long for a socket, they get a folder in the temporary folder. */
function chooseSocketFolder(folder: string): string {
  if (Buffer.byteLength(join(folder, 'redis.sock')) <= maxSocketPathBytes) return folder

  const folderHash = createHash('sha256').update(`${process.getuid?.()} ${folder}`).digest('hex').slice(0, 16)
  return join(tmpdir(), `quorum-${folderHash}`)
}

/** Creates a folder that only this user can read. @throws NoPrivateRedis if it belongs to somebody else */
async function makePrivate(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const stat = await lstat(folder)
  if (!stat.isDirectory() || (process.getuid && stat.uid !== process.getuid())) {
    throw new NoPrivateRedis(`${folder} belongs to somebody else: remove it or choose another data folder.`)
  }

  await chmod(folder, 0o700)
}

/**
 * Makes sure that only this process uses the folder. It listens on a socket there. Unlike a file with a process id, a
 * socket stops answering when its process is killed.
 */
async function claimFolder(path: string, folder: string): Promise<Server> {
  const holderPid = await readSocketReply(path)
  if (holderPid !== undefined) {
    throw new NoPrivateRedis(
      `Another Quorum (process ${holderPid}) already runs with ${dirname(folder)}: stop it, or give this one another data folder.`,
    )
  }

  await rm(path, { force: true })
  const server = createServer((socket) => socket.on('error', () => {}).end(`${process.pid}`)).unref()
  server.listen(path)
  await once(server, 'listening')
  return server
}

async function releaseClaim(claim: Server): Promise<void> {
  claim.close()
  await once(claim, 'close')
}

/** Returns what the process that listens on a socket answers, or undefined if nobody listens. */
async function readSocketReply(path: string): Promise<string | undefined> {
  const socket = createConnection(path)
  try {
    let reply = ''
    for await (const chunk of socket.setEncoding('utf8')) reply += chunk
    return reply
  } catch {
    return undefined
  }
}
