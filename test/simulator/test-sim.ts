/** Starts simulated clusters for tests, without the work on certificates and TLS that a test does not look at. */
import { randomUUID } from 'node:crypto'
import type { NodeCertificate } from '../../src/simulator/model/model.ts'
import { type RunningSim, type SimOptions, startSim } from '../../src/simulator/sim.ts'
import { makeAuthority } from '../../src/simulator/system/pki.ts'
import { connectAllByPipes } from './piped-nodes.ts'

type Transport = 'pipes' | 'tls'

export interface TestSimOptions extends SimOptions {
  /** How the clients of this process reach the nodes. No certificate is verified on a pipe. @default see `chooseTransport` */
  transport?: Transport
}

let sharedAuthorities: Promise<NodeCertificate[]> | undefined

/** A test that needs two clusters which do not trust each other calls `startSim`. */
export async function startTestSim({ transport, ...options }: TestSimOptions): Promise<RunningSim> {
  const sim = await startWithSharedCertificates({ seed: 1, ...options })
  if ((transport ?? chooseTransport(sim, options)) === 'pipes') connectAllByPipes(sim)
  return sim
}

/** Making certificates takes longer than the rest of a start. */
async function startWithSharedCertificates(options: SimOptions): Promise<RunningSim> {
  // A certificate names the address of its node.
  const hasOwnNodes = options.ips !== undefined || typeof options.scenario === 'object'
  if (hasOwnNodes) return startSim(options)

  sharedAuthorities ??= Promise.all([1, 2, 3].map(() => makeAuthority(randomUUID(), Date.now())))
  return startSim({ authorities: await sharedAuthorities, ...options })
}

/** A join replaces certificates, and a node at an address of its own is trusted by the certificate that its cluster reports. */
function chooseTransport({ cluster }: RunningSim, { ips }: SimOptions): Transport {
  const isProofOrBench = process.env.VITEST === undefined
  const hasHostsToJoin = new Set(cluster.nodes.map(({ config }) => config.authority.fingerprint)).size > 1
  return isProofOrBench || hasHostsToJoin || ips !== undefined ? 'tls' : 'pipes'
}
