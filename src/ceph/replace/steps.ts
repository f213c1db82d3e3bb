/** The steps of replacing an OSD. Hours can pass between them, so each one checks the copies again. */
import { Refused } from '../../core/errors.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { CephOsd } from '../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { isSafeLoss, readCephLoss } from '../loss.ts'
import { describeRedundancy, hasPgState, redundancyOf } from '../redundancy.ts'
import { ChosenDisk, hasUniqueSerial, isSameDisk, readDisks } from '../setup/disks.ts'
import { runRootTask } from '../setup/root-task.ts'
import { areAllPgs, readStatus, type StepContext, startsWithinMs, waitFor } from '../setup/wait.ts'
import type { Replacement } from './replacement.ts'
import { hasOtherCopies, isDrained, readOsdFacts } from './safety.ts'

type Context = StepContext<'out' | 'drain' | 'stop' | 'destroy'> & { payload: Replacement }

const weekMs = 7 * 24 * 3600_000
/** A copy that is missing for longer becomes an incident, even though this job has caused it. */
const degradedForMs = 3600_000

const valuesOf = ({ osdId, node }: Replacement): { osd: string; node: string } => ({ osd: `osd.${osdId}`, node })

export const destroyOsdLine = (osdId: number): string => `pveceph osd destroy ${osdId} --cleanup 1`

const readOsd = async (proxmox: Proxmox, { node, osdId }: Replacement): Promise<CephOsd | undefined> =>
  (await proxmox.cephOsds(node)).find((osd) => osd.id === osdId && osd.node === node)

const showRedundancy = ({ shows, job }: Context, status: CephStatus): Promise<void> =>
  shows([{ name: 'Ceph', value: describeRedundancy(status, job.language) }])

