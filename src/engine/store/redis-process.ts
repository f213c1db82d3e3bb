/**
 * Runs the private Redis: the server that Quorum starts on a Unix socket when no other server is configured.
 *
 * A child process keeps running when its parent is killed, and two servers in one folder would corrupt its files. We
 * therefore run the server under a small shell script, the "guard", which stops it as soon as Quorum's end of a pipe
 * closes. Before starting, we wait for any previous server to exit, and repair the append-only file if a power cut has
 * damaged it.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createConnection, Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { bestEffort } from '../../core/observed.ts'
import { beginsWithSnapshot, describeForeignData, listSnapshotArguments, replaceSnapshot } from './aof-portability.ts'
import { describeAofDamage, repairAof } from './aof-repair.ts'

const logTailLines = 5

/** Thrown if the private Redis can't be used. The message tells the admin what to do. */
export class NoPrivateRedis extends Error {
  override readonly name = 'NoPrivateRedis'
}

export interface RedisProcess {
  /** The process ID of the server itself, not of the guard script. */
  readonly pid: number
  /** Sends `SIGTERM`, followed by `SIGKILL` after five seconds. Resolves once the server has exited. */
  end(): Promise<void>
  kill9(): Promise<void>
}

/** How long the server may take to load its data. */
const startTimeoutMs = 60_000
/** How long to wait for the server of a previous, killed Quorum process to stop. */
const oldServerTimeoutMs = 10_000
const probeIntervalMs = 25

/**
 * A shell script that starts the server and stops it when this process exits. It detects the exit by reading from a
 * pipe that only this process holds open, which the kernel closes even after a `SIGKILL`.
 *
 * Its arguments are the server binary, the log file and the server's arguments. It prints the server's process ID and
 * exits with the server's exit code. It sets `LC_ALL=C` because Redis 7.2 and later exit if the shell's locale isn't
 * installed, which is common over SSH.
 */
const guardScript = `
umask 077
export LC_ALL=C PATH="$PATH:/usr/bin:/bin"
program=$1 log=$2
shift 2
exec 3<&0 </dev/null
"$program" "$@" 3<&- >"$log" 2>&1 &
server=$!
echo "$server"
(
  while read -r _ <&3; do :; done
  kill -TERM "$server"
  tries=0
  while [ "$tries" -lt 50 ] && kill -0 "$server"; do sleep 0.1; tries=$((tries + 1)); done
  kill -KILL "$server"
) >/dev/null 2>&1 &
guard=$!
wait "$server"
code=$?
kill -KILL "$guard"
exit "$code"
`

function buildServerArguments(folder: string, socketPath: string): string[] {
  const settings = {
    '--port': '0',
    '--unixsocket': socketPath,
    '--unixsocketperm': '700',
    '--dir': folder,
    '--appendonly': 'yes',
    '--appendfsync': 'everysec',
    // Keep snapshots out of the file. Redis and Valkey can load each other's commands, but not snapshots.
    '--aof-use-rdb-preamble': 'no',
    '--save': '',
    '--maxmemory-policy': 'noeviction',
  }
  return Object.entries(settings).flat()
}

/**
 * Starts the server and resolves once it has loaded its data.
 * @throws NoPrivateRedis with an explanation or the end of the server's log, if it fails to start
 */
