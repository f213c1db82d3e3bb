/**
 * Converts the raw configuration of a VM or container into typed values, with Proxmox's defaults applied.
 *
 * Proxmox returns a configuration as flat strings, such as `{ memory: '2048', boot: 'order=scsi0;net0' }`, and omits
 * keys that aren't set. Some defaults depend on the kind of guest: without `cores`, a VM has one core, but a container
 * may use all of them. Results are cached per configuration object, so don't mutate a configuration after parsing it.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { type Device, parseDevices } from './devices.ts'
import {
  type CdromDrive,
  type CloudInitDrive,
  type Disk,
  type Drive,
  type HostPath,
  parseDrives,
  type UnusedDisk,
} from './drives.ts'
import { isOn, parseList, parseOptions } from './grammar.ts'
import { type Nic, parseNics } from './nics.ts'

/** A file on a storage that Proxmox reads on every start. The guest fails to start on a node without that file. */
export interface Snippet {
  key: 'cicustom' | 'hookscript'
  /** For `cicustom`, the part of the cloud-init data that the file replaces: `user`, `network`, `meta` or `vendor`. */
  part?: string
  volid: string
  storage: string
}

/**
 * The parsed configuration of a VM or container. It has no information on snapshots, because a guest can have snapshots
 * even if its configuration has no `parent` key. Use `proxmox.snapshots()` for those.
 */
export interface ParsedConfig {
  /** All drives, sorted by key. The next five fields contain the same drives, grouped by kind. */
  drives: readonly Drive[]
  disks: readonly Disk[]
  unusedDisks: readonly UnusedDisk[]
  hostPaths: readonly HostPath[]
  cdroms: readonly CdromDrive[]
  cloudInit: CloudInitDrive | undefined
  /** A container's root file system. For a VM, the first disk in the boot order, falling back to its first disk. */
  systemDisk: Disk | undefined
  snippets: readonly Snippet[]
  nics: readonly Nic[]
  devices: readonly Device[]
  /** Raw LXC settings, such as `lxc.apparmor.profile: unconfined`. Only root can set them. */
  lxcLines: readonly string[]
  bootOrder: readonly string[]
  /** The number of cores per socket. `all` is for a container without a limit, which uses all cores of its node. */
  cores: number | 'all'
  sockets: number
  cpuType: string
  /** A VM's machine type, such as `q35` or `pc-q35-9.2`. Empty for the default. */
  machine: string
  hasVncClipboard: boolean
  memoryMiB: number
  /** The lowest amount of memory that ballooning can shrink a VM to. */
  minMemoryMiB: number
  tags: readonly string[]
  isAgentEnabled: boolean
  startsOnBoot: boolean
  isProtected: boolean
  isTemplate: boolean
  /**
   * The creation time as a Unix timestamp. Proxmox records it only for VMs, and a clone inherits it from its source.
   */
  createdAtSeconds: number | undefined
}

/** Proxmox's defaults for when `memory` or `cpu` isn't set. */
const defaultMemoryMiB = 512
const defaultCpuType = 'kvm64'

const parsedConfigs = new WeakMap<GuestConfig, ParsedConfig>()

/** Parses a configuration. The result is cached, so it is cheap to call this wherever you need a parsed value. */
export function parseConfig(config: GuestConfig): ParsedConfig {
  const parsed = parsedConfigs.get(config) ?? parseValues(config)
  parsedConfigs.set(config, parsed)
  return parsed
}

/**
 * Returns the storage used by each attached drive. The guest needs all of them to start, but those of CD-ROM and
 * cloud-init drives (`cdrom: true`) aren't needed once it is running.
 */
export const storagesInUse = (config: GuestConfig): { key: string; storage: string; cdrom: boolean }[] =>
  parseConfig(config).drives.flatMap((drive) => {
    if (drive.kind === 'unused' || !('storage' in drive) || drive.storage === undefined) return []

    const isCdrom = drive.kind === 'cdrom' || drive.kind === 'cloud-init'
    return [{ key: drive.key, storage: drive.storage, cdrom: isCdrom }]
  })

