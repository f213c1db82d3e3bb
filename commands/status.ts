import { z } from 'zod'
import { summarizeCeph } from '../src/ceph/problems.ts'
import { isCephType, readCeph } from '../src/ceph/read.ts'
import { formatSize } from '../src/core/args.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { readResources } from '../src/core/find.ts'
import { fill, type Values } from '../src/core/language.ts'
import type { Field, State } from '../src/core/message.ts'
import { reads } from '../src/core/needs.ts'
import type { Words } from '../src/core/ports.ts'
import type { Jobs } from '../src/core/services.ts'
import { formatDuration } from '../src/core/time.ts'
import { describeQuorum } from '../src/ha/outlook.ts'
import { qdeviceOf, quorumOf } from '../src/ha/quorum.ts'
import { readHealthLine } from '../src/health/cards.ts'
import { describeNodeState, hasStatistics } from '../src/hosts/describe-node.ts'
import { titleOf } from '../src/incidents/incident-card.ts'
import { type Reader, readerOf } from '../src/incidents/incident-lines.ts'
import type { Incident } from '../src/incidents/incidents.ts'
import type { ClusterStatus, HaEntry, Node, Qdevice, StorageOnNode, Task, Votes } from '../src/proxmox/port.ts'

/** Storages fuller than this are named. */
const nearlyFull = 0.85
const mostTasks = 5

