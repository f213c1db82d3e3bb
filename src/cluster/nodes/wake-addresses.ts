/**
 * Remembers in Redis which nodes have a Wake-on-LAN address and which have none, so that the advice for a failed node
 * does not suggest a `node wake` that cannot work. A node that failed before it was read is in neither list.
 *
 * Proxmox passes the request for a node's configuration on to that node, so it cannot be read when it matters: while
 * the node is off. `refresh` reads it beforehand, for a few nodes each time.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** Reading all nodes of a cluster of 64 each minute would alone take more than one request a second. */
const maxRereadNodes = 4

export class WakeAddresses {
  readonly #redis: Redis
  readonly #prefix: string
  /** The nodes that this process has asked, the one that was asked longest ago first. */
  readonly #askedByCluster = new Map<string, Set<string>>()

  constructor(redis: Redis, prefix: string) {
    this.#redis = redis
    this.#prefix = prefix
  }

  #missingKey = (cluster: string): string => `${this.#prefix}:no-wake-address:${cluster}`
  #presentKey = (cluster: string): string => `${this.#prefix}:wake-address:${cluster}`

  /** The nodes that had no address when they were last read. */
  listMissing(cluster: string): Promise<string[]> {
    return this.#redis.smembers(this.#missingKey(cluster))
  }

  /** The nodes that had an address when they were last read. */
  listPresent(cluster: string): Promise<string[]> {
    return this.#redis.smembers(this.#presentKey(cluster))
  }

  async note(cluster: string, node: string, address: string | undefined): Promise<void> {
    const missingKey = this.#missingKey(cluster)
    const presentKey = this.#presentKey(cluster)
    const [from, to] = address === undefined ? [presentKey, missingKey] : [missingKey, presentKey]
    await Promise.all([this.#redis.srem(from, node), this.#redis.sadd(to, node)])
  }

  /** Reads the online nodes that are new, and some of the others in turn. What is known of a node that does not answer is kept. */
  async refresh(cluster: string, proxmox: Proxmox, signal: AbortSignal): Promise<void> {
    const { members } = await proxmox.clusterStatus({ signal })
    const online = listUpNodes(members)

    await requestEach(this.#chooseNodesToRead(cluster, online), (name) =>
      proxmox.wakeAddress(name, { signal }).then(
        (address) => this.note(cluster, name, address),
        () => {},
      ),
    )
  }

  #chooseNodesToRead(cluster: string, online: readonly string[]): string[] {
    const asked = this.#askedByCluster.get(cluster) ?? new Set<string>()
    this.#askedByCluster.set(cluster, asked)

    const newNodes = online.filter((name) => !asked.has(name))
    const longestAgo = [...asked].filter((name) => online.includes(name)).slice(0, maxRereadNodes)
    const chosen = [...newNodes, ...longestAgo]
    for (const name of chosen) {
      asked.delete(name)
      asked.add(name)
    }
    return chosen
  }
}
