import { isSafeLoss, readCephLoss, requireSafeLoss } from '../../../cluster/ceph/loss.ts'
import { describeDeviceError } from '../../../cluster/nodes/power-device.ts'
import { Refused } from '../../../core/errors.ts'
import { nameFaultTarget } from '../order.ts'
import { type StopReason, stopReasonFor } from './measure.ts'
import { readSnapshot } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'
import { undoFaultOnce } from './restore.ts'

/** The fault happened between `from` and `to`, in seconds on Proxmox's clock. */
export interface InjectedFault {
  from: number
  to: number
  /** False: a crash hid whether the command was sent. */
  isCertain: boolean
  /** An earlier attempt of this job injected it, so the node may be back already. */
  isResumed: boolean
}

/** A device obeys within this time or returns an error. */
const deviceSeconds = 12
/** A BMC is read before it is switched, which takes several requests. */
const redfishSeconds = 60

/** Who wants the drill to end before anything was done. Stored, so that a crash does not mix it up with a later abort. */
export async function findEarlyStop({ context }: Drill): Promise<StopReason | undefined> {
  const asked = await context.step('guard', async () => (await context.stopAsked()) ?? null, 2)
  return asked ? stopReasonFor(asked) : undefined
}

/**
 * Shuts the node down, or cuts its power, network or storage: at most once. After a crash the command is never repeated,
 * even if the node is online, because it may have been down and come back.
 * @throws Refused `device-failed`, or what Proxmox refuses
 */
export async function injectFault({ context, clockNode, nooutOwner }: Drill): Promise<InjectedFault> {
  const { payload, job, proxmox, drills, change, step } = context
  const { node, kind } = payload
  const readTime = () => proxmox.nodeTime(clockNode, { avoid: [node] })
  let isResumed = true
  let isSent = false
  const from = await step('inject', async () => {
    const earlier = await findUnrecordedFault(context)
    isResumed = earlier !== undefined
    // After a crash, the checks of the first phase may be old.
    if (!isResumed && nooutOwner !== 'nobody') {
      const loss = await readCephLoss(proxmox, { node })
      if (!isSafeLoss(loss)) await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: await readTime() })
      requireSafeLoss(loss, job.language)
    }
    return earlier ?? readTime()
  })
  const isByProxmox = kind === 'shutdown' || kind === 'migrate' || kind === 'reboot'
  const command = kind === 'reboot' ? 'reboot' : 'shutdown'
  const result = await change(
    'inject',
    {
      call: isByProxmox ? `POST /nodes/${node}/status ${command}` : `${kind} ${nameFaultTarget(payload)} off`,
      id: node,
      // Right before the command the cluster is not asked again: that would only delay the fault after its time was read.
      isDone: async () => isResumed || (isSent && (await isInEffect(context))),
      async send() {
        isSent = true
        await (isByProxmox ? proxmox.hostPower(node, command) : cutOff(context))
      },
      showsWithinMs: 30_000,
    },
    2,
  ).catch(async (error) => {
    // Other errors are retried.
    if (error instanceof Refused) {
      // A device that returns an error, or none in time, may still have obeyed.
      if (!isByProxmox) await undoFaultOnce(context)
      await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: from }).catch(() => {})
    }
    throw error
  })
  const latest = from + (drills.means(node).restore === 'redfish' ? redfishSeconds : deviceSeconds)
  const readEnd = async () => Math.min(latest, await readTime().catch(() => latest))
  const to = isByProxmox ? from : await step('inject', readEnd, 3)
  return { from, to, isCertain: result === 'made', isResumed }
}

async function cutOff({ drills, words, payload: { node, kind, storage } }: DrillContext): Promise<void> {
  try {
    await (kind === 'power' ? drills.power(node, 'off') : drills.network(node, 'cut', storage))
  } catch (error) {
    throw new Refused('device-failed', { node }, { raw: describeDeviceError(error, words) })
  }
}

/**
 * Looks for a fault that this drill may have injected although no step says so, because Redis can lose what it stored last.
 * Returns the time from which on it may have happened.
 * @throws if the node does not say when it booted: then nothing is broken
 */
async function findUnrecordedFault(context: DrillContext): Promise<number | undefined> {
  const { payload, job, proxmox, drills } = context
  const { node, kind } = payload
  if (!job.mayHaveActed) return undefined
  // Earlier drills of the same job have ended with a report.
  const reports = await drills.list(job.cluster)
  const since = Math.max(job.ordered.at, ...reports.map(({ endedAt }) => endedAt))
  // A network or storage that was cut and connected again leaves no trace, so it is not cut a second time.
  if (kind === 'network' || kind === 'storage') return since
  if (await isInEffect(context)) return kind === 'power' ? Math.max(since, await readLastHaReport(context)) : since
  const now = await proxmox.nodeTime(node)
  const { uptime } = await proxmox.hostStatus(node)
  return now - uptime > since ? since : undefined
}

/**
 * When the node last wrote its HA status, in seconds, or 0 if it never did. It writes every 10 seconds, so this dates the loss of
 * its power. The time of the order does not, because an approval may have taken minutes.
 */
async function readLastHaReport({ payload: { node }, proxmox }: DrillContext): Promise<number> {
  const manager = await proxmox.managerStatus({ avoid: [node] })
  return manager?.lrms[node]?.timestamp ?? 0
}

/**
 * If Redis has lost that the drill had begun at all, its first phase refuses to run it again, because the node is down. Then
 * the node is restored, as far as that is possible without knowing how the cluster was before.
 */
export async function undoUnrecordedFault(context: DrillContext): Promise<void> {
  if ((await findUnrecordedFault(context).catch(() => undefined)) !== undefined) await undoFaultOnce(context)
}

/** Whether the node is offline or on its way down, or has lost its storage. */
async function isInEffect({ payload: { node, storage }, proxmox }: DrillContext): Promise<boolean> {
  if (storage !== undefined) return !(await proxmox.storageState(node, storage, { avoid: [node] })).active
  const { online, leaving } = await readSnapshot(proxmox, node)
  return !online.includes(node) || leaving.includes(node)
}
