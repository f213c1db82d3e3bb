/**
 * The job steps that replace the disk of an OSD, the Ceph daemon that serves one disk.
 *
 * The OSD is marked `out`, so that Ceph moves its data away; then it is stopped and destroyed, and a new one is
 * created. Moving data, or waiting for a person to insert a disk, can take days, and another disk can fail meanwhile.
 * So the copies are checked again before the stop, after it, and before the OSD is destroyed.
 *
 * After a crash, `markOut` sends nothing if the OSD is out already, and `stopOsd` finds the task that it has started.
 * The waits keep no state, so an unfinished one starts again with its whole timeout.
 */

import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { shellLine } from '../../../core/shell.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephOsd, LocatedOsd } from '../../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'
import { isSafeLoss, readCephLoss } from '../loss.ts'
import { describeRedundancy, hasPgState, judgeRedundancy } from '../redundancy.ts'
import {
  ChosenDisk,
  describeDisk,
  type HostDisk,
  hasUniqueSerial,
  isSameDisk,
  readClusterDisks,
  readDisks,
  rereadDisk,
} from '../setup/disks.ts'
import { createOsd } from '../setup/osds.ts'
import { type PastedTask, runPastedTask, runRootTask } from '../setup/root-task.ts'
import { areAllPgs, readStatus, type StepContext, startTimeoutMs, waitForCeph } from '../setup/wait.ts'
import { isSuitedSpare, type Replacement } from './replacement.ts'
import { hasOtherCopies, isDrained, isTooFullToRecover, readOsdFacts } from './safety.ts'

/** A rollback stores its writes as the second iteration of the steps that it undoes. */
const undoIteration = 2

type Context = StepContext<'out' | 'drain' | 'stop' | 'destroy' | 'addFirst' | 'osd' | 'place'> & {
  payload: Replacement
}

const weekMs = 7 * 24 * 3600_000
/** A copy that is missing for longer becomes an incident, even though this job has caused it. */
const degradedForMs = 3600_000

const toErrorValues = ({ osdId, node }: Replacement): { osd: string; node: string } => ({ osd: `osd.${osdId}`, node })

/** Proxmox refuses to destroy an OSD in a custom bucket, so that takes Ceph's own commands. */
export function destroyOsdLine({ osdId, customBucket }: Replacement): string {
  if (!customBucket) return `pveceph osd destroy ${osdId} --cleanup 1`
  return `ceph osd purge ${osdId} --yes-i-really-mean-it && systemctl disable ceph-osd@${osdId} && ceph-volume lvm zap --osd-id ${osdId} --destroy`
}

/** `set` also adds an OSD that is in no bucket yet. Its weight is its size in TiB. */
export const placeOsdLine = (osd: string, sizeBytes: number, { type, name }: CephOsd['bucket']): string =>
  shellLine`ceph osd crush set ${osd} ${(sizeBytes / 1024 ** 4).toFixed(5)} ${`${type}=${name}`}`

/** Finds nothing once the OSD is destroyed, even if a new OSD on another node has taken its id. */
async function readOsd(proxmox: Proxmox, { node, osdId }: Replacement): Promise<LocatedOsd | undefined> {
  const osd = (await proxmox.cephOsds(node)).find(({ id }) => id === osdId)
  const isElsewhere = osd?.node !== undefined && osd.node !== node
  return osd && !isElsewhere ? { ...osd, node } : undefined
}

const showRedundancy = ({ addCardFields, job }: Context, status: CephStatus): Promise<void> =>
  addCardFields([{ name: 'Ceph', value: describeRedundancy(status, job.language) }])

