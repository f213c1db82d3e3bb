/**
 * What Quorum knows and how fast it answers while a node is down, with 300 HA guests on three nodes. The node fails one
 * minute after Quorum's first start, and in a second trial one minute after a restart. The cluster runs at real speed.
 * With `BENCH_BASELINE=FOLDER`, that checkout is measured too.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { findStoredRecovery } from '../../src/features/incidents/failovers.ts'
import { IncidentStore } from '../../src/features/incidents/incident-store.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addBareVm } from '../features/health/healthy-cluster.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, baselineCli, cli } from './installation.ts'
import { startBotProcess } from './large-cluster.ts'

const guestsPerNode = 100
const failAfterMs = 60_000
/** `impact` is timed from this long after the failure, when HA hasn't moved the node's guests yet. */
const impactAfterMs = 25_000
const impactRuns = 5
const maxSlowdown = 1.5
const prefix = 'node-down'
const settings = { channels: [{ post: ['web:ops'] }] }

interface Trial {
  unknownCount: number
  healthyMs: number[]
  nodeDownMs: number[]
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const own = await runTrials(cli, bench)
  const baseline = baselineCli ? await runTrials(baselineCli, bench) : undefined

  return [
    {
      name: 'node-down-unknown',
      what: `restarts that the alert calls unknown, of ${guestsPerNode}, if a node fails one minute after Quorum starts`,
      unit: 'guests',
      samples: 2,
      measured: own.unknown,
      ...(baseline && { floor: baseline.unknown }),
      target: 'none',
      holds: Object.values(own.unknown).every((count) => count === 0),
    },
    {
      name: 'node-down-impact',
      what: 'from typing impact to its card, p50, with all nodes and with one down',
      unit: 'ms',
      samples: 2 * impactRuns,
      measured: own.impact,
      ...(baseline && { floor: baseline.impact }),
      target: `with a node down at most ${maxSlowdown} times as long`,
      holds: own.impact.ratio <= maxSlowdown,
    },
  ]
}

async function runTrials(program: string, bench: BenchInstallation) {
  const first = await runTrial(program, 'first start', bench)
  const restart = await runTrial(program, 'restart', bench)

  const healthy = median([...first.healthyMs, ...restart.healthyMs])
  const nodeDown = median([...first.nodeDownMs, ...restart.nodeDownMs])
  return {
    unknown: { 'first start': first.unknownCount, restart: restart.unknownCount },
    impact: { 'all nodes': healthy, 'one down': nodeDown, ratio: round(nodeDown / healthy) },
  }
}

async function runTrial(program: string, after: 'first start' | 'restart', bench: BenchInstallation): Promise<Trial> {
  bench.say(`a node fails after a ${after} of ${program}`)
  const installation = await TestInstallation.start({ speed: 1 })
  try {
    const { cluster } = installation.sim
    const keys = { memory: '64', net0: 'virtio,bridge=vmbr0' }
    for (let i = 0; i < guestsPerNode * cluster.nodes.length; i++) {
      addBareVm(cluster, 1000 + i, { node: cluster.nodes[i % cluster.nodes.length]!.name, state: 'ha', keys })
    }
    // Give HA the time to pick up the guests.
    await delay(25_000)

    if (after === 'restart') {
      const earlierWorker = await installation.workerFrom(program, prefix, settings)
      await delay(failAfterMs)
      await earlierWorker.stop()
    }
    const failureTime = delay(failAfterMs)
    await installation.workerFrom(program, prefix, settings)
    const bot = await startBotProcess(bench, await installation.environment(prefix, settings), program)

    await delay(failAfterMs / 2)
    const healthyMs = await timeImpact(bot.chat)
    await failureTime

    const failedNode = cluster.nodes.at(-1)!
    cutPower(cluster, failedNode)
    const [unknownCount] = await Promise.all([countUnknown(installation, failedNode.name), delay(impactAfterMs)])
    const nodeDownMs = await timeImpact(bot.chat)
    await bot.stop()
    return { unknownCount, healthyMs, nodeDownMs }
  } finally {
    await installation.close()
  }
}

/** Times `impact` several times, after one run that warms up the bot. */
async function timeImpact(chat: Chat): Promise<number[]> {
  const samples: number[] = []
  for (let run = 0; run <= impactRuns; run++) {
    const beganAtMs = performance.now()
    const { error } = await chat.answerTo('admin', 'impact')
    if (error) throw new Error(`impact failed: ${error.code}`)
    samples.push(performance.now() - beganAtMs)
  }
  return samples.slice(1)
}

/** Waits for the node's incident, and counts the guests for which its first version predicts nothing. */
async function countUnknown(installation: TestInstallation, node: string): Promise<number> {
  const { redis, recordCrypto } = installation.openKeyspace(prefix)
  const store = new IncidentStore(redis, prefix, recordCrypto)
  const findIncident = async () => (await store.unresolved('main')).find((incident) => incident.node === node)
  const { affected } = await until(findIncident, 'the incident')

  const outcomes = affected.map((guest) => findStoredRecovery(guest)?.outcome ?? 'unknown')
  return guestsPerNode - outcomes.filter((outcome) => outcome !== 'unknown').length
}
