/**
 * Takes snapshots of the cluster during a drill, which makes one of its nodes fail on purpose.
 *
 * The drill needs exact times, but must not add load to a cluster that is recovering. So we reuse what the watcher
 * (Quorum's cluster monitor) reads anyway: quorum, nodes and HA states. On top of that, we make one query per polling
 * round of about a second, taking turns between the time, one guest, the tasks, and the node's boot time or storage.
 * Requests avoid the failing node.
 *
 * We read each guest from its own node, because the cluster-wide list shows the guests of a dead node as running for
 * another minute. Nothing is stored, so after a crash a new observer reads everything again.
 */

import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { type GuestCondition, isWorking, judgeGuest, markOpenStarts } from '../../../core/evidence/guest-condition.ts'
import { hasQuorum, isUp, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, type Observed, observe } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { isLostForHa } from '../../watch/nodes.ts'
import { type ClusterSnapshot, isQuorate } from '../../watch/snapshot.ts'
import { toDrillClock } from '../downtime.ts'
import type { ClusterTask, WatcherSnapshot } from '../drills.ts'
import { ProxmoxClock } from '../proxmox-clock.ts'
import type { LiveCard } from './live-card.ts'
import type { Baseline, BaselineGuest, DrillContext } from './prepare.ts'

/** The cluster during a drill, as seen from a surviving node. Times are in seconds on Proxmox's clock. */
export interface Snapshot {
  now: number
  /** When the node and HA states below were read, which may be slightly before `now`. */
  seenAt: number
  quorate: boolean
  online: readonly string[]
  /** Nodes that are shutting down or rebooting, according to their HA service. */
  leaving?: readonly string[]
  awaitingLock?: WatcherSnapshot['awaitingLock']
  /** The node and HA state of each guest that HA manages. */
  services: Readonly<Record<string, { node: string; state: string }>>
  /** The guests that we have seen running, with their uptime in seconds. */
  running: Readonly<Record<string, { node: string; uptime: number }>>
  /** The result of the latest query for each guest. */
  conditions?: Readonly<Record<string, Observed<GuestCondition>>>
  tasks: readonly ClusterTask[]
  /** When the drill's node last booted. Undefined until that node has responded. */
  bootedAt?: number | undefined
  /** In a storage drill, whether the node can reach the storage, and when we checked. */
  storage?: { active: boolean; at: number } | undefined
}

/**
 * Returns whether the guest has a process but doesn't run. HA doesn't act on that, so the drill doesn't wait for it.
 */
export function isStuck({ conditions }: Snapshot, sid: string): boolean {
  const condition = conditions?.[sid]
  return condition?.isKnown === true && (condition.value === 'halted' || condition.value === 'start-failed')
}

/** How often a phase takes a snapshot. */
export const snapshotIntervalMs = 250
/** If the cluster can't be read for this long, the drill stops and restores the node. */
export const maxBlindMs = 60_000
/**
 * Without a watcher we read the cluster state ourselves, but only every third round, because it takes three requests.
 */
const roundsPerOwnSnapshot = 3

/** One of the recurring queries that the observer takes turns making. */
interface Query {
  /** The minimum number of polling rounds between two runs of this query. */
  everyRounds: number
  /** Starts the query, or returns `undefined` if there is nothing to query right now. */
  ask(view: WatcherSnapshot): Promise<unknown> | undefined
  askedAt?: number
}

/** Combines the watcher's state with the remembered results of its own queries into snapshots. */
export class DrillObserver {
  readonly clock: ProxmoxClock
  readonly #context: DrillContext
  readonly #guests: readonly BaselineGuest[]
  readonly #clocks: Pick<Baseline, 'clockOffsets'>
  readonly #liveCard: LiveCard | undefined
  readonly #queries: readonly Query[]
  readonly #tasks = new Map<string, ClusterTask>()
  /** By HA ID, where each guest was seen running, since when, and when we saw it. Times are on Proxmox's clock. */
  readonly #running = new Map<string, { node: string; since: number; seenAt: number }>()
  readonly #conditions = new Map<string, Observed<GuestCondition>>()
  #bootedAt: number | undefined
  #storage: { active: boolean; at: number } | undefined
  /** The cached cluster state that we read ourselves if there is no watcher. */
  #ownSnapshot: { snapshot: WatcherSnapshot; at: number } | undefined
  #lastQueryAt = Number.NEGATIVE_INFINITY
  #nextGuestIndex = 0
  #isReadingStorage = false