/** The whole cluster on one card, in a fixed number of requests. What cannot be read is shown as unknown, never left out. */
export default defineCommand({
  aliases: { es: ['estado'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'The cluster on one card: quorum, nodes, high availability, storage, tasks, jobs',
      args: {},
      words: {
        title: 'Cluster {cluster}',
        quorum: 'Quorum',
        lone: 'not in a cluster',
        cores: '{percent} % of {cores}',
        manager: 'manager on {node}',
        managerOffline: 'its manager was on {node}, which is offline; another node takes over within 2 minutes',
        noManager: 'no manager yet',
        services: 'guests: {count}',
        errors: 'in state "error": {sids}',
        noHa: 'not used',
        storage: 'Storage',
        storageFine: 'less than {percent} % full',
        full: '{storage} {percent} % of {total}',
        unreadable: '{storage} cannot be read',
        tasks: 'Running tasks',
        noTasks: 'none',
        task: '{type} {id} on {node}',
        jobs: 'Jobs',
        incidents: 'Incidents',
        guests: '{running} of {count} running',
        guestsUnknown: '{running} of {count} running, {unknownCount} unknown',
        drained: 'Drained',
      },
    },
    es: {
      summary: 'El clúster en una tarjeta: quórum, nodos, alta disponibilidad, almacenamiento, tareas, trabajos',
      args: {},
      words: {
        title: 'Clúster {cluster}',
        quorum: 'Quórum',
        lone: 'no está en un clúster',
        cores: '{percent} % de {cores}',
        manager: 'gestor en {node}',
        managerOffline:
          'su gestor estaba en {node}, que está fuera de línea; otro nodo toma su lugar en menos de 2 minutos',
        noManager: 'todavía sin gestor',
        services: 'guests: {count}',
        errors: 'en estado «error»: {sids}',
        noHa: 'no se usa',
        storage: 'Almacenamiento',
        storageFine: 'menos del {percent} % en uso',
        full: '{storage} {percent} % de {total}',
        unreadable: '{storage} no se puede leer',
        tasks: 'Tareas en ejecución',
        noTasks: 'ninguna',
        task: '{type} {id} en {node}',
        jobs: 'Trabajos',
        incidents: 'Incidentes',
        guests: '{running} de {count} en ejecución',
        guestsUnknown: '{running} de {count} en ejecución, {unknownCount} en estado desconocido',
        drained: 'Vaciado',
      },
    },
  },
  examples: [{ say: 'status', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const words = services.words[asker.language]
    const { labels } = words
    const unknown = () => undefined
    const [{ nodes, guests, storages }, status, votes, device, ha, tasks, jobs, incidents, drains] = await Promise.all([
      readResources(proxmox, signal),
      proxmox.clusterStatus({ signal }).catch(unknown),
      proxmox.votes({ signal }).catch(() => []),
      proxmox.qdevice({ signal }).catch(() => ({})),
      proxmox.haStatus({ signal }).catch(unknown),
      proxmox.clusterTasks({ signal }).catch(unknown),
      services.jobs.list({ cluster, live: true, most: mostTasks }).catch(unknown),
      services.incidents.list({ cluster, live: true, most: mostTasks }).catch(unknown),
      services.drains.list(cluster),
    ])
    const texts: Texts = { say: say as Texts['say'], words }
    const isOffNode = ({ node }: { node: string }) =>
      nodes.some(({ name, status }) => name === node && !isOnline({ status }))
    const ceph = storages.some(isCephType) ? summarizeCeph(await readCeph(proxmox, { signal }), asker.language) : []
    const lines = [
      quorumLine(status, votes, device, texts),
      haLine(ha, nodes, texts),
      // Those of a node that is off are not known with it; its line says so.
      storageLine(
        storages.filter((storage) => !isOffNode(storage)),
        texts,
      ),
      ...ceph,
      tasksLine(tasks, texts),
      jobsLine(jobs, texts),
      incidentsLine(incidents, readerOf(services.words, services.access, asker), texts),
      await readHealthLine(services.health, cluster, asker),
    ]
    const real = guests.filter(({ template }) => !template)
    // For up to a minute Proxmox lists the guests of a failed node as running.
    const running = real.filter((guest) => guest.status === 'running' && !isOffNode(guest))
    const unknownCount = real.filter((guest) => guest.status === 'unknown' || isOffNode(guest)).length
    const counts = { running: running.length, count: real.length, unknownCount }
    const drained = drains.filter(({ node }) => nodes.some(({ name }) => name === node))
    const states: State[] = [...lines.map(({ state }) => state), nodes.every(isOnline) ? 'ok' : 'warning']
    return answer({
      title: say('title', { cluster }),
      state: worst.find((state) => states.includes(state)) ?? 'ok',
      fields: [
        ...lines.map(({ name, value }) => ({ name, value })),
        { name: labels.guests, value: say(unknownCount > 0 ? 'guestsUnknown' : 'guests', counts) },
        ...drained.map(({ node }) => ({ name: say('drained'), value: fill(words.hosts.drained, { node }) })),
      ],
      table: {
        columns: [labels.node, labels.status, labels.cpu, labels.memory, labels.uptime],
        rows: nodes.map((node) =>
          hasStatistics(node)
            ? [
                node.name,
                describeNodeState(node, drains, words),
                say('cores', { percent: Math.round(node.cpu * 100), cores: node.cpus }),
                `${formatSize(node.memory)} / ${formatSize(node.maxMemory)}`,
                formatDuration(node.uptime),
              ]
            : [node.name, describeNodeState(node, drains, words), words.say.unknown, words.say.unknown, ''],
        ),
      },
    })
  },
})

interface Texts {
  say(key: string, values?: Values): string
  words: Words
}

interface Line extends Field {
  state: State
}

const worst = ['failed', 'warning'] as const
const isOnline = ({ status }: { status: string }) => status === 'online'

function quorumLine(status: ClusterStatus | undefined, votes: Votes[], device: Qdevice, { say, words }: Texts): Line {
  const name = say('quorum')
  if (!status) return { name, value: words.say.unknown, state: 'warning' }
  const { cluster, members } = status
  if (!cluster) return { name, value: say('lone'), state: 'ok' }
  const quorum = quorumOf({ quorate: cluster.quorate, members, votes, qdevice: qdeviceOf(device, members.length) })
  const state = quorum.quorate ? (quorum.margin ? 'ok' : 'warning') : 'failed'
  return { name, value: describeQuorum(quorum, words), state }
}

function haLine(ha: HaEntry[] | undefined, nodes: readonly Node[], { say, words }: Texts): Line {
  const name = 'HA'
  if (!ha) return { name, value: words.say.unknown, state: 'warning' }
  const guests = ha.filter(({ type }) => type === 'service')
  const manager = ha.find(({ type }) => type === 'master')
  const fencing = ha.find(({ type }) => type === 'fencing')?.armedState
  if (guests.length === 0 && !manager) return { name, value: say('noHa'), state: 'ok' }
  const inError = guests.filter(({ state, crmState }) => (crmState ?? state) === 'error')
  const isOffline = nodes.some((node) => node.name === manager?.node && node.status === 'offline')
  const isStale = /old timestamp|dead/.test(manager?.status ?? '')
  const parts = [
    manager ? say(isOffline ? 'managerOffline' : 'manager', { node: manager.node }) : say('noManager'),
    ...(manager && isStale && !isOffline ? [manager.status] : []),
    say('services', { count: guests.length }),
    ...(inError.length > 0 ? [say('errors', { sids: inError.map(({ sid }) => sid ?? '').join(', ') })] : []),
    ...(fencing === undefined ? [] : [fencing]),
  ]
  const isBad = inError.length > 0 || isOffline || isStale || fencing?.startsWith('disarm')
  return { name, value: parts.join(' · '), state: isBad ? 'warning' : 'ok' }
}

function storageLine(storages: StorageOnNode[], { say }: Texts): Line {
  const problems = storages.flatMap(({ storage, node, shared, status, used = 0, total = 0 }) => {
    if (status !== 'available') return say('unreadable', { storage: `${storage} (${node})` })
    if (total === 0 || used / total < nearlyFull) return []
    const percent = Math.round((used / total) * 100)
    return say('full', { storage: shared ? storage : `${storage} (${node})`, percent, total: formatSize(total) })
  })
  const value = [...new Set(problems)].join('\n') || say('storageFine', { percent: nearlyFull * 100 })
  return { name: say('storage'), value, state: problems.length > 0 ? 'warning' : 'ok' }
}

function tasksLine(tasks: Task[] | undefined, { say, words }: Texts): Line {
  const running = (tasks ?? []).filter(({ endtime }) => endtime === undefined)
  const lines = running.slice(0, mostTasks).map(({ type, id, node }) => say('task', { type, id, node }))
  if (running.length > lines.length) lines.push(`+${running.length - lines.length}`)
  return { name: say('tasks'), value: tasks ? lines.join('\n') || say('noTasks') : words.say.unknown, state: 'ok' }
}

function jobsLine(jobs: Awaited<ReturnType<Jobs['list']>> | undefined, { say, words }: Texts): Line {
  const value = jobs ? jobs.map(({ id, title }) => `${title} (${id})`).join('\n') || words.say.none : words.say.unknown
  return { name: say('jobs'), value, state: 'ok' }
}

function incidentsLine(incidents: Incident[] | undefined, reader: Reader, { say, words }: Texts): Line {
  const name = say('incidents')
  if (!incidents) return { name, value: words.say.unknown, state: 'warning' }
  const value = incidents.map((incident) => `${titleOf(incident, reader)} (${incident.id})`).join('\n')
  return { name, value: value || words.say.none, state: value === '' ? 'ok' : 'warning' }
}
