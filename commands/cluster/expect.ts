/**
 * The `cluster expect` command, which restores quorum after most nodes have died, by lowering the number of expected
 * votes to the number that are present.
 *
 * For example, if two of three nodes are dead, `pvecm expected 1` lets the last node accept changes again. But if those
 * two are only cut off from the network, both sides would run the same guests and destroy their disks. We therefore
 * reject the command while any missing node still responds.
 *
 * Proxmox has no API for this, so workers/cluster/cluster-expect.ts shows the shell command to the user and then waits
 * for quorum.
 */
import { z } from 'zod'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { computeQuorum, isQdeviceFaulty } from '../../src/cluster/hosts/quorum.ts'
import { readVoters } from '../../src/cluster/hosts/voters.ts'
import { readAnsweringNodes } from '../../src/cluster/nodes/membership/dead-nodes.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { describeReason } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import clusterExpect from '../../workers/cluster/cluster-expect.ts'
import { examples, phrases, text } from './expect.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [clusterExpect],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, caller, signal, userError }) {
    // Both requests are slowed down by the dead nodes. Run them in parallel, because the last node may reset itself a
    // minute after it lost quorum.
    const [voters, respondingNodes] = await Promise.all([
      readVoters(proxmox, { signal }),
      readAnsweringNodes(proxmox, signal),
    ])
    if (voters.quorate) throw userError('has-quorum', { cluster, ...wordForNodes(voters.members) })

    const { expected, present, needed, offline: unsorted } = computeQuorum(voters)
    const offline = unsorted.toSorted()
    const respondingNode = offline.find((name) => respondingNodes.includes(name))
    if (respondingNode !== undefined) throw new UserError('node-still-answers', { node: respondingNode })

    const remaining = listUpNodes(voters.members).sort()
    const [node] = remaining
    // If no node is reported as online, corosync isn't running on the node that responded, so we can't change its
    // votes.
    if (node === undefined) throw new UserError('no-quorum', { cluster })

    const warnings = [translate('risk', { offline: offline.join(', ') })]
    const { qdevice } = voters
    // A QDevice is an external vote. If repairing it would restore quorum, suggest that as the safer option.
    const wouldQdeviceHelp = qdevice && isQdeviceFaulty(qdevice) && present + qdevice.votes >= needed
    if (voters.unread)
      warnings.push(translate('votesUnread', { reason: describeReason(voters.unread, caller.language) }))
    if (wouldQdeviceHelp) warnings.push(translate('qdevice'))

    return planJob(clusterExpect.job({ node, voteCount: present, offline }), {
      title: translate('title', { expected, present }),
      node,
      fields: [
        { name: translate('remaining'), value: remaining.join(', ') },
        { name: translate('how'), value: translate('howText', { node }) },
      ],
      warnings,
      explain: {
        shell: [`pvecm expected ${present}`, 'pvecm status'],
        clicks: [strings.ha.clicks.noClicks],
      },
    })
  },
})
