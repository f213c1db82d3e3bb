/**
 * Decides how a cluster shutdown uses the remaining runtime of the UPS.
 *
 * On battery, a guest that has not shut down after `forceAfter` is stopped by force, and the last minute is reserved
 * for the nodes. With the default of two minutes, guests stop group by group while more than five minutes are left (2 ×
 * 120 + 60 s). With less, or with a low battery, they all stop at once.
 */
import type { Power, UpsReading, UpsStatus } from '../power.ts'

const defaultForceAfterMs = 120_000
/** The nodes need about this long to switch off. A measured shutdown lacks that time if Quorum went down with its node. */
export const nodeReserveSeconds = 60
/** However little is left, a guest gets this long to write its data. */
const minGraceSeconds = 20

/** As in the shutdown of a node, for a guest without `down=`. */
export const defaultDownSeconds = 180

export const findForceAfterSeconds = (power: Power, cluster: string): number =>
  Math.ceil((power.findUpsRule(cluster)?.forceAfterMs ?? defaultForceAfterMs) / 1000)

/** For a silent UPS, that is the status on which the rule has decided its shutdown. */
export function findUpsStatus(reading: UpsReading | undefined): UpsStatus | undefined {
  if (reading?.state === 'unknown') return reading.presumed
  return reading?.state === 'read' ? reading : undefined
}

export const isPowerEnding = (reading: UpsReading | undefined): boolean => findUpsStatus(reading)?.source === 'battery'

/** The order is kept while the battery would outlast a group that has to be forced, and then all other guests together. */
export function hasTimeForOrder({ isBatteryLow, runtimeSeconds }: UpsStatus, forceAfterSeconds: number): boolean {
  if (isBatteryLow) return false
  return runtimeSeconds === undefined || runtimeSeconds > 2 * forceAfterSeconds + nodeReserveSeconds
}

/** Whether only the runtime is left that the nodes need to power off. */
export const isLastMinute = (battery: UpsStatus | undefined): boolean =>
  battery?.runtimeSeconds !== undefined && battery.runtimeSeconds <= nodeReserveSeconds

/** How long a guest may take to shut down. */
export function findGraceSeconds(battery: UpsStatus, forceAfterSeconds: number): number {
  return isLastMinute(battery) ? Math.min(forceAfterSeconds, minGraceSeconds) : forceAfterSeconds
}
