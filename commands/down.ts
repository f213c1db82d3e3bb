/**
 * The `down` command, which reports which nodes and guests are down.
 *
 * Proxmox alone can't answer this. Its guest list keeps showing a failed node's last report for a while, and a guest
 * that crashed looks just like one that was stopped on purpose. So we query each node directly, and use Quorum's open
 * incidents to tell which guests were running before.
 *
 * A stopped guest is only reported as failed if an open incident lists it, its last start failed, or HA wants it
 * running and no Quorum job is working on it.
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
    // First, read the cluster. `signals` has the latest results from guest agents and probes, and `spares` are nodes
    // that are allowed to be off, which we don't report as down.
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
    // Find the Quorum jobs that explain why a node or guest is off.
    const explainingJobs = await readOwnActs(
      { proxmox, services, cluster, signal },
      {
        offlineNodes: offline,
        sids: guests.filter(({ running }) => !running).map(({ guest }) => guest),
        incidents,
        tasks: tasks.isKnown ? tasks.value : [],
      },
    )
    const correctedGuests = await withRequestedStates(guests, explainingJobs.bySid, proxmox, signal)
    const haForecast = isQuorate ? await readHaForecast({ proxmox, signal }, guests, openIncidents, context) : ''
    const failedStarts = tasks.isKnown
      ? await readFailedStarts({ proxmox, services, cluster, signal }, correctedGuests, tasks.value)
      : []
    const faultBySid = new Map(
      [...incidents.flatMap(activeFaultsOf), ...failedStarts].map((problem) => [problem.fault.guest, problem]),
    )
    // Next, sort the guests into groups. Each group with something to report becomes a field of the reply.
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
    } = groupGuests(correctedGuests, incidents, new Set(faultBySid.keys()), explainingJobs.bySid)
    const down = [...frozen, ...broken, ...silent, ...failed]
    const unknownCount = unknown.length + unfamiliar.length
    const isLate = ({ node }: ObservedGuest): boolean => lateNodes.includes(node)
    const unreached = unknown.filter((guest) => !isLate(guest))
    const faults = down.flatMap(({ guest }) => faultBySid.get(guest) ?? [])
    const haResources = guests.map(({ guest, haState = '' }) => ({ sid: guest, requestState: haState }))
    // Warn if `cluster shutdown` has left guests that HA still ignores.
    const [leftIgnored] = warnOfLeftIgnored(await services.power.readShutdown(cluster), haResources, caller.language)

    const formatGuest = (guest: ObservedGuest) => translate('guest', { guest: affectedTitle(guest), node: guest.node })
    const formatGuestWithStatus = (guest: ObservedGuest) =>
      `${formatGuest(guest)}: ${guest.condition === 'start-failed' ? context.strings.ha.outlook.startFailed : guest.listedStatus}`
    const formatGuestWithJob = (guest: ObservedGuest) =>
      `${formatGuest(guest)}: ${describeJob(explainingJobs.bySid.get(guest.guest)!, caller.language)}`
    const listGuests = (group: readonly ObservedGuest[], describe = formatGuest): string =>
      shortenList(group.map(describe), caller.language, maxGuests).join('\n')
    const incidentLines = incidents.map((incident) =>
      `${titleWithAck(incident, context)} (\`incident show ${incident.id}\`) ${describeUnseenBeginning(incident, context)}`.trim(),
    )

    const counts = { nodeCount: neededNodes.length, runningCount: running.length, guestCount: guests.length }
    // Finally, build the reply. Its title lists every kind of problem that we found.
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
        ...listNodeActFields(explainingJobs, caller.language),
        ...tonedField(translate('failed'), listGuests(failed), 'bad'),
        ...tonedField(translate('frozen'), listGuests(frozen), 'bad'),
        ...tonedField(translate('broken'), listGuests(broken, formatGuestWithStatus), 'bad'),
        ...tonedField(translate('silent'), listGuests(silent), 'bad'),
        ...optionalField(context.strings.labels.storage, outage && describeOutage(outage)),
        ...optionalField(translate('cause'), describeNamedCauses(faults, context)),
        ...tonedField(translate('unknown'), listGuests(unreached), 'unknown'),
        ...optionalField(context.strings.ha.outlook.labels.next, haForecast),
        ...tonedField(translate('late'), listGuests(unknown.filter(isLate)), 'unknown'),
        ...tonedField(translate('unfamiliar'), listGuests(unfamiliar, formatGuestWithStatus), 'unknown'),
        ...tonedField(translate('agentSilent'), listGuests(agentSilent), 'warning'),
        ...tonedField(translate('paused'), listGuests(paused), 'warning'),
        ...tonedField('HA', leftIgnored?.text ?? '', 'warning'),
        ...tonedField(translate('busy'), listGuests(busy), 'busy'),
        ...tonedField(translate('inJob'), listGuests(inJob, formatGuestWithJob), 'busy'),
        ...tonedField(translate('inBackup'), listGuests(inBackup), 'busy'),
        ...optionalField(
          context.strings.common.warning,
          !tasks.isKnown && describeUnread(tasks.reason, context.strings),
        ),
        ...listSpareFields(spares, context.strings),
        ...optionalField(translate('requested'), listGuests(requested, formatGuestWithJob)).map(asDetail),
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

    // The text only repeats the title, so hide it in the chat (`abridged`) and keep it for API clients.
    return answer({ ...card, state: 'ok', text: translate('nothing'), abridged: { fields: card.fields } })
  },
})

/**
 * Describes what HA will do with the guests of the failed nodes, using the same wording as incident messages. Returns
 * an empty string if no HA-managed guest is affected.
 */
