/** The hardware of a node and its network interfaces. */

export interface Hardware {
  /** Physical cores of all sockets. */
  cores: number
  /** Threads that guests can use. */
  cpus: number
  sockets: number
  cpuFlags: string
  cpuModel: string
  cpuVendor: string
  mhz: string
  memory: number
  rootTotal: number
  rootUsed: number
  disks: DiskDevice[]
  /** Disks that were taken out and can be put back. */
  pulledDisks?: DiskDevice[]
  /** Default: `x86_64`. */
  machine?: string
  /** Whether VT-d or AMD-Vi is on. Default: true. */
  iommu?: boolean
}

export interface DiskDevice {
  devpath: string
  model: string
  serial: string
  vendor: string
  size: number
  type: 'ssd' | 'hdd' | 'nvme' | 'usb'
  rpm: number
  used: string
  wearout: number | 'N/A'
  health: string
  gpt: boolean
  /** The OSD whose data is on it, even if Ceph has forgotten that OSD. */
  osdId?: number
  /** Something holds it open, so it cannot be wiped. */
  failsWipe?: boolean
}

/** An interface of /etc/network/interfaces, keys as the API shows them. */
export type NetworkInterface = Record<string, string | number | string[]> & { iface: string; type: string }
