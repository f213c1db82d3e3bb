import type { Duplex } from 'node:stream'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Secret } from '../../src/core/secret.ts'
import { createProxmoxWriter } from '../../src/proxmox/client.ts'
import { CertificateUntrusted, OutcomeUnknown, Unreachable } from '../../src/proxmox/errors/errors.ts'
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { until } from '../until.ts'
import { startTestSim } from './test-sim.ts'

let sim: RunningSim

beforeEach(async () => {
  sim = await startTestSim({ port: 0, speed: 0, transport: 'tls' })
})
afterEach(() => sim.close())

class PipedNodes extends KnownNodes {
  override connectInProcess(origin: string): Duplex | undefined {
    return sim.connect(origin)
  }
}

/** It does not trust the simulator's authority, so it gets no answer over a socket. */
function openClient(nodes: KnownNodes = new PipedNodes()) {
  const token = { id: sim.token.id, secret: new Secret(sim.token.secret) }
  return createProxmoxWriter({ cluster: 'lab', endpoints: sim.endpoints.slice(0, 1), auth: { token }, nodes })
}

test('a client in the same process is answered through a pipe, and one on a socket still verifies the certificate', async () => {
  expect((await openClient().clusterStatus()).members).toHaveLength(3)
  await expect(openClient(new KnownNodes()).clusterStatus()).rejects.toThrow(CertificateUntrusted)
})

test('a node without power is unreachable also through a pipe that was open, until it has booted', async () => {
  const { cluster } = sim
  const client = openClient()
  await client.clusterStatus()

  cutPower(cluster, cluster.nodes[0]!)
  await expect(client.clusterStatus()).rejects.toThrow(Unreachable)

  powerOn(cluster, cluster.nodes[0]!)
  await cluster.clock.advance(300)
  const status = await until(() => client.clusterStatus().catch(() => undefined), 'an answer')
  expect(status.members).toHaveLength(3)
})

test('a change whose node loses power before it answers has an unknown outcome and is not sent again', async () => {
  const { cluster } = sim
  const paths: string[] = []
  cluster.intercept = ({ path }) => {
    paths.push(path)
    cutPower(cluster, cluster.nodes[0]!)
    return new Promise(() => {})
  }

  await expect(openClient().deleteHaResource('vm:100')).rejects.toThrow(OutcomeUnknown)
  expect(paths).toHaveLength(1)
})