export async function markOut({ applyOnce, proxmox, payload }: Context): Promise<void> {
  const { node, osdId } = payload
  await applyOnce('out', {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/out`,
    isDone: async () => (await readOsd(proxmox, payload))?.isIn === false,
    send: () => proxmox.markOsdOut(node, osdId),
  })
}

/** @throws UserError if the data cannot be copied to other OSDs */
export async function waitUntilDrained(context: Context): Promise<void> {
  const { proxmox, payload } = context
  const isDone = await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(proxmox, payload.node)
    if (!status?.hasActiveManager) return false
    await showRedundancy(context, status)

    const osd = await readOsd(proxmox, payload)
    if (!osd || osd.isIn) throw new UserError('ceph-osd-changed', toErrorValues(payload))
    if (await isDrained(proxmox, status, osd)) return true

    const isStuck = status.recoveryObjectsPerSecond === 0 && hasPgState(status, 'backfill_toofull', 'recovery_toofull')
    if (isStuck) throw new UserError('ceph-no-room', toErrorValues(payload))
    return false
  })
  if (!isDone) throw new UserError('ceph-recovery-unfinished', toErrorValues(payload))
}

type RemovalVerdict = 'safe' | 'unsafe' | 'gone'

/** Gives no verdict while Ceph does not answer, because that says nothing about the copies. */
async function judgeRemoval({
  proxmox,
  payload: { node, osdId, method },
}: Context): Promise<RemovalVerdict | undefined> {
  const facts = await readOsdFacts(proxmox, node)
  if (!facts) return undefined

  const osd = facts.osds.find(({ id }) => id === osdId)
  if (!osd || (osd.node ?? node) !== node) return 'gone'
  if (osd.isIn) return 'unsafe'

  if (method !== 'fewer-copies') return (await isDrained(proxmox, facts.status, { ...osd, node })) ? 'safe' : 'unsafe'
  if (!hasOtherCopies(facts, osd)) return 'unsafe'
  const loss = await readCephLoss(proxmox, { osdId })
  if (loss.verdict === 'unknown') return undefined
  return isSafeLoss(loss) ? 'safe' : 'unsafe'
}

/** @throws UserError `ceph-not-answering` if Ceph does not answer for minutes */
async function waitForVerdict(context: Context): Promise<RemovalVerdict> {
  const verdict = await waitForCeph(context, startTimeoutMs, () => judgeRemoval(context))
  if (!verdict) throw new UserError('ceph-not-answering')
  return verdict
}

/** It waits a little, because placement groups peer for some seconds after each change. */
async function requireRemovable(context: Context): Promise<void> {
  if (await waitForCeph(context, startTimeoutMs, async () => (await judgeRemoval(context)) === 'safe')) return
  if ((await waitForVerdict(context)) !== 'safe') throw new UserError('ceph-last-copy', toErrorValues(context.payload))
}

/** Even if one pool has nowhere to go, Ceph moves those whose rules allow other OSDs. */
async function waitForOtherPools(context: Context): Promise<void> {
  await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, context.payload.node)
    if (!status) return false
    await showRedundancy(context, status)
    return isTooFullToRecover(status) || !hasPgState(status, 'backfilling', 'backfill_wait')
  })
}

/** The service of a dead disk is stopped too, so that it cannot start again while it is destroyed. */
export async function stopOsd(context: Context): Promise<void> {
  const { proxmox, payload, startTaskOnce, waitForTask, expectChanges } = context
  const { node, osd } = toErrorValues(payload)
  if (payload.method === 'fewer-copies') await waitForOtherPools(context)
  await requireRemovable(context)

  await expectChanges([{ kinds: ['ceph.degraded', 'ceph.unhealthy'] }, { kinds: ['ceph.osd-down'], nodes: [node] }], {
    forMs: degradedForMs,
  })
  const send = (): Promise<string> => proxmox.stopCephService(node, osd)
  await waitForTask('stop', await startTaskOnce('stop', { node, types: ['srvstop'], id: osd, send }))

  const isDown = await waitForCeph(
    context,
    startTimeoutMs,
    async () => (await readOsd(proxmox, payload))?.isUp === false,
  )
  if (!isDown) throw new UserError('ceph-no-result', { node, action: `pveceph stop --service ${osd}` })
  await requireRemovable(context)
}

export function destroyOsd(context: Context): Promise<void> {
  const { proxmox, payload } = context
  const { node, osdId } = payload
  const isGone = async (): Promise<boolean> => (await readOsd(proxmox, payload)) === undefined
  async function check(): Promise<void> {
    if ((await waitForVerdict(context)) === 'unsafe') throw new UserError('ceph-last-copy', toErrorValues(payload))
  }

  const task: PastedTask<'destroy'> = {
    step: 'destroy',
    iteration: 1,
    node,
    shellLine: destroyOsdLine(payload),
    check,
    async hasBegun(): Promise<boolean> {
      await check()
      return isGone()
    },
    isDone: isGone,
  }
  if (payload.customBucket) return runPastedTask(context, task)
  return runRootTask(context, {
    ...task,
    type: 'cephdestroyosd',
    id: `osd.${osdId}`,
    send: (root) => root.destroyOsd(node, osdId),
  })
}

/** Gives the new OSD the class and the bucket of the old one, because otherwise its pools would not use it. */
export async function addOsd(context: Context, step: 'addFirst' | 'osd', disk: ChosenDisk): Promise<void> {
  const { proxmox, payload } = context
  const { node, deviceClass, customBucket } = payload
  const awaited = customBucket ? 'disk' : 'service'
  await createOsd(context, step, disk, 1, { deviceClass: deviceClass?.name, awaited })
  if (!customBucket) return

  async function readNewId(): Promise<number> {
    const currentDisk = await waitForCeph(context, startTimeoutMs, () => rereadDisk(proxmox, disk))
    if (!currentDisk) throw new UserError('ceph-not-answering')
    const [id] = currentDisk.osdIds
    if (id === undefined) throw new UserError('ceph-disk-changed', { node, disk: describeDisk(disk) })
    return id
  }
  const newId = await context.runStep('place', readNewId)

  const isInBucket = ({ id, isUp, bucket }: CephOsd): boolean =>
    id === newId && isUp && bucket.name === customBucket.name
  const isPlaced = async (): Promise<boolean> => (await proxmox.cephOsds(node)).some(isInBucket)
  await runPastedTask(context, {
    step: 'place',
    iteration: 2,
    node,
    shellLine: placeOsdLine(`osd.${newId}`, disk.sizeBytes, customBucket),
    check: () => rereadDisk(proxmox, disk),
    hasBegun: isPlaced,
    isDone: isPlaced,
  })
}

/** @throws UserError `ceph-no-new-disk` after a week */
export async function waitForNewDisk(context: Context): Promise<ChosenDisk> {
  const { node, knownDisks } = context.payload
  // A reboot can rename the disks, so the serial number decides where there is one.
  const isKnown = (disk: ChosenDisk): boolean =>
    knownDisks.some((known) => isSameDisk(known, disk) || (hasUniqueSerial(disk) && known.serial === disk.serial))
  const isNewSpare = (disk: HostDisk): boolean =>
    disk.node === node && isSuitedSpare(disk, context.payload) && !isKnown(disk)

  const newDisk = await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, node)
    if (status) await showRedundancy(context, status)
    const disks = await readDisks(context.proxmox, node)
    if (!disks.some(isNewSpare)) return undefined

    // A LUN that was mapped to the nodes meanwhile looks like an inserted disk.
    const { members } = await context.proxmox.clusterStatus()
    return (await readClusterDisks(context.proxmox, listUpNodes(members))).find(isNewSpare)
  })
  if (!newDisk) throw new UserError('ceph-no-new-disk', toErrorValues(context.payload))
  return ChosenDisk.parse(newDisk)
}

export async function waitUntilWhole(context: Context): Promise<'whole'> {
  const isWhole = await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, context.payload.node)
    if (!status) return false
    await showRedundancy(context, status)
    return judgeRedundancy(status) === 'whole' && areAllPgs(status, 'clean')
  })
  if (!isWhole) throw new UserError('ceph-recovery-unfinished', toErrorValues(context.payload))
  return 'whole'
}

/** Undoes `stopOsd` and `markOut`, as the second iteration of their steps. */
export async function restoreOsd(context: Context): Promise<void> {
  const { proxmox, payload, applyOnce, startTaskOnce, waitForTask } = context
  const { node, osdId } = payload
  const reading = await waitForCeph(context, startTimeoutMs, async () => ({ osd: await readOsd(proxmox, payload) }))
  if (!reading) throw new UserError('ceph-not-answering')
  if (!reading.osd || reading.osd.isIn) return

  // Ceph lists a stopped OSD as up for some seconds, and starting one that runs does no harm.
  const send = (): Promise<string> => proxmox.startCephService(node, `osd.${osdId}`)
  await waitForTask(
    'stop',
    await startTaskOnce('stop', { node, types: ['srvstart'], id: `osd.${osdId}`, send }, undoIteration),
  )

  const markIn = {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/in`,
    isDone: async (): Promise<boolean> => (await readOsd(proxmox, payload))?.isIn === true,
    send: (): Promise<unknown> => proxmox.markOsdIn(node, osdId),
  }
  await applyOnce('out', markIn, undoIteration)
  await waitForCeph(context, startTimeoutMs, async () => (await readOsd(proxmox, payload))?.isUp)
}
