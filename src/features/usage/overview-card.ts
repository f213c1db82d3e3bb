/**
 * Builds the reply of the `top` command for a cluster or a node: first anything that stands out, and then a table of
 * the guests that use the most resources.
 *
 * The title reports the first of these that applies: an overloaded node, a guest at its CPU limit, or a guest with
 * heavy traffic. Otherwise it says that nothing stands out, and whether some figures were missing. A user whose role is
 * limited to some pools (`own-pools`) doesn't see any node figures.
 */
import { guestTitle } from '../../cluster/guests/guest.ts'
import { joinGuestNames } from '../../cluster/guests/selection.ts'
import { cellToField, percentOf, usageCell } from '../../core/cards/marks.ts'
import type { Answer } from '../../core/command.ts'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Field, type State } from '../../core/message.ts'
import {
  describeMissingStatistics,
  describeNodeFinding,
  describeUsageFinding,
  firstButtons,
  formatAmount,
  iowaitField,
  keepVisibleTasks,
  listTasks,
  nodeButton,
  noteField,
  pressureFields,
  titleFinding,
  topButton,
  type UsageContext,
  whyButton,
} from './describe-usage.ts'
import { findBusiest, findCpuLimit, findTraffic, judgeNode, rankGuests, type UsageFinding } from './findings.ts'
import { buildRanking } from './ranking.ts'
import { findLatest, type GuestUsage, maxHistories, type NodeUsage, type Usage } from './read-usage.ts'

/** Something that stands out. The first highlight provides the reply's title and state. */
interface Highlight {
  title: string
  state: State
  lines: string[]
  buttons: Action[]
}

/** The cluster or node that the reply is about. */
interface Scope {
  name: string
  /** The command line that produces this reply, such as `top pve1`. */
  line: string
  /** The text to show if nothing stands out. */
  calmText: string
}

const maxDescribedNodes = 3

export function describeCluster(cluster: string, usage: Usage, context: UsageContext): Answer {
  return buildCard({ name: cluster, line: 'top', calmText: context.texts.calm }, usage, context)
}

/** Builds the reply for one node. `usage` must contain only that node. */
export function describeNode(usage: Usage, context: UsageContext): Answer {
  const { texts } = context
  const nodeUsage = usage.nodes[0]!
  const { name } = nodeUsage.node

  const scope = { name: interpolate(texts.titles.node, { node: name }), line: `top ${name}`, calmText: texts.calmNode }
  const card = buildCard(scope, usage, context)
  if (nodeUsage.statistics !== 'current' || context.sees === 'own-pools') return card
  return { ...card, fields: [...buildNodeFields(nodeUsage, context), ...(card.fields ?? [])] }
}

function buildCard(scope: Scope, usage: Usage, context: UsageContext): Answer {
  const { texts } = context
  const gaps = describeGaps(usage, context)
  const nodeHighlights = highlightNodes(usage, context)
  const guestHighlights = [...highlightCpuLimits(usage.guests, context), ...highlightTraffic(usage.guests, context)]

  // Skip guests that are already mentioned as the busiest on an overloaded node, which we detect by their button.
  const offeredButtonIds = new Set(nodeHighlights.flatMap(({ buttons }) => buttons.map(({ id }) => id)))
  const highlights = [
    ...nodeHighlights,
    ...guestHighlights.filter(({ buttons }) => buttons.some(({ id }) => !offeredButtonIds.has(id))),
  ]
  if (highlights.length === 0) highlights.push(describeCalm(scope, usage, gaps.lines, context))

  const { title, state } = highlights[0]!
  const tasks = describeRunningTasks(usage, context)
  const parts = [...highlights, tasks, gaps]
  // Drop any button that would show this same reply, since the last button already does that.
  const buttons = parts.flatMap((part) => part.buttons).filter(({ line }) => line !== scope.line)

  const card: Answer = { title, state, text: parts.flatMap(({ lines }) => lines).join('\n') }
  card.actions = [...firstButtons(buttons), commandButton(scope.line, texts.buttons.again)]
  card.fields = []

  if (usage.guests.length > 0) {
    const { table, notes } = buildRanking(usage, context)
    card.table = table
    card.fields.push(...notes)
  }
  if (context.sees === 'own-pools') card.fields.push(noteField(texts.labels.pools, texts.notes.pools))
  return card
}

