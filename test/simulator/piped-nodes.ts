/**
 * Lets a client reach a simulated cluster of the same process through pipes, as the lab of a student does.
 *
 * A TLS handshake costs as much processor time as a dozen requests, and a client makes one for each write and for each read that runs
 * beside another. Client, HTTP and simulator stay the same. The tests in test/proxmox/ and each `TestInstallation` use TLS.
 */
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'

/** Changes `nodes`, which clients share. A node that is off or has another certificate by now gets a real connection. */
export function connectByPipes(nodes: KnownNodes, sim: RunningSim, fingerprints = sim.fingerprints): KnownNodes {
  nodes.connectInProcess = (endpoint) => {
    const index = sim.endpoints.indexOf(endpoint)
    return sim.fingerprints[index] === fingerprints[index] ? sim.connect(endpoint) : undefined
  }
  return nodes
}

/** For the option `nodes` of one client. */
export const createPipedNodes = (sim: RunningSim): KnownNodes => connectByPipes(new KnownNodes(), sim)
