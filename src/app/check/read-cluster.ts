/**
 * Collects the data for `quorum check`, reusing the code of the `health` and `impact` chat commands.
 *
 * On a large cluster, those commands only read a limited number of guests and leave the rest to later rounds. There is
 * no later round here, so we read every guest, and share its configuration between the two.
 */
import { readEachNodeStop } from '../../cluster/ha/node-stop.ts'
import type { PredictedLoss } from '../../cluster/ha/prediction/any-node-card.ts'
import { withPossibleQdevice } from '../../cluster/hosts/voters.ts'
import { listRemainingNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { type Observed, observe } from '../../core/observed.ts'
import { type Summary, summarize } from '../../features/health/cards.ts'
import { gateCalls, untilAborted } from '../../features/health/gate.ts'
import { readReport } from '../../features/health/run-checks.ts'
import type { ClusterStatus, GuestConfig, Proxmox, Resources } from '../../proxmox/port.ts'
import { askStorages } from './ask-storages.ts'

export interface ClusterSurvey {
  /** The node that we are connected to. */
  node: string
  /** The other node, in a two-node cluster. Only that node knows whether it has a QDevice's vote. */
  partner: string | undefined
  status: ClusterStatus
  resources: Resources
  health: Summary
  /** The predicted effect of losing each node, or the reason why we couldn't predict it. */
  losses: Observed<PredictedLoss[]>
}

/**
 * After this time, whatever is left is reported as not checked, so that a hanging node can't block the check forever.
 */
const timeoutMs = 10 * 60_000

/**
 * Stands in for the state of a Quorum installation. Without one, nothing is snoozed and there are no tokens to check.
 */
const nothingStored: Parameters<typeof summarize>[0] = {
  now: Date.now,
  snoozes: async () => ({}),
  tokens: async () => ({ faults: [], changeCount: 0 }),
}

/**
 * Reads the cluster, runs the health checks and predicts the failure of each node.
 * @param onProgress called with the fraction of guests read so far, from 0 to 1
 */
export async function surveyCluster(client: Proxmox, onProgress: (share: number) => void): Promise<ClusterSurvey> {
  const signal = AbortSignal.timeout(timeoutMs)
  // Calls that pass through `gate` are cut short once the timeout has expired.
  const gate = untilAborted(signal)
  const [status, listed] = await Promise.all([client.clusterStatus(), readResources(client)])
  const { resources, reading: storageSection } = await askStorages(gateCalls(client, gate), listed)
  const node = status.members.find(({ local }) => local)?.name ?? client.cluster
  const cluster = status.cluster?.name ?? node
  // Make later requests for the resource list use the storage states that we have just verified.
  const corrected: Proxmox = {
    ...client,
    resources: async (options) => ({ ...(await client.resources(options)), storages: resources.storages }),
  }
  const proxmox = withSharedConfigs(corrected, (readCount) => onProgress(readCount / resources.guests.length))

  // Run the health checks without any limit on the number of guests, and add the storage section to their report.
  const subject = { proxmox, services: { volumes: () => proxmox }, cluster, resources }
  const budget = { maxGuests: Infinity, agents: { maxCount: Infinity, signal }, gate, signal }
  const report = await readReport(subject, budget, Date.now())
  const ofChecks = { ...report.ofChecks, 'storage activity': storageSection }
  const health = await summarize(nothingStored, cluster, { ...report, ofChecks })

  const partner = status.members.length === 2 ? status.members.find(({ local }) => !local)?.name : undefined
  // In a two-node cluster, allow for a QDevice that only the other node can see.
  const predictor = partner === undefined ? proxmox : withPossibleQdevice(proxmox, status)
  const losses = await observe(readLosses(gateCalls(predictor, gate), listRemainingNodes(resources.nodes), signal))
  return { node, partner, status, resources, health, losses }
}

/** Returns a client that fetches each guest's configuration only once, and calls `onRead` after each fetch. */
function withSharedConfigs(proxmox: Proxmox, onRead: (readCount: number) => void): Proxmox {
  const configByVmid = new Map<number, Promise<GuestConfig>>()
  let readCount = 0
  return {
    ...proxmox,
    guestConfig(guest, options) {
      if (!configByVmid.has(guest.vmid)) {
        const request = proxmox.guestConfig(guest, options).finally(() => onRead(++readCount))
        configByVmid.set(guest.vmid, request)
      }
      return configByVmid.get(guest.vmid)!
    },
  }
}

/** Predicts what would happen to the cluster and its guests if each of `nodes` lost power. */
async function readLosses(proxmox: Proxmox, nodes: string[], signal: AbortSignal): Promise<PredictedLoss[]> {
  const { stops, snapshot } = await readEachNodeStop(
    proxmox,
    { nodes, kind: 'power' },
    (guest) => !guest.template && nodes.includes(guest.node),
    signal,
  )
  const facts: PredictedLoss['facts'] = {
    placement: snapshot,
    // `own` is where Quorum and its Redis run in the cluster. `quorum check` has no installation, so they run nowhere.
    own: { kind: 'not-found', redisNodes: [] },
  }
  return stops.map((stop) => ({ stop, facts }))
}
