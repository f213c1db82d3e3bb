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
 * 5. The guest is stranded on a node that lacks one of its disks.
 */

import { describeOutage, findCephOutage, type StorageOutage } from '../../../cluster/ceph/storage-outages.ts'
import { describeCondition } from '../../../cluster/guests/describe-guest.ts'
import { type findManaged, type HaSnapshot, judgeHaSnapshot } from '../../../cluster/guests/ha-state.ts'
import { describePrediction, describeUnread } from '../../../cluster/guests/prediction.ts'
import { toStepButtons } from '../../../cluster/ha/prediction/dead-node-step.ts'
import type { OutlookNode } from '../../../cluster/ha/prediction/forecast.ts'
import { describeOutlook, type Outlook, outlookFields } from '../../../cluster/ha/prediction/outlook.ts'
import type { ReasonCode, WhyReason } from '../../../cluster/ha/why/reason.ts'
import { describeStrandedSteps } from '../../../cluster/ha/why/stranded-steps.ts'
import { findReasons } from '../../../cluster/ha/why/why.ts'
import type { WhyFacts, WhyGuest } from '../../../cluster/ha/why/why-facts.ts'
import { describeBoot } from '../../../cluster/nodes/boot.ts'
import { type BootingNodes, listBootOutlook } from '../../../cluster/nodes/booting-nodes.ts'
import type { Answer } from '../../../core/command.ts'
import { isWorking } from '../../../core/evidence/guest-condition.ts'
import { defineTexts, interpolate, interpolateUnchecked } from '../../../core/language.ts'
import { commandButton, type Field } from '../../../core/message.ts'
import type { Reason } from '../../../core/observed.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { isLeftOffByDrill } from '../affected.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import type { Incident } from '../incidents.ts'
import { outlookCluster, outlookGuest, outlookNode, predictFailedNode } from '../outlook-facts.ts'
import { leadWithFault, listAdviceFields, normalReasons, respectLock } from './guest-advice.ts'
import { chooseTitleKey, rateGuestCard, severeReasons } from './guest-headline.ts'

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

interface FormattedReason {
  code: ReasonCode
  repair: WhyReason['repair']
  text: string
}

/** Everything that the cards for an existing guest are built from. */
interface GuestReport {
  vmid: number
  guest: Guest
  /** The status that the guest's own node reports, or `no-answer` if the node doesn't respond. */
  status: string
  node: OutlookNode
  /** The reasons, with the main one first. */
  reasons: readonly FormattedReason[]
  /** The values for the placeholders in `texts`. */
  values: { guest: string; node: string; state: string }
  /** Why some of the guest's or the cluster's facts couldn't be read. */
  unread: Reason | undefined
  facts: WhyFacts
  clusterFacts: ClusterSituation
}

export function describeGuest(
  clusterFacts: ClusterSituation,
  { vmid, title, guest: listed }: ExplainedGuest,
  facts: WhyFacts,
  context: RenderContext,
): Answer {
  const reasons = formatReasons(facts, vmid, context)
  // The guest no longer exists, but HA still has an entry for it.
  if (!listed || !facts.guest) {
    const fields = listAlsoFields(reasons.slice(1), context)
    return { title, state: 'failed', text: describeMainReason(reasons, vmid, context), fields }
  }

  const { status, isLate } = facts.guest
  const guest = withReportedState(listed, facts.guest)
  const node = outlookNode(clusterFacts, guest.node)
  const values = { guest: title, node: node.name, state: describeCondition(guest, context.strings) }
  const unread = facts.unread ?? clusterFacts.unread
  const report: GuestReport = { vmid, guest, status, node, reasons, values, unread, facts, clusterFacts }

  const bootCard = describeBootingNode(report, context)
  if (bootCard) return bootCard
  if (isLate) return describeLateNode(report, context)
  if (status === 'no-answer') return describeSilentNode(report, context)

  const outage = facts.ceph && !guest.template ? findCephOutage(facts.ceph, context.language) : undefined
  if (outage?.state === 'failed') return describeCephFailure(report, outage, context)
  return describeStranded(report, context) ?? describeByReasons(report, outage, context)
}

function formatReasons(facts: WhyFacts, vmid: number, { strings }: RenderContext): FormattedReason[] {
  return leadWithFault(findReasons(facts), facts).map(({ code, values, prediction, raw, repair }) => {
    const statement = interpolateUnchecked(strings.ha.reasons[code], { ...values, vmid }).trim()
    // `describePrediction` returns what would happen to the guest and why. We only need the why.
    const sentence = prediction ? `${statement} ${describePrediction(prediction, strings)[1]}` : statement
    // `raw` is Proxmox's original error message.
    return { code, repair, text: raw ? `${sentence}\n${raw}` : sentence }
  })
}

