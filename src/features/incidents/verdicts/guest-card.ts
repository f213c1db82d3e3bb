/**
 * Writes the card of `why GUEST` from the facts that explain-guest.ts has read.
 *
 * `findReasons` turns the facts into reasons, of which the first is the main text. A node that boots or does not answer
 * takes precedence, and so does an outage of Ceph, the distributed storage.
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

/** These are a problem even if Proxmox lists the guest as running. */
export const severeReasons: readonly ReasonCode[] = ['disk-lost', 'no-quorum', 'error', 'gave-up', 'wrong-node']

/** The text of these reasons names the next step itself. */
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
  manualPowerNodes: readonly string[]
  boots: BootingNodes
  /** Only the node in question is asked. */
  cutOffNodes?: readonly string[]
  /** The unresolved ones. */
  incidents: readonly Incident[]
  /** Why the incidents could not be read. Only they know which stopped guests should be running. */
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

  const actFields = reasons.filter(({ code }) => code === 'own-act').map(toField)
  const boot = clusterFacts.boots.get(node.name)
  const mayStartAtBoot =
    status === 'stopped' && !guest.template && !reasons.some(({ code }) => severeReasons.includes(code))
  if (boot && (mayStartAtBoot || status === 'no-answer')) {
    return {
      title: interpolate(mayStartAtBoot ? guestTexts.notRunning : guestTexts.unclear, values),
      state: 'warning',
      text: describeBoot(node.name, boot, language),
      fields: [...listBootOutlook(node.name, context), ...actFields],
    }
  }

  if (facts.guest.isLate) {
    return {
      title: interpolate(guestTexts.unclear, values),
      state: 'warning',
      text: interpolate(guestTexts.late, values),
      fields: [
        { name: strings.ha.outlook.labels.action, value: `${guestTexts.askAgain}\n\`/pve why ${vmid}\`` },
        ...actFields,
      ],
    }
  }

  // The node is still listed as online, so it may have failed a moment ago.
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
      fields: [...fields, ...actFields],
    }
  }

  const outlook = respectLock(predictOutlook(node), facts, context)
  const isDown = outlook.broken !== ''
  const titleKey = chooseTitle(guest, node, { isDown, hasLostDisk: mainReason?.code === 'disk-lost' })

  // Nothing else helps a guest before its Ceph is back.
  const outage = facts.ceph && !guest.template ? findCephOutage(facts.ceph, language) : undefined
  if (outage?.state === 'failed') {
    const ownFields = reasons.filter(({ code }) => code !== 'disk-lost' && !normalReasons.includes(code)).map(toField)
    return {
      title: interpolate(guestTexts.notWorking, { ...values, state: outage.summary }),
      state: 'failed',
      text: outage.cause,
      fields: [{ name: strings.ha.outlook.labels.action, value: outage.action }, ...ownFields],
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
    // Proxmox shows the shutdown of its node as a stop that root has asked for.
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
  // A node without a network can go on running its guests.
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

function rateReason(reason: ReasonCode | undefined, { isDown }: { isDown: boolean }): State {
  if (reason === undefined) return isDown ? 'failed' : 'info'
  if (normalReasons.includes(reason)) return 'info'
  if (reason === 'paused' || reason === 'paused-by') return 'warning'
  return isDown || severeReasons.includes(reason) ? 'failed' : 'warning'
}
