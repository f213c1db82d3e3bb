/**
 * Says which nodes and guests are down. Each node is asked itself, and open incidents tell which guests ran before.
 *
 * Proxmox alone cannot answer this. Its list of guests keeps the last report of a failed node for a while, and it shows
 * a guest that crashed like one that was stopped on purpose. So a stopped guest counts as failed only if an open
 * incident names it, if its last start has failed, or if high availability (HA) wants it to run and
 * no job of Quorum is working on it.
 */

import { z } from 'zod'
import { describeOutage, readStorageOutage } from '../src/cluster/ceph/storage-outages.ts'
import { readHa, vmidOfSid } from '../src/cluster/guests/ha-state.ts'
import { describeUnread } from '../src/cluster/guests/prediction.ts'
import { groupByForecast, isManagedState } from '../src/cluster/ha/prediction/forecast.ts'
import { describeGroup, nameOutlookGuests, type OutlookContext } from '../src/cluster/ha/prediction/outlook.ts'
import { listSpareFields, readSpareNodes, withoutSpares } from '../src/cluster/hosts/spare-nodes.ts'
import { asDetail } from '../src/core/cards/marks.ts'
import { shortenList } from '../src/core/cards/name-list.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import type { SignalledCondition } from '../src/core/evidence/guest-condition.ts'
import { interpolate } from '../src/core/language.ts'
import { commandButton, type Field, optionalField, type Tone } from '../src/core/message.ts'
import { observe } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import type { OwnJob } from '../src/core/work/own-work.ts'
import { guestsStillDown, isStoppedByHa, type ObservedGuest } from '../src/features/incidents/affected.ts'
import { affectedTitle, createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { titleWithAck } from '../src/features/incidents/cards/incident-title.ts'
import { readFailedStarts } from '../src/features/incidents/faults/failed-starts.ts'
import { describeNamedCauses } from '../src/features/incidents/faults/fault-card.ts'
import { activeFaultsOf } from '../src/features/incidents/faults/guest-fault.ts'
import { describeUnseenBeginning } from '../src/features/incidents/faults/time-ranges.ts'
import type { Incident } from '../src/features/incidents/incidents.ts'
import { isOnlyAboutNodes } from '../src/features/incidents/maintenance.ts'
import { outlookCluster, outlookGuestsOfNode, outlookNode } from '../src/features/incidents/outlook-facts.ts'
import { describeJob, isUnderWay, listNodeActFields, readOwnActs } from '../src/features/incidents/own-acts.ts'
import { readCluster } from '../src/features/incidents/read-cluster.ts'
import { leadWithUps } from '../src/features/power/answers/power-lead.ts'
import { warnOfLeftIgnored } from '../src/features/power/left-ignored.ts'
import { leavesGuestOff } from '../src/features/power/planned-outage.ts'
import type { Proxmox } from '../src/proxmox/port.ts'

const maxGuests = 20
const maxIncidents = 5
const maxButtons = 4

export default defineCommand({
  aliases: { es: ['caídos'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text: {
    en: {
      summary: 'Which nodes and guests are down',
      args: {},
      strings: {
        allUp: 'No failure is known: {nodeCount} nodes online, {runningCount} of {guestCount} guests running',
        quorumLost: 'no quorum',
        offlineCount: '{count} of {nodeCount} nodes down',
        failedCount: '{count} guests down',
        unknownCount: '{count} guests in an unknown state',
        incidentCount: 'no node or guest is down, but {count} incidents are open',
        noQuorum: 'The cluster has no quorum: nothing can be started or changed.',
        nodes: 'Nodes that are off or unreachable',
        cutOff: 'Nodes that are on, but cut off from the cluster',
        cutOffCount: '{count} of {nodeCount} nodes cut off',
        runningCutOff: 'Still running on a node that is cut off',
        failed: 'Stopped, but should be running',
        frozen: 'Frozen by an I/O error',
        nothing: 'No node or guest is known to have failed.',
        broken: 'Listed as running, but not working',
        silent: 'Listed as running, but their probe fails',
        agentSilent: 'Their guest agent does not answer',
        agentSilentCount: 'no answer from the guest agent of {count} VMs',
        paused: 'Paused',
        pausedCount: '{count} guests paused',
        unfamiliar: 'In a state that Quorum does not know',
        busy: 'Starting or busy',
        inBackup: 'Not running, being backed up',
        tasksUnknown: 'failed starts unknown',
        resume: 'Resume {name}',
        cause: 'Why',
        unknown: 'State unknown: their node does not answer',
        late: 'State unknown: their node did not answer in time',
        stopped: 'Stopped, with no sign of a failure',
        inJob: 'Not running while a job works on them',
        requested: 'Stopped on request',
        incidents: 'Open incidents',
        guest: '{guest} on {node}',
        why: 'What to do: {name}',
      },
    },
    es: {
      summary: 'Qué nodos y guests están caídos',
      args: {},
      strings: {
        allUp: 'Sin fallas conocidas: {nodeCount} nodos en línea, {runningCount} de {guestCount} guests en ejecución',
        quorumLost: 'sin quórum',
        offlineCount: '{count} de {nodeCount} nodos sin respuesta',
        failedCount: '{count} guests caídos',
        unknownCount: '{count} guests en estado desconocido',
        incidentCount: 'ningún nodo ni guest está caído, pero hay {count} incidentes abiertos',
        noQuorum: 'El clúster no tiene quórum: no se puede iniciar ni cambiar nada.',
        nodes: 'Nodos apagados o inalcanzables',
        cutOff: 'Nodos encendidos, pero desconectados del clúster',
        cutOffCount: '{count} de {nodeCount} nodos sin conexión con el clúster',
        runningCutOff: 'Aún en ejecución en un nodo desconectado',
        failed: 'Detenidos, pero deberían estar en ejecución',
        frozen: 'Congelados por un error de E/S',
        nothing: 'No se conoce ninguna falla de un nodo o guest.',
        broken: 'Figuran en ejecución, pero no funcionan',
        silent: 'Figuran en ejecución, pero su sonda falla',
        agentSilent: 'Su agente QEMU no responde',
        agentSilentCount: 'agente QEMU sin respuesta en {count} VM',
        paused: 'En pausa',
        pausedCount: '{count} guests en pausa',
        unfamiliar: 'En un estado que Quorum no conoce',
        busy: 'Iniciando u ocupados',
        inBackup: 'Sin ejecutarse, con respaldo en curso',
        tasksUnknown: 'no se sabe si hay inicios fallidos',
        resume: 'Reanudar {name}',
        cause: 'Por qué',
        unknown: 'Estado desconocido: su nodo no responde',
        late: 'Estado desconocido: su nodo no respondió a tiempo',
        stopped: 'Detenidos, sin señales de una falla',
        inJob: 'Sin ejecutarse, con un trabajo en curso',
        requested: 'Detenidos a pedido',
        incidents: 'Incidentes abiertos',
        guest: '{guest} en {node}',
        why: 'Qué hacer: {name}',
      },
    },
  },
  phrases: {
    en: [
      '(what is|is anything|which vms are|which nodes are|which servers are) (down|broken)',
      'down (|vms|nodes|servers)',
      'what is (wrong|failing)',
      'outage',
      '(something|everything) is down',
    ],
    es: ['qué está caído', 'qué se cayó'],
  },
  lead: leadWithUps,
  examples: [{ input: 'down', answers: true }],
  async plan({ proxmox, cluster, caller, translate, services, signal }) {
    const context = createRenderContext(services.strings, services.access, caller)
    const signals = await services.signals?.read(cluster)
    const listing = proxmox.resources({ signal })
    const [{ nodes, guests, isQuorate, lateNodes = [], cutOffNodes = [] }, openIncidents, outage, tasks, spares] =
      await Promise.all([
        readCluster(proxmox, { isWanted: () => true, signals, listing, wait: 'probe', signal }),
        services.incidents.list({ cluster, live: true, limit: 50 }),
        listing.then((resources) => readStorageOutage(proxmox, resources, caller.language, { signal })),
        observe(proxmox.clusterTasks({ signal })),
        readSpareNodes({ proxmox, services, cluster, signal }),
      ])

    const incidents = openIncidents.filter((incident) => !isOnlyAboutNodes(incident, spares))
    const neededNodes = withoutSpares(nodes, spares)
    const offline = neededNodes.filter(({ answers }) => !answers).map(({ name }) => name)
    const cutOff = offline.filter((node) => cutOffNodes.includes(node))
    const unreachable = offline.filter((node) => !cutOff.includes(node))
    const acts = await readOwnActs(
      { proxmox, services, cluster, signal },
      {
        offlineNodes: offline,
        sids: guests.filter(({ running }) => !running).map(({ guest }) => guest),
        incidents,
        tasks: tasks.isKnown ? tasks.value : [],
      },
    )
    const judgedGuests = await withRequestedStates(guests, acts.bySid, proxmox, signal)
    const haForecast = isQuorate ? await readHaForecast({ proxmox, signal }, guests, openIncidents, context) : ''
    const failedStarts = tasks.isKnown
      ? await readFailedStarts({ proxmox, services, cluster, signal }, judgedGuests, tasks.value)
      : []
    const faultBySid = new Map(
      [...incidents.flatMap(activeFaultsOf), ...failedStarts].map((problem) => [problem.fault.guest, problem]),
    )
    const {
      running,
      runningCutOff,
      failed,
      frozen,
      broken,
      silent,
      agentSilent,
      paused,
      busy,
      inBackup,
      unfamiliar,
      unknown,
      stopped,
      inJob,
      requested,
    } = groupGuests(judgedGuests, incidents, new Set(faultBySid.keys()), acts.bySid)
    const down = [...frozen, ...broken, ...silent, ...failed]
    const unknownCount = unknown.length + unfamiliar.length
    const isLate = ({ node }: ObservedGuest): boolean => lateNodes.includes(node)
    const unreached = unknown.filter((guest) => !isLate(guest))
    const faults = down.flatMap(({ guest }) => faultBySid.get(guest) ?? [])
    const haResources = guests.map(({ guest, haState = '' }) => ({ sid: guest, requestState: haState }))
    const [leftIgnored] = warnOfLeftIgnored(await services.power.readShutdown(cluster), haResources, caller.language)

    const locate = (guest: ObservedGuest) => translate('guest', { guest: affectedTitle(guest), node: guest.node })
    const locateWithStatus = (guest: ObservedGuest) =>
      `${locate(guest)}: ${guest.condition === 'start-failed' ? context.strings.ha.outlook.startFailed : guest.listedStatus}`
    const locateWithJob = (guest: ObservedGuest) =>
      `${locate(guest)}: ${describeJob(acts.bySid.get(guest.guest)!, caller.language)}`
    const listGuests = (group: readonly ObservedGuest[], describe = locate): string =>
      shortenList(group.map(describe), caller.language, maxGuests).join('\n')
    const incidentLines = incidents.map((incident) =>
      `${titleWithAck(incident, context)} (\`incident show ${incident.id}\`) ${describeUnseenBeginning(incident, context)}`.trim(),
    )

    const counts = { nodeCount: neededNodes.length, runningCount: running.length, guestCount: guests.length }
    const problems: string[] = []
    if (!isQuorate) problems.push(translate('quorumLost'))
    if (unreachable.length > 0) problems.push(translate('offlineCount', { ...counts, count: unreachable.length }))
    if (cutOff.length > 0) problems.push(translate('cutOffCount', { ...counts, count: cutOff.length }))
    if (down.length > 0) problems.push(translate('failedCount', { count: down.length }))
    if (outage) problems.push(outage.summary)
    if (unknownCount > 0) problems.push(translate('unknownCount', { count: unknownCount }))
    if (agentSilent.length > 0) problems.push(translate('agentSilentCount', { count: agentSilent.length }))
    if (paused.length > 0) problems.push(translate('pausedCount', { count: paused.length }))
    if (leftIgnored) problems.push(leftIgnored.summary)
    if (!tasks.isKnown) problems.push(translate('tasksUnknown'))
    if (problems.length === 0 && incidents.length > 0)
      problems.push(translate('incidentCount', { count: incidents.length }))
    const verdict = problems.join(', ') || translate('allUp', counts)

    const card = {
      title: verdict.charAt(0).toUpperCase() + verdict.slice(1),
      fields: [
        ...tonedField(translate('nodes'), unreachable.join(', '), 'bad'),
        ...tonedField(translate('cutOff'), cutOff.join(', '), 'bad'),
        ...tonedField(translate('runningCutOff'), listGuests(runningCutOff), 'warning'),
        ...listNodeActFields(acts, caller.language),
        ...tonedField(translate('failed'), listGuests(failed), 'bad'),
        ...tonedField(translate('frozen'), listGuests(frozen), 'bad'),
        ...tonedField(translate('broken'), listGuests(broken, locateWithStatus), 'bad'),
        ...tonedField(translate('silent'), listGuests(silent), 'bad'),
        ...optionalField(context.strings.labels.storage, outage && describeOutage(outage)),
        ...optionalField(translate('cause'), describeNamedCauses(faults, context)),
        ...tonedField(translate('unknown'), listGuests(unreached), 'unknown'),
        ...optionalField(context.strings.ha.outlook.labels.next, haForecast),
        ...tonedField(translate('late'), listGuests(unknown.filter(isLate)), 'unknown'),
        ...tonedField(translate('unfamiliar'), listGuests(unfamiliar, locateWithStatus), 'unknown'),
        ...tonedField(translate('agentSilent'), listGuests(agentSilent), 'warning'),
        ...tonedField(translate('paused'), listGuests(paused), 'warning'),
        ...tonedField('HA', leftIgnored?.text ?? '', 'warning'),
        ...tonedField(translate('busy'), listGuests(busy), 'busy'),
        ...tonedField(translate('inJob'), listGuests(inJob, locateWithJob), 'busy'),
        ...tonedField(translate('inBackup'), listGuests(inBackup), 'busy'),
        ...optionalField(
          context.strings.common.warning,
          !tasks.isKnown && describeUnread(tasks.reason, context.strings),
        ),
        ...listSpareFields(spares, context.strings),
        ...optionalField(translate('requested'), listGuests(requested, locateWithJob)).map(asDetail),
        ...optionalField(translate('stopped'), listGuests(stopped)).map(asDetail),
        ...optionalField(translate('incidents'), incidentLines.slice(0, maxIncidents).join('\n')),
      ],
      actions: [
        ...offline.map((name) => commandButton(`why ${name}`, translate('why', { name }))),
        ...[...down, ...agentSilent].map(({ guest, name }) =>
          commandButton(`why ${vmidOfSid(guest)}`, translate('why', { name })),
        ),
        ...paused.map(({ guest, name }) =>
          commandButton(`vm resume ${vmidOfSid(guest)}`, translate('resume', { name })),
        ),
      ].slice(0, maxButtons),
    }

    if (!isQuorate) return answer({ ...card, state: 'failed', text: translate('noQuorum') })
    if (offline.length > 0 || down.length > 0 || outage?.state === 'failed') return answer({ ...card, state: 'failed' })
    if (problems.length > 0) return answer({ ...card, state: 'warning' })

    // The text repeats the title, so only programs get it.
    return answer({ ...card, state: 'ok', text: translate('nothing'), abridged: { fields: card.fields } })
  },
})

/**
 * Says what HA does with the guests of the failed nodes, in the words of their incidents. It is empty if they have
 * none.
 */
async function readHaForecast(
  { proxmox, signal }: { proxmox: Proxmox; signal: AbortSignal },
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  context: OutlookContext,
): Promise<string> {
  const waiting = guests.filter(
    (guest) => guest.isUnreachable && isManagedState(guest.haState) && !isStoppedByHa(guest),
  )
  if (waiting.length === 0) return ''

  const ha = await observe(readHa(proxmox, signal))
  if (!ha.isKnown) {
    const sentence = interpolate(context.strings.ha.outlook.forecasts.haUnknown, {
      guests: nameOutlookGuests(waiting, context),
    })
    return `${sentence} ${describeUnread(ha.reason, context.strings)}`
  }

  const sentences = [...new Set(waiting.map(({ node }) => node))].flatMap((name) => {
    const node = outlookNode(ha.value, name)
    const haGuests = outlookGuestsOfNode(ha.value, node, incidents).filter(({ haState }) => isManagedState(haState))
    const facts = { node, guests: haGuests, ...outlookCluster(ha.value) }
    return groupByForecast(facts).map((group) => describeGroup(group, facts, context).sentence)
  })
  return sentences.join(' ')
}

const tonedField = (name: string, value: string, tone: Tone): Field[] => (value === '' ? [] : [{ name, value, tone }])

const groupByCondition = {
  works: 'running',
  answers: 'running',
  silent: 'silent',
  'agent-silent': 'agentSilent',
  stopped: 'stopped',
  paused: 'paused',
  frozen: 'frozen',
  halted: 'broken',
  'start-failed': 'broken',
  'storage-unavailable': 'broken',
  starting: 'busy',
  busy: 'busy',
  'in-backup': 'inBackup',
  unfamiliar: 'unfamiliar',
  unknown: 'unknown',
} as const satisfies Record<SignalledCondition, string>

const groupByCutOffState = { running: 'runningCutOff', stopped: 'stopped' } as const

type Groups = Record<
  (typeof groupByCondition)[SignalledCondition] | 'failed' | 'runningCutOff' | 'inJob' | 'requested',
  ObservedGuest[]
>

function groupGuests(
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  withFault: ReadonlySet<string>,
  jobsBySid: ReadonlyMap<string, OwnJob>,
): Groups {
  const ranBefore = new Map(incidents.flatMap(guestsStillDown).map((affected) => [affected.guest, affected]))
  const groups: Groups = {
    running: [],
    runningCutOff: [],
    failed: [],
    frozen: [],
    broken: [],
    silent: [],
    agentSilent: [],
    paused: [],
    busy: [],
    inBackup: [],
    unfamiliar: [],
    unknown: [],
    stopped: [],
    inJob: [],
    requested: [],
  }

  for (const observed of guests) {
    const before = ranBefore.get(observed.guest)
    const job = jobsBySid.get(observed.guest)
    const isWantedByHa = observed.haState !== undefined && observed.haState !== 'ignored' && !isStoppedByHa(observed)
    const group = observed.cutOff
      ? groupByCutOffState[observed.cutOff.state]
      : groupByCondition[observed.condition ?? 'unknown']
    // A guest that has failed is backed up like any other.
    const hasFailed = before !== undefined || withFault.has(observed.guest) || observed.haState === 'error'

    // After five minutes Proxmox no longer lists the names of an offline node's guests.
    if (group === 'unknown') groups.unknown.push({ ...observed, name: before?.name ?? observed.name })
    else if (group === 'inBackup' && hasFailed) groups.failed.push(observed)
    else if (group !== 'stopped') groups[group].push(observed)
    else if (!hasFailed && isUnderWay(job)) groups.inJob.push(observed)
    else if (hasFailed || isWantedByHa) groups.failed.push(observed)
    else if (job) groups.requested.push(observed)
    else groups.stopped.push(observed)
  }
  return groups
}

/**
 * A disarmed HA does not list what is wanted of its guests. It calls each `freeze`, also one that it was told to keep
 * stopped or that was removed from it. In the mode `ignore`, one that a job has stopped stays `started`.
 */
async function withRequestedStates(
  guests: readonly ObservedGuest[],
  jobsBySid: ReadonlyMap<string, OwnJob>,
  proxmox: Proxmox,
  signal: AbortSignal,
): Promise<readonly ObservedGuest[]> {
  const isInDoubt = ({ guest, haState, running }: ObservedGuest): boolean =>
    !running && (haState === 'freeze' || (haState === 'started' && leavesGuestOff(jobsBySid.get(guest))))
  const entries = guests.some(isInDoubt) ? await observe(proxmox.haStatus({ signal })) : undefined
  if (!entries?.isKnown) return guests

  const states = new Map(
    entries.value.map(({ sid, state, requestState }) => [sid, state === 'ignore' ? 'ignored' : requestState]),
  )
  return guests.map((one) => (isInDoubt(one) ? { ...one, haState: states.get(one.guest) ?? 'ignored' } : one))
}
