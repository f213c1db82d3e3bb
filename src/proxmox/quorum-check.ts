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
 * A read does not wait for the check, but is sent together with it. Its answer is held back, and counts only if it came from
 * the node that the check has found to have quorum. Otherwise it is read again.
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
/** For this long after no other node has answered, they are asked without waiting for them. */
const knownDeadForMs = 60_000

/** Whom to ask about the cluster. `prefer` is set only if no node has quorum. */
type Route = Pick<CallOptions, 'avoid' | 'prefer'>

type Read = (options?: CallOptions) => Promise<unknown>

interface Check {
  atMs: number
  route: Promise<Route>
  hasEnded: boolean
  /** Where the first status came from. Absent until then, and if no node has answered. */
  endpoint?: string
}

/**
 * A client that asks another node if the first one has no quorum, because that one would show old data and the other nodes
 * as offline. If no node has quorum, the same one is asked every time. Costs one more request every two seconds.
 */
export function withQuorumCheck(proxmox: Proxmox, now: () => number): Proxmox {
  let lastCheck: Check | undefined
  let othersDeadUntilMs = 0
  let lastRead: { atMs: number; nodeWithoutQuorum: string | undefined } | undefined

  function findOrStartCheck(): Check {
    if (lastCheck && now() - lastCheck.atMs < validForMs) return lastCheck

    const finding = findRoute((endpoint) => {
      check.endpoint = endpoint
    })
    const route = bestEffort(finding, 'the call reports its own failure', {}).finally(() => {
      check.hasEnded = true
    })
    const check: Check = { atMs: now(), route, hasEnded: false }
    lastCheck = check
    return check
  }

  async function awaitRoute(check: Check): Promise<Route> {
    const route = await check.route
    lastRead = { atMs: now(), nodeWithoutQuorum: route.prefer }
    return route
  }

  async function readChecked(read: Read, options?: CallOptions): Promise<unknown> {
    const check = findOrStartCheck()
    const wasWithoutQuorum = lastRead?.nodeWithoutQuorum !== undefined
    if (check.hasEnded || wasWithoutQuorum) return read({ ...options, ...(await awaitRoute(check)) })

    const answeredAt: string[] = []
    let hasGivenUpFirst = false
    const earlyAnswer = read({ ...options, onAnswer: (endpoint) => answeredAt.push(endpoint) })
    const earlyEnd = earlyAnswer.catch((error) => {
      hasGivenUpFirst = error instanceof Unreachable && !check.hasEnded
    })

    const route = await awaitRoute(check)
    if (route.avoid) return read({ ...options, ...route })
    if (check.endpoint === undefined) return earlyAnswer

    // A read with a short limit may have spent it on a dead node, which the check has got past since.
    await earlyEnd
    const isChecked = answeredAt.every((endpoint) => endpoint === check.endpoint)
    return isChecked && !hasGivenUpFirst ? earlyAnswer : read(options)
  }

  async function findRoute(onAnswer: (endpoint: string) => void): Promise<Route> {
    const firstStatus = await proxmox.clusterStatus({ onAnswer })
    if (firstStatus.cluster?.quorate !== false) {
      othersDeadUntilMs = 0
      return {}
    }

    const areOthersKnownDead = now() < othersDeadUntilMs
    const otherStatuses = askOtherNodes(listSide(firstStatus))
    const others = areOthersKnownDead ? [] : await otherStatuses

    const hasQuorumElsewhere = others.some(({ cluster }) => cluster?.quorate)
    if (!hasQuorumElsewhere) return routeToLargestSide([firstStatus, ...others.filter(({ cluster }) => cluster)])

    const minorities = [firstStatus, ...others.filter(({ cluster }) => !cluster?.quorate)]
    return { avoid: minorities.flatMap(listSide) }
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

/** The node that answered and those that it reaches, by name. */
function listSide({ members }: ClusterStatus): string[] {
  const side = members.filter(({ local, online }) => local || online)
  return side.map(({ name }) => name).sort(compareNames)
}

/** Among sides of one size the names decide, so the choice does not depend on which node has answered first. */
function routeToLargestSide(statuses: readonly ClusterStatus[]): Route {
  const sides = statuses.map(listSide).sort((a, b) => b.length - a.length || compareNames(a.join(), b.join()))
  const largest = sides[0]!
  return { prefer: largest[0]!, avoid: sides.flat().filter((name) => !largest.includes(name)) }
}
