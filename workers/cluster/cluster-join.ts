/**
 * The worker for `cluster join`. It joins one host to the cluster, or repairs a member whose join failed halfway.
 *
 * 1. Read the cluster. If the host isn't a member yet, check it and start the Proxmox join task on it.
 * 2. Wait until another member sees the host's vote. We can't rely on the task's result, because the host restarts its
 *    services during the join.
 * 3. Wait until the other nodes can use the host's API. If its certificate is missing, restart pveproxy to create one.
 *
 * After a crash, the stored result of the `cluster` step still says that the host has to join. The request isn't sent
 * again if the cluster now lists the host or if we find the join task. An interrupted wait starts over.
 */

import { z } from 'zod'
import {
  isMember,
  type NodeMembership,
  readMembership,
  readTargetCluster,
} from '../../src/cluster/nodes/membership/join-facts.ts'
import type { TargetCluster } from '../../src/cluster/nodes/membership/join-rules.ts'
import { warnOfLackingStorages } from '../../src/cluster/nodes/membership/join-storages.ts'
import { type ApiState, JoinedNode } from '../../src/cluster/nodes/membership/joined-node.ts'
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import { JoinStarter, type StartedJoin } from '../../src/cluster/nodes/membership/start-join.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { UserError } from '../../src/core/errors.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { defineWorker, type Leftover, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './cluster-join.text.ts'

const JoinPayload = z.object({
  host: z.string(),
  // `link0`, `link1` and so on: the host's address on each of corosync's networks.
  ...forEachLink(() => z.string().optional()),
  /** Whether the user has agreed to lose the users, tokens and storages that exist only on this host. */
  lose: z.boolean(),
  /** Set if another host will join right afterwards, which suppresses the warning about a two-node cluster. */
  more: z.boolean().optional(),
})

type Context = RunContext<z.output<typeof JoinPayload>, typeof text.en>

export default defineWorker({
  payload: JoinPayload,
  // The job may prompt the user for a password.
  needsPerson: true,
  // Proxmox only accepts a join from root@pam, never from an API token. `context.root` throws unless the worker
  // declares a `rootOnly` permission.
  permissions: [{ rootOnly: 'POST /cluster/config/join' }, { path: '/', privileges: ['Sys.Audit'] }],
  // The number of votes is about to change, so make other joins and drills wait for this job.
  locks: () => ['cluster'],
  // Cancelling a join halfway leaves a member without a vote, which can make the cluster lose quorum.
  onCancel: 'finish-task',
  text,
  steps: ['cluster', 'host', 'password', 'join', 'vote', 'complete', 'repair', 'repaired'],
  async run(context) {
    const { payload, proxmox, job, step } = context

    const cluster = await step.run('cluster', () => readCluster(context))
    const names = { host: payload.host, cluster: cluster.name, member: cluster.member, job: job.id }

    // Keep the starter's root login open until the job ends. We need it to read the join task and for the repair.
    await using starter = new JoinStarter(context, names)
    const join = cluster.beforeJoin ? await starter.start(cluster.beforeJoin) : undefined

    const node = new JoinedNode(context, names, join?.task)
    const membership = await step.run('vote', () => node.waitForVote())

    // An unresponsive API is a result here and not a failed read, so the job goes on to repair it.
    const firstApi = await step.verify('complete', () => (join ? node.waitForApiAfterJoin() : node.waitForMemberApi()))
    const wasRepaired = !firstApi.answers
    const api = wasRepaired ? await node.createCertificate(firstApi.failure) : firstApi
    // Also fail if the API is about to restart. It still responds now, but the user's next command would fail.
    if (!api.answers || api.isRestarting) throw new UserError('join-no-api', names, { raw: api.failure })

    // Refresh the Proxmox client's node list, so that it can fail over to the new node immediately.
    await bestEffort(proxmox.learnNodes(), 'it is repeated every minute')
    return step.finish(api, await reportResult(context, { join, membership, api, wasRepaired }))
  },
  leftovers: (context) => listJoinLeftovers(context, context.payload.host),
})

interface ClusterState {
  name: string
  /** One of the existing members. */
  member: string
  /** The facts against which the host is checked. Omitted if the host is already a member. */
  beforeJoin?: TargetCluster
}

async function readCluster({ payload: { host }, proxmox }: Context): Promise<ClusterState> {
  const membership = await readMembership(proxmox, host)
  if (isMember(membership)) return { name: membership.cluster, member: membership.by }

  const beforeJoin = await readTargetCluster(proxmox, { avoid: [host] })
  return { name: beforeJoin.name, member: beforeJoin.member, beforeJoin }
}

interface JoinResult {
  /** Undefined if the host was already a member. */
  join: StartedJoin | undefined
  membership: NodeMembership
  api: ApiState
  wasRepaired: boolean
}

/** Adds the node's new fingerprint to the card, and returns the outcome of a job that has succeeded. */
async function reportResult(context: Context, result: JoinResult): Promise<OutcomeWith<'host' | 'cluster' | 'by'>> {
  const { host } = context.payload
  const { membership, api } = result

  const fingerprint = { name: context.translate('fingerprint', { node: host }), value: api.fingerprint ?? '' }
  await context.addCardFields([fingerprint])
  // Users only need the fingerprint if a warning asks them to pin or to compare it.
  const needsFingerprint = !api.shown || context.root.isPinned({ host, cluster: context.job.cluster })

  return {
    values: { host, cluster: membership.cluster, by: membership.by },
    warnings: await listWarnings(context, result),
    summary: { fields: needsFingerprint ? [asDetail(fingerprint)] : [] },
  }
}

async function listWarnings(context: Context, { join, membership, api, wasRepaired }: JoinResult): Promise<string[]> {
  const { payload, proxmox, root, job, translate } = context
  const { host } = payload
  const warnings: string[] = []

  if (join) {
    const storages = { host, members: join.earlierMembers, lostStorages: join.lostStorages }
    warnings.push(...(await warnOfLackingStorages(proxmox, storages, job.language)))
    warnings.push(...join.warnings)
  }
  if (membership.nodes === 2 && !payload.more) warnings.push(translate('two'))

  if (wasRepaired) {
    warnings.push(translate('wasRepaired', { host }))
  } else {
    if (api.failure) warnings.push(translate('taskFailed', { host, failure: api.failure }))
    if (!join) warnings.push(translate('wasThere'))
  }

  // `shown` is false until the host presents the certificate that the cluster has on record for it.
  if (!api.shown) warnings.push(translate('unproven', { host }))
  // The join replaced the host's certificate, so a fingerprint that is pinned in quorum.yaml is now out of date.
  if (root.isPinned({ host, cluster: job.cluster })) warnings.push(translate('pin', { host, by: membership.by }))
  return warnings
}

/** Reports what a failed join has left behind in the cluster, for display on the job's card. */
export async function listJoinLeftovers(
  { proxmox, translate }: Pick<Context, 'proxmox' | 'translate'>,
  host: string,
): Promise<Leftover[]> {
  const membership = await readMembership(proxmox, host)
  // No other member responded, so we can't tell. The card will keep listing the join request as sent.
  if (!membership) return []
  // Corosync doesn't list the host, so nothing was left behind. `undone` removes the join request from the card.
  if (!membership.listed) return [{ undone: 'join' }]

  const state = translate(membership.online ? 'on' : 'off')
  return [translate('listed', { host, cluster: membership.cluster, state })]
}
