/**
 * Opens ioredis connections to a Unix socket, a TCP server or a Sentinel group, with or without TLS.
 *
 * What a command should do while Redis is down depends on who waits for it. A BullMQ worker waits until Redis is back,
 * a person in a chat needs an error within seconds, and a backup or restore must never have a command sent twice.
 * `connect` serves the first two and `connectOnce` the third.
 */
import { isIP } from 'node:net'
import { type ConnectionOptions, checkServerIdentity } from 'node:tls'
import { Redis, type RedisOptions } from 'ioredis'
import type { RedisAddress } from '../../config/redis-url.ts'
import { followFailovers, isRefusedByReplica, leavingEvent, PrimaryConnector, reconnectAll } from './failover.ts'

/** A primary whose host has failed closes no connection. BullMQ blocks for 10 s at most. */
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

  // `failoverDetector` is not used: it ends a connection for good if the failover is announced while it reconnects.
  const sentinel: RedisOptions = { ...login, sentinels: address.sentinels, name: address.master, socketTimeout }
  if (address.sentinelPassword) sentinel.sentinelPassword = address.sentinelPassword.reveal()
  return address.tls ? { ...sentinel, tls: buildTrustOptions(address.ca), enableTLSForSentinelMode: true } : sentinel
}

/** Hosted services route by the server name (SNI), which ioredis does not send by itself. An IP address is no valid name. */
function buildTlsOptions({ host, ca }: { host: string; ca?: string | undefined }): ConnectionOptions {
  return isIP(host) ? buildTrustOptions(ca) : { ...buildTrustOptions(ca), servername: host }
}

/**
 * The chain is always verified, whatever NODE_TLS_REJECT_UNAUTHORIZED says. The certificate must also name the host, unless `ca`
 * holds that very certificate: this identifies the server too, and some hosted services put another name in theirs.
 */
function buildTrustOptions(ca: string | undefined): ConnectionOptions {
  // PEM has each certificate in base64 between two marks that begin and end with five hyphens.
  const pinned = (ca ?? '').replaceAll(/\s/g, '').split('-----')
  return {
    ca,
    rejectUnauthorized: true,
    checkServerIdentity: (host, certificate) =>
      pinned.includes(certificate.raw.toString('base64')) ? undefined : checkServerIdentity(host, certificate),
  }
}

/** 50 ms at first, 2 s at most, so that a Redis that is back is used again within two seconds. */
const retryStrategy = (times: number) => Math.min(50 * 2 ** Math.min(times, 6), 2000)

const requestTimeoutMs = 2000
const timeoutStepMs = 250

/**
 * Fails a command that Redis leaves unanswered. The `commandTimeout` of ioredis would also fail one whose answer has arrived
 * while this process was busy. So the time is counted in steps, and a stall of any length is only one of them.
 */
class RequestRedis extends Redis {
  override sendCommand(...[command, stream]: Parameters<Redis['sendCommand']>): unknown {
    // A command that has failed while it waited for a connection must not take effect afterwards. A transaction,
    // which comes with a stream, can only be sent whole.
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

/** The results of `reconnectOnError` with which ioredis connects again, by what becomes of the refused command. */
const refusedCommand = { fails: 1, isSentAgain: 2 } as const

/** BullMQ copies these settings for its own connections. */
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

/** It accepts a replica, so that people are told that Redis is read-only, and not that it is away. */
function connectForRequests(address: RedisAddress): Redis {
  const failFast = { maxRetriesPerRequest: 1, enableOfflineQueue: false, connectTimeout: requestTimeoutMs }
  const redis = new RequestRedis({ ...buildSettings(address, 'fails'), ...failFast })

  // The moment between two connections is no outage, so a command waits for the second within its time limit.
  redis.on(leavingEvent, () => {
    redis.options.enableOfflineQueue = true
  })
  redis.on('ready', () => {
    redis.options.enableOfflineQueue = false
  })
  return redis
}

/**
 * Opens a connection. `queue`: commands wait until Redis is back, as BullMQ's workers need it. `request`: they fail within
 * two seconds, so that a person in a chat learns at once that Redis does not answer.
 */
export function connect(address: RedisAddress, mode: 'queue' | 'request', onError: (error: Error) => void): Redis {
  const redis = mode === 'queue' ? connectForQueues(address) : connectForRequests(address)
  followFailovers(redis, address)
  redis.on('error', onError)
  return redis
}

/** For a backup or restore: a command may take a minute, and is never sent again. Rejects if Redis does not answer. */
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

/** Resolves when the connection takes commands. */
export function waitUntilConnected(redis: Redis): Promise<void> {
  if (redis.status === 'ready') return Promise.resolve()
  return new Promise((resolve) => redis.once('ready', () => resolve()))
}

export type { Redis }
