/**
 * Keeps reads about the whole cluster away from a node that has lost quorum.
 *
 * A Proxmox cluster works only on the side of a network split that has a majority of the votes, the quorum. A node on
 * the other side still answers reads with status 200, but from its last known data and with everybody else offline.
 *
 * For example, if pve1 is cut off from pve2 and pve3, it reports two failed nodes. This wrapper sees that pve1 has no
 * quorum, finds that the others have it, and sends the reads there. A "side" is a node together with those that it
 * still reaches.
 *
 * The check asks for the cluster's status, at most every two seconds. To save a round trip, a read is sent in parallel
 * with the check. Its answer counts only if it comes from the node that passed the check; otherwise the read is repeated.
 */
import { bestEffort } from '../core/observed.ts'
import { Unreachable } from './errors/errors.ts'
import type { CallOptions } from './http/call-options.ts'
import type { ClusterStatus, Proxmox } from './port.ts'
import { compareNames } from './replies/stable-order.ts'

/** Calls about the whole cluster, which a node without quorum answers with its last known data. */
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
/** After all other nodes have failed to answer, checks do not wait for their timeouts again for this long. */
const knownDeadForMs = 60_000

/** Whom to ask about the cluster. `avoid` is set if the checked node has no quorum, and `prefer` only if no node has. */
type Route = Pick<CallOptions, 'avoid' | 'prefer'>

type Read = (options?: CallOptions) => Promise<unknown>

interface CheckResult {
  route: Route
  /** The address of the node that was checked, unless no node has answered. */
  endpoint: string | undefined
}

/** Wraps the `clusterCalls` of a client. A caller that chooses its own node with `avoid` or `prefer` skips the check. */
export function withQuorumCheck(proxmox: Proxmox, now: () => number): Proxmox {
  let lastCheck: { atMs: number; result: Promise<CheckResult> } | undefined
  const pendingChecks = new Set<Promise<CheckResult>>()
  let othersDeadUntilMs = 0
  /** Lets a card warn that it shows the view of a node without quorum. */
  let lastRead: { atMs: number; nodeWithoutQuorum: string | undefined } | undefined

  async function readChecked(read: Read, options?: CallOptions): Promise<unknown> {
    const check = findOrStartCheck()
    // If no node had quorum at the last read, a parallel read would most likely be discarded.
    const wasWithoutQuorum = lastRead?.nodeWithoutQuorum !== undefined
    if (pendingChecks.has(check) && !wasWithoutQuorum) return readDuringCheck(check, read, options)

    const { route } = await awaitCheck(check)
    return read({ ...options, ...route })
  }

  async function readDuringCheck(check: Promise<CheckResult>, read: Read, options?: CallOptions): Promise<unknown> {
    const answeredBy: string[] = []
    const answer = read({ ...options, onAnswer: (endpoint) => answeredBy.push(endpoint) })
    const readEnd = answer.then(() => 'read-answered' as const, classifyFailure)
    const first = await Promise.race([check.then(() => 'check-ended' as const), readEnd])

    const { route, endpoint } = await awaitCheck(check)
    if (route.avoid) return read({ ...options, ...route })
    // The check has reached no node, so a second read could do no better.
    if (endpoint === undefined) return answer
    // A read with a short timeout may have spent it on a dead node, while the check went on to a live one.
    if (first === 'read-unreachable') return read(options)

    // After a failover, the answer may come from a node whose quorum nobody has checked.
    await readEnd
    return answeredBy.every((other) => other === endpoint) ? answer : read(options)
  }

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
    // A standalone host has no `cluster`, and needs no quorum.
    if (status.cluster?.quorate !== false) {
      othersDeadUntilMs = 0
      return {}
    }

    // Dead nodes are still asked in the background, so that the next check knows when one is back.
    const areOthersKnownDead = now() < othersDeadUntilMs
    const otherStatuses = askOtherNodes(listSide(status))
    return chooseRoute(areOthersKnownDead ? [status] : [status, ...(await otherStatuses)])
  }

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

/** The node that answered and those that it reaches, by name. */
function listSide({ members }: ClusterStatus): string[] {
  const side = members.filter(({ local, online }) => local || online)
  return side.map(({ name }) => name).sort(compareNames)
}

/** Routes reads to the side with quorum, or else to the largest side. */
function chooseRoute(statuses: readonly ClusterStatus[]): Route {
  const withoutQuorum = statuses.filter(({ cluster }) => !cluster?.quorate)
  if (withoutQuorum.length < statuses.length) return { avoid: withoutQuorum.flatMap(listSide) }

  // Names break a tie, so that cards do not flip between two views depending on which node answers first.
  const sides = statuses.filter(({ cluster }) => cluster).map(listSide)
  sides.sort((a, b) => b.length - a.length || compareNames(a.join(), b.join()))
  const largest = sides[0]!
  return { prefer: largest[0]!, avoid: sides.flat().filter((name) => !largest.includes(name)) }
}
