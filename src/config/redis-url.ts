/**
 * Parses `REDIS_URL` into the address of a single server, a Unix socket, or a group of Redis Sentinels (which tell
 * clients which server is the current master). The URL can contain a password, so errors never quote it.
 */
import { Secret } from '../core/secret.ts'
import { hostAndPort } from './address.ts'
import { ConfigFaults, createExternalFault, type Fault } from './faults.ts'

export type RedisAddress = RedisLogin &
  (
    | { kind: 'tcp'; host: string; port: number; tls: boolean }
    | { kind: 'unix'; path: string; tls: false }
    | {
        kind: 'sentinel'
        sentinels: { host: string; port: number }[]
        /** The name that the Sentinels use for the master. */
        master: string
        tls: boolean
        sentinelPassword?: Secret | undefined
      }
  )

interface RedisLogin {
  db: number
  username?: string | undefined
  password?: Secret | undefined
  /** The PEM certificates from `REDIS_CA`, which are trusted instead of the public CAs. */
  ca?: string | undefined
}

const formsHint =
  'Write redis://HOST:6379, rediss://USER:PASSWORD@HOST:6380/0, redis+sentinel://H1:26379,H2:26379/MASTER or unix:///PATH.sock.'

/**
 * Parses a URL of the form `redis://`, `rediss://` (TLS), `redis+sentinel://h1:26379,h2:26379/master[/db]`,
 * `rediss+sentinel://` or `unix:///path.sock?db=1`. User names and passwords must be percent-encoded.
 * @throws ConfigFaults if the URL is invalid
 */
export function parseRedisUrl(url: string): RedisAddress {
  const result = redisAddress(url)
  // Only an error has a `says` property.
  if ('says' in result) throw new ConfigFaults([result])
  return result
}

/** Like `parseRedisUrl`, but returns the error instead of throwing it. */
export function redisAddress(url: string): RedisAddress | Fault {
  const createFault = (says: string, hint = formsHint) => createExternalFault('REDIS_URL', says, hint)

  const [, typedScheme = '', rest = ''] = /^([a-z+]+):\/\/(.*)$/is.exec(url.trim()) ?? []
  const scheme = typedScheme.toLowerCase()
  const readAddress = Object.hasOwn(readersByScheme, scheme) ? readersByScheme[scheme] : undefined
  if (!readAddress) return createFault('is not a Redis URL')

  try {
    return readAddress(splitUrl(typedScheme, rest))
  } catch (error) {
    if (error instanceof BadUrl) return createFault(error.message, error.hint)
    if (error instanceof URIError)
      return createFault('has a % that encodes nothing', 'Write a % of the password as %25.')
    throw error
  }
}

class BadUrl extends Error {
  readonly hint: string

  constructor(says: string, hint = formsHint) {
    super(says)
    this.hint = hint
  }
}

interface UrlParts {
  tls: boolean
  login: Omit<RedisLogin, 'db'>
  hosts: string
  path: string
  query: URLSearchParams
}

/** Splits the text after `://` into its parts. We can't use `URL`, because a Sentinel URL has several hosts. */
function splitUrl(scheme: string, rest: string): UrlParts {
  const [beforeQuery = '', query = ''] = rest.split(/\?(.*)/s)
  const slashIndex = beforeQuery.indexOf('/')
  const authority = slashIndex < 0 ? beforeQuery : beforeQuery.slice(0, slashIndex)
  const atIndex = authority.lastIndexOf('@')

  return {
    tls: scheme.toLowerCase().startsWith('rediss'),
    login: readLogin(authority.slice(0, Math.max(atIndex, 0))),
    hosts: authority.slice(atIndex + 1),
    path: slashIndex < 0 ? '' : decodeURIComponent(beforeQuery.slice(slashIndex)),
    query: new URLSearchParams(query),
  }
}

function readLogin(userInfo: string): UrlParts['login'] {
  const [username, password] = userInfo.split(/:(.*)/s).map(decodeURIComponent)

  const login: UrlParts['login'] = {}
  if (username) login.username = username
  if (password) login.password = readPassword(password)
  return login
}

function readPassword(password: string): Secret {
  if (/\p{Cc}/u.test(password)) throw new BadUrl('has a password with a control character')
  return new Secret(password)
}

function readDatabase(text: string | undefined): number {
  if (!text) return 0
  if (/^\d{1,4}$/.test(text)) return Number(text)
  throw new BadUrl('names a database that is not a number', 'Write /0 or /1 at the end, or leave it out.')
}

function readHost(text: string, defaultPort: number): { host: string; port: number } {
  // Ignore the colons of an IPv6 address, which is in brackets.
  const hasPort = /:\d+$/.test(text.replace(/^\[.*\]/, ''))
  const address = hostAndPort(hasPort ? text : `${text}:${defaultPort}`)
  if (!address || address.port === 0) throw new BadUrl('has no host, or a wrong port')
  return address
}

const readersByScheme: Record<string, ((parts: UrlParts) => RedisAddress) | undefined> = {
  redis: readTcp,
  rediss: readTcp,
  'redis+sentinel': readSentinel,
  'rediss+sentinel': readSentinel,
  unix: readUnix,
}

function readTcp({ tls, login, hosts, path, query }: UrlParts): RedisAddress {
  return { kind: 'tcp', ...readHost(hosts, 6379), tls, db: readDatabase(query.get('db') ?? path.slice(1)), ...login }
}

function readUnix({ login, hosts, path, query }: UrlParts): RedisAddress {
  const isAbsolute = hosts === '' && path.length > 1
  if (!isAbsolute) throw new BadUrl('names no absolute path', 'Write unix:///PATH.sock, with three slashes.')

  return { kind: 'unix', path, tls: false, db: readDatabase(query.get('db') ?? ''), ...login }
}

function readSentinel({ tls, login, hosts, path, query }: UrlParts): RedisAddress {
  const [, master = '', dbInPath] = path.split('/')
  if (master === '') throw new BadUrl('does not name the master', 'Write redis+sentinel://H1:26379,H2:26379/MASTER.')

  const sentinels = hosts.split(',').map((host) => readHost(host, 26_379))
  const db = readDatabase(query.get('db') ?? dbInPath)
  const address = { kind: 'sentinel' as const, sentinels, master, tls, db, ...login }

  const password = query.get('sentinelPassword')
  return password ? { ...address, sentinelPassword: readPassword(password) } : address
}
