/** What must be true of a cluster before one of its nodes goes down for an update. */
import { readCephLoss, requireSafeLoss } from '../ceph/loss.ts'
import { Refused } from '../core/errors.ts'
import type { Language } from '../core/language.ts'
import { requestEach } from '../core/parallel.ts'
import { numberOf } from '../guests/ha-state.ts'
import { quorumWithout, type Voters } from '../ha/quorum.ts'
import { readVoters } from '../ha/voters.ts'
import type { Proxmox } from '../proxmox/port.ts'
import type { UpdateContext } from './update-job.ts'

/** @throws Refused unless quorum, HA and Ceph can do without each one of `nodes` */
export async function requireHealthy(proxmox: Proxmox, nodes: readonly string[], language: Language): Promise<void> {
  const voters = await readVoters(proxmox, {})
  requireSpareVotes(voters, nodes)
  await requireHaHealthy(proxmox)
  // A single node has no redundancy to keep.
  if (voters.members.length > 1) await requestEach(nodes, (node) => requireCephRedundancy(proxmox, node, language))
}

/** @throws Refused unless all nodes are online, and the cluster keeps quorum without each one of `nodes` */
export function requireSpareVotes(voters: Voters, nodes: readonly string[]): void {
  if (!voters.quorate) throw new Refused('update-no-quorum')
  const offline = voters.members.find(({ online }) => !online)
  if (offline) throw new Refused('update-node-offline', { node: offline.name })
  const essential = nodes.find((node) => !quorumWithout(node, voters).quorate)
  if (essential && voters.members.length > 1) throw new Refused('update-loses-quorum', { node: essential })
}

async function requireCephRedundancy(proxmox: Proxmox, node: string, language: Language): Promise<void> {
  const loss = await readCephLoss(proxmox, { node })
  requireSafeLoss(loss, language)
  if (loss.isDegraded) throw new Refused('update-ceph-degraded')
}

/** @throws Refused while HA recovers a guest or has given up on one, or if its service on a node does not report */
async function requireHaHealthy(proxmox: Proxmox): Promise<void> {
  const entries = await proxmox.haStatus()
  const services = entries.filter(({ type }) => type === 'service')
  const troubled = services.find(({ state = '' }) => ['error', 'fence', 'recovery'].includes(state))
  if (troubled?.sid) throw new Refused('update-ha-guest', { guest: numberOf(troubled.sid), state: troubled.state })
  const stale = entries.find(({ type, status }) => type === 'lrm' && status.includes('old timestamp'))
  if (stale && services.length > 0) throw new Refused('update-ha-service', { node: stale.node })
}

export async function readActiveStorages(proxmox: Proxmox, node: string): Promise<string[]> {
  const { storages } = await proxmox.resources()
  return storages.filter((one) => one.node === node && one.status === 'available').map(({ storage }) => storage)
}

/** @throws Refused unless the node has the storages that it had before the update */
export async function requireStorages(proxmox: Proxmox, node: string, storages: readonly string[]): Promise<void> {
  const active = await readActiveStorages(proxmox, node)
  const storage = storages.find((name) => !active.includes(name))
  if (storage) throw new Refused('update-storage-missing', { node, storage })
}

/** Repeats a check until it passes. @throws its last error when the time is over */
export async function waitToPass(
  { until }: UpdateContext,
  withinMs: number,
  check: () => Promise<void>,
): Promise<void> {
  const passes = (): Promise<true | undefined> =>
    check().then(
      () => true,
      () => undefined,
    )
  if (!(await until(passes, { everyMs: 3000, withinMs }))) await check()
}
