/**
 * The stages of a simulated boot. A node votes first; systemd then starts its API, its HA service (LRM) and the task
 * `startall`, each after the one before. Real nodes had their API 17 to 52 seconds after their vote.
 */

/** The seconds before each stage, from the stage before it. A boot stays at a gap of `Infinity` until that is changed. */
export interface BootGaps {
  /** From power on. */
  vote: number
  api: number
  ha: number
  startall: number
}

export const DEFAULT_BOOT_GAPS: BootGaps = { vote: 12, api: 17, ha: 8, startall: 6 }
