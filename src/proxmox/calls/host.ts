/**
 * The Proxmox API calls about a single node as a machine: its clock, log, disks, network, packages and power.
 *
 * Any node accepts these calls and forwards them to the node in the path. A call about pve2 can therefore fail with
 * status 595 (no connection to pve2) even though the node that we sent it to is healthy.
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
  MachineTypesReply,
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
  /** Returns a specific node's version. In contrast, `version` returns that of whichever node responds. */
  nodeVersion: (node: string, options?: CallOptions) =>
    read(NodeVersionReply, api(options).nodes.$(node).version.$get()),
  /** Returns the time on the node's own clock, in seconds. */
  nodeTime: (node: string, options?: CallOptions) => read(TimeReply, api(options).nodes.$(node).time.$get()),
  /**
   * Reads the clock of `reference`, then of `node`, then of `reference` again, each in seconds. This is a single method
   * so that a caller that throttles its calls doesn't add a pause between the three requests.
   */
  async nodeTimeBetween(node: string, reference: string, options?: CallOptions) {
    const readTime = (name: string) => read(TimeReply, api(options).nodes.$(name).time.$get())
    const beganAtMs = performance.now()
    const times = { before: await readTime(reference), time: await readTime(node), after: await readTime(reference) }
    return { ...times, tookMs: performance.now() - beganAtMs }
  },
  /** Returns the node's time along with its time zone. */
  nodeClock: (node: string, options?: CallOptions) => read(ClockReply, api(options).nodes.$(node).time.$get()),
  /** Returns the systemd state of the time sync service, such as `running` or `dead`. */
  chronyState: (node: string, options?: CallOptions) =>
    read(ServiceStateReply, api(options).nodes.$(node).services.$('chrony').state.$get()),
  /** Returns the systemd states of all services that Proxmox lists. Proxmox queries them one after another. */
  serviceStates: (node: string, options?: CallOptions) =>
    read(ServicesReply, api(options).nodes.$(node).services.$get()),
  /** Returns a page of `journalctl` output, oldest first. Requires `Sys.Syslog`, which `PVEAuditor` doesn't have. */
  syslog: (node: string, page: SyslogPage, options?: CallOptions) =>
    read(
      SyslogReply,
      api(options)
        .nodes.$(node)
        .syslog.$get({ ...page }),
      // Proxmox sends the total number of lines next to `data`, so combine the two for the schema.
      ({ data, total }) => ({ lines: data, total }),
    ),
  /** Returns the node's `/etc/hosts`. */
  hostsFile: (node: string, options?: CallOptions) => read(HostsFileReply, api(options).nodes.$(node).hosts.$get()),
  /** Lists the node's disks. With `smart`, it includes their SMART health, which takes several seconds. */
  hostDisks: (node: string, smart: boolean, options?: CallOptions) =>
    read(
      DisksReply,
      api(options)
        .nodes.$(node)
        .disks.list.$get({ 'include-partitions': true, skipsmart: smart ? undefined : true }),
    ),
  /** Returns the node's interfaces, along with `changes`, a diff of the edits that haven't been applied yet. */
  hostNetwork: (node: string, options?: CallOptions) =>
    read(NetworkReply, api(options).nodes.$(node).network.$get(), ({ data, changes }) => ({
      interfaces: data,
      changes,
    })),
  /** Lists the machine types that the node's QEMU can run, such as `pc-q35-9.2`. */
  machineTypes: (node: string, options?: CallOptions) =>
    read(MachineTypesReply, api(options).nodes.$(node).capabilities.qemu.machines.$get()),
  /** Lists the names of the bridges and SDN networks that guests on this node can use. */
  bridges: (node: string, options?: CallOptions) =>
    read(BridgesReply, api(options).nodes.$(node).network.$get({ type: 'any_bridge' })),
  /** Like `bridges`, but includes what each network allows. */
  guestNetworks: (node: string, options?: CallOptions) =>
    read(GuestNetworksReply, api(options).nodes.$(node).network.$get({ type: 'any_bridge' })),
  addresses: (node: string, options?: CallOptions) => read(AddressesReply, api(options).nodes.$(node).network.$get()),
  /** Lists the node's PCI devices. The empty blacklist stops Proxmox from hiding any device classes. */
  hostCards: (node: string, options?: CallOptions) =>
    read(CardsReply, api(options).nodes.$(node).hardware.pci.$get({ 'pci-class-blacklist': '' })),
  repositories: (node: string, options?: CallOptions) =>
    read(RepositoriesReply, api(options).nodes.$(node).apt.repositories.$get()),
  /** Lists the enabled repositories that require a subscription, including Ceph's. */
  enterpriseRepositories: (node: string, options?: CallOptions) =>
    read(EnterpriseRepositoriesReply, api(options).nodes.$(node).apt.repositories.$get()),
  /** Returns the subscription status, such as `active`, `notfound` or `expired`. */
  subscription: (node: string, options?: CallOptions) =>
    read(SubscriptionReply, api(options).nodes.$(node).subscription.$get()),
  /** Lists the updates that apt found in its last refresh. Requires `Sys.Modify`. */
  updates: (node: string, options?: CallOptions) => read(UpdatesReply, api(options).nodes.$(node).apt.update.$get()),
  /** Lists only the packages that `pveversion -v` shows, which include all kernels. Takes several seconds. */
  installedPackages: (node: string, options?: CallOptions) =>
    read(InstalledPackagesReply, api(options).nodes.$(node).apt.versions.$get()),
  /** Returns the node's wake-on-LAN MAC address, if one is configured. */
  wakeAddress: (node: string, options?: CallOptions) => read(NodeConfigReply, api(options).nodes.$(node).config.$get()),
})

export const hostWrites = ({ api }: Client) => ({
  /** Shuts down or reboots a node. There is no task to follow. The other nodes simply report it as offline. */
  hostPower: (node: string, command: 'shutdown' | 'reboot', options?: CallOptions) =>
    send(api(options).nodes.$(node).status.$post({ command })),
  /** Wakes a node. Another node has to send the wake-on-LAN packet, so pass the sleeping node in `options.avoid`. */
  wakeHost: (node: string, options?: CallOptions) => send(api(options).nodes.$(node).wakeonlan.$post()),
  setWakeAddress: (node: string, wakeonlan: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).config.$put({ wakeonlan })),
  restartChrony: (node: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).services.$('chrony').restart.$post()),
  /** Adds a standard repository, such as `no-subscription`, or enables it if it is already configured. */
  addRepository: (node: string, handle: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).apt.repositories.$put({ handle })),
  /** Disables the entry at position `index` in the apt sources file at `path`. */
  disableRepository: (node: string, path: string, index: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).apt.repositories.$post({ path, index, enabled: false })),
  refreshUpdates: (node: string, options?: CallOptions) => startTask(api(options).nodes.$(node).apt.update.$post()),
  /** Proxmox stages changes to interfaces in `interfaces.new` until `applyNetwork` is called. */
  createInterface: (node: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$post(params)),
  updateInterface: (node: string, iface: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$(iface).$put(params)),
  deleteInterface: (node: string, iface: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).network.$(iface).$delete()),
  applyNetwork: (node: string, options?: CallOptions) => startTask(api(options).nodes.$(node).network.$put()),
  /** Discards the staged changes. */
  revertNetwork: (node: string, options?: CallOptions) => send(api(options).nodes.$(node).network.$delete()),
})
