import { setTimeout as delay } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { openSignalStore } from '../../src/features/watch/signals/signal-store.ts'
import type { GuestSignals } from '../../src/features/watch/signals/signals.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { type Figure, round } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { configureClusters, largeCluster, size, startBotProcess, vmids } from './large-cluster.ts'
import { watchMemory } from './process-usage.ts'

/** By then the worker asks guests, and a round of health checks is under way. */
const warmUpSeconds = 50
const countedSeconds = 60

/** What the watcher reads in its polls, however many guests there are. */
const pollPath = /^\/cluster\/(?:ha\/status\/\w+|status|resources|tasks|config\/(?:qdevice|nodes))$|\/replication$/
const signalPath = /\/agent\/info$/

/** The first round through all agents takes hours, so the worker starts with what it would have saved after it. */
async function rememberAgents({ redis: { url }, recordCrypto }: TestInstallation, nowMs: number): Promise<void> {
  const atMs = nowMs - 3600_000
  const answered = { askedAtMs: atMs, readAtMs: atMs, answeredAtMs: atMs }
  const entries = vmids.map((vmid): [string, GuestSignals] => {
    const agent = vmid % 5 === 3 ? { askedAtMs: atMs, gap: 'no-agent' as const } : answered
    return [`vm:${vmid}`, { name: `app${vmid}`, firstSeenAtMs: atMs, agent }]
  })
  const coverage = { runningCount: 0, watchedCounts: { probe: 0, agent: 0 }, unwatchedCounts: {}, agentRoundMs: 0 }

  const redis = new Redis(url)
  const store = openSignalStore({ redis, prefix: 'signals', recordCrypto, now: Date.now })
  await store.save('main', { savedAtMs: atMs, clockOffsetMs: 0, guests: Object.fromEntries(entries), coverage })
  redis.disconnect()
}

/** All requests of a worker with the usual poll interval while it asks agents and runs the health checks, and what that covers. */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed: 0, scenario: largeCluster() })
  bench.defer(() => installation.close())
  const { cluster } = installation.sim
  await cluster.clock.advance(30)
  let paths: string[] = []
  cluster.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }

  await rememberAgents(installation, cluster.clock.now() * 1000)
  const settings = { clusters: configureClusters(installation, '2s'), health: { every: '10s' } }
  const worker = await installation.worker('signals', settings)
  const bot = await startBotProcess(bench, await installation.environment('signals', settings))
  const [botMemory, workerMemory] = [watchMemory(bench, bot.pid), watchMemory(bench, worker.pid)]

  await delay(warmUpSeconds * 1000)
  paths = []
  await delay(countedSeconds * 1000)
  const toRate = (counted: readonly string[]): number => round(counted.length / countedSeconds)
  const polls = toRate(paths.filter((path) => pollPath.test(path)))
  const checks = toRate(paths.filter((path) => !pollPath.test(path)))
  const agents = toRate(paths.filter((path) => signalPath.test(path)))
  const all = toRate(paths)

  await bot.chat.say('admin', 'health answers')
  const { message } = await bot.chat.card(({ state }) => state !== 'running', 'the coverage', 'general', 60_000)
  const peakMb = { bot: botMemory.peakMb, worker: workerMemory.peakMb }
  await Promise.all([worker.stop(), bot.stop()])

  return [
    {
      name: 'signals-requests',
      what: `requests of a worker during ${countedSeconds} s, ${size}; the checks are all but the watcher's polls`,
      unit: 'requests a second',
      samples: 1,
      measured: { checks, agents, polls, all },
      target: 'checks < 2, and `health` says what they cover',
      holds: agents > 0 && checks < 2 && message.text?.includes('By guest agent') === true,
      details: { coverage: message.text },
    },
    {
      name: 'signals-memory',
      what: 'highest resident memory of each process meanwhile',
      unit: 'MB',
      samples: 1,
      measured: peakMb,
      target: '< 300 MB',
      holds: Math.max(peakMb.bot, peakMb.worker) < 300,
    },
  ]
}
