import { RedisDrafts } from '../cluster/ha/drafts.ts'
import type { HostMeasurer } from '../cluster/nodes/host-measurements.ts'
import { RedisDrains } from '../cluster/nodes/maintenance/drains.ts'
import type { Environment } from '../config.ts'
import type { AuditedJobEnds } from '../engine/jobs/audited-job-ends.ts'
import type { JobService } from '../engine/jobs/job-service.ts'
import { droppedOrderOf, RedisPendingOrders } from '../engine/jobs/pending-orders.ts'
import type { RedisPreferences } from '../engine/messaging/preferences.ts'
import { labBlueprints, openBlueprints } from '../features/blueprints/blueprint-files.ts'
import type { RightsBoard } from '../features/doctor/rights-board.ts'
import { drillClicks } from '../features/drills/schedules/schedule-cards.ts'
import { RedisHealthStore } from '../features/health/health-store.ts'
import { incidentClicks } from '../features/incidents/cards/incident-clicks.ts'
import { pageClicks } from '../features/incidents/oncall/pages/page-clicks.ts'
import { explainOutage } from '../features/power/planned-outage.ts'
import { abortClicks } from '../features/power/ups/abort-clicks.ts'
import { openCountdowns } from '../features/power/ups/countdowns.ts'
import { UpsStore } from '../features/power/ups/ups-store.ts'
import { resumeUpdateClicks } from '../features/updates/resume-clicks.ts'
import { openCounterStore } from '../features/usage/counters.ts'
import type { DispatchServices } from '../orders/events.ts'
import { explainLine } from '../proxmox/errors/explain.ts'
import { describeChannels, type Readers } from './channels.ts'
import { limitDrillsTo, limitHostsTo } from './cluster-entries.ts'
import { openDrills } from './drills.ts'
import { explainer } from './explain-error.ts'
import { openInstalls } from './install.ts'
import { openOncall, openPages } from './oncall.ts'
import { ownTokens } from './own-tokens.ts'
import { openPower } from './power.ts'
import { type Runtime, strings } from './runtime.ts'
import { createAccountSearch } from './team.ts'

/** How long a confirmation or an approval stays open. */
const decisionTimeoutMs = 15 * 60_000

/** Puts together everything that commands and card buttons may use. services.ts describes the members. */
export function dispatchServices(parts: {
  runtime: Runtime
  environment: Environment
  readers: Readers
  jobs: JobService
  incidents: DispatchServices['incidents']
  schedules: Parameters<typeof openDrills>[1]
  preferences: RedisPreferences
  doctor: DispatchServices['doctor']
  rights: RightsBoard
  hostLooks: HostMeasurer
  checkRootAccess: DispatchServices['checkRootAccess']
  volumes: DispatchServices['volumes']
  /** The jobs and orders that have ended on any host, according to the audit trail. */
  ends: Pick<AuditedJobEnds, 'of'>
  lab: boolean
}): DispatchServices {
  const { runtime, readers, jobs } = parts
  const { config, queueRedis, prefix, recordCrypto } = runtime
  const power = openPower(runtime)
  const hasEnded = async (id: string) => ((await runtime.ended.of(id)) ?? (await parts.ends.of(id))) !== undefined

  const drills = openDrills(runtime, parts.schedules, parts.environment)
  const entriesOf = (cluster: string) => ({
    ...limitHostsTo(cluster, runtime),
    drills: limitDrillsTo(cluster, drills, runtime, { clients: readers, labControl: parts.environment.labControl }),
  })

  return {
    catalogue: runtime.catalogue,
    access: runtime.access,
    team: runtime.team,
    searchAccounts: createAccountSearch(config, runtime.log),
    strings,
    clusters: readers,
    clusterNames: readers.names,
    isSimulated: parts.environment.labControl !== undefined,
    cardClicks: [drillClicks, incidentClicks, pageClicks, resumeUpdateClicks(runtime.runs), abortClicks],
    hosts: config.hosts.map(({ name, endpoint, cluster }) => ({ name, endpoint, cluster })),
    channels: describeChannels(config),
    preferences: parts.preferences,
    jobs,
    enqueue: jobs.enqueue,
    doctor: parts.doctor,
    async audit(entry) {
      await runtime.audit.log.append(entry)

      // The entry could be deleted from Redis before this host reads it there.
      const dropped = droppedOrderOf(entry)
      if (dropped) await runtime.ended.add(dropped, entry.kind)
    },
    trail: runtime.audit.trail,
    drafts: new RedisDrafts(queueRedis, prefix, recordCrypto),
    drains: new RedisDrains(queueRedis, prefix, recordCrypto),
    power,
    upsCountdowns: openCountdowns({
      store: new UpsStore(queueRedis, prefix, recordCrypto),
      audit: runtime.audit.log.append,
      access: runtime.access,
      hash: (value) => recordCrypto.name(value),
    }),
    health: new RedisHealthStore({ redis: queueRedis, prefix, recordCrypto, now: runtime.now }),
    counters: openCounterStore({ redis: queueRedis, prefix, recordCrypto }),
    installs: openInstalls(runtime),
    blueprints: openBlueprints(config.blueprints ?? (parts.lab ? labBlueprints : undefined)),
    explainLine,
    incidents: parts.incidents,
    ownTokens: ownTokens(config, parts.rights),
    hasRootWorker: async (cluster) => (await parts.rights.read(cluster, 'root')) !== undefined,
    checkRootAccess: parts.checkRootAccess,
    volumes: parts.volumes,
    measureHosts: parts.hostLooks.ask,
    oncall: openOncall(runtime),
    pages: openPages(runtime),
    drills,
    entriesOf: config.clusters.length > 1 ? entriesOf : undefined,
    outbox: runtime.outbox,
    async once(about, change) {
      if (await hasEnded(about.card)) return

      await change()
      await runtime.audit.log.append({ ...about, kind: 'ended', result: 'ok' })
      await runtime.ended.add(about.card, 'ok')
    },
    pendingOrders: new RedisPendingOrders(queueRedis, prefix, recordCrypto, hasEnded),
    approvals: (approvalClass) => config.approvals[approvalClass],
    soloMs: config.approvals.soloMs,
    explain: explainer(config),
    explainOutage: (error, locale) => explainOutage(power, error, locale),
    report: runtime.report,
    hash: (value) => recordCrypto.name(value),
    now: Date.now,
    defaultTz: config.oncall.tz,
    decisionTimeoutMs,
  }
}