/** Returns how many threads a node needs to start the guest. That is 0 for a container, whose `cores` is only a cap. */
export function countVcpus(config: GuestConfig): number {
  const { cores, sockets } = parseConfig(config)
  return cores === 'all' || isContainerConfig(config) ? 0 : cores * sockets
}

const isContainerConfig = ({ rootfs }: GuestConfig): boolean => rootfs !== undefined

function parseValues(config: GuestConfig): ParsedConfig {
  const drives = parseDrives(config)
  const disks = drives.filter((drive): drive is Disk => ['disk', 'efi', 'tpm'].includes(drive.kind))
  const bootOrder = parseList(parseOptions(config.boot).order)
  // `memory` is either `2048` or `current=2048`.
  const memoryMiB = Number(parseOptions(config.memory, 'current').current ?? defaultMemoryMiB)
  const { ctime } = parseOptions(config.meta)

  return {
    drives,
    disks,
    unusedDisks: drives.filter((drive) => drive.kind === 'unused'),
    hostPaths: drives.filter((drive) => 'path' in drive),
    cdroms: drives.filter((drive) => drive.kind === 'cdrom'),
    cloudInit: drives.find((drive) => drive.kind === 'cloud-init'),
    // `bootdisk` is the older way to name the boot disk.
    systemDisk: findSystemDisk(disks, ['rootfs', ...bootOrder, ...parseList(config.bootdisk)]),
    snippets: parseSnippets(config, drives),
    nics: parseNics(config),
    devices: parseDevices(config),
    lxcLines: parseLxcLines(config.lxc),
    bootOrder,
    cores: parseCores(config),
    sockets: Number(config.sockets ?? 1),
    cpuType: parseOptions(config.cpu, 'cputype').cputype ?? defaultCpuType,
    machine: parseOptions(config.machine, 'type').type ?? '',
    hasVncClipboard: parseOptions(config.vga, 'type').clipboard === 'vnc',
    memoryMiB,
    // If `balloon` is 0 (off) or isn't set, the memory never shrinks.
    minMemoryMiB: Number(config.balloon) || memoryMiB,
    tags: parseList(config.tags),
    isAgentEnabled: isOn(parseOptions(config.agent, 'enabled').enabled),
    startsOnBoot: isOn(config.onboot),
    isProtected: isOn(config.protection),
    isTemplate: isOn(config.template),
    createdAtSeconds: ctime === undefined ? undefined : Number(ctime),
  }
}

function parseSnippets({ cicustom, hookscript }: GuestConfig, drives: readonly Drive[]): Snippet[] {
  const toFile = (volid = '') => ({ volid, storage: volid.split(':')[0]! })

  // Proxmox ignores `cicustom` if the VM has no cloud-init drive.
  const parts = drives.some(({ kind }) => kind === 'cloud-init') ? Object.entries(parseOptions(cicustom)) : []
  const snippets = parts.map(([part, volid]): Snippet => ({ key: 'cicustom', part, ...toFile(volid) }))
  if (hookscript) snippets.push({ key: 'hookscript', ...toFile(hookscript) })
  return snippets
}

function findSystemDisk(disks: readonly Disk[], preferredKeys: readonly string[]): Disk | undefined {
  const preferred = preferredKeys.flatMap((key) => disks.filter((disk) => disk.key === key))
  return preferred[0] ?? disks.find(({ kind }) => kind === 'disk')
}

function parseCores(config: GuestConfig): ParsedConfig['cores'] {
  if (config.cores !== undefined) return Number(config.cores)
  return isContainerConfig(config) ? 'all' : 1
}

/** Rebuilds the `lxc.*` lines. The API returns them as key-value pairs, which `GuestConfig` stores as a JSON string. */
function parseLxcLines(json = '[]'): string[] {
  const pairs: [string, string][] = JSON.parse(json)
  return pairs.map(([key, value]) => `${key}: ${value}`)
}
