/**
 * Plays the rounds of Proxmox's HA manager on a model of the cluster. Every prediction of where HA puts a guest comes
 * from here: after a failure, during a shutdown, when a node returns, and after a change of the rules.
 *
 * The order matters, so this follows `manage` in Proxmox's `Manager.pm`. In each round the manager goes through its
 * guests in the order of their ids, again and again until nothing changes. The result of a start, a stop or a migration
 * arrives in the next round. So a stopped guest that was just recovered still counts as load for the guests after it,
 * and a guest can follow a companion that was recovered a moment later.
 *
 * The tests replay decisions that Proxmox's own manager made (docs/develop/recordings.md).
 */
import { findBlocker } from '../../guests/start-blockers.ts'
import { listLinkedSids } from '../affinity.ts'
import {
  type ClusterModel,
  isStartedState,
  listMaintenanceNodes,
  type ManagedGuest,
  type ModelGuest,
} from '../cluster-model.ts'
import { NodeSelector } from '../selection.ts'
import { indexModel } from './model-index.ts'

/**
 * How the manager chooses among nodes that the rules prefer equally. The `basic` scheduler takes the node with the
 * fewest guests: HA guests only, or since pve-ha-manager 5.1.2 all that run. Other schedulers weigh CPU and memory at
 * that moment, so their choice is `unpredictable`.
 */
export type Scoring = 'ha-guests' | 'all-guests' | 'unpredictable'

/** Returns the ways in which this cluster's manager may choose. There are two if its version is not known. */
export function listScorings({ scheduler = 'basic', otherGuestLoad = 'ignored' }: ClusterModel): Scoring[] {
  if (scheduler !== 'basic') return ['unpredictable']
  if (otherGuestLoad === 'unknown') return ['all-guests', 'ha-guests']
  return otherGuestLoad === 'counted' ? ['all-guests'] : ['ha-guests']
}

/** A guest as the manager sees it. Proxmox calls that a service. */
export interface PlayedService {
  sid: string
  node: string
  /** `recovery`: it waits for a new node. `held`: the manager does not touch it, as in Proxmox's state `freeze`. */
  state: 'started' | 'stopping' | 'stopped' | 'moving' | 'recovery' | 'error' | 'held'
  /** Where it is `moving` to. HA repeats a failing migration for ever, so a guest can stay in that state. */
  target: string | undefined
  /** The node in maintenance mode that it has left, and to which HA brings it back. */
  maintenanceNode: string | undefined
  isRunning: boolean
  /** How often its start has been repeated on its present node. */
  restartCount: number
  /** The nodes on which its start has failed since it last ran. */
  failedNodes: string[]
  /** The nodes among which the manager made its first choice. There are several only with `unpredictable` scoring. */
  firstChoices: readonly string[]
  /** The nodes among its choices on which it can run. */
  possibleNodes: readonly string[]
}

/** Rules that contradict each other can make HA move guests back and forth for ever. */
const maxRounds = 100

export class ManagerSimulation {
  readonly #model: ClusterModel
  readonly #scoring: Scoring
  readonly #managedBySid: ReadonlyMap<string, ManagedGuest>
  readonly #guestBySid: ReadonlyMap<string, ModelGuest>
  /** Sorted by id. */
  readonly #services = new Map<string, PlayedService>()
  readonly #loadByNode: Map<string, number>

