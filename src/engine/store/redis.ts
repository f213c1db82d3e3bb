/**
 * Opens ioredis connections to a Unix socket, a TCP server or a Sentinel group, with or without TLS.
 *
 * Callers need different behaviour while Redis is down. A BullMQ worker should wait until Redis is back, a chat user
 * needs an error within seconds, and a backup or restore must never send a command twice. Use `connect` for the first
 * two cases and `connectOnce` for the third.
 */
import { isIP } from 'node:net'
import { type ConnectionOptions, checkServerIdentity } from 'node:tls'
import { Redis, type RedisOptions } from 'ioredis'
import type { RedisAddress } from '../../config/redis-url.ts'
import { followFailovers, isRefusedByReplica, leavingEvent, PrimaryConnector, reconnectAll } from './failover.ts'

/**
 * Milliseconds of silence after which a connection is considered dead. We need this because a primary whose host has
 * failed doesn't close its connections. BullMQ's blocking calls last at most 10 s.
 */
const socketTimeout = 15_000

function toRedisOptions(address: RedisAddress): RedisOptions {
  const login: RedisOptions = { db: address.db }
  if (address.username !== undefined) login.username = address.username
  if (address.password !== undefined) login.password = address.password.reveal()

  if (address.kind === 'unix') return { ...login, path: address.path }

  if (address.kind === 'tcp') {
    const tcp: RedisOptions = { ...login, host: address.host, port: address.port, socketTimeout }
    if (address.tls) tcp.tls = buildTlsOptions(address)
    return tcp
  }

  // Don't enable `failoverDetector`. It closes a connection permanently if a failover is announced during a reconnect.
  const sentinel: RedisOptions = { ...login, sentinels: address.sentinels, name: address.master, socketTimeout }
  if (address.sentinelPassword) sentinel.sentinelPassword = address.sentinelPassword.reveal()
  return address.tls ? { ...sentinel, tls: buildTrustOptions(address.ca), enableTLSForSentinelMode: true } : sentinel
}

/**
 * Builds the TLS options, including the server name (SNI), which hosted services use for routing and ioredis doesn't
 * send by default. An IP address isn't a valid server name.
 */
function buildTlsOptions({ host, ca }: { host: string; ca?: string | undefined }): ConnectionOptions {
  return isIP(host) ? buildTrustOptions(ca) : { ...buildTrustOptions(ca), servername: host }
}

/**
 * Builds the options for verifying the server's certificate. The chain is always verified, regardless of
 * `NODE_TLS_REJECT_UNAUTHORIZED`. The certificate must also match the host name, unless `ca` contains that exact
 * certificate. Pinning identifies the server just as well, and some hosted services use a different name in theirs.
 */
function buildTrustOptions(ca: string | undefined): ConnectionOptions {
  // Split the PEM text at the hyphens of its `BEGIN` and `END` lines to get each certificate's base64 body.
  const pinnedCertificates = (ca ?? '').replaceAll(/\s/g, '').split('-----')
  return {
    ca,
    rejectUnauthorized: true,
    checkServerIdentity: (host, certificate) =>
      pinnedCertificates.includes(certificate.raw.toString('base64'))
        ? undefined
        : checkServerIdentity(host, certificate),
  }
}

/** Backs off exponentially but for at most 2 s, so that we reconnect within two seconds of Redis coming back. */
const retryStrategy = (times: number) => Math.min(50 * 2 ** Math.min(times, 6), 2000)

const requestTimeoutMs = 2000
const timeoutStepMs = 250

/**
 * A client whose commands time out after `requestTimeoutMs`. We don't use ioredis's `commandTimeout`, because it also
 * fails commands whose response arrived while this process was busy. Instead we count timer ticks, so a blocked event
 * loop only counts as one tick, however long it was blocked.
 */
class RequestRedis extends Redis {
  override sendCommand(...[command, stream]: Parameters<Redis['sendCommand']>): unknown {
    // Drop a command that has already failed while waiting for a connection, so that it can't take effect later.
    // Commands with a `stream` belong to a transaction, which must be sent in full.
    if (command.isSettled && !stream) return command.promise

    let waitedMs = 0
    const timer = setInterval(() => {
      waitedMs += timeoutStepMs
      if (waitedMs >= requestTimeoutMs) command.reject(new Error('Command timed out'))
    }, timeoutStepMs)

    const stopTimer = (): void => clearInterval(timer)
    command.promise.then(stopTimer, stopTimer)
    return super.sendCommand(command, stream)
  }
}

type Settings = Omit<RedisOptions, 'replyMapping'>

/** The `reconnectOnError` results that make ioredis reconnect, named for what happens to the rejected command. */
const refusedCommand = { fails: 1, isSentAgain: 2 } as const

/** Builds the settings that both modes of `connect` share. BullMQ copies them for its own connections. */
function buildSettings(address: RedisAddress, outcome: keyof typeof refusedCommand): Settings {
  return {
    ...toRedisOptions(address),
    retryStrategy,
    reconnectOnError(error) {
      if (!isRefusedByReplica(error)) return false
      reconnectAll(address)
      return refusedCommand[outcome]
    },
  }
}

function connectForQueues(address: RedisAddress): Redis {
  const settings: Settings = { ...buildSettings(address, 'isSentAgain'), maxRetriesPerRequest: null }
  if (address.kind === 'tcp') settings.Connector = PrimaryConnector
  return new Redis(settings)
}

/** Opens a fail-fast connection. It accepts a replica, so that users see "read-only" rather than "unreachable". */
function connectForRequests(address: RedisAddress): Redis {
  const failFast = { maxRetriesPerRequest: 1, enableOfflineQueue: false, connectTimeout: requestTimeoutMs }
  const redis = new RequestRedis({ ...buildSettings(address, 'fails'), ...failFast })

  // A deliberate reconnect isn't an outage, so let commands wait for the new connection, up to their timeout.
  redis.on(leavingEvent, () => {
    redis.options.enableOfflineQueue = true
  })
  redis.on('ready', () => {
    redis.options.enableOfflineQueue = false
  })
  return redis
}

/**
 * Opens a connection that reconnects automatically. `mode` determines what commands do while Redis is down:
 * - `queue`: wait until Redis is back, which BullMQ's workers require.
 * - `request`: fail within two seconds, so that a chat user quickly learns that Redis isn't responding.
 */
export function connect(address: RedisAddress, mode: 'queue' | 'request', onError: (error: Error) => void): Redis {
  const redis = mode === 'queue' ? connectForQueues(address) : connectForRequests(address)
  followFailovers(redis, address)
  redis.on('error', onError)
  return redis
}

/**
 * Opens a connection that never reconnects or resends a command, as needed for a backup or restore. A command may take
 * up to `silenceMs`. Rejects if Redis can't be reached.
 */
export async function connectOnce(
  address: RedisAddress,
  { silenceMs = 60_000 }: { silenceMs?: number } = {},
): Promise<Redis> {
  const neverRetry = (): null => null
  const singleAttempt = {
    lazyConnect: true,
    connectTimeout: 3000,
    socketTimeout: silenceMs,
    retryStrategy: neverRetry,
    sentinelRetryStrategy: neverRetry,
  }

  const redis = new Redis({ ...toRedisOptions(address), ...singleAttempt } as Settings)
  redis.on('error', () => {})
  await redis.connect()
  return redis
}

/** Resolves once the connection is ready for commands. */
export function waitUntilConnected(redis: Redis): Promise<void> {
  if (redis.status === 'ready') return Promise.resolve()
  return new Promise((resolve) => redis.once('ready', () => resolve()))
}

export type { Redis }
