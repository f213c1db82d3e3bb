/**
 * The `cluster info` command, which shows the cluster's nodes with their votes and corosync links (network addresses),
 * and the address and fingerprint that a new host needs to join. It never shows the join password.
 *
 * A QDevice, which is an external service that adds a vote without being a node, gets its own row in the table.
 */

import { z } from 'zod'
import { describeQdevice } from '../../src/cluster/hosts/describe-qdevice.ts'
import { readQdevice } from '../../src/cluster/hosts/voters.ts'
import { readJoinInfo } from '../../src/cluster/nodes/membership/join-info.ts'
import { rowButtons } from '../../src/core/cards/row-buttons.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { formButton } from '../../src/core/message.ts'
import { describeReason, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { isRoleAtLeast } from '../../src/core/roles.ts'
import { examples, phrases, text } from './info.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, translate, strings, services, caller, signal }) {
    const { labels, nodeStates, common: shared } = strings
    const statusRequest = proxmox.clusterStatus({ signal })
    const [{ cluster, members }, join, qdeviceReading] = await Promise.all([
      statusRequest,
      readJoinInfo(proxmox, undefined, { signal }),
      // `observe` captures a failure, so that the rest is still shown if the QDevice can't be read.
      observe(statusRequest.then((status) => readQdevice(status, proxmox, { signal }))),
    ])

    const unjoinedHosts = services.hosts.filter(({ name }) => !join?.members.some((member) => member.name === name))
    const noHostsText = services.hosts.length === 0 ? translate('unknown') : shared.none
    const hostsField = {
      name: translate('hosts'),
      value: unjoinedHosts.map(({ name }) => name).join(', ') || noHostsText,
    }

    const isAdmin = isRoleAtLeast(caller.role, 'admin')
    // The host isn't in a cluster, so suggest creating one.
    if (!cluster || !join) {
      const node = members[0]?.name ?? proxmox.cluster
      const standaloneCard: Answer = {
        title: translate('lone', { node }),
        text: translate('loneText', { node }),
        fields: [hostsField],
      }
      if (isAdmin) standaloneCard.actions = [formButton('cluster create', translate('create'))]
      return answer(standaloneCard)
    }

    const rows = join.members.map(({ name, nodeid, votes, links, linkNumbers }) => {
      const status = members.find((candidate) => candidate.name === name)
      const knownState = status && isUp(status) ? nodeStates.online : nodeStates.offline
      const namedLinks = links.map((address, index) => `link${linkNumbers[index]}: ${address}`)
      return [name, String(nodeid), status ? knownState : nodeStates.unknown, String(votes), namedLinks.join(', ')]
    })

    if (!qdeviceReading.isKnown)
      rows.push(['QDevice', '', nodeStates.unknown, '', describeReason(qdeviceReading.reason, caller.language)])

    const qdevice = qdeviceReading.isKnown ? qdeviceReading.value : undefined
    if (qdevice) {
      const state = qdevice.isConnected ? nodeStates.online : nodeStates.offline
      rows.push(['QDevice', '', state, String(qdevice.votes), describeQdevice(qdevice, caller.language)?.summary ?? ''])
    }

    // The member that Proxmox suggests a new host should log in to.
    const preferredMember = join.members.find(({ name }) => name === join.preferred)
    const card: Answer = {
      title: translate(cluster.quorate ? 'title' : 'noQuorum', { name: cluster.name }),
      state: cluster.quorate ? 'info' : 'failed',
      text: translate('secret'),
      fields: [
        hostsField,
        { name: translate('joinAt'), value: preferredMember?.address ?? shared.unknown },
        {
          name: translate('fingerprint', { node: join.preferred }),
          value: preferredMember?.fingerprint ?? shared.unknown,
        },
        { name: translate('version'), value: String(join.version) },
      ],
      table: { columns: [labels.node, 'ID', labels.status, translate('votes'), translate('links')], rows },
    }
    // Offer a join button for each configured host that isn't a member, plus a general one for any other host.
    if (isAdmin && cluster.quorate) {
      const generalLink = { line: 'cluster join', label: translate('joinOne') }
      const hostLinks = unjoinedHosts.map(({ name }) => ({
        line: `cluster join ${name}`,
        label: translate('join', { name }),
      }))
      // For an empty or long list, `rowButtons` returns the general button. Drop it here, since it is always added
      // below.
      const hostButtons = rowButtons(hostLinks, generalLink).filter(({ line }) => line !== generalLink.line)
      card.actions = [...hostButtons, formButton(generalLink.line, generalLink.label)]
    }
    return answer(card)
  },
})
