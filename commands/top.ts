/**
 * The `top` command, which shows what is using CPU, memory, disk and network right now, and what is slowing a guest
 * down. It covers the whole cluster (`top`), one node (`top pve1`) or one guest (`top web1`).
 *
 * Proxmox reports a guest's disk and network traffic as ever-growing counters, so we compute rates by comparing them
 * with the earlier values in `services.counters`. For a single guest, we add its history and a chart. With `period`, we
 * show only the guest's history, which also works for a stopped guest.
 */

import { z } from 'zod'
import { guestTitle } from '../src/cluster/guests/guest.ts'
import { readSpareNodes, withoutSpares } from '../src/cluster/hosts/spare-nodes.ts'
import { type Answer, answer, defineCommand } from '../src/core/command.ts'
import { listUpNodes } from '../src/core/evidence/node-liveness.ts'
import { findGuest, findNode, readResources } from '../src/core/guests/find.ts'
import { interpolate } from '../src/core/language.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { tryWithin } from '../src/core/time-limit.ts'
import { arg } from '../src/core/values/args.ts'
import { draw } from '../src/features/charts/draw.ts'
import { toDataUrl } from '../src/features/png/data-url.ts'
import type { UsageContext } from '../src/features/usage/describe-usage.ts'
import {
  buildChart,
  collectFacts,
  describeGuestUsage,
  describeIdleGuest,
  describeUnmeasuredGuest,
  type GuestUsageFacts,
} from '../src/features/usage/guest-card.ts'
import { describeHistory, type Period, periods } from '../src/features/usage/history-card.ts'
import { describeCluster, describeNode } from '../src/features/usage/overview-card.ts'
import { readGuestPast, readUsage } from '../src/features/usage/read-usage.ts'
import { usageTexts } from '../src/features/usage/texts.ts'
import type { Guest, UsageSample } from '../src/proxmox/port.ts'
import { examples, phrases, text } from './top.text.ts'

/** How long to wait for a chart to be drawn. On a busy machine, we reply without the chart after this time. */
const chartTimeoutMs = 5000

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest().optional(), period: arg.choice(periods).optional() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, services, caller, signal, userError }) {
    // Request the tasks in parallel with the guest list, which needs them too, so that both share one request.
    const [{ nodes, guests }, tasks, earlierCounters, spares] = await Promise.all([
      readResources(proxmox, signal),
      bestEffort(proxmox.clusterTasks({ signal }), 'the card says that the tasks are unknown'),
      services.counters.read(cluster),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])

    const { language, tz, pools } = caller
    // `pools` is only set for a role that is limited to pools. Such users don't see node figures or other guests'
    // tasks.
    const sees = pools === undefined ? 'everything' : 'own-pools'
    const context: UsageContext = {
      language,
      tz,
      sees,
      guests,
      texts: usageTexts[language],
      strings: services.strings[language],
    }
    const typedName = args.guest?.toLowerCase()
    const node = nodes.find(({ name }) => name.toLowerCase() === typedName)

    // With `period`, show one guest's history.
    if (args.period !== undefined) {
      if (args.guest === undefined || node) throw userError('period-needs-guest', { period: args.period })
      const guest = findGuest(guests, args.guest, cluster)
      // Throws if the guest's node is offline.
      findNode(nodes, guest.node, cluster)
      const samples = await proxmox.guestUsage(guest, args.period, { signal })
      return answer(await showHistory(guest, args.period, samples, context))
    }

    // Otherwise show the current load of the cluster, a node or a guest.
    const readNode = (name: string) =>
      readUsage(proxmox, { nodes: nodes.filter((node) => node.name === name), guests, tasks }, earlierCounters)

    if (args.guest === undefined) {
      const nodesWithGuests = new Set(guests.map(({ node }) => node))
      const shownNodes = withoutSpares(nodes, spares).filter(
        ({ name }) => sees === 'everything' || nodesWithGuests.has(name),
      )
      const usage = await readUsage(proxmox, { nodes: shownNodes, guests, tasks }, earlierCounters)
      return answer(describeCluster(cluster, usage, context))
    }

    if (node) return answer(describeNode(await readNode(node.name), context))

    const guest = findGuest(guests, args.guest, cluster)
    const mayRun = !guest.template && ['running', 'unknown'].includes(guest.status)
    if (!mayRun) return answer(describeIdleGuest(guest, context))

    // Skip the history if the node is offline, since the request would just time out. Its guests can still be listed as
    // running, because Proxmox keeps their last known state.
    const isOnline = listUpNodes(nodes).includes(guest.node)
    const pastPromise = isOnline ? readGuestPast(proxmox, guest) : { history: [], tasks: [] }
    const [usage, past] = await Promise.all([readNode(guest.node), pastPromise])

    const facts = collectFacts(guest, usage, past, context)
    if (facts === 'no-statistics') return answer(describeUnmeasuredGuest(guest, usage, context))

    return answer(await addChart(describeGuestUsage(facts, context), facts, context))
  },
})

/** Builds the reply for `period`: a summary of the guest's usage, with a chart if it can be drawn in time. */
async function showHistory(
  guest: Guest,
  period: Period,
  samples: UsageSample[],
  context: UsageContext,
): Promise<Answer> {
  const card = describeHistory(guest, period, samples, context)
  // A reply without fields means that there are no measurements to draw.
  if (!card.fields) return card

  const labels = context.strings.guests.chart
  const png = await tryWithin(chartTimeoutMs, (signal) => draw({ kind: 'usage', period, samples, labels }, signal))
  if (!png) return { ...card, text: context.texts.history.noChart }
  return { ...card, image: { alt: card.title, url: toDataUrl(png) } }
}

/** Adds a chart of the guest's recent usage. Leaves the reply unchanged if there's no data or drawing times out. */
async function addChart(card: Answer, facts: GuestUsageFacts, context: UsageContext): Promise<Answer> {
  if (!facts.history.some(({ cpu }) => cpu !== undefined)) return card

  const png = await tryWithin(chartTimeoutMs, (signal) => draw(buildChart(facts, context), signal))
  if (!png) return card

  const alt = interpolate(context.texts.picture, { guest: guestTitle(facts.guest) })
  return { ...card, image: { alt, url: toDataUrl(png) } }
}
