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
import {
  computeQuorum,
  isQdeviceFaulty,
  type Quorum,
  survivesOneFailure,
  type Voters,
} from '../src/cluster/hosts/quorum.ts'
import { listSpareFields, readSpareNodes } from '../src/cluster/hosts/spare-nodes.ts'
import { readVotersOf } from '../src/cluster/hosts/voters.ts'
import { asDetail } from '../src/core/cards/marks.ts'
import { answer, defineCommand, type PlanContext } from '../src/core/command.ts'
import { isUp } from '../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../src/core/evidence/second-node.ts'
import { defineTexts } from '../src/core/language.ts'
import type { Field, State } from '../src/core/message.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { type Cell, tableOf } from '../src/core/table.ts'

const text = defineTexts({
  en: {
    summary: 'Who votes in the cluster, and how many more nodes it can lose',
    act: 'Show the votes',
    args: {},
    strings: {
      lone: '{node} is not in a cluster',
      loneText: 'It needs no quorum. If it fails, no other node takes over its guests.',
      explained:
        'A cluster needs more than half of all votes. Without them, running guests keep running, but nothing can be started, moved or changed, and nodes that run HA guests reset themselves after 60 s.',
      cluster: 'Cluster',
      offline: 'Offline',
      votes: 'Votes',
      connected: 'connected',
      notConnected: 'not connected',
      two: 'With two nodes, the cluster loses quorum when one fails. A QDevice adds a third vote. If you have one, start corosync-qdevice on both nodes. Otherwise: pvecm qdevice setup ADDRESS',
      even: 'With an even number of votes, a split into two equal halves leaves both without quorum. A QDevice prevents that. If you have one, start corosync-qdevice on each node. Otherwise: pvecm qdevice setup ADDRESS',
      unequal:
        'The nodes have unequal votes ({nodes}), so one failure or a split of the network can cost quorum. Give each node one vote: in /etc/pve/corosync.conf, set quorum_votes to 1 and raise config_version.',
      votesUnread: 'The votes in corosync.conf cannot be read. This assumes one vote for each node.',
    },
  },
  es: {
    summary: 'Quién vota en el clúster y cuántos nodos más puede perder',
    act: 'Ver los votos',
    args: {},
    strings: {
      lone: '{node} no está en un clúster',
      loneText: 'No necesita quórum. Si falla, ningún otro nodo toma sus guests.',
      explained:
        'Un clúster necesita más de la mitad de todos los votos. Sin ellos, lo que está en ejecución sigue, pero nada se puede iniciar, migrar ni cambiar, y los nodos con guests en HA se reinician solos a los 60 s.',
      cluster: 'Clúster',
      offline: 'Fuera de línea',
      votes: 'Votos',
      connected: 'conectado',
      notConnected: 'no conectado',
      two: 'Con dos nodos, el clúster pierde el quórum cuando uno falla. Un QDevice agrega un tercer voto. Si ya tienes uno, inicia corosync-qdevice en ambos nodos. Si no: pvecm qdevice setup ADDRESS',
      even: 'Con un número par de votos, si el clúster se divide en dos mitades iguales, ninguna tiene quórum. Un QDevice lo evita. Si ya tienes uno, inicia corosync-qdevice en cada nodo. Si no: pvecm qdevice setup ADDRESS',
      unequal:
        'Los nodos tienen votos desiguales ({nodes}), así que una falla o una división de la red puede costar el quórum. Dale un voto a cada nodo: en /etc/pve/corosync.conf, pon quorum_votes en 1 y aumenta config_version.',
      votesUnread: 'No se pueden leer los votos de corosync.conf. Se supone un voto por nodo.',
    },
  },
})

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster],
  args: z.object({}),
  text,
  phrases: {
    en: [
      '(do we have|we lost|is the cluster) quorum',
      'pvecm (|status)',
      'how many nodes can (we lose|fail)',
      '(qdevice|split brain)',
    ],
    es: ['tenemos quórum', 'cuántos nodos podemos perder'],
  },
  examples: [{ input: 'quorum', answers: true }],
  async plan({ proxmox, translate, strings, services, caller, signal }) {
    const { labels, nodeStates } = strings

    // Spares are nodes that are off on purpose, so we don't mark them as a problem.
    const sparesReading = readSpareNodes({ proxmox, services, cluster: proxmox.cluster, signal })
    const status = await proxmox.clusterStatus({ signal })
    const { cluster, members } = status
    if (!cluster) {
      return answer({
        title: translate('lone', { node: members[0]?.name ?? proxmox.cluster }),
        text: translate('loneText'),
      })
    }

    const voters = await readVotersOf(status, proxmox, { signal })
    // `votes` is empty if corosync.conf couldn't be read. `unread` says why the votes or the QDevice are unknown.
    const { votes, qdevice, unread } = voters
    const quorum = computeQuorum(voters)
    const areVotesKnown = votes.length > 0

    const advice: string[] = []
    if (unread) advice.push(describeUnread(unread, strings))
    else advice.push(...adviseOnVotes(voters, quorum, translate))
    if (!areVotesKnown) advice.push(translate('votesUnread'))

    const qdeviceNote = describeQdevice(qdevice, caller.language)
    if (qdeviceNote?.state === 'warning') advice.push(qdeviceNote.text)

    const spares = await sparesReading
    // Build the fields, then a table with a row for each node and for the QDevice.
    const fields: Field[] = [asDetail({ name: translate('cluster'), value: cluster.name })]
    if (quorum.offline.length > 0) fields.push({ name: translate('offline'), value: quorum.offline.join(', ') })
    fields.push(...listSpareFields(spares, strings))
    for (const value of advice) fields.push({ name: strings.common.warning, value })
    if (qdeviceNote?.state === 'info') fields.push({ name: 'QDevice', value: qdeviceNote.text, tone: 'unknown' })

    const countVotes = (node: string): number =>
      areVotesKnown ? (votes.find(({ name }) => name === node)?.votes ?? 0) : 1
    const describeOffline = (node: string): Cell => ({
      text: nodeStates.offline,
      tone: spares.includes(node) ? 'off' : 'bad',
    })
    const rows = members
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(({ name, online, ip }): (string | Cell)[] => [
        name,
        isUp({ online }) ? { text: nodeStates.online, tone: 'good' } : describeOffline(name),
        String(countVotes(name)),
        ip ?? '',
      ])
    if (qdevice) {
      const state: Cell = isQdeviceFaulty(qdevice)
        ? { text: translate('notConnected'), tone: 'bad' }
        : { text: translate('connected'), tone: 'good' }
      rows.push(['QDevice', state, String(qdevice.votes), ''])
    }

    const isAlone = quorum.quorate && !hasSecondNode(members)
    return answer({
      title: describeQuorum(quorum, strings),
      state: isAlone ? 'info' : chooseReplyState(quorum, advice),
      text: translate(isAlone ? 'loneText' : 'explained'),
      fields,
      table: tableOf([labels.node, labels.status, translate('votes'), 'IP'], rows),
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
