/** VMs and containers: their configuration files and their processes. */

import type { GuestFileSystem } from './file-systems.ts'
import type { LoadChange } from './load.ts'
import { type ClusterConfig, nodeByName, type SimCluster, type SimNode } from './model.ts'

export type GuestType = 'qemu' | 'lxc'

/** Configuration keys as Proxmox names them. Values have the type of the API's answer (`"cores":1`, `"memory":"64"`). */
export type ConfigKeys = Record<string, string | number>

/** `/etc/pve/nodes/NODE/qemu-server/VMID.conf` or `lxc/VMID.conf`. Whether the guest runs is in `SimNode.processes`. */
export interface GuestConfig {
  vmid: number
  type: GuestType
  /** The node in whose folder the file is, so the guest's node. */
  node: string
  /** Without `digest` and `lock`. */
  keys: ConfigKeys
  lock?: string
  template: boolean
  /** Until pvestatd's next update, other nodes show only that the guest exists. */
  createdAt?: number
  /** Until pvestatd's next update, `/cluster/resources` has the old name. */
  renamed?: { oldName: string; at: number }
  /** Until pvestatd's next update, `/cluster/resources` has the figures from before a start or stop. */
  reported?: { figures: LastSeen; at: number }
  /** When it became busy or idle, oldest first. */
  loadChanges?: LoadChange[]
  /** Changes that take effect at the next start: a value, or null for "delete". */
  pending: Record<string, string | number | null>
  snapshots: GuestSnapshot[]
  /** Absent: the usual one of `listFileSystems`. */
  fileSystems?: GuestFileSystem[]
  /** The snapshot that the current state descends from. */
  parent?: string | undefined
}

export interface GuestSnapshot {
  name: string
  description?: string | undefined
  snaptime: number
  parent?: string | undefined
  vmstate: boolean
  /** While the task runs. */
  snapstate?: 'prepare'
  keys: ConfigKeys
}

/** The screen is black until a key is pressed, sends no pixels, announces an absurd size, or shows a large desktop. */
export type ScreenFault = 'asleep' | 'stalled' | 'huge' | 'desktop'

/** A running guest. It ends when its node loses power. */
export interface GuestProcess {
  vmid: number
  type: GuestType
  pid: number
  startedAt: number
  /** When its system booted, if that was before a live migration, or after a reset. */
  bootedAt?: number | undefined
  /** What has gone wrong inside it: the kernel has stopped, or only the guest agent. See guest-system.ts. */
  trouble?: 'panic' | 'agent-stopped' | undefined
  screenFault?: ScreenFault | undefined
  /** How often Enter was pressed since its system came up. */
  enterCount?: number | undefined
  /** Since when it is paused or halted. Its screen keeps the picture of that moment. */
  pausedAt?: number | undefined
  /** QEMU hangs before the boot: it answers nobody and moves no data. */
  isOpeningDisk?: true | undefined
  qmpstatus: 'running' | 'paused' | 'prelaunch' | 'suspended' | 'io-error' | 'internal-error'
  /** The configuration it was started with, plus what was hot-plugged: `?current=1`. */
  keys: ConfigKeys
  lock?: string
  /** Seconds that its system needs to shut down. Absent: it does not react to ACPI requests. */
  shutdownSeconds?: number | undefined
}

/** `killed`: the process ended before the guest's system had shut down. `lost-with-node`: it still ran when its node went off. */
export type GuestChange = 'started' | 'shut-down' | 'killed' | 'lost-with-node'

export const bootTimeOf = ({ bootedAt, startedAt }: GuestProcess): number => bootedAt ?? startedAt

/** The last data about a guest that its node sent to the others before it went offline. */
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

/** The guests whose configuration is on the node. */
export const guestsOn = (config: ClusterConfig, node: SimNode): GuestConfig[] =>
  [...config.guests.values()].filter((guest) => guest.node === node.name)

export const hasAgent = ({ agent }: ConfigKeys) => /(^|,)(enabled=)?(1|on|yes|true)(,|$)/i.test(String(agent ?? ''))

/** `VM 100`, `CT 101`: as in Proxmox's texts. */
export const guestName = ({ type, vmid }: { type: GuestType; vmid: number }) =>
  `${type === 'lxc' ? 'CT' : 'VM'} ${vmid}`

/** `vm:100`, `ct:101`: how HA names a guest. */
export const formatSid = ({ type, vmid }: { type: GuestType; vmid: number }) =>
  `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`
