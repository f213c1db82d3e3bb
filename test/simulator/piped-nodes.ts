/**
 * Connects Proxmox clients to a simulated cluster in the same process through pipes instead of TLS, as the student lab
 * does. This saves CPU time: a TLS handshake costs as much as a dozen requests, and a client makes one for each write
 * and each concurrent read.
 *
 * The client, HTTP and the simulator are unchanged, and so are failures. A node that dies closes its pipes. A node that
 * is off, or whose certificate has changed, gets a real connection, which fails as it would without pipes.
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

/** Makes all clients that share `nodes` use pipes, and returns `nodes`. */
export function connectByPipes(nodes: KnownNodes, sim: RunningSim, fingerprints = sim.fingerprints): KnownNodes {
  nodes.connectInProcess = createConnector(sim, fingerprints)
  return nodes
}

/** Returns a value for a single client's `nodes` option that makes it use pipes. */
export const createPipedNodes = (sim: RunningSim): KnownNodes => connectByPipes(new KnownNodes(), sim)

/** Makes every client in this process use pipes until `sim` is closed, including those that a bot or worker creates. */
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
