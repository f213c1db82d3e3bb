/**
 * Reads what the `down` command reports, and sorts the nodes and guests into the groups of its reply. The command's own
 * file turns these facts into a message. Start at `readDownFacts`.
 */

import { readStorageOutage, type StorageOutage } from '../../cluster/ceph/storage-outages.ts'
import { readHa } from '../../cluster/guests/ha-state.ts'
import { describeUnread } from '../../cluster/guests/prediction.ts'
import { isOnRemovedNode, summarizeRemovedNodes } from '../../cluster/guests/removed-nodes.ts'
import type { HaFault } from '../../cluster/ha/describe-protection.ts'
import { groupByForecast, isManagedState, type OutlookGuest } from '../../cluster/ha/prediction/forecast.ts'
import { describeGroup, nameOutlookGuests, type OutlookContext } from '../../cluster/ha/prediction/outlook.ts'
import { readSpareNodes, withoutSpares } from '../../cluster/hosts/spare-nodes.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import type { SignalledCondition } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { interpolate } from '../../core/language.ts'
import { type Observed, observe } from '../../core/observed.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { Proxmox, Resources, Task } from '../../proxmox/port.ts'
import { guestsStillDown, isStoppedByHa, type ObservedGuest } from '../incidents/affected.ts'
import { readFailedStarts } from '../incidents/faults/failed-starts.ts'
import { activeFaultsOf, type FaultProblem } from '../incidents/faults/guest-fault.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isOnlyAboutNodes } from '../incidents/maintenance.ts'
import { outlookCluster, outlookGuestsOfNode, outlookNode } from '../incidents/outlook-facts.ts'
import { isUnderWay, readOwnActs } from '../incidents/own-acts.ts'
import { type NodesAndGuests, readCluster } from '../incidents/read-cluster.ts'
import { warnOfLeftIgnored } from '../power/left-ignored.ts'
import { leavesGuestOff } from '../power/planned-outage.ts'
import { type DeadNodeAdvice, readDeadNodeAdvice } from './dead-nodes.ts'

interface Sources {
  reading: NodesAndGuests
  resources: Resources
  openIncidents: Incident[]
  outage: StorageOutage | undefined
  tasks: Observed<Task[]>
  /** The nodes that are allowed to be off, which we don't report as down. */
  spares: string[]
}

/** The nodes of the cluster, without the spares. */
interface NodeGroups {
  nodeCount: number
  /** The nodes that don't respond. Each of them is also in either `cutOffNodes` or `unreachableNodes`. */
  offlineNodes: string[]
  cutOffNodes: string[]
  unreachableNodes: string[]
  /** The nodes whose guest list didn't arrive in time. */
  lateNodes: readonly string[]
}

export interface DownFacts extends NodeGroups, Pick<Sources, 'outage' | 'tasks' | 'spares'> {
  isQuorate: boolean
  /** The open incidents, except those that are only about spares. */
  incidents: Incident[]
  guestCount: number
  groups: Groups
  /** The guests of all the groups that count as down. */
  downGuests: ObservedGuest[]
  /** The known faults of `downGuests`. */
  faults: FaultProblem[]
  /** The Quorum jobs that explain why a node or guest is off. */
  explainingJobs: Awaited<ReturnType<typeof readOwnActs>>
  /** What will happen to the guests of the failed nodes. Empty if there is nothing to predict. */
  forecast: string
  deadNodeAdvice: DeadNodeAdvice
  /** A warning, if `cluster shutdown` has left guests that HA still ignores. */
  leftIgnored: HaFault | undefined
  /** The guests of nodes that were removed or renamed. They are in none of the `groups`. */
  onRemovedNodes: ReturnType<typeof summarizeRemovedNodes>
}