export async function launchRedis(options: {
  folder: string
  socketPath: string
  binary: string
  warn(line: string): void
}): Promise<RedisProcess> {
  const { folder, socketPath, binary } = options
  await waitUntilSocketIsFree(socketPath, folder)

  const repair = await repairAof(folder)
  if (repair.kind === 'refused') throw new NoPrivateRedis(repair.message)
  if (repair.kind === 'repaired') options.warn(repair.message)

  const logPath = join(folder, 'redis.log')
  // With `sh -c`, the argument after the script (`quorum-redis`) is only its name, `$0`.
  const args = ['-c', guardScript, 'quorum-redis', binary, logPath, ...buildServerArguments(folder, socketPath)]
  const hasSnapshot = await beginsWithSnapshot(folder)
  if (hasSnapshot) args.push(...listSnapshotArguments(binary))

  // Run it detached, so that Ctrl-C in a terminal doesn't stop Redis before the running jobs have been requeued.
  const guard = spawn('/bin/sh', args, { cwd: folder, detached: true, stdio: ['pipe', 'pipe', 'ignore'] })
  guard.stdin?.on('error', () => {})

  const exit = once(guard, 'exit')
  // Each startup step below races against this promise, so that it fails as soon as the server exits.
  const rejectOnExit = exit.then(async ([code]) => {
    throw new NoPrivateRedis(await describeExit(code, logPath))
  })
  rejectOnExit.catch(() => {})

  // Closing the pipe tells the guard to stop the server. `ref` keeps this process alive until it has.
  const end = async () => {
    guard.ref()
    guard.stdin?.end()
    await exit
  }

  try {
    const pid = Number(await Promise.race([readFirstLine(guard), rejectOnExit]))
    await waitUntilReady(socketPath, rejectOnExit)
    if (hasSnapshot) await Promise.race([replaceSnapshot(folder, socketPath, options.warn), rejectOnExit])
    unref(guard)
    return { pid, end, kill9: () => kill9(pid, guard, end) }
  } catch (error) {
    await end()
    const reason =
      (await describeAofDamage(folder)) ?? (await describeForeignData(folder, binary, await readLog(logPath)))
    throw reason === undefined ? error : new NoPrivateRedis(reason, { cause: error })
  }
}

/** Waits for the server of a killed process to stop, because two servers must never write to the same folder. */
async function waitUntilSocketIsFree(socketPath: string, folder: string): Promise<void> {
  const deadlineMs = performance.now() + oldServerTimeoutMs
  while (await isSocketListening(socketPath)) {
    if (performance.now() > deadlineMs) {
      throw new NoPrivateRedis(`A Redis server of an earlier run still uses ${folder}: stop it, then start again.`)
    }
    await delay(probeIntervalMs)
  }
}

export async function isSocketListening(socketPath: string): Promise<boolean> {
  const socket = createConnection(socketPath)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

async function readFirstLine(guard: ChildProcess): Promise<string> {
  if (!guard.stdout) throw new Error('the guard was started without a pipe')
  const [line] = await once(createInterface({ input: guard.stdout }), 'line')
  return line
}

/** Waits for the server to load its data. ioredis holds back the first command (our `PING`) until then. */
async function waitUntilReady(socketPath: string, rejectOnExit: Promise<never>): Promise<void> {
  const deadlineMs = performance.now() + startTimeoutMs
  const retryStrategy = () => (performance.now() > deadlineMs ? null : probeIntervalMs)
  const redis = new Redis({ path: socketPath, maxRetriesPerRequest: null, retryStrategy })
  redis.on('error', () => {})
  try {
    await Promise.race([redis.ping(), rejectOnExit])
  } finally {
    redis.disconnect()
  }
}

/** Allows this process to exit while the server is still running. */
function unref(guard: ChildProcess): void {
  guard.stdout?.destroy()
  if (guard.stdin instanceof Socket) guard.stdin.unref()
  guard.unref()
}

async function kill9(pid: number, guard: ChildProcess, end: () => Promise<void>): Promise<void> {
  if (guard.exitCode === null && guard.signalCode === null) process.kill(pid, 'SIGKILL')
  await end()
}

function readLog(logPath: string): Promise<string> {
  return bestEffort(readFile(logPath, 'utf8'), 'the log only adds detail to a failure', '')
}

async function describeExit(code: number | null, logPath: string): Promise<string> {
  const logText = await readLog(logPath)
  const logTail = logText.trim().split('\n').slice(-logTailLines).join('\n')
  return `The private Redis ended with code ${code}; the end of ${logPath}:\n${logTail}`
}
