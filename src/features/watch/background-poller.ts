/**
 * Requests what changes slowly in a cluster, such as guests, tasks and votes, for `ClusterPoller`.
 *
 * The requests take turns, and nobody waits for them, so a list of 10,000 guests never delays the news of a failed node.
 * Their answers go into the next snapshot. The schedule is kept in memory: a new process starts with all requests due.
 */
import { type QdeviceRequests, sampleQdevice } from '../../cluster/hosts/voters.ts'
import { isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { readBackupResults } from './backup-results.ts'
import { CephPoller, type CephRequests } from './ceph/poller.ts'
import { orderQdeviceNodes } from './qdevice.ts'
import { answeredBy, type ClusterSnapshot } from './snapshot.ts'
import { readStartErrors, type StartErrors } from './start-errors.ts'
import type { WatchState } from './state.ts'
import { StoragePoller, type StorageRequests } from './storage-poller.ts'
import { findReadUntil } from './tasks.ts'

type Requests = Pick<Proxmox, 'resources' | 'clusterTasks' | 'taskLog' | 'votes' | 'replication'>
type Answers = Partial<ClusterSnapshot>
type PollContext = { options: CallOptions; snapshot: ClusterSnapshot; state: WatchState | undefined }

export interface PollerOptions {
  proxmox: Requests & CephRequests & QdeviceRequests & StorageRequests
  /** Whether somebody stopped this task through Quorum. A backup that ended so is not reported as failed. */
  wasStoppedOnRequest?: ((upid: string) => Promise<boolean>) | undefined
  /** Logs a failed request. The snapshot goes without that part, and the request is repeated at its next turn. */
  onError(error: unknown): void
}

interface ScheduledRequest {
  intervalMs: number
  send(context: PollContext): Promise<Answers>
  sentAt?: number
  isPending?: boolean
}

/** The rate limit: one request per slot. A watcher that polls less often sends up to two at once. */
const slotMs = 2_000
const maxRequestsPerPoll = 2
/** A poll that comes a little early must not miss its slot. */
const toleranceMs = slotMs / 4

export class BackgroundPoller {
  readonly #options: PollerOptions
  readonly #ceph: CephPoller
  readonly #storages: StoragePoller
  readonly #schedule: ScheduledRequest[] = [
    { intervalMs: 6_000, send: (context) => this.#requestResources(context) },
    { intervalMs: 6_000, send: (context) => this.#requestTasks(context) },
    { intervalMs: 15_000, send: (context) => this.#requestQdevice(context) },
    { intervalMs: 15_000, send: (context) => this.#requestReplication(context) },
    { intervalMs: 60_000, send: async ({ options }) => ({ votes: await this.#options.proxmox.votes(options) }) },
  ]
  #lastSlotAt: number | undefined
  #answers: Answers = {}
  #replicationTurn = 0
  #startErrors: StartErrors = {}
  #lastQdeviceNode: string | undefined

  constructor(options: PollerOptions) {
    this.#options = options
    this.#ceph = new CephPoller(options.proxmox)
    this.#storages = new StoragePoller(options.proxmox, options.onError)
  }

  /** Returns the snapshot with the answers that arrived since the last one, and sends the requests that are due. */
  poll(snapshot: ClusterSnapshot, state: WatchState | undefined): ClusterSnapshot {
    const storageVerdicts = this.#storages.takeVerdicts()
    if (storageVerdicts.length > 0) this.#answers.storageVerdicts = storageVerdicts
    // Answers that arrived before a long gap in polling are stale.
    const fullSnapshot = snapshot.followsUnwatchedTime ? snapshot : { ...snapshot, ...this.#answers }
    this.discardAnswers()

    // The node that has just answered is known to have quorum.
    const options: CallOptions = { wait: 'routine' }
    const node = answeredBy(snapshot)
    if (node !== undefined) options.prefer = node

    for (const request of this.#takeDue(snapshot.watchedMs)) void this.#send(request, { options, snapshot, state })
    // Storages and Ceph have schedules of their own, outside the slots. The poll of Ceph never rejects.
    if (state) this.#storages.startDueRounds(fullSnapshot, state)
    void this.#ceph.poll(fullSnapshot, { ...options, wait: 'long' }).then((ceph) => Object.assign(this.#answers, ceph))
    return fullSnapshot
  }

  discardAnswers(): void {
    this.#answers = {}
  }

  /** The requests to send now, the longest overdue first. */
  #takeDue(watchedMs: number): ScheduledRequest[] {
    this.#lastSlotAt ??= watchedMs - slotMs
    const slots = Math.floor((watchedMs - this.#lastSlotAt + toleranceMs) / slotMs)
    if (slots < 1) return []
    this.#lastSlotAt = watchedMs

    const overdueRatio = ({ sentAt, intervalMs }: ScheduledRequest) =>
      sentAt === undefined ? Number.MAX_VALUE : (watchedMs - sentAt + toleranceMs) / intervalMs
    const due = this.#schedule
      .filter((request) => !request.isPending && overdueRatio(request) >= 1)
      .sort((a, b) => overdueRatio(b) - overdueRatio(a) || a.intervalMs - b.intervalMs)
      .slice(0, Math.min(slots, maxRequestsPerPoll))

    for (const request of due) request.sentAt = watchedMs
    return due
  }

  async #send(request: ScheduledRequest, context: PollContext): Promise<void> {
    request.isPending = true
    try {
      // A poll replaces `#answers` in the meantime, so it is looked up after the answer.
      const answer = await request.send(context)
      Object.assign(this.#answers, answer)
    } catch (error) {
      this.#options.onError(error)
    } finally {
      request.isPending = false
    }
  }

  /** A guest's start is the time of the request minus its uptime, so the list keeps that time for the later snapshot. */
  async #requestResources({ options, snapshot }: PollContext): Promise<Answers> {
    return { resources: { ...(await this.#options.proxmox.resources(options)), watchedMs: snapshot.watchedMs } }
  }

  async #requestTasks({ options, snapshot, state }: PollContext): Promise<Answers> {
    const { proxmox, wasStoppedOnRequest } = this.#options
    if (!state) return { tasks: await proxmox.clusterTasks(options) }

    // `follow` adds the tasks that newer ones have pushed out of the list. Its position is part of the stored state, so an
    // answer that is lost with its process is requested again.
    const follow = {
      endedSince: (node: string) => findReadUntil(state, node),
      onlineNodes: listUpNodes(snapshot.status?.members ?? []),
    }
    const tasks = await proxmox.clusterTasks({ ...options, follow })
    const backups = await readBackupResults(proxmox, tasks, state, options)

    const stoppedBackups: string[] = []
    for (const upid of Object.keys(backups)) {
      if (await wasStoppedOnRequest?.(upid)) stoppedBackups.push(upid)
    }

    const watchedTasks = tasks.filter(({ endtime = 0 }) => endtime >= state.startedAt)
    this.#startErrors = await readStartErrors(proxmox, watchedTasks, this.#startErrors, options)
    return { tasks, backups, stoppedBackups, startErrors: this.#startErrors }
  }

  /** Asks the nodes in turn whether they get the vote of the QDevice, a tie-breaker that only a cluster can have. */
  async #requestQdevice({ options, snapshot, state }: PollContext): Promise<Answers> {
    if (!snapshot.status?.cluster) return {}

    const nodes = orderQdeviceNodes(state, snapshot, this.#lastQdeviceNode)
    // A node that fails to answer has had its turn too.
    this.#lastQdeviceNode = nodes[0]
    const qdevice = await sampleQdevice(snapshot.status, nodes, this.#options.proxmox, options)
    this.#lastQdeviceNode = qdevice.node
    return { qdevice }
  }

  /** A node knows the jobs of its own guests only, so the online nodes are asked in turn. */
  async #requestReplication({ options, snapshot }: PollContext): Promise<Answers> {
    const online = (snapshot.status?.members ?? []).filter(isUp)
    const node = online[this.#replicationTurn++ % Math.max(1, online.length)]?.name
    if (node === undefined) return {}
    return { replication: { node, jobs: await this.#options.proxmox.replication(node, options) } }
  }
}
