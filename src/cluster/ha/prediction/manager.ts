/**
 * Simulates Proxmox's HA manager on an in-memory model of the cluster, to answer questions like "where would vm:100 run
 * if pve1 failed?". It's the basis of our predictions for failures, shutdowns, returning nodes and rule changes.
 *
 * The order of operations affects the result, so this mirrors `manage` in Proxmox's `Manager.pm`. The manager works in
 * rounds. In each round, it makes passes over its guests in ID order until nothing changes. The result of a start, stop
 * or migration only arrives in the next round. So a stopped guest that was just recovered still counts as load for the
 * guests after it, and a guest can follow another guest of its together rule that was recovered a moment later.
 *
 * The tests replay decisions that the real manager made (see `docs/develop/recordings.md`).
 */
import { isStartedState } from '../../guests/ha-state.ts'
import { findBlocker } from '../../guests/start-blockers.ts'
import { listLinkedSids } from '../affinity.ts'
import { type ClusterModel, listMaintenanceNodes, type ManagedGuest, type ModelGuest } from '../cluster-model.ts'
import { NodeSelector } from '../selection.ts'
import type { PendingMigration } from './migration-cases.ts'
import { indexModel } from './model-index.ts'

/**
 * How the manager chooses among nodes that the rules prefer equally. The `basic` scheduler picks the node with the
 * fewest guests. It counts only HA guests (`ha-guests`) or, since pve-ha-manager 5.1.2, all running guests
 * (`all-guests`). Other schedulers weigh the CPU and memory usage at that moment, so their choice is `unpredictable`.
 */
export type Scoring = 'ha-guests' | 'all-guests' | 'unpredictable'

/** Returns the scorings that this cluster's manager may be using. There are two if its version is unknown. */
export function listScorings({ scheduler = 'basic', otherGuestLoad = 'ignored' }: ClusterModel): Scoring[] {
  if (scheduler !== 'basic') return ['unpredictable']
  if (otherGuestLoad === 'unknown') return ['all-guests', 'ha-guests']
  return otherGuestLoad === 'counted' ? ['all-guests'] : ['ha-guests']
}

/** The simulated state of one HA guest, which Proxmox calls a service. */
export interface PlayedService {
  sid: string
  node: string
  /**
   * `recovery` means waiting for a new node. `held` means that the manager leaves it alone, like Proxmox's `freeze`.
   */
  state: 'started' | 'stopping' | 'stopped' | 'moving' | 'recovery' | 'error' | 'held'
  /** The destination while `moving`. HA retries a failing migration forever, so a guest can remain in that state. */
  target: string | undefined
  /** The node in maintenance mode that the guest has left, and to which HA will bring it back. */
  maintenanceNode: string | undefined
  isRunning: boolean
  /** How many times a failed start has been retried on the current node. */
  restartCount: number
  /** The nodes on which the guest has failed to start since it last ran. */
  failedNodes: string[]
  /** The nodes that the manager may have picked the first time. Only `unpredictable` scoring yields more than one. */
  firstChoices: readonly string[]
  /** The nodes that the manager may have picked and on which the guest can run. */
  possibleNodes: readonly string[]
}

/** The limit on rounds, and on passes per round. Conflicting rules can make HA move guests back and forth forever. */
const maxRounds = 100

/** Call `fence` for each failed node, then `settle` to run the manager, and read the result with `listServices`. */
export class ManagerSimulation {
  readonly #model: ClusterModel
  readonly #scoring: Scoring
  readonly #managedBySid: ReadonlyMap<string, ManagedGuest>
  readonly #guestBySid: ReadonlyMap<string, ModelGuest>
  /** The simulated guests by HA ID, sorted by that ID. */
  readonly #services = new Map<string, PlayedService>()
  readonly #loadByNode: Map<string, number>
  /** The migrations that were under way at the start and haven't succeeded yet, by HA ID. */
  readonly #pendingMigrations = new Map<string, PendingMigration>()

