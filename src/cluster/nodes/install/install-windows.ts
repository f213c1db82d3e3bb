/**
 * Stores in Redis when a host may be installed.
 *
 * Proxmox's automatic installer erases a disk as soon as it gets its answer file. A host that boots from the
 * installation medium again would thus be erased twice. So an admin opens a "window" of limited time for one host, in
 * which its file is served once. The window then lasts until the host reports the end of its installation, or for six
 * hours.
 *
 * Several processes can get requests at once, so opening and serving are Lua scripts, which Redis runs atomically.
 */
import type { Keyspace, RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Window } from './install.ts'

/** After fetching the answer file, a host has this long to report its installation, in ms. */
const installTimeoutMs = 6 * 3600_000

/**
 * Returns 1 for the first request only, and extends the window until the host reports its installation.
 * KEYS: served, window. ARGV: the extension in ms.
 */
const serveScript = `
if redis.call('EXISTS', KEYS[2]) == 0 then return 0 end
if not redis.call('SET', KEYS[1], '1', 'NX', 'PX', ARGV[1]) then return 0 end
redis.call('PEXPIRE', KEYS[2], ARGV[1])
return 1`

/**
 * Opens a window. A repeated request changes nothing.
 * KEYS: request, window, served, refusals. ARGV: the signed window, its duration in ms, how long the request is remembered in ms.
 */
const openScript = `
if not redis.call('SET', KEYS[1], '1', 'NX', 'PX', ARGV[3]) then return 0 end
redis.call('DEL', KEYS[3], KEYS[4])
redis.call('SET', KEYS[2], ARGV[1], 'PX', ARGV[2])
return 1`

/** KEYS: window, served. */
const closeScript = `return redis.call('DEL', KEYS[1], KEYS[2])`

/** The token on the installation medium. It is derived from `QUORUM_KEY` and never stored in Redis. */
export const installToken = (recordCrypto: RecordCrypto, name: string): string => recordCrypto.name(['install', name])

export type WindowState = { window: Window; served: boolean }

/**
 * The windows in which a host may fetch its answer file, stored in Redis. They are signed together with their end, so
 * that nobody with access to Redis can open or extend one.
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

  /** Undefined when no window is open and no installation is running. */
  async state(name: string): Promise<WindowState | undefined> {
    const [raw, served] = await this.#options.redis.mget(this.#windowKey(name), this.#servedKey(name))
    const window = this.#options.recordCrypto.unwrap<Window>('install window', name, raw ?? undefined)
    if (!window) return undefined

    const wasServed = served !== null
    return wasServed || window.until > this.#options.now() ? { window, served: wasServed } : undefined
  }

  /** True for only one request in each window. */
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

  /** Counts a refused request, and returns their number in this window. */
  async countRefusal(name: string): Promise<number> {
    const key = this.#refusalsKey(name)
    const [[, count] = []] = (await this.#options.redis.multi().incr(key).pexpire(key, installTimeoutMs).exec()) ?? []
    return Number(count ?? 1)
  }

  async close(name: string): Promise<void> {
    await this.#options.redis.eval(closeScript, 2, this.#windowKey(name), this.#servedKey(name))
  }
}
