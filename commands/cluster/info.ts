/**
 * The `cluster info` command, which shows the cluster's nodes with their corosync links (network addresses), and the
 * address and fingerprint that a new host needs to join. It never shows the join password.
 */

import { z } from 'zod'
import { readJoinInfo } from '../../src/cluster/nodes/membership/join-info.ts'
import { explainVotes, nodeTablePermissions, readNodeTable } from '../../src/cluster/nodes/node-table.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { formButton } from '../../src/core/message.ts'
import { isRoleAtLeast } from '../../src/core/roles.ts'
import { examples, phrases, text } from './info.text.ts'

/** How many hosts get a join button of their own. The general button makes four. */
const maxHostButtons = 3

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: nodeTablePermissions,
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { proxmox, translate, strings, services, caller, signal } = context
    const { common: shared } = strings
    const [{ table, status, voters }, join] = await Promise.all([
      readNodeTable(context),
      readJoinInfo(proxmox, undefined, { signal }),
    ])
    const { cluster, members } = status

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

    const linkLines = join.members.map(({ name, nodeid, links, linkNumbers }) => {
      const namedLinks = links.map((address, index) => `link${linkNumbers[index]}: ${address}`)
      return `${name} (ID ${nodeid}) ${namedLinks.join(', ')}`
    })

    // The member that Proxmox suggests a new host should log in to.
    const preferredMember = join.members.find(({ name }) => name === join.preferred)
    const card: Answer = {
      title: translate(cluster.quorate ? 'title' : 'noQuorum', { name: cluster.name }),
      state: cluster.quorate ? 'info' : 'failed',
      text: translate('secret'),
      fields: [
        ...explainVotes(voters, caller.language),
        hostsField,
        { name: translate('joinAt'), value: preferredMember?.address ?? shared.unknown },
        {
          name: translate('fingerprint', { node: join.preferred }),
          value: preferredMember?.fingerprint ?? shared.unknown,
        },
        { name: translate('links'), value: linkLines.join('\n') },
        asDetail({ name: translate('version'), value: String(join.version) }),
      ],
      table,
    }
    // Offer a join button for each configured host that isn't a member, plus a general one for any other host.
    if (isAdmin && cluster.quorate) {
      const hostButtons = unjoinedHosts
        .slice(0, maxHostButtons)
        .map(({ name }) => formButton(`cluster join ${name}`, translate('join', { name })))
      const [first, ...others] = [...hostButtons, formButton('cluster join', translate('joinOne'))]
      card.actions = [{ ...first!, style: 'primary' }, ...others]
    }
    return answer(card)
  },
})
