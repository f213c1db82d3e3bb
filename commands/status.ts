/**
 * The whole cluster on one card, in a fixed number of requests. What cannot be read is shown as unknown, never left
 * out.
 *
 * Only the list of nodes, guests and storages is essential. The reads of votes, high availability (HA), tasks, jobs and
 * incidents go through `observe`, which turns a failure into "unknown" with its reason. Each topic becomes a `Line`
 * with a state and perhaps a problem. The title names the first problems, and says "healthy" only if there are none.
 */
import { z } from 'zod'
import { summarizeCeph } from '../src/cluster/ceph/problems.ts'
import { isCephType, readCeph } from '../src/cluster/ceph/read.ts'
import { findStorageOutage } from '../src/cluster/ceph/storage-outages.ts'
import { readVotersOf } from '../src/cluster/hosts/voters.ts'
import { nodeRow } from '../src/cluster/nodes/describe-node.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { isUp } from '../src/core/evidence/node-liveness.ts'
import { readResources } from '../src/core/guests/find.ts'
import { interpolate } from '../src/core/language.ts'
import type { Field, State } from '../src/core/message.ts'
import { observe } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { tableOf } from '../src/core/table.ts'
import { readHealthLine } from '../src/features/health/cards.ts'
import {
  countGuests,
  haLine,
  incidentsLine,
  jobsLine,
  type Line,
  listProblems,
  maxTasks,
  owedStartLines,
  quorumLine,
  storageLine,
  type Texts,
  tasksLine,
  toField,
  troubleLines,
} from '../src/features/health/status-lines.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { leadWithUps } from '../src/features/power/answers/power-lead.ts'
import { isShuttingDown } from '../src/features/power/planned-outage.ts'

const maxProblemsInTitle = 2
const maxIncidents = 50

