import { shellOptions } from '../core/shell.ts'
import { nextVmid } from './create-guest.ts'

/**
 * Hardware for a guest system. `thesis`: a Windows VM with emulated disk and network card, which needs no drivers.
 * `thesis-windows-11`: the example of the thesis, with its sizes and its ISO image.
 */
export const presets = ['linux', 'windows-10', 'windows-11', 'thesis', 'thesis-windows-11'] as const
export type Preset = (typeof presets)[number]

/** A VM to create. */
export interface VmSpec {
  name: string
  preset?: Preset | undefined
  storage: string
  diskGiB: number
  cores: number
  memoryMiB: number
  iso?: string | undefined
  /** The ISO image with the Windows drivers, if one was found. */
  drivers?: string | undefined
  pool?: string | undefined
  tags?: string | undefined
  bridge?: string | undefined
  vlan?: number | undefined
}

/** The sizes of `windows-11` are the minimum that its installer accepts. */
export const defaultsOf: Record<Preset, { cores: number; memoryMiB: number; diskGiB: number; iso?: string }> = {
  linux: { cores: 1, memoryMiB: 2048, diskGiB: 32 },
  'windows-10': { cores: 2, memoryMiB: 4096, diskGiB: 64 },
  'windows-11': { cores: 2, memoryMiB: 4096, diskGiB: 64 },
  thesis: { cores: 4, memoryMiB: 8048, diskGiB: 64 },
  'thesis-windows-11': { cores: 2, memoryMiB: 12_288, diskGiB: 1024, iso: 'Win11.iso' },
}

export const isWindows11 = (preset: Preset | undefined): boolean => preset?.endsWith('windows-11') === true

/** The Windows installer finds VirtIO disks and network cards only with extra drivers. */
export const wantsDrivers = (preset: Preset | undefined): boolean => preset === 'windows-10' || isWindows11(preset)

const drivers = /[:/]virtio-win[^/]*\.iso$/i
export const isDriversIso = (volid: string): boolean => drivers.test(volid)

/** `virtio-win.iso`, which is the stable version, else the one with the highest version in its name. */
export const driversAmong = (volids: readonly string[]): string | undefined =>
  volids.find((volid) => volid.endsWith('/virtio-win.iso')) ??
  volids.filter(isDriversIso).toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]

/** The latest stable drivers. */
export const driversUrl =
  'https://fedorapeople.org/groups/virt/virtio-win/direct-downloads/stable-virtio/virtio-win.iso'

/** The options of the Proxmox call that creates the VM. The same as in `qm create`. */
export function vmOptions(spec: VmSpec): Record<string, string | number | undefined> {
  const { preset = 'linux', storage } = spec
  const isWindows = wantsDrivers(preset)
  return {
    name: spec.name,
    cores: spec.cores,
    memory: spec.memoryMiB,
    ostype: preset === 'linux' ? 'l26' : isWindows11(preset) ? 'win11' : 'win10',
    // The image with the drivers contains the guest agent too.
    agent: isWindows ? '1' : undefined,
    ...(isWindows11(preset) ? windows11Firmware(storage) : {}),
    scsihw: preset === 'thesis' ? 'virtio-scsi-pci' : 'virtio-scsi-single',
    [preset === 'thesis' ? 'sata0' : 'scsi0']: `${storage}:${spec.diskGiB}`,
    net0: `${preset === 'thesis' ? 'e1000' : 'virtio'},bridge=${spec.bridge ?? 'vmbr0'}${spec.vlan ? `,tag=${spec.vlan}` : ''}`,
    // Without drivers the drive is empty: they can be inserted later, even while the VM is running.
    ide0: isWindows ? `${spec.drivers ?? 'none'},media=cdrom` : undefined,
    ide2: spec.iso === undefined ? undefined : `${spec.iso},media=cdrom`,
    pool: spec.pool,
    tags: spec.tags,
  }
}

/** The installer of Windows 11 requires UEFI, Secure Boot and a TPM 2.0. */
const windows11Firmware = (storage: string) => ({
  bios: 'ovmf',
  machine: 'q35',
  efidisk0: `${storage}:1,efitype=4m,pre-enrolled-keys=1`,
  tpmstate0: `${storage}:1,version=v2.0`,
})

/** The shell command that creates the same VM. */
export const createLine = (vmid: number | undefined, spec: VmSpec): string =>
  `qm create ${vmid ?? nextVmid} ${shellOptions(vmOptions(spec))}`
