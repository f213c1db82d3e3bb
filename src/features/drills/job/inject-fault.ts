/**
 * The phase of a drill that makes the node fail on purpose, either with a shutdown or reboot through Proxmox, or by
 * cutting its power, network or storage.
 *
 * The fault must happen at most once, even though the job is run again from the top after a crash. That is hard to
 * check, because none of these faults leaves a Proxmox task, and a node that is online may already have gone down and
 * come back. So we store the time first, and an attempt that finds it stored never sends the fault, even if the crash
 * came before the command. A drill that does nothing is better than one that takes a node down twice.
 *
 * Redis can lose its last second of writes, including that record. A resumed job therefore also looks for traces in the
 * cluster, such as a boot since the drill was requested.
 */
import { isSafeLoss, readCephLoss, requireSafeLoss } from '../../../cluster/ceph/loss.ts'
import { readVoters } from '../../../cluster/hosts/voters.ts'
import { describeDeviceError } from '../../../cluster/nodes/power-device.ts'
import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { Cancelled, UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { checkQuorum } from '../check.ts'
import { nameFaultTarget } from '../order.ts'
import { findCheckError } from '../plan-card.ts'
import { type StopReason, stopReasonFor } from './measure.ts'
import { readSurvivors } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'
import { undoUncertainFault } from './undo-fault.ts'

/** When and how the fault was injected. It happened between `from` and `to`, in seconds on Proxmox's clock. */
export interface InjectedFault {
  from: number
  to: number
  /** Whether we know that the command was sent. After a crash, we may not be able to tell. */
  isCertain: boolean
  /** Set if an earlier attempt of this job may have injected the fault, so the node may already be back. */
  isResumed: boolean
}

/** The longest that a power device takes to act or return an error. */
const deviceTimeoutSeconds = 12
/** The same limit for a Redfish BMC, which is higher because reading and then switching it takes several requests. */
const redfishTimeoutSeconds = 60

/**
 * Numbers that distinguish the stored results of steps with the same name (`guard` for `earlyStop`, `inject` for the
 * others). Don't change them, because running jobs have stored results under them.
 */
const iterations = { earlyStop: 2, sendFault: 2, readEnd: 3 }

/**
 * Lets the guard wait for running tasks and bring replicas up to date, unless an earlier attempt may have injected the
 * fault. Returns the reason if the drill is stopped meanwhile.
 *
 * @throws UserError if the guard refuses
 */
export async function passGuard(drill: Drill): Promise<StopReason | undefined> {
  const { context, guard } = drill
  if (context.step.hasFinished('inject', 1) || (await findUnrecordedFault(context)) !== undefined) return undefined

  try {
    if (!(await context.readStopRequest())) await guard.prepare()
  } catch (error) {
    if (error instanceof UserError) await announceEnd(drill)
    if (!(error instanceof Cancelled)) throw error
  }
  const stopRequest = await context.readStopRequest()
  return stopRequest && stopReasonFor(stopRequest)
}

async function announceEnd(drill: Drill): Promise<void> {
  const { payload, job, drills } = drill.context
  await drills.postEvent({ kind: 'drill.ended', node: payload.node, drill: job.id, at: await readTime(drill) })
}

/**
 * Returns the reason if the drill was stopped before the fault. The result is stored, so that after a crash a later
 * abort isn't mistaken for an early one.
 */
export async function findEarlyStop({ context }: Drill): Promise<StopReason | undefined> {
  const stopRequest = await context.step.run(
    'guard',
    async () => (await context.readStopRequest()) ?? null,
    iterations.earlyStop,
  )
  return stopRequest ? stopReasonFor(stopRequest) : undefined
}

/**
 * Shuts down or reboots the node, or cuts its power, network or storage. After a crash the command is never repeated,
 * even if the node is online, because it may have gone down and come back.
 *
 * @throws UserError `checks-failed` or `device-failed`, or if Proxmox rejects the request
 */
export async function injectFault(drill: Drill): Promise<InjectedFault> {
  const { payload, powerDevices, step } = drill.context
  const { node } = payload

  const attempt = new FaultAttempt(drill)
  // Store the time before sending. After a crash, `step.run` returns it without calling `prepare`, so nothing is sent.
  const from = await step.run('inject', () => attempt.prepare())
  const { isResumed } = attempt

  const result = await sendFault(drill.context, attempt, from)
  const isCertain = result === 'made'
  if (isCausedByProxmox(payload)) return { from, to: from, isCertain, isResumed }

  // A device takes a while to act, so the fault happened some time before now, and at most its timeout after `from`.
  const latestFaultTime =
    from + (powerDevices.powerControl(node).restore === 'redfish' ? redfishTimeoutSeconds : deviceTimeoutSeconds)
  const readEnd = async () =>
    Math.min(latestFaultTime, (await bestEffort(readTime(drill), 'the uncertainty grows instead')) ?? latestFaultTime)
  const to = await step.run('inject', readEnd, iterations.readEnd)
  return { from, to, isCertain, isResumed }
}

/** Tracks whether this attempt of the job may send the fault, and whether it has. Only `prepare` can allow sending. */
class FaultAttempt {
  readonly #drill: Drill
  /**
   * - `resumed`: an earlier attempt may have sent the fault, so this one never does. This is the initial state because
   *   after a crash, `step.run` returns the stored time without calling `prepare`.
   * - `unsent`: no earlier attempt has sent the fault, and this one hasn't yet.
   * - `sent`: this attempt has sent the fault, or has tried to.
   */
  #state: 'resumed' | 'unsent' | 'sent' = 'resumed'

  constructor(drill: Drill) {
    this.#drill = drill
  }

  get isResumed(): boolean {
    return this.#state === 'resumed'
  }

  /**
   * Returns the earliest time of the fault, and allows sending unless an earlier attempt may have injected it. Call
   * this only inside the step that stores the time.
   */
  async prepare(): Promise<number> {
    const { context, nooutOwner, mustRecountVotes } = this.#drill
    const earlierFaultAt = await findUnrecordedFault(context)
    if (earlierFaultAt !== undefined) return earlierFaultAt

    this.#state = 'unsent'
    // Repeat the critical checks. The one for Ceph is skipped if the drill stops no OSD, in which case nobody had to
    // set Ceph's `noout` flag.
    if (nooutOwner !== 'nobody') await requireSafeCeph(this.#drill)
    if (mustRecountVotes) await requireQuorumWithoutNode(this.#drill)
    return readTime(this.#drill)
  }

  /** Returns whether the fault counts as injected. `step.change` only calls `send` after this has returned false. */
  async isDone(): Promise<boolean> {
    if (this.#state === 'resumed') return true
    // Only query the cluster after sending. Before that, it would just delay the fault past the time that we stored.
    if (this.#state === 'unsent') return false
    return isInEffect(this.#drill.context)
  }

  async send(): Promise<void> {
    const { context, guard } = this.#drill

    this.#state = 'sent'
    if (isCausedByProxmox(context.payload)) await guard.takeDown()
    else await cutOff(this.#drill)
  }
}

/** Returns the time in seconds on the clock of another node, which the fault doesn't affect. */
async function readTime({ context: { payload, proxmox }, clockNode, baseline }: Drill): Promise<number> {
  const seconds = await proxmox.nodeTime(clockNode, { avoid: [payload.node] })
  return seconds - (baseline.clockOffsets?.[clockNode] ?? 0)
}

const choosePowerCommand = ({ kind }: DrillContext['payload']): 'reboot' | 'shutdown' =>
  kind === 'reboot' ? 'reboot' : 'shutdown'

const isCausedByProxmox = ({ kind }: DrillContext['payload']): boolean =>
  kind === 'shutdown' || kind === 'migrate' || kind === 'reboot'

/**
 * Throws if Ceph can't safely lose the node. We check again because after a crash the first check may be out of date.
 */
async function requireSafeCeph(drill: Drill): Promise<void> {
  const { payload, job, proxmox } = drill.context
  const { node } = payload
  const loss = await readCephLoss(proxmox, { node })
  // Announce the end of the drill first, because `requireSafeLoss` is about to throw.
  if (!isSafeLoss(loss)) await announceEnd(drill)
  requireSafeLoss(loss, job.language)
}

async function requireQuorumWithoutNode(drill: Drill): Promise<void> {
  const { payload, proxmox } = drill.context
  const checks = checkQuorum(payload.node, await readVoters(proxmox, {}))
  const checkError = findCheckError(checks, payload, drill.context)
  if (!checkError) return

  await announceEnd(drill)
  throw checkError
}

/** Sends the command at most once. Returns `made` if this attempt sent it, and `there` if not. */
async function sendFault(context: DrillContext, attempt: FaultAttempt, from: number): Promise<'made' | 'there'> {
  const { payload, job, drills, step } = context
  const { node, kind } = payload
  const isByProxmox = isCausedByProxmox(payload)
  const command = choosePowerCommand(payload)

  // `call` and `id` describe the change in the audit trail. `step.change` uses `isDone` to decide whether to call `send`.
  const fault = {
    call: isByProxmox ? `POST /nodes/${node}/status ${command}` : `${kind} ${nameFaultTarget(payload)} off`,
    id: node,
    isDone: () => attempt.isDone(),
    send: () => attempt.send(),
    appearTimeoutMs: 30_000,
  }

  try {
    return await step.change('inject', fault, iterations.sendFault)
  } catch (error) {
    // A `UserError` ends the drill, so clean up. After any other error, the job is retried.
    if (error instanceof UserError) {
      // A device that returns an error or times out may still have cut the node off.
      if (!isByProxmox) await undoUncertainFault(context)
      await drills.postEvent({ kind: 'drill.ended', node, drill: job.id, at: from }).catch(() => {})
    }
    throw error
  }
}

async function cutOff({ context: { strings, userError, payload }, guard }: Drill): Promise<void> {
  const { node } = payload
  // Check first, so that a refusal isn't reported as a fault of the device.
  await guard.requireClear()
  try {
    await guard.takeDown()
  } catch (error) {
    throw userError('device-failed', { node }, { raw: describeDeviceError(error, strings) })
  }
}

/**
 * Detects a fault that this drill may have injected even though no step records it, because Redis lost its last writes.
 * Returns the earliest time at which it may have happened, or `undefined` if there was no fault.
 *
 * @throws if the node's boot time can't be read, so that the caller doesn't inject a fault
 */
async function findUnrecordedFault(context: DrillContext): Promise<number | undefined> {
  const { payload, job, proxmox, drills } = context
  const { node, kind } = payload
  // `mayHaveActed` is only set after a crash, a manual retry or a loss of data in Redis.
  if (!job.mayHaveActed) return undefined

  // Don't look back beyond the latest report, because one job can run several drills in a row.
  const reports = await drills.list(job.cluster)
  const since = Math.max(job.ordered.at, ...reports.map(({ endedAt }) => endedAt))

  // A network or storage cut leaves no trace once it has been undone, so assume that it happened.
  if (kind === 'network' || kind === 'storage') return since
  if (await isInEffect(context)) return kind === 'power' ? Math.max(since, await readLastHaReport(context)) : since

  // The node is up. If it has booted in the meantime, it may have been down because of this drill.
  const now = await proxmox.nodeTime(node)
  const { uptime } = await proxmox.hostStatus(node)
  const bootedAt = now - uptime
  return bootedAt > since ? since : undefined
}

/**
 * Returns when the node last wrote its HA status, in seconds, or 0 if it never has. It does so every 10 seconds, which
 * makes this a good estimate of when it lost power. The time of the request isn't, since the approval may have taken
 * minutes.
 */
async function readLastHaReport({ payload: { node }, proxmox }: DrillContext): Promise<number> {
  const manager = await proxmox.managerStatus({ avoid: [node] })
  return manager?.lrms[node]?.timestamp ?? 0
}

/**
 * Restores the node if Redis has lost the record that the drill had started at all. In that case the first phase runs
 * again and rejects the drill, because the node is down. We restore what we can without knowing the cluster's earlier
 * state.
 */
export async function undoUnrecordedFault(context: DrillContext): Promise<void> {
  const faultAt = await bestEffort(findUnrecordedFault(context), 'the job fails anyway, and its card reads the node')
  if (faultAt !== undefined) await undoUncertainFault(context)
}

/** Returns whether the fault has taken effect: the node is offline or shutting down, or has lost its storage. */
async function isInEffect({ payload: { node, storage }, proxmox }: DrillContext): Promise<boolean> {
  if (storage !== undefined) {
    const active = await isStorageActive(proxmox, node, storage)
    return !active
  }

  const { online, leaving } = await readSurvivors(proxmox, node)
  return !online.includes(node) || leaving.includes(node)
}
