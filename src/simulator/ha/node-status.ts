/**
 * The states of the nodes in the status of the HA manager: `online`, `maintenance`, `unknown`, `fence`, `gone`.
 *
 * High availability (HA) has no state "offline", because a silent node may still run its guests. Such a node is
 * `unknown`. If it has guests under HA, it goes to `fence` after 60 s, and stays there until the manager gets the
 * node's own lock. That proves that its watchdog has reset it. The node is then `unknown` again, and its guests can
 * start elsewhere.
 */
import type { HaEnvironment } from './environment.ts'

/** How long a node may be offline before its services are fenced. */
const FENCE_DELAY_SECONDS = 60
/** How long a node that left the cluster stays in the status. */
const REMOVE_AFTER_SECONDS = 3600

export interface NodeStatus {
  state(node: string): string | undefined
  isOnline(node: string): boolean
  /** Online nodes, sorted. */
  online(): string[]
  /** Offline for longer than the fence delay. */
  isLost(node: string): boolean
  /** `members` says whether each node is online, and `modes` has the last mode of its local resource manager. */
  update(members: Map<string, boolean>, modes: Map<string, string>): void
  /** Returns whether the node's agent lock could be taken, so that the node is certainly dead. */
  fence(node: string): boolean
}

/** Only the present master knows `lastOnline`, so a new one waits for the whole fence delay. */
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
    if (current === 'fence') return

    if (current === undefined || current === 'unknown' || current === 'gone') setState(node, 'online')
    if (state(node) === 'online' && mode === 'maintenance') setState(node, 'maintenance')
    else if (state(node) === 'maintenance' && mode !== 'maintenance') setState(node, 'online')
  }

  function updateOffline(node: string, mode: string | undefined) {
    const current = state(node)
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
