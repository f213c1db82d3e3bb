/**
 * Routes cluster-wide reads away from nodes that have lost quorum.
 *
 * After a network split, a node on the minority side still responds with status 200, but with stale data that shows the
 * other nodes as offline. For example, if pve1 is cut off from pve2 and pve3, it reports two failed nodes. This wrapper
 * notices that pve1 has no quorum, finds that the others do, and sends the reads to them instead. A "side" is a node
 * together with the nodes that it can still reach.
 *
 * The check requests the cluster status, at most once every two seconds. To save a round trip, a read is sent in
 * parallel with the check. We only use its response if it came from the node that passed the check, and otherwise
 * repeat the read.
 */
import { bestEffort } from '../core/observed.ts'
import { Unreachable } from './errors/errors.ts'
import type { CallOptions } from './http/call-options.ts'
import type { ClusterStatus, Proxmox } from './port.ts'
import { compareNames } from './replies/stable-order.ts'

/** The cluster-wide calls, for which a node without quorum returns stale data. */
const clusterCalls = [
  'clusterStatus',
  'votes',
  'resources',
  'haStatus',
  'managerStatus',
  'haResources',
  'haRules',
  'haAffinities',
  'clusterOptions',
  'storageConfig',
  'clusterTasks',
] as const

/** How long the result of a check is valid. */
const validForMs = 2_000
/** Once none of the other nodes has responded, how long later checks skip waiting for them to time out. */
const knownDeadForMs = 60_000

/**
 * Which nodes to query, by name. Empty if the checked node has quorum. In the example above, it is
 * `{ avoid: ['pve1'] }`. `prefer` is only set if no node has quorum.
 */
type Route = Pick<CallOptions, 'avoid' | 'prefer'>

type Read = (options?: CallOptions) => Promise<unknown>

interface CheckResult {
  route: Route
  /** The address of the node that was checked, or `undefined` if no node responded. */
  endpoint: string | undefined
}