export async function readDownFacts(context: CommonPlanContext, outlookContext: OutlookContext): Promise<DownFacts> {
  const { proxmox, services, cluster, caller, signal } = context
  const { reading, resources, openIncidents, outage, tasks, spares } = await readSources(context)
  const { isQuorate } = reading
  const guests = reading.guests.filter((guest) => !isOnRemovedNode(resources.nodes, guest))
  const incidents = openIncidents.filter((incident) => !isOnlyAboutNodes(incident, spares))
  const nodeGroups = groupNodes(reading, spares)

  // Find the jobs that took a node or guest down on purpose, so that we don't report those as failures.
  const explainingJobs = await readOwnActs(context, {
    offlineNodes: nodeGroups.offlineNodes,
    sids: guests.filter(({ running }) => !running).map(({ guest }) => guest),
    incidents,
    tasks: tasks.isKnown ? tasks.value : [],
  })
  const correctedGuests = await withRequestedStates(guests, explainingJobs.bySid, proxmox, signal)
  const forecast = isQuorate ? await readForecast(context, guests, openIncidents, outlookContext) : ''
  const failedStarts = tasks.isKnown ? await readFailedStarts(context, correctedGuests, tasks.value) : []
  // A node that doesn't respond, but that the cluster still lists, isn't known to be dead.
  const deadNodes = listAbsentNodes(resources.nodes).filter((name) => nodeGroups.offlineNodes.includes(name))
  const absentNodes = { names: deadNodes, cutOffNodes: nodeGroups.cutOffNodes, jobsByNode: explainingJobs.byNode }
  const deadNodeAdvice = await readDeadNodeAdvice(context, absentNodes)
  const shutdown = await services.power.readShutdown(cluster)

  // Sort the guests into groups. Only four of them count as down: a paused or deliberately stopped guest doesn't.
  const allFaults = [...incidents.flatMap(activeFaultsOf), ...failedStarts]
  const faultBySid = new Map(allFaults.map((problem) => [problem.fault.guest, problem]))
  const groups = groupGuests(correctedGuests, incidents, new Set(faultBySid.keys()), explainingJobs.bySid)
  const downGuests = [...groups.frozen, ...groups.broken, ...groups.silent, ...groups.failed]
  const haResources = guests.map(({ guest, haState = '' }) => ({ sid: guest, requestState: haState }))

  return {
    ...nodeGroups,
    outage,
    tasks,
    spares,
    isQuorate,
    incidents,
    guestCount: guests.length,
    groups,
    downGuests,
    faults: downGuests.flatMap(({ guest }) => faultBySid.get(guest) ?? []),
    explainingJobs,
    forecast,
    deadNodeAdvice,
    leftIgnored: warnOfLeftIgnored(shutdown, haResources, caller.language)[0],
    onRemovedNodes: summarizeRemovedNodes(resources, context.strings),
  }
}

async function readSources({ proxmox, services, cluster, caller, signal }: CommonPlanContext): Promise<Sources> {
  // `signals` has the latest results from guest agents and probes.
  const signals = await services.signals?.read(cluster)
  const listing = proxmox.resources({ signal })
  const [reading, openIncidents, outage, tasks, spares] = await Promise.all([
    readCluster(proxmox, { isWanted: () => true, signals, listing, wait: 'probe', signal }),
    services.incidents.list({ cluster, live: true }),
    listing.then((resources) => readStorageOutage(proxmox, resources, caller.language, { signal })),
    observe(proxmox.clusterTasks({ signal })),
    readSpareNodes({ proxmox, services, cluster, signal }),
  ])
  return { reading, resources: await listing, openIncidents, outage, tasks, spares }
}

function groupNodes(
  { nodes, cutOffNodes = [], lateNodes = [] }: NodesAndGuests,
  spares: readonly string[],
): NodeGroups {
  const neededNodes = withoutSpares(nodes, spares)
  const offlineNodes = neededNodes.filter(({ answers }) => !answers).map(({ name }) => name)
  return {
    nodeCount: neededNodes.length,
    offlineNodes,
    cutOffNodes: offlineNodes.filter((node) => cutOffNodes.includes(node)),
    unreachableNodes: offlineNodes.filter((node) => !cutOffNodes.includes(node)),
    lateNodes,
  }
}

/**
 * Describes what will happen to the guests of the failed nodes, using the same wording as incident messages. Returns an
 * empty string if no guest is affected.
 */
async function readForecast(
  { proxmox, signal }: { proxmox: Proxmox; signal: AbortSignal },
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  context: OutlookContext,
): Promise<string> {
  const affectedGuests = guests.filter((guest) => guest.isUnreachable && !isStoppedByHa(guest))
  if (affectedGuests.length === 0) return ''

  const ha = await observe(readHa(proxmox, signal))
  if (!ha.isKnown) {
    const sentence = interpolate(context.strings.ha.outlook.forecasts.haUnknown, {
      guests: nameOutlookGuests(affectedGuests, context),
    })
    return `${sentence} ${describeUnread(ha.reason, context.strings)}`
  }

  const sentences = [...new Set(affectedGuests.map(({ node }) => node))].flatMap((name) => {
    const node = outlookNode(ha.value, name)
    // Guests without HA may be running if their node is only cut off, or is slow and still listed as online.
    const isDead = node.state !== 'online' && !affectedGuests.some((guest) => guest.node === name && guest.cutOff)
    const isPredictable = ({ haState }: OutlookGuest): boolean => isDead || isManagedState(haState)
    const nodeGuests = outlookGuestsOfNode(ha.value, node, incidents).filter(isPredictable)
    const facts = { node, guests: nodeGuests, ...outlookCluster(ha.value) }
    return groupByForecast(facts).map((group) => {
      // The reply lists these guests anyway, so only count them if there are many.
      const count = group.guests.length
      const isCounted = group.forecast === 'needsNode' && count > 2
      const names = isCounted ? interpolate(context.strings.ha.outlook.guestCount, { count }) : undefined
      return describeGroup(group, facts, context, names).sentence
    })
  })
  return sentences.join(' ')
}

