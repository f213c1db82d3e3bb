/**
 * Reads in advance on which nodes each HA guest could start, so that the report of a failed node can say whether its
 * guests will come back. By then it is too late to ask: Proxmox serves a guest's configuration only through its own
 * node.
 *
 * A "start blocker" is something that the guest needs and another node lacks, such as a local disk or a bridge. The
 * cache is in memory and is filled a few guests at a time, so a guest that has not been read yet is predicted as
 * unknown.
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

/** The number of requests must not grow with the cluster, so a large one takes several refreshes. */
const maxGuestsPerRefresh = 20
const freshForMs = 5 * 60_000

interface Entry {
  /** The blockers are about all other nodes than this one. */
  node: string
  blockers: readonly StartBlocker[]
  readAtMs: number
}

/** Call `refresh` regularly. `find` answers from memory. */
export class StartBlockerCache {
  readonly #proxmox: Proxmox
  readonly #entries = new Map<string, Entry>()
  #storageFaults: StorageFaults = new Map()

  constructor(proxmox: Proxmox) {
    this.#proxmox = proxmox
  }

  /** Returns what keeps a guest of this node from starting on the others, or undefined if that is not known. */
  find(sid: string, node: string): readonly StartBlocker[] | undefined {
    const entry = this.#entries.get(sid)
    // A guest that has moved since it was read may have taken its local disks along.
    const isCurrent = entry?.node === node || entry?.blockers.length === 0
    return isCurrent ? entry.blockers : undefined
  }

  /** Reads the guests that are new or have moved, then those that were read longest ago. */
  async refresh(nowMs: number, signal: AbortSignal): Promise<void> {
    const { guests, nodes, storages } = await this.#proxmox.resources({ signal })

    const storageFaults = findStorageFaults({ nodes, storages })
    if (!isDeepStrictEqual(storageFaults, this.#storageFaults)) {
      for (const entry of this.#entries.values()) entry.readAtMs = nowMs - freshForMs
    }
    this.#storageFaults = storageFaults

    const managed = guests.filter(({ haState }) => haState !== undefined)
    const sids = new Set(managed.map(sidOf))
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

  #readAtMs(guest: Guest): number {
    const entry = this.#entries.get(sidOf(guest))
    return entry?.node === guest.node ? entry.readAtMs : 0
  }
}
