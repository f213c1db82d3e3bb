import { randomUUID } from 'node:crypto'
import type { NodeCertificate } from '../../src/simulator/model/model.ts'
import { type RunningSim, type SimOptions, startSim } from '../../src/simulator/sim.ts'
import { makeAuthority } from '../../src/simulator/system/pki.ts'

let sharedAuthorities: Promise<NodeCertificate[]> | undefined

/**
 * Starts a simulated cluster with the same certificates as the others in this process, since making them takes longer than the
 * rest of the start. A test that needs two clusters which do not trust each other calls `startSim`.
 */
export async function startTestSim(options: SimOptions): Promise<RunningSim> {
  // A certificate names the address of its node.
  const hasOwnNodes = options.ips !== undefined || typeof options.scenario === 'object'
  if (hasOwnNodes) return startSim(options)

  sharedAuthorities ??= Promise.all([1, 2, 3].map(() => makeAuthority(randomUUID(), Date.now())))
  return startSim({ authorities: await sharedAuthorities, ...options })
}
