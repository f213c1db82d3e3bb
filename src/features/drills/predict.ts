/**
 * Plans a drill, which breaks a node on purpose: predicts what Proxmox HA will do with each guest, and runs the safety
 * checks.
 *
 * Reading and deciding are separate, so `planDrill` is pure. A drill is planned when it is requested, and again when
 * its job starts, perhaps hours after the approval. `selectApprovedPart` selects what must be the same both times: the
 * outcome for each guest, and the checks that did not pass.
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
import { type PowerControl, refuseAmbiguousDevice } from '../../cluster/nodes/power-device.ts'
import { planStorageCut, type StorageCut } from '../../cluster/storage/storage-cut.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { judgeHa } from '../../core/evidence/ha-protection.ts'
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { DrillTargets } from '../../core/order.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { Services } from '../../core/services.ts'
import type { OwnJob, OwnWork } from '../../core/work/own-work.ts'
import { listDrillSubjects, matchDependencies } from '../../core/work/subjects.ts'
import { isConsoleTask } from '../../proxmox/calls/recent-tasks.ts'
import { type ClusterActivity, checkNodeFault, checkStorageFault, type DrillCheck } from './check.ts'
import type { ClusterTask } from './drills.ts'
import type { DrillOrder } from './order.ts'

export interface DrillPlan {
  impact: Impact
  checks: DrillCheck[]
  /** Guests that move must run again within this time. */
  withinSeconds: number
}

interface DrillFacts extends ClusterActivity {
  look: PlacementFacts
  cephLoss: CephLoss
  powerControl: PowerControl
  hasWakeAddress: boolean
  /** For a drill in which the node loses a storage. */
  cut?: StorageCut
}

/** Added to the predicted downtime: the timers of Proxmox, and the start of a guest. */
const toleranceSeconds = 60

/** Predicts the effects of a drill and makes all checks. Pure: the facts have been read before. */
export function planDrill(facts: DrillFacts, order: DrillOrder): DrillPlan {
  const { ha } = facts.look
  const model = modelCluster(facts.look)
  const { node, kind, accept: accepted, expectsNothing } = order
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
    return { impact, checks, withinSeconds: impact.down.to + toleranceSeconds }
  }

  const impact = markOwnGuest(predictNodeLoss(model, { node, kind }), facts.own)
  const checks = checkNodeFault({ ...common, kind, impact, expectsNothing })
  return { impact, checks, withinSeconds: impact.down.to + toleranceSeconds }
}

/** The part of a plan that an approval covers. If it changes before the drill starts, people are asked again. */
export const selectApprovedPart = ({ impact, checks }: DrillPlan) => ({
  predictions: impact.predictions.map(({ sid, outcome, to, possibleTargets, code }) => ({
    sid,
    outcome,
    to: to ?? possibleTargets,
    code,
  })),
  // The drill undoes what `onboot` warns of, and approvals of earlier releases lack it. Replications come and go.
  checks: checks
    .filter(({ code, result }) => result !== 'pass' && code !== 'onboot' && code !== 'replicating')
    .map(({ code, result }) => ({ code, result })),
})

/** Returns the nodes that these drills break and the guests that they watch, which other work must leave alone. */
export const listDrillTargets = (plans: readonly DrillPlan[]): DrillTargets => ({
  nodes: plans.map(({ impact }) => impact.node),
  vmids: plans.flatMap(({ impact }) => impact.predictions.map(({ sid }) => vmidOfSid(sid))),
})

type ClusterFacts = Omit<DrillFacts, 'jobs' | 'incidents' | 'own' | 'powerControl'>

type FaultTarget = Pick<DrillOrder, 'node' | 'storage'>

/** Tasks that leave something broken when their node fails. */
const fragileTask = /^(?:vzdump|qmigrate|vzmigrate|qmclone|vzclone|qmrestore|vzrestore|imgcopy|move|hamigrate|srv)/

export async function readPlanFacts(
  proxmox: ProxmoxPort,
  { node, storage }: FaultTarget,
  { work, signal }: { work: Pick<OwnWork, 'findByTask'>; signal: AbortSignal },
) {
  const [look, tasks, isOnlyWay, hasWakeAddress, cephLoss] = await Promise.all([
    readLossFacts(proxmox, { node, storage }, signal),
    proxmox.clusterTasks({ signal }),
    isOnlyWayIn(proxmox, node, signal),
    bestEffort(proxmox.wakeAddress(node, { signal }), 'the plan then warns that a person is needed').then(Boolean),
    readCephLoss(proxmox, { node }, { signal }),
  ])

  // A task of any type may hang when its node loses a storage.
  const mayHang = (task: ClusterTask) => storage !== undefined && task.node === node && !isConsoleTask(task)
  const fragileTasks = tasks
    .filter((task) => task.endtime === undefined)
    .filter((task) => fragileTask.test(task.type) || mayHang(task))

  const endangeredTasks: string[] = []
  for (const task of fragileTasks) {
    // A task does not say which other nodes it involves. One of Quorum's is judged by its job, in the check `jobs`.
    const isJudgedByJob = task.node !== node && (await work.findByTask(proxmox.cluster, task.upid)) !== undefined
    if (!isJudgedByJob) endangeredTasks.push(`${task.type} ${task.id} (${task.node})`)
  }

  const facts: ClusterFacts = { look, isOnlyWay, hasWakeAddress, cephLoss, tasks: endangeredTasks }
  if (storage !== undefined) facts.cut = planStorageCut(storage, look.storages, look.ha)
  return facts
}

interface FactSources {
  work: Pick<Services['work'], 'listUnfinished' | 'findByTask'>
  incidents: Pick<Services['incidents'], 'list'>
  power: OwnPlaceSources
  powerDevices: Services['powerDevices']
  drills: Pick<Services['drills'], 'refuseAmbiguousProbes'>
}

/** Reads everything that a plan needs, also what only Quorum knows: its jobs, incidents and own hosts. */
export async function readDrillFacts(
  proxmox: ProxmoxPort,
  order: FaultTarget & { services: FactSources; cluster: string; signal: AbortSignal },
): Promise<DrillFacts> {
  const { services, cluster, node, signal } = order
  const [facts, jobs, incidents] = await Promise.all([
    readPlanFacts(proxmox, order, { work: services.work, signal }),
    services.work.listUnfinished(cluster),
    services.incidents.list({ cluster, live: true, limit: 50 }),
  ])

  refuseAmbiguousDevice(services.powerDevices.powerControl(node))
  const affected = facts.look.ha.guests.filter((guest) => guest.node === node && !isSwitchedOff(guest))
  await services.drills.refuseAmbiguousProbes?.(affected.map(sidOf))

  // Queued jobs do not count, or two queued drills would each be refused because of the other.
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
 * Returns the jobs that a drill would disturb or be spoiled by. The start of a guest on another node is not among them.
 */
function selectDisturbingJobs(jobs: readonly OwnJob[], targets: DrillTargets): OwnJob[] {
  const { changes, uses } = listDrillSubjects(targets)
  const dependsOn = matchDependencies({ changes, uses: [...uses, 'node:*', 'power'] })
  // Nothing is known about a job without subjects, such as a scheduled restore test.
  return jobs.filter(({ subjects }) => subjects.changes.length === 0 || dependsOn(subjects))
}

/** An online node that does not fail in the drill, if there is one. Its clock dates the drill. */
export const findOtherNode = (nodes: readonly { name: string; status: string }[], node: string): string =>
  nodes.find((member) => member.name !== node && isUp(member))?.name ?? node
