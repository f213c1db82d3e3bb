/**
 * The worker for `node shutdown` and `node reboot`.
 *
 * Proxmox starts no task for these commands, and the node stops responding. So we ask another cluster member, if there
 * is one, whether the node is offline or is back with a later boot time. The job runs in these phases:
 * 1. Wait for running tasks, and predict the cluster events that the outage will cause, so that they raise no alerts.
 * 2. For a reboot, set Ceph's `noout` flag if needed, so that Ceph doesn't rebuild the data on the node's disks.
 * 3. Pass the guard, which also brings replicas up to date. Send the command, and wait for the node to go down.
 * 4. For a shutdown, confirm it with the node's BMC (management controller) if it has one, and wait for HA to recover
 *    the guests on other nodes. For a reboot, wait for the node to return, and clear `noout`.
 *
 * After a crash, the job must not reboot the node a second time, so it stores the time before sending the command. If
 * the node is down, we treat the command as sent. If it has booted since that time, a reboot is complete and a shutdown
 * fails. If the command may have been sent, we first wait up to five minutes for the node to go down.
 */
import { z } from 'zod'
import {
  listNooutLeftovers,
  type NooutOwner,
  nooutPermission,
  releaseNoout,
  setNoout,
} from '../../src/cluster/ceph/noout.ts'
import { vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { requireCephAllowsStop } from '../../src/cluster/ha/node-stop.ts'
import { describePowerButton } from '../../src/cluster/ha/prediction/dead-node-step.ts'
import {
  describePresence,
  hasBootedSince,
  mayHaveArrived,
  mayHaveSentCommand,
  type PowerCommand,
  type PowerCommandCheck,
  sendPowerCommand,
  yieldWhileNodeIsDown,
} from '../../src/cluster/hosts/node-presence.ts'
import { lacksApi, type NodeState, readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { requireBoot } from '../../src/cluster/nodes/boot.ts'
import { NodeGuard, nodeGuardPermissions } from '../../src/cluster/nodes/guard/node-guard.ts'
import { cleanUpAfterStop, listReplicaLeftovers } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { Unavailable, UserError } from '../../src/core/errors.ts'
import { bootLimitMs } from '../../src/core/evidence/node-boot.ts'
import { isAlive } from '../../src/core/evidence/node-liveness.ts'
import { describeReason } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Verified } from '../../src/core/step-runner.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import {
  type OutagePrediction,
  predictImpact,
  type RecoveringGuest,
  waitForRecovery,
  waitUntilOff,
} from '../../src/features/power/node-outage.ts'
import { isPowerEnding } from '../../src/features/power/shutdown/battery.ts'
import { text } from './node-power.text.ts'

/** How long to wait for the node to go down. Its guests shut down first, or migrate under HA's `migrate` policy. */
const downTimeoutMs = 3600_000
/**
 * How long to wait for the node to return. An alert goes out after `bootLimitMs`, and we keep waiting so that a user
 * has time to power the node on.
 */
const returnTimeoutMs = 2 * bootLimitMs
/**
 * After a crash, how long to wait for the node to go down before resending the command. Guests may still be stopping.
 */
const appearTimeoutMs = 300_000

const NodePowerPayload = z.object({
  node: z.string(),
  action: z.enum(['shutdown', 'reboot']),
  /** Set if there is no other node that could report this node's state. */
  lone: z.boolean(),
})

type Context = RunContext<z.output<typeof NodePowerPayload>, typeof text.en> & PowerCommandCheck
type PowerOutcome = Verified<OutcomeWith<'node' | 'now'>>

/** What the phases after the prediction work with. */
interface Outage {
  context: Context
  prediction: OutagePrediction
  command: PowerCommand
  guard: NodeGuard
}

/** `isDown` is also set if the node has already booted again, because we may have missed its time offline. */
type OutageState = NodeState & { hasRebooted: boolean; isDown: boolean }

