/**
 * The worker for `cluster join`. It joins one host to the cluster, or repairs a member whose join failed halfway.
 *
 * 1. Read the cluster. If the host isn't a member yet, check it and start the Proxmox join task on it.
 * 2. Wait until another member sees the host's vote. We can't rely on the task's result, because the host restarts its
 *    services during the join.
 * 3. Wait until the other nodes can use the host's API. If its certificate is missing, restart pveproxy to create one.
 *
 * After a crash, the stored result of the `cluster` step still says that the host has to join, so `startJoin` is called
 * again. It doesn't resend the request if the cluster now lists the host or if it finds the join task. An interrupted
 * wait starts over.
 */

import { z } from 'zod'
import { isMember, readMembership, readTargetCluster } from '../../src/cluster/nodes/membership/join-facts.ts'
import { warnOfLackingStorages } from '../../src/cluster/nodes/membership/join-storages.ts'
import { createCertificate, waitForVote, waitUntilComplete } from '../../src/cluster/nodes/membership/joined-node.ts'
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import { type JoinContext, startJoin } from '../../src/cluster/nodes/membership/start-join.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { UserError } from '../../src/core/errors.ts'
import { bestEffort, known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './cluster-join.text.ts'

export default defineWorker({
  payload: z.object({
    host: z.string(),
    // `link0`, `link1` and so on: the host's address on each of corosync's networks.
    ...forEachLink(() => z.string().optional()),
    /** Whether the user has agreed to lose the users, tokens and storages that exist only on this host. */
    lose: z.boolean(),
    /**
     * Suppresses the warning about a two-node cluster. A blueprint (a file that describes a whole cluster) sets this if
     * another host will join right afterwards.
     */
    more: z.boolean().optional(),
  }),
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
    const { payload, proxmox, root, job, step, addCardFields, translate } = context
    const { host } = payload

    const { name: cluster, member, look: clusterToJoin } = await step.run('cluster', () => readCluster(context))
    const wasMember = clusterToJoin === undefined
    const names = { host, cluster, member, job: job.id }
    const {
      task,
      lostStorages = [],
      warnings: hostWarnings = [],
    } = wasMember ? {} : await startJoin(context, clusterToJoin, names)

    try {
      // If the vote never arrives, `waitForVote` throws and the job fails. An unresponsive API doesn't throw:
      // `waitUntilComplete` returns `answers: false`, and we try to repair the node.
      const membership = await step.run('vote', () => waitForVote(context, names, task))

      const afterJoin = await step.run('complete', () => waitUntilComplete(context, 'clusterjoin', { wasMember }))
      const { failure } = afterJoin
      const needsRepair = !afterJoin.answers
      const node = needsRepair ? await createCertificate(context, names, { task, failure }) : afterJoin
      // Also fail if the API is about to restart. It still responds now, but the user's next command would fail.
      if (!node.answers || node.isRestarting) throw new UserError('join-no-api', names, { raw: node.failure })

      // Refresh the Proxmox client's node list, so that it can fail over to the new node immediately.
      await bestEffort(proxmox.learnNodes(), 'it is repeated every minute')
      const fingerprint = { name: translate('fingerprint', { node: host }), value: node.fingerprint ?? '' }
      await addCardFields([fingerprint])

      // The join has succeeded. Collect anything else that the user should know about.
      const warnings = wasMember
        ? []
        : await warnOfLackingStorages(proxmox, { host, members: clusterToJoin.members, lostStorages }, job.language)
      warnings.push(...hostWarnings)
      if (membership.nodes === 2 && !payload.more) warnings.push(translate('two'))
      if (needsRepair) warnings.push(translate('wasRepaired', { host }))
      if (!needsRepair && failure) warnings.push(translate('taskFailed', { host, failure }))
      if (!needsRepair && wasMember) warnings.push(translate('wasThere'))
      // `shown` is false until the host presents the certificate that the cluster has on record for it.
      if (!node.shown) warnings.push(translate('unproven', { host }))
      // The join replaced the host's certificate, so a fingerprint that is pinned in quorum.yaml is now out of date.
      if (root.isPinned({ host, cluster: job.cluster })) warnings.push(translate('pin', { host, by: membership.by }))

      const values = { host, cluster: membership.cluster, by: membership.by }
      return { verified: known({ membership, node }), values, warnings, summary: { fields: [asDetail(fingerprint)] } }
    } finally {
      // Close the root connection to the host, which `startJoin` left open for reading the task and for the repair.
      await task?.client.close()
    }
  },
  /** Reports what a failed join has left behind in the cluster, for display on the job's card. */
  async leftovers({ payload: { host }, proxmox, translate }) {
    const membership = await readMembership(proxmox, host)
    // No other member responded, so we can't tell. The card will keep listing the join request as sent.
    if (!membership) return []
    // Corosync doesn't list the host, so nothing was left behind. `undone` removes the join request from the card.
    if (!membership.listed) return [{ undone: 'join' }]

    const state = translate(membership.online ? 'on' : 'off')
    return [translate('listed', { host, cluster: membership.cluster, state })]
  },
})

/**
 * Returns the name of the cluster and of one existing member. `look` describes the cluster before the join, and is
 * omitted if the host is already a member. Don't rename these keys, because running jobs have stored them.
 */
async function readCluster({ payload: { host }, proxmox }: JoinContext) {
  const membership = await readMembership(proxmox, host)
  if (isMember(membership)) return { name: membership.cluster, member: membership.by }

  const facts = await readTargetCluster(proxmox, { avoid: [host] })
  return { name: facts.name, member: facts.member, look: facts }
}
