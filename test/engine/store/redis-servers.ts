/** Starts real Redis servers on 127.0.0.1, for testing what happens when a replica takes over from the primary. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { Redis } from 'ioredis'
import { findFreePort } from '../../fixtures/free-port.ts'
import { until } from '../../until.ts'

export interface Server {
  port: number
  child: ChildProcess
  redis: Redis
}

export class RedisServers {
  readonly #folder: string
  readonly #closers: (() => void)[] = []

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Starts `redis-server` or `valkey-server` on a free port, with `config` as additional lines of redis.conf. */
  async start(config: string[], ...flags: string[]): Promise<Server> {
    const port = await findFreePort()
    const cwd = await mkdtemp(join(this.#folder, 'server-'))
    await writeFile(join(cwd, 'redis.conf'), ['bind 127.0.0.1', `port ${port}`, ...config].join('\n'))
    const script = 'exec "$(command -v redis-server || command -v valkey-server)" redis.conf "$@"'
    const child = spawn('/bin/sh', ['-c', script, 'sh', ...flags], { cwd, stdio: 'ignore' })
    const redis = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null }).on('error', () => {})
    this.#closers.push(() => {
      redis.disconnect()
      child.kill('SIGKILL')
    })

    await until(() => redis.status === 'ready', 'redis-server')
    return { port, child, redis }
  }

  async startPair(): Promise<[primary: Server, replica: Server]> {
    const syncAtOnce = 'repl-diskless-sync-delay 0'
    const primary = await this.start([syncAtOnce])
    const replica = await this.start([syncAtOnce, `replicaof 127.0.0.1 ${primary.port}`])
    await untilReplicated(primary, replica)
    return [primary, replica]
  }

  /**
   * Opens a TCP proxy with a fixed URL. Assign to the result's `server` to send new connections elsewhere. Existing
   * connections aren't affected.
   */
  async openAddress(server: Server): Promise<{ url: string; server: Server }> {
    const forwarder = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      pipeline(socket, connect({ port: address.server.port, host: '127.0.0.1', noDelay: true }), socket, () => {})
    }).listen(0, '127.0.0.1')
    this.#closers.push(() => forwarder.close())

    await once(forwarder, 'listening')
    const address = { url: `redis://127.0.0.1:${(forwarder.address() as AddressInfo).port}`, server }
    return address
  }

  close(): void {
    for (const close of this.#closers) close()
  }
}

/** Writes a marker to the primary and waits until it has reached the replica. */
export async function untilReplicated(primary: Server, replica: Server): Promise<void> {
  const mark = await primary.redis.incr('mark')
  await until(async () => Number(await replica.redis.get('mark').catch(() => 0)) === mark, 'the replica')
}

/** Promotes the replica. The old primary keeps running as a replica, and its clients stay connected. */
export async function swapRoles(primary: Server, replica: Server): Promise<void> {
  await primary.redis.replicaof('127.0.0.1', replica.port)
  await replica.redis.replicaof('NO', 'ONE')
}