  /**
   * @param sids the HA IDs of the guests to simulate. Guests that rules link to them are included automatically. All
   *   other guests stay where they are and only count as load, which keeps a prediction fast with thousands of guests.
   */
  constructor(model: ClusterModel, sids: Iterable<string>, scoring: Scoring) {
    const { managedBySid, guestBySid, haLoadByNode, totalLoadByNode } = indexModel(model)
    this.#model = model
    this.#scoring = scoring
    this.#managedBySid = managedBySid
    this.#guestBySid = guestBySid
    this.#loadByNode = new Map(scoring === 'all-guests' ? totalLoadByNode : haLoadByNode)

    for (const sid of listLinkedSids(model.affinities, sids).sort()) {
      const managed = managedBySid.get(sid)
      const node = managed?.node ?? guestBySid.get(sid)?.node
      if (!managed || managed.wanted === 'ignored' || node === undefined) continue
      this.#services.set(sid, createService(managed, node))
    }
  }

  /** Returns a copy of the current state of each simulated guest, by HA ID. */
  listServices(): Map<string, PlayedService> {
    return new Map([...this.#services].map(([sid, service]) => [sid, { ...service }]))
  }

  /**
   * Puts guests into the migrations that HA has already begun, and advances these to the moment at which the manager
   * reacts to the loss of a node. The guests must be among those that the constructor got.
   * @param online the nodes that may receive guests
   */
  resumeMigrations(migrations: readonly PendingMigration[], online: readonly string[]): void {
    const selector = new NodeSelector(this.#model.affinities, online, (sid) => this.#listNodesForRules(sid))

    for (const migration of migrations) {
      const service = this.#services.get(migration.sid)
      if (!service) continue
      this.#pendingMigrations.set(migration.sid, migration)

      // The rules tell where the guest goes if we don't know its target, or if the attempt fails as that node is gone.
      const { target } = migration
      if (target !== undefined && online.includes(target)) this.#update(service, { state: 'moving', target })
      else this.#moveIfMisplaced(service, selector)

      if (migration.pace === 'fast') this.#endAttempt(service, migration)
    }
  }

  /** Simulates the fencing of a failed node, after which its guests are down and wait for a new node. */
  fence(node: string): void {
    const isInMaintenance = listMaintenanceNodes(this.#model).includes(node)

    for (const service of this.#services.values()) {
      if (service.node !== node || service.state === 'error' || service.state === 'held') continue

      const isDisabled = this.#managedBySid.get(service.sid)?.wanted === 'disabled'
      // HA recovers stopped guests too, unless they are disabled or their node is in maintenance mode.
      const staysStopped = service.state === 'stopped' && (isDisabled || isInMaintenance)
      if (!staysStopped) this.#update(service, { state: 'recovery', target: undefined, isRunning: false })
    }
  }

  /**
   * Runs rounds until nothing changes any more.
   * @param online the nodes that may receive guests
   * @param emptiedNodes the nodes in maintenance mode, whose running guests HA migrates away
   */
  settle(online: readonly string[], emptiedNodes: readonly string[] = []): void {
    const selector = new NodeSelector(this.#model.affinities, online, (sid) => this.#listNodesForRules(sid))
    const workingNodes = new Set([...online, ...emptiedNodes])

    for (const service of this.#services.values()) {
      if (service.state === 'started' && emptiedNodes.includes(service.node)) service.maintenanceNode = service.node
    }

    for (let round = 0; round < maxRounds; round += 1) {
      if (this.#runRound(selector, workingNodes, 'continue')) continue
      // Only pending migrations can still change something. Their end may free a node for a guest that is waiting.
      if (this.#pendingMigrations.size === 0 || !this.#runRound(selector, workingNodes, 'end')) return
    }
  }

  /**
   * Runs one round of the manager, and returns whether anything changed.
   * @param slowMigrations what the pending migrations with the pace `slow` do in this round
   */
  #runRound(selector: NodeSelector, workingNodes: ReadonlySet<string>, slowMigrations: 'continue' | 'end'): boolean {
    let hasRoundChanged = false

    // Results from the nodes only arrive in the first pass. Later passes just react to what the manager itself changed.
    for (let pass = 0; pass < maxRounds; pass += 1) {
      let hasPassChanged = false
      for (const service of this.#services.values()) {
        const { sid, state, restartCount, failedNodes } = service
        const pending = state === 'moving' ? this.#pendingMigrations.get(sid) : undefined
        if (pending?.pace === 'slow' && slowMigrations === 'continue') continue

        if (state === 'recovery') this.#recover(service, selector)
        else if (pending && pass === 0) this.#endAttempt(service, pending)
        else if (workingNodes.has(service.node) && pass === 0) this.#applyResult(service, selector)
        else if (workingNodes.has(service.node) && state === 'started') this.#moveIfMisplaced(service, selector)

        const hasNewState = service.state !== state
        hasPassChanged ||= hasNewState
        // A migration that fails and begins again is no progress, or the rounds would never end.
        const isRepeating = this.#pendingMigrations.has(sid)
        // A failed start is progress even if the state is the same. `failedNodes` is replaced whenever it changes.
        const hasFailedStart = service.restartCount !== restartCount || service.failedNodes !== failedNodes
        hasRoundChanged ||= (hasNewState && !isRepeating) || hasFailedStart
      }
      if (!hasPassChanged) break
    }
    return hasRoundChanged
  }

  /**
   * Ends the current attempt of a pending migration, if there is one. After a failure the guest is `started` on its
   * source until the manager's next pass, so the guests that are handled in between find its target free.
   */
  #endAttempt(service: PlayedService, { result }: PendingMigration): void {
    const { sid, node, target } = service
    if (target === undefined) return

    const hasArrived = result === 'succeeds' && !this.#isBlocked(service, target)
    this.#update(service, { state: 'started', node: hasArrived ? target : node, target: undefined })
    if (hasArrived) this.#pendingMigrations.delete(sid)
  }

  /** Gives the guest of a fenced node a new node. If there is none, it stays in `recovery` for the next pass. */
  #recover(service: PlayedService, selector: NodeSelector): void {
    const node = this.#chooseNode(service, selector.findBestNodes(service.sid))
    if (node === undefined) return

    const shouldRun = isStartedState(this.#managedBySid.get(service.sid)!.wanted)
    this.#update(service, { node, state: shouldRun ? 'started' : 'stopping' })
  }

  /** Applies the result of the stop, migration or start that the manager requested in the previous round. */
  #applyResult(service: PlayedService, selector: NodeSelector): void {
    const { state, node, target } = service

    if (state === 'stopping') {
      this.#update(service, { state: 'stopped' })
    } else if (state === 'moving') {
      // A guest that isn't running can be moved even to a node on which it can't start.
      const hasArrived = !service.isRunning || !this.#isBlocked(service, target!)
      if (hasArrived) this.#update(service, { state: 'started', node: target!, target: undefined })
    } else if (state === 'started' && !service.isRunning && this.#isBlocked(service, node)) {
      this.#handleFailedStart(service, selector)
    } else if (state === 'started') {
      if (!service.isRunning) Object.assign(service, { isRunning: true, failedNodes: [] })
      this.#moveIfMisplaced(service, selector)
    }
  }

  /**
   * Handles a failed start as HA does. It retries `maxRestart` times on each node, once per round, and gives up after
   * trying `maxRelocate` more nodes. If the rules allow no other node, it tries the same one again.
   */
  #handleFailedStart(service: PlayedService, selector: NodeSelector): void {
    const { maxRestart = 1, maxRelocate } = this.#managedBySid.get(service.sid)!
    if (service.restartCount < maxRestart) {
      service.restartCount += 1
      this.#moveIfMisplaced(service, selector)
      return
    }

    service.restartCount = 0
    service.failedNodes = [...service.failedNodes, service.node]
    if (service.failedNodes.length > maxRelocate) {
      this.#update(service, { state: 'error' })
      return
    }

    const target = this.#chooseNode(service, selector.findBestNodes(service.sid, service.failedNodes))
    if (target !== undefined) this.#startMove(service, target)
  }

  /**
   * Starts a move if the rules want the guest elsewhere, or if it can return to the node it left for maintenance.
   * Without `failback`, it stays on any acceptable node.
   */
  #moveIfMisplaced(service: PlayedService, selector: NodeSelector): void {
    const { sid, node, maintenanceNode } = service
    if (!this.#managedBySid.get(sid)!.failback && selector.isAcceptable(sid, node)) return

    const bestNodes = selector.findBestNodes(sid)
    const isDueBack = maintenanceNode !== undefined && maintenanceNode !== node && bestNodes.includes(maintenanceNode)
    if (bestNodes.includes(node) && !isDueBack) return

    const target = this.#chooseNode(service, bestNodes)
    if (target !== undefined) this.#startMove(service, target)
  }

  #startMove(service: PlayedService, target: string): void {
    // Remember the maintenance node while the guest is leaving it. The manager forgets it on the guest's next move.
    const maintenanceNode = service.maintenanceNode === service.node ? service.node : undefined
    this.#update(service, { state: 'moving', target, maintenanceNode, restartCount: 0 })
  }

  /**
   * Picks one of `bestNodes` and records the choice in `service`. Returns `undefined` if the list is empty. If the
   * scheduler is unpredictable, assumes the worst case: a node on which the guest can't run.
   */
  #chooseNode(service: PlayedService, bestNodes: readonly string[]): string | undefined {
    const { maintenanceNode, failedNodes } = service
    if (bestNodes.length === 0) return undefined

    // A guest that left a node for maintenance returns there. Otherwise the scheduler decides, if we can predict it.
    let choices = bestNodes
    if (maintenanceNode !== undefined && bestNodes.includes(maintenanceNode)) choices = [maintenanceNode]
    else if (this.#scoring !== 'unpredictable') choices = [this.#findLeastLoaded(bestNodes)]

    const workingChoices = choices.filter((node) => !this.#isBlocked(service, node))
    // After a failed start that we only assumed, the working nodes of the earlier choice remain possible too.
    const earlierChoices = failedNodes.length > 0 && this.#scoring === 'unpredictable' ? service.possibleNodes : []
    service.possibleNodes = [...new Set([...earlierChoices, ...workingChoices])]
    if (service.firstChoices.length === 0) service.firstChoices = choices

    // Continue with a node on which the guest would fail, if any choice is one.
    if (workingChoices.length === choices.length) return this.#findLeastLoaded(choices)
    return choices.find((node) => !workingChoices.includes(node))
  }

  /** Returns the node with the fewest guests. The nodes arrive sorted by name, and the first one wins a tie. */
  #findLeastLoaded(nodes: readonly string[]): string {
    const loadOf = (node: string): number => this.#loadByNode.get(node) ?? 0
    return nodes.reduce((best, node) => (loadOf(node) < loadOf(best) ? node : best))
  }

  /** Returns whether the guest definitely can't start on `node` or, if it's running, can't migrate there. */
  #isBlocked({ sid, isRunning }: PlayedService, node: string): boolean {
    const guest = this.#guestBySid.get(sid)
    if (!guest || node === guest.node) return false

    const blockers = isRunning ? (guest.migrationBlockers ?? guest.startBlockers) : guest.startBlockers
    const blocker = findBlocker(blockers, node)
    return blocker !== undefined && blocker.code !== 'ha-start-unknown'
  }

  /** Applies changes to a service and keeps the per-node guest counts in sync. */
  #update(service: PlayedService, changes: Partial<PlayedService>): void {
    for (const node of listOccupiedNodes(service)) this.#loadByNode.set(node, (this.#loadByNode.get(node) ?? 0) - 1)
    Object.assign(service, changes)
    for (const node of listOccupiedNodes(service)) this.#loadByNode.set(node, (this.#loadByNode.get(node) ?? 0) + 1)
  }

