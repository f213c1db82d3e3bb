/**
 * Lets clients reach a simulated cluster of the same process through pipes, as the lab of a student does.
 *
 * A TLS handshake costs as much processor time as a dozen requests, and a client makes one for each write and for each read that runs
 * beside another. Client, HTTP and simulator stay the same. A node that dies closes its pipes, and a node that is off or has another
 * certificate by now gets a real connection, which fails as it would without pipes.
 */
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'

type Connector = KnownNodes['connectInProcess']

const connectorsByEndpoint = new Map<string, Connector>()

function createConnector(sim: RunningSim, fingerprints: readonly string[]): Connector {
  return (endpoint) => {
    const index = sim.endpoints.indexOf(endpoint)
    return sim.fingerprints[index] === fingerprints[index] ? sim.connect(endpoint) : undefined
  }
}

/** For the clients that share `nodes`. */
export function connectByPipes(nodes: KnownNodes, sim: RunningSim, fingerprints = sim.fingerprints): KnownNodes {
  nodes.connectInProcess = createConnector(sim, fingerprints)
  return nodes
}

/** For the option `nodes` of one client. */
export const createPipedNodes = (sim: RunningSim): KnownNodes => connectByPipes(new KnownNodes(), sim)

/** For every client of this process, also those that a bot or a worker creates, until `sim` is closed. */
export function connectAllByPipes(sim: RunningSim): void {
  const connector = createConnector(sim, sim.fingerprints)
  for (const endpoint of sim.endpoints) connectorsByEndpoint.set(endpoint, connector)
  KnownNodes.prototype.connectInProcess = (endpoint) => connectorsByEndpoint.get(endpoint)?.(endpoint)

  const { close } = sim
  sim.close = () => {
    for (const endpoint of sim.endpoints) connectorsByEndpoint.delete(endpoint)
    return close()
  }
}
