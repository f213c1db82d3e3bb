/**
 * Builds the card that the `capacity` command shows when it has no arguments: how full the cluster's memory, CPUs and
 * storages are, and whether the cluster could survive the loss of its largest node.
 *
 * The totals only include nodes that report statistics. If a node is unexpectedly missing from them, the card lists it
 * and becomes a warning, so that nobody mistakes a partial sum for the total. For a large cluster, the table shows only
 * the fullest nodes, and the card says so.
 */
import { cellToField, nearlyFullPercent, percentOf, usageCell } from '../../../core/cards/marks.ts'
import type { Answer } from '../../../core/command.ts'
import { hasLeftCluster, hasStatistics } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field, Table } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { type Cell, tableOf } from '../../../core/table.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { Node } from '../../../proxmox/port.ts'
import { byFreeMemory } from '../../guests/create/choose-node.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import type { CapacityFacts } from './facts.ts'
import { judgeNodeLoss, type NodeLoss } from './node-loss.ts'
import {
  describeLeftOutNodes,
  describeLoss,
  isLossAWarning,
  isLossUnknown,
  listMemoryNotes,
  suggestImpact,
  toNote,
} from './shared-lines.ts'
import type { CapacityTexts } from './texts.ts'
import { listStorageUsages, type NodeLoad, type StorageUsage, sumNodeUsages } from './usage.ts'

interface RenderContext {
  strings: Strings
  texts: CapacityTexts
}

const maxShownNodes = 6
const maxShownStorages = 4

export function overviewCard(facts: CapacityFacts, cluster: string, context: RenderContext): Answer {
  const { texts, strings } = context
  const measured = facts.nodes.filter(hasStatistics)
  const usages = sumNodeUsages(facts)
  if (measured.length === 0) {
    const table = tabulateNodes(usages, facts, context)
    return { title: interpolate(texts.titleUnknown, { cluster }), state: 'warning', table }
  }

  const loss = judgeNodeLoss(facts)
  const storages = listStorageUsages(facts.storages)
  const memory = sumMemory(measured)
  // The title mentions at most one nearly full storage. The list has the fullest first.
  const storageVerdicts = storages.flatMap((usage) => describeFullStorage(usage, texts)).slice(0, 1)
  const titleSuffixes = [...summarizeLoss(loss, texts), ...storageVerdicts]

  const excludedNodeLines = describeLeftOutNodes(facts, texts)
  const lines = [describeLoss(loss, texts), ...describeMostFree(facts, texts), ...excludedNodeLines]
  const shownUsages = chooseShownNodes(usages)
  if (shownUsages.length < usages.length) {
    lines.push(interpolate(texts.fullestNodes, { shown: shownUsages.length, count: usages.length }))
  }

  const fields = [
    cellToField(strings.labels.memory, memory),
    cellToField(strings.labels.cpu, sumCpu(measured, texts)),
    ...listStorageFields(storages, context),
    ...listMemoryNotes(usages, facts, texts),
  ]

  const isNearlyFull = storageVerdicts.length > 0 || measured.some((node) => isShortOfMemory(node, facts))
  return {
    title: [interpolate(texts.title, { cluster, percent: memory.percent }), ...titleSuffixes].join('; '),
    state: isLossAWarning(loss, facts) || isNearlyFull || excludedNodeLines.length > 0 ? 'warning' : 'ok',
    text: lines.join('\n'),
    fields,
    table: tabulateNodes(shownUsages, facts, context),
    actions: suggestImpact(loss, texts),
  }
}

/** Returns all nodes if they fit in the table, and otherwise the fullest. */
function chooseShownNodes(usages: readonly NodeLoad[]): readonly NodeLoad[] {
  if (usages.length <= maxShownNodes) return usages

  return usages
    .filter(({ node }) => hasStatistics(node))
    .sort((a, b) => getMemoryPercent(b.node) - getMemoryPercent(a.node))
    .slice(0, maxShownNodes)
}

const getMemoryPercent = ({ memory, maxMemory }: Node): number => percentOf(memory, maxMemory)

/**
 * Returns whether the node's memory is nearly full. As in the `top` command, a ZFS cache of known size counts as free.
 */
function isShortOfMemory({ name, memory, maxMemory }: Node, { zfsCaches }: CapacityFacts): boolean {
  const cache = zfsCaches.get(name)
  const cacheBytes = typeof cache === 'number' ? cache : 0
  return percentOf(memory - cacheBytes, maxMemory) >= nearlyFullPercent
}

