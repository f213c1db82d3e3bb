/**
 * Runs all health checks of a cluster within a budget of requests and time, and stores the report.
 *
 * A check that fails or times out doesn't fail the run. It is reported as unknown and keeps its earlier findings. Only
 * the finished report is stored, so a crash leaves the previous one in place. A user's run and the background run can
 * overlap, in which case the one that finishes last merges the two reports.
 */
import { isTestCopy } from '../../cluster/guests/test-copy.ts'
import { readSpareNodes, withoutSpares } from '../../cluster/hosts/spare-nodes.ts'
import { probeStorages, withLvmGuard } from '../../cluster/storage/storage-probes.ts'
import { isArray } from '../../cluster/storage/storage-types.ts'
import { hasLeftCluster, listRemainingNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { mapParallel } from '../../core/parallel.ts'
import type { Services } from '../../core/services.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'
import type { Check, CheckContext, Result } from './check.ts'
import { checkGuests } from './check-guests.ts'
import { checks } from './checks.ts'
import type { AgentBudget } from './file-systems/ask-agents.ts'
import { checkFileSystems } from './file-systems/read-guests.ts'
import { type Gate, gateCalls, staggered } from './gate.ts'
import { mergeReports, neverRead, type Reading, type Readings, type Report } from './report.ts'
import { type Unknown, unknown, unknownAfter } from './unknown.ts'

const maxGuestsWhileWaiting = 100
const maxAgentsWhileWaiting = 50

export interface CheckTarget {
  proxmox: Proxmox
  services: Services
  cluster: string
}

interface Budget {
  /** How many guests to read. Each costs two requests. */
  maxGuests: number
  /** The limits for querying guest agents about their file systems. */
  agents: AgentBudget
  /** The time limit for probing each iSCSI array. Defaults to the limit for any slow request. */
  arrayLimit?: Pick<CallOptions, 'wait'>
  /** Controls when each request is sent. */
  gate: Gate
  signal: AbortSignal
}

const maxConcurrentChecks = 12

/**
 * Start with few concurrent requests. Each needs its own connection, whose handshake only pays off over many requests.
 */
const requestsAtOnce = { min: 3, max: 8, growsEvery: 40 }

/** Checks a cluster while a user is waiting for the result, and stores the report. */
export async function checkNow(target: CheckTarget): Promise<Report> {
  // Stop all checks after about 15 s (`long`), and the queries to guest agents after about 5 s (`routine`). Both are
  // shorter than a command's timeout, so that a hanging node only costs us its own results.
  const signal = target.proxmox.pace.signal('long')
  const agents = { maxCount: maxAgentsWhileWaiting, signal: target.proxmox.pace.signal('routine') }
  return runChecks(target, {
    maxGuests: maxGuestsWhileWaiting,
    agents,
    arrayLimit: { wait: 'routine' },
    gate: staggered(requestsAtOnce, signal),
    signal,
  })
}

/** Runs every check and stores the report. Whatever isn't read this time keeps its earlier findings and their date. */
export async function runChecks({ proxmox, services, cluster }: CheckTarget, budget: Budget): Promise<Report> {
  const { health } = services
  const checkedAtMs = health.now()
  const [stamp, previous, listed, spares] = await Promise.all([
    health.reportStamp(cluster),
    health.report(cluster),
    readResources(proxmox),
    readSpareNodes({ proxmox, services, cluster }),
  ])
  // Probe the iSCSI arrays first. The cluster watcher takes up to a minute to confirm that one is lost, and the disk
  // checks would hang on it.
  const { storages } = await probeStorages(gateCalls(proxmox, budget.gate), listed, isArray, budget.arrayLimit)
  const resources = { ...listed, storages }
  const subject = { proxmox, services, installation: services, cluster, resources, spares }
  let report = await readReport(subject, budget, checkedAtMs, previous)

  // Another run may have stored its report in the meantime. The stamp shows that without fetching the whole report.
  const stored = (await health.reportStamp(cluster)) === stamp ? previous : await health.report(cluster)
  if (stored && stored.checkedAtMs !== previous?.checkedAtMs) report = mergeReports(stored, report)
  await health.saveReport(cluster, report)
  return report
}

/** Runs every check and returns the report without storing it. */
export async function readReport(
  subject: Pick<CheckContext, 'proxmox' | 'services' | 'installation' | 'cluster' | 'resources' | 'spares'>,
  { maxGuests, agents, gate, signal }: Budget,
  checkedAtMs: number,
  previous?: Report,
): Promise<Report> {
  const { proxmox, services, resources } = subject
  const nowSeconds = await proxmox.nodeTime('localhost').catch(() => Math.floor(checkedAtMs / 1000))

  // `withLvmGuard` makes disk queries fail immediately on a node where LVM may hang.
  const gatedProxmox = gateCalls(
    withLvmGuard(proxmox, () => resources.storages),
    gate,
  )
  // Skip the temporary copies that restore tests create.
  const guests = resources.guests.filter((guest) => !isTestCopy(guest))
  const guestsByNode = new Map(resources.nodes.map(({ name }): [string, Guest[]] => [name, []]))
  for (const guest of guests) guestsByNode.get(guest.node)?.push(guest)

  let replicationPlans: ReturnType<Proxmox['replicationPlans']> | undefined
  const context: CheckContext = {
    ...subject,
    proxmox: gatedProxmox,
    services: { ...services, volumes: (name) => gateCalls(services.volumes(name), gate) },
    signal,
    resources: { ...resources, guests },
    guestsOn: (node) => guestsByNode.get(node) ?? [],
    onlineNodes: listRemainingNodes(resources.nodes),
    nowSeconds,
    readNodeVersion: shareNodeVersions(gatedProxmox),
    readReplicationPlans: () => (replicationPlans ??= gatedProxmox.replicationPlans()),
  }
  const [ofChecks, ofGuests, ofFileSystems] = await Promise.all([
    checkClusterAndNodes(context, previous?.ofChecks ?? {}, checkedAtMs),
    checkGuests(context, previous?.ofGuests ?? {}, { checkedAtMs, maxGuests }),
    checkFileSystems(context, previous?.ofFileSystems ?? {}, { checkedAtMs, agents }),
  ])

  // If the process is shutting down, discard the results. After a mere timeout, keep them, with the rest as unknown.
  if (signal.reason?.name === 'AbortError') throw signal.reason
  return { checkedAtMs, seenAtSeconds: nowSeconds, ofChecks, ofGuests, ofFileSystems }
}

/** Returns a function that reads a node's version and caches it. */
function shareNodeVersions(proxmox: Proxmox): CheckContext['readNodeVersion'] {
  const versionByNode = new Map<string, Promise<string>>()
  return (node) => {
    if (!versionByNode.has(node)) versionByNode.set(node, proxmox.nodeVersion(node))
    return versionByNode.get(node)!
  }
}

interface CheckRun {
  key: string
  check: Check
  subject: string
  isOffline: boolean
  run(): Promise<Result[]>
}

/** Lists the checks to run on the cluster and each node. Slow ones come last, so that a timeout costs few results. */
function listCheckRuns(context: CheckContext): CheckRun[] {
  const clusterRuns = checks
    .filter(({ checkCluster }) => checkCluster)
    .map((check) => ({
      key: check.id,
      check,
      subject: context.cluster,
      isOffline: false,
      run: () => check.checkCluster!(context),
    }))

  const nodeRuns = withoutSpares(context.resources.nodes, context.spares ?? []).flatMap(({ name, status }) =>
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

  return [...clusterRuns, ...nodeRuns].sort((a, b) => Number(a.check.isSlow ?? false) - Number(b.check.isSlow ?? false))
}

async function checkClusterAndNodes(context: CheckContext, previous: Readings, checkedAtMs: number): Promise<Readings> {
  const execute = async (checkRun: CheckRun): Promise<[string, Reading]> => [
    checkRun.key,
    await executeCheckRun(checkRun, previous, checkedAtMs),
  ]

  // Don't await slow checks here. Each only waits for its own node, so all nodes can work at the same time, and the
  // client limits the requests per node.
  const entries: Promise<[string, Reading]>[] = []
  await mapParallel(listCheckRuns(context), maxConcurrentChecks, async (checkRun) => {
    const entry = execute(checkRun)
    entries.push(entry)
    if (!checkRun.check.isSlow) await entry
  })
  return Object.fromEntries(await Promise.all(entries))
}

/** Runs one check. If its node is offline or it throws, returns its previous findings along with the reason. */
async function executeCheckRun(checkRun: CheckRun, previous: Readings, checkedAtMs: number): Promise<Reading> {
  const { key, check, subject, isOffline, run } = checkRun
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
