/**
 * Builds the reply to `top GUEST`, which answers "why is this guest slow?".
 *
 * The reply says which resource the guest or its node is short of, which other guest on that node uses the most of it,
 * and which backups or migrations were running at the time. If there is no shortage now, it reports the worst minute of
 * the last hour. A user whose role is limited to some pools sees neither the node's figures nor guests outside those
 * pools.
 */
import { describeStatus } from '../../cluster/guests/describe-guest.ts'
import { guestTitle } from '../../cluster/guests/guest.ts'
import type { UsageChart } from '../../cluster/guests/usage-chart.ts'
import { cellToField, percentOf, usageCell } from '../../core/cards/marks.ts'
import type { Answer } from '../../core/command.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Field } from '../../core/message.ts'
import { formatDuration, timestampMarkup } from '../../core/time.ts'
import type { Guest, Task, UsageSample } from '../../proxmox/port.ts'
import {
  describeMissingStatistics,
  describeNodeFinding,
  describeUsageFinding,
  firstButtons,
  formatAmount,
  formatRate,
  fullBarBytesPerSecond,
  iowaitField,
  keepVisibleTasks,
  listTasks,
  nodeButton,
  noteField,
  percentField,
  pressureFields,
  titleFinding,
  topButton,
  type UsageContext,
  whyButton,
} from './describe-usage.ts'
import {
  findBusiest,
  findCopyingTasks,
  findGuestBottlenecks,
  findWorstMinute,
  isHostFigure,
  isShortage,
  type UsageFinding,
} from './findings.ts'
import { findLatest, type GuestPast, type GuestUsage, type NodeUsage, type Usage } from './read-usage.ts'

/** What we know about a running guest that has statistics. */
export interface GuestUsageFacts extends GuestUsage {
  history: UsageSample[]
  node: NodeUsage
  /** The other running guests on the same node. */
  neighbours: GuestUsage[]
  /** The tasks that the user is allowed to see. Undefined if they couldn't be fetched. */
  tasks: Task[] | undefined
}

/** A paragraph of the reply, with the buttons that go with it. */
interface Paragraph {
  sentences: string[]
  buttons: Action[]
}

/** The time that one sample of the last hour's history covers. */
const sampleSeconds = 60

/**
 * Combines a guest's current usage with its history and tasks.
 * @param usage the usage of the guest's node only
 */
export function collectFacts(
  { vmid }: Guest,
  usage: Usage,
  { history, tasks }: GuestPast,
  context: UsageContext,
): GuestUsageFacts | 'no-statistics' {
  const guestUsage = usage.guests.find(({ guest }) => guest.vmid === vmid)
  if (!guestUsage) return 'no-statistics'

  // If we have no earlier counter reading to compute rates from, take them from the guest's history.
  const latest = findLatest(history)
  const amounts = { ...guestUsage.amounts }
  if (guestUsage.periodSeconds === undefined) {
    amounts.disk = addKnown(latest?.diskread, latest?.diskwrite)
    amounts.network = addKnown(latest?.netin, latest?.netout)
  }

  return {
    ...guestUsage,
    amounts,
    history,
    node: usage.nodes[0]!,
    neighbours: usage.guests.filter((other) => other !== guestUsage),
    tasks: usage.tasks && keepVisibleTasks([...usage.tasks, ...tasks], context),
  }
}

const addKnown = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? undefined : a + b

const createShowButton = ({ kind, vmid, name }: Guest, { texts }: UsageContext): Action =>
  commandButton(`${kind === 'qemu' ? 'vm' : 'ct'} show ${vmid}`, interpolate(texts.buttons.show, { name }))

/**
 * Returns a button for `why`, or for `vm show` or `ct show` if the user's role is limited to pools and can't use `why`.
 */
const createExplainButton = (guest: Guest, context: UsageContext): Action =>
  context.sees === 'everything' ? whyButton(guest.vmid, guest.name, context) : createShowButton(guest, context)

/** Builds the reply for a template, or for a guest that is stopped, paused or frozen. */
export function describeIdleGuest(guest: Guest, context: UsageContext): Answer {
  const { texts, strings } = context
  const state = describeStatus(guest.status, strings)
  const isOff = guest.template || isSwitchedOff(guest)
  return {
    title: interpolate(isOff ? texts.titles.notRunning : texts.titles.inState, { subject: guestTitle(guest), state }),
    state: isOff ? 'info' : 'warning',
    text: texts.stopped,
    actions: [createExplainButton(guest, context)],
  }
}

/** Builds the reply for a guest that has no statistics. */
export function describeUnmeasuredGuest(guest: Guest, { nodes: [node] }: Usage, context: UsageContext): Answer {
  const { texts } = context
  const isNodeReporting = node?.statistics === 'current'
  return {
    title: interpolate(texts.titles.unknown, { subject: guestTitle(guest) }),
    state: 'stale',
    text: node && !isNodeReporting ? describeMissingStatistics(node, context) : texts.noStatisticsYet,
    actions: [createExplainButton(guest, context), commandButton(`top ${guest.vmid}`, texts.buttons.again)],
  }
}

