/**
 * Handles a Redis failover that happens behind a single address, as it does with hosted Redis services.
 *
 * After the failover, the address points to the new primary. Open connections, however, stay with the old server, which
 * has become a replica or has stopped responding. A connection that only subscribes would never notice this, so as soon
 * as one connection detects the failover, we reconnect all of this process's connections. The address may keep pointing
 * to the old server for a while, so connections that can afford to wait use `PrimaryConnector`, which rejects replicas.
 */
import { connect as connectTcp, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { AbstractConnector, type Redis } from 'ioredis'
import type { RedisAddress } from '../../config/redis-url.ts'

/**
 * Returns whether a command failed because the server is a replica, in which case none of the command was executed.
 * `UNBLOCKED` is the error that interrupts a BullMQ worker's blocking call at the moment of the failover.
 */
export const isRefusedByReplica = ({ message }: Error): boolean =>
  /\b(?:READONLY|MASTERDOWN) |^UNBLOCKED .*state changed/.test(message)

/** The event that is emitted on a connection just before we deliberately disconnect and reconnect it. */
export const leavingEvent = 'leaving'

const connectionsByAddress = new WeakMap<RedisAddress, Set<Redis>>()

/** Registers a connection for `reconnectAll`. If its socket times out, all connections to `address` are reconnected. */
export function followFailovers(redis: Redis, address: RedisAddress): void {
  const connections = connectionsByAddress.get(address) ?? new Set()
  connectionsByAddress.set(address, connections)

  redis.on('ready', () => connections.add(redis))
  redis.on('close', () => connections.delete(redis))
  redis.on('error', ({ message }) => {
    if (message.startsWith('Socket timeout')) reconnectAll(address)
  })
}

/** Reconnects all of this process's open connections to `address`. */
export function reconnectAll(address: RedisAddress): void {
  for (const redis of connectionsByAddress.get(address) ?? []) {
    if (!redis.stream.writable) continue

    // Lift the listener limit, because ioredis adds a listener for every further command that the replica rejects.
    redis.stream.setMaxListeners(0)
    redis.emit(leavingEvent)
    // `true` makes ioredis reconnect afterwards.
    redis.disconnect(true)
  }
}

interface TcpOptions {
  host: string
  port: number
  tls?: ConnectionOptions
  disconnectTimeout: number
}

/**
 * A connector that makes ioredis keep reconnecting until the address points to a primary, as it already does with
 * Sentinel.
 */
export class PrimaryConnector extends AbstractConnector {
  readonly #options: TcpOptions

  constructor(options: unknown) {
    super((options as TcpOptions).disconnectTimeout)
    this.#options = options as TcpOptions
  }

  async connect(): Promise<Socket> {
    const { host, port, tls } = this.#options
    this.stream = tls ? connectTls({ host, port, ...tls }) : connectTcp({ host, port })
    return this.stream.once('error', (error) => {
      this.firstError = error
    })
  }

  /** Accepts the server unless its `INFO` response shows that it is a read-only replica. */
  override check(info: Record<string, string>): boolean {
    return info.slave_read_only !== '1'
  }
}
