/**
 * The `node check` command, which checks the nodes against the requirements of Proxmox VE. It also covers hosts that
 * are listed in quorum.yaml but aren't in a cluster yet.
 *
 * We read cluster members through the API. A standalone host doesn't know our API token, so a worker process with its
 * root password inspects it instead. Without such a worker, its results are unknown.
 *
 * Each finding has a topic and a verdict. The table has one row per topic, with the worst verdict among all nodes,
 * worst first. A topic that needs attention also gets a field with what to do and what is required.
 */
import { z } from 'zod'
import { listSpareFields, readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import {
  checkNodes,
  concernsSite,
  findWorstVerdict,
  type NodeFacts,
  type NodeFinding,
  notMeasured,
  topics,
  type Verdict,
} from '../../src/cluster/nodes/node-check.ts'
import { clockOffsets, readClocks, readNodes } from '../../src/cluster/nodes/node-facts.ts'
import { verdictTones } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { interpolateUnchecked } from '../../src/core/language.ts'
import type { Field, Message, Table } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxPort, Strings } from '../../src/core/ports.ts'
import type { HostMeasurements } from '../../src/core/services.ts'
import { tableOf } from '../../src/core/table.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import type { Node } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './check.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, signal }) {
    const { nodes } = await proxmox.resources({ signal })
    const configuredNames = services.hosts.map(({ name }) => name)
    const standaloneNames = configuredNames.filter((name) => !nodes.some((node) => node.name === name))
    const knownHosts = [...nodes, ...standaloneNames.map((name) => ({ name }))]
    const selectedNode = args.node === undefined ? undefined : findAnyNode(knownHosts, args.node, cluster).name

    // Gather the facts about members and standalone hosts, and add how many seconds each one's clock is off.
    const [facts, measurements, spares] = await Promise.all([
      readNodes(proxmox, selectedNode, signal),
      standaloneNames.length > 0 ? services.measureHosts(cluster, standaloneNames, signal) : undefined,
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])
    const standaloneHosts = standaloneNames.map((name) => pickMeasuredHost(measurements, name))

    const offsets = await readClockOffsets(proxmox, nodes, measurements, signal)
    const hosts = [...facts.hosts, ...standaloneHosts].map((host) =>
      host.name in offsets ? { ...host, clockOffset: offsets[host.name]! } : host,
    )

    const site = { ...facts, hosts }
    // Skip spare nodes (those that are deliberately switched off), unless the user asked for that node.
    const allFindings = checkNodes(site).filter(({ node }) =>
      selectedNode === undefined ? !spares.includes(node) : node === selectedNode,
    )
    // If there is only one host, drop the findings about cluster topics such as votes.
    const findings = allFindings.filter((finding) => concernsSite(finding, site))
    const countFindings = (verdict: Verdict) => findings.filter((finding) => finding.verdict === verdict).length
    const counts = { fail: countFindings('fail'), warn: countFindings('warn'), unknown: countFindings('unknown') }

    const { table, advice } = describeTopics(findings, standaloneNames, strings)
    const card: Message = {
      title:
        selectedNode === undefined
          ? translate('title', { cluster, ...counts })
          : translate('titleOne', { node: selectedNode, ...counts }),
      state: chooseCardState(counts),
      fields: advice,
      table,
    }
    if (spares.length > 0) card.fields = [...advice, ...listSpareFields(spares, strings)]
    if (standaloneNames.length > 0) card.text = translate('outside', { names: standaloneNames.join(', ') })
    return answer(card)
  },
})

/** Returns what the root worker found out about a standalone host, or a "not measured" placeholder. */
function pickMeasuredHost(measurements: HostMeasurements | undefined, name: string): NodeFacts {
  const hosts = (measurements?.hosts ?? []) as readonly NodeFacts[]
  return hosts.find((host) => host.name === name) ?? notMeasured(name, 'no-worker')
}