/** The group in which the reply lists a guest with each condition. `groupGuests` further splits up `stopped`. */
const groupByCondition = {
  works: 'running',
  answers: 'running',
  silent: 'silent',
  'agent-silent': 'agentSilent',
  stopped: 'stopped',
  paused: 'paused',
  frozen: 'frozen',
  halted: 'broken',
  'start-failed': 'broken',
  'storage-unavailable': 'broken',
  starting: 'busy',
  busy: 'busy',
  'in-backup': 'inBackup',
  unfamiliar: 'unfamiliar',
  unknown: 'unknown',
} as const satisfies Record<SignalledCondition, string>

/** The group for a guest whose node is running but cut off from the cluster. */
const groupByCutOffState = { running: 'runningCutOff', stopped: 'stopped' } as const

type Groups = Record<
  (typeof groupByCondition)[SignalledCondition] | 'failed' | 'runningCutOff' | 'inJob' | 'requested',
  ObservedGuest[]
>

/**
 * Sorts the guests into the groups of the reply, mostly by their condition. A stopped guest goes into one of four:
 * - `inJob` if a Quorum job is working on it and nothing shows that it failed
 * - `failed` if it has failed or HA wants it running
 * - `requested` if a Quorum job stopped it
 * - `stopped` otherwise
 * @param sidsWithFault the HA IDs (such as `vm:100`) of the guests with a known fault, such as a failed start
 */
function groupGuests(
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  sidsWithFault: ReadonlySet<string>,
  jobsBySid: ReadonlyMap<string, OwnJob>,
): Groups {
  const incidentGuestsBySid = new Map(incidents.flatMap(guestsStillDown).map((affected) => [affected.guest, affected]))
  const groups: Groups = {
    running: [],
    runningCutOff: [],
    failed: [],
    frozen: [],
    broken: [],
    silent: [],
    agentSilent: [],
    paused: [],
    busy: [],
    inBackup: [],
    unfamiliar: [],
    unknown: [],
    stopped: [],
    inJob: [],
    requested: [],
  }

  for (const observed of guests) {
    const incidentGuest = incidentGuestsBySid.get(observed.guest)
    const job = jobsBySid.get(observed.guest)
    const isWantedByHa = observed.haState !== undefined && observed.haState !== 'ignored' && !isStoppedByHa(observed)
    const group = observed.cutOff
      ? groupByCutOffState[observed.cutOff.state]
      : groupByCondition[observed.condition ?? 'unknown']
    // Backups also run on failed guests, so being in a backup must not hide a failure.
    const hasFailed = incidentGuest !== undefined || sidsWithFault.has(observed.guest) || observed.haState === 'error'

    // Prefer the name from the incident. Proxmox stops listing the names of an offline node's guests after five
    // minutes.
    if (group === 'unknown') groups.unknown.push({ ...observed, name: incidentGuest?.name ?? observed.name })
    else if (group === 'inBackup' && hasFailed) groups.failed.push(observed)
    else if (group !== 'stopped') groups[group].push(observed)
    else if (!hasFailed && isUnderWay(job)) groups.inJob.push(observed)
    else if (hasFailed || isWantedByHa) groups.failed.push(observed)
    else if (job) groups.requested.push(observed)
    else groups.stopped.push(observed)
  }
  return groups
}

/**
 * Returns the guests with `haState` corrected to the state that was requested of HA, where the listed one may be wrong.
 *
 * That happens while HA is disarmed. It then lists every guest as `freeze`, even one that it was told to keep stopped
 * or that was removed from HA. In `ignore` mode, a guest that a job has stopped is still listed as `started`.
 */
async function withRequestedStates(
  guests: readonly ObservedGuest[],
  jobsBySid: ReadonlyMap<string, OwnJob>,
  proxmox: Proxmox,
  signal: AbortSignal,
): Promise<readonly ObservedGuest[]> {
  const mayHaveWrongState = ({ guest, haState, running }: ObservedGuest): boolean =>
    !running && (haState === 'freeze' || (haState === 'started' && leavesGuestOff(jobsBySid.get(guest))))
  const entries = guests.some(mayHaveWrongState) ? await observe(proxmox.haStatus({ signal })) : undefined
  if (!entries?.isKnown) return guests

  const states = new Map(
    entries.value.map(({ sid, state, requestState }) => [sid, state === 'ignore' ? 'ignored' : requestState]),
  )
  return guests.map((observed) =>
    mayHaveWrongState(observed) ? { ...observed, haState: states.get(observed.guest) ?? 'ignored' } : observed,
  )
}
