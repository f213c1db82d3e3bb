/**
 * The `quorum` command, which shows a cluster's votes and explains them for users who don't know the term.
 *
 * Each node normally has one vote, and the cluster only accepts changes while more than half of all votes are present.
 * So a three-node cluster can lose one node, and a two-node cluster can't lose any. A QDevice is an external service
 * that adds a vote. The reply is only green if the cluster can lose another node and we have no advice to give.
 */

import { z } from 'zod'
import { describeUnread } from '../src/cluster/guests/prediction.ts'
import { describeQuorum } from '../src/cluster/ha/prediction/outlook.ts'
import { describeQdevice } from '../src/cluster/hosts/describe-qdevice.ts'
import { computeQuorum, type Quorum, survivesOneFailure, type Voters } from '../src/cluster/hosts/quorum.ts'
import { listSpareFields } from '../src/cluster/hosts/spare-nodes.ts'
import { nodeTablePermissions, readNodeTable } from '../src/cluster/nodes/node-table.ts'
import { asDetail } from '../src/core/cards/marks.ts'
import { answer, defineCommand, type PlanContext } from '../src/core/command.ts'
import { hasSecondNode } from '../src/core/evidence/second-node.ts'
import type { Field, State } from '../src/core/message.ts'
import { examples, phrases, text } from './quorum.text.ts'

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: nodeTablePermissions,
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { proxmox, translate, strings, caller } = context
    const { table, status, voters, spares } = await readNodeTable(context)
    const { cluster, members } = status
    if (!cluster) {
      return answer({
        title: translate('lone', { node: members[0]?.name ?? proxmox.cluster }),
        text: translate('loneText'),
      })
    }

    // `votes` is empty if corosync.conf couldn't be read. `unread` says why the votes or the QDevice are unknown.
    const { votes, qdevice, unread } = voters
    const quorum = computeQuorum(voters)

    const advice: string[] = []
    if (unread) advice.push(describeUnread(unread, strings))
    else advice.push(...adviseOnVotes(voters, quorum, translate))
    if (votes.length === 0) advice.push(translate('votesUnread'))

    const qdeviceNote = describeQdevice(qdevice, caller.language)
    if (qdeviceNote?.state === 'warning') advice.push(qdeviceNote.text)

    const fields: Field[] = [asDetail({ name: translate('cluster'), value: cluster.name })]
    if (quorum.offline.length > 0) fields.push({ name: translate('offline'), value: quorum.offline.join(', ') })
    fields.push(...listSpareFields(spares, strings))
    for (const value of advice) fields.push({ name: strings.common.warning, value })
    if (qdeviceNote?.state === 'info') fields.push({ name: 'QDevice', value: qdeviceNote.text, tone: 'unknown' })

    const isAlone = quorum.quorate && !hasSecondNode(members)
    return answer({
      title: describeQuorum(quorum, strings),
      state: isAlone ? 'info' : chooseReplyState(quorum, advice),
      text: translate(isAlone ? 'loneText' : 'explained'),
      fields,
      table,
    })
  },
})

/** Returns advice for a vote setup in which one node failure, or a split into two equal halves, can cost quorum. */
function adviseOnVotes(voters: Voters, { expected }: Quorum, translate: Context['translate']): string[] {
  const { members, votes, qdevice } = voters
  const canSplitEvenly = !qdevice && expected % 2 === 0
  const advice: string[] = []

  const areVotesUnequal = new Set(votes.map((node) => node.votes)).size > 1
  if (areVotesUnequal && (canSplitEvenly || !survivesOneFailure(voters))) {
    const unusualNodes = votes.filter((node) => node.votes !== 1).map((node) => `${node.name}: ${node.votes}`)
    advice.push(translate('unequal', { nodes: unusualNodes.sort().join(', ') }))
  }

  // Only suggest a QDevice for an even number of nodes. `pvecm qdevice setup` rejects odd ones, whatever their votes.
  if (qdevice || members.length % 2 === 1) return advice

  if (members.length === 2) advice.push(translate('two'))
  else if (canSplitEvenly) advice.push(translate('even'))
  return advice
}

/** Returns the status of the reply. `margin` is how many more nodes can fail without the cluster losing quorum. */
function chooseReplyState({ quorate, margin = 0, assumedNodes }: Quorum, advice: readonly string[]): State {
  if (!quorate) return 'failed'

  const survivesNodeFailure = margin > 0
  if (!survivesNodeFailure || advice.length > 0) return 'warning'

  // Don't show green if we couldn't ask some nodes whether they have the QDevice's vote, and assumed that they do.
  return assumedNodes ? 'info' : 'ok'
}