  /**
   * @param sids the guests to play, with all that rules link to them. The others stay where they are and count as load,
   * which keeps a prediction fast in a cluster with thousands of guests.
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

  /** Returns copies of the services as they are now, by id. */
  listServices(): Map<string, PlayedService> {
    return new Map([...this.#services].map(([sid, service]) => [sid, { ...service }]))
  }

  /** Fences a node: its guests are dead, and wait for a new node. */
  fence(node: string): void {
    const isInMaintenance = listMaintenanceNodes(this.#model).includes(node)

    for (const service of this.#services.values()) {
      if (service.node !== node || service.state === 'error' || service.state === 'held') continue

      const isDisabled = this.#managedBySid.get(service.sid)?.wanted === 'disabled'
      const staysStopped = service.state === 'stopped' && (isDisabled || isInMaintenance)
      if (!staysStopped) this.#update(service, { state: 'recovery', target: undefined, isRunning: false })
    }
  }

  /**
   * Plays rounds until nothing changes any more.
   * @param online the nodes that may receive guests
   * @param emptiedNodes the nodes in maintenance mode, from which HA migrates the running guests
   */
  settle(online: readonly string[], emptiedNodes: readonly string[] = []): void {
    const selector = new NodeSelector(this.#model.affinities, online, (sid) => this.#listNodesForRules(sid))
    const workingNodes = new Set([...online, ...emptiedNodes])

    for (const service of this.#services.values()) {
      if (service.state === 'started' && emptiedNodes.includes(service.node)) service.maintenanceNode = service.node
    }

    for (let round = 0; round < maxRounds; round += 1) {
      const hasChanged = this.#playRound(selector, workingNodes)
      if (!hasChanged) return
    }
  }

  #playRound(selector: NodeSelector, workingNodes: ReadonlySet<string>): boolean {
    let hasRoundChanged = false

    // Only the first pass has new results from the nodes.
    for (let pass = 0; pass < maxRounds; pass += 1) {
      let hasPassChanged = false
      for (const service of this.#services.values()) {
        const { state, restartCount, failedNodes } = service
        if (state === 'recovery') this.#recover(service, selector)
        else if (workingNodes.has(service.node) && pass === 0) this.#applyResult(service, selector)
        else if (workingNodes.has(service.node) && state === 'started') this.#moveIfMisplaced(service, selector)

        hasPassChanged ||= service.state !== state
        const hasFailedStart = service.restartCount !== restartCount || service.failedNodes !== failedNodes
        hasRoundChanged ||= hasPassChanged || hasFailedStart
      }
      if (!hasPassChanged) break
    }
    return hasRoundChanged
  }

  #recover(service: PlayedService, selector: NodeSelector): void {
    const node = this.#chooseNode(service, selector.findBestNodes(service.sid))
    if (node === undefined) return

    const shouldRun = isStartedState(this.#managedBySid.get(service.sid)!.wanted)
    this.#update(service, { node, state: shouldRun ? 'started' : 'stopping' })
  }

  /** Applies the result of the stop, migration or start that the guest's node was asked for in the last round. */
  #applyResult(service: PlayedService, selector: NodeSelector): void {
    const { state, node, target } = service

    if (state === 'stopping') {
      this.#update(service, { state: 'stopped' })
    } else if (state === 'moving') {
      // A guest that does not run can be moved even to a node on which it cannot start.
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
   * HA repeats a start `maxRestart` times on each node, one round each, and gives up after `maxRelocate` further nodes.
   * If the rules leave no other node, it tries the same one again.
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
    // The manager remembers the node in maintenance mode only until the guest's next move.
    const maintenanceNode = service.maintenanceNode === service.node ? service.node : undefined
    this.#update(service, { state: 'moving', target, maintenanceNode, restartCount: 0 })
  }

  /**
   * Picks one of the nodes that the rules prefer, and notes the choice in the service. Where the scheduler is
   * unpredictable, it assumes the worst: a node on which the guest cannot run.
   */
  #chooseNode(service: PlayedService, bestNodes: readonly string[]): string | undefined {
    const { maintenanceNode, failedNodes } = service
    if (bestNodes.length === 0) return undefined

    let choices = bestNodes
    if (maintenanceNode !== undefined && bestNodes.includes(maintenanceNode)) choices = [maintenanceNode]
    else if (this.#scoring !== 'unpredictable') choices = [this.#findLeastLoaded(bestNodes)]

    const workingChoices = choices.filter((node) => !this.#isBlocked(service, node))
    const earlierChoices = failedNodes.length > 0 && this.#scoring === 'unpredictable' ? service.possibleNodes : []
    service.possibleNodes = [...new Set([...earlierChoices, ...workingChoices])]
    if (service.firstChoices.length === 0) service.firstChoices = choices

    if (workingChoices.length === choices.length) return this.#findLeastLoaded(choices)
    return choices.find((node) => !workingChoices.includes(node))
  }

  /** The nodes are sorted by name, and the first one wins a tie. */
  #findLeastLoaded(nodes: readonly string[]): string {
    const loadOf = (node: string): number => this.#loadByNode.get(node) ?? 0
    return nodes.reduce((best, node) => (loadOf(node) < loadOf(best) ? node : best))
  }

  /** Returns whether the guest certainly cannot start on a node or, while it runs, cannot migrate there. */
  #isBlocked({ sid, isRunning }: PlayedService, node: string): boolean {
    const guest = this.#guestBySid.get(sid)
    if (!guest || node === guest.node) return false

    const blockers = isRunning ? (guest.migrationBlockers ?? guest.startBlockers) : guest.startBlockers
    const blocker = findBlocker(blockers, node)
    return blocker !== undefined && blocker.code !== 'ha-start-unknown'
  }

  /** Changes a service, and moves its load with it. */
  #update(service: PlayedService, changes: Partial<PlayedService>): void {
    for (const node of listOccupiedNodes(service)) this.#loadByNode.set(node, (this.#loadByNode.get(node) ?? 0) - 1)
    Object.assign(service, changes)
    for (const node of listOccupiedNodes(service)) this.#loadByNode.set(node, (this.#loadByNode.get(node) ?? 0) + 1)
  }

  /** A guest that the scheduler may have put on any of several nodes does not decide where other guests go. */
  #listNodesForRules(sid: string): string[] {
    const service = this.#services.get(sid)
    if (!service) return []

    const isPlaceOpen = service.firstChoices.length > 1 || service.possibleNodes.length > 1
    if (!isPlaceOpen) return listOccupiedNodes(service)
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

function listOccupiedNodes({ state, node, target }: PlayedService): string[] {
  if (state === 'stopped') return []
  return target === undefined ? [node] : [node, target]
}
