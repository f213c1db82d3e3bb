/**
 * The simulator's model of VMs and containers. `GuestConfig` is a guest's configuration file, which exists whether or
 * not the guest is running, and `GuestProcess` is a running guest on a node.
 *
 * Several fields reproduce the lag of pvestatd, the daemon that reports statistics to the cluster every ten seconds.
 */

import type { GuestFileSystem } from './file-systems.ts'
import type { LoadChange } from './load.ts'
import { type ClusterConfig, nodeByName, type SimCluster, type SimNode } from './model.ts'

export type GuestType = 'qemu' | 'lxc'

/** Configuration keys as Proxmox names them. Values have the same type as in the API (`"cores":1`, `"memory":"64"`). */
export type ConfigKeys = Record<string, string | number>

/**
 * The file `/etc/pve/nodes/NODE/qemu-server/VMID.conf` or `lxc/VMID.conf`. To find out whether the guest is running,
 * see `SimNode.processes`.
 */
export interface GuestConfig {
  vmid: number
  type: GuestType
  /** The node that the guest is on, meaning the node whose directory holds the file. */
  node: string
  /** The configuration, excluding `digest` and `lock`. */
  keys: ConfigKeys
  lock?: string
  template: boolean
  /** When the guest was created. Until pvestatd's next update, other nodes only show that it exists. */
  createdAt?: number
  /** The last rename. Until pvestatd's next update, `/cluster/resources` shows the old name. */
  renamed?: { oldName: string; at: number }
  /** The statistics from before the last start or stop, which `/cluster/resources` shows until the next update. */
  reported?: { figures: LastSeen; at: number }
  /** The changes to its simulated load, oldest first. */
  loadChanges?: LoadChange[]
  /** Changes that take effect at the next start. `null` means that the key will be deleted. */
  pending: Record<string, string | number | null>
  snapshots: GuestSnapshot[]
  /** Overrides the default file system that `listFileSystems` returns. */
  fileSystems?: GuestFileSystem[]
  /** The snapshot that the current state descends from. */
  parent?: string | undefined
}

export interface GuestSnapshot {
  name: string
  description?: string | undefined
  snaptime: number
  parent?: string | undefined
  /** Whether the snapshot includes the VM's memory. */
  vmstate: boolean
  /** Set while the task that takes the snapshot is running. */
  snapstate?: 'prepare'
  keys: ConfigKeys
}

/**
 * An unusual state of a VM's screen:
 * - `asleep`: black until a key is pressed.
 * - `stalled`: sends no pixels.
 * - `huge`: announces an absurd size.
 * - `desktop`: shows a large desktop.
 */
export type ScreenFault = 'asleep' | 'stalled' | 'huge' | 'desktop'

/** A running guest. It is removed when its node loses power. */
export interface GuestProcess {
  vmid: number
  type: GuestType
  pid: number
  startedAt: number
  /** The machine type with which a VM was started. It stays the same in a live migration. */
  machine?: string | undefined
  /** When the operating system booted, if that differs from `startedAt` because of a live migration or a reset. */
  bootedAt?: number | undefined
  /**
   * A failure inside the guest: either the kernel has panicked or only the agent has stopped. See `guest-system.ts`.
   */
  trouble?: 'panic' | 'agent-stopped' | undefined
  screenFault?: ScreenFault | undefined
  /** How many times Enter has been pressed since the operating system came up. */
  enterCount?: number | undefined
  /** When the guest was paused or halted. Its screen keeps showing that moment. */
  pausedAt?: number | undefined
  /** Set while QEMU hangs on opening a disk before the boot. It doesn't respond and transfers no data. */
  isOpeningDisk?: true | undefined
  qmpstatus: 'running' | 'paused' | 'prelaunch' | 'suspended' | 'io-error' | 'internal-error'
  /** The configuration at startup, plus hot-plugged changes. The API returns this for `?current=1`. */
  keys: ConfigKeys
  lock?: string
  /** How long the operating system takes to shut down. If undefined, it ignores ACPI shutdown requests. */
  shutdownSeconds?: number | undefined
}

/**
 * `killed` means that the process exited before the operating system had shut down, and `lost-with-node` that the guest
 * was still running when its node went off.
 */
export type GuestChange = 'started' | 'shut-down' | 'killed' | 'lost-with-node'

export const bootTimeOf = ({ bootedAt, startedAt }: GuestProcess): number => bootedAt ?? startedAt

/** The last statistics about a guest that its node sent to the other nodes before it went offline. */
export interface LastSeen {
  node: string
  type: GuestType
  status: string
  uptime: number
  mem: number
  cpu: number
  netin: number
  netout: number
  diskread: number
  diskwrite: number
}

export const findProcess = (sim: SimCluster, guest: GuestConfig): GuestProcess | undefined =>
  nodeByName(sim, guest.node)?.processes.get(guest.vmid)

/** Returns the guests whose configuration file is on the node. */
export const guestsOn = (config: ClusterConfig, node: SimNode): GuestConfig[] =>
  [...config.guests.values()].filter((guest) => guest.node === node.name)

/** Returns whether the guest agent is enabled, as in `agent: 1` or `agent: enabled=1,type=virtio`. */
export const hasAgent = ({ agent }: ConfigKeys) => /(^|,)(enabled=)?(1|on|yes|true)(,|$)/i.test(String(agent ?? ''))

/** Returns the label that Proxmox's messages use for a guest, such as `VM 100` or `CT 101`. */
export const guestName = ({ type, vmid }: { type: GuestType; vmid: number }) =>
  `${type === 'lxc' ? 'CT' : 'VM'} ${vmid}`

/** Returns the guest's HA service ID, such as `vm:100` or `ct:101`. */
export const formatSid = ({ type, vmid }: { type: GuestType; vmid: number }) =>
  `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`
