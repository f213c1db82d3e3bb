/**
 * Tracks each node's state for the simulated HA master: `online`, `maintenance`, `unknown`, `fence` or `gone`.
 *
 * There is no "offline" state, because a node that doesn't respond may still be running its guests. Such a node is
 * `unknown`. If it has HA guests, it changes to `fence` after 60 s, and stays there until the master acquires that
 * node's own lock, which proves that its watchdog has reset it. The node then returns to `unknown`, and its guests can
 * start elsewhere.
 */
import type { HaEnvironment } from './environment.ts'

/** How long a node may be offline before its services are fenced. */
const FENCE_DELAY_SECONDS = 60
/** How long a node that has been removed from the cluster remains in the status as `gone`. */
const REMOVE_AFTER_SECONDS = 3600

export interface NodeStatus {
  state(node: string): string | undefined
  isOnline(node: string): boolean
  /** Returns the names of the online nodes, sorted. */
  online(): string[]
  /** Returns whether the node has been offline for at least the fence delay. */
  isLost(node: string): boolean
  /**
   * Updates all states. `members` says whether each node is online, and `modes` has the mode that its HA agent last
   * reported.
   */
  update(members: Map<string, boolean>, modes: Map<string, string>): void
  /** Starts or continues fencing a node. Returns whether its lock could be acquired, which proves that it is dead. */
  fence(node: string): boolean
}

/**
 * Creates the tracker for one master. The times at which nodes were last online are kept only in memory, so a new
 * master waits for the full fence delay again.
 */
export function createNodeStatus(env: HaEnvironment): NodeStatus {
  const lastOnline = new Map<string, number>()
  const states = () => env.config().manager.node_status
  const state = (node: string) => states()[node]

  function setState(node: string, to: string) {
    const from = state(node) ?? 'unknown'
    if (from !== to) env.log('info', `node '${node}': state changed from '${from}' => '${to}'`)
    states()[node] = to
  }

  function updateOnline(node: string, mode: string | undefined) {
    lastOnline.set(node, env.now())
    const current = state(node)
    // Once fencing has begun, it continues even if the node comes back. Only `fence` ends that state.
    if (current === 'fence') return

    if (current === undefined || current === 'unknown' || current === 'gone') setState(node, 'online')
    if (state(node) === 'online' && mode === 'maintenance') setState(node, 'maintenance')
    else if (state(node) === 'maintenance' && mode !== 'maintenance') setState(node, 'online')
  }

  function updateOffline(node: string, mode: string | undefined) {
    const current = state(node)
    // A node that goes offline during maintenance stays in `maintenance`.
    if (current === 'online' || (current === 'maintenance' && mode !== 'maintenance')) setState(node, 'unknown')
  }

  function updateFormerMember(node: string, mode: string | undefined) {
    updateOffline(node, mode)
    if (state(node) === 'unknown') setState(node, 'gone')

    const since = lastOnline.get(node)
    if (since === undefined) lastOnline.set(node, env.now())
    else if (state(node) === 'gone' && env.now() - since > REMOVE_AFTER_SECONDS) delete states()[node]
  }

  return {
    state,
    isOnline: (node) => state(node) === 'online',
    online: () =>
      Object.keys(states())
        .filter((node) => state(node) === 'online')
        .sort(),
    isLost(node) {
      if (state(node) === 'online') return false

      const since = lastOnline.get(node)
      if (since !== undefined) return env.now() - since >= FENCE_DELAY_SECONDS
      // This master has never seen the node online, so start counting now.
      lastOnline.set(node, env.now())
      return false
    },
    update(members, modes) {
      for (const [node, isOnline] of members) {
        if (isOnline) updateOnline(node, modes.get(node))
        else if (state(node) !== undefined) updateOffline(node, modes.get(node))
        else states()[node] = 'unknown'
      }

      const formerMembers = Object.keys(states()).filter((node) => !members.has(node))
      for (const node of formerMembers) updateFormerMember(node, modes.get(node))
    },
    fence(node) {
      if (state(node) !== 'fence') {
        setState(node, 'fence')
        env.notify('fence', node)
      }

      if (!env.takeAgentLock(node)) return false
      env.log('info', `fencing: acknowledged - got agent lock for node '${node}'`)
      setState(node, 'unknown')
      env.notify('fenced', node)
      return true
    },
  }
}
