/**
 * The first phase of a drill, which makes a node fail on purpose to test HA. Also defines the types that the later
 * phases share. This phase:
 * 1. Repeats the safety checks and records the baseline: which nodes are online, where each guest runs, and what we
 *    predict for it.
 * 2. Sets Ceph's `noout` flag if Ceph will lose copies, so that it doesn't start rebuilding them.
 * 3. Declares the predicted events as expected, so that they don't alert anyone, and announces the drill.
 * 4. Starts the probes that measure whether the guests' services respond.
 *
 * The baseline is stored as a job step, which isn't run again after a crash. A resumed job therefore still compares
 * against the cluster as it was before the fault, and doesn't repeat checks that its own fault would now fail.
 */

import { reducesCopies } from '../../../cluster/ceph/loss.ts'
import { type NooutOwner, setNoout } from '../../../cluster/ceph/noout.ts'
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { modelCluster } from '../../../cluster/ha/cluster-model.ts'
import type { Impact } from '../../../cluster/ha/prediction/impact.ts'
import { locateQuorumIn } from '../../../cluster/ha/prediction/own-loss.ts'
import type { NodeGuard } from '../../../cluster/nodes/guard/node-guard.ts'
import { describeDeviceError } from '../../../cluster/nodes/power-device.ts'
import { isWorking } from '../../../core/evidence/guest-condition.ts'
import { listClockOffsets } from '../../../core/evidence/node-clocks.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { withCurrentGuests } from '../../../core/guests/current-guests.ts'
import { defineStep } from '../../../core/steps.ts'
import type { RunContext } from '../../../core/worker.ts'
import { expectNodeLoss } from '../../incidents/separate-expected.ts'
import { describeCheck, listStartedAtBoot } from '../check.ts'
import { type DowntimeProbes, startProbes } from '../downtime-probes.ts'
import { FailedStarts } from '../failed-starts.ts'
import type { DrillOrder } from '../order.ts'
import { findCheckError } from '../plan-card.ts'
import { findOtherNode, planDrill, readPlanFacts } from '../predict.ts'
import { LiveCard } from './live-card.ts'
import { DrillObserver } from './observe.ts'
import type { drillJobTexts } from './texts.ts'

/** What the job runner provides to a drill: stored steps, the Proxmox API, the chat and the drill services. */
export type DrillContext = RunContext<DrillOrder, typeof drillJobTexts.en>

/** The state of the cluster before the fault. */
export interface Baseline {
  /** When the baseline was taken, in seconds on Proxmox's clock. */
  at: number
  online: readonly string[]
  /** Maps the HA ID (such as `vm:100`) of each running guest to its node. */
  running: Readonly<Record<string, string>>
  /** The guests that were already in the HA state `error`. */
  errors: readonly string[]
  /** The predicted effect of the fault on the cluster and on each guest. */
  impact: Impact
  /** Guests managed by HA. */
  managed: readonly string[]
  /** How many seconds each wrong clock is ahead, by node name. Omitted if none is known to be wrong. */
  clockOffsets?: Readonly<Record<string, number>>
}

/** A guest that was running on the drill's node before the fault. */
export interface BaselineGuest {
  sid: string
  vmid: number
  kind: 'qemu' | 'lxc'
}

/** What the first phase stores for the later ones. */
export interface Prepared {
  baseline: Baseline
  guests: readonly BaselineGuest[]
  /** The longest acceptable downtime for a guest that moves. */
  withinSeconds: number
  /** Another node, whose clock we use to time the fault. */
  clockNode: string
  /** The stopped guests that the node's boot may start. Missing in jobs stored by earlier releases. */
  onbootVmids?: number[]
  /**
   * The same guests with their names, which Proxmox doesn't report while their node is off. Missing in jobs stored by
   * earlier releases.
   */
  onbootGuests?: { sid: string; name: string }[]
}

export const checkStep = defineStep('check').returning<Awaited<ReturnType<typeof readBaseline>>>()

/** The state that all phases of a running drill share. */
export interface Drill extends Prepared {
  context: DrillContext
  guard: NodeGuard
  observer: DrillObserver
  liveCard: LiveCard
  probes: DowntimeProbes
  failedStarts: FailedStarts
  nooutOwner: NooutOwner
  /**
   * Whether to check quorum again right before the fault. Set if the checks ran before a crash, or if the cluster has a
   * QDevice, whose service can stop without any other sign.
   */
  mustRecountVotes: boolean
}

/** How long the predicted events are kept from opening incidents if the job dies without cleaning up. */
const expectedForMs = 3600_000

/**
 * Runs the first phase. Predicts and checks again, because the approval may be hours old. It injects no fault, so the
 * node is untouched if it throws.
 *
 * @throws UserError `checks-failed`, `device-test-failed`
 */
