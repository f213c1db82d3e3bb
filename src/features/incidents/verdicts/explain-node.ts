/**
 * Builds the reply to `why NODE`, such as `why pve2`: how the node's guests are affected, and why it went down.
 *
 * `describeNode` handles these cases in order:
 *
 * 1. The node is running but cut off from the cluster.
 * 2. The node is still booting.
 * 3. The node is online. We show the "verdict", which is the cause of its last outage according to its own log.
 * 4. The node is listed as online but doesn't respond. We tell the user to ask again.
 * 5. The node is offline. Only the other nodes' logs can show whether it left cleanly or disappeared.
 */
import type { StorageOutage } from '../../../cluster/ceph/storage-outages.ts'
import type { HaSnapshot } from '../../../cluster/guests/ha-state.ts'
import { type Step, toStepButtons } from '../../../cluster/ha/prediction/dead-node-step.ts'
import { describeOutlook, type Outlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import { describeQdevice } from '../../../cluster/hosts/describe-qdevice.ts'
import { listNodesWithView, type Qdevice } from '../../../cluster/hosts/quorum.ts'
import { describeBoot } from '../../../cluster/nodes/boot.ts'
import { type BootingNodes, listBootOutlook } from '../../../cluster/nodes/booting-nodes.ts'
import {
  adviseOn,
  listVerdictDetails,
  suggestLogCommand,
  summarizeVerdict,
} from '../../../cluster/nodes/logs/describe-verdict.ts'
import { describeMissingPrivilege } from '../../../cluster/nodes/logs/show-log.ts'
import { hasRebooted } from '../../../cluster/nodes/logs/verdict.ts'
import type { Answer } from '../../../core/command.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Reason } from '../../../core/observed.ts'
import { isRoleAtLeast, type Role } from '../../../core/roles.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type { OwnJob } from '../../../core/work/own-work.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import { listStartStep, writeStartLine } from '../cards/start-step.ts'
import { describeUnseenBeginning } from '../faults/time-ranges.ts'
import type { Incident } from '../incidents.ts'
import { outlookCluster, outlookGuestsOfNode, outlookNode } from '../outlook-facts.ts'
import { describeAct, isUnderWay } from '../own-acts.ts'
import { deferToJob } from './guest-jobs.ts'
import type { NodeHistory, RejoinedNode } from './node-history.ts'

const en = {
  online: 'Node {node} is online',
  onlineAgain: 'Node {node} is online; it booted {time} ago',
  booting: 'Node {node} is booting',
  offline: 'Node {node} is offline',
  offlineFor: 'Node {node} has been offline for about {time}',
  cutOff: 'Node {node} is on, but cut off from the cluster',
  cutOffCause: 'It answers Quorum, and reports that it has no quorum.',
  silent: 'Node {node} does not answer',
  silentText: 'The cluster lists it as online. It may be busy, have failed a moment ago, or still be starting.',
  late: 'Node {node} did not answer in time',
  lateText: 'The cluster lists it as online. It may be busy.',
  askAgain: 'Ask again in 10 seconds.',
  inMaintenance: 'It is in maintenance: HA moves its guests to other nodes.',
  nobodyAffected: 'No guest is affected.',
  notAllClear: 'Quorum cannot confirm that all is well with its guests.',
  allRunning: 'Nothing is wrong with its guests.',
  incident: 'Incident',
  lastBoot: 'Last boot',
  showLog: 'Show the log',
  grant: 'Give Quorum the missing privilege, and ask again.',
  cause: 'Cause',
  vanished:
    '{survivor} lost contact with it ({at}), without notice. A power cut, crash or network fault looks like that.',
  announced: '{survivor} saw it leave the cluster in an orderly way ({at}), as it does in a shutdown.',
  unknownYet: 'The cause is unknown so far.',
} as const

const texts = defineTexts({
  en,
  es: {
    online: 'El nodo {node} está en línea',
    onlineAgain: 'El nodo {node} está en línea; arrancó hace {time}',
    booting: 'El nodo {node} está arrancando',
    offline: 'El nodo {node} está fuera de línea',
    offlineFor: 'El nodo {node} está fuera de línea desde hace unos {time}',
    cutOff: 'El nodo {node} está encendido, pero desconectado del clúster',
    cutOffCause: 'Le responde a Quorum e informa que no tiene quórum.',
    silent: 'El nodo {node} no responde',
    silentText:
      'El clúster lo muestra en línea. Puede estar ocupado, haber fallado hace un momento, o estar arrancando todavía.',
    late: 'El nodo {node} no respondió a tiempo',
    lateText: 'El clúster lo muestra en línea. Puede estar ocupado.',
    askAgain: 'Pregunta otra vez en 10 segundos.',
    inMaintenance: 'Está en mantenimiento: HA migra sus guests a otros nodos.',
    nobodyAffected: 'Ningún guest está afectado.',
    notAllClear: 'Quorum no puede confirmar que sus guests estén bien.',
    allRunning: 'Sus guests están bien.',
    incident: 'Incidente',
    lastBoot: 'Último arranque',
    showLog: 'Ver el registro',
    grant: 'Dale a Quorum el privilegio que falta y pregunta otra vez.',
    cause: 'Causa',
    vanished:
      '{survivor} perdió el contacto con él ({at}), sin aviso. Un corte de energía, un cuelgue y una falla de red se ven igual.',
    announced: '{survivor} lo vio salir del clúster de forma ordenada ({at}), como ocurre en un apagado.',
    unknownYet: 'La causa se desconoce por ahora.',
  },
})

interface NodeFacts {
  name: string
  snapshot: HaSnapshot & {
    manualPowerNodes: readonly string[]
    boots: BootingNodes
    cutOffNodes?: readonly string[]
    unread?: Reason
  }
  /** An outage of a storage that the node's guests may use. */
  outage?: StorageOutage | undefined
  qdevice?: Qdevice | undefined
  /** The cluster's unresolved incidents. */
  incidents: readonly Incident[]
  history: NodeHistory
  /** The Quorum job that is taking the node down on purpose, or has left it off. */
  job: OwnJob | undefined
  /** The role of the user who ran the command. */
  role: Role | undefined
}

/** The parts of the reply that describe the present, and don't depend on the node's history. */
interface CurrentState {
  node: string
  /** What is broken, what will happen next, and what the user should do. */
  outlook: Outlook
  guestsText: string
  incidentFields: Field[]
}

/**
 * Builds the reply. If a Quorum job took the node down, mentions that job. While the job is running, our advice is to
 * follow it, unless a storage has failed or the cluster has lost quorum.
 */
export function explainNode(facts: NodeFacts, context: RenderContext): Answer {
  const { job, snapshot, outage, history } = facts
  const card = describeNode(facts, context)
  if (!job) return card

  // An offline node's card already has the job as its cause.
  const isOffline = history.state === 'down' && !snapshot.cutOffNodes?.includes(facts.name)
  if (!isOffline) card.text = `${describeAct(job, context.language)}\n${card.text}`

  const hasFault = outage?.state === 'failed' || !outlookCluster(snapshot).hasQuorum
  return isUnderWay(job) && !hasFault ? deferToJob(card, job, context) : card
}

function describeNode(
  { name, snapshot, incidents, history, outage, qdevice, role, job }: NodeFacts,
  context: RenderContext,
): Answer {
  const strings = texts[context.language]
  // Work out what is broken, what will happen next and what to do. All of the cases below start from this "outlook".
  const node = outlookNode(snapshot, name)
  const guests = outlookGuestsOfNode(snapshot, node, incidents)
  const { manualPowerNodes } = snapshot
  // Set if some data couldn't be read, in which case we can't claim that the guests are fine.
  const unread = snapshot.unread ?? snapshot.hidden?.[0]?.reason
  const outlook = describeOutlook({ node, guests, ...outlookCluster(snapshot), manualPowerNodes, unread }, context)
  // One button starts all the stopped guests, in place of a command for each.
  const startSteps = listStartStep(outlook.guestsToStart, context)
  const startLines = new Set(outlook.guestsToStart.map(writeStartLine))
  outlook.commands = outlook.commands.filter((line) => !startLines.has(line))
  if (outage) {
    outlook.broken = `${outage.cause} ${outlook.broken}`.trim()
    outlook.action = prependAdvice(outage.action, outlook, context)
  }

  let defaultGuestsText = strings.notAllClear
  if (node.state === 'online' && isClear(outlook, context)) defaultGuestsText = strings.allRunning
  else if (node.state !== 'online' && !unread) defaultGuestsText = strings.nobodyAffected

  // If the node has lost its connection to the QDevice (the external tie-breaker vote), mention that first.
  const lacksVote = listNodesWithView(qdevice, 'ended', 'disconnected').includes(name)
  const qdeviceNote = lacksVote && describeQdevice(qdevice, context.language)
  if (qdeviceNote) outlook.action = prependAdvice(qdeviceNote.text, outlook, context)

  const sentences = [outlook.broken || defaultGuestsText]
  if (snapshot.manager?.nodes[name] === 'maintenance') sentences.push(strings.inMaintenance)

  const incidentFields = incidents
    .filter((incident) => incident.node === name)
    .map((incident) => ({
      name: strings.incident,
      value: `${describeUnseenBeginning(incident, context)} \`/pve incident show ${incident.id}\``.trim(),
    }))
  const current = { node: name, outlook, guestsText: sentences.join(' '), incidentFields }

  // The log lines behind a cause aren't on the card. This button posts them in its thread.
  const offerLog = (line: string): Step[] => (isRoleAtLeast(role, 'operator') ? [{ line, label: strings.showLog }] : [])

  // Choose the reply, going through the five cases at the top of this file.
  if (node.isCutOff) {
    const fields = [...outlookFields(outlook, context.strings), ...incidentFields]
    const text = `${strings.cutOffCause}\n${current.guestsText}`
    return { title: interpolate(strings.cutOff, { node: name }), state: 'failed', text, fields }
  }

  const boot = snapshot.boots.get(name)
  if (boot) {
    const fields = [...listBootOutlook(name, context), ...incidentFields]
    if (history.state === 'back')
      fields.push({ name: strings.cause, value: summarizeVerdict(history.verdict, context) })

    const text = describeBoot(name, boot, context.language)
    return { title: interpolate(strings.booting, { node: name }), state: 'warning', text, fields }
  }

  if (history.state === 'back') {
    const { verdict } = history
    const card = describeOnline(current, history, context)
    const hasLog = verdict.evidence.length > 0 || verdict.endedAtSeconds !== undefined || verdict.cause === 'unread'
    const logSteps = hasLog ? offerLog(suggestLogCommand(verdict)) : []
    return { ...card, actions: toStepButtons([...startSteps, ...logSteps]) }
  }
  if (history.state === 'silent') return describeSilent(current, history, context)

  const title =
    node.offlineSeconds === undefined
      ? interpolate(strings.offline, { node: name })
      : interpolate(strings.offlineFor, { node: name, time: formatDuration(node.offlineSeconds) })
  // The node's incident only adds something if Quorum didn't see the failure begin.
  const isUnseen = incidents.some((incident) => incident.node === name && describeUnseenBeginning(incident, context))
  const fields = outlookFields(outlook, context.strings)
  if (isUnseen) fields.push(...incidentFields)
  if (history.deniedToken !== undefined) fields.push(...describeMissingPrivilege(history.deniedToken, context.language))

  const survivor = history.departure?.evidence[0]?.node
  const logSteps = survivor === undefined ? [] : offerLog(`node log ${survivor} service:corosync since:1d`)
  // A Quorum job that took the node down replaces the cause that we inferred from the other nodes' logs.
  const cause = job ? describeAct(job, context.language) : describeDeparture(history, context)
  const actions = toStepButtons([...outlook.nodeSteps, ...logSteps])
  return { title, state: 'failed', text: `${cause}\n${current.guestsText}`, fields, actions }
}

/** Prepends `step` to the outlook's advice, or returns just `step` if the advice is "Nothing to do". */
const prependAdvice = (step: string, { action }: Outlook, { strings }: RenderContext): string =>
  action === strings.ha.outlook.nothingToDo ? step : `${step}\n${action}`

const isClear = ({ broken, action }: Outlook, { strings }: RenderContext): boolean =>
  broken === '' && action === strings.ha.outlook.nothingToDo

/** Describes an online node. A recent outage is the main text, while an older one becomes a "Last boot" field. */
function describeOnline(
  current: CurrentState,
  { verdict, uptimeSeconds, isRecent }: RejoinedNode,
  context: RenderContext,
): Answer {
  const { node, outlook, guestsText, incidentFields } = current
  const strings = texts[context.language]
  const verdictText = [`${summarizeVerdict(verdict, context)}.`, ...listVerdictDetails(verdict, context)].join(' ')
  const privilegeFields = verdict.token === undefined ? [] : describeMissingPrivilege(verdict.token, context.language)
  const guestsState = isClear(outlook, context) ? 'ok' : 'warning'

  if (!isRecent) {
    const bootedAt = timestampMarkup(verdict.bootedAtSeconds * 1000, context)
    const lastBoot = { name: strings.lastBoot, value: `${bootedAt}: ${verdictText}` }
    const fields = [...outlookFields(outlook, context.strings), ...incidentFields, lastBoot, ...privilegeFields]
    return { title: interpolate(strings.online, { node }), state: guestsState, text: guestsText, fields }
  }

  const advice = verdict.cause === 'no-privilege' ? strings.grant : adviseOn(verdict, context)
  const title = hasRebooted(verdict) ? strings.onlineAgain : strings.online
  return {
    title: interpolate(title, { node, time: formatDuration(uptimeSeconds) }),
    state: advice === undefined ? guestsState : 'warning',
    text: `${verdictText}\n${guestsText}`,
    fields: [...listOutlookFields(outlook, advice, context), ...incidentFields, ...privilegeFields],
  }
}

/** Returns the outlook's fields, with `advice` about the node appended or replacing "Nothing to do". */
function listOutlookFields(outlook: Outlook, advice: string | undefined, { strings }: RenderContext): Field[] {
  const fields = outlookFields(outlook, strings)
  if (advice === undefined) return fields

  // The last field is always "What to do".
  const action = fields.at(-1)!
  action.value = outlook.action === strings.ha.outlook.nothingToDo ? advice : `${action.value}\n${advice}`
  return fields
}

function describeSilent(
  { node, outlook, incidentFields }: CurrentState,
  { isLate }: Extract<NodeHistory, { state: 'silent' }>,
  context: RenderContext,
): Answer {
  const strings = texts[context.language]
  const advice = `${strings.askAgain}\n\`/pve why ${node}\``
  return {
    title: interpolate(isLate ? strings.late : strings.silent, { node }),
    state: 'warning',
    text: [isLate ? strings.lateText : strings.silentText, outlook.broken].join(' ').trim(),
    fields: [...listOutlookFields(outlook, advice, context), ...incidentFields],
  }
}

/** Describes what the other nodes' logs say about how an offline node left. */
function describeDeparture({ departure }: Extract<NodeHistory, { state: 'down' }>, context: RenderContext): string {
  const strings = texts[context.language]
  return departure
    ? interpolate(strings[departure.manner], {
        survivor: departure.evidence[0]?.node ?? context.strings.common.unknown,
        at: timestampMarkup(departure.atSeconds * 1000, context),
      })
    : strings.unknownYet
}
