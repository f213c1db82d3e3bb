/**
 * The phase of a drill that breaks the node on purpose: by a shutdown or reboot through Proxmox, or by cutting its
 * power, network or storage.
 *
 * None of these has a Proxmox task that could be found again, and a node that is online may already have been down and
 * come back. So the time is stored first, and an attempt that finds it stored never sends the fault, even if the crash
 * came before the command. A drill that breaks nothing is better than one that breaks a node twice.
 *
 * Redis can lose its last second, and that step with it. A resumed job therefore also looks for traces in the cluster,
 * such as a boot since the drill was requested.
 */
import { isSafeLoss, readCephLoss, requireSafeLoss } from '../../../cluster/ceph/loss.ts'
import { readVoters } from '../../../cluster/hosts/voters.ts'
import { describeDeviceError } from '../../../cluster/nodes/power-device.ts'
import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { checkQuorum } from '../check.ts'
import { nameFaultTarget } from '../order.ts'
import { describeFailure } from '../plan-card.ts'
import { type StopReason, stopReasonFor } from './measure.ts'
import { readSurvivors } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'
import { undoUncertainFault } from './undo-fault.ts'

/** The fault happened between `from` and `to`, in seconds on Proxmox's clock. */
export interface InjectedFault {
  from: number
  to: number
  /** Whether the command is known to have been sent. A crash can hide that. */
  isCertain: boolean
  /** An earlier attempt of this job injected it, so the node may be back already. */
  isResumed: boolean
}

/** A device obeys within this time or returns an error. */
const deviceTimeoutSeconds = 12
/** A BMC is read before it is switched, which takes several requests. */
const redfishTimeoutSeconds = 60

/** Running jobs have stored these iterations: the first of the step `guard`, the others of `inject`. */
const iterations = { earlyStop: 2, sendFault: 2, readEnd: 3 }

/** Finds out whether the drill was aborted before the fault. The answer is stored, so that a crash does not mix it up with a later abort. */
export async function findEarlyStop({ context }: Drill): Promise<StopReason | undefined> {
  const stopRequest = await context.runStep(
    'guard',
    async () => (await context.readStopRequest()) ?? null,
    iterations.earlyStop,
  )
  return stopRequest ? stopReasonFor(stopRequest) : undefined
}

/**
 * Shuts the node down, or cuts its power, network or storage: at most once. After a crash the command is never repeated,
 * even if the node is online, because it may have been down and come back.
 * @throws UserError `checks-failed`, `device-failed`, or what Proxmox refuses
 */
export async function injectFault({ context, clockNode, nooutOwner, mustRecountVotes }: Drill): Promise<InjectedFault> {
  const { payload, proxmox, powerDevices, runStep } = context
  const { node } = payload
  const readTime = () => proxmox.nodeTime(clockNode, { avoid: [node] })

  // A step that an earlier attempt has stored does not run again, which leaves this true.
  let isResumed = true
  const from = await runStep('inject', async () => {
    const earlierFaultAt = await findUnrecordedFault(context)
    if (earlierFaultAt !== undefined) return earlierFaultAt

    isResumed = false
    if (nooutOwner !== 'nobody') await requireSafeCeph(context, readTime)
    if (mustRecountVotes) await requireQuorumWithoutNode(context, readTime)
    return readTime()
  })

  const result = await sendFault(context, { from, isResumed })
  const isCertain = result === 'made'
  if (isCausedByProxmox(payload)) return { from, to: from, isCertain, isResumed }

  const latest =
    from + (powerDevices.powerControl(node).restore === 'redfish' ? redfishTimeoutSeconds : deviceTimeoutSeconds)
  const readEnd = async () =>
    Math.min(latest, (await bestEffort(readTime(), 'the uncertainty grows instead')) ?? latest)
  const to = await runStep('inject', readEnd, iterations.readEnd)
  return { from, to, isCertain, isResumed }
}

const isCausedByProxmox = ({ kind }: DrillContext['payload']): boolean =>
  kind === 'shutdown' || kind === 'migrate' || kind === 'reboot'

/** Checks Ceph once more, because after a crash the checks of the first phase may be old. */
async function requireSafeCeph(context: DrillContext, readTime: () => Promise<number>): Promise<void> {
  const { payload, job, proxmox, drills } = context
  const { node } = payload
  const loss = await readCephLoss(proxmox, { node })
  if (!isSafeLoss(loss)) await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: await readTime() })
  requireSafeLoss(loss, job.language)
}

async function requireQuorumWithoutNode(context: DrillContext, readTime: () => Promise<number>): Promise<void> {
  const { payload, job, proxmox, drills, strings } = context
  const { node } = payload
  const failure = describeFailure(checkQuorum(node, await readVoters(proxmox, {})), payload, strings)
  if (!failure) return

  await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: await readTime() })
  throw context.userError('checks-failed', failure)
}

async function sendFault(context: DrillContext, { from, isResumed }: Pick<InjectedFault, 'from' | 'isResumed'>) {
  const { payload, job, proxmox, drills, applyOnce } = context
  const { node, kind } = payload
  const isByProxmox = isCausedByProxmox(payload)
  const command = kind === 'reboot' ? 'reboot' : 'shutdown'

  let isSent = false
  const fault = {
    call: isByProxmox ? `POST /nodes/${node}/status ${command}` : `${kind} ${nameFaultTarget(payload)} off`,
    id: node,
    // Right before the command the cluster is not asked again: that would only delay the fault after its time was read.
    isDone: async () => isResumed || (isSent && (await isInEffect(context))),
    async send() {
      isSent = true
      if (isByProxmox) await proxmox.hostPower(node, command)
      else await cutOff(context)
    },
    appearTimeoutMs: 30_000,
  }

  try {
    return await applyOnce('inject', fault, iterations.sendFault)
  } catch (error) {
    // A refusal ends the drill. After any other error the job is tried again.
    if (error instanceof UserError) {
      // A device that returns an error, or none in time, may still have obeyed.
      if (!isByProxmox) await undoUncertainFault(context)
      await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: from }).catch(() => {})
    }
    throw error
  }
}

async function cutOff({ powerDevices, strings, userError, payload }: DrillContext): Promise<void> {
  const { node, kind, storage } = payload
  try {
    if (kind === 'power') await powerDevices.switchPower(node, 'off')
    else await powerDevices.switchNetwork(node, 'cut', storage)
  } catch (error) {
    throw userError('device-failed', { node }, { raw: describeDeviceError(error, strings) })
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
  const bootedAt = now - uptime
  return bootedAt > since ? since : undefined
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
  const faultAt = await bestEffort(findUnrecordedFault(context), 'the job fails anyway, and its card reads the node')
  if (faultAt !== undefined) await undoUncertainFault(context)
}

/** Whether the node is offline or on its way down, or has lost its storage. */
async function isInEffect({ payload: { node, storage }, proxmox }: DrillContext): Promise<boolean> {
  if (storage !== undefined) {
    const active = await isStorageActive(proxmox, node, storage)
    return !active
  }

  const { online, leaving } = await readSurvivors(proxmox, node)
  return !online.includes(node) || leaving.includes(node)
}