export default defineCommand({
  aliases: { es: ['estado'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'The cluster on one card: quorum, nodes, high availability, storage, tasks, jobs',
      args: {},
      strings: {
        title: 'Cluster {cluster}: {problems}',
        healthy: 'Cluster {cluster} is healthy: {nodes} nodes, {running} guests running',
        allOnline: '{count} nodes online',
        offline: '{nodes} offline',
        unknownNodes: 'state of {nodes} unknown',
        manyNodes: '{count} nodes',
        noQuorum: 'no quorum',
        quorumUnknown: 'quorum unknown',
        noMargin: 'one node failure can cost quorum',
        unknownGuests: 'state of {count} guests unknown',
        frozenGuests: '{count} VMs frozen by an I/O error',
        frozen: 'Frozen (I/O error)',
        brokenGuests: '{count} guests not working',
        broken: 'Not working',
        unfamiliarGuests: '{count} guests in an unfamiliar state',
        unfamiliar: 'Unfamiliar state',
        pausedGuests: '{count} guests paused',
        paused: 'Paused',
        stoppedGuests: '{count} HA guests not running',
        stopped: 'Stopped, but should be running',
        tasksUnknown: 'tasks unknown',
        shuttingDown: 'Cluster {cluster} is shutting down',
        haUnknown: 'state of HA unknown',
        haErrors: '{count} guests in HA state "error"',
        haManager: 'the HA manager does not respond',
        haDisarmed: 'HA is disarmed',
        storageFull: '{storage} is {percent} % full',
        openIncidents: '{count} open incidents',
        incidentsUnknown: 'incidents unknown',
        quorum: 'Quorum',
        lone: 'not in a cluster',
        manager: 'manager on {node}',
        managerOffline: 'its manager was on {node}, which is offline; another node takes over within 2 minutes',
        managerWithoutQuorum: 'its manager was on {node}, which is offline; without quorum no other node takes over',
        noManager: 'no manager yet',
        services: '{count} guests',
        errors: 'in state "error": {sids}',
        noHa: 'not used',
        storage: 'Storage',
        storageFine: 'less than {percent} % full',
        full: '{storage} {percent} % of {total}',
        unreadable: '{storage} cannot be read',
        tasks: 'Running tasks',
        noTasks: 'none',
        task: '{task} on {node}',
        jobs: 'Jobs',
        incidents: 'Incidents',
        guests: '{running} of {count} running',
        guestsUnknown: '{running} of {count} running, {unknownCount} unknown',
        guestsListed: '{running} of {count} listed as running; those that cannot reach their disks may hang',
        drained: 'Drained',
        shutdown: 'Shutdown',
        notStarted: 'not fully started after its shutdown',
        startOwed: 'The shutdown of {time} is not undone yet: `cluster start`',
      },
    },
    es: {
      summary: 'El clúster en una tarjeta: quórum, nodos, alta disponibilidad, almacenamiento, tareas, trabajos',
      args: {},
      strings: {
        title: 'Clúster {cluster}: {problems}',
        healthy: 'El clúster {cluster} funciona bien: {nodes} nodos, {running} guests en ejecución',
        allOnline: '{count} nodos en línea',
        offline: '{nodes} fuera de línea',
        unknownNodes: 'estado de {nodes} desconocido',
        manyNodes: '{count} nodos',
        noQuorum: 'sin quórum',
        quorumUnknown: 'quórum desconocido',
        noMargin: 'la falla de un nodo puede costar el quórum',
        unknownGuests: '{count} guests en estado desconocido',
        frozenGuests: 'error de E/S en {count} VM',
        frozen: 'Congeladas (error de E/S)',
        brokenGuests: '{count} guests sin funcionar',
        broken: 'Sin funcionar',
        unfamiliarGuests: '{count} guests en un estado no reconocido',
        unfamiliar: 'Estado no reconocido',
        pausedGuests: '{count} guests en pausa',
        paused: 'En pausa',
        stoppedGuests: '{count} guests de HA sin ejecutar',
        stopped: 'Detenidos, pero deberían estar en ejecución',
        tasksUnknown: 'tareas desconocidas',
        shuttingDown: 'El clúster {cluster} se está apagando',
        haUnknown: 'estado de HA desconocido',
        haErrors: '{count} guests en el estado de HA «error»',
        haManager: 'el gestor de HA no responde',
        haDisarmed: 'HA está desarmado',
        storageFull: '{storage} está al {percent} %',
        openIncidents: '{count} incidentes abiertos',
        incidentsUnknown: 'incidentes desconocidos',
        quorum: 'Quórum',
        lone: 'no está en un clúster',
        manager: 'gestor en {node}',
        managerOffline:
          'su gestor estaba en {node}, que está fuera de línea; otro nodo toma su lugar en menos de 2 minutos',
        managerWithoutQuorum:
          'su gestor estaba en {node}, que está fuera de línea; sin quórum ningún otro nodo toma su lugar',
        noManager: 'todavía sin gestor',
        services: '{count} guests',
        errors: 'en estado «error»: {sids}',
        noHa: 'no se usa',
        storage: 'Almacenamiento',
        storageFine: 'menos del {percent} % en uso',
        full: '{storage} {percent} % de {total}',
        unreadable: '{storage} no se puede leer',
        tasks: 'Tareas en ejecución',
        noTasks: 'ninguna',
        task: '{task} en {node}',
        jobs: 'Trabajos',
        incidents: 'Incidentes',
        guests: '{running} de {count} en ejecución',
        guestsUnknown: '{running} de {count} en ejecución, {unknownCount} en estado desconocido',
        guestsListed:
          '{running} de {count} en ejecución según Proxmox; los que no llegan a sus discos pueden bloquearse',
        drained: 'Vaciado',
        shutdown: 'Apagado',
        notStarted: 'falta completar el arranque tras su apagado',
        startOwed: 'Falta deshacer el apagado del {time}: `cluster start`',
      },
    },
  },
  phrases: {
    en: [
      "(status|overview|what's going on|cluster|cluster status|cluster info|pvesh get resources)",
      '(is everything ok|is everything running|what should I do|how is everything|how is the cluster|all good)',
    ],
    es: ['(todo bien|cómo está todo|qué pasa|estado del clúster)'],
  },
  lead: leadWithUps,
  examples: [{ input: 'status', answers: true }],
  async plan({ proxmox, cluster, translate, services, caller, signal }) {
    const strings = services.strings[caller.language]
    const { labels } = strings
    const texts: Texts = { translate: translate as Texts['translate'], strings, language: caller.language }

    const readVotes = async () => {
      const status = await proxmox.clusterStatus({ signal })
      return status.cluster ? readVotersOf(status, proxmox, { signal }) : ('lone' as const)
    }
    const [{ nodes, guests, storages, hidden = [] }, voters, ha, tasks, jobs, incidents, drains] = await Promise.all([
      readResources(proxmox, signal),
      observe(readVotes()),
      observe(proxmox.haStatus({ signal })),
      observe(proxmox.clusterTasks({ signal })),
      observe(services.jobs.list({ cluster, live: true, limit: maxTasks })),
      observe(services.incidents.list({ cluster, live: true, limit: maxIncidents })),
      services.drains.list(cluster),
    ])
    const shutdown = await services.power.readShutdown(cluster)
    const cephReading = storages.some(isCephType) ? await readCeph(proxmox, { signal }) : undefined
    const ceph = cephReading ? summarizeCeph(cephReading, caller.language) : []

    // The guests and storages of a node that is down are unknown. The node's own row already reports the problem.
    const downNodes = new Set(nodes.filter((node) => !isUp(node)).map(({ name }) => name))
    const reachableStorages = storages.filter(({ node }) => !downNodes.has(node))
    const counts = countGuests(guests, downNodes)

    const quorum = quorumLine(voters, texts)
    const haSummary = haLine(ha, nodes, quorum, texts)
    // Without quorum, a node answers with the last state of HA that it has seen.
    if (quorum.state === 'failed') haSummary.tone = 'unknown'

    const isHidden = (kind: string) => hidden.some(({ list }) => list === kind)
    let storage = storageLine(reachableStorages, texts)
    if (storage.state === 'ok' && isHidden('storages'))
      storage = { ...storage, value: strings.common.unknown, state: 'info' }

    const liveJobs = jobs.isKnown ? jobs.value : []
    const otherLines: Line[] = [
      ...owedStartLines(shutdown, liveJobs, caller, texts),
      ...troubleLines(guests, downNodes, texts),
      haSummary,
      storage,
      ...ceph.map((line) => ({ ...line, problem: `Ceph: ${line.value.split(' · ')[0]}` })),
      tasksLine(tasks, guests, texts),
      jobsLine(jobs, texts),
      incidentsLine(incidents, createRenderContext(services.strings, services.access, caller), texts),
      await readHealthLine(services.health, cluster, caller),
    ]
    const lines = [quorum, ...otherLines]

    const problems = listProblems({ nodes, quorum, otherLines, unknownGuestCount: counts.unknownCount }, texts)
    let state: State = lines.some((line) => line.state === 'failed') ? 'failed' : 'warning'
    let title = translate('title', { cluster, problems: problems.slice(0, maxProblemsInTitle).join(', ') })
    if (isShuttingDown(shutdown, liveJobs)) {
      title = translate('shuttingDown', { cluster })
    } else if (problems.length === 0) {
      state = 'ok'
      title = translate('healthy', { cluster, nodes: nodes.length, running: counts.running })
    }

    const guestCounts = translate(counts.unknownCount > 0 ? 'guestsUnknown' : 'guests', counts)
    const guestsField: Field = { name: labels.guests, value: guestCounts }
    if (isHidden('guests') && counts.count === 0) guestsField.value = strings.common.unknown
    if (counts.running > 0 && findStorageOutage({ nodes, guests, storages }, cephReading, caller.language)) {
      guestsField.short = translate('guestsListed', counts)
    }

    const drained = drains.filter(({ node }) => nodes.some(({ name }) => name === node))
    return answer({
      title,
      state,
      fields: [
        ...lines.map(toField),
        guestsField,
        ...drained.map(({ node }) => ({
          name: translate('drained'),
          value: interpolate(strings.hosts.drained, { node }),
        })),
      ],
      table: tableOf(
        [labels.node, labels.status, labels.cpu, labels.memory, labels.uptime],
        nodes.map((node) => nodeRow(node, drains, strings)),
      ),
    })
  },
})
