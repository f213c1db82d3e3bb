/**
 * Plans a drill, which makes a node fail on purpose: predicts what Proxmox HA will do with each guest, and runs the
 * safety checks. `readDrillFacts` does the reading, so `planDrill` is a pure function.
 *
 * A drill is planned when the user requests it, and again when its job starts, which may be hours after the approval.
 * `selectApprovedFacts` extracts what must be the same both times: the outcome for each guest, and the checks that
 * didn't pass.
 */

import { type CephLoss, readCephLoss } from '../../cluster/ceph/loss.ts'
import { sidOf, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { PlacementFacts } from '../../cluster/guests/prediction.ts'
import { modelCluster } from '../../cluster/ha/cluster-model.ts'
import { readLossFacts } from '../../cluster/ha/node-stop.ts'
import { type Impact, predictNodeLoss } from '../../cluster/ha/prediction/impact.ts'
import { locateQuorumIn, markOwnGuest } from '../../cluster/ha/prediction/own-loss.ts'
import { storageImpact } from '../../cluster/ha/prediction/storage-cut.ts'
import { isOnlyWayIn } from '../../cluster/hosts/node-probe.ts'
import type { OwnPlaceSources } from '../../cluster/hosts/own-place.ts'
import { previewNodeStop } from '../../cluster/nodes/guard/preview.ts'
import { type ReplicatedGuest, withoutLostWrites } from '../../cluster/nodes/guard/replicas.ts'
import { type BreakableTask, nameTask } from '../../cluster/nodes/guard/running-tasks.ts'
import { isSuddenStop } from '../../cluster/nodes/guard/situation.ts'
import { type PowerControl, refuseAmbiguousDevice } from '../../cluster/nodes/power-device.ts'
import { planStorageCut, type StorageCut } from '../../cluster/storage/storage-cut.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { judgeHa } from '../../core/evidence/ha-protection.ts'
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort, mapObserved } from '../../core/observed.ts'
import type { ReservedNodes } from '../../core/order.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { Services } from '../../core/services.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import { listReservedSubjects, matchDependencies } from '../../core/work/subjects.ts'
import { type ClusterActivity, checkNodeFault, checkStorageFault, type DrillCheck } from './check.ts'
import type { DrillOrder } from './order.ts'

export interface DrillPlan {
  impact: Impact
  checks: DrillCheck[]
  /** The longest acceptable downtime for a guest that moves. */
  withinSeconds: number
  /** The guests that the drill stops and replicates before the node goes down. */
  replicated?: readonly ReplicatedGuest[]
}

interface DrillFacts extends ClusterActivity {
  /** The state of the cluster that the prediction is based on. */
  look: PlacementFacts
  cephLoss: CephLoss
  powerControl: PowerControl
  hasWakeAddress: boolean
  /** The storage to disconnect. Only set for a storage drill. */
  cut?: StorageCut
}

/** A margin on top of the predicted downtime, to allow for Proxmox's timers and for starting a guest. */
const toleranceSeconds = 60
/** The extra downtime of a guest that is replicated after it has stopped. Proxmox begins that run within a minute. */
const replicationSeconds = 120

/** Predicts the effects of a drill and runs all safety checks on facts that have already been read. */
export function planDrill(facts: DrillFacts, order: DrillOrder): DrillPlan {
  const { ha } = facts.look
  const model = modelCluster(facts.look)
  const { node, kind, accept: accepted, expectsNothing } = order
  // The LRM is the node's local HA service. Its `state` only matters while its mode is `active`.
  const lrm = ha.manager?.lrms[node]
  const common = {
    ...facts,
    model,
    accepted,
    lrm: lrm?.mode === 'active' ? lrm.state : lrm?.mode,
    haVerdict: judgeHa(ha.entries, listAbsentNodes(ha.nodes)),
    hasServices: model.managed.some((resource) => resource.node === node && resource.wanted === 'started'),
  }

  if (kind === 'storage') {
    if (!facts.cut) throw new Error('a drill of the kind storage needs the facts of its storage')
    const impact = storageImpact(model, { ...facts.cut, node })
    const checks = checkStorageFault({ ...common, impact, cut: facts.cut })
    // `impact.down.to` is the upper end of the predicted downtime, in seconds.
    return { impact, checks, withinSeconds: impact.down.to + toleranceSeconds }
  }

  const impact = markOwnGuest(predictNodeLoss(model, { node, kind }), facts.own)
  const { replicated } = facts
  if (replicated.length === 0 || isSuddenStop(order)) {
    const checks = checkNodeFault({ ...common, kind, impact, expectsNothing })
    return { impact, checks, withinSeconds: impact.down.to + toleranceSeconds }
  }

  // The guard stops these guests and replicates them, so they lose nothing but are down for longer.
  const synced = { ...impact, predictions: impact.predictions.map(withoutLostWrites) }
  const checks = checkNodeFault({ ...common, kind, impact: synced, expectsNothing })
  return { impact: synced, checks, withinSeconds: impact.down.to + toleranceSeconds + replicationSeconds, replicated }
}

/**
 * Returns the part of a plan that an approval covers. If it changes before the drill starts, we ask for approval again.
 */
