/**
 * The last step of `cluster start`. Checks which guests are running, measures their downtime, and works out what is
 * left to do.
 *
 * That Proxmox accepted a start proves little: a VM whose storage hangs is listed as running even though it never
 * boots. So we keep reading the guests until their states have settled. Anything that wasn't restored stays in the
 * shutdown record, for the next `cluster start` to finish. This file only reads, so it can simply run again after a
 * crash.
 */
import {
  hasProcess,
  isStartTask,
  isStopTask,
  type JudgedGuest,
  readConditions,
  readTasksSince,
} from '../../../cluster/guests/guest-states.ts'
import { isInTransition } from '../../../cluster/guests/read-condition.ts'
import type { UnwantedGuest } from '../../../cluster/nodes/onboot.ts'
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import type { CephResult } from './ceph.ts'
import { type StartContext, waitUntil } from './context.ts'
import { listVmids, type StartObstacle } from './guests.ts'
import { type HaResult, readUnmanagedSids } from './ha.ts'

export interface StepResults {
  missingNodes: string[]
  ceph: CephResult
  obstacles: StartObstacle[]
  /** The guests that were off before the shutdown, but that their node started at boot. */
  unwanted: UnwantedGuest[]
  ha: HaResult
}

export interface StartedGuest extends RecordedGuest {
  /** From the beginning of the guest's shutdown to the end of its start, not counting its operating system's boot. */
  downtimeSeconds: number | 'unknown' | 'never-stopped'
}

export interface StartReport extends Pick<StepResults, 'missingNodes' | 'ceph' | 'ha'> {
  running: StartedGuest[]
  /** Guests that should be running but aren't. If `obstacle` is undefined, we saw no problem when starting it. */
  notRunning: (RecordedGuest & { obstacle: StartObstacle | undefined; seen?: JudgedGuest | undefined })[]
  /** Guests that were deleted or replaced since the shutdown. */
  gone: RecordedGuest[]
  /** Guests that someone has since told HA to keep off. */
  keptOff: RecordedGuest[]
  /** The HA resources that the shutdown set to `ignored` and that HA hasn't picked up again yet. */
  unmanagedSids: string[]
  /** Guests that now run on a different node than before the shutdown. */
  moved: { name: string; node: string }[]
  /** The `unwanted` guests that we have shut down again. The ones that kept running are in `stillRunning`. */
  stoppedAgain: UnwantedGuest[]
  stillRunning: UnwantedGuest[]
  /** Guests that were off before, and whose state is unknown even though their node has booted. */
  unread: Guest[]
  /** Guests that were off before, on nodes that haven't booted yet. */
  offVmidsOfMissingNodes: number[]
}

/** How long we wait for the guests' states to settle. A start that hangs on its storage fails within this time. */
const settleTimeoutMs = 2 * 60_000

export async function readStartReport(
  context: StartContext,
  record: ShutdownRecord,
  results: StepResults,
): Promise<StartReport> {
  const { proxmox } = context
  const { missingNodes, ceph, ha, obstacles, unwanted } = results
  const isUnread = ({ status, node }: Guest): boolean => status === 'unknown' && !missingNodes.includes(node)

  const unmanagedSids = await readUnmanagedSids(context, record, obstacles)

  let guests = new Map<number, JudgedGuest>()
  const haveSettled = async (): Promise<boolean> => {
    guests = await readConditions(proxmox, [...listVmids(record.guests), ...record.offVmids])
    return ![...guests.values()].some((guest) => isInTransition(guest) || isUnread(guest))
  }
  await waitUntil(context, haveSettled, settleTimeoutMs)

  const obstacleByVmid = new Map(obstacles.map((obstacle) => [obstacle.vmid, obstacle]))

  const isGone = ({ vmid }: RecordedGuest): boolean => !guests.has(vmid) || obstacleByVmid.get(vmid)?.kind === 'gone'
  const isRunning = ({ vmid }: { vmid: number }): boolean => guests.get(vmid)?.condition === 'works'
  const hasMoved = ({ vmid, node }: RecordedGuest): boolean => guests.get(vmid)?.node !== node
  const isKeptOff = ({ vmid }: RecordedGuest): boolean => obstacleByVmid.get(vmid)?.kind === 'kept-off'
  const existing = record.guests.filter((guest) => !isGone(guest) && !isKeptOff(guest))
  const running = existing.filter(isRunning)
  const notRunning = existing.filter((guest) => !isRunning(guest))

  return {
    missingNodes,
    ceph,
    ha,
    running: await addDowntimes(proxmox, { ...record, guests: running }, guests),
    notRunning: notRunning.map((guest) => ({
      ...guest,
      obstacle: obstacleByVmid.get(guest.vmid),
      seen: guests.get(guest.vmid),
    })),
    gone: record.guests.filter(isGone),
    keptOff: record.guests.filter(isKeptOff),
    unmanagedSids,
    moved: running.filter(hasMoved).map(({ vmid }) => guests.get(vmid)!),
    stoppedAgain: unwanted.filter(({ vmid }) => guests.get(vmid)?.status === 'stopped'),
    stillRunning: unwanted.filter(({ vmid }) => hasProcess(guests.get(vmid))),
    unread: record.offVmids.flatMap((vmid) => guests.get(vmid) ?? []).filter(isUnread),
    offVmidsOfMissingNodes: record.offVmids.filter((vmid) => missingNodes.includes(guests.get(vmid)?.node ?? '')),
  }
}

