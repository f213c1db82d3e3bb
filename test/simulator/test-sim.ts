/**
 * Starts simulated clusters for tests. To save time, the clusters share certificates and clients connect through
 * in-process pipes instead of TLS, where that makes no difference to the test.
 */
import { randomUUID } from 'node:crypto'
import type { NodeCertificate } from '../../src/simulator/model/model.ts'
import { type RunningSim, type SimOptions, startSim } from '../../src/simulator/sim.ts'
import { makeAuthority } from '../../src/simulator/system/pki.ts'
import { warnOfIgnoredParam } from './ignored-params.ts'
import { connectAllByPipes } from './piped-nodes.ts'

type Transport = 'pipes' | 'tls'

export interface TestSimOptions extends SimOptions {
  /**
   * How clients in this process reach the nodes. Pipes verify no certificates. Defaults to `chooseTransport`'s choice.
   */
  transport?: Transport
}

let sharedAuthorities: Promise<NodeCertificate[]> | undefined

/** Starts a simulator. For two clusters that must not trust each other, call `startSim` instead. */
export async function startTestSim({ transport, ...options }: TestSimOptions): Promise<RunningSim> {
  const sim = await startWithSharedCertificates({ seed: 1, ...options })
  sim.cluster.onIgnoredParam = warnOfIgnoredParam
  if ((transport ?? chooseTransport(sim, options)) === 'pipes') connectAllByPipes(sim)
  return sim
}

/**
 * Starts a simulator with cached certificate authorities, because creating them takes longer than the rest of startup.
 */
async function startWithSharedCertificates(options: SimOptions): Promise<RunningSim> {
  // Nodes with custom addresses can't share, because a certificate contains its node's address.
  const hasOwnNodes = options.ips !== undefined || typeof options.scenario === 'object'
  if (hasOwnNodes) return startSim(options)

  sharedAuthorities ??= Promise.all([1, 2, 3].map(() => makeAuthority(randomUUID(), Date.now())))
  return startSim({ authorities: await sharedAuthorities, ...options })
}

/**
 * Chooses pipes, except in proofs and benchmarks and where certificates matter: joining a cluster replaces them, and a
 * node with a custom address is trusted through the certificate that its cluster reports.
 */
function chooseTransport({ cluster }: RunningSim, { ips }: SimOptions): Transport {
  const isProofOrBench = process.env.VITEST === undefined
  const hasHostsToJoin = new Set(cluster.nodes.map(({ config }) => config.authority.fingerprint)).size > 1
  return isProofOrBench || hasHostsToJoin || ips !== undefined ? 'tls' : 'pipes'
}
