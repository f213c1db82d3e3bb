/**
 * Takes a snapshot of a Proxmox cluster for the watcher, with a number of requests that does not grow with the guests.
 *
 * 1. Ask one node for the cluster's members and the status of high availability (HA).
 * 2. Confirm bad news with another node, because each reports only its own view. If pve1 is cut off from pve2 and pve3,
 *    it says that both are offline and that quorum (the majority of votes) is lost. A node with quorum overrules it.
 * 3. Add what `BackgroundPoller` has read since the last poll, such as guests and tasks.
 *
 * A failed request does not throw: its part is missing from the snapshot. Nothing is stored, so a crash repeats only reads.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { BadReply, CertificateMismatch, CertificateUntrusted, PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { BackgroundPoller, type PollerOptions } from './background-poller.ts'
import { isAnswerFromNonMember, needsSecondWitness } from './freshness.ts'
import { answeredBy, type ClusterSnapshot, isQuorate, type PollTime } from './snapshot.ts'
import type { WatchState } from './state.ts'

type Options = PollerOptions & { proxmox: Pick<Proxmox, 'managerStatus' | 'haStatus' | 'clusterStatus'> }

/** The parts of a snapshot that every poll requests. */
const parts = ['manager', 'ha', 'status'] as const
type Part = (typeof parts)[number]
type PartOutcome = 'answered' | 'unparsable' | 'failed'

export class ClusterPoller {
  readonly #options: Options
  readonly #background: BackgroundPoller

  constructor(options: Options) {
    this.#options = options
    this.#background = new BackgroundPoller(options)
  }

  /** @param state what was known before, to recognise bad news that another node must confirm */
  async poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot> {
    const first = await this.#askNode(time, {})
    // Bad news is lost quorum, half of the nodes lost at once, or an answer from a node outside the cluster.
    const snapshot = needsSecondWitness(state, first) ? await this.#confirmWithOtherNode(first, state, time) : first

    const isCurrent = isQuorate(snapshot) && !isAnswerFromNonMember(state, snapshot)
    if (isCurrent) return this.#background.poll(snapshot, state)

    // Without quorum a node's lists are stale, so none is requested. Earlier answers would be stale after the outage.
    this.#background.discardAnswers()
    return snapshot
  }

  /** Requests all parts at once. The client picks the node, and takes one in `options.avoid` only as a last resort. */
  async #askNode(time: PollTime, options: CallOptions): Promise<ClusterSnapshot> {
    const snapshot: ClusterSnapshot = { ...time }
    const outcomes = await Promise.all(parts.map((part) => this.#addPart(snapshot, part, options)))

    // The client fails over when a node is down. An answer that cannot be parsed is retried here, once, on another node.
    const unparsable = parts.filter((_, index) => outcomes[index] === 'unparsable')
    const node = answeredBy(snapshot)
    const retryOptions = node === undefined ? options : { ...options, avoid: [node] }
    await Promise.all(unparsable.map((part) => this.#addPart(snapshot, part, retryOptions)))
    return snapshot
  }

  async #addPart(snapshot: ClusterSnapshot, part: Part, options: CallOptions): Promise<PartOutcome> {
    const { proxmox, onError } = this.#options
    const callOptions: CallOptions = { wait: 'routine', ...options }
    try {
      if (part === 'manager') snapshot.manager = await proxmox.managerStatus(callOptions)
      if (part === 'ha') snapshot.ha = await proxmox.haStatus(callOptions)
      if (part === 'status') snapshot.status = await proxmox.clusterStatus(callOptions)
      return 'answered'
    } catch (error) {
      onError(error)
      const refusal = findRefusal(error)
      if (refusal) snapshot.refusal = refusal
      return error instanceof BadReply ? 'unparsable' : 'failed'
    }
  }

  /** Returns the answer to believe. With two `witnesses` a loss of quorum is reported at once, with one a poll later. */
  async #confirmWithOtherNode(
    first: ClusterSnapshot,
    state: WatchState | undefined,
    time: PollTime,
  ): Promise<ClusterSnapshot> {
    const firstNode = answeredBy(first)
    if (firstNode === undefined) return first

    const second = await this.#askNode(time, { avoid: [firstNode] })
    const secondNode = answeredBy(second)
    const hasOtherAnswered = secondNode !== undefined && secondNode !== firstNode
    if (!hasOtherAnswered) return { ...first, witnesses: [firstNode] }

    const witnesses = [firstNode, secondNode]
    // A node outside the cluster is not listed as a witness, because it cannot confirm a loss of quorum.
    switch (compareWitnesses(first, second, state)) {
      case 'only-first-is-member':
        return { ...first, witnesses: [firstNode] }
      case 'only-second-is-member':
        return { ...second, witnesses: [secondNode] }
      case 'first-has-quorum':
        return { ...first, witnesses }
      case 'second-has-quorum':
        return { ...second, witnesses }
      case 'neither-has-quorum':
        return { ...((await this.#findMajority([first, second], time)) ?? second), witnesses }
    }
  }

  /** Two of five nodes can be cut off while the other three have quorum. Asks nodes that no minority sees, one by one. */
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

export function compareWitnesses(first: ClusterSnapshot, second: ClusterSnapshot, state: WatchState | undefined) {
  // Membership comes first: a node that has left the cluster stands alone, and so counts as having quorum.
  const isFirstMember = !isAnswerFromNonMember(state, first)
  const isSecondMember = !isAnswerFromNonMember(state, second)
  if (isFirstMember !== isSecondMember) return isFirstMember ? 'only-first-is-member' : 'only-second-is-member'

  // If both claim quorum, the second wins: the first may be cut off and not have noticed yet.
  if (isQuorate(second)) return 'second-has-quorum'
  return isQuorate(first) ? 'first-has-quorum' : 'neither-has-quorum'
}

/** Lets the alert name a revoked token or a changed certificate, which would otherwise look like a cluster that is down. */
function findRefusal(error: unknown): ClusterSnapshot['refusal'] {
  if (error instanceof PveError && error.status === 401) return 'token-refused'
  if (error instanceof PveError && error.status === 403) return 'token-forbidden'
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return 'certificate-refused'
  return undefined
}
