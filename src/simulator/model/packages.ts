/** The packages of a node that differ from a new installation, and the kernel that it runs. */
import type { SimCluster, SimNode } from './model.ts'

export interface PackageUpdate {
  name: string
  old: string
  version: string
  origin: string
  /** Its script fails, it asks about a configuration file, it conflicts with `proxmox-ve`, or it needs a package that is on hold. */
  fault?: 'fails' | 'asks' | 'removes' | 'kept-back'
}

export interface UpdatedPackage extends PackageUpdate {
  state: 'UnPacked' | 'HalfConfigured' | 'Installed'
  /** dpkg waits for an answer about it, in a terminal that has been closed. */
  isAbandoned?: boolean
}

const KERNELS = { '7.2': '5.15.30-2-pve', '8.4': '6.8.12-9-pve', '9.2': '6.17.4-2-pve' }

export const runningKernel = (sim: SimCluster, node: SimNode): string => node.bootedKernel ?? KERNELS[sim.pve.version]

/** dpkg is killed at its question, after which apt ends and frees the lock. */
export function endAbandonedDpkg(node: SimNode): void {
  for (const unpacked of unconfiguredPackages(node).filter(({ isAbandoned }) => isAbandoned)) {
    delete unpacked.isAbandoned
    node.isAptRunning = false
  }
}

export function bootNewestKernel(node: SimNode): void {
  const installed = (node.updatedPackages ?? []).filter(({ state }) => state === 'Installed')
  node.bootedKernel = installed.flatMap(({ name }) => /-kernel-(\d.*-pve)/.exec(name)?.[1] ?? []).at(-1)
}

export const managerVersion = (sim: SimCluster, node: SimNode): string =>
  node.updatedPackages?.findLast(({ name }) => name === 'pve-manager')?.version ?? (node.olderRelease ?? sim.pve).full

export const unconfiguredPackages = (node: SimNode): UpdatedPackage[] =>
  (node.updatedPackages ?? []).filter(({ state }) => state !== 'Installed')

/** The next kernel, the next pve-manager and a package of Debian. */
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

/** Gives a node working repositories with updates. The last package gets the fault. */
export function publishUpdates(sim: SimCluster, node: SimNode, fault?: PackageUpdate['fault']): void {
  node.repositories = { 'no-subscription': true }
  node.updates = nextUpdates(sim, node)
  if (fault) node.updates.at(-1)!.fault = fault
}

/** What a person achieves in the shell after apt has stopped. */
export function repairPackages(node: SimNode): void {
  endAbandonedDpkg(node)
  for (const update of node.updates ?? []) delete update.fault
  for (const unpacked of unconfiguredPackages(node)) unpacked.state = 'Installed'
}