/** Returns the clock offset of each node and host, by name. */
async function readClockOffsets(
  proxmox: ProxmoxPort,
  nodes: readonly Node[],
  measurements: HostMeasurements | undefined,
  signal: AbortSignal,
) {
  // Prefer the root worker's clock readings. They include the cluster's nodes, because only readings from the same
  // moment can be compared. The worker has no time left to take them if a host didn't respond.
  const measuredClocks = measurements?.clocks ?? []
  if (measuredClocks.some((times) => Object.keys(times).length > 0)) return clockOffsets(measuredClocks)

  const onlineNodes = nodes.filter(isUp).map(({ name }) => ({ node: name, proxmox }))
  return clockOffsets(await readClocks(onlineNodes, signal))
}

function chooseCardState({
  fail,
  warn,
  unknown,
}: Record<'fail' | 'warn' | 'unknown', number>): 'failed' | 'warning' | 'info' | 'ok' {
  if (fail > 0) return 'failed'
  if (warn > 0) return 'warning'
  return unknown > 0 ? 'info' : 'ok'
}

const worstFirst: readonly Verdict[] = ['fail', 'warn', 'unknown', 'pass']

/** Builds the table of results and the fields with advice. The table has three columns, so that it fits on a phone. */
function describeTopics(
  findings: readonly NodeFinding[],
  standaloneNames: readonly string[],
  strings: Strings,
): { table: Table; advice: Field[] } {
  const texts = strings.hosts

  // A finding's `found` and `todo` are the keys of two texts: what was measured, and what to do about it.
  const describeResult = (finding: NodeFinding) => fillFinding(texts.found[finding.found], finding)

  function describeAdvice(finding: NodeFinding): string | undefined {
    if (finding.todo === undefined) return undefined

    const isStandalone = standaloneNames.includes(finding.node)
    const adviceTexts = isStandalone ? { ...texts.todo, ...texts.todoBeforeJoin } : texts.todo
    return fillFinding(adviceTexts[finding.todo], finding)
  }

  const results = topics
    .map((topic) => ({ ...texts.topics[topic], own: findings.filter((finding) => finding.topic === topic) }))
    .filter(({ own }) => own.length > 0)
    .map((result) => ({ ...result, verdict: findWorstVerdict(result.own.map(({ verdict }) => verdict)) }))
    .sort((a, b) => worstFirst.indexOf(a.verdict) - worstFirst.indexOf(b.verdict))

  const { labels } = texts
  const rows = results.map(({ name, verdict, own }) => [
    name,
    { text: strings.verdicts[verdict], tone: verdictTones[verdict] },
    groupNodesByText(own, describeResult, texts.all),
  ])
  const advice = results.flatMap(({ name, minimum, optimal, verdict, own }): Field[] => {
    const todo = groupNodesByText(own, describeAdvice, texts.all)
    if (todo === '') return []

    const field = { name, value: `${todo}\n${labels.wanted}: ${minimum} / ${optimal}` }
    return verdict === 'fail' ? [field] : [{ ...field, weight: 'detail' }]
  })
  return { table: tableOf([labels.topic, labels.result, labels.found], rows), advice }
}

/** The keys of a finding's values that hold a size in bytes. */
const sizeKeys = new Set(['total', 'promised', 'wanted', 'size'])

/**
 * Fills a finding's values into a text. It can skip type checking, because node-check.ts has already checked that the
 * values match the texts.
 */
function fillFinding(text: string, { node, values }: NodeFinding): string {
  const shownValues = { ...values }
  for (const [key, value] of Object.entries(values)) {
    if (sizeKeys.has(key)) shownValues[key] = formatSize(Number(value))
  }
  return interpolateUnchecked(text, { ...shownValues, node })
}

/** Describes the findings with one line per distinct text, such as `pve1, pve3: x86_64`. */
function groupNodesByText(
  findings: readonly NodeFinding[],
  describe: (finding: NodeFinding) => string | undefined,
  allNodesLabel: string,
): string {
  if (findings.length === 1) return describe(findings[0]!) ?? ''

  const nodesByText = new Map<string, string[]>()
  for (const finding of findings) {
    const text = describe(finding)
    if (text === undefined) continue

    const nodes = nodesByText.get(text) ?? []
    nodesByText.set(text, [...nodes, finding.node])
  }

  const lines = [...nodesByText].map(([text, nodes]) => {
    const label = nodes.length === findings.length ? allNodesLabel : nodes.join(', ')
    return `${label}: ${text}`
  })
  return lines.join('\n')
}
