/**
 * Stores installation windows in Redis. A window is a limited period in which one host may fetch its answer file.
 *
 * Proxmox's automatic installer erases a disk as soon as it gets that file, so a host that boots from the installation
 * medium again would be wiped a second time. To prevent that, an admin has to open a window, during which the file is
 * served only once. After that, the window stays open until the host reports that it is installed, for at most six
 * hours.
 *
 * Several processes can handle requests concurrently, so opening and serving are Lua scripts, which Redis runs
 * atomically.
 */
import type { Keyspace, RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Window } from './install.ts'

/** How long a host has to report a finished installation after fetching the answer file. */
const installTimeoutMs = 6 * 3600_000

/**
 * Marks the answer file as served, and extends the window so that the host has time to report back. Returns 1 for the
 * first request in an open window, and 0 otherwise.
 *
 * KEYS: served, window. ARGV: the extension in ms.
 */
const serveScript = `
if redis.call('EXISTS', KEYS[2]) == 0 then return 0 end
if not redis.call('SET', KEYS[1], '1', 'NX', 'PX', ARGV[1]) then return 0 end
redis.call('PEXPIRE', KEYS[2], ARGV[1])
return 1`

/**
 * Opens a window, unless this request has already been handled.
 *
 * KEYS: request, window, served, refusals. ARGV: the signed window, its duration in ms, and how long to remember the
 * request in ms.
 */
const openScript = `
if not redis.call('SET', KEYS[1], '1', 'NX', 'PX', ARGV[3]) then return 0 end
redis.call('DEL', KEYS[3], KEYS[4])
redis.call('SET', KEYS[2], ARGV[1], 'PX', ARGV[2])
return 1`

/** KEYS: window, served. */
const closeScript = `return redis.call('DEL', KEYS[1], KEYS[2])`

/**
 * Returns the secret token for a host's installation medium. It's derived from `QUORUM_KEY`, and not stored in Redis.
 */
export const installToken = (recordCrypto: RecordCrypto, name: string): string => recordCrypto.name(['install', name])

export type WindowState = { window: Window; served: boolean }

/**
 * The installation windows in Redis, by host name. Each is signed together with its end time, so access to Redis isn't
 * enough to open or extend one.
 */
export class InstallWindows {
  readonly #options: Keyspace & { now: () => number }

  constructor(options: Keyspace & { now: () => number }) {
    this.#options = options
  }

  #windowKey = (name: string) => `${this.#options.prefix}:install:${name}`
  #refusalsKey = (name: string) => `${this.#options.prefix}:install-refused:${name}`
  #servedKey = (name: string) => `${this.#options.prefix}:install-served:${name}`

  tokenOf = (name: string): string => installToken(this.#options.recordCrypto, name)

  /** Opens a window, replacing the host's current one. Repeating a call with the same `requestId` has no effect. */
  async open(name: string, window: Window, requestId: string): Promise<void> {
    const remainingMs = Math.max(1, window.until - this.#options.now())
    const keys = [
      `${this.#options.prefix}:install-once:${requestId}`,
      this.#windowKey(name),
      this.#servedKey(name),
      this.#refusalsKey(name),
    ]
    const sealed = this.#options.recordCrypto.wrap('install window', name, window)
    await this.#options.redis.eval(openScript, keys.length, ...keys, sealed, remainingMs, installTimeoutMs)
  }

  /** Returns the host's window, or `undefined` if no window is open and no installation is in progress. */
  async state(name: string): Promise<WindowState | undefined> {
    const [raw, served] = await this.#options.redis.mget(this.#windowKey(name), this.#servedKey(name))
    const window = this.#options.recordCrypto.unwrap<Window>('install window', name, raw ?? undefined)
    if (!window) return undefined

    const wasServed = served !== null
    return wasServed || window.until > this.#options.now() ? { window, served: wasServed } : undefined
  }

  /** Claims the right to serve the answer file. Returns `true` for only one request per window. */
  async serve(name: string): Promise<boolean> {
    const reply = await this.#options.redis.eval(
      serveScript,
      2,
      this.#servedKey(name),
      this.#windowKey(name),
      installTimeoutMs,
    )
    return reply === 1
  }

  /** Counts a rejected request, and returns how many there have been in this window. */
  async countRefusal(name: string): Promise<number> {
    const key = this.#refusalsKey(name)
    // `exec` returns an `[error, result]` pair per command, and the count is the first command's result.
    const [[, count] = []] = (await this.#options.redis.multi().incr(key).pexpire(key, installTimeoutMs).exec()) ?? []
    return Number(count ?? 1)
  }

  async close(name: string): Promise<void> {
    await this.#options.redis.eval(closeScript, 2, this.#windowKey(name), this.#servedKey(name))
  }
}
