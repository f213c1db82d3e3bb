/**
 * Starts the runs of scheduled drills, which take a node down while nobody may be watching.
 *
 * A run starts only if a fresh plan is no riskier than the approved one. ../scheduled-runs.ts has the other conditions.
 */
import type { Config, Environment } from '../../../config.ts'
import { findNode } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { JobService } from '../../../engine/jobs/job-service.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { drillJobTexts } from '../../../features/drills/job/texts.ts'
import { nameFaultTarget } from '../../../features/drills/order.ts'
import { planFields } from '../../../features/drills/plan-card.ts'
import { findOtherNode, planDrill, readDrillFacts } from '../../../features/drills/predict.ts'
import { type DrillSchedule, drillScheduleKind } from '../../../features/drills/schedules/drill-schedule.ts'
import { postSchedules } from '../../../features/drills/schedules/post-schedule.ts'
import { listSkipReasons } from '../../../features/drills/schedules/schedule-approval.ts'
import { createRenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { Incidents } from '../../../features/incidents/incidents.ts'
import { type ScheduleActions, ScheduleManager } from '../../../features/schedules/schedule-manager.ts'
import { openQuorumCheckedReaders } from '../../clusters.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openOwnPlaceSources } from '../power/own-place.ts'
import { openPowerDevices } from '../power-devices.ts'
import { openScheduledRuns, type PlannedRun } from '../scheduled-runs.ts'
import { addWatchedFacts } from '../watch/watch.ts'
import { limitDrillsTo, openDrillSchedules } from './drills.ts'
import { startDrillReminder } from './reminder.ts'

interface Parts {
  config: Config
  environment: Environment
  lab?: boolean
  drills: DrillServices
  jobs: JobService
  /** Milliseconds since 1970. Tests set their own clock. */
  now?: () => number
}

/** Starts the schedule manager of this worker, and the weekly reminder of drills if it is configured. */
export function startScheduleManager(runtime: Runtime, parts: Parts) {
  const { config, lab = false, now = Date.now } = parts
  const { access, loops, outbox, recordCrypto } = runtime
  const { posts, incidents } = openIncidents(runtime, lab)

  const posting = postSchedules({
    outbox,
    posts,
    renderContextOf: (schedule) => createRenderContext(strings, access, schedule),
    makeId: (value) => recordCrypto.name(value),
    now,
  })
  const clusters = config.clusters.map(({ name }) => name)
  const actions = { ...posting, ...openScheduledDrills(runtime, { ...parts, incidents, now }) }
  const store = openDrillSchedules(runtime, now)
  const manager = new ScheduleManager({ store, actions, clusters, now }).start(loops, 'drill-schedules')

  const reminder =
    config.drills.remind === 'weekly' ? startDrillReminder(runtime, parts.drills, { lab, now }) : undefined

  return {
    check: manager.check.bind(manager),
    async close() {
      reminder?.close()
      await manager.close()
    },
  }
}

function openScheduledDrills(
  runtime: Runtime,
  { config, environment, drills, jobs, incidents, now }: Parts & { incidents: Incidents; now(): number },
): Pick<ScheduleActions<DrillSchedule>, 'checkConditions' | 'start'> {
  const views = addWatchedFacts(runtime, openQuorumCheckedReaders(runtime))
  const factSources = { work: runtime.work, incidents, power: openOwnPlaceSources(config, environment) }
  return openScheduledRuns(runtime, { kind: drillScheduleKind, config, jobs, views, now, planRun })

  async function planRun({ cluster, approved, order, language }: DrillSchedule): Promise<PlannedRun> {
    const signal = views.get(cluster).pace.signal('background')
    const ownDrills = limitDrillsTo(cluster, drills, { runtime, environment, clients: views })
    const services = {
      ...factSources,
      drills: ownDrills,
      powerDevices: openPowerDevices(runtime, environment, cluster),
    }
    const facts = await readDrillFacts(views.get(cluster), { ...order, services, cluster, signal })
    const { nodes } = facts.look.ha
    // This throws if the node has left the cluster.
    findNode(nodes, order.node, cluster)

    const plan = planDrill(facts, order)
    const reasons = listSkipReasons(plan, approved, strings[language])
    if (reasons.length > 0) return { reasons }

    const kind = strings[language].ha.impact.kinds[order.kind]
    return {
      worker: 'drill',
      payload: order,
      node: findOtherNode(nodes, order.node),
      title: interpolate(drillJobTexts[language].title, { node: nameFaultTarget(order), kind }),
      shows: planFields(plan, order, strings[language]),
    }
  }
}