const describeMainReason = (reasons: readonly FormattedReason[], vmid: number, { language }: RenderContext): string =>
  reasons[0]?.text ?? interpolate(texts[language].unknown, { vmid })

const listAlsoFields = (reasons: readonly FormattedReason[], { language }: RenderContext): Field[] =>
  reasons.map(({ text }) => ({ name: texts[language].also, value: text }))

/** Returns a field for the Quorum job that explains the guest's state, if there is one. */
function listJobFields({ reasons }: GuestReport, context: RenderContext): Field[] {
  const jobReasons = reasons.filter(({ code }) => code === 'own-act')
  return listAlsoFields(jobReasons, context)
}

/** Updates the guest from the cluster-wide list with what its own node reports. */
function withReportedState(listed: Guest, { status, isSilent, lock, backup }: WhyGuest): Guest {
  // If the node responds, but not about a guest that should be running, the guest's process may be hanging.
  const mayHang = isSilent && isWorking(listed)
  const isUnclear = status === 'no-answer' || mayHang
  const guest: Guest = { ...listed, backup, status: isUnclear ? 'unknown' : (status as Guest['status']) }
  if (lock !== undefined) guest.lock = lock
  return guest
}

/** Predicts what will happen next and what the user should do, assuming that the node is in the given state. */
function predictOutlook(report: GuestReport, node: OutlookNode, context: RenderContext): Outlook {
  const { guest, unread, facts, clusterFacts } = report
  const { incidents, manualPowerNodes } = clusterFacts
  const recoveries = node.state === 'online' ? undefined : predictFailedNode(clusterFacts, node.name, incidents)
  const recovery = recoveries?.get(facts.sid)
  const guests = [{ ...outlookGuest(clusterFacts, guest, judgeHaSnapshot(clusterFacts)), recovery }]
  return describeOutlook({ node, guests, ...outlookCluster(clusterFacts), manualPowerNodes, unread }, context)
}

/** Builds the card for a booting node. Returns `undefined` unless a boot explains the guest's state. */
function describeBootingNode(report: GuestReport, context: RenderContext): Answer | undefined {
  const { guest, status, node, reasons, values, clusterFacts } = report
  const boot = clusterFacts.boots.get(node.name)
  if (!boot) return undefined

  const hasSevereReason = reasons.some(({ code }) => severeReasons.includes(code))
  const mayStartAtBoot = status === 'stopped' && !guest.template && !hasSevereReason
  if (!mayStartAtBoot && status !== 'no-answer') return undefined

  const guestTexts = texts[context.language]
  return {
    title: interpolate(mayStartAtBoot ? guestTexts.notRunning : guestTexts.unclear, values),
    state: 'warning',
    text: describeBoot(node.name, boot, context.language),
    fields: [...listBootOutlook(node.name, context), ...listJobFields(report, context)],
  }
}

/** Builds the card for a node whose request timed out. */
function describeLateNode(report: GuestReport, context: RenderContext): Answer {
  const { vmid, values } = report
  const guestTexts = texts[context.language]
  const advice = {
    name: context.strings.ha.outlook.labels.action,
    value: `${guestTexts.askAgain}\n\`/pve why ${vmid}\``,
  }
  return {
    title: interpolate(guestTexts.unclear, values),
    state: 'warning',
    text: interpolate(guestTexts.late, values),
    fields: [advice, ...listJobFields(report, context)],
  }
}

/** Builds the card for a node that doesn't respond. */
function describeSilentNode(report: GuestReport, context: RenderContext): Answer {
  const { vmid, node, values } = report
  const guestTexts = texts[context.language]

  // The node is still listed as online but may have just failed, so say what would happen in that case.
  const ifFailed = predictOutlook(report, { ...node, state: 'offline' }, context)
  const next = interpolate(guestTexts.ifFailed, { node: node.name, next: ifFailed.next })
  const outlook = { next, action: guestTexts.askAgain, commands: [`why ${vmid}`] }
  return {
    title: interpolate(guestTexts.unclear, values),
    state: 'warning',
    text: interpolate(guestTexts.noAnswer, values),
    fields: [...outlookFields(outlook, context.strings), ...listJobFields(report, context)],
  }
}

/** Builds the card for a failed Ceph. It only gives that advice, because nothing else will help until Ceph is back. */
function describeCephFailure({ reasons, values }: GuestReport, outage: StorageOutage, context: RenderContext): Answer {
  const advice = { name: context.strings.ha.outlook.labels.action, value: outage.action }
  const guestFaults = reasons.filter(({ code }) => code !== 'disk-lost' && !normalReasons.includes(code))
  return {
    title: interpolate(texts[context.language].notWorking, { ...values, state: outage.summary }),
    state: 'failed',
    text: outage.cause,
    fields: [advice, ...listAlsoFields(guestFaults, context)],
  }
}

