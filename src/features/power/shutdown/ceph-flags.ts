/**
 * Sets Ceph's flags before the nodes of a cluster shut down.
 *
 * Ceph normally treats the disks of a node that is away for long as lost, and copies their data to other nodes. The
 * flags prevent that. Only those that are not set yet enter the shutdown record, so `cluster start` leaves an admin's
 * own flag alone. They are recorded before they are set, so a crash in between cannot lose track of one.
 */
import { buildFlagChange } from '../../../cluster/ceph/flags.ts'
import { readCeph } from '../../../cluster/ceph/read.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { isFailedCall, type ShutdownJob } from './shutdown-job.ts'

/**
 * With these, Ceph moves no data while its nodes leave and return one by one. `norecover` is left out on purpose: a write to a
 * degraded object waits for its recovery, so a guest that boots before the flags are cleared could hang, and Quorum with it.
 */
export const shutdownFlags = ['noout', 'norebalance'] as const

/** Iteration 1 of the step `ceph` stores its result. Each flag has one of the next. */
const firstFlagIteration = 2

/** The nodes with a monitor of Ceph. They only decide the order of the nodes, so a failed read gives none. */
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

/** The guests are off by now, so a Ceph that does not answer is no reason to leave the nodes on. @returns warnings */
export async function setCephFlags(shutdown: ShutdownJob): Promise<string[]> {
  const { proxmox, applyOnce, translate } = shutdown.context
  const { record } = shutdown

  const { state } = await readCeph(proxmox, { wait: 'usual' })
  if (state === 'absent') return []
  if (state !== 'running') return [translate('flagsNotSet')]

  // The node that answers may have no Ceph.
  const options: CallOptions = { wait: 'usual' }
  const monitor = record.nodes.find(({ isCephMonitor }) => isCephMonitor)
  if (monitor) options.prefer = monitor.name

  try {
    const flagsBefore = await proxmox.cephFlags(options)
    const missing = shutdownFlags.filter((flag) => !flagsBefore.includes(flag))
    record.cephFlags = [...new Set([...record.cephFlags, ...missing])]
    await shutdown.save()

    for (const flag of missing) {
      await applyOnce(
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
