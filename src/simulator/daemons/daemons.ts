/**
 * Runs the two high availability (HA) daemons on every node of the simulated Proxmox cluster. They start when their
 * node boots and stop when it loses power.
 *
 * - The cluster resource manager (CRM, `pve-ha-crm`) decides where guests run. Only one CRM is master at a time.
 * - The local resource manager (LRM, `pve-ha-lrm`) starts and stops the guests of its own node.
 *
 * Their logic is in `../ha/`. This file only schedules their rounds (iterations of the main loop) on the simulated
 * clock, and checks the node's watchdog before each round. An active LRM that loses quorum stops updating the watchdog,
 * so the node resets itself about a minute later. This is how Proxmox fences a node.
 */

import { resetNode } from '../endpoints/nodes/node-power.ts'
import { type Crm, createCrm } from '../ha/crm.ts'
import type { HaEnvironment } from '../ha/environment.ts'
import { createLocks } from '../ha/locks.ts'
import { createLrm, type ExitReason, type Lrm } from '../ha/lrm.ts'
import { createWatchdog } from '../ha/watchdog.ts'
import { writeLog } from '../logs/journal.ts'
import { type HaStack, isRunning, type SimCluster, type SimEvent, type SimNode } from '../model/model.ts'
import { type ClusterLocks, createNodeEnvironment } from './node-environment.ts'

/** Seconds between two rounds, by daemon and state. */
const INTERVALS = { crm: 10, crmWithoutQuorum: 5, lrm: 10, lrmIdle: 5 }

const DAEMON_BY_UNIT = new Map<string, 'crm' | 'lrm'>([
  ['pve-ha-crm', 'crm'],
  ['pve-ha-lrm', 'lrm'],
])

interface Daemon {
  start(): void
  /** Asks the daemon to stop, and resolves once it has exited. */
  stop(reason: ExitReason): Promise<void>
}

interface Daemons {
  crm: Daemon
  lrm: Daemon
  /** Stops both daemons immediately and without cleanup, as a power loss does. */
  kill(): void
}

/**
 * Starts the daemons on every running node, and keeps starting and killing them as nodes power on and off. Returns the
 * controls that the simulator uses for a clean node shutdown and for `systemctl` commands.
 */
export function runHa(sim: SimCluster): HaStack {
  const daemons = new Map<SimNode, Daemons>()
  const locks = createClusterLocks()

  function syncWithPowerState(node: SimNode) {
    if (!isRunning(node)) {
      daemons.get(node)?.kill()
      daemons.delete(node)
    } else if (!daemons.has(node)) {
      daemons.set(node, startDaemons(sim, node, locks))
    }
  }

  sim.listeners.add((event: SimEvent) => {
    if (event.kind === 'membership' && event.node.member) locks.joined(event.node, sim.clock.now())
    if (event.kind === 'power') syncWithPowerState(event.node)
    if (event.kind === 'lrm-start') daemons.get(event.node)?.lrm.start()
  })
  for (const node of sim.nodes) syncWithPowerState(node)

  return {
    async leave(node, reason) {
      await daemons.get(node)?.lrm.stop(reason)
      await daemons.get(node)?.crm.stop(reason)
    },
    async control(node, unit, verb) {
      const daemonName = DAEMON_BY_UNIT.get(unit)
      const daemon = daemonName && daemons.get(node)?.[daemonName]
      // `restart` runs both steps. Units other than the two HA daemons are ignored.
      if (verb !== 'start') await daemon?.stop('restart')
      if (verb !== 'stop') daemon?.start()
    },
  }
}

/**
 * Creates the registry of HA locks. Nodes that share a configuration object are in the same cluster and share one set
 * of locks. Call `joined` to record when a node joins its cluster.
 */
