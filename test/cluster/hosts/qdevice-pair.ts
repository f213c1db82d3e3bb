/**
 * A fixture for tests on two simulated nodes with a QDevice, which is an external tie-breaking vote. Whether the
 * cluster survives the loss of a node depends on the QDevice's server and on its service on the surviving node.
 */

import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from 'vitest'
import { createProxmox, type ProxmoxOptions } from '../../../src/proxmox/client.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { isQuorate, nodeByName, type SimNode } from '../../../src/simulator/model/model.ts'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import { rewindCluster, saveCluster } from '../../../src/simulator/saved-cluster.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { setReader } from '../../commands/fixtures/readers.ts'

export let harness: CommandHarness
/** A snapshot of the healthy cluster, which is restored before each test. */
let healthy: Buffer

export const node = (name: string): SimNode => nodeByName(harness.sim.cluster, name)!
export const say = (line: string) => harness.say(line, 'admin')
export const textOf = async (line: string): Promise<string> => visibleText(await say(line))

/** Gives the commands a new Proxmox client, as if Quorum had just started. */
export function startProcess(options: Partial<ProxmoxOptions> = {}): Proxmox {
  const { endpoints, readToken: token, ca } = harness.sim
  const client = createProxmox({ cluster: 'main', endpoints, auth: { token }, tls: { ca }, ...options })
  setReader(harness.services, () => client)
  onTestFinished(() => client.close())
  return client
}

const serviceStates = ['connected', 'disconnected', 'ended'] as const
export const losses = [
  { lost: 'pve1', survivor: 'pve2', vmid: 100 },
  { lost: 'pve2', survivor: 'pve1', vmid: 101 },
]
/** Every combination of the QDevice server's state, each node's service state, and the node that fails. */
export const cases = ['up', 'down']
  .flatMap((server) => serviceStates.flatMap((pve1) => serviceStates.map((pve2) => ({ server, pve1, pve2 }))))
  // Skip `disconnected` when the server is down, because a running service is then disconnected anyway.
  .filter(({ server, pve1, pve2 }) => server === 'up' || ![pve1, pve2].includes('disconnected'))
  .flatMap((state) => losses.map((loss) => ({ ...state, ...loss })))

/** A minimal subset of `cases`: the survivor has the vote, or is missing it for each of the three possible reasons. */
export const basicCases = cases.filter(
  ({ server, pve1, pve2, lost }) =>
    lost === 'pve1' && pve1 === 'connected' && (server === 'up' || pve2 === 'connected'),
)

/** Checks that `impact` and `drill run` predict what really happens when the node fails, whichever node we query. */
export async function expectTruePrediction({ server, pve1, pve2, lost, survivor, vmid }: (typeof cases)[number]) {
  if (server === 'down') changeQdevice(node('pve1'), 'qnetd-ended')
  if (pve1 !== 'connected') changeQdevice(node('pve1'), `qdevice-${pve1}`)
  if (pve2 !== 'connected') changeQdevice(node('pve2'), `qdevice-${pve2}`)

  const answers = []
  for (const endpoints of [harness.sim.endpoints, harness.sim.endpoints.toReversed()]) {
    startProcess({ endpoints })
    answers.push({ impact: await say(`impact ${lost}`), drill: await say(`drill run ${lost} accept:chatops`) })
  }

  const { cluster } = harness.sim
  const { bootedAt } = node(survivor)
  cutPower(cluster, node(lost))
  await cluster.clock.advance(240)
  const isRecovered = node(survivor).processes.has(vmid)
  expect(isRecovered).toBe(server === 'up' && (survivor === 'pve1' ? pve1 : pve2) === 'connected')
  expect(isQuorate(cluster, node(survivor)) && node(survivor).bootedAt === bootedAt).toBe(isRecovered)

  for (const { impact, drill } of answers) {
    const { name } = node(survivor).config.guests.get(vmid)!.keys
    const restart = new RegExp(
      `${name}.*HA would recover it on ${survivor}|HA would restart .*${name}.* on ${survivor}`,
    )
    expect(restart.test(visibleText(impact)), visibleText(impact)).toBe(isRecovered)
    expect(/quorum/i.test(impact.title)).toBe(!isRecovered)
    expect(visibleText(drill).includes(`Without ${lost} the cluster has no quorum`)).toBe(!isRecovered)
    expect(visibleText(impact).includes(`HA would reset ${survivor} too`)).toBe(!isRecovered)
    expect(drill.error === undefined).toBe(isRecovered)
  }
}

/**
 * Registers the hooks that open `harness`, reset it before each test and close it. Call it at the top of a test file.
 */
export function useQdevicePair(): void {
  beforeAll(async () => {
    harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
    await harness.sim.cluster.clock.advance(60)
    healthy = saveCluster(harness.sim)
  })
  beforeEach(() => rewindCluster(harness.sim, healthy))
  afterAll(() => harness.close())
}