/** `never-sent` means that the node was already down, and that no attempt of this job sent the command. */
type Delivery = 'maybe-sent' | 'never-sent'

export default defineWorker({
  payload: NodePowerPayload,
  permissions: [readPermissions.cluster, readPermissions.storages, ...nodeGuardPermissions, nooutPermission],
  startsOnlyWhatRan: true,
  locks: ({ node }) => ['ha', `node:${node}`],
  // While we wait for the node to return, users must still be able to run `node wake` and change the HA configuration.
  yieldsTo: yieldWhileNodeIsDown,
  text,
  steps: ['tasks', 'predict', 'noout', 'replicate', 'act', 'down', 'release', 'recovered', 'back', 'redundancy'],
  async run(context) {
    const { payload, job, proxmox, power, step, signal } = context
    const { node, action } = payload

    // On battery a shutdown saves power, so it goes on despite running tasks. A reboot can be done later.
    const guard = new NodeGuard(
      context,
      { node, kind: action },
      {
        isInUse: async () => isPowerEnding(await power.readUps(job.cluster)),
        job: action === 'shutdown' ? 'goes-on' : 'gives-up',
      },
    )
    // Wait before the prediction, because a migration that ends meanwhile changes which guests are on the node.
    if (!step.hasFinished('predict')) await step.run('tasks', () => guard.waitForTasks())

    const prediction = await step.run('predict', () => predictImpact(proxmox, payload, signal))
    // Store the time before the command, so that after a crash we can tell whether the node has rebooted since. If
    // Redis has lost that step, use the signed time of the user's request instead.
    const readStartTime = async () => (job.mayHaveSentWrite ? job.ordered.at : await proxmox.nodeTime(job.ordered.node))
    const startTime = await step.run('predict', readStartTime, 'start-time')
    const command = { node, action, since: { node: job.ordered.node, at: startTime } }
    const outage = { context, prediction, command, guard }

    const nooutOwner = action === 'reboot' && prediction.stopsOsds ? await setNoout(context) : 'nobody'
    // Suppress the predicted alerts and send the command. Once it is sent, they stay suppressed even if this job fails.
    await expectUntilJobEnds(outage, downTimeoutMs)
    if (await needsGuard(outage)) await guard.prepare()
    const delivery = await new CommandSender(outage).sendOnce()

    await expectOutage(outage, downTimeoutMs)
    const { seenBy } = await step.run('down', () => waitUntilDown(outage))
    await guard.release()

    const outcome = await (action === 'shutdown'
      ? finishShutdown(outage, delivery, seenBy)
      : finishReboot(outage, nooutOwner))
    if (guard.warning !== undefined) outcome.warnings = [guard.warning, ...(outcome.warnings ?? [])]
    return outcome
  },
  cleanUp: cleanUpAfterStop,
  /** Assumes that the command was already sent if the node is down, or has booted since the user's request. */
  async findsOwnChange({ payload, job, proxmox }) {
    const { uptime, liveness } = await readNodeState(proxmox, payload.node, { isAlone: payload.lone })
    if (uptime === undefined) return !isAlive(liveness)
    return hasBootedSince(proxmox, { node: payload.node, since: job.ordered }, uptime)
  },
  appearTimeoutMs,
  async leftovers({ payload, job, proxmox, results }) {
    return [
      await describePresence(proxmox, payload.node, results, job.language),
      ...(await listReplicaLeftovers({ proxmox, job }, results)),
      ...(await listNooutLeftovers(proxmox, results, job.language)),
    ]
  },
})

/** Returns whether the command is still to be sent. If an earlier run may have sent it, it is too late to wait. */
async function needsGuard(outage: Outage): Promise<boolean> {
  const { context } = outage
  if (!context.job.mayHaveSentWrite) return true
  return !mayHaveSentCommand(context) && !(await readState(outage)).isDown
}

/** Suppresses alerts for the predicted events. */
const expectUntilJobEnds = ({ context, prediction }: Outage, forMs: number): Promise<void> =>
  context.expectChanges(prediction.changes, { forMs })

