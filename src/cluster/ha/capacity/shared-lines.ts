/**
 * Builds the sentences and notes that appear on both cards of the `capacity` command: the overview, and the answer to
 * whether new VMs fit.
 *
 * They describe what would happen if the largest node failed, and why "free memory" can be misleading: running guests
 * may grow to their configured size, stopped guests may be started, and Proxmox counts the ZFS cache as used.
 */

import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { hasStatistics, listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { type Action, commandButton, type Field } from '../../../core/message.ts'
import { formatSize, GiB } from '../../../core/values/args.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { withoutSpares } from '../../hosts/spare-nodes.ts'
import { type CapacityFacts, listUnmeasuredNodes } from './facts.ts'
import type { NodeLoss } from './node-loss.ts'
import type { CapacityTexts } from './texts.ts'
import type { NodeLoad } from './usage.ts'

const maxNames = 4

/** Joins the names for display, and shortens the list if it is long. */
export const nameFew = (names: readonly string[], texts: CapacityTexts): string =>
  joinFirstNames(names, getLanguage(texts), maxNames)

export const toNote = (name: string, value: string): Field => ({ name, value, weight: 'detail' })

export const isLossUnknown = ({ verdict }: NodeLoss): boolean => verdict === 'unknown' || verdict === 'quorum-unknown'

/**
 * Returns whether the verdict deserves a warning. It never does for a single host, whose owner knows it has no
 * fallback.
 */
export const isLossAWarning = ({ verdict }: NodeLoss, { nodes }: CapacityFacts): boolean =>
  verdict !== 'fits' && nodes.length > 1

export function describeLoss(loss: NodeLoss, texts: CapacityTexts): string {
  if (loss.verdict === 'unknown') return texts.loss.unknown

  const { node } = loss
  if ('names' in loss) return interpolate(texts.loss[loss.verdict], { node, names: nameFew(loss.names, texts) })
  if (loss.verdict === 'overfills') {
    return interpolate(texts.loss.overfills, { node, target: loss.target, missing: formatSize(loss.missingBytes) })
  }
  if (loss.verdict !== 'fits') return interpolate(texts.loss[loss.verdict], { node })
  if (loss.guestCount === 0) return interpolate(texts.loss.empty, { node })

  const fits = interpolate(texts.loss.fits, { node, count: loss.guestCount })
  if (loss.manualCount === 'unknown') return `${fits} ${texts.loss.haUnknown}`
  if (loss.manualCount === 0) return fits
  if (loss.manualCount === loss.guestCount) return `${fits} ${texts.loss.allManual}`
  return `${fits} ${interpolate(texts.loss.manual, { count: loss.manualCount })}`
}

/** Returns a button that runs the `impact` command for the node, or no button if the verdict is `unknown`. */
export function suggestImpact(loss: NodeLoss, texts: CapacityTexts): Action[] {
  if (loss.verdict === 'unknown') return []
  return [commandButton(`impact ${loss.node}`, interpolate(texts.showImpact, { node: loss.node }))]
}

/** Describes the nodes that the calculation excludes, in one sentence per reason: offline, no statistics, or closed. */
export function describeLeftOutNodes({ nodes, closed, spares = [] }: CapacityFacts, texts: CapacityTexts): string[] {
  const namesByReason = {
    offline: listAbsentNodes(withoutSpares(nodes, spares)),
    unmeasured: listUnmeasuredNodes(nodes),
    closed: [...closed].filter(([, reason]) => reason !== 'drained').map(([name]) => name),
  }

  return (['offline', 'unmeasured', 'closed'] as const)
    .filter((reason) => namesByReason[reason].length > 0)
    .map((reason) => interpolate(texts.leftOut[reason], { nodes: nameFew(namesByReason[reason], texts) }))
}

/** Builds notes on what could change these nodes' free memory: guests that grow, stopped guests and the ZFS cache. */
export function listMemoryNotes(allUsages: readonly NodeLoad[], facts: CapacityFacts, texts: CapacityTexts): Field[] {
  const { notes } = texts
  const usages = allUsages.filter(({ node }) => hasStatistics(node))
  // Returns the nodes on which the given extra demand exceeds the free memory.
  const listShortNodes = (getNeededBytes: (usage: NodeLoad) => number): string[] =>
    usages.filter((usage) => getNeededBytes(usage) > Math.max(0, freeMemoryOf(usage.node))).map(({ node }) => node.name)
  const fields: Field[] = []

  const overcommitted = listShortNodes(({ growthBytes }) => growthBytes)
  if (overcommitted.length > 0) {
    fields.push({ name: notes.growth, value: interpolate(notes.growthIs, { nodes: nameFew(overcommitted, texts) }) })
  }

  const stoppedCount = usages.reduce((sum, usage) => sum + usage.stoppedCount, 0)
  if (stoppedCount > 0) {
    const memory = formatSize(usages.reduce((sum, usage) => sum + usage.stoppedBytes, 0))
    const sentences = [interpolate(notes.stoppedIs, { count: stoppedCount, memory })]
    const shortNodes = listShortNodes(({ stoppedBytes }) => stoppedBytes)
    if (shortNodes.length > 0) sentences.push(interpolate(notes.stoppedShort, { nodes: nameFew(shortNodes, texts) }))
    fields.push(toNote(notes.stopped, sentences.join(' ')))
  }

  return [...fields, ...describeZfsCaches(usages, facts, texts)]
}

/** The smallest ZFS cache that we mention. A smaller one wouldn't affect any decision. */
const minNotedCacheBytes = GiB

function describeZfsCaches(usages: readonly NodeLoad[], { zfsCaches }: CapacityFacts, texts: CapacityTexts): Field[] {
  const { notes } = texts
  const sizes: string[] = []
  const unknownNodes: string[] = []
  for (const { node } of usages) {
    const cache = zfsCaches.get(node.name) ?? 0
    if (cache === 'unknown') unknownNodes.push(node.name)
    else if (cache >= minNotedCacheBytes)
      sizes.push(interpolate(notes.zfsSize, { node: node.name, memory: formatSize(cache) }))
  }

  if (unknownNodes.length > 0) sizes.unshift(interpolate(notes.zfsUnknown, { nodes: nameFew(unknownNodes, texts) }))
  return sizes.length === 0
    ? []
    : [{ name: notes.zfs, value: interpolate(notes.zfsIs, { sizes: nameFew(sizes, texts) }) }]
}
