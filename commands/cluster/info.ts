/**
 * Shows the corosync configuration, and what a host needs to join. The join password is never shown.
 *
 * Corosync is the service through which the nodes count their votes, over network addresses called links. A QDevice is
 * an external service that adds a vote without being a node.
 */
import { z } from 'zod'
import { describeQdevice } from '../../src/cluster/hosts/describe-qdevice.ts'
import { readQdevice } from '../../src/cluster/hosts/voters.ts'
import { rowButtons } from '../../src/core/cards/row-buttons.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { formButton } from '../../src/core/message.ts'
import { describeReason, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { isRoleAtLeast } from '../../src/core/roles.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster],
  args: z.object({}),
  text: {
    en: {
      summary: 'Show the nodes, votes and links of the cluster, and what a host needs to join',
      args: {},
      strings: {
        lone: '{node} is in no cluster',
        loneText: 'To create one: `cluster create NAME first:{node}`',
        title: 'Cluster {name}',
        noQuorum: 'Cluster {name} has no quorum',
        version: 'Configuration version',
        create: 'Create a cluster',
        join: 'Join {name}',
        joinOne: 'Join a host',
        votes: 'Votes',
        links: 'Links',
        joinAt: 'Address to join',
        fingerprint: 'Fingerprint of {node}',
        hosts: 'Hosts not in the cluster',
        secret: "Joining needs root's password. You enter it outside of the chat.",
        unknown: 'none listed under `hosts:` in quorum.yaml',
      },
    },
    es: {
      summary: 'Mostrar los nodos, votos y enlaces del clúster, y lo que un equipo necesita para unirse',
      args: {},
      strings: {
        lone: '{node} no está en ningún clúster',
        loneText: 'Para crear uno: `cluster create NAME first:{node}`',
        title: 'Clúster {name}',
        noQuorum: 'El clúster {name} no tiene quórum',
        version: 'Versión de la configuración',
        create: 'Crear un clúster',
        join: 'Unir {name}',
        joinOne: 'Unir un equipo',
        votes: 'Votos',
        links: 'Enlaces',
        joinAt: 'Dirección para unirse',
        fingerprint: 'Huella digital de {node}',
        hosts: 'Equipos fuera del clúster',
        secret: 'Para unirse hace falta la contraseña de root. Se ingresa fuera del chat.',
        unknown: 'ninguno bajo `hosts:` en quorum.yaml',
      },
    },
  },
  phrases: {
    en: [
      'pvecm (info|links)',
      'cluster (fingerprint|links|members)',
      'join info',
      'unjoined (|nodes|servers)',
      'which (nodes|servers) (can|are ready to|are left to|can I) join',
      ['show {host} (|in the cluster|a member)', 'of:{host}'],
    ],
    es: ['huella del clúster'],
  },
  examples: [{ input: 'cluster info', answers: true }],
  async plan({ proxmox, translate, services, caller, signal }) {
    const { labels, nodeStates, common: shared } = services.strings[caller.language]
    const statusReading = proxmox.clusterStatus({ signal })
    const [{ cluster, members }, join, device] = await Promise.all([
      statusReading,
      proxmox.joinInfo(undefined, { signal }),
      observe(statusReading.then((status) => readQdevice(status, proxmox, { signal }))),
    ])

    const unjoinedHosts = services.hosts.filter(({ name }) => !join?.members.some((member) => member.name === name))
    const noHostsText = services.hosts.length === 0 ? translate('unknown') : shared.none
    const hostsField = {
      name: translate('hosts'),
      value: unjoinedHosts.map(({ name }) => name).join(', ') || noHostsText,
    }

    const isAdmin = isRoleAtLeast(caller.role, 'admin')
    if (!cluster || !join) {
      const node = members[0]?.name ?? proxmox.cluster
      const lone: Answer = {
        title: translate('lone', { node }),
        text: translate('loneText', { node }),
        fields: [hostsField],
      }
      if (isAdmin) lone.actions = [formButton('cluster create', translate('create'))]
      return answer(lone)
    }

    const rows = join.members.map(({ name, nodeid, votes, links, linkNumbers }) => {
      const status = members.find((candidate) => candidate.name === name)
      const knownState = status && isUp(status) ? nodeStates.online : nodeStates.offline
      const namedLinks = links.map((address, index) => `link${linkNumbers[index]}: ${address}`)
      return [name, String(nodeid), status ? knownState : nodeStates.unknown, String(votes), namedLinks.join(', ')]
    })

    if (!device.isKnown)
      rows.push(['QDevice', '', nodeStates.unknown, '', describeReason(device.reason, caller.language)])

    const qdevice = device.isKnown ? device.value : undefined
    if (qdevice) {
      const state = qdevice.isConnected ? nodeStates.online : nodeStates.offline
      rows.push(['QDevice', '', state, String(qdevice.votes), describeQdevice(qdevice, caller.language)?.summary ?? ''])
    }

    const member = join.members.find(({ name }) => name === join.preferred)
    const card: Answer = {
      title: translate(cluster.quorate ? 'title' : 'noQuorum', { name: cluster.name }),
      state: cluster.quorate ? 'info' : 'failed',
      text: translate('secret'),
      fields: [
        hostsField,
        { name: translate('joinAt'), value: member?.address ?? shared.unknown },
        { name: translate('fingerprint', { node: join.preferred }), value: member?.fingerprint ?? shared.unknown },
        { name: translate('version'), value: String(join.version) },
      ],
      table: { columns: [labels.node, 'ID', labels.status, translate('votes'), translate('links')], rows },
    }
    if (isAdmin && cluster.quorate) {
      const byAddress = { line: 'cluster join', label: translate('joinOne') }
      const listed = unjoinedHosts.map(({ name }) => ({
        line: `cluster join ${name}`,
        label: translate('join', { name }),
      }))
      const hostButtons = rowButtons(listed, byAddress).filter(({ line }) => line !== byAddress.line)
      card.actions = [...hostButtons, formButton(byAddress.line, byAddress.label)]
    }
    return answer(card)
  },
})
