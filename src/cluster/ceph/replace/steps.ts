/**
 * The steps of the `ceph osd replace` job, which workers/ceph/ceph-osd-replace.ts runs to replace an OSD's disk.
 *
 * The OSD is marked `out` so that Ceph moves its data away. Then it is stopped and destroyed, and a new OSD is created.
 * Moving the data or waiting for someone to insert a disk can take days, during which another disk may fail. So we
 * check that enough copies exist before stopping the OSD, after stopping it, and again before destroying it.
 *
 * If the job is rerun after a crash, `markOut` sends nothing if the OSD is already out, and `stopOsd` finds the task
 * that it started earlier. The waits don't store any state, so an interrupted wait restarts with its full timeout.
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

/** The iteration number under which a rollback stores its writes, next to the steps that it undoes (iteration 1). */
const undoIteration = 2

type Context = StepContext<'out' | 'drain' | 'stop' | 'destroy' | 'addFirst' | 'osd' | 'place'> & {
  payload: Replacement
}

const weekMs = 7 * 24 * 3600_000
/** How long missing copies count as expected. After that they raise an incident, even though this job caused them. */
const degradedForMs = 3600_000

const toErrorValues = ({ osdId, node }: Replacement): { osd: string; node: string } => ({ osd: `osd.${osdId}`, node })

/**
 * Builds the shell command that destroys the OSD. Proxmox refuses to destroy an OSD in a custom CRUSH bucket, so in
 * that case we use Ceph's own commands.
 */
export function destroyOsdLine({ osdId, customBucket }: Replacement): string {
  if (!customBucket) return `pveceph osd destroy ${osdId} --cleanup 1`
  return `ceph osd purge ${osdId} --yes-i-really-mean-it && systemctl disable ceph-osd@${osdId} && ceph-volume lvm zap --osd-id ${osdId} --destroy`
}

/** Builds the shell command that moves or adds an OSD to a CRUSH bucket, with its size in TiB as the weight. */
export const placeOsdLine = (osd: string, sizeBytes: number, { type, name }: CephOsd['bucket']): string =>
  shellLine`ceph osd crush set ${osd} ${(sizeBytes / 1024 ** 4).toFixed(5)} ${`${type}=${name}`}`

/** Reads the old OSD. Returns `undefined` once it is destroyed, even if an OSD on another node has reused its ID. */
async function readOsd(proxmox: Proxmox, { node, osdId }: Replacement): Promise<LocatedOsd | undefined> {
  const osd = (await proxmox.cephOsds(node)).find(({ id }) => id === osdId)
  const isElsewhere = osd?.node !== undefined && osd.node !== node
  return osd && !isElsewhere ? { ...osd, node } : undefined
}

const showRedundancy = ({ addCardFields, job }: Context, status: CephStatus): Promise<void> =>
  addCardFields([{ name: 'Ceph', value: describeRedundancy(status, job.language) }])