const sumBy = (nodes: readonly Node[], getValue: (node: Node) => number): number =>
  nodes.reduce((sum, node) => sum + getValue(node), 0)

function sumMemory(nodes: readonly Node[]): Cell & { percent: number } {
  const usedBytes = sumBy(nodes, ({ memory }) => memory)
  const totalBytes = sumBy(nodes, ({ maxMemory }) => maxMemory)
  return { ...usageCell(usedBytes, totalBytes), percent: percentOf(usedBytes, totalBytes) }
}

function sumCpu(nodes: readonly Node[], texts: CapacityTexts): Cell {
  const cores = sumBy(nodes, ({ cpus }) => cpus)
  const busyCores = sumBy(nodes, ({ cpu, cpus }) => cpu * cpus)
  const percent = percentOf(busyCores, Math.max(1, cores))
  return { text: interpolate(texts.cpuIs, { percent, cores }), percent }
}

/** Returns the part of the title about losing the largest node. Empty if that is unknown or there is only one node. */
function summarizeLoss(loss: NodeLoss, { titleLoss }: CapacityTexts): string[] {
  if (!('node' in loss) || isLossUnknown(loss) || loss.verdict === 'only-node') return []

  const { verdict, node } = loss
  return [interpolate(verdict === 'fits' || verdict === 'needs-cache' ? titleLoss[verdict] : titleLoss.lacks, { node })]
}

function describeFullStorage({ storage, shared, fullest }: StorageUsage, texts: CapacityTexts): string[] {
  if (!fullest) return []

  const percent = percentOf(fullest.used, fullest.total)
  const label = shared ? storage : `${storage} (${fullest.node})`
  return percent >= nearlyFullPercent ? [interpolate(texts.titleStorage, { storage: label, percent })] : []
}

function describeMostFree({ nodes, closed }: CapacityFacts, texts: CapacityTexts): string[] {
  const [emptiest] = nodes.filter((node) => hasStatistics(node) && !closed.has(node.name)).sort(byFreeMemory)
  return emptiest
    ? [interpolate(texts.mostFree, { node: emptiest.name, free: formatSize(freeMemoryOf(emptiest)) })]
    : []
}

function listStorageFields(storages: readonly StorageUsage[], { strings, texts }: RenderContext): Field[] {
  const shown = storages.slice(0, maxShownStorages)
  const fields = shown.map(({ storage, shared, nodeCount, fullest }): Field => {
    if (!fullest) return { name: storage, value: strings.common.unknown, tone: 'unknown' }

    const isOnSeveralNodes = !shared && nodeCount > 1
    const name = isOnSeveralNodes
      ? interpolate(texts.fullestOf, { storage, node: fullest.node, count: nodeCount })
      : storage
    return cellToField(name, usageCell(fullest.used, fullest.total))
  })

  const hiddenCount = storages.length - shown.length
  if (hiddenCount > 0)
    fields.push(toNote(strings.labels.storage, interpolate(texts.moreStorages, { count: hiddenCount })))
  return fields
}

/** Builds the table with one row per node. A node that is offline or has no statistics only shows its state. */
function tabulateNodes(
  usages: readonly NodeLoad[],
  { closed, spares = [] }: CapacityFacts,
  { strings, texts }: RenderContext,
): Table {
  const rows = usages.map(({ node, assignedBytes, assignedCores }): (string | Cell)[] => {
    // A spare node is off on purpose, so it isn't shown as a fault.
    if (spares.includes(node.name)) return [node.name, { text: strings.hosts.spare.state, tone: 'off' }, '', '']
    if (hasLeftCluster(node)) return [node.name, { text: texts.nodeStates.offline, tone: 'bad' }, '', '']
    if (!hasStatistics(node)) return [node.name, { text: texts.nodeStates.unmeasured, tone: 'unknown' }, '', '']

    const reason = closed.get(node.name)
    return [
      reason === undefined ? node.name : `${node.name} (${texts.nodeStates[reason]})`,
      usageCell(node.memory, node.maxMemory),
      sumCpu([node], texts),
      assignedCores === 0
        ? '-'
        : interpolate(texts.assignedIs, { memory: formatSize(assignedBytes), cores: assignedCores }),
    ]
  })
  return tableOf([strings.labels.node, strings.labels.memory, strings.labels.cpu, texts.assigned], rows)
}
