/**
 * Remembers that a cluster has a QDevice, since the API shows one only on a node whose service corosync-qdevice runs.
 *
 * Adding or removing a QDevice raises the version of corosync.conf. So while that version stays, a QDevice that was seen
 * once is still configured. A `config` here is a text that names the version. It is stored for the other processes and
 * for the next start.
 */
import { steadyNow } from '../../core/time.ts'

/** `pvecm qdevice remove` raises the version some seconds before it stops the services. */
const removalMs = 60_000

interface Store {
  readQdeviceConfig(): string | undefined
  writeQdeviceConfig(config: string): void
}

export class QdeviceMemory {
  /** Names the version and the online nodes with which no node has shown a QDevice. */
  fruitlessSearch: string | undefined
  /** The learned endpoints that have answered. One that never has may be behind a firewall. */
  readonly answeredOrigins = new Set<string>()
  readonly #store: Store | undefined
  #config: string | undefined
  #next: { config: string; sinceMs: number } | undefined

  constructor(store?: Store) {
    this.#store = store
  }

  /** The last version that is known to have a QDevice. */
  readConfig(): string | undefined {
    return this.#store?.readQdeviceConfig() ?? this.#config
  }

  noteSeen(config: string, nowMs: number = steadyNow()): void {
    this.fruitlessSearch = undefined
    const knownConfig = this.readConfig()
    if (knownConfig === config) return

    if (this.#next?.config !== config) this.#next = { config, sinceMs: nowMs }
    const mayBeInRemoval = knownConfig !== undefined && nowMs - this.#next.sinceMs < removalMs
    if (mayBeInRemoval) return

    this.#config = config
    this.#store?.writeQdeviceConfig(config)
  }
}