async function readHaForecast(
  { proxmox, signal }: { proxmox: Proxmox; signal: AbortSignal },
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  context: OutlookContext,
): Promise<string> {
  const affectedGuests = guests.filter(
    (guest) => guest.isUnreachable && isManagedState(guest.haState) && !isStoppedByHa(guest),
  )
  if (affectedGuests.length === 0) return ''

  const ha = await observe(readHa(proxmox, signal))
  if (!ha.isKnown) {
    const sentence = interpolate(context.strings.ha.outlook.forecasts.haUnknown, {
      guests: nameOutlookGuests(affectedGuests, context),
    })
    return `${sentence} ${describeUnread(ha.reason, context.strings)}`
  }

  const sentences = [...new Set(affectedGuests.map(({ node }) => node))].flatMap((name) => {
    const node = outlookNode(ha.value, name)
    const haGuests = outlookGuestsOfNode(ha.value, node, incidents).filter(({ haState }) => isManagedState(haState))
    const facts = { node, guests: haGuests, ...outlookCluster(ha.value) }
    return groupByForecast(facts).map((group) => describeGroup(group, facts, context).sentence)
  })
  return sentences.join(' ')
}

/** Returns a field with a tone such as `bad` or `warning`, or no field if `value` is empty. */
const tonedField = (name: string, value: string, tone: Tone): Field[] => (value === '' ? [] : [{ name, value, tone }])

/** The group in which the reply lists a guest with each condition. `groupGuests` further splits up `stopped`. */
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

/** The group for a guest whose node is running but cut off from the cluster. */
const groupByCutOffState = { running: 'runningCutOff', stopped: 'stopped' } as const

type Groups = Record<
  (typeof groupByCondition)[SignalledCondition] | 'failed' | 'runningCutOff' | 'inJob' | 'requested',
  ObservedGuest[]
>

/**
 * Sorts the guests into the groups of the reply, mostly by their condition. A stopped guest goes into one of four:
 * - `inJob` if a Quorum job is working on it and nothing shows that it failed
 * - `failed` if it has failed or HA wants it running
 * - `requested` if a Quorum job stopped it
 * - `stopped` otherwise
 * @param sidsWithFault the HA IDs (such as `vm:100`) of the guests with a known fault, such as a failed start
 */
function groupGuests(
  guests: readonly ObservedGuest[],
  incidents: readonly Incident[],
  sidsWithFault: ReadonlySet<string>,
  jobsBySid: ReadonlyMap<string, OwnJob>,
): Groups {
  const incidentGuestsBySid = new Map(incidents.flatMap(guestsStillDown).map((affected) => [affected.guest, affected]))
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
    const incidentGuest = incidentGuestsBySid.get(observed.guest)
    const job = jobsBySid.get(observed.guest)
    const isWantedByHa = observed.haState !== undefined && observed.haState !== 'ignored' && !isStoppedByHa(observed)
    const group = observed.cutOff
      ? groupByCutOffState[observed.cutOff.state]
      : groupByCondition[observed.condition ?? 'unknown']
    // Backups also run on failed guests, so being in a backup must not hide a failure.
    const hasFailed = incidentGuest !== undefined || sidsWithFault.has(observed.guest) || observed.haState === 'error'

    // Prefer the name from the incident. Proxmox stops listing the names of an offline node's guests after five
    // minutes.
    if (group === 'unknown') groups.unknown.push({ ...observed, name: incidentGuest?.name ?? observed.name })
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
 * Returns the guests with `haState` corrected to the state that was requested of HA, where the listed one may be wrong.
 *
 * That happens while HA is disarmed. It then lists every guest as `freeze`, even one that it was told to keep stopped
 * or that was removed from HA. In `ignore` mode, a guest that a job has stopped is still listed as `started`.
 */
async function withRequestedStates(
  guests: readonly ObservedGuest[],
  jobsBySid: ReadonlyMap<string, OwnJob>,
  proxmox: Proxmox,
  signal: AbortSignal,
): Promise<readonly ObservedGuest[]> {
  const mayHaveWrongState = ({ guest, haState, running }: ObservedGuest): boolean =>
    !running && (haState === 'freeze' || (haState === 'started' && leavesGuestOff(jobsBySid.get(guest))))
  const entries = guests.some(mayHaveWrongState) ? await observe(proxmox.haStatus({ signal })) : undefined
  if (!entries?.isKnown) return guests

  const states = new Map(
    entries.value.map(({ sid, state, requestState }) => [sid, state === 'ignore' ? 'ignored' : requestState]),
  )
  return guests.map((observed) =>
    mayHaveWrongState(observed) ? { ...observed, haState: states.get(observed.guest) ?? 'ignored' } : observed,
  )
}