export async function markOut({ step, proxmox, payload }: Context): Promise<void> {
  const { node, osdId } = payload
  await step.change('out', {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/out`,
    isDone: async () => (await readOsd(proxmox, payload))?.isIn === false,
    send: () => proxmox.markOsdOut(node, osdId),
  })
}

/**
 * Waits up to a week for Ceph to copy all of the OSD's data to other OSDs.
 * @throws UserError if the copy gets stuck or times out, or if the OSD disappears or is marked in again
 */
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

/**
 * Checks whether the OSD can be removed without losing data. Returns `undefined` if Ceph doesn't respond, because that
 * tells us nothing about the copies.
 */
async function checkRemoval({
  proxmox,
  payload: { node, osdId, method },
}: Context): Promise<RemovalVerdict | undefined> {
  const facts = await readOsdFacts(proxmox, node)
  if (!facts) return undefined

  const osd = facts.osds.find(({ id }) => id === osdId)
  if (!osd || (osd.node ?? node) !== node) return 'gone'
  if (osd.isIn) return 'unsafe'

  // The other two methods move all data off the OSD first. With `fewer-copies`, enough other copies must exist instead.
  if (method !== 'fewer-copies') return (await isDrained(proxmox, facts.status, { ...osd, node })) ? 'safe' : 'unsafe'
  if (!hasOtherCopies(facts, osd)) return 'unsafe'
  const loss = await readCephLoss(proxmox, { osdId })
  if (loss.verdict === 'unknown') return undefined
  return isSafeLoss(loss) ? 'safe' : 'unsafe'
}

/** Retries `checkRemoval` until it has a result, and throws `ceph-not-answering` if that takes minutes. */
async function waitForVerdict(context: Context): Promise<RemovalVerdict> {
  const verdict = await waitForCeph(context, startTimeoutMs, () => checkRemoval(context))
  if (!verdict) throw new UserError('ceph-not-answering')
  return verdict
}

/**
 * Throws unless the OSD is safe to remove. Retries first, as placement groups take seconds to settle after a change.
 */
async function requireRemovable(context: Context): Promise<void> {
  if (await waitForCeph(context, startTimeoutMs, async () => (await checkRemoval(context)) === 'safe')) return
  if ((await waitForVerdict(context)) !== 'safe') throw new UserError('ceph-last-copy', toErrorValues(context.payload))
}

/**
 * Waits for data that Ceph is moving off the OSD. Even if one pool has nowhere to go, other pools' rules may allow it.
 */
async function waitForOtherPools(context: Context): Promise<void> {
  await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, context.payload.node)
    if (!status) return false
    await showRedundancy(context, status)
    return isTooFullToRecover(status) || !hasPgState(status, 'backfilling', 'backfill_wait')
  })
}

/**
 * Stops the OSD's service, checking before and after that its data is safe. We do this even for a dead disk, so that
 * the service can't start again while the OSD is being destroyed.
 */
export async function stopOsd(context: Context): Promise<void> {
  const { proxmox, payload, step, expectChanges } = context
  const { node, osd } = toErrorValues(payload)
  if (payload.method === 'fewer-copies') await waitForOtherPools(context)
  await requireRemovable(context)

  // Tell the monitoring that we are about to cause these problems, so that it doesn't report them as incidents.
  await expectChanges([{ kinds: ['ceph.degraded', 'ceph.unhealthy'] }, { kinds: ['ceph.osd-down'], nodes: [node] }], {
    forMs: degradedForMs,
  })
  const send = (): Promise<string> => proxmox.stopCephService(node, osd)
  await step.task('stop', { node, types: ['srvstop'], id: osd, send })

  const isDown = await waitForCeph(
    context,
    startTimeoutMs,
    async () => (await readOsd(proxmox, payload))?.isUp === false,
  )
  if (!isDown) throw new UserError('ceph-no-result', { node, action: `pveceph stop --service ${osd}` })
  await requireRemovable(context)
}

/** Destroys the OSD as root@pam, or asks the user to paste the command (always, if it is in a custom bucket). */
export function destroyOsd(context: Context): Promise<void> {
  const { proxmox, payload } = context
  const { node, osdId } = payload
  const isGone = async (): Promise<boolean> => (await readOsd(proxmox, payload)) === undefined
  async function check(): Promise<void> {
    if ((await waitForVerdict(context)) === 'unsafe') throw new UserError('ceph-last-copy', toErrorValues(payload))
  }

  // `hasBegun` is polled while we wait for the paste. It repeats the check, to withdraw the command if it becomes
  // unsafe.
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

/** Creates the new OSD with the old one's device class and bucket, since the pools wouldn't use it otherwise. */
export async function addOsd(context: Context, step: 'addFirst' | 'osd', disk: ChosenDisk): Promise<void> {
  const { proxmox, payload } = context
  const { node, deviceClass, customBucket } = payload
  const awaited = customBucket ? 'disk' : 'service'
  // A new OSD in a custom bucket may not be up and in until it is placed, so then only wait for the disk. 1 is the
  // iteration.
  await createOsd(context, step, disk, 1, { deviceClass: deviceClass?.name, awaited })
  if (!customBucket) return

  // For a custom bucket, find the new OSD's ID and ask the user to paste the command that moves it there.
  async function readNewId(): Promise<number> {
    const currentDisk = await waitForCeph(context, startTimeoutMs, () => rereadDisk(proxmox, disk))
    if (!currentDisk) throw new UserError('ceph-not-answering')
    const [id] = currentDisk.osdIds
    if (id === undefined) throw new UserError('ceph-disk-changed', { node, disk: describeDisk(disk) })
    return id
  }
  const newId = await context.step.run('place', readNewId)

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

/** Waits for a suitable new disk to appear in the node, and throws `ceph-no-new-disk` after a week. */
export async function waitForNewDisk(context: Context): Promise<ChosenDisk> {
  const { node, knownDisks } = context.payload
  // A reboot can rename the disks, so also compare serial numbers if they are unique.
  const isKnown = (disk: ChosenDisk): boolean =>
    knownDisks.some((known) => isSameDisk(known, disk) || (hasUniqueSerial(disk) && known.serial === disk.serial))
  const isNewSpare = (disk: HostDisk): boolean =>
    disk.node === node && isSuitedSpare(disk, context.payload) && !isKnown(disk)

  const newDisk = await waitForCeph(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, node)
    if (status) await showRedundancy(context, status)
    const disks = await readDisks(context.proxmox, node)
    if (!disks.some(isNewSpare)) return undefined

    // Compare with the other nodes' disks, because a newly mapped shared LUN also looks like an inserted disk.
    const { members } = await context.proxmox.clusterStatus()
    return (await readClusterDisks(context.proxmox, listUpNodes(members))).find(isNewSpare)
  })
  if (!newDisk) throw new UserError('ceph-no-new-disk', toErrorValues(context.payload))
  // Parsing strips the extra fields of `HostDisk`.
  return ChosenDisk.parse(newDisk)
}

/** Waits up to a week until all data has all its copies and every placement group is clean. */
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

/** Rolls back `stopOsd` and `markOut`. Does nothing if the OSD is gone or already in. */
export async function restoreOsd(context: Context): Promise<void> {
  const { proxmox, payload, step } = context
  const { node, osdId } = payload
  // Wrap the result in an object, because `waitForCeph` would treat a missing OSD as a reason to keep polling.
  const reading = await waitForCeph(context, startTimeoutMs, async () => ({ osd: await readOsd(proxmox, payload) }))
  if (!reading) throw new UserError('ceph-not-answering')
  if (!reading.osd || reading.osd.isIn) return

  // Start it even if it is listed as up. Ceph takes seconds to notice a stop, and starting a running OSD is harmless.
  const send = (): Promise<string> => proxmox.startCephService(node, `osd.${osdId}`)
  await step.task('stop', { node, types: ['srvstart'], id: `osd.${osdId}`, send }, undoIteration)

  const markIn = {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/in`,
    isDone: async (): Promise<boolean> => (await readOsd(proxmox, payload))?.isIn === true,
    send: (): Promise<unknown> => proxmox.markOsdIn(node, osdId),
  }
  await step.change('out', markIn, undoIteration)
  await waitForCeph(context, startTimeoutMs, async () => (await readOsd(proxmox, payload))?.isUp)
}
