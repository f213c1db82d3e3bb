/**
 * Checks that a cluster can do without a node, before `node update` drains or reboots it.
 *
 * No node may have failed since the plan, and the others must keep quorum (the majority of the votes). HA must have no
 * unsettled guest, and Ceph must keep enough copies. The same checks run after the node's update, in `waitToPass`, so
 * that the next node is not touched until the cluster has recovered.
 */
import { readCephLoss, requireSafeLoss } from '../../cluster/ceph/loss.ts'
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { findObjections, findQuorumObjections, isUnsettled } from '../../cluster/ha/node-stop.ts'
import { predictQuorum } from '../../cluster/ha/prediction/quorum-outcome.ts'
import { isQdeviceFaulty, listNodesWithView, type Voters } from '../../cluster/hosts/quorum.ts'
import { readVoters } from '../../cluster/hosts/voters.ts'
import { findStorageFaults, getStorageKey } from '../../cluster/storage/lost-storages.ts'
import { isFamiliarHaState, silentAfterSeconds } from '../../core/evidence/ha-protection.ts'
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import type { Language } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { ManagerStatus, Proxmox } from '../../proxmox/port.ts'
import { updateError } from './texts.ts'
import type { UpdateContext } from './update-job.ts'

/** @throws UserError unless quorum, HA and Ceph can do without each one of `nodes` */
export async function requireHealthy(
  proxmox: Proxmox,
  nodes: readonly string[],
  language: Language,
  absentNodes: readonly string[] = [],
): Promise<Voters> {
  const voters = await readVoters(proxmox, {})
  requireSpareVotes(voters, nodes, absentNodes)

  const manager = await proxmox.managerStatus()
  const services = Object.entries(manager.services).map(([sid, { state }]) => ({ sid, state }))
  const unfamiliar = services.find(({ state = '' }) => !isFamiliarHaState(state))
  if (unfamiliar) throw updateError('update-ha-guest', { guest: vmidOfSid(unfamiliar.sid), state: unfamiliar.state })

  // HA calls the guests of a failed node started for a minute, and then recovers them onto the others.
  const offlineNodes = listAbsentNodes(voters.members)
  const failedNode = offlineNodes.find((name) =>
    Object.values(manager.services).some(({ node, state }) => node === name && state === 'started'),
  )
  if (failedNode) throw updateError('update-node-offline', { node: failedNode })

  await requestEach(nodes, async (node) => {
    const cephLoss = await readCephLoss(proxmox, { node })
    // The drain finds the guests that no node may receive.
    const objections = findObjections(node, { voters, cephLoss, services, predictions: [] })
    if (objections.includes('ha-unsettled')) {
      const { sid, state } = services.filter(isUnsettled).sort((a, b) => vmidOfSid(a.sid) - vmidOfSid(b.sid))[0]!
      throw updateError('update-ha-guest', { guest: vmidOfSid(sid), state })
    }
    if (objections.includes('ceph-unsafe')) requireSafeLoss(cephLoss, language)
    if (objections.includes('ceph-degraded')) throw updateError('update-ceph-degraded')
  })

  const unknownToHa = voters.members.filter(isUp).find(({ name }) => !isKnownToHa(name, manager))
  if (unknownToHa && services.length > 0) throw updateError('update-ha-service', { node: unknownToHa.name })
  return voters
}

/** @throws UserError unless all but `absentNodes` are online, and the cluster keeps quorum without each one of `nodes` */
export function requireSpareVotes(voters: Voters, nodes: readonly string[], absentNodes: readonly string[] = []): void {
  if (!voters.quorate) throw updateError('update-no-quorum')

  const essentialNodes = nodes.filter((node) => findQuorumObjections(node, voters).length > 0)
  const isNeeded = (name: string): boolean =>
    essentialNodes.length > 0 || nodes.includes(name) || !absentNodes.includes(name)
  const offline = voters.members.find((member) => !isUp(member) && isNeeded(member.name))
  if (offline) throw updateError('update-node-offline', { node: offline.name })
  if (voters.unread) throw updateError('update-votes-unread', {}, { raw: voters.unread.detail })

  const { qdevice } = voters
  for (const node of essentialNodes) {
    const mayAssume = predictQuorum(node, voters) === 'assumed' && qdevice && !isQdeviceFaulty(qdevice)
    if (!mayAssume) throw updateError('update-loses-quorum', { node })

    // A node that is out of reach stays so. The plan warns of it, since a refusal would end all updates of that cluster.
    if (listNodesWithView(qdevice, 'unread').length > 0) throw updateError('update-votes-unread')
  }
}

/** After a reboot, the HA service of a node and then the manager need a round each until the node can get its guests back. */
function isKnownToHa(node: string, { nodes, lrms, timestamp = 0 }: ManagerStatus): boolean {
  const state = nodes[node]
  const lrm = lrms[node]
  if (state === undefined || lrm?.timestamp === undefined) return false
  if (timestamp - lrm.timestamp > silentAfterSeconds) return false
  return state === 'online' || (state === 'maintenance' && lrm.mode === 'maintenance')
}

/** The node is asked, because the cluster's list still has its storages from before a short reboot. */
export async function readActiveStorages(proxmox: Proxmox, node: string): Promise<string[]> {
  const storages = await proxmox.storageActivity(node)
  return storages.filter(({ active }) => active).map(({ storage }) => storage)
}

/** @throws UserError unless the node has the storages that it had before the update */
export async function requireStorages(proxmox: Proxmox, node: string, storages: readonly string[]): Promise<void> {
  const active = await readActiveStorages(proxmox, node)
  // The return of the guests is planned from the list, which follows some seconds later.
  const faults = findStorageFaults(await proxmox.resources())
  const storage = storages.find((name) => !active.includes(name) || faults.has(getStorageKey({ node, storage: name })))
  if (storage) throw updateError('update-storage-missing', { node, storage })
}

/** Repeats a check until it passes. @throws its last error when the time is over */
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