  constructor(
    context: DrillContext,
    guests: readonly BaselineGuest[],
    liveCard?: LiveCard,
    clocks: Pick<Baseline, 'clockOffsets'> = {},
  ) {
    this.#clocks = clocks
    this.#liveCard = liveCard
    this.#context = context
    this.#guests = guests
    this.clock = new ProxmoxClock(context.drills.polling.hasRealClock)
    this.#queries = [
      { everyRounds: 5, ask: (view) => this.#queryTime(view) },
      { everyRounds: 0, ask: (view) => this.#queryNextGuest(view) },
      { everyRounds: 5, ask: () => this.#queryTasks() },
      context.payload.storage === undefined
        ? { everyRounds: 5, ask: (view) => this.#queryBootTime(view) }
        : { everyRounds: 2, ask: (view) => this.#queryStorage(view) },
    ]
  }

  /**
   * Returns the current state of the cluster, and makes the next query if a polling round has passed.
   *
   * @throws if no node of the cluster responds
   */
  async takeSnapshot(): Promise<Snapshot> {
    const { drills, job } = this.#context
    const watched = (await drills.watcherSnapshot(job.cluster)) ?? (await this.#readSnapshot())
    const { tasks = [], ageMs = 0, ...view } = watched
    // The watcher has already converted its tasks to the cluster's clock.
    for (const task of tasks) this.#tasks.set(taskKey(task), task)
    this.#forgetMovedGuests(view)
    await this.#liveCard?.show(watched)

    if (performance.now() - this.#lastQueryAt >= drills.polling.intervalMs) {
      this.#lastQueryAt = performance.now()
      await bestEffort(this.#runNextQuery(view), 'it is asked again, and only an answer counts')
    }

    const now = this.clock.now()
    const running = [...this.#running].map(([sid, { node, since }]) => [
      sid,
      { node, uptime: Math.max(0, now - since) },
    ])
    return {
      ...view,
      now,
      seenAt: this.clock.now(performance.now() - ageMs),
      running: Object.fromEntries(running),
      conditions: Object.fromEntries(this.#conditions),
      tasks: [...this.#tasks.values()],
      bootedAt: this.#bootedAt,
      storage: this.#storage,
    }
  }

  async #readSnapshot(): Promise<WatcherSnapshot> {
    const { drills, payload, proxmox } = this.#context
    const now = performance.now()
    if (!this.#ownSnapshot || now - this.#ownSnapshot.at >= drills.polling.intervalMs * roundsPerOwnSnapshot) {
      this.#ownSnapshot = { snapshot: await readSurvivors(proxmox, payload.node), at: now }
    }
    return { ...this.#ownSnapshot.snapshot, ageMs: now - this.#ownSnapshot.at }
  }

  /** Forgets the guests that have moved or whose node is offline, so that they are queried again. */
  #forgetMovedGuests(view: WatcherSnapshot): void {
    for (const [sid, { node }] of this.#running) {
      if (node !== this.#findNode(sid, view) || !view.online.includes(node)) this.#running.delete(sid)
    }
  }

  /** Returns the node that HA lists for the guest. A guest outside HA stays on the drill's node. */
  #findNode = (sid: string, view: WatcherSnapshot) => view.services[sid]?.node ?? this.#context.payload.node

  /** Runs the due query that has waited longest. Skips queries that have nothing to do. */
  async #runNextQuery(view: WatcherSnapshot): Promise<void> {
    const now = performance.now()
    const { intervalMs } = this.#context.drills.polling
    const msSinceLastRun = ({ askedAt = Number.NEGATIVE_INFINITY }: Query) => now - askedAt
    const due = this.#queries.filter((query) => msSinceLastRun(query) >= query.everyRounds * intervalMs)

    for (const query of due.sort((a, b) => (a.askedAt ?? 0) - (b.askedAt ?? 0))) {
      const request = query.ask(view)
      if (!request) continue
      query.askedAt = now
      await request
      return
    }
  }

  #requestOptions = () => ({ avoid: [this.#context.payload.node], wait: 'routine' }) as const

  async #queryTime({ online }: WatcherSnapshot): Promise<void> {
    const { payload, proxmox } = this.#context
    const other = online.find((name) => name !== payload.node) ?? payload.node
    const seconds = await proxmox.nodeTime(other, this.#requestOptions())
    this.clock.read(seconds - (this.#clocks.clockOffsets?.[other] ?? 0))
  }

  /** Reads a simulated clock again, because its speed may have changed. Does nothing for a real clock. */
  async #updateSimulatedClock(view: WatcherSnapshot): Promise<void> {
    if (!this.#context.drills.polling.hasRealClock) await this.#queryTime(view)
  }

  /** Queries one of the guests that should be running on an online node but haven't been seen there, taking turns. */
  #queryNextGuest(view: WatcherSnapshot): Promise<void> | undefined {
    const unseen = this.#guests.filter(({ sid }) => {
      const state = view.services[sid]?.state ?? 'started'
      const isNodeOnline = view.online.includes(this.#findNode(sid, view))
      // Skip guests that HA has stopped or is still recovering, because they can't be running yet.
      return isNodeOnline && !this.#running.has(sid) && !/^(?:fence|recovery|stopped)$/.test(state)
    })
    if (unseen.length === 0) return undefined

    const guest = unseen[this.#nextGuestIndex % unseen.length]!
    this.#nextGuestIndex += 1
    return observe(this.#queryGuest(guest, view)).then((condition) => {
      this.#conditions.set(guest.sid, condition)
    })
  }

  async #queryGuest({ sid, vmid, kind }: BaselineGuest, view: WatcherSnapshot): Promise<GuestCondition> {
    const node = this.#findNode(sid, view)
    const request = this.#context.proxmox.guestState({ node, kind, vmid }, this.#requestOptions())
    const since = await this.#readStartTime(request, view)
    const { status, counters } = await request
    // `judgeGuest` turns the status into a condition, such as `works`, `stopped` or `halted`.
    if (!isWorking({ status })) return judgeGuest({ status })

    // A process exists even if its start task has failed or is still running, so check the tasks. Fetch them now,
    // because an older list may not include that task.
    const [guest] = markOpenStarts([{ vmid, node, status, counters }], await this.#queryTasks())
    if (isWorking(guest!)) this.#running.set(sid, { node, since, seenAt: this.clock.now() })
    return judgeGuest(guest!)
  }

  #queryBootTime(view: WatcherSnapshot): Promise<void> | undefined {
    const { payload, proxmox } = this.#context
    if (!view.online.includes(payload.node)) return undefined
    const request = proxmox.hostStatus(payload.node, this.#requestOptions())
    return this.#readStartTime(request, view).then((bootedAt) => {
      this.#bootedAt = bootedAt

      // A reboot can fit between two snapshots, so forget the guests that we last saw on this node before it booted.
      for (const [sid, { node, seenAt }] of this.#running) {
        if (node === payload.node && seenAt < bootedAt) this.#running.delete(sid)
      }
    })
  }

  /** Calculates when a guest or node started, from the uptime in the response. */
  async #readStartTime(request: Promise<{ uptime: number }>, view: WatcherSnapshot): Promise<number> {
    const response = request.then(({ uptime }) => ({ uptime, at: performance.now() }))
    const [{ uptime, at }] = await Promise.all([response, this.#updateSimulatedClock(view)])
    return this.clock.now(at) - uptime
  }

  /**
   * Starts reading the storage's status in the background. A node takes 10 s or more to give up on a dead storage, and
   * the snapshots must continue in the meantime.
   */
  async #queryStorage(view: WatcherSnapshot): Promise<void> {
    if (this.#isReadingStorage) return
    await this.#updateSimulatedClock(view)

    this.#isReadingStorage = true
    void bestEffort(this.#readStorage(), 'it is asked again, and only an answer counts').then(() => {
      this.#isReadingStorage = false
    })
  }

  async #readStorage(): Promise<void> {
    const { payload, proxmox } = this.#context
    const { node, storage = '' } = payload
    const at = this.clock.now()
    const active = await isStorageActive(proxmox, node, storage)
    this.#storage = { active, at }
  }

  async #queryTasks(): Promise<readonly ClusterTask[]> {
    const tasks = await this.#context.proxmox.clusterTasks(this.#requestOptions())
    const { node } = this.#context.payload
    for (const task of tasks) this.#tasks.set(taskKey(task), toDrillClock(task, this.#clocks, node))
    return tasks
  }
}

/** Identifies a task by the fields that stay the same when it finishes. */
const taskKey = ({ upid, node, type, id, starttime }: ClusterTask) => upid ?? `${node}/${type}/${id}/${starttime}`

/** Reads the quorum, node and HA states through the nodes other than `failingNode`. */
export async function readSurvivors(proxmox: ProxmoxPort, failingNode: string): Promise<WatcherSnapshot> {
  const options = { avoid: [failingNode], wait: 'routine' } as const
  const [status, entries, manager] = await Promise.all([
    proxmox.clusterStatus(options),
    proxmox.haStatus(options),
    proxmox.managerStatus(options),
  ])
  const quorum = entries.find(({ type }) => type === 'quorum')
  return {
    quorate: hasQuorum(status) && (quorum?.quorate ?? true),
    online: listUpNodes(status.members),
    leaving: listLeavingNodes(manager),
    awaitingLock: listNodesAwaitingLock(manager),
    services: indexServices(entries),
  }
}

/** Converts the watcher's cluster state to a `WatcherSnapshot`. Returns `undefined` if essential parts are missing. */
export function snapshotOfWatcher(cluster: ClusterSnapshot): WatcherSnapshot | undefined {
  const { ha, status, tasks, manager } = cluster
  const quorate = isQuorate(cluster)
  if (quorate === undefined || !ha || !status) return undefined

  // Only count a node as online again once HA has seen it too.
  const online = status.members.filter((member) => isUp(member) && !isLostForHa(manager?.nodes[member.name]))
  const snapshot: WatcherSnapshot = {
    quorate,
    online: online.map(({ name }) => name),
    leaving: listLeavingNodes(manager),
    awaitingLock: listNodesAwaitingLock(manager),
    services: indexServices(ha),
  }
  if (tasks !== undefined) snapshot.tasks = tasks
  return snapshot
}

function listLeavingNodes(manager: ClusterSnapshot['manager']): string[] {
  const lrms = Object.entries(manager?.lrms ?? {})
  return lrms.filter(([, { mode = '' }]) => /^(?:shutdown|restart|maintenance)$/.test(mode)).map(([node]) => node)
}

/** Returns the nodes that have guests to run, but whose HA service can't act until it gets its lock back. */
function listNodesAwaitingLock(manager: ClusterSnapshot['manager']): string[] {
  if (!manager) return []
  const started = Object.values(manager.services).filter(({ state }) => state === 'started')
  const nodes = new Set(started.flatMap(({ node }) => node ?? []))
  return [...nodes].filter((node) => manager.lrms[node]?.state === 'wait_for_agent_lock')
}

function indexServices(entries: readonly { type: string; sid?: string; node?: string; state?: string }[]) {
  const services: Record<string, { node: string; state: string }> = {}
  for (const { type, sid, node = '', state = '' } of entries) {
    if (type === 'service' && sid !== undefined) services[sid] = { node, state }
  }
  return services
}
