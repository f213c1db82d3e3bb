/**
 * Sets Ceph's maintenance flags before the nodes of a cluster shut down.
 *
 * Ceph normally treats the disks of a node that stays away as lost, and copies their data to other nodes. The flags
 * prevent that. We only add a flag to the shutdown record if it wasn't already set, so `cluster start` won't clear a
 * flag that an admin set. We record flags before setting them, so a crash in between can't lose track of one.
 */
import { buildFlagChange } from '../../../cluster/ceph/flags.ts'
import { readCeph } from '../../../cluster/ceph/read.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { isFailedCall, type ShutdownJob } from './shutdown-job.ts'

/**
 * The flags that stop Ceph from moving data while nodes leave and return one by one.
 *
 * `norecover` is deliberately missing. A write to a degraded object waits for its recovery, so a guest that boots
 * before the flags are cleared could hang, including the one that runs Quorum.
 */
export const shutdownFlags = ['noout', 'norebalance'] as const

/**
 * The job stores results by step name and iteration. Iteration 1 of `ceph` is the overall result, and each flag uses
 * one of the following numbers.
 */
const firstFlagIteration = 2

/** Returns the nodes that run a Ceph monitor. This only affects the shutdown order, so errors yield an empty list. */
export async function readMonitorNodes(
  proxmox: Proxmox,
  online: readonly string[],
  options: CallOptions,
): Promise<string[]> {
  try {
    const cephNode = Object.keys(await proxmox.cephVersions(options)).find((node) => online.includes(node))
    if (cephNode === undefined) return []
    return (await proxmox.cephMonitors(cephNode, options)).map(({ node }) => node)
  } catch {
    return []
  }
}

/**
 * Sets the flags and returns any warnings. A Ceph failure is only a warning, because the guests are already off and we
 * still want to shut down the nodes.
 */
export async function setCephFlags(shutdown: ShutdownJob): Promise<string[]> {
  const { proxmox, step, translate } = shutdown.context
  const { record } = shutdown

  const { state } = await readCeph(proxmox, { wait: 'usual' })
  if (state === 'absent') return []
  if (state !== 'running') return [translate('flagsNotSet')]

  // Send the requests to a monitor node if possible, because our usual node may not have Ceph installed.
  const options: CallOptions = { wait: 'usual' }
  const monitor = record.nodes.find(({ isCephMonitor }) => isCephMonitor)
  if (monitor) options.prefer = monitor.name

  try {
    const flagsBefore = await proxmox.cephFlags(options)
    const missing = shutdownFlags.filter((flag) => !flagsBefore.includes(flag))
    record.cephFlags = [...new Set([...record.cephFlags, ...missing])]
    await shutdown.save()

    for (const flag of missing) {
      // `step.change` skips a flag that is already set, for example by this job before a crash.
      await step.change(
        'ceph',
        buildFlagChange(proxmox, flag, 'set', options),
        shutdownFlags.indexOf(flag) + firstFlagIteration,
      )
    }

    const flagsAfter = await proxmox.cephFlags(options)
    return shutdownFlags.every((flag) => flagsAfter.includes(flag)) ? [] : [translate('flagsNotSet')]
  } catch (error) {
    if (!isFailedCall(error)) throw error
    return [translate('flagsNotSet')]
  }
}
