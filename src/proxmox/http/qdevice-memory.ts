/**
 * Remembers that a cluster has a QDevice (an external voter). The API only shows a QDevice on a node whose
 * `corosync-qdevice` service is running, so a stopped one would otherwise look like none at all.
 *
 * Adding or removing a QDevice increments the version of `corosync.conf`. As long as that version is unchanged, a
 * QDevice that we have seen once must still be configured. In this file, `config` identifies the version, as in
 * `prod 7 2` (cluster name, version number and node count). We persist it for other processes and across restarts.
 */
import { steadyNow } from '../../core/time.ts'

/**
 * How long to wait before trusting a QDevice seen under a new version. `pvecm qdevice remove` increments the version a
 * few seconds before it stops the services.
 */
const removalMs = 60_000

interface Store {
  readQdeviceConfig(): string | undefined
  writeQdeviceConfig(config: string): void
}

export class QdeviceMemory {
  /** Identifies the version and the set of online nodes for which we last searched and found no QDevice. */
  fruitlessSearch: string | undefined
  /** The discovered endpoints that have responded. One that never has may be behind a firewall. */
  readonly answeredOrigins = new Set<string>()
  readonly #store: Store | undefined
  #config: string | undefined
  /** A version under which we have seen a QDevice but that we may not have stored yet, and when we first saw it. */
  #candidate: { config: string; sinceMs: number } | undefined

  constructor(store?: Store) {
    this.#store = store
  }

  /** Returns the last version that is known to have a QDevice, or `undefined` if we have never seen one. */
  readConfig(): string | undefined {
    return this.#store?.readQdeviceConfig() ?? this.#config
  }

  /** Records a QDevice under this version. It only replaces a stored version if seen again after `removalMs`. */
  noteSeen(config: string, nowMs: number = steadyNow()): void {
    this.fruitlessSearch = undefined
    const knownConfig = this.readConfig()
    if (knownConfig === config) return

    if (this.#candidate?.config !== config) this.#candidate = { config, sinceMs: nowMs }
    const mayBeInRemoval = knownConfig !== undefined && nowMs - this.#candidate.sinceMs < removalMs
    if (mayBeInRemoval) return

    this.#config = config
    this.#store?.writeQdeviceConfig(config)
  }
}
