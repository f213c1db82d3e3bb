/**
 * The first phase of a drill, and the types that all later phases share.
 *
 * It repeats the safety checks and records the baseline: which nodes are online, where each guest runs, and what is
 * predicted for it. If Ceph would lose copies, it sets the flag `noout`, so that Ceph does not rebuild them. It then
 * declares the predicted events, which must not alert anybody, and starts the probes.
 *
 * The baseline is stored as a step. After a crash the job compares with the cluster as it was before the fault, and
 * does not repeat checks that its own fault would fail.
 */

import { reducesCopies } from '../../../cluster/ceph/loss.ts'
import { type NooutOwner, setNoout } from '../../../cluster/ceph/noout.ts'
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { modelCluster } from '../../../cluster/ha/cluster-model.ts'
import type { Impact } from '../../../cluster/ha/prediction/impact.ts'
import { locateQuorumIn } from '../../../cluster/ha/prediction/own-loss.ts'
import { describeDeviceError } from '../../../cluster/nodes/power-device.ts'
import { isWorking } from '../../../core/evidence/guest-condition.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { withCurrentGuests } from '../../../core/guests/current-guests.ts'
import { defineStep } from '../../../core/steps.ts'
import type { RunContext } from '../../../core/worker.ts'
import { expectNodeLoss } from '../../incidents/separate-expected.ts'
import { describeCheck, listStartedAtBoot } from '../check.ts'
import { type DowntimeProbes, startProbes } from '../downtime-probes.ts'
import { FailedStarts } from '../failed-starts.ts'
import type { DrillOrder } from '../order.ts'
import { describeFailure } from '../plan-card.ts'
import { findOtherNode, planDrill, readPlanFacts } from '../predict.ts'
import { LiveCard } from './live-card.ts'
import { DrillObserver } from './observe.ts'
import type { drillJobTexts } from './texts.ts'

/** What the job runner offers: steps that are stored, Proxmox, the chat, and the services of drills. */
export type DrillContext = RunContext<DrillOrder, typeof drillJobTexts.en>

/** The cluster before the fault. */
export interface Baseline {
  /** Seconds on Proxmox's clock. */
  at: number
  online: readonly string[]
  /** Guests that ran, and their nodes. */
  running: Readonly<Record<string, string>>
  /** Guests that were in the HA state `error` already. */
  errors: readonly string[]
  /** What the fault is predicted to do to the cluster and to each guest. */
  impact: Impact
  /** Guests managed by HA. */
  managed: readonly string[]
}

/** A guest that ran on the node before the fault. */
export interface BaselineGuest {
  sid: string
  vmid: number
  kind: 'qemu' | 'lxc'
}

/** What the first phase stores for the others. */
export interface Prepared {
  baseline: Baseline
  guests: readonly BaselineGuest[]
  /** Guests that move must run again within this time. */
  withinSeconds: number
  /** Another node, whose clock dates the fault. */
  clockNode: string
  /** The guests that are off and that the boot of the node may start. Earlier releases did not store them. */
  onbootVmids?: number[]
  /** The same guests with their names, which Proxmox forgets while their node is off. Earlier releases did not store them. */
  onbootGuests?: { sid: string; name: string }[]
}

export const checkStep = defineStep('check').returning<Awaited<ReturnType<typeof readBaseline>>>()

/** What each phase of a running drill works with. */
export interface Drill extends Prepared {
  context: DrillContext
  observer: DrillObserver
  liveCard: LiveCard
  probes: DowntimeProbes
  failedStarts: FailedStarts
  nooutOwner: NooutOwner
  /** The checks were made before a crash, or a QDevice votes, whose service can end without any other sign. */
  mustRecountVotes: boolean
}

/** Predicted events open no incidents. If the job dies without cleaning up, they do so again after this time. */
const expectedForMs = 3600_000

/**
 * Predicts and checks again, since the approval may be hours old, and tells the watcher which events to
 * expect. Nothing has been broken when it throws.
 * @throws UserError `checks-failed`, `device-test-failed`
 */
export async function prepareDrill(context: DrillContext): Promise<Drill> {
  const { payload, job, runStep, drills } = context
  let isCheckOld = true
  const { changes, stopsOsds, hasQdevice, ...prepared } = await runStep(checkStep, () => {
    isCheckOld = false
    return readBaseline(context)
  })
  const { baseline, guests } = prepared

  const nooutOwner = stopsOsds ? await setNoout(context) : 'nobody'
  await runStep('expect', () => context.expectChanges(changes, { forMs: expectedForMs }))

  const start = { kind: 'drill.started', node: payload.node, drill: job.id, at: baseline.at } as const
  await runStep('announce', () => drills.postEvent(start))

  const liveCard = new LiveCard(context, baseline)
  const observer = new DrillObserver(context, guests, liveCard)
  const failedStarts = new FailedStarts(context, baseline)
  const probes = await startProbes(context, guests, observer)
  return {
    ...prepared,
    context,
    observer,
    liveCard,
    nooutOwner,
    failedStarts,
    probes,
    mustRecountVotes: isCheckOld || hasQdevice,
  }
}

async function readBaseline(context: DrillContext) {
  const { payload, proxmox, powerDevices, strings, signal, work } = context
  const { node } = payload

  const clusterFacts = await readPlanFacts(withCurrentGuests(proxmox), payload, { work, signal })
  const own = await locateQuorumIn(clusterFacts.look, context.power, context.job.cluster)
  // Jobs and incidents were checked when the drill was ordered.
  const facts = { ...clusterFacts, jobs: [], incidents: [], own, powerControl: powerDevices.powerControl(node) }
  const { impact, checks, withinSeconds } = planDrill(facts, payload)

  const failure = describeFailure(checks, payload, strings)
  if (failure) throw context.userError('checks-failed', failure)
  const usesPowerDevice = checks.some(({ code }) => code === 'device')
  if (usesPowerDevice) await testPowerDevice(context)

  const { ha } = facts.look
  const running = ha.guests
    .filter((guest) => !guest.template && isWorking({ status: guest.status }))
    .map((guest) => ({ sid: sidOf(guest), vmid: guest.vmid, kind: guest.kind, node: guest.node }))
  const clockNode = findOtherNode(ha.nodes, node)

  const baseline: Baseline = {
    at: await proxmox.nodeTime(clockNode),
    online: listUpNodes(ha.nodes),
    running: Object.fromEntries(running.map((guest) => [guest.sid, guest.node])),
    errors: ha.entries.filter(({ state }) => state === 'error').flatMap(({ sid }) => sid ?? []),
    impact,
    managed: ha.managed.map(({ sid }) => sid),
  }

  const guests = running.filter((guest) => guest.node === node)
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

/** Guests that HA does not start again. */
export const guestsWithoutHa = ({
  baseline,
  guests,
}: Pick<Prepared, 'baseline' | 'guests'>): readonly BaselineGuest[] =>
  guests.filter(({ sid }) => !baseline.managed.includes(sid))