/** Builds the reply for a running guest that has statistics. */
export function describeGuestUsage(facts: GuestUsageFacts, context: UsageContext): Answer {
  const { texts } = context
  const { guest, history } = facts
  // Find what is short now. If nothing is, look for the worst minute of the last hour instead.
  const visibleNode = context.sees === 'everything' ? facts.node : undefined
  const findings = findGuestBottlenecks(facts, history, visibleNode)
  const hasShortage = findings.some((finding) => isShortage(finding, guest.kind))
  const worstMinute = hasShortage ? undefined : findWorstMinute(guest, history, visibleNode?.history ?? [])

  // The waiting figures cover the last recorded minute, so also include tasks that have finished since it began.
  const latestTime = findLatest(history)?.time ?? findLatest(facts.node.history)?.time ?? Number.MAX_SAFE_INTEGER
  const currentPeriod = { from: latestTime - sampleSeconds, to: Number.POSITIVE_INFINITY }

  // Write a paragraph for each finding, and then one about the tasks that were copying data at that time.
  const parts = findings.map((finding) => explainFinding(finding, facts, context))
  if (worstMinute) {
    const name = worstMinute.of === 'node' ? guest.node : guest.name
    parts.push({ sentences: [describeUsageFinding(worstMinute, name, texts.past, context)], buttons: [] })
  }
  if (parts.length === 0) parts.push({ sentences: [texts.calmGuest], buttons: [] })
  parts.push(
    describeTasks(
      facts,
      worstMinute ? { from: worstMinute.time - sampleSeconds, to: worstMinute.time } : currentPeriod,
      context,
    ),
  )
  if (!findLatest(history)) parts.push({ sentences: [interpolate(texts.noHistory, { name: guest.name })], buttons: [] })

  const buttons = [
    ...parts.flatMap((part) => part.buttons),
    createShowButton(guest, context),
    nodeButton(guest.node, context),
  ]
  const paragraphs = parts.map(({ sentences }) => sentences.join(' ')).filter((paragraph) => paragraph !== '')
  return {
    title: buildTitle(facts, findings[0], worstMinute?.time, context),
    state: hasShortage ? 'warning' : 'info',
    text: paragraphs.join('\n'),
    fields: [...buildUsageFields(facts, context), ...buildWaitFields(facts, context), ...listNotes(facts, context)],
    actions: firstButtons(buttons),
  }
}

function buildTitle(
  { guest, history }: GuestUsageFacts,
  firstFinding: UsageFinding | undefined,
  worstTime: number | undefined,
  context: UsageContext,
): string {
  const { titles } = context.texts
  const subject = guestTitle(guest)
  if (firstFinding?.of === 'node')
    return titleFinding(firstFinding, interpolate(titles.itsNode, { guest: subject, node: guest.node }), context)
  if (firstFinding) return titleFinding(firstFinding, subject, context)
  if (worstTime === undefined) return interpolate(findLatest(history) ? titles.calm : titles.partlyKnown, { subject })
  return interpolate(titles.calmNow, { subject, time: timestampMarkup(worstTime * 1000, context, 'time') })
}

/** Describes a finding, followed by the busiest neighbour if other guests may be the cause, or else by advice. */
function explainFinding(finding: UsageFinding, facts: GuestUsageFacts, context: UsageContext): Paragraph {
  const { texts } = context
  const { guest, node } = facts
  const { of, resource, sign } = finding
  const sentence =
    of === 'node'
      ? describeNodeFinding(finding, node, context)
      : describeUsageFinding(finding, guest.name, texts.now, context)

  // A busy node or time spent waiting may be caused by other guests. Any other finding is about the guest's own usage.
  const isShared = of === 'node' || sign === 'pressure'
  if (isShared) {
    const { sentences, buttons } = describeNeighbours(finding, facts, context)
    return { sentences: [sentence, ...sentences], buttons }
  }

  const sentences = [sentence]
  // Suggest twice as many cores, up to the number that the node has.
  const cores = Math.min(Math.ceil(guest.cpus * 2), node.node.cpus)
  if (resource === 'cpu' && cores > guest.cpus)
    sentences.push(interpolate(texts.moreCores, { vmid: guest.vmid, cores }))
  if (resource === 'memory' && guest.kind === 'qemu') sentences.push(texts.mayBeCache)
  return { sentences, buttons: [] }
}

