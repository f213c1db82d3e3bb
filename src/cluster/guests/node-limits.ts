/**
 * Reads the limits that a node sets for any VM: its number of threads, and the newest machine version of its QEMU.
 *
 * A machine version, such as the `9.2` in `pc-q35-9.2`, fixes the hardware that a VM sees. Windows VMs are pinned to
 * one, and every running VM keeps the one that it started with. Nodes differ in it while a cluster is being upgraded.
 */
import { isUp } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Node, Proxmox } from '../../proxmox/port.ts'

/** The newest machine version by node name. Nodes that couldn't be read are missing. */
export type NewestMachines = ReadonlyMap<string, string>

/** Returns the `9.2` of `pc-q35-9.2+pve1`, or `undefined` for a machine type without a version, such as `q35`. */
export const parseMachineVersion = (machine: string): string | undefined => /\d{1,3}\.\d{1,3}/.exec(machine)?.[0]

export const compareMachineVersions: (a: string, b: string) => number = new Intl.Collator('en', { numeric: true })
  .compare

/** Returns whether the node's QEMU is known to be too old for this machine type. */
export function lacksMachine(newestMachines: NewestMachines | undefined, node: string, machine: string): boolean {
  const version = parseMachineVersion(machine)
  const newest = newestMachines?.get(node)
  return version !== undefined && newest !== undefined && compareMachineVersions(version, newest) > 0
}

export async function readNewestMachines(
  proxmox: Proxmox,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<NewestMachines> {
  const newestMachines = new Map<string, string>()
  await requestEach(nodes.filter(isUp), async ({ name }) => {
    const machines = await bestEffort(
      proxmox.machineTypes(name, { signal, wait: 'urgent' }),
      'nodes only differ during an upgrade, and the failed start or migration then names the cause',
      [],
    )
    const versions = machines.flatMap((machine) => parseMachineVersion(machine) ?? [])
    const newest = versions.sort(compareMachineVersions).at(-1)
    if (newest !== undefined) newestMachines.set(name, newest)
  })
  return newestMachines
}

/** Returns the number of threads by node name. Proxmox reports none for a node that is offline or has just booted. */
export const countThreads = (nodes: readonly Node[]): Map<string, number> =>
  new Map(nodes.filter(({ cpus }) => cpus > 0).map(({ name, cpus }) => [name, cpus]))
