/**
 * Builds the card that the `capacity` command shows when a user asks whether new VMs of a given size fit, and where.
 *
 * The card answers two questions: whether the VMs fit today (`new-guests.ts`), and whether the cluster could then still
 * survive the loss of its largest node (`node-loss.ts`). A problem with either one makes the card a warning.
 *
 * Proxmox counts the ZFS cache as used memory, although ZFS can release it. VMs that only fit if the cache is released
 * get the verdict `needs-cache`, which we show as "maybe" instead of "no".
 */
import { cellToField, usageCell } from '../../../core/cards/marks.ts'
import type { Answer, Caller } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import { type Action, commandButton, type Field } from '../../../core/message.ts'
import { isRoleAtLeast } from '../../../core/roles.ts'
import { formatSize, GiB, MiB } from '../../../core/values/args.ts'
import type { CapacityFacts } from './facts.ts'
import { type Fit, type NewPlace, placeNewGuests, type Shortage, type WantedGuests } from './new-guests.ts'
import { judgeNodeLoss, type NodeLoss } from './node-loss.ts'
import {
  describeLeftOutNodes,
  describeLoss,
  isLossAWarning,
  isLossUnknown,
  listMemoryNotes,
  nameFew,
  suggestImpact,
} from './shared-lines.ts'
import { type CapacityTexts, capacityTexts } from './texts.ts'
import { type NodeLoad, sumNodeUsages } from './usage.ts'

/** Builds a card that says whether and where the `wanted` VMs fit, or which resource runs out if they don't. */
export function fitCard(facts: CapacityFacts, wanted: WantedGuests, caller: Caller): Answer {
  const texts = capacityTexts[caller.language]
  const fit = placeNewGuests(facts, wanted)
  const title = chooseTitle(fit, wanted, texts)
  const fields = listPlaceFields(fit, wanted, texts)
  const actions = offerCreation(fit, wanted, caller, texts)

  // Users who are limited to certain pools only see what `vm create` would show them, and nothing about other guests.
  if (caller.pools) return { title, state: fit.verdict === 'fits' ? 'ok' : 'warning', fields, actions }

  const excludedNodeLines = describeLeftOutNodes(facts, texts)
  // The VMs don't all fit, so say which resource runs out.
  if (!hasPlaces(fit)) {
    const lines = [...describeShortage(fit, texts), ...excludedNodeLines]
    if (fit.shortage?.of === 'memory') fields.push(...listMemoryNotes(sumNodeUsages(facts), facts, texts))
    return { title, state: 'warning', text: lines.join('\n'), fields }
  }

  // They fit, or may fit. Check whether the cluster would then still survive the loss of its largest node.
  const loss = judgeNodeLoss(facts, { wanted, places: fit.places, name: texts.fit.newVm })
  const warnings = listPlacementWarnings(fit.places, loss, facts, texts)
  const lossSentences = [describeLoss(loss, texts)]
  if (loss.isShortToday) lossSentences.push(texts.fit.alreadyShort)
  const roomSentence = fit.verdict === 'fits' ? describeRemainingRoom(fit, texts) : texts.fit.cacheRisk
  const lines = [roomSentence, lossSentences.join(' '), ...warnings, ...excludedNodeLines]

  // If all VMs go to one node, show how full its memory would be.
  const usages = listUsagesAfterwards(facts, fit, wanted)
  if (usages.length === 1 && fit.verdict === 'fits') {
    const { name, memory, maxMemory } = usages[0]!.node
    fields.push(cellToField(interpolate(texts.fit.memoryAfter, { node: name }), usageCell(memory, maxMemory)))
  }
  fields.push(...listMemoryNotes(usages, facts, texts))

  const isWarning = fit.verdict !== 'fits' || isLossAWarning(loss, facts) || warnings.length > 0
  return {
    title: fit.verdict === 'fits' ? addLossVerdict(title, loss, texts) : title,
    state: isWarning ? 'warning' : 'ok',
    text: lines.join('\n'),
    fields,
    actions: [...actions, ...suggestImpact(loss, texts)],
  }
}

/** Returns whether every requested VM has a place, if only in memory that ZFS uses as its cache. */
const hasPlaces = ({ verdict }: Fit): boolean => verdict === 'fits' || verdict === 'needs-cache'

const allSizes = ['memory', 'cores', 'disk'] as const

function formatVmSize(wanted: WantedGuests, sizes: WantedGuests['given'], texts: CapacityTexts): string {
  const values = { memory: formatSize(wanted.memoryBytes), cores: wanted.cores, disk: formatSize(wanted.diskBytes) }
  const parts = sizes.map((size) => interpolate(texts.fit.sizes[size], values))

  const last = parts.pop()!
  return parts.length === 0 ? last : interpolate(texts.fit.and, { first: parts.join(', '), last })
}

/**
 * Returns a title with the verdict and the sizes that the user asked about. If no VM fits, the title lists all three
 * sizes, because a default value may be the reason.
 */
function chooseTitle({ verdict, places }: Fit, wanted: WantedGuests, texts: CapacityTexts): string {
  const { titles } = texts.fit
  const { count, given } = wanted
  const size = formatVmSize(wanted, given.length > 0 ? given : ['memory'], texts)
  const values = { count, size, fitting: places.length }
  const [place] = places

  if (verdict === 'unknown') return interpolate(titles.unknown, values)
  if (verdict === 'needs-cache') return interpolate(titles.needsCache, values)
  if (verdict === 'fits' && count === 1 && place) return interpolate(titles.fits, { size, node: place.node })
  if (verdict === 'fits') return interpolate(titles.fitsMany, values)
  if (places.length > 0) return interpolate(titles.fitsSome, values)
  return interpolate(titles.fitsNot, { size: formatVmSize(wanted, allSizes, texts) })
}

