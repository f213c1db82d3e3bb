/**
 * Observes the cluster during a drill, while one of its nodes is broken on purpose.
 *
 * The drill needs exact times, but must not add load to a cluster that is recovering. So it reuses what Quorum's
 * watcher has read anyway (quorum, nodes and HA states), and asks one question of its own per round of about a second:
 * the time, one guest, the tasks, or the node's boot time or storage. Requests avoid the broken node.
 *
 * Each guest is read from its own node, because Proxmox's list of all guests shows those of a dead node as running for
 * another minute. Nothing here is stored, so after a crash a new observer reads everything again.
 */

import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { type GuestCondition, isWorking, judgeGuest, markOpenStarts } from '../../../core/evidence/guest-condition.ts'
import { hasQuorum, isUp, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, type Observed, observe } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { isLostForHa } from '../../watch/nodes.ts'
import { type ClusterSnapshot, isQuorate } from '../../watch/snapshot.ts'
import type { ClusterTask, WatcherSnapshot } from '../drills.ts'
import { ProxmoxClock } from '../proxmox-clock.ts'
import type { LiveCard } from './live-card.ts'
import type { BaselineGuest, DrillContext } from './prepare.ts'

/** The cluster during a drill, seen from a node that does not fail. Times are seconds on Proxmox's clock. */
export interface Snapshot {
  now: number
  /** When the states below were read, which may be a little earlier. */
  seenAt: number
  quorate: boolean
  online: readonly string[]
  /** Nodes that are shutting down or rebooting, according to their HA service. */
  leaving?: readonly string[]
  awaitingLock?: WatcherSnapshot['awaitingLock']
  /** Guests managed by HA, with their HA state. */
  services: Readonly<Record<string, { node: string; state: string }>>
  /** Guests that were seen to work, with their uptime in seconds. */
  running: Readonly<Record<string, { node: string; uptime: number }>>
  /** What the last question about each guest has shown. */
  conditions?: Readonly<Record<string, Observed<GuestCondition>>>
  tasks: readonly ClusterTask[]
  /** When the node of the drill has booted last. It is unknown until the node has answered. */
  bootedAt?: number | undefined
  /** Whether the node reaches the storage that it loses in this drill. */
  storage?: { active: boolean; at: number } | undefined
}

/** HA sees a process and does nothing about such a guest, so a drill does not wait for it. */
export function isStuck({ conditions }: Snapshot, sid: string): boolean {
  const condition = conditions?.[sid]
  return condition?.isKnown === true && (condition.value === 'halted' || condition.value === 'start-failed')
}

/** How often a phase takes a snapshot. */
export const snapshotIntervalMs = 250
/** If nobody can see the cluster for this long, a drill ends and restores the node. */
export const maxBlindMs = 60_000
/** Without a watcher the observer reads the cluster itself, but only in every third round: it takes three requests. */
const roundsPerOwnSnapshot = 3

interface Question {
  /** Asked again after this many rounds. */
  everyRounds: number
  /** Returns a promise only if there is something to ask now. */
  ask(view: WatcherSnapshot): Promise<unknown> | undefined
  askedAt?: number
}

export class DrillObserver {
  readonly clock: ProxmoxClock
  readonly #context: DrillContext
  readonly #guests: readonly BaselineGuest[]
  readonly #liveCard: LiveCard | undefined
  readonly #questions: readonly Question[]
  readonly #tasks = new Map<string, ClusterTask>()
  readonly #running = new Map<string, { node: string; since: number; seenAt: number }>()
  readonly #conditions = new Map<string, Observed<GuestCondition>>()
  #bootedAt: number | undefined
  #storage: { active: boolean; at: number } | undefined
  #ownSnapshot: { snapshot: WatcherSnapshot; at: number } | undefined
  #askedAt = Number.NEGATIVE_INFINITY
  #nextGuest = 0
  #isAskingStorage = false