export const selectApprovedFacts = ({ impact, checks }: DrillPlan) => ({
  predictions: impact.predictions.map(({ sid, outcome, to, possibleTargets, code }) => ({
    sid,
    outcome,
    to: to ?? possibleTargets,
    code,
  })),
  // Ignore `onboot`, because the drill undoes its effect.
  checks: checks
    .filter(({ code, result }) => result !== 'pass' && code !== 'onboot')
    .map(({ code, result }) => ({ code, result })),
})

/**
 * Returns the nodes that these drills take down and the guests that they monitor, which other jobs must leave alone.
 */
export const listDrillTargets = (plans: readonly DrillPlan[]): ReservedNodes => ({
  nodes: plans.map(({ impact }) => impact.node),
  vmids: plans.flatMap(({ impact }) => impact.predictions.map(({ sid }) => vmidOfSid(sid))),
})

type ClusterFacts = Omit<DrillFacts, 'jobs' | 'incidents' | 'own' | 'powerControl'>

type FaultTarget = Pick<DrillOrder, 'node' | 'kind' | 'storage'>

/** Reads the part of a drill's facts that comes from Proxmox, including what the guard for nodes would find. */
export async function readPlanFacts(proxmox: ProxmoxPort, { node, kind, storage }: FaultTarget, signal: AbortSignal) {
  const [look, preview, isOnlyWay, hasWakeAddress, cephLoss] = await Promise.all([
    readLossFacts(proxmox, { node, kind, storage }, signal),
    previewNodeStop(proxmox, { node, kind }, { signal }),
    // Whether this node is our only way to reach the cluster's API.
    isOnlyWayIn(proxmox, node, signal),
    bestEffort(proxmox.wakeAddress(node, { signal }), 'the plan then warns that a person is needed').then(Boolean),
    readCephLoss(proxmox, { node }, { signal }),
  ])

  // Leave two kinds of work to the job, which waits for them: a replication, which is short and often starts on the
  // same full hour as a drill, and a clone on another node, which rarely involves this one.
  const preventsDrill = (task: BreakableTask): boolean =>
    task.upid !== undefined && (task.node === node || !task.type.endsWith('clone'))
  const tasks = mapObserved(preview.tasks, (found) => found.filter(preventsDrill).map(nameTask))
  const facts: ClusterFacts = { look, isOnlyWay, hasWakeAddress, cephLoss, tasks, replicated: preview.replicated }
  if (storage !== undefined) facts.cut = planStorageCut(storage, look.storages, look.ha)
  return facts
}

interface FactSources {
  work: Pick<Services['work'], 'listUnfinished'>
  incidents: Pick<Services['incidents'], 'list'>
  power: OwnPlaceSources
  powerDevices: Services['powerDevices']
  drills: Pick<Services['drills'], 'refuseAmbiguousProbes'>
}

/** Reads everything that `planDrill` needs, including what only Quorum knows: its jobs, incidents and own location. */
export async function readDrillFacts(
  proxmox: ProxmoxPort,
  order: FaultTarget & { services: FactSources; cluster: string; signal: AbortSignal },
): Promise<DrillFacts> {
  const { services, cluster, node, signal } = order
  const [facts, jobs, incidents] = await Promise.all([
    readPlanFacts(proxmox, order, signal),
    services.work.listUnfinished(cluster),
    services.incidents.list({ cluster, live: true }),
  ])

  // Throw if the `quorum.yaml` entry for the node's power device or a guest's probe may belong to another cluster.
  refuseAmbiguousDevice(services.powerDevices.powerControl(node))
  const affected = facts.look.ha.guests.filter((guest) => guest.node === node && !isSwitchedOff(guest))
  await services.drills.refuseAmbiguousProbes?.(affected.map(sidOf))

  // Ignore queued jobs. Otherwise two queued drills would each be rejected because of the other.
  const runningJobs = jobs.filter(({ state }) => state === 'running' || state === 'retrying')
  const vmids = facts.look.ha.guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid)

  return {
    ...facts,
    jobs: selectDisturbingJobs(runningJobs, { nodes: [node], vmids }).map(({ id }) => id),
    incidents: incidents.map(({ id }) => id),
    own: await locateQuorumIn(facts.look, services.power, cluster),
    powerControl: services.powerDevices.powerControl(node),
  }
}

/**
 * Returns the jobs that would conflict with the drill. Starting a guest on another node, for example, doesn't conflict.
 */
function selectDisturbingJobs(jobs: readonly OwnJob[], targets: ReservedNodes): OwnJob[] {
  const { changes, uses } = listReservedSubjects(targets)
  // Besides the drill's own nodes and guests, a job that changes any node or the cluster's power conflicts too.
  const dependsOn = matchDependencies({ changes, uses: [...uses, 'node:*', 'power'] })
  // A job's `subjects` list what it changes. If that is empty, as for a scheduled restore test, assume a conflict.
  return jobs.filter(({ subjects }) => subjects.changes.length === 0 || dependsOn(subjects))
}

/** Returns another online node, whose clock we use to time the drill. Falls back to `node` if there is none. */
export const findOtherNode = (nodes: readonly { name: string; status: string }[], node: string): string =>
  nodes.find((member) => member.name !== node && isUp(member))?.name ?? node
