/**
 * The Ceph step of `cluster start`. Waits until Ceph serves data again, and clears the flags that the shutdown set.
 *
 * This runs before we start the guests, because a VM whose Ceph isn't serving looks alive but never boots. Ceph is
 * serving once all of its placement groups are active. We leave the `noout` flag set while a node and some OSDs are
 * missing, because Ceph would otherwise copy their data to the other nodes.
 *
 * The job stores the result of the wait, so after a crash it clears the same flags, each only if it is still set.
 */
import { buildFlagChange } from '../../../cluster/ceph/flags.ts'
import { readCeph } from '../../../cluster/ceph/read.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { type StartContext, updateRecord, waitUntil } from './context.ts'

export interface CephResult {
  state: 'not-used' | 'serving' | 'not-serving'
  clearedFlags: string[]
  keptFlags: string[]
}

export const waitForCephMinutes = 10

/** The key under which the `ceph` step clears the first flag. Running jobs have recorded their requests under it. */
const firstFlagIteration = 3

/** Returns whether Ceph can serve all its data. Its health status is no help: our flags keep it at `HEALTH_WARN`. */
function isServing({ hasActiveManager, pgStates, pgCount, upOsdCount }: CephStatus): boolean {
  const areAllActive = pgStates.every(({ states }) => states.includes('active') && !states.includes('stale'))
  return hasActiveManager && areAllActive && (pgCount === 0 || upOsdCount > 0)
}

export async function restoreCeph(
  context: StartContext,
  { cephFlags, nodes }: ShutdownRecord,
  missingNodes: readonly string[],
): Promise<CephResult> {
  const usesCeph = cephFlags.length > 0 || nodes.some(({ isCephMonitor }) => isCephMonitor)
  if (!usesCeph) return { state: 'not-used', clearedFlags: [], keptFlags: [] }

  // Store the result of the wait, so that a resumed job makes the same decision about the flags.
  const ceph = await context.step.run('ceph', () => waitForCeph(context), 'wait')
  if (ceph === 'not-serving') return { state: ceph, clearedFlags: [], keptFlags: cephFlags }

  // Without `noout`, Ceph would start copying a missing node's data to the others after ten minutes.
  const keepsNoout = missingNodes.length > 0 && ceph === 'lacks-osds'
  const keptFlags = cephFlags.filter((flag) => flag === 'noout' && keepsNoout)
  const clearedFlags = cephFlags.filter((flag) => !keptFlags.includes(flag))
  for (const [index, flag] of clearedFlags.entries()) {
    await context.step.change('ceph', buildFlagChange(context.proxmox, flag, 'unset'), firstFlagIteration + index)
  }

  const setFlags = await context.proxmox.cephFlags()
  const remainingFlags = cephFlags.filter((flag) => setFlags.includes(flag))
  await updateRecord(context, () => ({ cephFlags: remainingFlags }))
  return {
    state: 'serving',
    clearedFlags: clearedFlags.filter((flag) => !setFlags.includes(flag)),
    keptFlags: remainingFlags,
  }
}

async function waitForCeph(context: StartContext): Promise<'has-all-osds' | 'lacks-osds' | 'not-serving'> {
  let lacksOsds = false
  const checkCeph = async (): Promise<boolean> => {
    const reading = await readCeph(context.proxmox)
    if (reading.state !== 'running') return false

    // An OSD that is `in` but not `up` is meant to hold data, but isn't running.
    lacksOsds = reading.status.upOsdCount < reading.status.inOsdCount
    return isServing(reading.status)
  }

  if (!(await waitUntil(context, checkCeph, waitForCephMinutes * 60_000))) return 'not-serving'
  return lacksOsds ? 'lacks-osds' : 'has-all-osds'
}