export async function markOut({ change, proxmox, payload }: Context): Promise<void> {
  const { node, osdId } = payload
  await change('out', {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/out`,
    isDone: async () => (await readOsd(proxmox, payload))?.isIn === false,
    send: () => proxmox.markOsdOut(node, osdId),
  })
}

/** @throws Refused if the data cannot be copied to other OSDs */
export async function waitUntilDrained(context: Context): Promise<void> {
  const { proxmox, payload } = context
  const isDone = await waitFor(context, weekMs, async () => {
    const facts = await readOsdFacts(proxmox, payload.node)
    if (!facts) return false
    await showRedundancy(context, facts.status)
    const osd = facts.osds.find(({ id }) => id === payload.osdId)
    if (!osd || osd.isIn) throw new Refused('ceph-osd-changed', valuesOf(payload))
    if (await isDrained(proxmox, facts, osd)) return true
    const isStuck =
      facts.status.recoveryObjectsPerSecond === 0 && hasPgState(facts.status, 'backfill_toofull', 'recovery_toofull')
    if (isStuck) throw new Refused('ceph-no-room', valuesOf(payload))
    return false
  })
  if (!isDone) throw new Refused('ceph-recovery-unfinished', valuesOf(payload))
}

async function isRemovable({ proxmox, payload: { node, osdId, method } }: Context): Promise<boolean> {
  const facts = await readOsdFacts(proxmox, node)
  const osd = facts?.osds.find(({ id }) => id === osdId)
  if (!facts || !osd || osd.isIn) return false
  if (method !== 'fewer-copies') return isDrained(proxmox, facts, osd)
  return hasOtherCopies(facts, osdId) && isSafeLoss(await readCephLoss(proxmox, { osdId }))
}

/** It waits a little, because placement groups peer for some seconds after each change. */
async function requireRemovable(context: Context): Promise<void> {
  if (await waitFor(context, startsWithinMs, () => isRemovable(context))) return
  throw new Refused('ceph-last-copy', valuesOf(context.payload))
}

/** The service of a dead disk is stopped too, so that it cannot start again while it is destroyed. */
export async function stopOsd(context: Context): Promise<void> {
  const { proxmox, payload, effect, follow, expectChanges } = context
  const { node, osd } = valuesOf(payload)
  await requireRemovable(context)
  await expectChanges([{ kinds: ['ceph.degraded', 'ceph.unhealthy'] }, { kinds: ['ceph.osd-down'], nodes: [node] }], {
    forMs: degradedForMs,
  })
  const send = (): Promise<string> => proxmox.stopCephService(node, osd)
  await follow('stop', await effect('stop', { node, types: ['srvstop'], id: osd, send }))
  const isDown = await waitFor(context, startsWithinMs, async () => (await readOsd(proxmox, payload))?.isUp === false)
  if (!isDown) throw new Refused('ceph-no-result', { node, action: `pveceph stop --service ${osd}` })
  await requireRemovable(context)
}

export function destroyOsd(context: Context): Promise<void> {
  const { proxmox, payload } = context
  const { node, osdId } = payload
  const isGone = async (): Promise<boolean> => (await readOsd(proxmox, payload)) === undefined
  async function check(): Promise<void> {
    // During an election of the monitors nothing can be read, which says nothing about the copies.
    if (!(await waitFor(context, startsWithinMs, () => readStatus(proxmox, node))))
      throw new Refused('ceph-not-answering')
    if ((await isRemovable(context)) || (await isGone())) return
    throw new Refused('ceph-last-copy', valuesOf(payload))
  }
  return runRootTask(context, {
    step: 'destroy',
    round: 1,
    node,
    type: 'cephdestroyosd',
    id: `osd.${osdId}`,
    shellLine: destroyOsdLine(osdId),
    check,
    send: (root) => root.destroyOsd(node, osdId),
    async hasBegun(): Promise<boolean> {
      await check()
      return isGone()
    },
    isDone: isGone,
  })
}

/** @throws Refused `ceph-no-new-disk` after a week */
export async function waitForNewDisk(context: Context): Promise<ChosenDisk> {
  const { node, knownDisks, minSizeBytes } = context.payload
  // A reboot can rename the disks, so the serial number decides where there is one.
  const isKnown = (disk: ChosenDisk): boolean =>
    knownDisks.some((known) => isSameDisk(known, disk) || (hasUniqueSerial(disk) && known.serial === disk.serial))
  const found = await waitFor(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, node)
    if (status) await showRedundancy(context, status)
    const disks = await readDisks(context.proxmox, node)
    return disks.find((disk) => disk.state === 'empty' && disk.sizeBytes >= minSizeBytes && !isKnown(disk))
  })
  if (!found) throw new Refused('ceph-no-new-disk', valuesOf(context.payload))
  return ChosenDisk.parse(found)
}

export async function waitUntilWhole(context: Context): Promise<void> {
  const isWhole = await waitFor(context, weekMs, async () => {
    const status = await readStatus(context.proxmox, context.payload.node)
    if (!status) return false
    await showRedundancy(context, status)
    return redundancyOf(status) === 'whole' && areAllPgs(status, 'clean')
  })
  if (!isWhole) throw new Refused('ceph-recovery-unfinished', valuesOf(context.payload))
}

/** Undoes `stopOsd` and `markOut`, as the second round of their steps. */
export async function restoreOsd(context: Context): Promise<void> {
  const { proxmox, payload, change, effect, follow } = context
  const { node, osdId } = payload
  const osd = await readOsd(proxmox, payload)
  if (!osd || osd.isIn) return
  // Ceph lists a stopped OSD as up for some seconds, and starting one that runs does no harm.
  const send = (): Promise<string> => proxmox.startCephService(node, `osd.${osdId}`)
  await follow('stop', await effect('stop', { node, types: ['srvstart'], id: `osd.${osdId}`, send }, 2))
  const markIn = {
    call: `POST /nodes/${node}/ceph/osd/${osdId}/in`,
    isDone: async (): Promise<boolean> => (await readOsd(proxmox, payload))?.isIn === true,
    send: (): Promise<unknown> => proxmox.markOsdIn(node, osdId),
  }
  await change('out', markIn, 2)
  await waitFor(context, startsWithinMs, async () => (await readOsd(proxmox, payload))?.isUp)
}
