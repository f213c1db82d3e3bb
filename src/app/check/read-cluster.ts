/**
 * Reads what `quorum check` reports, with the code of the chat commands `health` and `impact`.
 *
 * Those commands read some hundred guests of a large cluster, and later rounds read the others. Here no round follows, so
 * every guest is read, and its configuration only once for both.
 */
import { disarmedState } from '../../cluster/guests/ha-state.ts'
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
  /** The node that answered. */
  node: string
  /** The other node of a pair. Only it knows whether it has the vote of a QDevice. */
  partner: string | undefined
  status: ClusterStatus
  resources: Resources
  health: Summary
  losses: Observed<PredictedLoss[]>
}

/** After this time the rest counts as not checked, so that a node that hangs cannot keep the check from ending. */
const timeoutMs = 10 * 60_000

/** Without an installation nothing is snoozed, and Quorum has no tokens of its own. */
const nothingStored: Parameters<typeof summarize>[0] = {
  now: Date.now,
  snoozes: async () => ({}),
  tokens: async () => ({ faults: [], changeCount: 0 }),
}

/** @param onProgress gets the share of the guests that have been read, from 0 to 1 */
export async function surveyCluster(client: Proxmox, onProgress: (share: number) => void): Promise<ClusterSurvey> {
  const signal = AbortSignal.timeout(timeoutMs)
  const gate = untilAborted(signal)
  const [status, listed] = await Promise.all([client.clusterStatus(), readResources(client)])
  const { resources, reading: ofStorages } = await askStorages(gateCalls(client, gate), listed)
  const node = status.members.find(({ local }) => local)?.name ?? client.cluster
  const cluster = status.cluster?.name ?? node
  const corrected: Proxmox = {
    ...client,
    resources: async (options) => ({ ...(await client.resources(options)), storages: resources.storages }),
  }
  const proxmox = withSharedConfigs(corrected, (readCount) => onProgress(readCount / resources.guests.length))

  const subject = { proxmox, services: { volumes: () => proxmox }, cluster, resources }
  const budget = { maxGuests: Infinity, agents: { maxCount: Infinity, signal }, gate, signal }
  const report = await readReport(subject, budget, Date.now())
  const ofChecks = { ...report.ofChecks, 'storage activity': ofStorages }
  const health = await summarize(nothingStored, cluster, { ...report, ofChecks })

  const partner = status.members.length === 2 ? status.members.find(({ local }) => !local)?.name : undefined
  const predictor = partner === undefined ? proxmox : withPossibleQdevice(proxmox, status)
  const losses = await observe(readLosses(gateCalls(predictor, gate), listRemainingNodes(resources.nodes), signal))
  return { node, partner, status, resources, health, losses }
}

function withSharedConfigs(proxmox: Proxmox, onRead: (readCount: number) => void): Proxmox {
  const configByVmid = new Map<number, Promise<GuestConfig>>()
  let readCount = 0
  return {
    ...proxmox,
    guestConfig(guest, options) {
      if (!configByVmid.has(guest.vmid)) {
        const reading = proxmox.guestConfig(guest, options).finally(() => onRead(++readCount))
        configByVmid.set(guest.vmid, reading)
      }
      return configByVmid.get(guest.vmid)!
    },
  }
}

async function readLosses(proxmox: Proxmox, nodes: string[], signal: AbortSignal): Promise<PredictedLoss[]> {
  const { stops, snapshot } = await readEachNodeStop(
    proxmox,
    { nodes, kind: 'power' },
    (guest) => !guest.template && nodes.includes(guest.node),
    signal,
  )
  const facts: PredictedLoss['facts'] = {
    placement: snapshot,
    own: { kind: 'not-found', redisNodes: [] },
    isHaDisarmed: disarmedState(snapshot.ha) !== undefined,
  }
  return stops.map((stop) => ({ stop, facts }))
}