export async function prepareDrill(context: DrillContext, guard: NodeGuard): Promise<Drill> {
  const { payload, job, step, drills } = context
  // After a crash, `step.run` returns the stored result without calling the function, so this stays true.
  let isCheckOld = true
  const { changes, stopsOsds, hasQdevice, ...prepared } = await step.run(checkStep, () => {
    isCheckOld = false
    return readBaseline(context)
  })
  const { baseline, guests } = prepared

  // `nooutOwner` says who set the flag, so that the drill only clears it if it was its own.
  const nooutOwner = stopsOsds ? await setNoout(context) : 'nobody'
  await step.run('expect', () => context.expectChanges(changes, { forMs: expectedForMs }))

  const start = { kind: 'drill.started', node: payload.node, drill: job.id, at: baseline.at } as const
  await step.run('announce', () => drills.postEvent(start))

  const liveCard = new LiveCard(context, baseline)
  const observer = new DrillObserver(context, guests, liveCard, baseline)
  const failedStarts = new FailedStarts(context, baseline)
  const probes = await startProbes(context, guests, observer)
  return {
    ...prepared,
    context,
    guard,
    observer,
    liveCard,
    nooutOwner,
    failedStarts,
    probes,
    mustRecountVotes: isCheckOld || hasQdevice,
  }
}

/**
 * Plans the drill again from fresh data and throws if a check fails. Returns everything that the first phase stores.
 */
async function readBaseline(context: DrillContext) {
  const { payload, proxmox, powerDevices, signal } = context
  const { node } = payload

  const clusterFacts = await readPlanFacts(withCurrentGuests(proxmox), payload, signal)
  const own = await locateQuorumIn(clusterFacts.look, context.power, context.job.cluster)
  // Skip the checks for jobs and incidents, which ran when the drill was requested.
  const facts = { ...clusterFacts, jobs: [], incidents: [], own, powerControl: powerDevices.powerControl(node) }
  const { impact, checks, withinSeconds } = planDrill(facts, payload)

  const checkError = findCheckError(checks, payload, context)
  if (checkError) throw checkError
  const usesPowerDevice = checks.some(({ code }) => code === 'device')
  if (usesPowerDevice) await testPowerDevice(context)

  // Record the state to compare with later.
  const { ha } = facts.look
  const running = ha.guests
    .filter((guest) => !guest.template && isWorking({ status: guest.status }))
    .map((guest) => ({ sid: sidOf(guest), vmid: guest.vmid, kind: guest.kind, node: guest.node }))
  const clockNode = findOtherNode(ha.nodes, node)
  const offsets = listClockOffsets(ha.entries)

  const baseline: Baseline = {
    at: (await proxmox.nodeTime(clockNode)) - (offsets.get(clockNode) ?? 0),
    online: listUpNodes(ha.nodes),
    running: Object.fromEntries(running.map((guest) => [guest.sid, guest.node])),
    errors: ha.entries.filter(({ state }) => state === 'error').flatMap(({ sid }) => sid ?? []),
    impact,
    managed: ha.managed.map(({ sid }) => sid),
  }
  if (offsets.size > 0) baseline.clockOffsets = Object.fromEntries(offsets)

  const guests = running.filter((guest) => guest.node === node)
  // Work out the side effects to prepare for: the events to expect, Ceph losing copies, and guests that the boot
  // starts.
  const changes = expectNodeLoss(impact, { storages: facts.cut?.gone })
  const stopsOsds = payload.kind !== 'storage' && reducesCopies(facts.cephLoss)
  const startedAtBoot = payload.kind === 'storage' ? [] : listStartedAtBoot(modelCluster(facts.look), node)
  const onbootVmids = startedAtBoot.map(({ sid }) => vmidOfSid(sid))
  const onbootGuests = startedAtBoot.map(({ sid, name }) => ({ sid, name }))
  const hasQdevice = facts.look.voters.qdevice !== undefined
  return { baseline, guests, withinSeconds, clockNode, onbootVmids, onbootGuests, changes, stopsOsds, hasQdevice }
}

async function testPowerDevice({ payload: { node }, powerDevices, strings, userError }: DrillContext): Promise<void> {
  try {
    await powerDevices.testPower(node)
  } catch (error) {
    const failedCheck = { code: 'device', result: 'fail', about: describeDeviceError(error, strings) } as const
    throw userError('device-test-failed', { node, check: describeCheck(failedCheck, node, strings.ha.drill) })
  }
}

/** Returns the node's guests that HA won't restart, because it doesn't manage them. */
export const guestsWithoutHa = ({
  baseline,
  guests,
}: Pick<Prepared, 'baseline' | 'guests'>): readonly BaselineGuest[] =>
  guests.filter(({ sid }) => !baseline.managed.includes(sid))
