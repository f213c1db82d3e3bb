/**
 * The simulator's model of an uninterruptible power supply (UPS) that feeds all nodes. The code in `../ups/` drains and
 * charges its battery, and serves its status like a Network UPS Tools (NUT) server.
 */

export interface UpsSettings {
  /** How long a full battery can power all nodes. */
  fullRuntimeSeconds: number
  /** The remaining runtime at or below which the UPS reports a low battery. */
  lowRuntimeSeconds: number
  /** How long it takes to charge from empty to full. */
  rechargeSeconds: number
  /** With `real`, the battery ignores a sped-up clock, because the program that polls it runs in real time. */
  pace: 'simulated' | 'real'
}

/** The settings and current state of the UPS. */
export interface SimUps extends UpsSettings {
  mains: 'on' | 'off'
  /**
   * `stale` means that NUT's driver has lost the device, and `silent` that the server accepts connections but never
   * responds.
   */
  replies: 'fresh' | 'stale' | 'silent'
  /** Overrides or extends the computed NUT variables, to imitate a particular device's values such as `OL DISCHRG`. */
  variables?: Record<string, string> | undefined
  /** The charge from 0 to 1, as of the simulated time `updatedAt`. */
  charge: number
  updatedAt: number
}

/** Returns whether mains power is off and the battery is empty, in which case no node has power. */
export const isUpsEmpty = (ups: SimUps | undefined): boolean => ups?.mains === 'off' && ups.charge === 0
