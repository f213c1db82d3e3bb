/**
 * Models package updates on a simulated node: which updates are available, which have been installed or were left
 * half-installed, and which kernel is running. Only the differences from a fresh installation are stored.
 */
import type { SimCluster, SimNode } from './model.ts'

export interface PackageUpdate {
  name: string
  /** The installed version, or an empty string for a new package. */
  old: string
  version: string
  origin: string
  /**
   * A problem that occurs when the update is installed:
   * - `fails`: its installation script fails.
   * - `asks`: it asks a question about a configuration file.
   * - `removes`: it conflicts with `proxmox-ve`.
   * - `kept-back`: it depends on a package that is on hold.
   */
  fault?: 'fails' | 'asks' | 'removes' | 'kept-back'
}

/** An update that dpkg has begun to install. `state` is dpkg's, and only `Installed` means that it has finished. */
export interface UpdatedPackage extends PackageUpdate {
  state: 'UnPacked' | 'HalfConfigured' | 'Installed'
  /** Set if dpkg is waiting for an answer about this package in a terminal that has been closed. */
  isAbandoned?: boolean
}

const KERNELS = { '7.2': '5.15.30-2-pve', '8.4': '6.8.12-9-pve', '9.2': '6.17.4-2-pve' }

export const runningKernel = (sim: SimCluster, node: SimNode): string => node.bootedKernel ?? KERNELS[sim.pve.version]

/** Simulates killing a dpkg that is stuck at a question, after which apt exits and releases its lock. */
export function endAbandonedDpkg(node: SimNode): void {
  for (const unpacked of unconfiguredPackages(node).filter(({ isAbandoned }) => isAbandoned)) {
    delete unpacked.isAbandoned
    node.isAptRunning = false
  }
}

/** Switches to the most recently installed kernel package, such as `proxmox-kernel-6.17.4-3-pve-signed`, if any. */
export function bootNewestKernel(node: SimNode): void {
  const installed = (node.updatedPackages ?? []).filter(({ state }) => state === 'Installed')
  node.bootedKernel = installed.flatMap(({ name }) => /-kernel-(\d.*-pve)/.exec(name)?.[1] ?? []).at(-1)
}

export const managerVersion = (sim: SimCluster, node: SimNode): string =>
  node.updatedPackages?.findLast(({ name }) => name === 'pve-manager')?.version ?? (node.olderRelease ?? sim.pve).full

export const unconfiguredPackages = (node: SimNode): UpdatedPackage[] =>
  (node.updatedPackages ?? []).filter(({ state }) => state !== 'Installed')

/** Returns a typical set of updates: the next kernel, the next `pve-manager` and one Debian package. */
export function nextUpdates(sim: SimCluster, node: SimNode): PackageUpdate[] {
  const increase = (number: string): string => String(Number(number) + 1)
  const kernel = runningKernel(sim, node).replace(/\d+(?=-pve)/, increase)
  const manager = managerVersion(sim, node)
  return [
    { name: `proxmox-kernel-${kernel}-signed`, old: '', version: kernel.replace('-pve', ''), origin: 'Proxmox' },
    { name: 'pve-manager', old: manager, version: manager.replace(/\d+$/, increase), origin: 'Proxmox' },
    { name: 'openssh-server', old: '1:10.0p1-7', version: '1:10.0p1-8', origin: 'Debian' },
  ]
}

/** Gives the node a working repository with updates available. `fault` is applied to the last package. */
export function publishUpdates(sim: SimCluster, node: SimNode, fault?: PackageUpdate['fault']): void {
  node.repositories = { 'no-subscription': true }
  node.updates = nextUpdates(sim, node)
  if (fault) node.updates.at(-1)!.fault = fault
}

/** Simulates an admin fixing a failed upgrade in the shell: clears all faults and finishes configuring the packages. */
export function repairPackages(node: SimNode): void {
  endAbandonedDpkg(node)
  for (const update of node.updates ?? []) delete update.fault
  for (const unpacked of unconfiguredPackages(node)) unpacked.state = 'Installed'
}
