/**
 * Fetches the data that changes slowly in a cluster, such as guests, tasks and votes, for `ClusterPoller`, which polls
 * Proxmox every few seconds to detect failures.
 *
 * These requests take turns and run in the background, so that fetching 10,000 guests never delays the detection of a
 * failed node. Each response is merged into the next poll's snapshot. The schedule is only kept in memory, so a new
 * process starts with all requests due.
 */
import { type QdeviceRequests, sampleQdevice } from '../../cluster/hosts/voters.ts'
import { listClockOffsets } from '../../core/evidence/node-clocks.ts'
import { isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { readBackupResults } from './backup-results.ts'
import { CephPoller, type CephRequests } from './ceph/poller.ts'
import { orderQdeviceNodes } from './qdevice.ts'
import { answeredBy, type ClusterSnapshot } from './snapshot.ts'
import { readStartErrors, type StartErrors } from './start-errors.ts'
import type { WatchState } from './state.ts'
import { findTasksNeededSince } from './stop-reasons.ts'
import { StoragePoller, type StorageRequests } from './storage-poller.ts'

type Requests = Pick<Proxmox, 'resources' | 'clusterTasks' | 'taskLog' | 'votes' | 'replication'>
type Responses = Partial<ClusterSnapshot>
type PollContext = { options: CallOptions; snapshot: ClusterSnapshot; state: WatchState | undefined }

export interface PollerOptions {
  proxmox: Requests & CephRequests & QdeviceRequests & StorageRequests
  /** Returns whether a user stopped this task through Quorum. Such a backup isn't reported as failed. */
  wasStoppedOnRequest?: ((upid: string) => Promise<boolean>) | undefined
  /** Logs a failed request. The snapshot omits that part, and the request is retried on its next turn. */
  onError(error: unknown): void
}

interface ScheduledRequest {
  intervalMs: number
  send(context: PollContext): Promise<Responses>
  sentAt?: number
  isPending?: boolean
}

/** The rate limit is one request per slot. If polls are further apart, each may send up to `maxRequestsPerPoll`. */
const slotMs = 2_000
const maxRequestsPerPoll = 2
/** Keeps a poll that comes slightly early from missing its slot. */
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
  #responses: Responses = {}
  #replicationTurn = 0
  #startErrors: StartErrors = {}
  #lastQdeviceNode: string | undefined

  constructor(options: PollerOptions) {
    this.#options = options
    this.#ceph = new CephPoller(options.proxmox)
    this.#storages = new StoragePoller(options.proxmox, options.onError)
  }

  /**
   * Returns the snapshot with the responses that have arrived since the last poll, and sends the requests that are due.
   */
  poll(snapshot: ClusterSnapshot, state: WatchState | undefined): ClusterSnapshot {
    const storageVerdicts = this.#storages.takeVerdicts()
    if (storageVerdicts.length > 0) this.#responses.storageVerdicts = storageVerdicts
    // Drop responses that arrived before a long gap in polling, because they are stale.
    const fullSnapshot = snapshot.followsMonitoringGap ? snapshot : { ...snapshot, ...this.#responses }
    this.discardAnswers()

    // Prefer the node that has just responded, because we know that it has quorum.
    const options: CallOptions = { wait: 'routine' }
    const node = answeredBy(snapshot)
    if (node !== undefined) options.prefer = node

    // `watchedMs` is the total time for which the cluster has been watched. Unlike the wall clock, it never jumps.
    for (const request of this.#takeDue(snapshot.watchedMs)) void this.#send(request, { options, snapshot, state })
    // Storages and Ceph have their own schedules outside the slots. The Ceph poll never rejects.
    if (state) this.#storages.startDueRounds(fullSnapshot, state)
    void this.#ceph
      .poll(fullSnapshot, { ...options, wait: 'long' })
      .then((ceph) => Object.assign(this.#responses, ceph))
    return fullSnapshot
  }

  discardAnswers(): void {
    this.#responses = {}
  }

  /**
   * Returns the requests to send now and marks them as sent. The most overdue, relative to their interval, go first.
   */
  #takeDue(watchedMs: number): ScheduledRequest[] {
    this.#lastSlotAt ??= watchedMs - slotMs
    // Count the slots that have passed since we last had a turn. For example, polls 4 s apart get two each.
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
      // Await the response before reading `#responses`, because a poll may replace that object in the meantime.
      const response = await request.send(context)
      Object.assign(this.#responses, response)
    } catch (error) {
      this.#options.onError(error)
    } finally {
      request.isPending = false
    }
  }

  /** Fetches the guest list, along with the request time, which we need to compute start times from uptimes. */
  async #requestResources({ options, snapshot }: PollContext): Promise<Responses> {
    return { resources: { ...(await this.#options.proxmox.resources(options)), watchedMs: snapshot.watchedMs } }
  }

  /** Fetches the task list, and reads the logs of new backups and failed starts. */
  async #requestTasks({ options, snapshot, state }: PollContext): Promise<Responses> {
    const { proxmox, wasStoppedOnRequest } = this.#options
    if (!state) return { tasks: await proxmox.clusterTasks(options) }

    // `follow` also fetches tasks that newer ones have pushed out of the list. Its position is part of the stored
    // state, so if a response is lost in a crash, those tasks are requested again.
    const seenAtMs = snapshot.at - snapshot.gapMs + state.clockSkewMs
    const neededSince = findTasksNeededSince(state, seenAtMs)
    // A node dates its tasks by its own clock, which may be wrong.
    const clockOffsets = listClockOffsets(snapshot.ha)
    const follow = {
      endedSince: (node: string) => neededSince(node) + (clockOffsets.get(node) ?? 0),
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

  /** Asks the next node whether it has the vote of the QDevice (an external tie-breaker). Skips standalone nodes. */
  async #requestQdevice({ options, snapshot, state }: PollContext): Promise<Responses> {
    if (!snapshot.status?.cluster) return {}

    const nodes = orderQdeviceNodes(state, snapshot, this.#lastQdeviceNode)
    // Advance before sending, so that a node that fails to respond has also had its turn.
    this.#lastQdeviceNode = nodes[0]
    const qdevice = await sampleQdevice(snapshot.status, nodes, this.#options.proxmox, options)
    this.#lastQdeviceNode = qdevice.node
    return { qdevice }
  }

  /** Fetches the replication jobs of the next online node. Each node only knows the jobs of its own guests. */
  async #requestReplication({ options, snapshot }: PollContext): Promise<Responses> {
    const online = (snapshot.status?.members ?? []).filter(isUp)
    const node = online[this.#replicationTurn++ % Math.max(1, online.length)]?.name
    if (node === undefined) return {}
    return { replication: { node, jobs: await this.#options.proxmox.replication(node, options) } }
  }
}
