import { hasLeftCluster, listRemainingNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { mapParallel } from '../../core/parallel.ts'
import type { Services } from '../../core/services.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { Check, CheckContext, Result } from './check.ts'
import { checkGuests } from './check-guests.ts'
import { checks } from './checks.ts'
import type { AgentBudget } from './file-systems/ask-agents.ts'
import { checkFileSystems } from './file-systems/read-guests.ts'
import { type Gate, gateCalls, untilAborted } from './gate.ts'
import { mergeReports, neverRead, type Reading, type Readings, type Report } from './report.ts'
import { type Unknown, unknown, unknownAfter } from './unknown.ts'

export interface Target {
  proxmox: Proxmox
  services: Services
  cluster: string
}

interface Budget {
  /** Each guest costs two requests. */
  maxGuests: number
  agents: AgentBudget
  gate: Gate
  signal: AbortSignal
}

/** Shorter than the time limit of a command, so that a node that hangs costs only its own lines. */
const answerTimeoutMs = 15_000
/** Agents that hang cost the person who waits no more than this. */
const askAgentsTimeoutMs = 5000
const checksAtOnce = 12

/** Checks a cluster while somebody waits for the answer, and stores the report. */
export async function checkNow(target: Target): Promise<Report> {
  const signal = AbortSignal.timeout(answerTimeoutMs)
  const agents = { maxCount: 50, signal: AbortSignal.timeout(askAgentsTimeoutMs) }
  return runChecks(target, { maxGuests: 100, agents, gate: untilAborted(signal), signal })
}

/** Runs every check and stores the report. What is not read this time keeps its earlier findings, with their date. */
export async function runChecks(
  { proxmox, services, cluster }: Target,
  { maxGuests, agents, gate, signal }: Budget,
): Promise<Report> {
  const { health } = services
  const checkedAtMs = health.now()
  const [previous, resources, nowSeconds] = await Promise.all([
    health.report(cluster),
    readResources(proxmox),
    proxmox.nodeTime('localhost').catch(() => Math.floor(checkedAtMs / 1000)),
  ])

  const gatedProxmox = gateCalls(proxmox, gate)
  const context: CheckContext = {
    proxmox: gatedProxmox,
    services: { ...services, volumes: (name) => gateCalls(services.volumes(name), gate) },
    cluster,
    signal,
    resources,
    onlineNodes: listRemainingNodes(resources.nodes),
    nowSeconds,
    readNodeVersion: shareNodeVersions(gatedProxmox),
  }
  const [ofChecks, ofGuests, ofFileSystems] = await Promise.all([
    checkClusterAndNodes(context, previous?.ofChecks ?? {}, checkedAtMs),
    checkGuests(context, previous?.ofGuests ?? {}, { checkedAtMs, maxGuests }),
    checkFileSystems(context, previous?.ofFileSystems ?? {}, { checkedAtMs, agents }),
  ])

  // A process that is stopping has learned nothing about the cluster. After a timeout, the rest is rightly unknown.
  if (signal.reason?.name === 'AbortError') throw signal.reason

  // Another run may have stored its report while this one was reading.
  let report: Report = { checkedAtMs, seenAtSeconds: nowSeconds, ofChecks, ofGuests, ofFileSystems }
  const stored = await health.report(cluster)
  if (stored && stored.checkedAtMs !== previous?.checkedAtMs) report = mergeReports(stored, report)
  await health.saveReport(cluster, report)
  return report
}

function shareNodeVersions(proxmox: Proxmox): CheckContext['readNodeVersion'] {
  const versionByNode = new Map<string, Promise<string>>()
  return (node) => {
    if (!versionByNode.has(node)) versionByNode.set(node, proxmox.nodeVersion(node))
    return versionByNode.get(node)!
  }
}

/** One check, of the cluster or of one node. */
interface Step {
  key: string
  check: Check
  subject: string
  isOffline: boolean
  run(): Promise<Result[]>
}

/** Slow checks come last, so that a timeout costs as few results as possible. */
function listSteps(context: CheckContext): Step[] {
  const clusterSteps = checks
    .filter(({ checkCluster }) => checkCluster)
    .map((check) => ({
      key: check.id,
      check,
      subject: context.cluster,
      isOffline: false,
      run: () => check.checkCluster!(context),
    }))

  const nodeSteps = context.resources.nodes.flatMap(({ name, status }) =>
    checks
      .filter(({ checkNode }) => checkNode)
      .map((check) => ({
        key: `${check.id} ${name}`,
        check,
        subject: name,
        isOffline: hasLeftCluster({ status }),
        run: () => check.checkNode!(context, name),
      })),
  )

  return [...clusterSteps, ...nodeSteps].sort(
    (a, b) => Number(a.check.isSlow ?? false) - Number(b.check.isSlow ?? false),
  )
}

async function checkClusterAndNodes(context: CheckContext, previous: Readings, checkedAtMs: number): Promise<Readings> {
  const entries = await mapParallel(listSteps(context), checksAtOnce, async (step) => [
    step.key,
    await runStep(step, previous, checkedAtMs),
  ])
  return Object.fromEntries(entries)
}

async function runStep(step: Step, previous: Readings, checkedAtMs: number): Promise<Reading> {
  const { key, check, subject, isOffline, run } = step
  const addCheckId = (result: Unknown): Reading['unknowns'][number] => ({ ...result, check: check.id })
  const keepPrevious = (reason: Unknown): Reading => ({
    ...(previous[key] ?? neverRead),
    triedAtMs: checkedAtMs,
    unknowns: [addCheckId(reason)],
  })
  if (isOffline) return keepPrevious(unknown('offline', subject))

  try {
    const results = await run()
    return {
      triedAtMs: checkedAtMs,
      readAtMs: checkedAtMs,
      findings: results.filter((result) => 'kind' in result),
      unknowns: results.filter((result) => 'reason' in result).map(addCheckId),
    }
  } catch (error) {
    return keepPrevious(unknownAfter(error, subject))
  }
}
