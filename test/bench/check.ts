/**
 * `quorum check` from the start of its process to its end. The floor is a process that sends the same reads and ignores
 * the answers.
 */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { createScenarioSetup, type ScenarioSetup } from '../../src/simulator/scenarios.ts'
import { type RunningSim, startSim } from '../../src/simulator/sim.ts'
import { addVmWithAgent, makeHealthy } from '../features/health/healthy-cluster.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, cli } from './installation.ts'
import { largeCluster, size } from './large-cluster.ts'
import { watchMemory } from './process-usage.ts'

const smallGuestCount = 50
const smallRunCount = 5

function smallCluster(): ScenarioSetup {
  const scenario = createScenarioSetup('cluster')
  return {
    ...scenario,
    fill(sim, identities, secrets) {
      scenario.fill(sim, identities, secrets)
      makeHealthy(sim)
      for (let i = 0; i < smallGuestCount; i++) {
        addVmWithAgent(sim, 100 + i, { node: `pve${(i % 3) + 1}`, state: i % 2 === 0 ? 'ha' : 'running' })
      }
    },
  }
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const small = await openCluster(bench, smallCluster())
  const runs = []
  for (let run = 0; run < smallRunCount; run++) runs.push(await runOnce(bench, small, smallGuestCount))
  const slowest = Math.max(...runs.map(({ seconds }) => seconds))

  const large = await runOnce(bench, await openCluster(bench, largeCluster()), 10_000)
  return [
    {
      name: 'check-time',
      what: `quorum check with root's login, 3 nodes and ${smallGuestCount} guests`,
      unit: 'seconds',
      samples: smallRunCount,
      measured: { p50: median(runs.map(({ seconds }) => seconds)), slowest },
      floor: { p50: median(runs.map(({ floor }) => floor.seconds)) },
      target: '< 3 s',
      holds: slowest < 3,
      details: { runs },
    },
    {
      name: 'check-memory',
      what: `highest resident memory of quorum check, ${size}`,
      unit: 'MB',
      samples: 1,
      measured: { peak: large.peakMb },
      floor: { peak: large.floor.peakMb },
      target: '< 300 MB',
      holds: large.peakMb < 300,
      details: large,
    },
  ]
}

async function openCluster(bench: BenchInstallation, scenario: ScenarioSetup): Promise<RunningSim> {
  const sim = await startSim({ port: 0, speed: 0, scenario })
  bench.defer(() => sim.close())
  await sim.cluster.clock.advance(120)
  return sim
}

async function runOnce(bench: BenchInstallation, sim: RunningSim, guestCount: number) {
  const paths: string[] = []
  sim.cluster.intercept = ({ method, path, params }, carryOut) => {
    if (method === 'GET') paths.push(`${path}?${new URLSearchParams(params as Record<string, string>)}`)
    return carryOut()
  }

  const args = [cli, 'check', sim.endpoints[0]!, '--fingerprint', sim.fingerprints[0]!, '--json']
  const child = bench.spawn(args, { PVE_ROOT_PASSWORD: sim.root.password })
  const [usage, output] = await Promise.all([watchUntilExit(bench, child), text(child.stdout!)])
  const { result, findings, unread, guestCount: checkedCount } = JSON.parse(output)
  if (checkedCount !== guestCount) throw new Error(`The check has not read the cluster: ${output.slice(0, 500)}`)

  delete sim.cluster.intercept
  const orders = { endpoint: sim.endpoints[0]!, ca: sim.ca, token: sim.token, paths }
  const floor = await watchUntilExit(bench, bench.fork('bare-reads', orders))
  return { ...usage, floor, requests: paths.length, result, findingCount: findings.length, unread }
}

async function watchUntilExit(bench: BenchInstallation, child: ReturnType<BenchInstallation['spawn']>) {
  const beganMs = performance.now()
  const memory = watchMemory(bench, child.pid!)
  await once(child, 'exit')
  return { seconds: round((performance.now() - beganMs) / 1000), peakMb: memory.peakMb }
}