/** Builds the card for a stranded guest, which the usual advice wouldn't help. Returns `undefined` for any other. */
function describeStranded({ reasons, values, facts }: GuestReport, context: RenderContext): Answer | undefined {
  const [mainReason, ...otherReasons] = reasons
  if (!facts.stranding || !mainReason?.code.startsWith('stranded')) return undefined

  const { steps, alternative } = describeStrandedSteps(facts, facts.stranding, context.language)
  const repairs = otherReasons.flatMap(({ repair }) => repair ?? []).map((line) => `\`/pve ${line}\``)
  const fields: Field[] = [{ name: context.strings.ha.outlook.labels.action, value: [...repairs, steps].join('\n') }]
  if (alternative) fields.push(alternative)
  return {
    title: interpolate(texts[context.language].notRunning, values),
    state: 'failed',
    text: mainReason.text,
    fields: [...fields, ...listAlsoFields(otherReasons, context)],
  }
}

/** Builds the normal card, whose text is the main reason. `cephWarning` is set if the state of Ceph is unknown. */
function describeByReasons(
  report: GuestReport,
  cephWarning: StorageOutage | undefined,
  context: RenderContext,
): Answer {
  const { vmid, guest, node, reasons, values, facts } = report
  const guestTexts = texts[context.language]
  const mainCode = reasons[0]?.code
  const outlook = respectLock(predictOutlook(report, node, context), facts, context)
  const isDown = outlook.broken !== ''

  const titleKey = chooseTitleKey(guest, node, { isDown, hasLostDisk: mainCode === 'disk-lost' })
  const title = interpolate(guestTexts[titleKey], values)
  const remarks = listRemarks(report, outlook, cephWarning, context)

  // Leave out the advice if the main reason includes it, or if it would be "Nothing to do" despite a Ceph warning.
  const hasAdvice = outlook.action !== context.strings.ha.outlook.nothingToDo
  const reasonHasNextStep = mainCode !== undefined && reasonsWithNextStep.includes(mainCode)
  const cephHasNextStep = cephWarning !== undefined && !hasAdvice
  const advice = reasonHasNextStep || cephHasNextStep ? [] : listAdviceFields(outlook, reasons, context)
  const fields = [...advice, ...remarks]
  if (isOffBecauseOfDrill(report)) return { title, state: 'failed', text: guestTexts.leftOff, fields }

  const state = rateGuestCard(mainCode, { isDown, needsAttention: hasAdvice || cephWarning !== undefined })
  const card: Answer = { title, state, text: describeCause(report, context), fields }
  if (outlook.nodeSteps.length > 0) return { ...card, actions: toStepButtons(outlook.nodeSteps) }

  const runsNormally = state === 'info' && titleKey === 'running'
  return runsNormally ? { ...card, actions: [commandButton(`top ${vmid}`, guestTexts.isSlow)] } : card
}

/** Returns the main reason, and says first if the guest's node is cut off from the cluster. */
function describeCause({ vmid, node, reasons, values }: GuestReport, context: RenderContext): string {
  const text = describeMainReason(reasons, vmid, context)
  if (!node.isCutOff) return text

  const cutOff = interpolate(context.strings.ha.outlook.cutOff, values)
  // "Its node is offline" would be wrong for a node that is only cut off, so replace that reason.
  return reasons[0]?.code === 'node-offline' ? cutOff : `${cutOff} ${text}`
}

/** Returns the fields that follow the advice: the other reasons, a warning about Ceph, and what couldn't be read. */
function listRemarks(
  { reasons, unread }: GuestReport,
  outlook: Outlook,
  cephWarning: StorageOutage | undefined,
  context: RenderContext,
): Field[] {
  const guestTexts = texts[context.language]
  const fields = listAlsoFields(reasons.slice(1), context)
  if (cephWarning) fields.push({ name: 'Ceph', value: describeOutage(cephWarning), tone: 'unknown' })
  if (unread && outlook.next !== '') {
    fields.push({ name: guestTexts.also, value: `${guestTexts.unread} ${describeUnread(unread, context.strings)}` })
  }
  return fields
}

/**
 * Returns whether the guest is only stopped because a drill shut down its node and didn't restart it. Proxmox shows
 * that as a stop requested by root, which would look intentional.
 */
function isOffBecauseOfDrill({ status, reasons, facts, clusterFacts }: GuestReport): boolean {
  if (status !== 'stopped') return false

  const [mainReason] = reasons
  const looksIntended = mainReason === undefined || [...normalReasons, 'went-down-with-node'].includes(mainReason.code)
  return looksIntended && clusterFacts.incidents.some((incident) => isLeftOffByDrill(incident, facts.sid))
}