/** Returns a single highlight that covers all overloaded nodes, or none. */
function highlightNodes({ nodes, guests }: Usage, context: UsageContext): Highlight[] {
  if (context.sees === 'own-pools') return []

  const { texts } = context
  const overloaded = nodes
    .map((usage) => ({ usage, findings: judgeNode(usage) }))
    .filter(({ findings }) => findings.length > 0)
  const [first] = overloaded
  if (!first) return []

  const subject = interpolate(texts.titles.node, { node: first.usage.node.name })
  const highlight: Highlight = {
    title: titleFinding(first.findings[0]!, subject, context),
    state: 'warning',
    lines: [],
    buttons: [],
  }
  if (overloaded.length > 1) highlight.title = interpolate(texts.titles.manyNodes, { count: overloaded.length })

  for (const { usage, findings } of overloaded.slice(0, maxDescribedNodes)) {
    const guestsOnNode = guests.filter(({ guest }) => guest.node === usage.node.name)
    for (const finding of findings) {
      const busiest = findBusiest(guestsOnNode, finding.resource)
      highlight.lines.push(
        `${describeNodeFinding(finding, usage, context)} ${describeBusiest(busiest, finding, context)}`,
      )
      if (typeof busiest === 'object') highlight.buttons.push(topButton(busiest.guest, context))
    }
    highlight.buttons.push(nodeButton(usage.node.name, context))
  }

  const otherNames = overloaded.slice(maxDescribedNodes).map(({ usage }) => usage.node.name)
  if (otherNames.length > 0) highlight.lines.push(interpolate(texts.moreNodes, { names: otherNames.join(', ') }))
  return [highlight]
}

function describeBusiest(
  busiest: ReturnType<typeof findBusiest>,
  { resource }: UsageFinding,
  context: UsageContext,
): string {
  const { texts } = context
  if (busiest === 'unknown') return texts.busiestUnknown
  if (busiest === 'all-quiet') return texts.quietGuests
  const amount = formatAmount(resource, busiest.amounts[resource]!, context)
  return interpolate(texts.busiest, { name: busiest.guest.name, amount })
}

function highlightCpuLimits(guests: readonly GuestUsage[], context: UsageContext): Highlight[] {
  const { texts } = context
  const atLimit = guests.filter((usage) => findCpuLimit(usage).length > 0)
  atLimit.sort((a, b) => b.amounts.cpu! - a.amounts.cpu!)
  const [first] = atLimit
  if (!first) return []
  if (atLimit.length === 1) return [highlightGuest(first, findCpuLimit(first)[0]!, 'warning', context)]

  const names = joinGuestNames(
    atLimit.map(({ guest }) => guest),
    context.strings,
  )
  const title = interpolate(texts.titles.manyGuests, { count: atLimit.length })
  const buttons = atLimit.slice(0, 2).map(({ guest }) => topButton(guest, context))
  return [{ title, state: 'warning', lines: [interpolate(texts.alsoAtLimit, { names })], buttons }]
}

/** Returns highlights for the guests with the most disk and the most network traffic, if that traffic is heavy. */
function highlightTraffic(guests: readonly GuestUsage[], context: UsageContext): Highlight[] {
  return (['disk', 'network'] as const).flatMap((resource) => {
    const [busiest] = rankGuests(guests, resource, 1)
    const finding = busiest && findTraffic(busiest).find((candidate) => candidate.resource === resource)
    return busiest && finding ? highlightGuest(busiest, finding, 'info', context) : []
  })
}

const highlightGuest = (
  { guest }: GuestUsage,
  finding: UsageFinding,
  state: State,
  context: UsageContext,
): Highlight => ({
  title: titleFinding(finding, guestTitle(guest), context),
  state,
  lines: [describeUsageFinding(finding, guest.name, context.texts.now, context)],
  buttons: [topButton(guest, context)],
})

