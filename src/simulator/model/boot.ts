/**
 * The stages of a simulated node's boot. The node first rejoins the cluster and casts its vote for quorum. systemd then
 * starts the API, the HA agent, and the `startall` task that starts guests, one after the other. On real nodes, the API
 * came up 17 to 52 seconds after the vote.
 */

/** The seconds between each stage and the previous one. `Infinity` holds the boot there until the value is changed. */
export interface BootGaps {
  /** Measured from power-on. */
  vote: number
  api: number
  ha: number
  startall: number
}

export const DEFAULT_BOOT_GAPS: BootGaps = { vote: 12, api: 17, ha: 8, startall: 6 }