/** Suppresses those alerts even for a while after the job fails, because a sent command can't be taken back. */
const expectOutage = ({ context, prediction }: Outage, forMs: number): Promise<void> =>
  context.expectChanges(prediction.changes, { forMs, afterFailureMs: bootLimitMs })

/** Reads the node's state. Throws `booted-since` if a node that was to shut down has booted again. */
async function readState({ context, prediction, command }: Outage): Promise<OutageState> {
  const { payload, proxmox, userError } = context
  const { node, action } = command

  const state = await readNodeState(proxmox, node, { isAlone: payload.lone || prediction.isOnlyWayIn })
  const hasRebooted = state.uptime !== undefined && (await hasBootedSince(proxmox, command, state.uptime))
  if (hasRebooted && action === 'shutdown') throw userError('booted-since', { node })

  return { ...state, hasRebooted, isDown: hasRebooted || !isAlive(state.liveness) }
}

/** Returns the first state for which `isReached` is true, or `undefined` after the timeout. */
function waitForState(
  outage: Outage,
  isReached: (state: OutageState) => boolean,
  timeoutMs: number,
): Promise<OutageState | undefined> {
  const checkState = async () => {
    const state = await readState(outage)
    return isReached(state) ? state : undefined
  }
  return outage.context.pollUntil(checkState, { intervalMs: 2000, timeoutMs })
}

/** Sends the command unless the node is already down, and tracks whether any attempt of the job may have sent it. */
class CommandSender {
  readonly #outage: Outage
  /** Whether this attempt or an earlier one may have sent the command. It is never reset, even if sending fails. */
  #mayBeSent: boolean

  constructor(outage: Outage) {
    this.#outage = outage
    this.#mayBeSent = outage.context.job.mayHaveSentWrite
  }

  async sendOnce(): Promise<Delivery> {
    const { node, action } = this.#outage.command
    const result = await this.#outage.context.step.change('act', {
      call: `POST /nodes/${node}/status`,
      id: `${action} ${node}`,
      isDone: () => this.#isNodeDown(),
      send: () => this.#send(),
      appearTimeoutMs,
    })
    return result === 'made' || this.#mayBeSent ? 'maybe-sent' : 'never-sent'
  }

  async #isNodeDown(): Promise<boolean> {
    const outage = this.#outage
    // If an earlier attempt told the node to go down, some requests fail until it is off. Wait until it is down or a
    // cluster member responds.
    const awaitedState = this.#mayBeSent
      ? await waitForState(outage, ({ isDown, seenBy }) => isDown || seenBy !== undefined, downTimeoutMs)
      : undefined
    const state = awaitedState ?? (await readState(outage))

    // Don't guess if the node is on but has no working API (it may already be booting again), or if no member responds
    // although we haven't sent anything (perhaps only this process can't reach the cluster).
    const isSilenceUnexplained = state.seenBy === undefined && !this.#mayBeSent
    if (lacksApi(state) || isSilenceUnexplained)
      throw new Unavailable('node-unreachable', { service: `Proxmox ${outage.context.job.cluster}` })
    return state.isDown
  }

  async #send(): Promise<void> {
    const { context, prediction, command, guard } = this.#outage
    const { job, proxmox, signal } = context
    const { node } = command
    await context.checkBeforeCommand?.()
    // Check Ceph again, because a resumed job or a child job may have been planned long ago.
    if (prediction.needsCephCheck) await requireCephAllowsStop(proxmox, node, job.language, { signal })
    // Check before the command is stored, so that a refusal doesn't look like a command that may have arrived.
    await guard.requireClear()

    this.#mayBeSent = true
    await expectOutage(this.#outage, downTimeoutMs)
    try {
      await sendPowerCommand(context, command, () => guard.takeDown())
    } catch (error) {
      // If the request definitely didn't arrive, there will be no outage, so stop suppressing alerts when the job ends.
      if (!mayHaveArrived(error)) await expectUntilJobEnds(this.#outage, downTimeoutMs)
      throw error
    }
  }
}