/** Builds the fallback for when nothing stands out. Its title says so if some or all measurements are missing. */
function describeCalm(
  { name, calmText }: Scope,
  usage: Usage,
  gaps: readonly string[],
  context: UsageContext,
): Highlight {
  const { texts } = context
  const values = { subject: name }
  const [busiest] = rankGuests(usage.guests, 'cpu', 1)
  const buttons = busiest ? [topButton(busiest.guest, context)] : []

  const isNothingKnown = gaps.length > 0 && usage.nodes.every(({ statistics }) => statistics !== 'current')
  if (isNothingKnown) return { title: interpolate(texts.titles.unknown, values), state: 'stale', lines: [], buttons }

  // Disk and network rates need an earlier reading of the guests' counters, which may not exist yet.
  const lacksRates = busiest !== undefined && usage.guests.every(({ periodSeconds }) => periodSeconds === undefined)
  const title = interpolate(gaps.length > 0 || lacksRates ? texts.titles.partlyKnown : texts.titles.calm, values)
  if (gaps.length > 0) return { title, state: 'info', lines: [], buttons }

  const lines = [context.sees === 'own-pools' ? texts.calmPools : calmText]
  if (!busiest && context.sees === 'everything') lines.push(texts.noGuests)
  return { title, state: 'info', lines, buttons }
}

type Part = Pick<Highlight, 'lines' | 'buttons'>

/** Matches console tasks such as `vncproxy`. An open console is listed as a running task, but causes no load. */
const consolePattern = /(?:proxy|shell)$/

function describeRunningTasks({ nodes, tasks }: Usage, context: UsageContext): Part {
  const { texts } = context
  if (!tasks) return { lines: [texts.noTasks], buttons: [] }

  const running = keepVisibleTasks(tasks, context).filter(
    ({ type, endtime }) => endtime === undefined && !consolePattern.test(type),
  )
  // Skip offline nodes, whose last task list still shows the tasks that were running when they failed.
  const busyNodes = nodes
    .filter(({ statistics }) => statistics !== 'offline')
    .map(({ node }) => ({ node: node.name, own: running.filter((task) => task.node === node.name) }))
    .filter(({ own }) => own.length > 0)

  const lines = busyNodes
    .slice(0, maxDescribedNodes)
    .map(({ node, own }) => interpolate(texts.runningThere, { node, tasks: listTasks(own, tasks, context) }))
  const offersTasks = lines.length > 0 && context.sees === 'everything'
  return { lines, buttons: offersTasks ? [commandButton('task list running:true', texts.buttons.tasks)] : [] }
}

/** Describes what couldn't be measured. */
function describeGaps({ nodes, unmeasuredCount }: Usage, context: UsageContext): Part {
  const { texts } = context
  const gaps: Part = { lines: [], buttons: [] }

  const unknown = nodes.filter(({ statistics }) => statistics !== 'current')
  for (const usage of unknown.slice(0, maxDescribedNodes)) gaps.lines.push(describeMissingStatistics(usage, context))
  if (unmeasuredCount > 0) gaps.lines.push(interpolate(texts.unmeasured, { count: unmeasuredCount }))
  if (context.sees === 'own-pools') return gaps

  const offline = unknown.find(({ statistics }) => statistics === 'offline')?.node.name
  if (offline !== undefined) gaps.buttons.push(whyButton(offline, offline, context))

  // In a large cluster we only fetch the history of the busiest nodes. Mention that, and any node that has none.
  const askedNodes = nodes.filter(({ isSkipped }) => !isSkipped)
  if (askedNodes.length < nodes.length) gaps.lines.push(interpolate(texts.onlyBusiest, { count: maxHistories }))

  const withoutHistory = askedNodes.filter(
    ({ statistics, history }) => statistics === 'current' && !findLatest(history),
  )
  const names = joinGuestNames(
    withoutHistory.map(({ node }) => node),
    context.strings,
  )
  if (names !== '') gaps.lines.push(interpolate(texts.noHistory, { name: names }))
  return gaps
}

function buildNodeFields(usage: NodeUsage, context: UsageContext): Field[] {
  const { texts, strings } = context
  const { node } = usage
  const latest = findLatest(usage.history)
  const percent = percentOf(node.cpu, 1)

  return [
    { name: texts.resources.cpu, value: interpolate(strings.labels.cpuLoad, { percent, cores: node.cpus }), percent },
    cellToField(texts.resources.memory, usageCell(node.memory, node.maxMemory)),
    iowaitField(texts.labels.iowait, usage, context),
    { name: texts.labels.loadAverage, value: latest?.loadavg?.toFixed(1) ?? strings.common.unknown },
    ...pressureFields(latest, context),
  ]
}
