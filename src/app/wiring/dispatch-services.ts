/**
 * Assembles the `DispatchServices` object, which holds everything that commands and chat buttons can use.
 *
 * The bot uses it to plan and respond to commands. Workers need it too, because they plan each job again before running
 * it. Whatever differs between the two, such as how a storage's contents are listed, is passed in. The members are
 * documented in `../services.ts`, and each feature adds its own.
 */

import { openConfigStore } from '../../cluster/guests/config/config-store.ts'
import { RedisDrafts } from '../../cluster/ha/drafts.ts'
import type { HostMeasurer } from '../../cluster/nodes/host-measurements.ts'
import { RedisDrains } from '../../cluster/nodes/maintenance/drains.ts'
import type { Environment } from '../../config.ts'
import type { AuditedJobEnds } from '../../engine/jobs/audited-job-ends.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import { droppedOrderOf, RedisPendingOrders } from '../../engine/jobs/pending-orders.ts'
import { openPastedLines } from '../../engine/messaging/arrivals.ts'
import { RedisConversations } from '../../engine/messaging/conversations.ts'
import type { RedisPreferences } from '../../engine/messaging/preferences.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { withWaitingOrders } from '../../orders/flow/waiting-jobs.ts'
import { LimitedClusters } from '../../orders/limited-clusters.ts'
import { explainLine } from '../../proxmox/explain.ts'
import { describeChannels, type Readers } from '../channels.ts'
import { limitHostsTo } from '../cluster-entries.ts'
import { createErrorExplainer } from '../explain-error.ts'
import { openInstalls } from '../install.ts'
import { PersonRemoval } from '../removal/remove-person.ts'
import { type Runtime, strings } from '../runtime.ts'
import { createAccountSearch } from '../team.ts'
import { findThreadBelow } from '../thread-below.ts'
import { type FeatureServices, limitToCluster, listCardClicks, listMiddleware } from './feature-hooks.ts'

/** How long a user has to confirm or approve a request. */
const decisionTimeoutMs = 15 * 60_000

export function createDispatchServices(parts: {
  runtime: Runtime
  environment: Environment
  readers: Readers
  jobs: JobService
  featureServices: FeatureServices
  preferences: RedisPreferences
  hostMeasurer: HostMeasurer
  checkRootAccess: DispatchServices['checkRootAccess']
  volumes: DispatchServices['volumes']
  /** Looks up the jobs and requests that have finished on any host, according to the audit trail. */
  ends: Pick<AuditedJobEnds, 'of'>
}): DispatchServices {
  const { runtime, environment, readers, jobs, featureServices } = parts
  const { config, queueRedis, prefix, recordCrypto } = runtime
  // Check this host's own record first, and then the audit trail.
  const hasEnded = async (id: string) => ((await runtime.ended.of(id)) ?? (await parts.ends.of(id))) !== undefined

  // With several clusters, these replacements keep a command from reaching another cluster's hosts and devices.
  const entriesOf = (cluster: string) => ({
    ...limitHostsTo(cluster, runtime),
    ...limitToCluster(cluster, featureServices, { runtime, environment, clients: readers }),
  })

  const services: DispatchServices = {
    ...featureServices,
    catalogue: runtime.catalogue,
    access: runtime.access,
    team: runtime.team,
    removePerson: (person, members, admin) => new PersonRemoval(person, admin, runtime, services).carryOut(members),
    searchAccounts: createAccountSearch(config, runtime.log),
    strings,
    clusters: new LimitedClusters(readers),
    clusterNames: readers.names,
    clustersWithRootEntry: config.clusters.filter(({ root }) => root !== undefined).map(({ name }) => name),
    isSimulated: environment.labControl !== undefined,
    cardClicks: listCardClicks(runtime),
    middleware: listMiddleware(),
    hosts: config.hosts.map(({ name, endpoint, cluster }) => ({ name, endpoint, cluster })),
    channels: describeChannels(config),
    preferences: parts.preferences,
    jobs,
    work: runtime.work,
    pastedLines: openPastedLines(queueRedis, prefix, recordCrypto, runtime.outbox),
    urls: runtime.urls,
    enqueue: jobs.enqueue,
    async audit(entry) {
      await runtime.audit.log.append(entry)

      // Record a rejected or cancelled request on this host immediately. The audit entry could be deleted from Redis
      // before this host reads it back.
      const dropped = droppedOrderOf(entry)
      if (dropped) await runtime.ended.add(dropped, entry.kind)
    },
    trail: runtime.audit.trail,
    drafts: new RedisDrafts(queueRedis, prefix, recordCrypto),
    drains: new RedisDrains(queueRedis, prefix, recordCrypto),
    configStore: openConfigStore({ redis: queueRedis, prefix, recordCrypto }),
    installs: openInstalls(runtime),
    explainLine,
    checkRootAccess: parts.checkRootAccess,
    volumes: parts.volumes,
    measureHosts: parts.hostMeasurer.ask,
    entriesOf: config.clusters.length > 1 ? entriesOf : undefined,
    outbox: runtime.outbox,
    conversations: new RedisConversations(queueRedis, prefix, recordCrypto),
    threadBelow: (card) => findThreadBelow(card, runtime),
    // Applies a change that isn't a job, unless its request (`about.card`) has already finished. It is only recorded as
    // finished afterwards, so a crash in between repeats the change.
    async once(about, change) {
      if (await hasEnded(about.card)) return

      await change()
      await runtime.audit.log.append({ ...about, kind: 'ended', result: 'ok' })
      await runtime.ended.add(about.card, 'ok')
    },
    pendingOrders: new RedisPendingOrders(queueRedis, prefix, recordCrypto, hasEnded),
    approvals: (approvalClass) => config.approvals[approvalClass],
    soloMs: config.approvals.soloMs,
    isSoloByName: config.approvals.isSoloByName,
    explain: createErrorExplainer(config),
    report: runtime.report,
    hash: (value) => recordCrypto.name(value),
    now: Date.now,
    defaultTz: config.oncall.tz,
    decisionTimeoutMs,
  }
  // Include the requests that are still waiting to become jobs when users list or cancel jobs.
  services.jobs = withWaitingOrders(jobs, services)
  return services
}