/** Waits for the node to go down, and returns the member that reported it, if any. */
async function waitUntilDown(outage: Outage): Promise<{ seenBy: string | undefined }> {
  const state = await waitForState(outage, ({ isDown }) => isDown, downTimeoutMs)
  if (!state) throw outage.context.userError('still-up', { node: outage.command.node })
  return { seenBy: state.seenBy }
}

/** Waits for the node to be off and for HA to recover its guests, and builds the job's result. */
async function finishShutdown(
  { context, prediction, guard }: Outage,
  delivery: Delivery,
  seenBy: string | undefined,
): Promise<PowerOutcome> {
  const { payload, job, step, translate } = context
  const { node } = payload

  const soFar = { warnings: guard.warning === undefined ? [] : [guard.warning] }
  const power = await step.verify('down', () => waitUntilOff(context, node), { key: 'power', soFar })
  const unrecovered = await step.run('recovered', () => waitForRecovery(context, node, prediction))

  const warnings = unrecovered.map((guest) => describeUnrecovered(context, guest))
  if (power === 'has-power') {
    return step.finish(power, {
      values: { node, now: translate('stillOn') },
      warnings: [translate('checkConsole', { node }), ...warnings],
    })
  }

  // If the node was already offline, we never told it to shut down, so it may still be running guests.
  if (delivery === 'never-sent' && power !== 'powered-off') warnings.push(translate('checkConsole', { node }))

  // Only a BMC can confirm that the node is off. Otherwise say what we saw: that a member lists it as offline (`left`),
  // or just that it stopped responding (`offAlone`).
  const offlineTextKey = seenBy === undefined ? 'offAlone' : 'left'
  const now = translate(power === 'powered-off' ? 'off' : offlineTextKey)
  const needsPerson = (await context.powerDevices.listUnwakeableNodes(job.cluster, [node])).includes(node)
  const powerOnHint = needsPerson ? describePowerButton(node, job.language) : translate('wake', { node })
  return step.finish(power, { values: { node, now }, fields: [{ name: node, value: powerOnHint }], warnings })
}

function describeUnrecovered({ job, translate }: Context, { name, sid, unread }: RecoveringGuest): string {
  if (unread) return translate('recoveryUnknown', { name, reason: describeReason(unread, job.language) })
  return translate('notRecovered', { name, guest: vmidOfSid(sid) })
}

/** Waits for the node to return, clears `noout` if this job set it, and builds the job's result. */
async function finishReboot(outage: Outage, nooutOwner: NooutOwner): Promise<PowerOutcome> {
  const { step } = outage.context

  await expectOutage(outage, bootLimitMs)
  // `noout` is still set, so the job can't end here with an unknown result.
  const back = await step.verify('back', () => waitUntilBack(outage), { hasChangesAfter: true })

  await expectUntilJobEnds(outage, bootLimitMs)
  const ceph = await releaseNoout(outage.context, nooutOwner)
  // Set `summary` to hide the plan's fields, such as the votes without this node. They only applied during the outage.
  return step.finish(back, { values: back.values, ...ceph, summary: { fields: ceph.fields } })
}

/** Waits until the node has rebooted, rejoined a quorate cluster and finished booting. */
async function waitUntilBack(outage: Outage): Promise<{ values: { node: string; now: string } }> {
  const { payload, translate, userError } = outage.context
  const { node } = payload

  const isBack = ({ online, quorate, hasRebooted }: OutageState) => online && quorate && hasRebooted
  const state = await waitForState(outage, isBack, returnTimeoutMs)
  if (!state && lacksApi(await readState(outage))) throw new UserError('node-without-api', { node })
  if (!state) throw userError('not-back', { node })

  await expectOutage(outage, bootLimitMs)
  await requireBoot(outage.context, node)
  return { values: { node, now: translate('back', { votes: state.votes, expected: state.expected }) } }
}
