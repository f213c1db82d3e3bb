/** Helps run many simulated clusters side by side in one process, such as one per student in a class. */
import { randomInt, randomUUID } from 'node:crypto'
import type { NodeCertificate } from './model/model.ts'
import type { SimOptions } from './sim.ts'
import { makeAuthority } from './system/pki.ts'

let authorities: Promise<NodeCertificate[]> | undefined

/**
 * Returns the options for one of these three-node clusters. They all share their certificates, which take longer to
 * generate than everything else. Their ports are below the system's ephemeral range, so the system won't assign one to
 * something else while its node is off.
 */
export async function createSharedSimOptions(): Promise<SimOptions> {
  authorities ??= Promise.all([1, 2, 3].map(() => makeAuthority(randomUUID(), Date.now())))
  return { authorities: await authorities, port: randomInt(20_000, 30_000) }
}
