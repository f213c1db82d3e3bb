import { requestEach } from '../core/parallel.ts'
import type { Client } from './api.ts'
import type { RequestOptions } from './engine.ts'
import type { CallOptions } from './port.ts'
import { ClusterStatusReply } from './replies/cluster.ts'
import {
  GuestStatisticsReply,
  NodeStatisticsReply,
  type Resources,
  type StorageOnNode,
  StorageStatisticsReply,
} from './replies/resources.ts'

/** The dead storage that blocks pvestatd often blocks these calls too, and every command waits for them. */
const timeoutMs = 3000

/**
 * Completes `/cluster/resources` for nodes that are online and send no statistics, as when pvestatd hangs. Proxmox lists such a
 * node, its guests and its storages as `unknown` and without names (`API2Tools.pm`), so the node itself is asked. What it does not
 * answer stays unknown. No request is sent while all nodes report.
 */
export class MissingStatistics {
  readonly #client: Client
  /**
   * Storages, as `node/storage`, that did not answer. Each such call can block one of the node's few API workers, so they are not
   * asked again until the nodes report again.
   */
  readonly #hangingStorages = new Set<string>()

  constructor(client: Client) {
    this.#client = client
  }

  async fill(resources: Resources, o?: CallOptions): Promise<Resources> {
    const { api, read } = this.#client
    const unreported = resources.nodes.filter(({ status }) => status === 'unknown').map(({ name }) => name)
    if (unreported.length === 0) {
      this.#hangingStorages.clear()
      return resources
    }
    const statusCall = api({ ...o, timeoutMs }).cluster.status.$get()
    const status = await read(ClusterStatusReply, statusCall).catch(() => undefined)
    if (!status) return resources
    // A slow read would otherwise be repeated through each other endpoint, and all of them lead to the same node.
    const options = { ...o, timeoutMs, only: (await statusCall).endpoint }
    const online = status.members
      .filter((member) => member.online && unreported.includes(member.name))
      .map(({ name }) => name)
    const completed = structuredClone(resources)
    const storages = completed.storages.filter(({ node }) => online.includes(node))
    await Promise.all([
      requestEach(online, (name) => this.#fillNode(completed, name, options)),
      requestEach(storages, (storage) => this.#fillStorage(storage, options)),
    ])
    return completed
  }

  async #fillNode(resources: Resources, name: string, options: RequestOptions): Promise<void> {
    const { api, read } = this.#client
    const nodeApi = api(options).nodes.$(name)
    const [statistics, vms, containers] = await Promise.all([
      read(NodeStatisticsReply, nodeApi.status.$get()).catch(() => ({})),
      read(GuestStatisticsReply, nodeApi.qemu.$get()).catch(() => []),
      read(GuestStatisticsReply, nodeApi.lxc.$get()).catch(() => []),
    ])
    Object.assign(resources.nodes.find((node) => node.name === name)!, statistics, { status: 'online' })
    const guestsByVmid = new Map([...vms, ...containers].map((guest) => [guest.vmid, guest]))
    for (const guest of resources.guests) Object.assign(guest, guestsByVmid.get(guest.vmid))
  }

  /** Each storage has a request of its own, so that one which hangs does not hide the others. */
  async #fillStorage(entry: StorageOnNode, options: RequestOptions): Promise<void> {
    const { api, read } = this.#client
    const { node, storage } = entry
    const key = `${node}/${storage}`
    if (this.#hangingStorages.has(key)) return
    try {
      const active = await read(StorageStatisticsReply, api(options).nodes.$(node).storage.$get({ storage }))
      Object.assign(
        entry,
        active.find((one) => one.storage === storage),
      )
    } catch {
      this.#hangingStorages.add(key)
    }
  }
}
