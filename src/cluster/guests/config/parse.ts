/**
 * Interprets the configuration of a VM or container.
 *
 * Proxmox returns a configuration as flat text values, such as `{ memory: '2048', boot: 'order=scsi0;net0' }`, and does
 * not fill in defaults for keys that are not set. Some defaults differ by the kind of guest: without `cores`, a VM has
 * one core and a container may use all. The result is cached for each configuration object, which must therefore not be
 * changed.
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

/** A file on a storage that Proxmox reads at each start. The start fails on a node that lacks it. */
export interface Snippet {
  key: 'cicustom' | 'hookscript'
  /** For `cicustom`, the part of cloud-init's data that it replaces: `user`, `network`, `meta` or `vendor`. */
  part?: string
  volid: string
  storage: string
}

/**
 * What the configuration of a VM or container means, with Proxmox's defaults. It says nothing about snapshots: a guest can
 * have some without a `parent`, so only `proxmox.snapshots()` knows.
 */
export interface ParsedConfig {
  /** All drives, sorted by key. The next five fields have the same drives by kind. */
  drives: readonly Drive[]
  disks: readonly Disk[]
  unusedDisks: readonly UnusedDisk[]
  hostPaths: readonly HostPath[]
  cdroms: readonly CdromDrive[]
  cloudInit: CloudInitDrive | undefined
  /** The root file system of a container; of a VM the first disk in the boot order, or else its first disk. */
  systemDisk: Disk | undefined
  snippets: readonly Snippet[]
  nics: readonly Nic[]
  devices: readonly Device[]
  /** Such as `lxc.apparmor.profile: unconfined`. Only root can write them. */
  lxcLines: readonly string[]
  bootOrder: readonly string[]
  /** For each socket. A container without a limit uses all cores of its node. */
  cores: number | 'all'
  sockets: number
  cpuType: string
  memoryMiB: number
  /** The least memory that ballooning leaves to a VM. */
  minMemoryMiB: number
  tags: readonly string[]
  isAgentEnabled: boolean
  startsOnBoot: boolean
  isProtected: boolean
  isTemplate: boolean
  /** Since the epoch. Proxmox records it only for VMs, and a clone has the time of its source. */
  createdAtSeconds: number | undefined
}

/** Proxmox's defaults for keys that a configuration leaves out. */
const defaultMemoryMiB = 512
const defaultCpuType = 'kvm64'

const parsedConfigs = new WeakMap<GuestConfig, ParsedConfig>()

/** Each answer of Proxmox is parsed once, so call this wherever a configuration is at hand. */
export function parseConfig(config: GuestConfig): ParsedConfig {
  const parsed = parsedConfigs.get(config) ?? parseValues(config)
  parsedConfigs.set(config, parsed)
  return parsed
}

/** The storage of each attached drive. The guest needs them all to start, and those of CD-ROM drives only for that. */
export const storagesInUse = (config: GuestConfig): { key: string; storage: string; cdrom: boolean }[] =>
  parseConfig(config).drives.flatMap((drive) => {
    if (drive.kind === 'unused' || !('storage' in drive) || drive.storage === undefined) return []

    const isCdrom = drive.kind === 'cdrom' || drive.kind === 'cloud-init'
    return [{ key: drive.key, storage: drive.storage, cdrom: isCdrom }]
  })

function parseValues(config: GuestConfig): ParsedConfig {
  const drives = parseDrives(config)
  const disks = drives.filter((drive): drive is Disk => ['disk', 'efi', 'tpm'].includes(drive.kind))
  const bootOrder = parseList(parseOptions(config.boot).order)
  const memoryMiB = Number(parseOptions(config.memory, 'current').current ?? defaultMemoryMiB)
  const { ctime } = parseOptions(config.meta)

  return {
    drives,
    disks,
    unusedDisks: drives.filter((drive) => drive.kind === 'unused'),
    hostPaths: drives.filter((drive) => 'path' in drive),
    cdroms: drives.filter((drive) => drive.kind === 'cdrom'),
    cloudInit: drives.find((drive) => drive.kind === 'cloud-init'),
    systemDisk: findSystemDisk(disks, ['rootfs', ...bootOrder, ...parseList(config.bootdisk)]),
    snippets: parseSnippets(config, drives),
    nics: parseNics(config),
    devices: parseDevices(config),
    lxcLines: parseLxcLines(config.lxc),
    bootOrder,
    cores: parseCores(config),
    sockets: Number(config.sockets ?? 1),
    cpuType: parseOptions(config.cpu, 'cputype').cputype ?? defaultCpuType,
    memoryMiB,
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

  // Without a cloud-init drive Proxmox does not read `cicustom`.
  const parts = drives.some(({ kind }) => kind === 'cloud-init') ? Object.entries(parseOptions(cicustom)) : []
  const snippets = parts.map(([part, volid]): Snippet => ({ key: 'cicustom', part, ...toFile(volid) }))
  if (hookscript) snippets.push({ key: 'hookscript', ...toFile(hookscript) })
  return snippets
}

function findSystemDisk(disks: readonly Disk[], preferredKeys: readonly string[]): Disk | undefined {
  const preferred = preferredKeys.flatMap((key) => disks.filter((disk) => disk.key === key))
  return preferred[0] ?? disks.find(({ kind }) => kind === 'disk')
}

function parseCores({ cores, rootfs }: GuestConfig): ParsedConfig['cores'] {
  if (cores !== undefined) return Number(cores)
  const isContainer = rootfs !== undefined
  return isContainer ? 'all' : 1
}

/** The API lists the `lxc.*` lines as pairs, which `GuestConfig` keeps as JSON. */
function parseLxcLines(json = '[]'): string[] {
  const pairs: [string, string][] = JSON.parse(json)
  return pairs.map(([key, value]) => `${key}: ${value}`)
}
