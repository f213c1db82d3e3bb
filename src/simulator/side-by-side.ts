import { randomInt, randomUUID } from 'node:crypto'
import type { NodeCertificate } from './model/model.ts'
import type { SimOptions } from './sim.ts'
import { makeAuthority } from './system/pki.ts'

let authorities: Promise<NodeCertificate[]> | undefined

/**
 * Options for one of many clusters of three nodes in a process. They share their certificates, which take longer to make than
 * all the rest. Their ports are below those that the system hands out, so that none is given away while its node is off.
 */
export async function createSharedSimOptions(): Promise<SimOptions> {
  authorities ??= Promise.all([1, 2, 3].map(() => makeAuthority(randomUUID(), Date.now())))
  return { authorities: await authorities, port: randomInt(20_000, 30_000) }
}