/** Appends a caveat such as "but not if pve1 fails" to the title if losing the largest node would be a problem. */
function addLossVerdict(title: string, loss: NodeLoss, { fit }: CapacityTexts): string {
  if (!('node' in loss) || loss.verdict === 'fits' || loss.verdict === 'only-node' || isLossUnknown(loss)) return title
  return interpolate(loss.verdict === 'needs-cache' ? fit.butUnsureReserve : fit.butNoReserve, {
    title,
    node: loss.node,
  })
}

function describeRemainingRoom({ spareCount, mayFitMore }: Fit, { fit }: CapacityTexts): string {
  if (spareCount === 0) return mayFitMore ? fit.spareUnknown : fit.spareNone
  return interpolate(mayFitMore ? fit.spareMany : fit.spare, { count: spareCount })
}

function describeShortage({ shortage, unmeasured }: Fit, texts: CapacityTexts): string[] {
  if (!shortage) return []

  const sentences = [formatShortage(shortage, texts)]
  if (unmeasured.length > 0) sentences.push(interpolate(texts.fit.unmeasured, { names: nameFew(unmeasured, texts) }))
  return sentences
}

function formatShortage(shortage: Shortage, { fit: { shortages } }: CapacityTexts): string {
  switch (shortage.of) {
    case 'cores':
      return interpolate(shortages.cores, { cores: shortage.mostCores })
    case 'memory':
      return interpolate(shortages.memory, { node: shortage.node, free: formatSize(shortage.freeBytes) })
    case 'space':
      return interpolate(shortages.space, { storage: shortage.storage, free: formatSize(shortage.freeBytes) })
    default:
      return interpolate(shortages[shortage.of])
  }
}

/** Builds the "Size" field (unless the title has all sizes) and the "Where" field (if any VM fits). */
function listPlaceFields({ places, verdict }: Fit, wanted: WantedGuests, texts: CapacityTexts): Field[] {
  const isSizeInTitle = wanted.given.length === allSizes.length || (verdict === 'does-not-fit' && places.length === 0)
  const fields: Field[] = isSizeInTitle ? [] : [{ name: texts.fit.size, value: formatVmSize(wanted, allSizes, texts) }]
  if (places.length === 0) return fields

  const groups = new Map<string, { node: string; storage: string; count: number }>()
  for (const { node, storage } of places) {
    const key = `${node}/${storage.storage}`
    groups.set(key, { node, storage: storage.storage, count: (groups.get(key)?.count ?? 0) + 1 })
  }

  const template = wanted.count === 1 ? texts.fit.placeIs : texts.fit.placeOfMany
  const lines = [...groups.values()].map((group) => interpolate(template, group))
  return [...fields, { name: texts.fit.place, value: nameFew(lines, texts) }]
}

/** Returns warnings about new VMs that would have their disk on local storage or run on a drained node. */
function listPlacementWarnings(
  places: readonly NewPlace[],
  loss: NodeLoss,
  { closed, nodes }: CapacityFacts,
  texts: CapacityTexts,
): string[] {
  const warnings: string[] = []

  const localPlace = places.find(({ storage }) => !storage.shared)
  // With this verdict, `describeLoss` already mentions the local disk.
  const isInLossSentence = loss.verdict === 'local-disk'
  if (localPlace && nodes.length > 1 && !isInLossSentence)
    warnings.push(interpolate(texts.fit.localDisk, { storage: localPlace.storage.storage }))

  const drained = places.find(({ node }) => closed.has(node))
  if (drained) warnings.push(interpolate(texts.fit.drained, { node: drained.node }))
  return warnings
}

/** Returns the usage of each node that would get new VMs, with their memory added to the node's used memory. */
function listUsagesAfterwards(facts: CapacityFacts, { places }: Fit, { memoryBytes }: WantedGuests): NodeLoad[] {
  return sumNodeUsages(facts).flatMap((usage) => {
    const count = places.filter(({ node }) => node === usage.node.name).length
    if (count === 0) return []
    return [{ ...usage, node: { ...usage.node, memory: usage.node.memory + count * memoryBytes } }]
  })
}

/**
 * Returns a "Create VM" button if the VMs may fit and the user is at least an operator. The button's command has no VM
 * name, so clicking it opens the `vm create` form.
 */
function offerCreation(fit: Fit, wanted: WantedGuests, { role, pools }: Caller, texts: CapacityTexts): Action[] {
  const [place] = fit.places
  if (!place || !hasPlaces(fit) || !isRoleAtLeast(role, 'operator')) return []

  const { cores, memoryBytes, diskBytes } = wanted
  const memory = memoryBytes % GiB === 0 ? `${memoryBytes / GiB}G` : `${memoryBytes / MiB}M`
  const parts = [`vm create memory:${memory} cores:${cores} disk:${diskBytes / GiB}G`]
  parts.push(`node:${place.node} storage:${place.storage.storage}`)
  if (pools?.length === 1) parts.push(`pool:${pools[0]}`)
  return [commandButton(parts.join(' '), texts.fit.create)]
}
