import { requestEach } from '../core/parallel.ts'
import type { Client } from './api.ts'
import type { CallOptions } from './port.ts'
import { ClusterStatusReply } from './replies/cluster.ts'
import {
  GuestStatisticsReply,
  NodeStatisticsReply,
  type Resources,
  StorageStatisticsReply,
} from './replies/resources.ts'

/** The dead storage that blocks pvestatd often blocks these calls too, and every command waits for them. */
const timeoutMs = 2000

/**
 * Completes `/cluster/resources` for nodes that are online and send no statistics, as when pvestatd hangs. Proxmox lists such a
 * node, its guests and its storages as `unknown` and without names (`API2Tools.pm`), so the node itself is asked. What it does not
 * answer stays unknown. No request is sent while all nodes report.
 */
export async function fillMissingStatistics(client: Client, resources: Resources, o?: CallOptions): Promise<Resources> {
  const unreported = resources.nodes.filter(({ status }) => status === 'unknown').map(({ name }) => name)
  if (unreported.length === 0) return resources
  const options = { ...o, timeoutMs }
  const { members } = await client
    .read(ClusterStatusReply, client.api(options).cluster.status.$get())
    .catch(() => ({ members: [] }))
  const online = members.filter((member) => member.online && unreported.includes(member.name))
  const completed = structuredClone(resources)
  await requestEach(online, ({ name }) => fillNode(client, completed, name, options))
  return completed
}

async function fillNode(
  { api, read }: Client,
  resources: Resources,
  name: string,
  options: CallOptions,
): Promise<void> {
  const nodeApi = api(options).nodes.$(name)
  const [statistics, vms, containers, storages] = await Promise.all([
    read(NodeStatisticsReply, nodeApi.status.$get()).catch(() => ({})),
    read(GuestStatisticsReply, nodeApi.qemu.$get()).catch(() => []),
    read(GuestStatisticsReply, nodeApi.lxc.$get()).catch(() => []),
    read(StorageStatisticsReply, nodeApi.storage.$get()).catch(() => []),
  ])
  Object.assign(resources.nodes.find((node) => node.name === name)!, statistics, { status: 'online' })
  const guestsByVmid = new Map([...vms, ...containers].map((guest) => [guest.vmid, guest]))
  for (const guest of resources.guests) Object.assign(guest, guestsByVmid.get(guest.vmid))
  const storagesByName = new Map(storages.map((one) => [one.storage, one]))
  for (const one of resources.storages.filter(({ node }) => node === name))
    Object.assign(one, storagesByName.get(one.storage))
}
