/**
 * Reads a Proxmox cluster for the watcher, with a number of requests that does not grow with the number of guests.
 *
 * Each poll asks for the HA manager's status, the HA status list and the membership. Data that changes slowly, such as
 * guests, tasks and votes, is requested in turns in the background, and appears in a later snapshot.
 *
 * Any node can answer, but it reports only its own view. If pve1 is cut off from pve2 and pve3, it says that both are
 * offline and that quorum (the majority of votes) is lost. So such news is checked with another node, and the answer of
 * a node with quorum wins. The nodes that were asked are the snapshot's `witnesses`.
 */

import { type QdeviceRequests, sampleQdevice } from '../../cluster/hosts/voters.ts'
import { isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { BadReply, CertificateMismatch, CertificateUntrusted, PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { readBackupResults } from './backup-results.ts'
import { CephPoller, type CephRequests } from './ceph/poller.ts'
import { isAnswerFromNonMember, needsSecondWitness } from './freshness.ts'
import { orderQdeviceNodes } from './qdevice.ts'
import { answeredBy, type ClusterSnapshot, isQuorate, type PollTime } from './snapshot.ts'
import { readStartErrors, type StartErrors } from './start-errors.ts'
import type { WatchState } from './state.ts'
import { StoragePoller, type StorageRequests } from './storage-poller.ts'
import { findReadUntil } from './tasks.ts'

type Requests = Pick<
  Proxmox,
  'haStatus' | 'managerStatus' | 'clusterStatus' | 'resources' | 'clusterTasks' | 'taskLog' | 'votes' | 'replication'
>
type FastPart = 'manager' | 'ha' | 'status'

/** One slow request is sent per slot; a watcher that polls less often sends up to two at once. */
const slotMs = 2_000
const maxSlowRequestsPerPoll = 2

/** A request for data that changes slowly. */
interface SlowRequest {
  intervalMs: number
  send(
    options: CallOptions,
    snapshot: ClusterSnapshot,
    state: WatchState | undefined,
  ): Promise<Partial<ClusterSnapshot>>
  sentAt?: number
  isPending?: boolean
}

interface Options {
  proxmox: Requests & CephRequests & QdeviceRequests & StorageRequests
  wasStoppedOnRequest?: ((upid: string) => Promise<boolean>) | undefined
  /** Called for each request that failed. The snapshot goes without that part. */
  onError(error: unknown): void
}

/** Keeps the schedule of the slow requests in memory. A new process starts with all of them due. */
export class ClusterPoller {
  readonly #options: Options
  readonly #slowRequests: SlowRequest[]
  readonly #ceph: CephPoller
  readonly #storages: StoragePoller
  #lastSlotAt: number | undefined
  /** Answers to slow requests since the last snapshot. */
  #slowAnswers: Partial<ClusterSnapshot> = {}
  #replicationTurn = 0
  #startErrors: StartErrors = {}
  #lastQdeviceNode: string | undefined

  constructor(options: Options) {
    this.#options = options
    const { proxmox } = options
    this.#ceph = new CephPoller(proxmox)
    this.#storages = new StoragePoller(proxmox, options.onError)
    this.#slowRequests = [
      {
        intervalMs: 6_000,
        send: async (requestOptions, { watchedMs }) => ({
          resources: { ...(await proxmox.resources(requestOptions)), watchedMs },
        }),
      },
      {
        intervalMs: 6_000,
        send: (requestOptions, snapshot, state) => this.#requestTasks(requestOptions, snapshot, state),
      },
      {
        intervalMs: 15_000,
        send: (requestOptions, snapshot, state) => this.#requestQdevice(requestOptions, snapshot, state),
      },
      { intervalMs: 15_000, send: (requestOptions, snapshot) => this.#requestReplication(requestOptions, snapshot) },
      { intervalMs: 60_000, send: async (requestOptions) => ({ votes: await proxmox.votes(requestOptions) }) },
    ]
  }

  /** @param state what was known before, to recognise bad news that another node must confirm */
  async poll(state: WatchState | undefined, time: PollTime): Promise<ClusterSnapshot> {
    const first = await this.#requestFastParts(time, {})
    const snapshot = needsSecondWitness(state, first) ? await this.#confirmWithOtherNode(first, state, time) : first

    // Answers that arrived before a long gap in polling are outdated.
    const slowAnswers = time.followsUnwatchedTime ? {} : this.#slowAnswers
    this.#slowAnswers = {}
    if (isQuorate(snapshot) !== true || isAnswerFromNonMember(state, snapshot)) return snapshot

    const options: CallOptions = { wait: 'routine' }
    const node = answeredBy(snapshot)
    if (node !== undefined) options.prefer = node
    for (const request of this.#takeDueRequests(time.watchedMs)) void this.#sendSlow(request, options, snapshot, state)

    const fullSnapshot = { ...snapshot, ...slowAnswers }
    const storageVerdicts = this.#storages.takeVerdicts()
    if (storageVerdicts.length > 0 && !time.followsUnwatchedTime) fullSnapshot.storageVerdicts = storageVerdicts

    if (state) this.#storages.startDueRounds(fullSnapshot, state)
    void this.#ceph
      .poll(fullSnapshot, { ...options, wait: 'long' })
      .then((answer) => Object.assign(this.#slowAnswers, answer))
    return fullSnapshot
  }

  /** Requests the three fast parts, if possible all from one node. An unreadable answer is requested again elsewhere. */
  async #requestFastParts(time: PollTime, options: CallOptions): Promise<ClusterSnapshot> {
    const snapshot: ClusterSnapshot = { ...time }
    const unreadable = await this.#requestParts(snapshot, options, ['manager', 'ha', 'status'])
    if (unreadable.length === 0) return snapshot

    const node = answeredBy(snapshot)
    const retryOptions = node === undefined ? options : { ...options, avoid: [node] }
    await this.#requestParts(snapshot, retryOptions, unreadable)
    return snapshot
  }

  /** Adds these parts to the snapshot, and returns those whose answer was unreadable. */
  async #requestParts(
    snapshot: ClusterSnapshot,
    options: CallOptions,
    parts: readonly FastPart[],
  ): Promise<FastPart[]> {
    const { proxmox, onError } = this.#options
    const callOptions = { wait: 'routine', ...options } as const
    const calls = {
      manager: () => proxmox.managerStatus(callOptions),
      ha: () => proxmox.haStatus(callOptions),
      status: () => proxmox.clusterStatus(callOptions),
    }

    const unreadable = new Set<FastPart>()
    const requestPart = async (part: FastPart): Promise<void> => {
      try {
        Object.assign(snapshot, { [part]: await calls[part]() })
      } catch (error) {
        onError(error)
        const refusal = findRefusal(error)
        if (refusal) snapshot.refusal = refusal
        if (error instanceof BadReply) unreadable.add(part)
      }
    }

    await Promise.all(parts.map(requestPart))
    return parts.filter((part) => unreadable.has(part))
  }

  /** Asks another node, because a node that is cut off believes that all others are offline. */
  async #confirmWithOtherNode(
    first: ClusterSnapshot,
    state: WatchState | undefined,
    time: PollTime,
  ): Promise<ClusterSnapshot> {
    const firstNode = answeredBy(first)
    if (firstNode === undefined) return first

    const second = await this.#requestFastParts(time, { avoid: [firstNode] })
    const secondNode = answeredBy(second)
    if (secondNode === undefined || secondNode === firstNode) return { ...first, witnesses: [firstNode] }

    // If only one of the two belongs to the cluster, its answer counts.
    const isFirstOutside = isAnswerFromNonMember(state, first)
    const isSecondOutside = isAnswerFromNonMember(state, second)
    if (isFirstOutside && !isSecondOutside) return { ...second, witnesses: [secondNode] }
    if (isSecondOutside && !isFirstOutside) return { ...first, witnesses: [firstNode] }

    const witnesses = [firstNode, secondNode]
    if (isQuorate(second)) return { ...second, witnesses }
    if (isQuorate(first)) return { ...first, witnesses }

    const majority = await this.#findMajority([first, second], time)
    return { ...(majority ?? second), witnesses }
  }

  /** In a larger cluster, several nodes can be cut off while the others have quorum. Looks for one of the others. */
  async #findMajority(minorities: readonly ClusterSnapshot[], time: PollTime): Promise<ClusterSnapshot | undefined> {
    const members = minorities.flatMap(({ status }) => status?.members ?? [])
    const avoid = [...new Set(listUpNodes(members))]
    const nodeCount = new Set(members.map(({ name }) => name)).size
    if (avoid.length * 2 > nodeCount || minorities.length >= nodeCount) return undefined

    const next = await this.#requestFastParts(time, { avoid })
    const node = answeredBy(next)
    if (node === undefined || avoid.includes(node) || !next.status?.cluster) return undefined
    return isQuorate(next) ? next : this.#findMajority([...minorities, next], time)
  }

  /** The slow requests to send now, the longest overdue first. */
  #takeDueRequests(watchedMs: number): SlowRequest[] {
    this.#lastSlotAt ??= watchedMs - slotMs
    // A poll may come a little early.
    const toleranceMs = slotMs / 4
    const slots = Math.floor((watchedMs - this.#lastSlotAt + toleranceMs) / slotMs)
    if (slots < 1) return []
    this.#lastSlotAt = watchedMs

    const overdueRatio = ({ sentAt, intervalMs }: SlowRequest) =>
      sentAt === undefined ? Number.MAX_VALUE : (watchedMs - sentAt + toleranceMs) / intervalMs
    const due = this.#slowRequests
      .filter((request) => !request.isPending && overdueRatio(request) >= 1)
      .sort((a, b) => overdueRatio(b) - overdueRatio(a) || a.intervalMs - b.intervalMs)
      .slice(0, Math.min(slots, maxSlowRequestsPerPoll))

    for (const request of due) request.sentAt = watchedMs
    return due
  }

  /** Not awaited by `poll`, so that a long list never delays news of HA. The answer is in the next snapshot. */
  async #sendSlow(
    request: SlowRequest,
    options: CallOptions,
    snapshot: ClusterSnapshot,
    state: WatchState | undefined,
  ): Promise<void> {
    request.isPending = true
    try {
      // A poll replaces `#slowAnswers` in the meantime, so it is looked up after the answer.
      const answer = await request.send(options, snapshot, state)
      Object.assign(this.#slowAnswers, answer)
    } catch (error) {
      this.#options.onError(error)
    } finally {
      request.isPending = false
    }
  }

  async #requestTasks(
    requestOptions: CallOptions,
    snapshot: ClusterSnapshot,
    state: WatchState | undefined,
  ): Promise<Partial<ClusterSnapshot>> {
    const { proxmox, wasStoppedOnRequest } = this.#options
    if (!state) return { tasks: await proxmox.clusterTasks(requestOptions) }

    // The position is part of the stored state, so an answer that is lost with its process is requested again.
    const follow = {
      endedSince: (node: string) => findReadUntil(state, node),
      onlineNodes: listUpNodes(snapshot.status?.members ?? []),
    }
    const tasks = await proxmox.clusterTasks({ ...requestOptions, follow })
    const backups = await readBackupResults(proxmox, tasks, state, requestOptions)

    const stoppedBackups: string[] = []
    for (const upid of Object.keys(backups)) {
      if (await wasStoppedOnRequest?.(upid)) stoppedBackups.push(upid)
    }

    const watchedTasks = tasks.filter(({ endtime = 0 }) => endtime >= state.startedAt)
    this.#startErrors = await readStartErrors(proxmox, watchedTasks, this.#startErrors, requestOptions)
    return { tasks, backups, stoppedBackups, startErrors: this.#startErrors }
  }

  async #requestQdevice(
    requestOptions: CallOptions,
    snapshot: ClusterSnapshot,
    state: WatchState | undefined,
  ): Promise<Partial<ClusterSnapshot>> {
    if (!snapshot.status?.cluster) return {}

    const nodes = orderQdeviceNodes(state, snapshot, this.#lastQdeviceNode)
    // A node that fails to answer has had its turn too.
    this.#lastQdeviceNode = nodes[0]
    const qdevice = await sampleQdevice(snapshot.status, nodes, this.#options.proxmox, requestOptions)
    this.#lastQdeviceNode = qdevice.node
    return { qdevice }
  }

  /** A node knows the jobs of its own guests only, so the online nodes are asked in turn. */
  async #requestReplication(requestOptions: CallOptions, snapshot: ClusterSnapshot): Promise<Partial<ClusterSnapshot>> {
    const online = (snapshot.status?.members ?? []).filter(isUp)
    const node = online[this.#replicationTurn++ % Math.max(1, online.length)]?.name
    if (node === undefined) return {}
    return { replication: { node, jobs: await this.#options.proxmox.replication(node, requestOptions) } }
  }
}

function findRefusal(error: unknown): ClusterSnapshot['refusal'] {
  if (error instanceof PveError && error.status === 401) return 'token-refused'
  if (error instanceof PveError && error.status === 403) return 'token-forbidden'
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return 'certificate-refused'
  return undefined
}
