/**
 * Simulates the battery of an uninterruptible power supply (UPS) that feeds all nodes.
 *
 * While mains power is off, the battery drains in proportion to the number of nodes that are on, so each node that
 * shuts down extends the runtime. When the battery is empty, all nodes lose power. Unlike in a real battery, charging
 * and draining are linear.
 */

import { cutPower } from '../endpoints/nodes/node-power.ts'
import type { SimCluster } from '../model/model.ts'
import { isUpsEmpty, type SimUps } from '../model/ups.ts'

/** The fraction of the full load that the UPS itself and the network switch draw when all nodes are off. */
const IDLE_LOAD = 0.1

function findUps({ ups }: SimCluster): SimUps {
  if (!ups) throw new RangeError('This simulated cluster has no UPS.')
  return ups
}

function measureLoad({ nodes }: SimCluster): number {
  const poweredCount = nodes.filter((node) => node.power !== 'off').length
  return Math.max(IDLE_LOAD, poweredCount / nodes.length)
}

/** Updates the charge to the current time. If the battery is empty, cuts the power to every node that is still on. */
function updateCharge(sim: SimCluster): SimUps {
  const ups = findUps(sim)
  const now = sim.clock.now()
  // At the `real` pace, convert simulated seconds back to real ones.
  const slowdown = ups.pace === 'real' ? Math.max(1, sim.clock.speed) : 1
  const elapsedSeconds = (now - ups.updatedAt) / slowdown
  const changePerSecond = ups.mains === 'on' ? 1 / ups.rechargeSeconds : -measureLoad(sim) / ups.fullRuntimeSeconds

  ups.charge = Math.min(1, Math.max(0, ups.charge + elapsedSeconds * changePerSecond))
  ups.updatedAt = now

  if (isUpsEmpty(ups)) for (const node of sim.nodes) cutPower(sim, node)
  return ups
}

/**
 * Starts the UPS with mains power on and a full battery, and updates it every second. A cluster reset cancels all
 * timers, so it calls this again.
 */
export function runUps(sim: SimCluster): void {
  Object.assign(findUps(sim), { mains: 'on', replies: 'fresh', variables: {}, charge: 1, updatedAt: sim.clock.now() })

  const tick = (): void => {
    updateCharge(sim)
    sim.clock.after(1, tick)
  }
  tick()
}

export interface UpsChange {
  mains?: SimUps['mains'] | undefined
  replies?: SimUps['replies'] | undefined
  variables?: SimUps['variables']
  /** Sets the charge so that the battery lasts this long with the nodes that are currently on. */
  runtimeSeconds?: number | undefined
}

export function changeUps(sim: SimCluster, { mains, replies, variables, runtimeSeconds }: UpsChange): void {
  const ups = updateCharge(sim)
  ups.mains = mains ?? ups.mains
  ups.replies = replies ?? ups.replies
  ups.variables = variables ?? ups.variables
  if (runtimeSeconds !== undefined) ups.charge = (runtimeSeconds * measureLoad(sim)) / ups.fullRuntimeSeconds

  updateCharge(sim)
}

export interface UpsMeasures {
  mains: SimUps['mains']
  replies: SimUps['replies']
  chargePercent: number
  runtimeSeconds: number
}

export function measureUps(sim: SimCluster): UpsMeasures {
  const { mains, replies, charge, fullRuntimeSeconds } = updateCharge(sim)
  const runtimeSeconds = Math.round((charge * fullRuntimeSeconds) / measureLoad(sim))
  return { mains, replies, chargePercent: Math.round(charge * 100), runtimeSeconds }
}
