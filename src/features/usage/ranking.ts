/**
 * Builds the table in the reply of `top`, with the three guests that use the most of each resource.
 *
 * A CPU or memory bar shows the guest's share of its node. Disks and network links have no known maximum, so their bars
 * share one scale, which grows with the highest rate.
 */
import { percentOf } from '../../core/cards/marks.ts'
import { interpolate } from '../../core/language.ts'
import type { Field, Table } from '../../core/message.ts'
import { type Cell, tableOf } from '../../core/table.ts'
import { formatDuration } from '../../core/time.ts'
import { formatAmount, formatRate, fullBarBytesPerSecond, noteField, type UsageContext } from './describe-usage.ts'
import { findCpuLimit, rankGuests } from './findings.ts'
import { type GuestUsage, type Resource, resources, type Usage } from './read-usage.ts'

const guestsPerResource = 3

/** Returns the table and its footnotes. It has only three narrow columns, so that a row fits on one line on a phone. */
export function buildRanking({ guests, nodes }: Usage, context: UsageContext): { table: Table; notes: Field[] } {
  const { texts, strings } = context
  const { labels } = texts
  const nodesByName = new Map(nodes.map(({ node }) => [node.name, node]))

  const highestRates = (['disk', 'network'] as const).map((kind) => rankGuests(guests, kind, 1)[0]?.amounts[kind] ?? 0)
  const fullRate = Math.max(fullBarBytesPerSecond, ...highestRates)

  const buildRow = (resource: Resource, usage: GuestUsage): (string | Cell)[] => {
    const { guest, amounts } = usage
    const node = nodesByName.get(guest.node)!
    const fullScale = { cpu: node.cpus, memory: node.maxMemory, disk: fullRate, network: fullRate }[resource]
    const amount = amounts[resource]!
    const usageCell = { text: formatAmount(resource, amount, context), percent: percentOf(amount, fullScale) }

    // Highlight a guest that is at its CPU limit. The bar is relative to the node, so it wouldn't show that.
    const isAtLimit = resource === 'cpu' && findCpuLimit(usage).length > 0
    return [texts.resources[resource], isAtLimit ? { text: guest.name, tone: 'warning' } : guest.name, usageCell]
  }

  const rows = resources.flatMap((resource) => {
    const busiest = rankGuests(guests, resource, guestsPerResource)
    if (busiest.length === 0) return [[texts.resources[resource], '–', strings.common.unknown]]
    return busiest.map((usage) => buildRow(resource, usage))
  })

  const notes = [
    noteField(labels.measured, describePeriod(guests, context)),
    noteField(labels.bars, interpolate(texts.notes.bars, { rate: formatRate(fullRate) })),
  ]
  return { table: tableOf([labels.resource, labels.guest, labels.use], rows), notes }
}

/** Says over which period the disk and network rates were measured, and for how many guests they are missing. */
function describePeriod(guests: readonly GuestUsage[], { texts: { notes } }: UsageContext): string {
  const longestSeconds = guests.reduce((longest, { periodSeconds = 0 }) => Math.max(longest, periodSeconds), 0)
  if (longestSeconds === 0) return notes.noRates

  const period = interpolate(notes.period, { period: formatDuration(longestSeconds) })
  const count = guests.filter(({ amounts }) => amounts.disk === undefined).length
  return count === 0 ? period : `${period} ${interpolate(notes.someRates, { count })}`
}
