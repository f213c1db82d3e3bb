/** Records harm in `SimCluster.harms`, and announces it to the rest of the process. */
import { channel } from 'node:diagnostics_channel'
import type { Cause, Harm } from '../model/harm.ts'
import type { SimCluster } from '../model/model.ts'

/** The tests subscribe to this channel, so that they see every simulator, no matter which code has started it. */
const harmChannel = channel('simulator:harm')

/** Records the harm, unless it has no `cause`. It is then the result of an injected fault. */
export function recordHarm(sim: SimCluster, cause: Cause | undefined, details: Omit<Harm, 'cause'>): void {
  if (!cause) return

  const harm: Harm = { ...details, cause }
  sim.harms.push(harm)
  harmChannel.publish(harm)
}
