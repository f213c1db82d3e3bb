/** Two nodes and a QDevice, which are healthy again before each test. */
import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from 'vitest'
import { createProxmox, type ProxmoxOptions } from '../../../src/proxmox/client.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { isQuorate, nodeByName, type SimNode } from '../../../src/simulator/model/model.ts'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import { rewindCluster, saveCluster } from '../../../src/simulator/saved-cluster.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

export let harness: CommandHarness
let healthy: Buffer

export const node = (name: string): SimNode => nodeByName(harness.sim.cluster, name)!
export const say = (line: string) => harness.say(line, 'admin')
export const textOf = async (line: string): Promise<string> => visibleText(await say(line))

/** Gives the commands the client of a process that has just started. */
export function startProcess(options: Partial<ProxmoxOptions> = {}): Proxmox {
  const { endpoints, readToken: token, ca } = harness.sim
  const client = createProxmox({ cluster: 'main', endpoints, auth: { token }, tls: { ca }, ...options })
  harness.services.clusters.get = () => client
  onTestFinished(() => client.close())
  return client
}

const services = ['connected', 'disconnected', 'ended'] as const
export const losses = [
  { lost: 'pve1', survivor: 'pve2', vmid: 100 },
  { lost: 'pve2', survivor: 'pve1', vmid: 101 },
]
export const cases = ['up', 'down']
  .flatMap((server) => services.flatMap((pve1) => services.map((pve2) => ({ server, pve1, pve2 }))))
  // Without the server, a service that runs is disconnected anyway.
  .filter(({ server, pve1, pve2 }) => server === 'up' || ![pve1, pve2].includes('disconnected'))
  .flatMap((state) => losses.map((loss) => ({ ...state, ...loss })))

/** The survivor has the vote, or lacks it for each of the three reasons. */
export const basicCases = cases.filter(
  ({ server, pve1, pve2, lost }) =>
    lost === 'pve1' && pve1 === 'connected' && (server === 'up' || pve2 === 'connected'),
)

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
    const [, outcome] = impact.table!.rows.find(([guest]) => guest!.includes(`:${vmid}`))!
    expect(outcome!.includes(`restarts on ${survivor}`)).toBe(isRecovered)
    expect(/quorum/i.test(impact.title)).toBe(!isRecovered)
    expect(visibleText(drill).includes(`Without ${lost} the cluster has no quorum`)).toBe(!isRecovered)
    expect(visibleText(impact).includes(`HA would reset ${survivor} too`)).toBe(!isRecovered)
    expect(impact.text!.includes('drill plan')).toBe(isRecovered)
    expect(drill.error === undefined).toBe(isRecovered)
  }
}

/** Call it at the top of a test file. Its hooks set the variables above, and close what they have opened. */
export function useQdevicePair(): void {
  beforeAll(async () => {
    harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
    await harness.sim.cluster.clock.advance(60)
    healthy = saveCluster(harness.sim)
  })
  beforeEach(() => rewindCluster(harness.sim, healthy))
  afterAll(() => harness.close())
}
