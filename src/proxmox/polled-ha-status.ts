/**
 * Caches the HA status from the cluster watcher's last poll, so that the alert for a failure doesn't have to request it
 * again. The status has a row for every HA guest, so a second request would delay the alert in a large cluster.
 */
import type { HaEntry, Proxmox } from './port.ts'

/**
 * How long a stored status may be reused. This covers the time from the poll that detects a failure to its alert. An
 * older status is ignored, because another worker may have taken over the polling, and this copy is then out of date.
 */
const freshForMs = 2_000

export class PolledHaStatus {
  readonly #now: () => number
  readonly #byCluster = new Map<string, { entries: HaEntry[]; readAtMs: number }>()

  constructor(now: () => number) {
    this.#now = now
  }

  /** Wraps a client so that each of its `haStatus` responses is also stored here. */
  record<P extends Pick<Proxmox, 'haStatus'>>(cluster: string, proxmox: P): P {
    const haStatus: Proxmox['haStatus'] = async (options) => {
      const entries = await proxmox.haStatus(options)
      this.#byCluster.set(cluster, { entries, readAtMs: this.#now() })
      return entries
    }
    return { ...proxmox, haStatus }
  }

  /** Returns the last status if it is fresh and came from a node with quorum. Otherwise the caller must request it. */
  findFresh(cluster: string): HaEntry[] | undefined {
    const last = this.#byCluster.get(cluster)
    if (!last || this.#now() - last.readAtMs > freshForMs) return undefined

    const hasQuorum = last.entries.some(({ type, quorate }) => type === 'quorum' && quorate)
    return hasQuorum ? last.entries : undefined
  }
}
