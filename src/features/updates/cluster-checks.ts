/**
 * Checks that the cluster can do without a node before `node update` drains or reboots it.
 *
 * No node may have gone offline since the update was planned, and the remaining nodes must keep quorum. No HA guest may
 * be in an unsettled state, and Ceph must keep enough copies of its data. After a node has been updated, `waitToPass`
 * repeats the same checks, so that we don't touch the next node until the cluster has recovered.
 */
import { readCephLoss, requireSafeLoss } from '../../cluster/ceph/loss.ts'
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { findObjections, findQuorumObjections, isUnsettled } from '../../cluster/ha/node-stop.ts'
import { predictQuorum } from '../../cluster/ha/prediction/quorum-outcome.ts'
import { isQdeviceFaulty, listNodesWithView, type Voters } from '../../cluster/hosts/quorum.ts'
import { readVoters } from '../../cluster/hosts/voters.ts'
import { findStorageFaults, getStorageKey } from '../../cluster/storage/lost-storages.ts'
import { isFamiliarHaState, isLrmReporting } from '../../core/evidence/ha-protection.ts'
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import type { Language } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { HaEntry, ManagerStatus, Proxmox } from '../../proxmox/port.ts'
import { updateError } from './texts.ts'
import type { UpdateContext } from './update-job.ts'

/**
 * Throws a `UserError` unless quorum, HA and Ceph can each tolerate losing any one of `nodes`.
 * @param absentNodes the nodes that were already offline when the update was planned
 */
export async function requireHealthy(
  proxmox: Proxmox,
  nodes: readonly string[],
  language: Language,
  absentNodes: readonly string[] = [],
): Promise<Voters> {
  // Quorum: check the votes of the nodes and the QDevice.
  const voters = await readVoters(proxmox, {})
  requireSpareVotes(voters, nodes, absentNodes)

  const [manager, entries] = await Promise.all([proxmox.managerStatus(), proxmox.haStatus()])
  const services = Object.entries(manager.services).map(([sid, { state }]) => ({ sid, state }))
  // HA: refuse if a guest is in a state that we don't know, since we can't tell whether it is safe.
  const unfamiliar = services.find(({ state = '' }) => !isFamiliarHaState(state))
  if (unfamiliar) throw updateError('update-ha-guest', { guest: vmidOfSid(unfamiliar.sid), state: unfamiliar.state })

  // Check for HA guests on offline nodes. HA keeps reporting a failed node's guests as started for a minute, and then
  // recovers them on the other nodes.
  const offlineNodes = listAbsentNodes(voters.members)
  const failedNode = offlineNodes.find((name) =>
    Object.values(manager.services).some(({ node, state }) => node === name && state === 'started'),
  )
  if (failedNode) throw updateError('update-node-offline', { node: failedNode })

  // For each node, check that HA has settled and that Ceph can do without the node's disks and daemons.
  await requestEach(nodes, async (node) => {
    const cephLoss = await readCephLoss(proxmox, { node })
    // Pass no failover predictions, because the drain itself detects guests that can't move anywhere.
    const objections = findObjections(node, { voters, cephLoss, services, predictions: [] })
    if (objections.includes('ha-unsettled')) {
      const { sid, state } = services.filter(isUnsettled).sort((a, b) => vmidOfSid(a.sid) - vmidOfSid(b.sid))[0]!
      throw updateError('update-ha-guest', { guest: vmidOfSid(sid), state })
    }
    if (objections.includes('ceph-unsafe')) requireSafeLoss(cephLoss, language)
    if (objections.includes('ceph-degraded')) throw updateError('update-ceph-degraded')
  })

  // If there are HA guests, HA must regard every online node as available.
  const unknownToHa = voters.members.filter(isUp).find(({ name }) => !isKnownToHa(name, manager, entries))
  if (unknownToHa && services.length > 0) throw updateError('update-ha-service', { node: unknownToHa.name })
  return voters
}

/**
 * Throws a `UserError` unless every node except `absentNodes` is online and the cluster keeps quorum without any one of
 * `nodes`.
 */
export function requireSpareVotes(voters: Voters, nodes: readonly string[], absentNodes: readonly string[] = []): void {
  if (!voters.quorate) throw updateError('update-no-quorum')

  // An essential node is one whose loss would, or might, cost quorum. A node that was already offline (`absentNodes`)
  // may stay so, unless it is to be updated or there is an essential node.
  const essentialNodes = nodes.filter((node) => findQuorumObjections(node, voters).length > 0)
  const isNeeded = (name: string): boolean =>
    essentialNodes.length > 0 || nodes.includes(name) || !absentNodes.includes(name)
  const offline = voters.members.find((member) => !isUp(member) && isNeeded(member.name))
  if (offline) throw updateError('update-node-offline', { node: offline.name })
  if (voters.unread) throw updateError('update-votes-unread', {}, { raw: voters.unread.detail })

  // If quorum is at risk, only continue if a healthy QDevice can be assumed to provide the missing vote.
  const { qdevice } = voters
  for (const node of essentialNodes) {
    const mayAssume = predictQuorum(node, voters) === 'assumed' && qdevice && !isQdeviceFaulty(qdevice)
    if (!mayAssume) throw updateError('update-loses-quorum', { node })

    // Fail if a node's QDevice status couldn't be read this time. Nodes that we can never query (`out-of-reach`) only
    // get a warning in the plan, because failing would block all updates of that cluster.
    if (listNodesWithView(qdevice, 'unread').length > 0) throw updateError('update-votes-unread')
  }
}

/**
 * Returns whether HA considers the node available. After a reboot, the node's HA service (LRM) and then the HA manager
 * each need one round before the node can get its guests back.
 */
function isKnownToHa(node: string, { nodes, lrms }: ManagerStatus, entries: readonly HaEntry[]): boolean {
  const state = nodes[node]
  const lrm = lrms[node]
  if (state === undefined || !lrm || !isLrmReporting(node, entries)) return false
  return state === 'online' || (state === 'maintenance' && lrm.mode === 'maintenance')
}

/** Lists the node's active storages. We ask the node, since the cluster-wide list is stale after a short reboot. */
export async function readActiveStorages(proxmox: Proxmox, node: string): Promise<string[]> {
  const storages = await proxmox.storageActivity(node)
  return storages.filter(({ active }) => active).map(({ storage }) => storage)
}

/** Throws a `UserError` unless all of `storages`, which the node had before the update, are active again. */
export async function requireStorages(proxmox: Proxmox, node: string, storages: readonly string[]): Promise<void> {
  const active = await readActiveStorages(proxmox, node)
  // Also check the cluster-wide list, which lags by a few seconds, because we plan the guests' return from it.
  const faults = findStorageFaults(await proxmox.resources())
  const storage = storages.find((name) => !active.includes(name) || faults.has(getStorageKey({ node, storage: name })))
  if (storage) throw updateError('update-storage-missing', { node, storage })
}

/** Retries `check` until it stops throwing. After the timeout it runs once more, and any error is thrown. */
export async function waitToPass(
  { pollUntil }: UpdateContext,
  timeoutMs: number,
  check: () => Promise<void>,
): Promise<void> {
  const passes = (): Promise<true | undefined> =>
    bestEffort(
      check().then(() => true as const),
      'a failure is no pass, and the last check throws it',
    )
  if (!(await pollUntil(passes, { intervalMs: 3000, timeoutMs }))) await check()
}
