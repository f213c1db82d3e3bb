/**
 * Decides how a cluster shutdown spends the remaining battery time of the UPS.
 *
 * On battery, a guest that hasn't shut down after `forceAfter` is forced off, and the last minute is reserved for the
 * nodes. With the default `forceAfter` of two minutes, guests stop group by group, in reverse start order, as long as
 * more than five minutes are left (2 × 120 + 60 seconds). With less time or a low battery, they all stop together.
 */
import type { Power, UpsReading, UpsStatus } from '../power.ts'

const defaultForceAfterMs = 120_000
/**
 * About how long the nodes need to power off. A measured shutdown doesn't include this time if Quorum went down with
 * its node.
 */
export const nodeReserveSeconds = 60
/** How long a guest still gets to write its data when the battery is nearly empty. */
const minGraceSeconds = 20

/**
 * The shutdown timeout for a guest without `down=` in its `startup` option. Proxmox uses the same for a node shutdown.
 */
export const defaultDownSeconds = 180

export const findForceAfterSeconds = (power: Power, cluster: string): number =>
  Math.ceil((power.findUpsRule(cluster)?.forceAfterMs ?? defaultForceAfterMs) / 1000)

/**
 * Returns the status in a reading. For an unresponsive UPS, that is the presumed status on which the automatic shutdown
 * was based, if there is one.
 */
export function findUpsStatus(reading: UpsReading | undefined): UpsStatus | undefined {
  if (reading?.state === 'unknown') return reading.presumed
  return reading?.state === 'read' ? reading : undefined
}

export const isPowerEnding = (reading: UpsReading | undefined): boolean => findUpsStatus(reading)?.source === 'battery'

/**
 * Returns whether there is enough battery left to stop the guests in order: enough to wait out one group that has to be
 * forced, then all remaining guests together, and then the nodes.
 */
export function hasTimeForOrder({ isBatteryLow, runtimeSeconds }: UpsStatus, forceAfterSeconds: number): boolean {
  if (isBatteryLow) return false
  return runtimeSeconds === undefined || runtimeSeconds > 2 * forceAfterSeconds + nodeReserveSeconds
}

/** Returns whether the battery only has enough runtime left for the nodes to power off. */
export const isLastMinute = (battery: UpsStatus | undefined): boolean =>
  battery?.runtimeSeconds !== undefined && battery.runtimeSeconds <= nodeReserveSeconds

/** Returns how long a guest may take to shut down before it is forced off. */
export function findGraceSeconds(battery: UpsStatus, forceAfterSeconds: number): number {
  return isLastMinute(battery) ? Math.min(forceAfterSeconds, minGraceSeconds) : forceAfterSeconds
}
