/**
 * The calls about one node as a machine: its clock, log, disks, network, packages and power.
 *
 * Any node accepts them and forwards them to the node in the path. So a call about pve2 can fail with status 595 (no
 * connection to pve2) although the node that was asked is healthy.
 */
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  CardsReply,
  ClockReply,
  DisksReply,
  EnterpriseRepositoriesReply,
  HostStatusReply,
  HostsFileReply,
  NodeConfigReply,
  NodeVersionReply,
  RepositoriesReply,
  ServiceStateReply,
  ServicesReply,
  SubscriptionReply,
  type SyslogPage,
  SyslogReply,
  TimeReply,
  UpdatesReply,
} from '../replies/host.ts'
import { AddressesReply, BridgesReply, GuestNetworksReply, NetworkReply } from '../replies/network.ts'
import { InstalledPackagesReply } from '../replies/packages.ts'
import { type Client, send, startTask } from './api.ts'

export const hostReads = ({ api, read }: Client) => ({
  hostStatus: (node: string, options?: CallOptions) => read(HostStatusReply, api(options).nodes.$(node).status.$get()),
  /** The version that one node runs; `version` is that of whichever node answers. */
  nodeVersion: (node: string, options?: CallOptions) =>
    read(NodeVersionReply, api(options).nodes.$(node).version.$get()),
  /** The node's own clock, seconds. */
  nodeTime: (node: string, options?: CallOptions) => read(TimeReply, api(options).nodes.$(node).time.$get()),
  /**
   * A node's clock between two readings of another node's, in seconds. It is one call, so that a caller that paces its
   * calls puts no pause between the three requests.
   */
  async nodeTimeBetween(node: string, reference: string, options?: CallOptions) {
    const readTime = (name: string) => read(TimeReply, api(options).nodes.$(name).time.$get())
    const beganAtMs = performance.now()
    const times = { before: await readTime(reference), time: await readTime(node), after: await readTime(reference) }
    return { ...times, tookMs: performance.now() - beganAtMs }
  },
  /** The node's clock with its time zone. */
  nodeClock: (node: string, options?: CallOptions) => read(ClockReply, api(options).nodes.$(node).time.$get()),
  /** The state of the time service as systemd names it, such as `running` or `dead`. */
  chronyState: (node: string, options?: CallOptions) =>
    read(ServiceStateReply, api(options).nodes.$(node).services.$('chrony').state.$get()),
  /** The same for all services that Proxmox lists. It asks systemd about each in turn. */
  serviceStates: (node: string, options?: CallOptions) =>
    read(ServicesReply, api(options).nodes.$(node).services.$get()),
  /** The output of `journalctl`, oldest first. Proxmox requires `Sys.Syslog` for this, which PVEAuditor lacks. */
  syslog: (node: string, page: SyslogPage, options?: CallOptions) =>
    read(
      SyslogReply,
      api(options)
        .nodes.$(node)
        .syslog.$get({ ...page }),
      ({ data, total }) => ({ lines: data, total }),
    ),
  /** The node's `/etc/hosts`. */
  hostsFile: (node: string, options?: CallOptions) => read(HostsFileReply, api(options).nodes.$(node).hosts.$get()),
  /** `smart`: also their health, which takes seconds. */
  hostDisks: (node: string, smart: boolean, options?: CallOptions) =>
    read(
      DisksReply,
      api(options)
        .nodes.$(node)
        .disks.list.$get({ 'include-partitions': true, skipsmart: smart ? undefined : true }),
    ),
  hostNetwork: (node: string, options?: CallOptions) =>
    read(NetworkReply, api(options).nodes.$(node).network.$get(), ({ data, changes }) => ({
      interfaces: data,
      changes,
    })),
  /** The names of the bridges and SDN networks that guests on this node can use. */
  bridges: (node: string, options?: CallOptions) =>
    read(BridgesReply, api(options).nodes.$(node).network.$get({ type: 'any_bridge' })),
  /** The same, with what each of them allows. */
  guestNetworks: (node: string, options?: CallOptions) =>
    read(GuestNetworksReply, api(options).nodes.$(node).network.$get({ type: 'any_bridge' })),
  addresses: (node: string, options?: CallOptions) => read(AddressesReply, api(options).nodes.$(node).network.$get()),
  hostCards: (node: string, options?: CallOptions) =>
    read(CardsReply, api(options).nodes.$(node).hardware.pci.$get({ 'pci-class-blacklist': '' })),
  repositories: (node: string, options?: CallOptions) =>
    read(RepositoriesReply, api(options).nodes.$(node).apt.repositories.$get()),
  /** The enabled repositories that need a subscription, also that of Ceph. */
  enterpriseRepositories: (node: string, options?: CallOptions) =>
    read(EnterpriseRepositoriesReply, api(options).nodes.$(node).apt.repositories.$get()),
  /** `active`, `notfound`, `expired`, … */
  subscription: (node: string, options?: CallOptions) =>
    read(SubscriptionReply, api(options).nodes.$(node).subscription.$get()),
  /** The updates that apt knew after its last refresh. Proxmox requires `Sys.Modify` for this. */
  updates: (node: string, options?: CallOptions) => read(UpdatesReply, api(options).nodes.$(node).apt.update.$get()),
  /** Only the packages that `pveversion -v` lists, among them all kernels. It takes seconds. */
  installedPackages: (node: string, options?: CallOptions) =>
    read(InstalledPackagesReply, api(options).nodes.$(node).apt.versions.$get()),
  /** The MAC address for wake-on-LAN, if one is configured for the node. */
  wakeAddress: (node: string, options?: CallOptions) => read(NodeConfigReply, api(options).nodes.$(node).config.$get()),
})

export const hostWrites = ({ api }: Client) => ({
  /** Proxmox starts no task for this: the node goes offline, and the others report it. */
  hostPower: (node: string, command: 'shutdown' | 'reboot', options?: CallOptions) =>
    send(api(options).nodes.$(node).status.$post({ command })),
  /** Another node must send the wake-on-LAN packet, so pass the sleeping node in `avoid`. */
  wakeHost: (node: string, options?: CallOptions) => send(api(options).nodes.$(node).wakeonlan.$post()),
  setWakeAddress: (node: string, wakeonlan: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).config.$put({ wakeonlan })),
  restartChrony: (node: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).services.$('chrony').restart.$post()),
  /** Enables the repository if it is already configured. */
  addRepository: (node: string, handle: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).apt.repositories.$put({ handle })),
  disableRepository: (node: string, path: string, index: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).apt.repositories.$post({ path, index, enabled: false })),
  refreshUpdates: (node: string, options?: CallOptions) => startTask(api(options).nodes.$(node).apt.update.$post()),
  /** Changes of interfaces are stored in `interfaces.new` until `applyNetwork`. */
  createInterface: (node: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$post(params)),
  updateInterface: (node: string, iface: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$(iface).$put(params)),
  deleteInterface: (node: string, iface: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$(iface).$delete()),
  applyNetwork: (node: string, options?: CallOptions) => startTask(api(options).nodes.$(node).network.$put()),
  /** Discards the changes that are not applied yet. */
  revertNetwork: (node: string, options?: CallOptions) => send(api(options).nodes.$(node).network.$delete()),
})