/** Adds the check to a client's `clusterCalls`. Calls that choose a node with `avoid` or `prefer` bypass it. */
export function withQuorumCheck(proxmox: Proxmox, now: () => number): Proxmox {
  let lastCheck: { atMs: number; result: Promise<CheckResult> } | undefined
  const pendingChecks = new Set<Promise<CheckResult>>()
  let othersDeadUntilMs = 0
  /** The outcome of the last read, kept so that a chat message can warn that it shows a non-quorate node's view. */
  let lastRead: { atMs: number; nodeWithoutQuorum: string | undefined } | undefined

  async function readChecked(read: Read, options?: CallOptions): Promise<unknown> {
    const check = findOrStartCheck()
    // Don't read in parallel if no node had quorum last time, since the response would most likely be discarded.
    const wasWithoutQuorum = lastRead?.nodeWithoutQuorum !== undefined
    if (pendingChecks.has(check) && !wasWithoutQuorum) return readDuringCheck(check, read, options)

    const { route } = await awaitCheck(check)
    return read({ ...options, ...route })
  }

  /** Sends a read while the check is still running, and repeats it if its response turns out to be unusable. */
  async function readDuringCheck(check: Promise<CheckResult>, read: Read, options?: CallOptions): Promise<unknown> {
    const answeredBy: string[] = []
    const response = read({ ...options, onAnswer: (endpoint) => answeredBy.push(endpoint) })
    // Note whether the read or the check finishes first, and then wait for the check in either case.
    const readOutcome = response.then(() => 'read-answered' as const, classifyFailure)
    const firstToFinish = await Promise.race([check.then(() => 'check-ended' as const), readOutcome])

    const { route, endpoint } = await awaitCheck(check)
    // The checked node has no quorum, so repeat the read on the route that the check found.
    if (route.avoid) return read({ ...options, ...route })
    // The check couldn't reach any node, so repeating the read wouldn't help.
    if (endpoint === undefined) return response
    // A read with a short timeout may have used it up on a dead node, while the check failed over to a live one.
    if (firstToFinish === 'read-unreachable') return read(options)

    // If the read failed over, its response may come from a node whose quorum we haven't checked.
    await readOutcome
    return answeredBy.every((other) => other === endpoint) ? response : read(options)
  }

  /** Waits for a check, and records its outcome for `nodeReadWithoutQuorum`. */
  async function awaitCheck(check: Promise<CheckResult>): Promise<CheckResult> {
    const result = await check
    lastRead = { atMs: now(), nodeWithoutQuorum: result.route.prefer }
    return result
  }

  function findOrStartCheck(): Promise<CheckResult> {
    if (lastCheck && now() - lastCheck.atMs < validForMs) return lastCheck.result

    const result: Promise<CheckResult> = runCheck().finally(() => pendingChecks.delete(result))
    pendingChecks.add(result)
    lastCheck = { atMs: now(), result }
    return result
  }

  async function runCheck(): Promise<CheckResult> {
    const answeredBy: string[] = []
    const status = proxmox.clusterStatus({ onAnswer: (endpoint) => answeredBy.push(endpoint) })
    const route = await bestEffort(status.then(findRoute), 'the call reports its own failure', {})
    return { route, endpoint: answeredBy.at(-1) }
  }

  async function findRoute(status: ClusterStatus): Promise<Route> {
    // Any route will do if the node has quorum.
    if (status.cluster?.quorate) {
      othersDeadUntilMs = 0
      return {}
    }

    // Query the other nodes even if we won't wait for them, so that the next check knows when one of them is back.
    const areOthersKnownDead = now() < othersDeadUntilMs
    const otherStatuses = askOtherNodes(listSide(status))
    const statuses = areOthersKnownDead ? [status] : [status, ...(await otherStatuses)]

    // A host that says that it is in no cluster may have been taken out of ours. Only believe it if we know no other
    // node that has quorum.
    const isStandalone = !status.cluster && !statuses.some(({ cluster }) => cluster?.quorate)
    return isStandalone ? {} : chooseRoute(statuses)
  }

  /** Queries the nodes outside `localSide`. If none responds, they count as dead for `knownDeadForMs`. */
  async function askOtherNodes(localSide: readonly string[]): Promise<ClusterStatus[]> {
    const statuses = await proxmox.otherStatuses(localSide, { wait: 'urgent' })
    othersDeadUntilMs = statuses.length === 0 ? now() + knownDeadForMs : 0
    return statuses
  }

  const checkedCalls = Object.fromEntries(
    clusterCalls.map((name): [string, Read] => {
      const read: Read = proxmox[name]
      return [name, (options) => (options?.avoid || options?.prefer ? read(options) : readChecked(read, options))]
    }),
  ) as Pick<Proxmox, (typeof clusterCalls)[number]>

  const nodeReadWithoutQuorum = (sinceMs: number): string | undefined =>
    lastRead && lastRead.atMs >= sinceMs ? lastRead.nodeWithoutQuorum : undefined
  return { ...proxmox, ...checkedCalls, nodeReadWithoutQuorum }
}

const classifyFailure = (error: unknown) => (error instanceof Unreachable ? 'read-unreachable' : 'read-failed')

/** Returns the sorted names of the node that responded and the nodes that it can reach. */
function listSide({ members }: ClusterStatus): string[] {
  const side = members.filter(({ local, online }) => local || online)
  return side.map(({ name }) => name).sort(compareNames)
}

/** Routes reads to the side with quorum, or else to the largest side. */
function chooseRoute(statuses: readonly ClusterStatus[]): Route {
  const withoutQuorum = statuses.filter(({ cluster }) => !cluster?.quorate)
  if (withoutQuorum.length < statuses.length) return { avoid: withoutQuorum.flatMap(listSide) }

  // Break ties by name, so that chat messages don't flip between two views depending on which node responds first.
  const sides = statuses.filter(({ cluster }) => cluster).map(listSide)
  sides.sort((a, b) => b.length - a.length || compareNames(a.join(), b.join()))
  const largest = sides[0]!
  return { prefer: largest[0]!, avoid: sides.flat().filter((name) => !largest.includes(name)) }
}
