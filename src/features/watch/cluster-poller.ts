/**
 * Takes a snapshot of a Proxmox cluster for the watcher. The number of requests doesn't grow with the number of guests.
 *
 * 1. Query one node for the cluster's members and the HA status.
 * 2. Confirm bad news with a second node, because each node only reports its own view. If pve1 is cut off from pve2 and
 *    pve3, it reports that both are offline and that quorum is lost. A node that has quorum overrules it.
 * 3. Add whatever `BackgroundPoller` has fetched since the last poll, such as guests and tasks. The times of
 *    tasks are converted to the cluster's clock, if their node's clock is wrong.
 *
 * A failed request doesn't throw, but leaves its part out of the snapshot. Nothing is stored here, so a crash only
 * causes reads to be repeated.
 */
import { correctTaskTimes, listClockOffsets } from '../../core/evidence/node-clocks.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { BadReply, CertificateMismatch, CertificateUntrusted, PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { BackgroundPoller, type PollerOptions } from './background-poller.ts'
import { isAnswerFromNonMember, needsConfirmation } from './freshness.ts'
import { answeredBy, type ClusterSnapshot, isQuorate, type PollTime } from './snapshot.ts'
import type { WatchState } from './state.ts'

type Options = PollerOptions & { proxmox: Pick<Proxmox, 'managerStatus' | 'haStatus' | 'clusterStatus'> }

/** The requests that every poll sends, named after the fields of the snapshot that hold their responses. */
const statusRequests = ['manager', 'ha', 'status'] as const
type StatusRequest = (typeof statusRequests)[number]

interface RequestResult {
  request: StatusRequest
  /** The fields to add to the snapshot: the response or, if the request was rejected, the reason. */
  fields: Pick<ClusterSnapshot, StatusRequest | 'refusal'>
  isUnparsable: boolean
}

export class ClusterPoller {
  readonly #options: Options
  readonly #background: BackgroundPoller
  /** For each listed task, by UPID, how many seconds its node's clock was ahead when we first saw the task. */
  #clockOffsetByTask = new Map<string, number>()

  constructor(options: Options) {
    this.#options = options
    this.#background = new BackgroundPoller(options)
  }

  /** Takes a snapshot. `state` is what we knew before, used to recognize bad news that needs confirming. */
  async poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot> {
    const first = await this.#askNode(time, {})
    // Double-check if quorum is lost, half of the nodes went offline together, or the node isn't a cluster member.
    const snapshot = needsConfirmation(state, first) ? await this.#confirmWithOtherNode(first, state, time) : first

    const isCurrent = isQuorate(snapshot) && !isAnswerFromNonMember(state, snapshot)
    if (!isCurrent) {
      // Skip the background requests, because a node without quorum has stale lists. Also discard earlier responses,
      // which would be stale by the time that quorum is back.
      this.#background.discardAnswers()
      return snapshot
    }

    const fullSnapshot = await this.#background.poll(snapshot, state)
    return this.#correctTaskTimes(fullSnapshot)
  }

  /**
   * Corrects the tasks of nodes with a wrong clock. Otherwise a shutdown would look too old to explain why its guest is
   * off, for example. Each task keeps its first offset, since its times don't change when the clock does.
   */
  #correctTaskTimes(snapshot: ClusterSnapshot): ClusterSnapshot {
    if (!snapshot.tasks) return snapshot

    const offsetByNode = listClockOffsets(snapshot.ha)
    const offsetByTask = new Map<string, number>()
    const tasks = []
    for (const task of snapshot.tasks) {
      const offset = this.#clockOffsetByTask.get(task.upid) ?? offsetByNode.get(task.node) ?? 0
      offsetByTask.set(task.upid, offset)
      tasks.push(correctTaskTimes(task, offset))
    }

