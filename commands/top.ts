/**
 * Who uses CPU, memory, disk and network now, and what slows a guest down.
 *
 * Proxmox reports the disk and network traffic of a guest as counters that only grow. To get rates, they are compared
 * with the earlier readings in `services.counters`. For one guest the card adds its history and a chart.
 */
import { z } from 'zod'
import { guestTitle } from '../src/cluster/guests/guest.ts'
import { type Answer, answer, defineCommand } from '../src/core/command.ts'
import { listUpNodes } from '../src/core/evidence/node-liveness.ts'
import { findGuest, readResources } from '../src/core/guests/find.ts'
import { interpolate } from '../src/core/language.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { tryWithin } from '../src/core/try-within.ts'
import { arg } from '../src/core/values/args.ts'
import { draw } from '../src/features/charts/draw.ts'
import { toDataUrl } from '../src/features/png/data-url.ts'
import type { RenderContext } from '../src/features/usage/describe-usage.ts'
import {
  buildChart,
  collectFacts,
  describeGuest,
  describeIdleGuest,
  describeUnmeasuredGuest,
  type GuestFacts,
} from '../src/features/usage/guest-card.ts'
import { describeCluster, describeNode } from '../src/features/usage/overview-card.ts'
import { readGuestPast, readUsage } from '../src/features/usage/read-usage.ts'
import { usageTexts } from '../src/features/usage/texts.ts'

/** On a busy machine, the card goes without its chart after this time. */
const chartTimeoutMs = 5000

export default defineCommand({
  aliases: { es: ['consumo'] },
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest().optional() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'Who uses CPU, memory, disk and network now, and why a guest or node is slow',
      args: { guest: 'VM, container or node. Default: the whole cluster' },
    },
    es: {
      summary: 'Quién usa CPU, memoria, disco y red ahora, y por qué un guest o un nodo está lento',
      args: { guest: 'VM, contenedor o nodo. Por defecto: todo el clúster' },
    },
  },
  phrases: {
    en: [
      '(|why is) {guest} slow',
      'what is slowing down {guest}',
      '{guest} iowait',
      ['(|why is) {node} slow', 'guest:{node}'],
      ['why is {node} (busy|overloaded)', 'guest:{node}'],
      [
        '(who is using|which vm is using|who is eating|what is eating|which vm is eating) (cpu|memory|disk io|network) on {node}',
        'guest:{node}',
      ],
      ['{node} (iowait|overloaded)', 'guest:{node}'],
      '(|why is) (everything|the cluster|the vms|the disk|the network) slow',
      '(slow|iowait|noisy neighbor|noisy neighbour)',
      '(who is using|which vm is using|who is eating|what is eating|which vm is eating) (cpu|all the cpu|memory|all the memory|disk io|the network|bandwidth)',
      '(who|what|something) is hogging (the disks|bandwidth)',
      'what is using all the bandwidth',
      '(vm|container) top',
      ['(iotop|iftop|iostat|vmstat) {node}', 'guest:{node}'],
      'which vm uses the most (cpu|memory)',
      'busiest vm',
    ],
    es: [
      '(|por qué) {guest} anda lentísima',
      ['por qué está lento {node}', 'guest:{node}'],
      'todo está lento',
      '(quién|qué máquina) (consume|se come) (más|toda) (cpu|memoria)',
      'máquinas más pesadas',
      'cuello de botella',
    ],
  },
  examples: [
    { input: 'top', answers: true },
    { input: 'top web1', answers: true },
    { input: 'top pve1', answers: true },
    { input: 'top wbe1', refuses: 'unknown-guest-near' },
  ],
  async plan({ args, proxmox, cluster, services, caller, signal }) {
    // The list of guests needs the tasks too, and those who ask at the same moment share one request.
    const [{ nodes, guests }, tasks, earlierCounters] = await Promise.all([
      readResources(proxmox, signal),
      bestEffort(proxmox.clusterTasks({ signal }), 'the card says that the tasks are unknown'),
      services.counters.read(cluster),
    ])

    const { language, tz, pools } = caller
    const sees = pools === undefined ? 'everything' : 'own-pools'
    const context: RenderContext = {
      language,
      tz,
      sees,
      guests,
      texts: usageTexts[language],
      strings: services.strings[language],
    }
    const readNode = (name: string) =>
      readUsage(proxmox, { nodes: nodes.filter((node) => node.name === name), guests, tasks }, earlierCounters)

    if (args.guest === undefined) {
      const hosts = new Set(guests.map(({ node }) => node))
      const shownNodes = nodes.filter(({ name }) => sees === 'everything' || hosts.has(name))
      const usage = await readUsage(proxmox, { nodes: shownNodes, guests, tasks }, earlierCounters)
      return answer(describeCluster(cluster, usage, context))
    }

    const typedName = args.guest.toLowerCase()
    const node = nodes.find(({ name }) => name.toLowerCase() === typedName)
    if (node) return answer(describeNode(await readNode(node.name), context))

    const guest = findGuest(guests, args.guest, cluster)
    const mayRun = !guest.template && ['running', 'unknown'].includes(guest.status)
    if (!mayRun) return answer(describeIdleGuest(guest, context))

    // Proxmox lists the guests of an offline node as they last were, and would wait for that node's tasks in vain.
    const isOnline = listUpNodes(nodes).includes(guest.node)
    const readingPast = isOnline ? readGuestPast(proxmox, guest) : { history: [], tasks: [] }
    const [usage, past] = await Promise.all([readNode(guest.node), readingPast])

    const facts = collectFacts(guest, usage, past, context)
    if (facts === 'no-statistics') return answer(describeUnmeasuredGuest(guest, usage, context))

    return answer(await addChart(describeGuest(facts, context), facts, context))
  },
})

async function addChart(card: Answer, facts: GuestFacts, context: RenderContext): Promise<Answer> {
  if (!facts.history.some(({ cpu }) => cpu !== undefined)) return card

  const png = await tryWithin(chartTimeoutMs, (signal) => draw(buildChart(facts, context), signal))
  if (!png) return card

  const alt = interpolate(context.texts.picture, { guest: guestTitle(facts.guest) })
  return { ...card, image: { alt, url: toDataUrl(png) } }
}