  /**
   * Returns the nodes that a guest occupies for the purposes of together and apart rules. A target that is only one of
   * several possibilities is omitted, so that our guess doesn't decide where other guests go.
   */
  #listNodesForRules(sid: string): string[] {
    const service = this.#services.get(sid)
    if (!service) return []

    const isTargetUncertain = service.firstChoices.length > 1 || service.possibleNodes.length > 1
    if (!isTargetUncertain) return listOccupiedNodes(service)
    return service.state === 'moving' && service.isRunning ? [service.node] : []
  }
}

function createService({ sid, wanted, state, maintenanceNode }: ManagedGuest, node: string): PlayedService {
  const service: PlayedService = {
    sid,
    node,
    state: isStartedState(wanted) ? 'started' : 'stopped',
    target: undefined,
    maintenanceNode,
    isRunning: isStartedState(wanted),
    restartCount: 0,
    failedNodes: [],
    firstChoices: [],
    possibleNodes: [],
  }

  if (state === 'error') return { ...service, state: 'error', isRunning: false }
  if (state === 'freeze') return { ...service, state: 'held' }
  if (state === 'fence' || state === 'recovery') return { ...service, state: 'recovery', isRunning: false }
  return service
}

/** Returns the nodes on which the guest counts as load: none if it's stopped, and both nodes during a move. */
function listOccupiedNodes({ state, node, target }: PlayedService): string[] {
  if (state === 'stopped') return []
  return target === undefined ? [node] : [node, target]
}