    // Replace the whole map, to forget the tasks that are no longer listed.
    this.#clockOffsetByTask = offsetByTask
    return { ...snapshot, tasks }
  }

  /** Sends all requests in parallel. The client picks the node, using one in `options.avoid` as a last resort. */
  async #askNode(time: PollTime, options: CallOptions): Promise<ClusterSnapshot> {
    const results = await Promise.all(statusRequests.map((request) => this.#trySend(request, options)))
    const snapshot = addResults(time, results)

    // Retry unparsable responses once, preferably on another node. The client already fails over if a node is down.
    const unparsable = results.filter(({ isUnparsable }) => isUnparsable)
    const node = answeredBy(snapshot)
    const retryOptions = node === undefined ? options : { ...options, avoid: [node] }
    const retries = await Promise.all(unparsable.map(({ request }) => this.#trySend(request, retryOptions)))
    return addResults(snapshot, retries)
  }

  async #trySend(request: StatusRequest, options: CallOptions): Promise<RequestResult> {
    try {
      // `routine` names a timeout: 5 s, or more on a slow cluster.
      const fields = await this.#send(request, { wait: 'routine', ...options })
      return { request, fields, isUnparsable: false }
    } catch (error) {
      this.#options.onError(error)
      const refusal = findRefusal(error)
      return { request, fields: refusal ? { refusal } : {}, isUnparsable: error instanceof BadReply }
    }
  }

  async #send(request: StatusRequest, options: CallOptions): Promise<Pick<ClusterSnapshot, StatusRequest>> {
    const { proxmox } = this.#options
    switch (request) {
      case 'manager':
        return { manager: await proxmox.managerStatus(options) }
      case 'ha':
        return { ha: await proxmox.haStatus(options) }
      case 'status':
        return { status: await proxmox.clusterStatus(options) }
    }
  }

  /**
   * Queries a second node and returns the snapshot to trust. With two `confirmingNodes`, a loss of quorum is reported
   * immediately. With only one, it is reported a poll later.
   */
  async #confirmWithOtherNode(
    first: ClusterSnapshot,
    state: WatchState | undefined,
    time: PollTime,
  ): Promise<ClusterSnapshot> {
    const firstNode = answeredBy(first)
    if (firstNode === undefined) return first

    const second = await this.#askNode(time, { avoid: [firstNode] })
    const secondNode = answeredBy(second)
    const hasOtherNodeAnswered = secondNode !== undefined && secondNode !== firstNode
    if (!hasOtherNodeAnswered) return { ...first, confirmingNodes: [firstNode] }

    const bothNodes = [firstNode, secondNode]
    switch (compareSnapshotsOfTwoNodes(first, second, state)) {
      // A node outside the cluster can't confirm a loss of quorum, so these two cases leave it out.
      case 'only-first-is-member':
        return { ...first, confirmingNodes: [firstNode] }
      case 'only-second-is-member':
        return { ...second, confirmingNodes: [secondNode] }
      case 'first-has-quorum':
        return { ...first, confirmingNodes: bothNodes }
      case 'second-has-quorum':
        return { ...second, confirmingNodes: bothNodes }
      case 'neither-has-quorum': {
        const majority = await this.#findMajority([first, second], time)
        const trusted = majority ?? second
        return { ...trusted, confirmingNodes: bothNodes }
      }
    }
  }

  /**
   * Looks for a node that has quorum, by querying nodes that none of the `minorities` can see, one at a time. For
   * example, two of five nodes can be cut off while the other three have quorum. Returns `undefined` if it finds none.
   */
  async #findMajority(minorities: readonly ClusterSnapshot[], time: PollTime): Promise<ClusterSnapshot | undefined> {
    const members = minorities.flatMap(({ status }) => status?.members ?? [])
    const minorityNodes = [...new Set(listUpNodes(members))]
    const nodeCount = new Set(members.map(({ name }) => name)).size
    const areTooFewLeftForQuorum = minorityNodes.length * 2 > nodeCount
    const hasAskedAll = minorities.length >= nodeCount
    if (areTooFewLeftForQuorum || hasAskedAll) return undefined

    const next = await this.#askNode(time, { avoid: minorityNodes })
    const node = answeredBy(next)
    const isOtherMember = node !== undefined && !minorityNodes.includes(node) && next.status?.cluster !== undefined
    if (!isOtherMember) return undefined
    return isQuorate(next) ? next : this.#findMajority([...minorities, next], time)
  }
}

/** Returns a copy of the snapshot with the results of the requests added. */
function addResults(snapshot: ClusterSnapshot, results: readonly RequestResult[]): ClusterSnapshot {
  const extended = { ...snapshot }
  for (const { fields } of results) Object.assign(extended, fields)
  return extended
}

/** Decides which of two nodes' snapshots to trust, based on cluster membership and quorum. */
export function compareSnapshotsOfTwoNodes(
  first: ClusterSnapshot,
  second: ClusterSnapshot,
  state: WatchState | undefined,
) {
  // Check membership first, because a node that has left the cluster is standalone and therefore counts as having
  // quorum.
  const isFirstMember = !isAnswerFromNonMember(state, first)
  const isSecondMember = !isAnswerFromNonMember(state, second)
  if (isFirstMember !== isSecondMember) return isFirstMember ? 'only-first-is-member' : 'only-second-is-member'

  // If both claim quorum, prefer the second. The first may be cut off and not have noticed yet.
  if (isQuorate(second)) return 'second-has-quorum'
  return isQuorate(first) ? 'first-has-quorum' : 'neither-has-quorum'
}

/**
 * Returns the cause if the error is a rejected token or an untrusted certificate, so that the alert can name it.
 * Otherwise a revoked token or a changed certificate would look like a cluster that is down.
 */
function findRefusal(error: unknown): ClusterSnapshot['refusal'] {
  if (error instanceof PveError && error.status === 401) return 'token-refused'
  if (error instanceof PveError && error.status === 403) return 'token-forbidden'
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return 'certificate-refused'
  return undefined
}
