/**
 * Reads and validates the environment variables that configure a process, such as `REDIS_URL`. Each invalid value
 * becomes a `Fault` (an error with a hint) instead of an exception, so that all of them can be listed together with the
 * errors in quorum.yaml.
 */

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { closestMatches } from '../core/closest-matches.ts'
import { hostOf, isLoopback } from './address.ts'
import { ConfigFaults, createExternalFault, type Fault } from './faults.ts'
import { keyFault, parseKeyBytes } from './key.ts'
import { type RedisAddress, redisAddress } from './redis-url.ts'
import type { Env } from './references.ts'

const maxPort = 65_535

const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const
export type LogLevel = (typeof logLevels)[number]

/** The settings from environment variables. `QUORUM_KEY` isn't included, because `loadKey` reads it when needed. */
export interface Environment {
  /** `QUORUM_CONFIG`, the path of quorum.yaml. */
  configPath?: string | undefined
  /** `REDIS_URL`. If it is unset, the lab (Quorum on a simulated cluster) starts its own Redis. */
  redis?: RedisAddress | undefined
  /** `QUORUM_DATA` as an absolute path. Defaults to `.quorum` in the working directory. */
  dataDir: string
  /** `LOG_LEVEL`. Defaults to `info`. */
  logLevel: LogLevel
  /** Whether to use colors in the terminal. `NO_COLOR` turns them off (https://no-color.org). */
  color: boolean
  /**
   * `PORT`, which platforms like Heroku set. The HTTP server then listens on all addresses, unless `http.listen` is
   * set.
   */
  port?: number | undefined
  /**
   * `QUORUM_WEB_HOST`, the web chat's listen address. compose.yaml sets it because a container's loopback address can't
   * be reached from outside.
   */
  webHost?: string | undefined
  /** `QUORUM_LAB_CONTROL`, the URL of the simulated cluster's control API. Only `quorum lab` sets it. */
  labControl?: string | undefined
  /** How many times the lab had been reset when this process started. This doesn't come from a variable. */
  labResets?: number | undefined
  /** `QUORUM_TAKEOVER_MS`, for tests: how long an unresponsive process keeps its jobs. Defaults to 10 seconds. */
  takeoverMs?: number | undefined
}

/** Reads the environment, treating empty variables as unset. Throws a `ConfigFaults` that lists every error. */
export function readEnvironment(env: Env): Environment {
  const { environment, faults } = examineEnvironment(env)
  if (faults.length > 0) throw new ConfigFaults(faults)
  return environment
}

/** Like `readEnvironment`, but returns the errors along with the valid settings instead of throwing. */
export function examineEnvironment(env: Env): { environment: Environment; faults: Fault[] } {
  const faults: Fault[] = []
  /** Parses a variable. Returns `undefined` if it is unset or invalid, and records the error in the latter case. */
  const readVariable = <T extends object | string | number>(
    name: string,
    parse: (text: string) => T | Fault,
  ): T | undefined => {
    const text = env[name]
    if (!text) return undefined

    const parsed = parse(text)
    if (typeof parsed !== 'object' || !('says' in parsed)) return parsed as T
    faults.push(parsed)
    return undefined
  }

  const environment: Environment = {
    configPath: env.QUORUM_CONFIG || undefined,
    redis: readVariable('REDIS_URL', (text) => redisAddress(text)),
    dataDir: resolve(env.QUORUM_DATA || '.quorum'),
    logLevel: readVariable('LOG_LEVEL', parseLogLevel) ?? 'info',
    color: !env.NO_COLOR,
    port: readVariable('PORT', parsePort),
    webHost: readVariable('QUORUM_WEB_HOST', parseWebHost),
    labControl: readVariable('QUORUM_LAB_CONTROL', parseLabControl),
    takeoverMs: readVariable('QUORUM_TAKEOVER_MS', parseTakeoverMs),
  }

  const ca = readVariable('REDIS_CA', (text) => readRedisCa(text, environment.redis))
  if (environment.redis && ca) environment.redis.ca = ca

  // Validate the key without keeping it, so that an invalid key is reported along with the other errors.
  readVariable('QUORUM_KEY', (text) => parseKeyBytes(text) ?? keyFault)
  return { environment, faults }
}

function parseLogLevel(text: string): LogLevel | Fault {
  const level = logLevels.find((known) => known === text.toLowerCase())
  if (level) return level

  const similarLevel = closestMatches(text, logLevels, 1)[0]
  const hint = similarLevel ? `Did you mean ${similarLevel}?` : `Write one of ${logLevels.join(', ')}.`
  return createExternalFault('LOG_LEVEL', `must be one of ${logLevels.join(', ')}`, hint)
}

function parsePort(text: string): number | Fault {
  const number = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN
  if (number <= maxPort) return number
  return createExternalFault(
    'PORT',
    'must be a port from 0 to 65535',
    'Set PORT=8485, or unset it and write http.listen.',
  )
}

function parseWebHost(text: string): string | Fault {
  if (isIP(text)) return text
  return createExternalFault(
    'QUORUM_WEB_HOST',
    'must be an IP address',
    'Set it to 0.0.0.0, or unset it and write chat.web.listen.',
  )
}

function parseTakeoverMs(text: string): number | Fault {
  const ms = /^\d{4,5}$/.test(text) ? Number(text) : 0
  if (ms >= 1000 && ms <= 10_000) return ms
  return createExternalFault(
    'QUORUM_TAKEOVER_MS',
    'must be from 1000 to 10000 milliseconds',
    'Unset it: only tests need it.',
  )
}

/**
 * Reads `REDIS_CA`, which is a path or the PEM text itself, because some hosting platforms have variables but no files.
 */
function readRedisCa(pemOrPath: string, redis: RedisAddress | undefined): string | Fault {
  if (redis && !redis.tls) {
    return createExternalFault(
      'REDIS_CA',
      'is set, but REDIS_URL has no TLS',
      'Begin REDIS_URL with rediss://, or unset REDIS_CA.',
    )
  }

  try {
    const pem = pemOrPath.includes('-----BEGIN') ? pemOrPath : readFileSync(pemOrPath, 'utf8')
    new X509Certificate(pem)
    return pem
  } catch {
    const hint = "Give the path of the PEM file with the CA of Redis, or that file's text."
    return createExternalFault('REDIS_CA', 'is neither a certificate nor a readable file with one', hint)
  }
}

function parseLabControl(text: string): string | Fault {
  const isLocalUrl = /^https?:\/\//.test(text) && URL.canParse(text) && isLoopback(hostOf(new URL(text)))
  if (isLocalUrl) return text
  return createExternalFault(
    'QUORUM_LAB_CONTROL',
    "must be a URL of this machine's loopback",
    'Unset it: quorum lab sets it itself.',
  )
}
