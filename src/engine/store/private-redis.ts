/**
 * Starts a private Redis server for Quorum when no external one is configured.
 *
 * This file manages the server's folder. It restricts the folder's permissions, chooses where the Unix sockets go, and
 * claims (locks) the folder so that a second Quorum process can't start another server on the same files. The server
 * process itself is run by `redis-process.ts`.
 *
 * For example, with the data folder `/var/lib/quorum`, the server listens on `/var/lib/quorum/redis/redis.sock`. The
 * Quorum process that owns it listens on `claim.sock` in the same folder and responds with its process ID.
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

/**
 * A Redis (or Valkey) server that Quorum starts itself. It has no TCP port, only a Unix socket that is restricted to
 * the current user.
 */
export interface PrivateRedis {
  /**
   * The server's address for `REDIS_URL`, such as `unix:///folder/redis.sock`. It is percent-encoded like a `file:`
   * URL.
   */
  readonly url: string
  readonly socketPath: string
  /** The process id of the server. It changes with `restart()`. */
  readonly pid: number
  /** Stops the server after it has saved its data. The data of a `test` server is deleted. */
  stop(): Promise<void>
  /** Kills the server with `SIGKILL`. This loses no data, because its writes are already in the kernel's buffers. */
  kill9(): Promise<void>
  /** Starts the server again with the same data and `url`. Stops it first if it is running. */
  restart(): Promise<void>
}

export interface PrivateRedisOptions {
  /** The data folder. The server stores its files in the subfolder `redis/`. Both are created with mode 0700. */
  dir: string
  /**
   * The path of `redis-server` or `valkey-server`.
   * @default the first one found on `PATH` or in the usual install locations
   */
  binary?: string | undefined
  /**
   * With `test`, `stop()` also deletes the server's data.
   * @default 'lab'
   */
  kind?: 'lab' | 'test' | undefined
  /**
   * Called with a message if a damaged data file had to be repaired.
   * @default console.error
   */
  warn?: (line: string) => void
}

/** The longest socket path that we use. The system's limit is about 104 bytes on macOS and 108 on Linux. */
const maxSocketPathBytes = 99

/**
 * Starts a server and resolves once it responds to `PING`. The server stops when this process exits, even after a
 * crash.
 * @throws NoPrivateRedis if the folder is in use, no recent enough server is installed, or the server fails to start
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

/** Returns the absolute path of the server binary. Throws if none is installed or its version is too old. */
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

/** Returns the URL at which the private server of a data folder can be reached while it is running. */
export const privateRedisUrl = (dir: string): string =>
  pathToFileURL(getSocketPath(dir)).href.replace(/^file:/, 'unix:')

export const isPrivateRedisRunning = (dir: string): Promise<boolean> => isSocketListening(getSocketPath(dir))

/**
 * Returns whether a running Quorum process owns the private server. Checks the claim socket rather than the server's,
 * because the server keeps responding for a moment after its owner has exited.
 */
export async function isPrivateRedisClaimed(dir: string): Promise<boolean> {
  return isSocketListening(join(dirname(getSocketPath(dir)), 'claim.sock'))
}

export const hasPrivateRedisData = (dir: string): boolean => existsSync(resolve(dir, 'redis'))

/**
 * Returns the folder for the sockets. That is the server's own folder, unless its path is too long for a Unix socket,
 * in which case we use a subfolder of the system's temporary folder.
 */
function chooseSocketFolder(folder: string): string {
  if (Buffer.byteLength(join(folder, 'redis.sock')) <= maxSocketPathBytes) return folder

  const folderHash = createHash('sha256').update(`${process.getuid?.()} ${folder}`).digest('hex').slice(0, 16)
  return join(tmpdir(), `quorum-${folderHash}`)
}

/**
 * Creates the folder if necessary and makes it accessible only to the current user.
 * @throws NoPrivateRedis if it belongs to another user
 */
async function makePrivate(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const stat = await lstat(folder)
  if (!stat.isDirectory() || (process.getuid && stat.uid !== process.getuid())) {
    throw new NoPrivateRedis(`${folder} belongs to somebody else: remove it or choose another data folder.`)
  }

  await chmod(folder, 0o700)
}

/**
 * Locks the folder for this process by listening on the socket at `path`. Unlike a PID file, a socket stops responding
 * when its process is killed.
 * @throws NoPrivateRedis if another process holds the lock
 */
async function claimFolder(path: string, folder: string): Promise<Server> {
  const holderPid = await readSocketReply(path)
  if (holderPid !== undefined) {
    throw new NoPrivateRedis(
      `Another Quorum (process ${holderPid}) already runs with ${dirname(folder)}: stop it, or give this one another data folder.`,
    )
  }

  // Nothing is listening, so any socket file was left behind by a killed process.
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

/** Connects to a socket and returns the response, or `undefined` if no process is listening. */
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
