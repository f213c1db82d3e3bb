/**
 * Reads what the `status` command shows, from Proxmox and from Quorum's own store. Most of it is read in parallel, in
 * three groups. The command's own file turns these facts into a message.
 */

import { type CephReading, readCeph } from '../../cluster/ceph/read.ts'
import { sidOf } from '../../cluster/guests/ha-state.ts'
import { findArming } from '../../cluster/ha/arming.ts'
import type { Voters } from '../../cluster/hosts/quorum.ts'
import { readSpareNodes } from '../../cluster/hosts/spare-nodes.ts'
import { readVotersOf } from '../../cluster/hosts/voters.ts'
import { type BootingNodes, readBootingNodes } from '../../cluster/nodes/booting-nodes.ts'
import type { DrainedNode } from '../../cluster/nodes/maintenance/drains.ts'
import { isCephType } from '../../cluster/storage/storage-types.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import { judgeGuest } from '../../core/evidence/guest-condition.ts'
import type { HiddenList } from '../../core/evidence/hidden-lists.ts'
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { mapObserved, type Observed, observe } from '../../core/observed.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { Guest, HaEntry, Node, StorageOnNode, Task } from '../../proxmox/port.ts'
import { listCutOffNodes } from '../incidents/cut-off.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isOnlyAboutNodes } from '../incidents/maintenance.ts'
import { type NamedJob, readOwnActs } from '../incidents/own-acts.ts'
import { isPowerJob } from '../power/planned-outage.ts'
import type { ShutdownRecord } from '../power/shutdown-record.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import { maxTasks } from './status-lines.ts'

/** The list of nodes, guests and storages, and what we can only request once we have it. */
interface Listing {
  nodes: Node[]
  guests: Guest[]
  storages: StorageOnNode[]
  /** The lists that our API token can only partly see. */
  hidden: readonly HiddenList[]
  downNodes: ReadonlySet<string>
  /** Undefined if no storage is on Ceph. */
  cephReading: CephReading | undefined
  boots: BootingNodes
}

interface ClusterState {
  /** `'lone'` stands for a node that isn't part of a cluster. */
  voters: Observed<Voters | 'lone'>
  ha: Observed<HaEntry[]>
  tasks: Observed<Task[]>
}

/** What Quorum itself has recorded about the cluster. */
interface OwnRecords {
  jobs: Observed<NamedJob[]>
  openIncidents: Observed<Incident[]>
  drains: DrainedNode[]
  /** The nodes that are off on purpose. */
  spares: string[]
}

type ExplainingJobs = Awaited<ReturnType<typeof readOwnActs>>

export interface StatusFacts extends Listing, ClusterState, OwnRecords {
  cluster: string
  /** The open incidents, except those that are only about spares. */
  shownIncidents: Observed<Incident[]>
  cutOffNodes: string[]
  shutdown: ShutdownRecord | undefined
  /** The unfinished jobs that shut down or start the cluster. Only read if there is a `shutdown`. */
  powerJobs: readonly OwnJob[]
  explainingJobs: ExplainingJobs
  signals: ClusterSignals | undefined
}

export async function readStatusFacts(context: CommonPlanContext): Promise<StatusFacts> {
  const { services, cluster } = context
  const [listing, state, records] = await Promise.all([
    readListing(context),
    readClusterState(context),
    readOwnRecords(context),
  ])
  const readings = { ...listing, ...state, ...records }

  const shutdown = await services.power.readShutdown(cluster)
  const powerJobs = shutdown ? await services.work.listUnfinished(cluster, isPowerJob) : []
  const explainingJobs = await readExplainingJobs(context, readings)
  const signals = await services.signals?.read(cluster)

  const { openIncidents, spares } = records
  const shownIncidents = mapObserved(openIncidents, (open) =>
    open.filter((incident) => !isOnlyAboutNodes(incident, spares)),
  )
  const cutOffNodes = await readCutOffNodes(context, readings)
  return { ...readings, cluster, shownIncidents, cutOffNodes, shutdown, powerJobs, explainingJobs, signals }
}

/**
 * Returns the nodes that are on, but outside the cluster. Asking a node that is off takes the whole timeout, so we take
 * the answer from the node's incident if it has one.
 */
async function readCutOffNodes(
  { proxmox, signal }: CommonPlanContext,
  { nodes, spares, openIncidents }: Listing & OwnRecords,
): Promise<string[]> {
  const incidents = openIncidents.isKnown ? openIncidents.value : []
  const unexplainedNodes = listAbsentNodes(nodes).filter(
    (name) => !spares.includes(name) && !incidents.some(({ node }) => node === name),
  )
  const answeringNodes = await proxmox.cutOffNodes(unexplainedNodes, { signal, wait: 'glance' })
  return [...new Set([...listCutOffNodes(incidents), ...answeringNodes])]
}

async function readListing({ proxmox, signal }: CommonPlanContext): Promise<Listing> {
  const { nodes, guests, storages, hidden = [] } = await readResources(proxmox, signal)
  const [cephReading, boots] = await Promise.all([
    storages.some(isCephType) ? readCeph(proxmox, { signal }) : undefined,
    readBootingNodes(proxmox, nodes),
  ])

  const downNodes = new Set(nodes.filter((node) => !isUp(node)).map(({ name }) => name))
  return { nodes, guests, storages, hidden, downNodes, cephReading, boots }
}

async function readClusterState(context: CommonPlanContext): Promise<ClusterState> {
  const { proxmox, signal } = context
  const [voters, ha, tasks] = await Promise.all([
    observe(readVotes(context)),
    observe(proxmox.haStatus({ signal })),
    observe(proxmox.clusterTasks({ signal })),
  ])
  return { voters, ha, tasks }
}

async function readVotes({ proxmox, signal }: CommonPlanContext): Promise<Voters | 'lone'> {
  const status = await proxmox.clusterStatus({ signal })
  return status.cluster ? readVotersOf(status, proxmox, { signal }) : 'lone'
}

async function readOwnRecords({ proxmox, services, cluster, signal }: CommonPlanContext): Promise<OwnRecords> {
  const [jobs, openIncidents, drains, spares] = await Promise.all([
    // This list is only for display. Unlike `services.work`, it includes commands that haven't become jobs yet.
    observe(services.jobs.list({ cluster, live: true, limit: maxTasks })),
    observe(services.incidents.list({ cluster, live: true })),
    services.drains.list(cluster),
    readSpareNodes({ proxmox, services, cluster, signal }),
  ])
  return { jobs, openIncidents, drains, spares }
}

/** Finds the Quorum jobs that explain why a node or guest is off, so that we don't report those guests as failed. */
function readExplainingJobs(
  context: CommonPlanContext,
  { guests, downNodes, ha, tasks, openIncidents, spares }: Listing & ClusterState & OwnRecords,
): Promise<ExplainingJobs> {
  // Ask about the stopped HA guests. The tasks show who stopped them, which we only need while HA is ignoring all
  // guests, because a guest that gets stopped then keeps the HA state `started`.
  const isHaIgnoring = ha.isKnown && findArming(ha.value).mode === 'ignore'
  return readOwnActs(context, {
    offlineNodes: [...downNodes].filter((node) => !spares.includes(node)),
    sids: guests.filter((guest) => guest.haState !== undefined && judgeGuest(guest) === 'stopped').map(sidOf),
    incidents: openIncidents.isKnown ? openIncidents.value : [],
    tasks: isHaIgnoring && tasks.isKnown ? tasks.value : [],
  })
}
