/**
 * The HA daemons (pve-ha-crm, pve-ha-lrm) of all simulated nodes. They start with their node and end with its power.
 *
 * High availability (HA) has two daemons on each node. The cluster resource manager (CRM) decides where guests run, and
 * only one CRM is master at a time. The local resource manager (LRM) starts and stops the guests of its node. Their
 * logic is in ../ha/; this file calls it in rounds on the simulated clock.
 *
 * The node's watchdog is checked before each round. An active LRM that loses quorum stops updating it, so the node
 * resets itself about a minute later. This is how Proxmox fences a node.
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

/** Seconds between rounds. */
const INTERVALS = { crm: 10, crmWithoutQuorum: 5, lrm: 10, lrmIdle: 5 }

const DAEMON_BY_UNIT = new Map<string, 'crm' | 'lrm'>([
  ['pve-ha-crm', 'crm'],
  ['pve-ha-lrm', 'lrm'],
])

interface Daemon {
  start(): void
  /** Resolves when it has ended. */
  stop(how: ExitReason): Promise<void>
}

interface Daemons {
  crm: Daemon
  lrm: Daemon
  /** Ends both at once, as a power loss does. */
  kill(): void
}

export function runHa(sim: SimCluster): HaStack {
  const daemons = new Map<SimNode, Daemons>()
  const locks = clusterLocks()

  function update(node: SimNode) {
    if (!isRunning(node)) {
      daemons.get(node)?.kill()
      daemons.delete(node)
    } else if (!daemons.has(node)) {
      daemons.set(node, startDaemons(sim, node, locks))
    }
  }

  sim.listeners.add((event: SimEvent) => {
    if (event.kind === 'membership' && event.node.member) locks.joined(event.node, sim.clock.now())
    if (event.kind === 'power') update(event.node)
    if (event.kind === 'lrm-start') daemons.get(event.node)?.lrm.start()
  })
  for (const node of sim.nodes) update(node)

  return {
    async leave(node, how) {
      await daemons.get(node)?.lrm.stop(how)
      await daemons.get(node)?.crm.stop(how)
    },
    async control(node, unit, verb) {
      const daemonName = DAEMON_BY_UNIT.get(unit)
      const daemon = daemonName && daemons.get(node)?.[daemonName]
      if (verb !== 'start') await daemon?.stop('restart')
      if (verb !== 'stop') daemon?.start()
    },
  }
}

/** The locks of each cluster, and when each node has joined its cluster. */
function clusterLocks(): ClusterLocks & { joined(node: SimNode, now: number): void } {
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
  const power = { isOn: true }
  const watchdog = createWatchdog(sim.clock)
  const nodeEnvironment = createNodeEnvironment({ sim, node, locks, watchdog, power })
  const environmentOf = (program: string): HaEnvironment => ({
    ...nodeEnvironment,
    log: (_level, text) => writeLog({ sim, node }, [{ program, text }]),
  })

  /** `round` returns the seconds until its next call; undefined ends the calls. */
  function repeat(firstSeconds: number, round: () => number | undefined) {
    const schedule = (seconds: number) => {
      const timer = sim.clock.after(seconds, () => {
        if (!power.isOn) return
        // This uses the scheduled time, because with a fast clock on a slow machine a round can run a minute late.
        if (watchdog.hasExpired(timer.at)) return resetNode(sim, node)
        const next = round()
        if (next !== undefined) schedule(next)
      })
    }
    schedule(firstSeconds)
  }

  // The nodes start at different times, so that their rounds are not all in the same second.
  const offset = sim.nodes.indexOf(node) * 3
  const crm = crmDaemon(environmentOf('pve-ha-crm'), (round) => repeat(1 + (offset % INTERVALS.crm), round))
  const lrm = lrmDaemon(environmentOf('pve-ha-lrm'), (round) => repeat(2 + (offset % INTERVALS.lrmIdle), round))
  crm.start()
  // In a boot, systemd starts the LRM after pveproxy. The CRM does not wait for that.
  if (!node.bootAwaits) lrm.start()
  return {
    crm,
    lrm,
    kill() {
      power.isOn = false
    },
  }
}

type Repeat = (round: () => number | undefined) => void

function crmDaemon(env: HaEnvironment, repeat: Repeat): Daemon {
  let running: Crm | undefined
  return {
    start() {
      if (running) return
      const crm = createCrm(env)
      running = crm
      repeat(() => {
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

function lrmDaemon(env: HaEnvironment, repeat: Repeat): Daemon {
  let running: Lrm | undefined
  const waiting: (() => void)[] = []
  return {
    start() {
      if (running) return
      const lrm = createLrm(env)
      running = lrm
      repeat(() => {
        if (lrm.round()) return lrm.state === 'active' ? INTERVALS.lrm : INTERVALS.lrmIdle
        running = undefined
        for (const resolve of waiting.splice(0)) resolve()
        return undefined
      })
    },
    async stop(how) {
      if (!running) return
      running.leave(how)
      await new Promise<void>((resolve) => waiting.push(resolve))
    },
  }
}