async function addDowntimes(
  proxmox: Proxmox,
  { guests, seenAtSeconds }: ShutdownRecord,
  currentByVmid: ReadonlyMap<number, Guest>,
): Promise<StartedGuest[]> {
  const nodes = [...new Set(guests.map(({ vmid }) => currentByVmid.get(vmid)!.node))]
  if (nodes.length === 0) return []

  const nowSeconds = await proxmox.nodeTime(nodes[0]!)
  const startedAtByVmid = await readStartTimes(proxmox, nodes, seenAtSeconds)

  const measureDowntime = ({ vmid, stoppedAtSeconds }: RecordedGuest): StartedGuest['downtimeSeconds'] => {
    const startedAtSeconds = startedAtByVmid.get(vmid)
    if (startedAtSeconds === undefined) {
      // There is no start task. If the guest has been up since before the shutdown, it never stopped.
      const upSinceSeconds = nowSeconds - currentByVmid.get(vmid)!.uptime
      return upSinceSeconds <= (stoppedAtSeconds ?? seenAtSeconds) ? 'never-stopped' : 'unknown'
    }

    const isMeasurable = stoppedAtSeconds !== undefined && startedAtSeconds >= stoppedAtSeconds
    return isMeasurable ? startedAtSeconds - stoppedAtSeconds : 'unknown'
  }
  return guests.map((guest) => ({ ...guest, downtimeSeconds: measureDowntime(guest) }))
}

/** Returns when each guest was first started after its last stop. Any later start tasks belong to migrations. */
async function readStartTimes(proxmox: Proxmox, nodes: string[], sinceSeconds: number): Promise<Map<number, number>> {
  const lists = await requestEach(nodes, (node) =>
    bestEffort(readTasksSince(proxmox, node, sinceSeconds), 'the downtime is shown as unknown'),
  )
  const tasks = lists.flatMap((list) => list ?? []).filter(hasSucceeded)

  const startedAtByVmid = new Map<number, number>()
  for (const task of tasks.sort((a, b) => a.starttime - b.starttime)) {
    const vmid = Number(task.id)
    if (isStopTask(task)) startedAtByVmid.delete(vmid)
    if (isStartTask(task) && !startedAtByVmid.has(vmid)) startedAtByVmid.set(vmid, task.endtime ?? task.starttime)
  }
  return startedAtByVmid
}

const isHaPending = (ha: HaResult): boolean => ha === 'held' || ha === 'not-armed-yet'

/** Returns the changes that reduce the shutdown record to what a later `cluster start` still has to do. */
export function findRemainingWork(record: ShutdownRecord, report: StartReport): Partial<ShutdownRecord> {
  const owedVmids = new Set(listVmids(report.notRunning))
  const guests = record.guests.filter(({ vmid }) => owedVmids.has(vmid))

  // Keep `haChange` if HA isn't armed yet, or if the next start still has to ask HA to run some guests.
  const areHaGuestsOwed = report.ha === 'restored' && guests.some(({ isHaManaged }) => isHaManaged)
  const haChange = isHaPending(report.ha) || areHaGuestsOwed ? record.haChange : 'none'

  return {
    guests,
    haChange,
    ignoredSids: report.unmanagedSids,
    offVmids: report.offVmidsOfMissingNodes,
    phase: isPartialStart(report) ? 'starting' : 'started',
  }
}

export function isPartialStart({ missingNodes, notRunning, ceph, ha, unmanagedSids }: StartReport): boolean {
  if (unmanagedSids.length > 0) return true
  return missingNodes.length > 0 || notRunning.length > 0 || ceph.keptFlags.length > 0 || isHaPending(ha)
}
