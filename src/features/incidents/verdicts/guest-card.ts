/**
 * Builds the chat message for `why GUEST` from the facts that `explain-guest.ts` has read. For example, its title may
 * be "VM 100 (web1) is not running", followed by the reason and what to do about it.
 *
 * `findReasons` turns the facts into a list of reasons. Normally the first becomes the main text and the others become
 * "Also" fields. These cases take precedence, in this order:
 *
 * 1. The guest no longer exists.
 * 2. Its node is booting.
 * 3. Its node timed out or doesn't respond.
 * 4. The Ceph cluster that holds its disks has failed.
 */

import { describeOutage, findCephOutage } from '../../../cluster/ceph/storage-outages.ts'
import { describeCondition } from '../../../cluster/guests/describe-guest.ts'
import { type findManaged, type HaSnapshot, judgeHaSnapshot } from '../../../cluster/guests/ha-state.ts'
import { describePrediction, describeUnread } from '../../../cluster/guests/prediction.ts'
import type { OutlookNode } from '../../../cluster/ha/prediction/forecast.ts'
import { describeOutlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import type { ReasonCode } from '../../../cluster/ha/why/reason.ts'
import { groupReasonTexts } from '../../../cluster/ha/why/texts.ts'
import { findReasons } from '../../../cluster/ha/why/why.ts'
import type { WhyFacts } from '../../../cluster/ha/why/why-facts.ts'
import { describeBoot } from '../../../cluster/nodes/boot.ts'
import { type BootingNodes, listBootOutlook } from '../../../cluster/nodes/booting-nodes.ts'
import type { Answer } from '../../../core/command.ts'
import { type GuestCondition, isWorking, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import { defineTexts, interpolate, interpolateUnchecked } from '../../../core/language.ts'
import { commandButton, type Field, type State } from '../../../core/message.ts'
import type { Reason } from '../../../core/observed.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { isLeftOffByDrill } from '../affected.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import type { Incident } from '../incidents.ts'
import { outlookCluster, outlookGuest, outlookNode, predictFailedNode } from '../outlook-facts.ts'
import { leadWithFault, listAdviceFields, normalReasons, respectLock } from './guest-advice.ts'

/** Reasons that count as a failure even if Proxmox lists the guest as running. */
export const severeReasons: readonly ReasonCode[] = ['disk-lost', 'no-quorum', 'error', 'gave-up', 'wrong-node']

/** Reasons whose text already says what to do, so we leave out the separate advice. */
const reasonsWithNextStep: readonly ReasonCode[] = ['disk-lost', 'disarmed', 'template', 'is-template', 'clearing']

const en = {
  running: '{guest} is running on {node}',
  notRunning: '{guest} is not running',
  notWorking: '{guest} does not work: {state}',
  diskLost: '{guest} cannot reach its disk on {node}',
  paused: '{guest} is paused on {node}',
  busy: '{guest} on {node}: {state}',
  inBackup: '{guest} is not running, and is being backed up',
  unread: 'Some details could not be read.',
  isTemplate: '{guest} is a template',
  unclear: '{guest}: state unknown',
  noAnswer: 'Its node {node} does not answer.',
  late: 'Its node {node} did not answer in time. The cluster lists it as online.',
  ifFailed: 'If {node} has failed: {next}',
  askAgain: 'Ask again in 10 seconds.',
  also: 'Also',
  unknown: 'The reason is unknown: neither HA nor its last tasks say anything about it. See: vm show {vmid}',
  leftOff: 'It ran before a drill, which did not start it again. See: drill report',
  isSlow: 'Slow? Show its load',
} as const

const texts = defineTexts({
  en,
  es: {
    running: '{guest} está en ejecución en {node}',
    notRunning: '{guest} no está en ejecución',
    notWorking: '{guest} no funciona: {state}',
    diskLost: '{guest} no llega a su disco en {node}',
    paused: '{guest} está en pausa en {node}',
    busy: '{guest} en {node}: {state}',
    inBackup: '{guest} no está en ejecución, y se está respaldando',
    unread: 'No se pudieron leer algunos detalles.',
    isTemplate: '{guest} es una plantilla',
    unclear: '{guest}: estado desconocido',
    noAnswer: 'Su nodo {node} no responde.',
    late: 'Su nodo {node} no respondió a tiempo. El clúster lo muestra en línea.',
    ifFailed: 'Si {node} falló: {next}',
    askAgain: 'Pregunta otra vez en 10 segundos.',
    also: 'Además',
    unknown: 'El motivo es desconocido: ni HA ni sus últimas tareas dicen nada. Mira: vm show {vmid}',
    leftOff: 'Estaba en ejecución antes de un simulacro, y no se inició otra vez. Mira: drill report',
    isSlow: '¿Hay lentitud? Ver su carga',
  },
})

export interface ClusterSituation extends HaSnapshot {
  /** The nodes that Quorum can't power on remotely. */
  manualPowerNodes: readonly string[]
  boots: BootingNodes
  /** Nodes that are running but cut off from the cluster. We only check the node that the question is about. */
  cutOffNodes?: readonly string[]
  /** The cluster's unresolved incidents. */
  incidents: readonly Incident[]
  /** Set if the incidents couldn't be read. Without them we can't tell which stopped guests should be running. */
  unread?: Reason
}

export type ExplainedGuest = Omit<ReturnType<typeof findManaged>, 'resource'>

export function describeGuest(
  clusterFacts: ClusterSituation,
  { vmid, title, guest: listed }: ExplainedGuest,
  facts: WhyFacts,
  context: RenderContext,
): Answer {
  const { strings, language } = context
  const guestTexts = texts[language]
  // Clusters that use HA groups instead of HA rules need different wording for some reasons.
  const groupReasons: Partial<Record<ReasonCode, string>> = clusterFacts.groups ? groupReasonTexts[language] : {}
  const reasons = leadWithFault(findReasons(facts), facts).map(({ code, values, prediction, raw, repair }) => {
    const statement = interpolateUnchecked(groupReasons[code] ?? strings.ha.reasons[code], { ...values, vmid }).trim()
    const sentence = prediction ? `${statement} ${describePrediction(prediction, strings)[1]}` : statement
    return { code, repair, text: raw ? `${sentence}\n${raw}` : sentence }
  })
  const [mainReason, ...otherReasons] = reasons
  const text = mainReason?.text ?? interpolate(guestTexts.unknown, { vmid })
  const toField = (reason: { text: string }): Field => ({ name: guestTexts.also, value: reason.text })
  const otherFields = otherReasons.map(toField)
  if (!listed || !facts.guest) return { title, state: 'failed', text, fields: otherFields }

  const { status, isSilent, lock, backup } = facts.guest
  const isUnclear = status === 'no-answer' || (isSilent && isWorking(listed))
  const guest: Guest = { ...listed, backup, status: isUnclear ? 'unknown' : (status as Guest['status']) }
  if (lock !== undefined) guest.lock = lock
  const node = outlookNode(clusterFacts, guest.node)
  const values = { guest: title, node: node.name, state: describeCondition(guest, strings) }
  const unread = facts.unread ?? clusterFacts.unread
  // Predicts what will happen next and what the user should do, assuming that the node is in the given state.
  const predictOutlook = (assumedNode: OutlookNode) => {
    const recoveries =
      assumedNode.state === 'online' ? undefined : predictFailedNode(clusterFacts, node.name, clusterFacts.incidents)
    const recovery = recoveries?.get(facts.sid)
    const guests = [{ ...outlookGuest(clusterFacts, guest, judgeHaSnapshot(clusterFacts)), recovery }]
    const { manualPowerNodes } = clusterFacts
    return describeOutlook(
      { node: assumedNode, guests, ...outlookCluster(clusterFacts), manualPowerNodes, unread },
      context,
    )
  }

  const jobFields = reasons.filter(({ code }) => code === 'own-act').map(toField)
  const boot = clusterFacts.boots.get(node.name)
  const mayStartAtBoot =
    status === 'stopped' && !guest.template && !reasons.some(({ code }) => severeReasons.includes(code))
  if (boot && (mayStartAtBoot || status === 'no-answer')) {
    return {
      title: interpolate(mayStartAtBoot ? guestTexts.notRunning : guestTexts.unclear, values),
      state: 'warning',
      text: describeBoot(node.name, boot, language),
      fields: [...listBootOutlook(node.name, context), ...jobFields],
    }
  }

  if (facts.guest.isLate) {
    return {
      title: interpolate(guestTexts.unclear, values),
      state: 'warning',
      text: interpolate(guestTexts.late, values),
      fields: [
        { name: strings.ha.outlook.labels.action, value: `${guestTexts.askAgain}\n\`/pve why ${vmid}\`` },
        ...jobFields,
      ],
    }
  }

  // The node is still listed as online but may have just failed, so say what would happen in that case.
  if (status === 'no-answer') {
    const next = interpolate(guestTexts.ifFailed, {
      node: node.name,
      next: predictOutlook({ ...node, state: 'offline' }).next,
    })
    const fields = outlookFields({ broken: '', next, action: guestTexts.askAgain, commands: [`why ${vmid}`] }, strings)
    return {
      title: interpolate(guestTexts.unclear, values),
      state: 'warning',
      text: interpolate(guestTexts.noAnswer, values),
      fields: [...fields, ...jobFields],
    }
  }

  const outlook = respectLock(predictOutlook(node), facts, context)
  const isDown = outlook.broken !== ''
  const titleKey = chooseTitle(guest, node, { isDown, hasLostDisk: mainReason?.code === 'disk-lost' })

  // If Ceph has failed, give only that advice, because nothing else will help until it is back.
  const outage = facts.ceph && !guest.template ? findCephOutage(facts.ceph, language) : undefined
  if (outage?.state === 'failed') {
    const guestFaultFields = reasons
      .filter(({ code }) => code !== 'disk-lost' && !normalReasons.includes(code))
      .map(toField)
    return {
      title: interpolate(guestTexts.notWorking, { ...values, state: outage.summary }),
      state: 'failed',
      text: outage.cause,
      fields: [{ name: strings.ha.outlook.labels.action, value: outage.action }, ...guestFaultFields],
    }
  }

  const hasAdvice = outlook.action !== strings.ha.outlook.nothingToDo
  if (outage) otherFields.push({ name: 'Ceph', value: describeOutage(outage), tone: 'unknown' })
  if (unread && outlook.next !== '')
    otherFields.push(toField({ text: `${guestTexts.unread} ${describeUnread(unread, strings)}` }))

  const hasNextStep =
    (mainReason !== undefined && reasonsWithNextStep.includes(mainReason.code)) || (outage && !hasAdvice)
  const card: Answer = {
    title: interpolate(guestTexts[titleKey], values),
    state: rateReason(mainReason?.code, { isDown }),
    text,
    fields: hasNextStep ? otherFields : [...listAdviceFields(outlook, reasons, context), ...otherFields],
  }
  if (node.isCutOff) {
    const cutOff = interpolate(strings.ha.outlook.cutOff, values)
    card.text = mainReason?.code === 'node-offline' ? cutOff : `${cutOff} ${text}`
  }
  if (status === 'stopped' && clusterFacts.incidents.some((incident) => isLeftOffByDrill(incident, facts.sid))) {
    // A drill shut down the guest's node and didn't restart the guest. Proxmox shows that as a stop requested by root,
    // which would look intentional.
    const looksIntended = mainReason === undefined || normalReasons.includes(mainReason.code)
    if (looksIntended) return { ...card, state: 'failed', text: guestTexts.leftOff }
  }
  if (card.state === 'info' && !isDown && (hasAdvice || outage)) card.state = 'warning'
  if (card.state === 'info' && titleKey === 'running') card.actions = [commandButton(`top ${vmid}`, guestTexts.isSlow)]
  return card
}

type TitleKey =
  | 'running'
  | 'notRunning'
  | 'notWorking'
  | 'diskLost'
  | 'paused'
  | 'busy'
  | 'inBackup'
  | 'isTemplate'
  | 'unclear'

function chooseTitle(
  guest: Guest,
  node: OutlookNode,
  { isDown, hasLostDisk }: { isDown: boolean; hasLostDisk: boolean },
): TitleKey {
  if (guest.template) return 'isTemplate'
  // The state is unclear unless the node is known to be off, since a node without network may still run its guests.
  if (node.state !== 'online') return isDown && !node.isOff ? 'unclear' : 'notRunning'

  const condition = judgeGuest({ ...guest, isStorageUnavailable: hasLostDisk })
  return titleByCondition[condition]
}

const titleByCondition: Record<GuestCondition, TitleKey> = {
  works: 'running',
  stopped: 'notRunning',
  paused: 'paused',
  frozen: 'notWorking',
  halted: 'notWorking',
  'start-failed': 'notWorking',
  'storage-unavailable': 'diskLost',
  starting: 'busy',
  busy: 'busy',
  'in-backup': 'inBackup',
  unfamiliar: 'unclear',
  unknown: 'unclear',
}

/** Returns the severity of the reply, based on its main reason and whether the guest is down. */
function rateReason(reason: ReasonCode | undefined, { isDown }: { isDown: boolean }): State {
  if (reason === undefined) return isDown ? 'failed' : 'info'
  if (normalReasons.includes(reason)) return 'info'
  if (reason === 'paused' || reason === 'paused-by') return 'warning'
  return isDown || severeReasons.includes(reason) ? 'failed' : 'warning'
}
