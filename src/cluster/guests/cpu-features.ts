/**
 * Compares the CPUs of two nodes to predict whether a live migration, by Quorum or by HA, will work.
 *
 * A VM with the CPU type `host` sees all the features of its node's CPU. If the target node is missing any of them, the
 * migration fails or the VM crashes. Restarting the VM on that node is harmless, because it then boots with the new
 * CPU.
 */
import { isUp } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { GuestConfig, Node, Proxmox } from '../../proxmox/port.ts'
import { parseConfig } from './config/parse.ts'

/** The CPU flags by node name. Nodes that couldn't be read are missing. */
export type CpuFeatures = ReadonlyMap<string, ReadonlySet<string>>

export type CpuFit = 'fits' | 'lacks-features' | 'unknown'

export const hasHostCpu = (config: GuestConfig): boolean => ['host', 'max'].includes(parseConfig(config).cpuType)

/**
 * Reads the CPU flags of all online nodes. Makes no requests unless one of `configs` uses the CPU type `host` or `max`.
 */
export async function readCpuFeatures(
  proxmox: Proxmox,
  nodes: readonly Node[],
  configs: readonly GuestConfig[],
  signal: AbortSignal,
): Promise<CpuFeatures> {
  const features = new Map<string, Set<string>>()
  if (!configs.some(hasHostCpu)) return features

  await requestEach(nodes.filter(isUp), async ({ name }) => {
    const status = await observe(proxmox.hostStatus(name, { signal }))
    if (status.isKnown) features.set(name, new Set(status.value.flags))
  })
  return features
}

/** Checks whether a VM with the CPU type `host` that was started on `source` can migrate live to `target`. */
export function judgeCpuFit(features: CpuFeatures | undefined, source: string, target: string): CpuFit {
  const sourceFlags = features?.get(source)
  const targetFlags = features?.get(target)
  if (!sourceFlags || !targetFlags) return 'unknown'
  return [...sourceFlags].every((flag) => targetFlags.has(flag)) ? 'fits' : 'lacks-features'
}
