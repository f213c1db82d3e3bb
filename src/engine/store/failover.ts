/**
 * Follows a Redis failover behind one address, as hosted services make it.
 *
 * The address then leads to the new primary, but open connections stay with the old one, which has become a replica or
 * has fallen silent. A connection that only subscribes would never notice. So when one connection finds out, all of this
 * process connect again. The address may lag behind for a while, and a connection that can wait accepts no replica.
 */
import { connect as connectTcp, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { AbstractConnector, type Redis } from 'ioredis'
import type { RedisAddress } from '../../config/redis-url.ts'

/** A replica has carried out nothing of the command. `UNBLOCKED` ends the wait of a BullMQ worker at the very failover. */
export const isRefusedByReplica = ({ message }: Error): boolean =>
  /\b(?:READONLY|MASTERDOWN) |^UNBLOCKED .*state changed/.test(message)

/** The event by which a connection learns that it is about to be replaced on purpose. */
export const leavingEvent = 'leaving'

const connectionsByAddress = new WeakMap<RedisAddress, Set<Redis>>()

export function followFailovers(redis: Redis, address: RedisAddress): void {
  const connections = connectionsByAddress.get(address) ?? new Set()
  connectionsByAddress.set(address, connections)

  redis.on('ready', () => connections.add(redis))
  redis.on('close', () => connections.delete(redis))
  redis.on('error', ({ message }) => {
    if (message.startsWith('Socket timeout')) reconnectAll(address)
  })
}

export function reconnectAll(address: RedisAddress): void {
  for (const redis of connectionsByAddress.get(address) ?? []) {
    if (!redis.stream.writable) continue

    // ioredis adds a listener for each further command that is refused.
    redis.stream.setMaxListeners(0)
    redis.emit(leavingEvent)
    redis.disconnect(true)
  }
}

interface TcpOptions {
  host: string
  port: number
  tls?: ConnectionOptions
  disconnectTimeout: number
}

/** Makes ioredis try again until the address leads to a primary, as it does by itself with Sentinel. */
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

  /** Only a replica has this field in its answer to `INFO`. */
  override check(info: Record<string, string>): boolean {
    return info.slave_read_only !== '1'
  }
}
