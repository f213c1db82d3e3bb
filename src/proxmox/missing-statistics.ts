/**
 * Fills the gaps in `/cluster/resources`, the list of all nodes, guests and storages from which most commands start.
 *
 * Proxmox does not measure anything for that list. It returns what pvestatd, a daemon on each node, has last reported.
 * If pvestatd hangs on a dead storage, for example, a healthy node and its guests are listed as `unknown`, and
 * `vm start web1` would find no guest of that name. The direct calls to the node still work, so their answers are
 * merged in.
 */
import { listAbsentNodes, listUpNodes } from '../core/evidence/node-liveness.ts'
import { bestEffort } from '../core/observed.ts'
import { requestEach } from '../core/parallel.ts'
import type { Client } from './calls/api.ts'
import type { CallOptions } from './http/call-options.ts'
import type { RequestOptions } from './http/engine.ts'
import { ClusterStatusReply } from './replies/cluster.ts'
import {
  GuestStatisticsReply,
  NodeStatisticsReply,
  type Resources,
  type StorageOnNode,
  StorageStatisticsReply,
} from './replies/resources.ts'

const toStorageKey = ({ node, storage }: StorageOnNode): string => `${node}/${storage}`

/**
 * Completes `/cluster/resources` where pvestatd has sent no statistics: for up to 10 s after a storage was added or a node has
 * joined, and while pvestatd hangs. Proxmox lists such a node, its guests and such storages as `unknown` and without names
 * (`API2Tools.pm`), so the node itself is asked. What it does not answer stays unknown. No request is sent while all report.
 */
export class MissingStatistics {
  readonly #client: Client
  /**
   * Storages, as `node/storage`, that were inactive or did not answer. Each such call can block one of the node's few API workers,
   * so they are not asked again while the list has them as unknown.
   */
  #failedStorages = new Set<string>()

  constructor(client: Client) {
    this.#client = client
  }

  async fill(resources: Resources, callOptions?: CallOptions): Promise<Resources> {
    const { api, read } = this.#client
    const unknownKeys = resources.storages.filter(({ status }) => status === 'unknown').map(toStorageKey)
    this.#failedStorages = new Set(unknownKeys.filter((key) => this.#failedStorages.has(key)))

    const offline = listAbsentNodes(resources.nodes)
    const unreportedNodes = resources.nodes.filter(({ status }) => status === 'unknown').map(({ name }) => name)
    const needsDirectRead = (row: StorageOnNode): boolean =>
      row.status === 'unknown' && !offline.includes(row.node) && !this.#failedStorages.has(toStorageKey(row))
    if (unreportedNodes.length === 0 && !resources.storages.some(needsDirectRead)) return resources

    // The dead storage that blocks pvestatd often blocks these calls too, and every command waits for them.
    const statusCall = api({ ...callOptions, wait: 'probe' }).cluster.status.$get()
    const status = await bestEffort(read(ClusterStatusReply, statusCall), 'what is missing stays unknown')
    if (!status) return resources

    // A slow read would otherwise be repeated through each other endpoint, and all of them lead to the same node.
    const options = { ...callOptions, wait: 'probe', only: (await statusCall).endpoint } as const
    const online = listUpNodes(status.members)
    const completed = structuredClone(resources)
    const nodes = unreportedNodes.filter((name) => online.includes(name))
    const storages = completed.storages.filter((row) => online.includes(row.node) && needsDirectRead(row))
    const storageNodes = [...new Set(storages.map(({ node }) => node))]

    await Promise.all([
      requestEach(nodes, (name) => this.#fillNode(completed, name, options)),
      requestEach(storageNodes, (name) => this.#fillStorages(storages, name, options)),
    ])
    return completed
  }

  async #fillNode(resources: Resources, name: string, options: RequestOptions): Promise<void> {
    const { api, read } = this.#client
    const nodeApi = api(options).nodes.$(name)
    const [statistics, vms, containers] = await Promise.all([
      bestEffort(read(NodeStatisticsReply, nodeApi.status.$get()), 'what is missing stays unknown'),
      bestEffort(read(GuestStatisticsReply, nodeApi.qemu.$get()), 'what is missing stays unknown', []),
      bestEffort(read(GuestStatisticsReply, nodeApi.lxc.$get()), 'what is missing stays unknown', []),
    ])

    Object.assign(resources.nodes.find((node) => node.name === name)!, statistics, { status: 'online' })
    const guestsByVmid = new Map([...vms, ...containers].map((guest) => [guest.vmid, guest]))
    for (const guest of resources.guests) Object.assign(guest, guestsByVmid.get(guest.vmid))
  }

  /** A node tries all its storages even if it is asked for one, so it is asked once. */
  async #fillStorages(storages: readonly StorageOnNode[], node: string, options: RequestOptions): Promise<void> {
    const { api, read } = this.#client
    const call = api(options).nodes.$(node).storage.$get()
    const active = await bestEffort(read(StorageStatisticsReply, call), 'what is missing stays unknown', [])

    for (const entry of storages.filter((row) => row.node === node)) {
      const figures = active.find((row) => row.storage === entry.storage)
      if (figures) Object.assign(entry, figures)
      else this.#failedStorages.add(toStorageKey(entry))
    }
  }
}