function createClusterLocks(): ClusterLocks & { joined(node: SimNode, now: number): void } {
  const locks = new WeakMap<object, ReturnType<typeof createLocks>>()
  const joinedAt = new WeakMap<SimNode, number>()
  return {
    of({ config }) {
      const locksOfCluster = locks.get(config) ?? createLocks()
      locks.set(config, locksOfCluster)
      return locksOfCluster
    },
    watchedSince: (node) => joinedAt.get(node),
    joined: (node, now) => void joinedAt.set(node, now),
  }
}

function startDaemons(sim: SimCluster, node: SimNode, locks: ClusterLocks): Daemons {
  // `power` is shared with the environment, so that `kill` also disables whatever still holds on to it.
  const power = { isOn: true }
  const watchdog = createWatchdog(sim.clock)
  const nodeEnvironment = createNodeEnvironment({ sim, node, locks, watchdog, power })
  const createEnvironment = (program: string): HaEnvironment => ({
    ...nodeEnvironment,
    log: (_level, text) => writeLog({ sim, node }, [{ program, text }]),
  })

  /**
   * Calls `round` after `firstSeconds` and then repeatedly. `round` returns the seconds until its next call, or
   * `undefined` to stop. The loop also ends on a power loss or a watchdog reset.
   */
  function repeat(firstSeconds: number, round: () => number | undefined) {
    const schedule = (time: number) => {
      sim.clock.at(time, () => {
        if (!power.isOn) return
        // Check the watchdog against the scheduled time instead of the current time. With a sped-up clock on a slow
        // machine, a round can run a simulated minute late.
        if (watchdog.hasExpired(time)) return resetNode(sim, node)

        // Count from the start of the round, because the process may also stall after it has updated the watchdog.
        const startedAt = sim.clock.now()
        const next = round()
        if (next !== undefined) schedule(startedAt + next)
      })
    }
    schedule(sim.clock.now() + firstSeconds)
  }

  // Stagger the nodes so that their rounds don't all run in the same second.
  const offset = sim.nodes.indexOf(node) * 3
  const crm = createCrmDaemon(createEnvironment('pve-ha-crm'), (round) => repeat(1 + (offset % INTERVALS.crm), round))
  const lrm = createLrmDaemon(createEnvironment('pve-ha-lrm'), (round) =>
    repeat(2 + (offset % INTERVALS.lrmIdle), round),
  )
  crm.start()
  // During a boot, systemd starts the LRM only after `pveproxy`, so a booting node starts it on the `lrm-start` event
  // instead. The CRM doesn't wait.
  if (!node.bootAwaits) lrm.start()
  return {
    crm,
    lrm,
    kill() {
      power.isOn = false
    },
  }
}

/** Runs `round` in a loop. Each round returns the seconds until the next one, or `undefined` to end the loop. */
type Repeat = (round: () => number | undefined) => void

function createCrmDaemon(env: HaEnvironment, repeat: Repeat): Daemon {
  let running: Crm | undefined
  return {
    start() {
      if (running) return
      const crm = createCrm(env)
      running = crm
      repeat(() => {
        // End this loop if the daemon has been stopped or restarted since the last round.
        if (running !== crm) return undefined
        crm.round()
        return env.quorate() ? INTERVALS.crm : INTERVALS.crmWithoutQuorum
      })
    },
    async stop() {
      running?.stop()
      running = undefined
    },
  }
}

/** Creates the LRM daemon. Unlike the CRM, it keeps running rounds after `stop` until it is ready to exit. */
function createLrmDaemon(env: HaEnvironment, repeat: Repeat): Daemon {
  let running: Lrm | undefined
  const stopWaiters: (() => void)[] = []
  return {
    start() {
      if (running) return
      const lrm = createLrm(env)
      running = lrm
      repeat(() => {
        // `lrm.round()` returns `false` once the daemon has exited.
        if (lrm.round()) return lrm.state === 'active' ? INTERVALS.lrm : INTERVALS.lrmIdle
        running = undefined
        for (const resolve of stopWaiters.splice(0)) resolve()
        return undefined
      })
    },
    async stop(reason) {
      if (!running) return
      running.leave(reason)
      await new Promise<void>((resolve) => stopWaiters.push(resolve))
    },
  }
}