  constructor(context: DrillContext, guests: readonly BaselineGuest[], liveCard?: LiveCard) {
    this.#liveCard = liveCard
    this.#context = context
    this.#guests = guests
    this.clock = new ProxmoxClock(context.drills.polling.hasRealClock)
    this.#questions = [
      { everyRounds: 5, ask: (view) => this.#askTime(view) },
      { everyRounds: 0, ask: (view) => this.#askNextGuest(view) },
      { everyRounds: 5, ask: () => this.#askTasks() },
      context.payload.storage === undefined
        ? { everyRounds: 5, ask: (view) => this.#askBootTime(view) }
        : { everyRounds: 2, ask: (view) => this.#askStorage(view) },
    ]
  }

  /** @throws if no node of the cluster answers */
  async takeSnapshot(): Promise<Snapshot> {
    const { drills, job } = this.#context
    const watched = (await drills.watcherSnapshot(job.cluster)) ?? (await this.#readSnapshot())
    const { tasks = [], ageMs = 0, ...view } = watched
    for (const task of tasks) this.#tasks.set(taskKey(task), task)
    this.#forgetMovedGuests(view)
    await this.#liveCard?.show(watched)

    if (performance.now() - this.#askedAt >= drills.polling.intervalMs) {
      this.#askedAt = performance.now()
      await bestEffort(this.#askNextQuestion(view), 'it is asked again, and only an answer counts')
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

  /** Guests that have moved, or whose node is offline, are asked about again. */
  #forgetMovedGuests(view: WatcherSnapshot): void {
    for (const [sid, { node }] of this.#running) {
      if (node !== this.#findNode(sid, view) || !view.online.includes(node)) this.#running.delete(sid)
    }
  }

  #findNode = (sid: string, view: WatcherSnapshot) => view.services[sid]?.node ?? this.#context.payload.node

  /** Of the questions that are due, asks the one that was asked longest ago. */
  async #askNextQuestion(view: WatcherSnapshot): Promise<void> {
    const now = performance.now()
    const { intervalMs } = this.#context.drills.polling
    const age = ({ askedAt = Number.NEGATIVE_INFINITY }: Question) => now - askedAt
    const due = this.#questions.filter((question) => age(question) >= question.everyRounds * intervalMs)

    for (const question of due.sort((a, b) => (a.askedAt ?? 0) - (b.askedAt ?? 0))) {
      const answer = question.ask(view)
      if (!answer) continue
      question.askedAt = now
      await answer
      return
    }
  }

  #requestOptions = () => ({ avoid: [this.#context.payload.node], wait: 'routine' }) as const

  async #askTime({ online }: WatcherSnapshot): Promise<void> {
    const { payload, proxmox } = this.#context
    const other = online.find((name) => name !== payload.node) ?? payload.node
    this.clock.read(await proxmox.nodeTime(other, this.#requestOptions()))
  }

  /** The speed of a simulated clock may have changed since it was read. */
  async #updateSimulatedClock(view: WatcherSnapshot): Promise<void> {
    if (!this.#context.drills.polling.hasRealClock) await this.#askTime(view)
  }

  /** Asks about a guest that should run on an online node and has not been seen there. */
  #askNextGuest(view: WatcherSnapshot): Promise<void> | undefined {
    const unseen = this.#guests.filter(({ sid }) => {
      const state = view.services[sid]?.state ?? 'started'
      const isNodeOnline = view.online.includes(this.#findNode(sid, view))
      return isNodeOnline && !this.#running.has(sid) && !/^(?:fence|recovery|stopped)$/.test(state)
    })
    if (unseen.length === 0) return undefined

    const guest = unseen[this.#nextGuest % unseen.length]!
    this.#nextGuest += 1
    return observe(this.#askGuest(guest, view)).then((condition) => {
      this.#conditions.set(guest.sid, condition)
    })
  }

  async #askGuest({ sid, vmid, kind }: BaselineGuest, view: WatcherSnapshot): Promise<GuestCondition> {
    const node = this.#findNode(sid, view)
    const request = this.#context.proxmox.guestState({ node, kind, vmid }, this.#requestOptions())
    const since = await this.#readStartTime(request, view)
    const { status } = await request
    if (!isWorking({ status })) return judgeGuest({ status })

    // Only a list that is newer than the process is sure to have its start.
    const [guest] = markOpenStarts([{ vmid, node, status }], await this.#askTasks())
    if (isWorking(guest!)) this.#running.set(sid, { node, since, seenAt: this.clock.now() })
    return judgeGuest(guest!)
  }

  #askBootTime(view: WatcherSnapshot): Promise<void> | undefined {
    const { payload, proxmox } = this.#context
    if (!view.online.includes(payload.node)) return undefined
    const request = proxmox.hostStatus(payload.node, this.#requestOptions())
    return this.#readStartTime(request, view).then((bootedAt) => {
      this.#bootedAt = bootedAt

      // A reboot can fit between two snapshots, and what was seen before it says nothing of a guest now.
      for (const [sid, { node, seenAt }] of this.#running) {
        if (node === payload.node && seenAt < bootedAt) this.#running.delete(sid)
      }
    })
  }

  /** Works out when a guest or node was started, from the uptime in its answer. */
  async #readStartTime(request: Promise<{ uptime: number }>, view: WatcherSnapshot): Promise<number> {
    const answer = request.then(({ uptime }) => ({ uptime, at: performance.now() }))
    const [{ uptime, at }] = await Promise.all([answer, this.#updateSimulatedClock(view)])
    return this.clock.now(at) - uptime
  }

  /** A node takes 10 s or more to give up on a dead storage. The snapshots go on meanwhile. */
  async #askStorage(view: WatcherSnapshot): Promise<void> {
    if (this.#isAskingStorage) return
    await this.#updateSimulatedClock(view)

    this.#isAskingStorage = true
    void bestEffort(this.#readStorage(), 'it is asked again, and only an answer counts').then(() => {
      this.#isAskingStorage = false
    })
  }

  async #readStorage(): Promise<void> {
    const { payload, proxmox } = this.#context
    const { node, storage = '' } = payload
    const at = this.clock.now()
    const active = await isStorageActive(proxmox, node, storage)
    this.#storage = { active, at }
  }

  async #askTasks(): Promise<readonly ClusterTask[]> {
    const tasks = await this.#context.proxmox.clusterTasks(this.#requestOptions())
    for (const task of tasks) this.#tasks.set(taskKey(task), task)
    return tasks
  }
}

/** A task keeps its key when it ends. */
const taskKey = ({ node, type, id, starttime }: ClusterTask) => `${node}/${type}/${id}/${starttime}`

/** Reads the cluster through any node but the one that fails. */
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

/** Converts what the cluster's watcher has read, if that is complete enough to be trusted. */
export function snapshotOfWatcher(cluster: ClusterSnapshot): WatcherSnapshot | undefined {
  const { ha, status, tasks, manager } = cluster
  const quorate = isQuorate(cluster)
  if (quorate === undefined || !ha || !status) return undefined

  // A node counts as online again only when HA has seen it too.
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
