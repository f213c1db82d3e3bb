import { z } from 'zod'
import {
  checkNodes,
  type Finding,
  type NodeFacts,
  notMeasured,
  type Topic,
  topics,
  type Verdict,
  worstOf,
} from '../../src/cluster/nodes/node-check.ts'
import { clockOffsets, readClocks, readNodes } from '../../src/cluster/nodes/node-facts.ts'
import { arg, formatSize } from '../../src/core/args.ts'
import { verdictTones } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { fill } from '../../src/core/language.ts'
import { reads } from '../../src/core/needs.ts'
import type { Words } from '../../src/core/ports.ts'
import { tableOf } from '../../src/core/table.ts'

/** Checks all nodes, and the configured hosts that are in no cluster yet, against the requirements of Proxmox VE. */
export default defineCommand({
  aliases: { es: ['revisar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.nodes, reads.guests, reads.storages],
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Check whether the nodes meet the requirements of Proxmox VE',
      args: { node: 'One node, with the health of its disks. Default: all nodes' },
      words: {
        title: 'Nodes of {cluster}: {fail} failed, {warn} warnings, {unknown} unknown',
        titleOne: 'Node {node}: {fail} failed, {warn} warnings, {unknown} unknown',
        outside: 'In no cluster: {names}.',
      },
    },
    es: {
      summary: 'Revisar si los nodos cumplen los requisitos de Proxmox VE',
      args: { node: 'Un nodo, con la salud de sus discos. Por defecto: todos los nodos' },
      words: {
        title: 'Nodos de {cluster}: {fail} fallas, {warn} advertencias, {unknown} desconocidos',
        titleOne: 'Nodo {node}: {fail} fallas, {warn} advertencias, {unknown} desconocidos',
        outside: 'En ningún clúster: {names}.',
      },
    },
  },
  phrases: {
    en: ['(check|verify) the (requirements|hardware) (|{node})', 'requirements'],
    es: ['revisar los requisitos'],
  },
  examples: [
    { say: 'node check', answers: true },
    { say: 'node check pve1', answers: true },
    { say: 'node check pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { nodes } = await proxmox.resources({ signal })
    const outside = services.hosts.map(({ name }) => name).filter((name) => !nodes.some((node) => node.name === name))
    const known = [...nodes, ...outside.map((name) => ({ name }))]
    const only = args.node === undefined ? undefined : findAnyNode(known, args.node, cluster).name
    const [facts, measured] = await Promise.all([
      readNodes(proxmox, only, signal),
      outside.length > 0 ? services.measureHosts(cluster, outside, signal) : undefined,
    ])
    const measuredHosts = (measured?.hosts ?? []) as readonly NodeFacts[]
    const hosts = [
      ...facts.hosts,
      ...outside.map((name) => measuredHosts.find((host) => host.name === name) ?? notMeasured(name, 'no-worker')),
    ]
    const online = nodes.filter(({ status }) => status === 'online').map(({ name }) => ({ node: name, proxmox }))
    // The worker has read the clocks of the nodes too, since only times of the same moment can be compared. It has no time
    // left for that if one of the hosts did not answer.
    const hasClocks = measured?.clocks.some((times) => Object.keys(times).length > 0)
    const offsets = clockOffsets(hasClocks ? measured!.clocks : await readClocks(online, signal))
    const withClocks = hosts.map((host) =>
      host.name in offsets ? { ...host, clockOffset: offsets[host.name]! } : host,
    )
    const findings = checkNodes({ ...facts, hosts: withClocks }).filter(
      ({ node }) => only === undefined || node === only,
    )
    const count = (verdict: Verdict) => findings.filter((finding) => finding.verdict === verdict).length
    const counts = { fail: count('fail'), warn: count('warn'), unknown: count('unknown') }
    return answer({
      title: only === undefined ? say('title', { cluster, ...counts }) : say('titleOne', { node: only, ...counts }),
      state: counts.fail > 0 ? 'failed' : counts.warn > 0 ? 'warning' : 'ok',
      ...(outside.length === 0 ? {} : { text: say('outside', { names: outside.join(', ') }) }),
      table: topicTable(findings, outside, services.words[asker.language]),
    })
  },
})

/** One row for each topic: the worst result, what was found, what is required, and what to do. */
function topicTable(findings: readonly Finding[], outside: readonly string[], { hosts: words, verdicts }: Words) {
  const { labels } = words
  const text = (texts: Record<string, string>, code: string, finding: Finding) =>
    fill(texts[code] ?? code, { ...withSizes(finding.values), node: finding.node })
  const todoOf = ({ node }: Finding) => ({ ...words.todo, ...(outside.includes(node) ? words.todoBeforeJoin : {}) })
  const resultCell = (verdict: Verdict) => ({ text: verdicts[verdict], tone: verdictTones[verdict] })
  const rowOf = (topic: Topic, own: readonly Finding[]) => [
    words.topics[topic].name,
    resultCell(worstOf(own.map(({ verdict }) => verdict))),
    lines(own, (one) => text(words.found, one.found, one), words.all),
    `${words.topics[topic].minimum} / ${words.topics[topic].optimal}`,
    lines(own, (one) => (one.todo === undefined ? undefined : text(todoOf(one), one.todo, one)), words.all),
  ]
  const rows = topics.flatMap((topic) => {
    const own = findings.filter((finding) => finding.topic === topic)
    return own.length === 0 ? [] : [rowOf(topic, own)]
  })
  return tableOf([labels.topic, labels.result, labels.found, labels.wanted, labels.todo], rows)
}

const byteValues = new Set(['total', 'promised', 'wanted', 'size'])

const withSizes = (values: Finding['values']) =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, byteValues.has(name) ? formatSize(Number(value)) : value]),
  )

/** One line for all nodes with the same text, with their names: `pve1, pve3: x86_64`. */
function lines(findings: readonly Finding[], textOf: (finding: Finding) => string | undefined, all: string): string {
  const nodesByText = new Map<string, string[]>()
  for (const finding of findings) {
    const text = textOf(finding)
    if (text !== undefined) nodesByText.set(text, [...(nodesByText.get(text) ?? []), finding.node])
  }
  if (findings.length === 1) return [...nodesByText.keys()].join('\n')
  return [...nodesByText]
    .map(([text, nodes]) => `${nodes.length === findings.length ? all : nodes.join(', ')}: ${text}`)
    .join('\n')
}
