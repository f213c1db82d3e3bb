/**
 * Caches in advance which nodes each HA guest could start on, so that when a node fails, our report can say whether its
 * guests will come back. By then it's too late to find out, because Proxmox only serves a guest's configuration through
 * the guest's own node.
 *
 * A "start blocker" is something that the guest needs and another node doesn't have, such as a local disk or a bridge.
 * We derive the blockers from the stored configurations (see config-cache.ts), which outlast a restart. The prediction
 * is `unknown` for a guest that has never been read.
 */

import { isDeepStrictEqual } from 'node:util'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { refreshConfigs } from '../../guests/config/config-cache.ts'
import type { ConfigStore } from '../../guests/config/config-store.ts'
import { sidOf } from '../../guests/ha-state.ts'
import { findStartBlockers, type StartBlocker } from '../../guests/start-blockers.ts'
import { readStartFacts } from '../../guests/start-facts.ts'
import { findStorageFaults, type StorageFaults } from '../../storage/lost-storages.ts'

interface Entry {
  /** The guest's node when it was read. The blockers refer to all other nodes. */
  node: string
  blockers: readonly StartBlocker[]
  /** When the configuration that the blockers are based on was read. */
  readAtMs: number
}

/** Call `refresh` regularly to keep the cache current. `find` never makes a request. */
export class StartBlockerCache {
  readonly #proxmox: Proxmox
  readonly #configStore: ConfigStore
  readonly #entries = new Map<string, Entry>()
  #storageFaults: StorageFaults = new Map()

  constructor(proxmox: Proxmox, configStore: ConfigStore) {
    this.#proxmox = proxmox
    this.#configStore = configStore
  }

  /** Returns what prevents a guest of `node` from starting on other nodes, or `undefined` if that isn't known. */
  find(sid: string, node: string): readonly StartBlocker[] | undefined {
    const entry = this.#entries.get(sid)
    // A guest that has moved since it was read may have taken its local disks along, so its blockers are outdated.
    const isCurrent = entry?.node === node || entry?.blockers.length === 0
    return isCurrent ? entry.blockers : undefined
  }

  /**
   * Reads one batch of configurations into the store, and updates the blockers of the HA guests that have a newer one.
   * @param nowMs the time in milliseconds since the epoch
   */
  async refresh(nowMs: number, signal: AbortSignal): Promise<void> {
    const proxmox = this.#proxmox
    const resources = await proxmox.resources({ signal })
    const stored = await refreshConfigs({ proxmox, configStore: this.#configStore, signal }, resources, nowMs)

    const managed = resources.guests.filter(({ haState }) => haState !== undefined)
    const sids = new Set(managed.map(sidOf))
    // Forget the guests that HA no longer manages.
    for (const sid of this.#entries.keys()) if (!sids.has(sid)) this.#entries.delete(sid)

    // Blockers depend on which storages are available, so all of them are due when that changes.
    const storageFaults = findStorageFaults(resources)
    const areAllDue = !isDeepStrictEqual(storageFaults, this.#storageFaults)
    const offlineNodes = listAbsentNodes(resources.nodes)
    const due = managed.flatMap((guest) => {
      const reading = stored.get(guest.vmid)
      if (reading?.node !== guest.node) return []

      const entry = this.#entries.get(sidOf(guest))
      // Keep what we worked out before the guest's node failed, when more of the cluster could be read.
      if (entry && offlineNodes.includes(guest.node)) return []

      const isNewer = reading.readAtMs !== entry?.readAtMs
      return areAllDue || isNewer ? [{ guest, reading }] : []
    })
    if (due.length === 0) return

    const configs = due.map(({ reading }) => reading.config)
    const facts = { ...(await readStartFacts(proxmox, configs, signal)), storageFaults }
    for (const { guest, reading } of due) {
      const otherNodes = resources.nodes.map(({ name }) => name).filter((name) => name !== guest.node)
      const blockers = findStartBlockers(guest, reading.config, facts, otherNodes)
      this.#entries.set(sidOf(guest), { node: guest.node, blockers, readAtMs: reading.readAtMs })
    }
    this.#storageFaults = storageFaults
  }
}