/** Says which other guest on the node uses the most of the scarce resource. */
function describeNeighbours({ resource }: UsageFinding, facts: GuestUsageFacts, context: UsageContext): Paragraph {
  const { texts } = context
  const guest = facts.guest.name
  const part: Paragraph = { sentences: [], buttons: [] }
  const formatUsage = ({ amounts }: GuestUsage): string => formatAmount(resource, amounts[resource]!, context)

  const neighbour = findBusiest(facts.neighbours, resource)
  if (neighbour === 'unknown') return { sentences: [texts.busiestUnknown], buttons: [] }

  // Only make claims about the whole node if the user can see all its guests.
  const seesAll = context.sees === 'everything'
  const isBusiestItself = findBusiest([facts, ...facts.neighbours], resource) === facts
  if (seesAll && isBusiestItself)
    part.sentences.push(interpolate(texts.busiest, { name: guest, amount: formatUsage(facts) }))

  if (neighbour !== 'all-quiet') {
    const sentence = seesAll ? texts.busiestNeighbour : texts.busiestOwnNeighbour
    part.sentences.push(interpolate(sentence, { guest, name: neighbour.guest.name, amount: formatUsage(neighbour) }))
    part.buttons.push(topButton(neighbour.guest, context))
  } else if (seesAll) {
    part.sentences.push(interpolate(texts.quietNeighbours, { guest }))
  }
  return part
}

/** Returns the tasks that copied data on the guest's node during the period, such as backups and migrations. */
function findTasks({ guest, neighbours, tasks = [] }: GuestUsageFacts, period: { from: number; to: number }): Task[] {
  const vmids = new Set([guest.vmid, ...neighbours.map((neighbour) => neighbour.guest.vmid)])
  return findCopyingTasks(tasks, { node: guest.node, vmids }, period)
}

function describeTasks(facts: GuestUsageFacts, period: { from: number; to: number }, context: UsageContext): Paragraph {
  const { texts } = context
  if (!facts.tasks) return { sentences: [texts.noTasks], buttons: [] }

  const copyingTasks = findTasks(facts, period)
  if (copyingTasks.length === 0) return { sentences: [], buttons: [] }

  const button = commandButton(`task list node:${copyingTasks[0]!.node}`, texts.buttons.tasks)
  return {
    sentences: [interpolate(texts.meanwhile, { tasks: listTasks(copyingTasks, facts.tasks, context) })],
    buttons: context.sees === 'everything' ? [button] : [],
  }
}

function buildUsageFields({ guest, amounts }: GuestUsageFacts, context: UsageContext): Field[] {
  const { texts, strings } = context
  const { unknown } = strings.common
  const percent = percentOf(guest.cpu ?? 0, 1)
  const memory = guest.memory ? usageCell(guest.memory, guest.maxMemory) : { text: unknown }

  const rateField = (resource: 'disk' | 'network'): Field => {
    const rate = amounts[resource]
    const name = texts.resources[resource]
    if (rate === undefined) return { name, value: unknown }
    return { name, value: formatRate(rate), percent: percentOf(rate, fullBarBytesPerSecond) }
  }

  return [
    { name: texts.resources.cpu, value: interpolate(strings.labels.cpuLoad, { percent, cores: guest.cpus }), percent },
    cellToField(texts.resources.memory, memory),
    rateField('disk'),
    rateField('network'),
  ]
}

/** Returns the guest's pressure fields. Before Proxmox VE 9 there are none, so we show its node's CPU and I/O wait. */
function buildWaitFields({ history, node }: GuestUsageFacts, context: UsageContext): Field[] {
  const guestFields = pressureFields(findLatest(history), context)
  if (guestFields.length > 0 || context.sees === 'own-pools') return guestFields

  const { labels, resources } = context.texts
  const labelWithNode = (label: string): string => interpolate(labels.ofNode, { label, node: node.node.name })
  return [
    percentField(labelWithNode(resources.cpu), node.node.cpu * 100, context),
    iowaitField(labelWithNode(labels.iowait), node, context),
  ]
}

/** Returns the footnotes that explain how the figures were measured. */
function listNotes({ guest, history, periodSeconds }: GuestUsageFacts, { texts, sees }: UsageContext): Field[] {
  const { labels, notes } = texts
  const latest = findLatest(history)

  const fields: Field[] = []
  if (periodSeconds !== undefined) {
    fields.push(noteField(labels.measured, interpolate(notes.period, { period: formatDuration(periodSeconds) })))
  } else if (latest) {
    fields.push(noteField(labels.measured, notes.lastMinute))
  }

  if (latest?.pressurecpusome !== undefined) {
    fields.push(noteField(labels.waiting, guest.kind === 'qemu' ? notes.waitsOfVm : notes.waits))
  } else if (latest) {
    fields.push(noteField(labels.waiting, notes.noPressure))
  }

  if (isHostFigure(guest)) fields.push(noteField(texts.resources.memory, notes.hostFigure))
  if (sees === 'own-pools') fields.push(noteField(labels.pools, notes.pools))
  return fields
}

export function buildChart(facts: GuestUsageFacts, { texts, strings, sees }: UsageContext): UsageChart {
  const { history, node } = facts
  const tasks = findTasks(facts, { from: history[0]?.time ?? 0, to: Number.POSITIVE_INFINITY })
  // Add the node's samples and the copying tasks to the chart, so that they can be compared with the guest's usage.
  const lastHour = {
    nodeSamples: sees === 'everything' ? node.history : [],
    tasks,
    labels: { ...texts.chart, node: interpolate(texts.titles.node, { node: node.node.name }) },
  }
  return { kind: 'usage', period: 'hour', samples: history, labels: strings.guests.chart, lastHour }
}
