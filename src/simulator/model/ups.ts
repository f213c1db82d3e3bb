export interface UpsSettings {
  /** How long a full battery feeds all nodes. */
  fullRuntimeSeconds: number
  /** With this runtime or less, the UPS reports a low battery. */
  lowRuntimeSeconds: number
  /** From empty to full. */
  rechargeSeconds: number
  /** With `real`, the battery ignores a fast clock, because the program that polls it runs in real time. */
  pace: 'simulated' | 'real'
}

/** The UPS that feeds all nodes. */
export interface SimUps extends UpsSettings {
  mains: 'on' | 'off'
  /** `stale`: NUT's driver has lost the device. `silent`: the server takes connections and says nothing. */
  replies: 'fresh' | 'stale' | 'silent'
  /** They replace or add to the variables that the model computes, to play a device's own words such as `OL DISCHRG`. */
  variables?: Record<string, string> | undefined
  /** From 0 to 1, at the simulated time `updatedAt`. */
  charge: number
  updatedAt: number
}

/** While the UPS is empty, no node has power. */
export const isUpsEmpty = (ups: SimUps | undefined): boolean => ups?.mains === 'off' && ups.charge === 0
