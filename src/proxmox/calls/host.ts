import { type Client, send, startTask } from '../api.ts'
import type { CallOptions, Params } from '../port.ts'
import {
  CardsReply,
  DisksReply,
  EnterpriseRepositoriesReply,
  HostStatusReply,
  HostsFileReply,
  NodeConfigReply,
  NodeVersionReply,
  RepositoriesReply,
  SubscriptionReply,
  TimeReply,
  UpdatesReply,
} from '../replies/host.ts'
import { AddressesReply, BridgesReply, NetworkReply } from '../replies/network.ts'
import { InstalledPackagesReply } from '../replies/packages.ts'

export const hostReads = ({ api, read }: Client) => ({
  hostStatus: (node: string, o?: CallOptions) => read(HostStatusReply, api(o).nodes.$(node).status.$get()),
  /** The version that one node runs; `version` is that of whichever node answers. */
  nodeVersion: (node: string, o?: CallOptions) => read(NodeVersionReply, api(o).nodes.$(node).version.$get()),
  /** The node's own clock, seconds. */
  nodeTime: (node: string, o?: CallOptions) => read(TimeReply, api(o).nodes.$(node).time.$get()),
  /** The node's `/etc/hosts`. */
  hostsFile: (node: string, o?: CallOptions) => read(HostsFileReply, api(o).nodes.$(node).hosts.$get()),
  /** `smart`: also their health, which takes seconds. */
  hostDisks: (node: string, smart: boolean, o?: CallOptions) =>
    read(
      DisksReply,
      api(o)
        .nodes.$(node)
        .disks.list.$get({ 'include-partitions': true, skipsmart: smart ? undefined : true }),
    ),
  hostNetwork: (node: string, o?: CallOptions) =>
    read(NetworkReply, api(o).nodes.$(node).network.$get(), ({ data, changes }) => ({ interfaces: data, changes })),
  /** The names of the bridges and SDN networks that guests on this node can use. */
  bridges: (node: string, o?: CallOptions) =>
    read(BridgesReply, api(o).nodes.$(node).network.$get({ type: 'any_bridge' })),
  addresses: (node: string, o?: CallOptions) => read(AddressesReply, api(o).nodes.$(node).network.$get()),
  hostCards: (node: string, o?: CallOptions) =>
    read(CardsReply, api(o).nodes.$(node).hardware.pci.$get({ 'pci-class-blacklist': '' })),
  repositories: (node: string, o?: CallOptions) =>
    read(RepositoriesReply, api(o).nodes.$(node).apt.repositories.$get()),
  /** The enabled repositories that need a subscription, also that of Ceph. */
  enterpriseRepositories: (node: string, o?: CallOptions) =>
    read(EnterpriseRepositoriesReply, api(o).nodes.$(node).apt.repositories.$get()),
  /** `active`, `notfound`, `expired`, … */
  subscription: (node: string, o?: CallOptions) => read(SubscriptionReply, api(o).nodes.$(node).subscription.$get()),
  /** The updates that apt knew after its last refresh. Proxmox requires `Sys.Modify` for this. */
  updates: (node: string, o?: CallOptions) => read(UpdatesReply, api(o).nodes.$(node).apt.update.$get()),
  /** Only the packages that `pveversion -v` lists, among them all kernels. It takes seconds. */
  installedPackages: (node: string, o?: CallOptions) =>
    read(InstalledPackagesReply, api(o).nodes.$(node).apt.versions.$get()),
  /** The MAC address for wake-on-LAN, if one is configured for the node. */
  wakeAddress: (node: string, o?: CallOptions) => read(NodeConfigReply, api(o).nodes.$(node).config.$get()),
})

export const hostWrites = ({ api }: Client) => ({
  /** Proxmox starts no task for this: the node goes offline, and the others report it. */
  hostPower: (node: string, command: 'shutdown' | 'reboot', o?: CallOptions) =>
    send(api(o).nodes.$(node).status.$post({ command })),
  /** Another node sends the packet: give `avoid`. */
  wakeHost: (node: string, o?: CallOptions) => send(api(o).nodes.$(node).wakeonlan.$post()),
  setWakeAddress: (node: string, wakeonlan: string, o?: CallOptions) =>
    send(api(o).nodes.$(node).config.$put({ wakeonlan })),
  restartChrony: (node: string, o?: CallOptions) =>
    startTask(api(o).nodes.$(node).services.$('chrony').restart.$post()),
  /** Enables the repository if it is already configured. */
  addRepository: (node: string, handle: string, o?: CallOptions) =>
    send(api(o).nodes.$(node).apt.repositories.$put({ handle })),
  disableRepository: (node: string, path: string, index: number, o?: CallOptions) =>
    send(api(o).nodes.$(node).apt.repositories.$post({ path, index, enabled: false })),
  refreshUpdates: (node: string, o?: CallOptions) => startTask(api(o).nodes.$(node).apt.update.$post()),
  /** Changes of interfaces are stored in `interfaces.new` until `applyNetwork`. */
  createInterface: (node: string, params: Params, o?: CallOptions) => send(api(o).nodes.$(node).network.$post(params)),
  updateInterface: (node: string, iface: string, params: Params, o?: CallOptions) =>
    send(api(o).nodes.$(node).network.$(iface).$put(params)),
  deleteInterface: (node: string, iface: string, o?: CallOptions) =>
    send(api(o).nodes.$(node).network.$(iface).$delete()),
  applyNetwork: (node: string, o?: CallOptions) => startTask(api(o).nodes.$(node).network.$put()),
  /** Discards the changes that are not applied yet. */
  revertNetwork: (node: string, o?: CallOptions) => send(api(o).nodes.$(node).network.$delete()),
})
