/**
 * The `status` command, which summarizes the whole cluster in one chat message, using a fixed number of requests.
 * Anything that can't be read is shown as unknown instead of being left out.
 *
 * Only the list of nodes, guests and storages is essential. Votes, HA, tasks, jobs and incidents are read through
 * `observe`, which turns a failure into an "unknown" value with a reason. Each topic then becomes a `Line` with a state
 * and possibly a problem. The title lists the first few problems, and only says "healthy" if there are none.
 */

import { z } from 'zod'
import { summarizeCeph } from '../src/cluster/ceph/problems.ts'
import { readCeph } from '../src/cluster/ceph/read.ts'
import { findStorageOutage } from '../src/cluster/ceph/storage-outages.ts'
import { sidOf } from '../src/cluster/guests/ha-state.ts'
import { findArming } from '../src/cluster/ha/arming.ts'
import { listSpareFields, readSpareNodes, withoutSpares } from '../src/cluster/hosts/spare-nodes.ts'
import { readVotersOf } from '../src/cluster/hosts/voters.ts'
import { describeBoot } from '../src/cluster/nodes/boot.ts'
import { readBootingNodes, withoutAwaitedLrms } from '../src/cluster/nodes/booting-nodes.ts'
import { nodeRow } from '../src/cluster/nodes/describe-node.ts'
import { isCephType } from '../src/cluster/storage/storage-types.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { judgeGuest } from '../src/core/evidence/guest-condition.ts'
import { isUp } from '../src/core/evidence/node-liveness.ts'
import { readResources } from '../src/core/guests/find.ts'
import { interpolate } from '../src/core/language.ts'
import type { Field, Message, State } from '../src/core/message.ts'
import { mapObserved, observe } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { tableOf } from '../src/core/table.ts'
import { readHealthLine } from '../src/features/health/cards.ts'
import { abridgeFailure } from '../src/features/health/status-failure.ts'
import {
  countGuests,
  haLine,
  incidentsLine,
  jobsLine,
  type Line,
  listTitleProblems,
  maxTasks,
  owedStartLines,
  quorumLine,
  storageLine,
  type Texts,
  tasksLine,
  toField,
  troubleLines,
} from '../src/features/health/status-lines.ts'
import { statusTexts } from '../src/features/health/status-texts.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { listCutOffNodes } from '../src/features/incidents/cut-off.ts'
import { isOnlyAboutNodes } from '../src/features/incidents/maintenance.ts'
import { isUnderWay, listNodeActFields, readOwnActs } from '../src/features/incidents/own-acts.ts'
import { leadWithUps } from '../src/features/power/answers/power-lead.ts'
import { isPowerJob, isShuttingDown, leavesGuestOff } from '../src/features/power/planned-outage.ts'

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
      strings: statusTexts.en,
    },
    es: {
      summary: 'El clúster en una tarjeta: quórum, nodos, alta disponibilidad, almacenamiento, tareas, trabajos',
      args: {},
      strings: statusTexts.es,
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
    const texts: Texts = { translate, strings, language: caller.language }
    const renderContext = createRenderContext(services.strings, services.access, caller)

    const readVotes = async () => {
      const status = await proxmox.clusterStatus({ signal })
      return status.cluster ? readVotersOf(status, proxmox, { signal }) : ('lone' as const)
    }
    // Read everything in parallel. `spares` are nodes that are off on purpose, and `hidden` tells which lists our API
    // token can only partly see.
    const listing = readResources(proxmox, signal)
    const [
      { nodes, guests, storages, hidden = [] },
      cephReading,
      boots,
      voters,
      ha,
      tasks,
      jobs,
      incidents,
      drains,
      spares,
    ] = await Promise.all([
      listing,
      listing.then((listed) => (listed.storages.some(isCephType) ? readCeph(proxmox, { signal }) : undefined)),
      listing.then((listed) => readBootingNodes(proxmox, listed.nodes)),
      observe(readVotes()),
      observe(proxmox.haStatus({ signal })),
      observe(proxmox.clusterTasks({ signal })),
      // This list is only for display. Unlike `services.work`, it includes commands that haven't become jobs yet.
      observe(services.jobs.list({ cluster, live: true, limit: maxTasks })),
      observe(services.incidents.list({ cluster, live: true, limit: maxIncidents })),
      services.drains.list(cluster),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])
    const shutdown = await services.power.readShutdown(cluster)
    const ceph = cephReading ? summarizeCeph(cephReading, caller.language) : []

    const bootLines = [...boots].map(([node, boot]): Line => {
      const value = describeBoot(node, boot, caller.language)
      return { name: labels.node, value, state: 'warning', problem: translate('booting', { node }) }
    })

    // Leave out the storages of down nodes, and the unavailable ones of booting nodes. Those nodes are already
    // reported.
    const downNodes = new Set(nodes.filter((node) => !isUp(node)).map(({ name }) => name))
    const reachableStorages = storages.filter(
      ({ node, status }) => !downNodes.has(node) && (status === 'available' || !boots.has(node)),
    )
    const counts = countGuests(guests, downNodes)

    const quorum = quorumLine(voters, texts)
    // Ignore the HA services of booting nodes, which Proxmox reports as dead until they have started.
    const haWithoutBootingNodes = mapObserved(ha, (entries) => withoutAwaitedLrms(entries, boots))
    const haSummary = haLine(haWithoutBootingNodes, nodes, quorum, texts)
    // Without quorum, a node only reports the last HA state that it saw, which may be out of date.
    if (quorum.state === 'failed') haSummary.tone = 'unknown'

    const isHidden = (kind: string) => hidden.some(({ list }) => list === kind)
    let storage = storageLine(reachableStorages, texts)
    if (storage.state === 'ok' && isHidden('storages'))
      storage = { ...storage, value: strings.common.unknown, state: 'info' }

    const otherIncidents = mapObserved(incidents, (open) =>
      open.filter((incident) => !isOnlyAboutNodes(incident, spares)),
    )
    const namedJobs = mapObserved(jobs, (all) =>
      all.map((job) => ({ ...job, requesterName: services.access.nameOf(job.requester) })),
    )
    const powerJobs = shutdown ? await services.work.listUnfinished(cluster, isPowerJob) : []
    // While HA is ignoring all guests, a guest that gets stopped keeps the HA state `started`.
    const isHaIgnoring = ha.isKnown && findArming(ha.value).mode === 'ignore'
    // Find the Quorum jobs that explain why a node or guest is off, so that we don't report those guests as failed.
    const explainingJobs = await readOwnActs(
      { proxmox, services, cluster, signal },
      {
        offlineNodes: [...downNodes].filter((node) => !spares.includes(node)),
        sids: guests.filter((guest) => guest.haState !== undefined && judgeGuest(guest) === 'stopped').map(sidOf),
        incidents: incidents.isKnown ? incidents.value : [],
        tasks: isHaIgnoring && tasks.isKnown ? tasks.value : [],
      },
    )
    const guestsWithoutJob = guests.filter((guest) => {
      const job = explainingJobs.bySid.get(sidOf(guest))
      return !isUnderWay(job) && !leavesGuestOff(job)
    })
    const otherLines: Line[] = [
      ...owedStartLines(shutdown, powerJobs, caller, texts),
      ...bootLines,
      ...troubleLines(guestsWithoutJob, downNodes, texts, await services.signals?.read(cluster)),
      haSummary,
      storage,
      ...ceph.map((line) => ({ ...line, problem: `Ceph: ${line.value.split(' · ')[0]}` })),
      tasksLine(tasks, guests, texts),
      jobsLine(namedJobs, texts),
      incidentsLine(otherIncidents, renderContext, texts),
      await readHealthLine(services, cluster, caller, quorum.state),
    ]
    const lines = [quorum, ...otherLines]

    const neededNodes = withoutSpares(nodes, spares)
    const cutOffNodes = listCutOffNodes(incidents.isKnown ? incidents.value : [])
    const problems = listTitleProblems(
      { nodes: neededNodes, cutOffNodes, quorum, otherLines, unknownGuestCount: counts.unknownCount },
      texts,
    )
    let state: State = lines.some((line) => line.state === 'failed') ? 'failed' : 'warning'
    let title = translate('title', { cluster, problems: problems.slice(0, maxProblemsInTitle).join(', ') })
    if (isShuttingDown(shutdown, powerJobs)) {
      title = translate('shuttingDown', { cluster })
    } else if (problems.length === 0) {
      state = 'ok'
      title = translate('healthy', { cluster, nodes: neededNodes.length, running: counts.running })
    }

    const guestCounts = translate(counts.unknownCount > 0 ? 'guestsUnknown' : 'guests', counts)
    const guestsField: Field = { name: labels.guests, value: guestCounts }
    if (isHidden('guests') && counts.count === 0) guestsField.value = strings.common.unknown
    // During a storage outage, only say that the guests are listed as running, since they may not be working.
    if (counts.running > 0 && findStorageOutage({ nodes, guests, storages }, cephReading, caller.language)) {
      guestsField.short = translate('guestsListed', counts)
    }

    const drained = drains.filter(({ node }) => nodes.some(({ name }) => name === node))
    const card: Message = {
      title,
      state,
      fields: [
        ...lines.map(toField),
        guestsField,
        ...listNodeActFields(explainingJobs, caller.language),
        ...listSpareFields(spares, strings),
        ...drained.map(({ node }) => ({
          name: translate('drained'),
          value: interpolate(strings.hosts.drained, { node }),
        })),
      ],
      table: tableOf(
        [labels.node, labels.status, labels.cpu, labels.memory, labels.uptime],
        nodes.map((node) => nodeRow(node, { drains, spares, cutOffNodes }, strings)),
      ),
    }
    if (quorum.state === 'info') card.isPartlyUnknown = true

    // If a node is down or there is a critical incident, `abridgeFailure` shortens the reply to focus on that. Skip
    // this for users who are limited to pools, because an incident mentions guests from all pools.
    if (caller.pools || isShuttingDown(shutdown, powerJobs)) return answer(card)

    const situation = {
      downNodes: neededNodes.filter((node) => !isUp(node) && !boots.has(node.name)),
      cutOffNodes,
      guests,
      incidents: otherIncidents.isKnown ? otherIncidents.value : [],
      quorum,
    }
    return answer(abridgeFailure(card, situation, texts, renderContext))
  },
})
