/**
 * Starts the runs of scheduled drills, which deliberately take a node down, possibly while nobody is watching.
 *
 * We plan the drill again before each run, and only start it if the new plan is no riskier than the one that was
 * approved. See `../scheduled-runs.ts` for the other conditions.
 */
import { findNode } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { drillJobTexts } from '../../../features/drills/job/texts.ts'
import { nameFaultTarget } from '../../../features/drills/order.ts'
import { drillFields } from '../../../features/drills/plan-card.ts'
import { findOtherNode, listDrillTargets, planDrill, readDrillFacts } from '../../../features/drills/predict.ts'
import { type DrillSchedule, drillScheduleKind } from '../../../features/drills/schedules/drill-schedule.ts'
import { listSkipReasons } from '../../../features/drills/schedules/schedule-approval.ts'
import type { Clusters } from '../../../proxmox/port.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openOwnPlaceSources } from '../power/own-place.ts'
import { openPowerDevices } from '../power-devices.ts'
import { type PlannedRun, startScheduler } from '../scheduled-runs.ts'
import type { WorkerContext } from '../types.ts'
import { limitDrillsTo } from './drills.ts'
import { postSchedules } from './post-schedule.ts'

interface DrillScheduleOptions extends Pick<WorkerContext, 'config' | 'environment' | 'jobs'> {
  lab?: boolean
  drills: DrillServices
  /** Returns the current Unix time in milliseconds. Tests pass their own clock. */
  now?: () => number
}

export function startDrillSchedules(runtime: Runtime, options: DrillScheduleOptions) {
  const { config, environment, drills, jobs, lab = false, now = Date.now } = options
  const { posts, incidents } = openIncidents(runtime, lab)
  const factSources = { work: runtime.work, incidents, power: openOwnPlaceSources(config, environment) }

  const cards = postSchedules(runtime, posts, now)
  const loop = 'drill-schedules'
  return startScheduler(runtime, { kind: drillScheduleKind, loop, config, jobs, cards, now, planRun })

  /** Plans the drill against the cluster's current state. Returns its job, or the reasons for skipping the run. */
  async function planRun(schedule: DrillSchedule, _at: number, views: Clusters): Promise<PlannedRun> {
    const { cluster, approved, order, language } = schedule
    const signal = views.get(cluster).pace.signal('background')
    const clusterDrills = limitDrillsTo(cluster, drills, { runtime, environment, clients: views })
    const powerDevices = openPowerDevices(runtime, environment, cluster)
    const services = { ...factSources, drills: clusterDrills, powerDevices }
    const facts = await readDrillFacts(views.get(cluster), { ...order, services, cluster, signal })
    // `look` is the state of the cluster that the prediction is based on.
    const { nodes } = facts.look.ha
    // Throw if the node has left the cluster.
    findNode(nodes, order.node, cluster)

    const plan = planDrill(facts, order)
    const reasons = listSkipReasons(plan, approved, strings[language])
    if (reasons.length > 0) return { reasons }

    const kind = strings[language].ha.impact.kinds[order.kind]
    return {
      worker: 'drill',
      payload: order,
      // The nodes and guests that other jobs must leave alone during the drill.
      drilled: listDrillTargets([plan]),
      // The job is timed by this node's clock, so prefer a node that stays up.
      node: findOtherNode(nodes, order.node),
      title: interpolate(drillJobTexts[language].title, { node: nameFaultTarget(order), kind }),
      shows: drillFields(plan, order, strings[language]),
    }
  }
}
