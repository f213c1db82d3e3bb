/**
 * Simulates a node's HA watchdog. Once a daemon has opened it with `touch`, that daemon must keep touching it, or close
 * it. If a minute passes without a touch, the watchdog expires and the node is reset.
 */
import type { Clock } from '../base/clock.ts'

const TIMEOUT_SECONDS = 60

export interface Watchdog {
  touch(daemon: string): void
  close(daemon: string): void
  hasExpired(now: number): boolean
}

export function createWatchdog(clock: Clock): Watchdog {
  const touchedAt = new Map<string, number>()
  return {
    touch: (daemon) => void touchedAt.set(daemon, clock.now()),
    close: (daemon) => void touchedAt.delete(daemon),
    hasExpired: (now) => [...touchedAt.values()].some((at) => now - at >= TIMEOUT_SECONDS),
  }
}
