/**
 * The `cluster remove` command, which permanently removes a node from the cluster. Two other members must report the
 * node as offline, and no guest, rule or service may depend on it.
 *
 * A removed node still has the cluster's configuration and keys, and would disrupt the cluster if it started again. The
 * user therefore has to confirm with `unplugged:yes` that it can't. workers/cluster/cluster-remove.ts repeats the
 * checks, removes the node, and verifies the result on another member.
 *
 * Only root may remove a node. If no worker process has the password, the job asks the requester for it.
 */

import { z } from 'zod'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { failbackLine } from '../../src/cluster/nodes/maintenance/failback.ts'
import { checkRemoval } from '../../src/cluster/nodes/membership/leave-rules.ts'
import { requireRootAccess } from '../../src/cluster/nodes/root-access.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { members } from '../../src/core/work/subjects.ts'
import clusterRemove from '../../workers/cluster/cluster-remove.ts'
import { examples, phrases, text } from './remove.text.ts'

const joinIds = (items: readonly { id: string }[]): string => items.map(({ id }) => id).join(', ')

export default defineCommand({
  role: 'admin',
  risk: 'destroys',
  subjects: { changes: [members, 'member:{node}', 'node:{node}', 'guests-on:{node}'], uses: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [clusterRemove],
  args: z.object({ node: arg.node(), unplugged: arg.boolean(), replication: arg.choice(['delete']).optional() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, translate, services, signal, userError }) {
    const { unplugged, replication } = args
    const { members } = await proxmox.clusterStatus({ signal, avoid: [args.node] })
    const node = spellNodeName(members, args.node)
    if (!unplugged) throw userError('not-unplugged', { node, ...wordForNodes(members) })

    // This throws if the node can't be removed safely. `witnesses` are the members that see it as offline.
    const removal = await checkRemoval(proxmox, node, { signal, replication })
    const { cluster, witnesses, votes, storages, replicationJobs, failbacks } = removal
    // The job logs in to the first witness as root, so its entry in quorum.yaml must clearly belong to this cluster.
    services.refuseAmbiguousHost?.(witnesses[0], 'member')
    const schedules = (await services.drills.schedules(proxmox.cluster)).filter(({ order }) => order.node === node)

    // Refuse now if the login is bound to fail, so that nobody approves in vain.
    const secondFactorRequest = proxmox.hasSecondFactor('root@pam', { signal })
    if (await bestEffort(secondFactorRequest, 'with one, the login fails instead')) {
      throw new UserError('second-factor-in-job', { place: witnesses[0], shellLines: `\`pvecm delnode ${node}\`` })
    }
    const hasRootWorker = await services.hasRootWorker(proxmox.cluster)
    if (hasRootWorker) await requireRootAccess(services, proxmox.cluster, [witnesses[0]], signal)

    const payload: z.input<typeof clusterRemove.payload> = { node, replication }
    if (!hasRootWorker) payload.asksForPassword = true

    const warnings = [translate('forGood', { node })]
    if (replicationJobs.length > 0) warnings.push(translate('replication', { jobs: replicationJobs.join(', ') }))
    // If the node was drained, removing it re-enables HA failback, except where another drained node needs it off.
    const reenabledFailbacks = failbacks.filter(({ keptFor }) => keptFor === undefined)
    if (reenabledFailbacks.length > 0) warnings.push(translate('drain', { node, ids: joinIds(reenabledFailbacks) }))
    if (schedules.length > 0) warnings.push(translate('schedules', { ids: joinIds(schedules) }))
    if (votes === 2) warnings.push(translate('two'))
    if (storages.length > 0) warnings.push(translate('storages', { node, storages: storages.join(', ') }))

    return planJob(clusterRemove.job(payload), {
      title: translate('title', { node, cluster }),
      node: witnesses[0],
      fields: [
        { name: translate('seen'), value: witnesses.join(', ') },
        { name: translate('votes'), value: String(votes) },
        { name: translate('password'), value: translate(hasRootWorker ? 'storedPassword' : 'enteredPassword') },
      ],
      warnings,
      explain: {
        shell: [
          ...replicationJobs.map((id) => `pvesr delete ${id} --force`),
          ...reenabledFailbacks.map((place) => failbackLine(place, { isOn: true })),
          `pvecm delnode ${node}   # ${witnesses[0]}`,
        ],
        clicks: [translate('noClicks')],
      },
      state: { cluster, votes, replicationJobs },
    })
  },
})
