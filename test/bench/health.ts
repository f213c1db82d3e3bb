/**
 * `health` through the web chat of a bot and a worker in processes of their own, and the requests of the background
 * checks. With `BENCH_BASELINE=FOLDER`, the processes of that checkout check a cluster of their own in turn.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, baselineCli, cli } from './installation.ts'
import { configureClusters, largeCluster, size, startBotProcess } from './large-cluster.ts'
import { readCpuSeconds, watchMemory } from './process-usage.ts'
import { answering, onRequests, type Seen } from './requests.ts'

const runCount = 9
const backgroundSeconds = 30
/** Longer than a connection is kept, so that no run inherits any. */
const pauseMs = 3500
/** The watcher polls rarely here, so that its requests are not counted as those of the checks. */
const poll = '5m'

interface Run {
  seconds: number
  cpuSeconds: number
  /** The floor: how long the simulator was answering. */
  simulatorSeconds: number
  requests: number
  isWhole: boolean
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const own = await startSide(cli, bench)
  const baseline = baselineCli ? await startSide(baselineCli, bench) : undefined
  for (let run = 0; run < runCount; run++) {
    await own.check()
    await baseline?.check()
  }
  await Promise.all([own.stop(), baseline?.stop()])

  const times = summarize(own.runs)
  const floor = baseline && summarize(baseline.runs)
  return [
    {
      name: 'health-time',
      what: `from typing health to its card, ${size}`,
      unit: 'seconds',
      samples: runCount,
      measured: times,
      ...(floor && { floor }),
      target: `${floor ? 'p50 no slower than the other checkout' : '< 10 s'}, with nothing unknown`,
      holds: (floor ? times.p50 <= floor.p50 : times.slowest < 10) && own.runs.every(({ isWhole }) => isWhole),
      details: { runs: own.runs, baseline: baseline?.runs },
    },
    {
      name: 'health-memory',
      what: 'highest resident memory of each process meanwhile',
      unit: 'MB',
      samples: runCount,
      measured: own.peakMb(),
      ...(baseline && { floor: baseline.peakMb() }),
      target: '< 300 MB',
      holds: Math.max(...Object.values(own.peakMb())) < 300,
    },
    await measureBackground(own.installation),
  ]
}

function summarize(runs: readonly Run[]): { p50: number; slowest: number } {
  const samples = runs.map(({ seconds }) => seconds)
  return { p50: median(samples), slowest: Math.max(...samples) }
}

async function startSide(program: string, bench: BenchInstallation) {
  const installation = await TestInstallation.start({ speed: 0, scenario: largeCluster() })
  bench.defer(() => installation.close())
  await installation.sim.cluster.clock.advance(30)

  const clusters = configureClusters(installation, poll)
  const worker = await installation.workerFrom(program, 'health', { clusters })
  const bot = await startBotProcess(bench, await installation.environment('health', { clusters }), program)
  const [botMemory, workerMemory] = [watchMemory(bench, bot.pid), watchMemory(bench, worker.pid)]
  const readCpu = (): number => readCpuSeconds(bot.pid) + readCpuSeconds(worker.pid)
  const runs: Run[] = []

  async function check(): Promise<void> {
    await delay(pauseMs)
    const requests: Seen[] = []
    const stopCounting = onRequests(installation.sim.endpoints, (request) => void requests.push(request))
    const [beganMs, cpuBefore, channel] = [performance.now(), readCpu(), `run${runs.length}`]
    await bot.chat.say('admin', 'health', channel)
    const { message } = await bot.chat.card(({ state }) => state !== 'running', 'the report', channel, 60_000)
    stopCounting()
    runs.push({
      seconds: round((performance.now() - beganMs) / 1000),
      cpuSeconds: round(readCpu() - cpuBefore),
      simulatorSeconds: round(answering(requests, performance.now()) / 1000),
      requests: requests.length,
      isWhole: message.state === 'warning' && !message.fields!.some(({ name }) => name.includes('Unknown')),
    })
  }

  return {
    installation,
    runs,
    check,
    peakMb: () => ({ bot: botMemory.peakMb, worker: workerMemory.peakMb }),
    stop: () => Promise.all([worker.stop(), bot.stop()]),
  }
}

async function measureBackground(installation: TestInstallation): Promise<Figure> {
  await installation.worker('background', { clusters: configureClusters(installation, poll), health: { every: '10s' } })
  await delay(15_000)
  let requests = 0
  const stopCounting = onRequests(installation.sim.endpoints, () => void requests++)
  await delay(backgroundSeconds * 1000)
  stopCounting()

  const rate = round(requests / backgroundSeconds)
  return {
    name: 'health-background',
    what: `requests of a worker during ${backgroundSeconds} s of a round of background checks, ${size}`,
    unit: 'requests a second',
    samples: 1,
    measured: { rate },
    target: '< 1',
    holds: rate > 0 && rate < 1,
  }
}
