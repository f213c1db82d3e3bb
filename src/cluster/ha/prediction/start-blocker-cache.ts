/**
 * Caches in advance which nodes each HA guest could start on, so that when a node fails, our report can say whether its
 * guests will come back. By then it's too late to find out, because Proxmox only serves a guest's configuration through
 * the guest's own node.
 *
 * A "start blocker" is something that the guest needs and another node doesn't have, such as a local disk or a bridge.
 * The cache is in memory and fills a few guests at a time, so the prediction is `unknown` for a guest that hasn't been
 * read yet.
 */
import { isDeepStrictEqual } from 'node:util'
import { listRemainingNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestConfig, Proxmox } from '../../../proxmox/port.ts'
import { sidOf } from '../../guests/ha-state.ts'
import { findStartBlockers, type StartBlocker } from '../../guests/start-blockers.ts'
import { readStartFacts } from '../../guests/start-facts.ts'
import { findStorageFaults, type StorageFaults } from '../../storage/lost-storages.ts'

/** Limits the requests per refresh, whatever the cluster's size. A large cluster needs several refreshes. */
const maxGuestsPerRefresh = 20
/** How long until an entry is due to be read again. `find` keeps returning it in the meantime. */
const freshForMs = 5 * 60_000

interface Entry {
  /** The guest's node when it was read. The blockers refer to all other nodes. */
  node: string
  blockers: readonly StartBlocker[]
  readAtMs: number
}

/** Call `refresh` regularly to keep the cache current. `find` never makes a request. */
export class StartBlockerCache {
  readonly #proxmox: Proxmox
  readonly #entries = new Map<string, Entry>()
  #storageFaults: StorageFaults = new Map()

  constructor(proxmox: Proxmox) {
    this.#proxmox = proxmox
  }

  /** Returns what prevents a guest of `node` from starting on other nodes, or `undefined` if that isn't known. */
  find(sid: string, node: string): readonly StartBlocker[] | undefined {
    const entry = this.#entries.get(sid)
    // A guest that has moved since it was read may have taken its local disks along, so its blockers are outdated.
    const isCurrent = entry?.node === node || entry?.blockers.length === 0
    return isCurrent ? entry.blockers : undefined
  }

  /** Reads one batch of HA guests: first those that are new or have moved, then those with the oldest entries. */
  async refresh(nowMs: number, signal: AbortSignal): Promise<void> {
    const { guests, nodes, storages } = await this.#proxmox.resources({ signal })

    const storageFaults = findStorageFaults({ nodes, storages })
    // Blockers depend on which storages are available, so make every entry due when that changes.
    if (!isDeepStrictEqual(storageFaults, this.#storageFaults)) {
      for (const entry of this.#entries.values()) entry.readAtMs = nowMs - freshForMs
    }
    this.#storageFaults = storageFaults

    const managed = guests.filter(({ haState }) => haState !== undefined)
    const sids = new Set(managed.map(sidOf))
    // Forget the guests that HA no longer manages.
    for (const sid of this.#entries.keys()) if (!sids.has(sid)) this.#entries.delete(sid)

    const remainingNodes = new Set(listRemainingNodes(nodes))
    const dueGuests = managed
      .filter((guest) => remainingNodes.has(guest.node))
      .filter((guest) => nowMs - this.#readAtMs(guest) >= freshForMs)
      .sort((a, b) => this.#readAtMs(a) - this.#readAtMs(b))
      .slice(0, maxGuestsPerRefresh)

    const configs = new Map<Guest, GuestConfig>()
    await requestEach(dueGuests, async (guest) => {
      const config = await bestEffort(
        this.#proxmox.guestConfig(guest, { signal }),
        'an unread guest is predicted as unknown',
      )
      if (config) configs.set(guest, config)
    })
    if (configs.size === 0) return

    const facts = await readStartFacts(this.#proxmox, [...configs.values()], signal)
    for (const [guest, config] of configs) {
      const otherNodes = nodes.map(({ name }) => name).filter((name) => name !== guest.node)
      const blockers = findStartBlockers(guest, config, { ...facts, storageFaults }, otherNodes)
      this.#entries.set(sidOf(guest), { node: guest.node, blockers, readAtMs: nowMs })
    }
  }

  /** Returns when the guest was last read, or 0 if it's new or has moved since, which makes it due first. */
  #readAtMs(guest: Guest): number {
    const entry = this.#entries.get(sidOf(guest))
    return entry?.node === guest.node ? entry.readAtMs : 0
  }
}
