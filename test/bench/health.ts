import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { formCluster, makeHost } from '../../src/simulator/hosts.ts'
import { type ScenarioSetup, setupOf } from '../../src/simulator/scenarios.ts'
import { addBackup, configOf, day, makeHealthy } from '../features/health/healthy-cluster.ts'
import { Chat, TestInstallation } from '../fixtures/test-installation.ts'
import { type Figure, round } from './figures.ts'
import { type BenchInstallation, cli, ended, lineWith } from './installation.ts'

const [nodeCount, guestCount, backupsPerGuest, runCount] = [64, 10_000, 3, 3]
const backgroundSeconds = 30
const size = `${nodeCount} nodes and ${guestCount} guests`

/** Every tenth guest has no backup, and every fiftieth an unused disk. */
function largeCluster(): ScenarioSetup {
  const small = setupOf('cluster')
  const hosts = Array.from({ length: nodeCount }, (_, i) => ({
    name: `pve${i + 1}`,
    ip: `172.16.1.${103 + i}`,
    domain: 'lab.test',
  }))
  return {
    name: 'large',
    hosts,
    ha: 'stopped',
    fill(sim, identities, secrets) {
      small.fill(sim, identities, secrets)
      for (let i = sim.nodes.length; i < nodeCount; i++)
        sim.nodes.push(
          makeHost(sim, { ...hosts[i]!, ...identities[i]!, uptime: day, rootPassword: secrets.rootPassword }),
        )
      formCluster(sim.nodes, 'large')
      makeHealthy(sim)
      for (const { local } of sim.nodes) for (const backing of local.values()) backing.baseUsed = backing.total / 2
      for (let vmid = 10_000; vmid < 10_000 + guestCount; vmid++) {
        const keys = { name: `app${vmid}`, memory: '512', scsi0: `Storage:vm-${vmid}-disk-0,size=1G` }
        if (vmid % 50 === 1) Object.assign(keys, { unused0: `Storage:vm-${vmid}-disk-1` })
        const node = hosts[vmid % nodeCount]!.name
        configOf(sim).guests.set(vmid, { vmid, type: 'qemu', node, template: false, pending: {}, snapshots: [], keys })
        for (let age = 0; vmid % 10 !== 0 && age < backupsPerGuest; age++) addBackup(sim, vmid, 3600 + age * day)
      }
    },
  }
}

/** `health` through the web chat of a bot and a worker in processes of their own, and the requests of the background checks. */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed: 0, scenario: largeCluster() })
  bench.defer(() => installation.close())
  const { cluster, endpoints, readToken, token } = installation.sim
  await cluster.clock.advance(30)
  let requestCount = 0
  cluster.intercept = (_, carryOut) => {
    requestCount++
    return carryOut()
  }
  // The watcher polls rarely here, so that its requests are not counted as those of the checks.
  const clusters = [
    {
      name: 'main',
      endpoints: endpoints.slice(0, 3),
      tokens: { read: readToken, act: token },
      tls: { ca: `${installation.folder}/ca.pem` },
      poll: '5m',
    },
  ]
  const worker = await installation.worker('health', { clusters })
  const bot = bench.spawn([cli, 'bot'], await installation.environment('health', { clusters }))
  const chat = new Chat(JSON.parse(await lineWith(bot, '"web chat"')).url)

  const [botMemory, workerMemory] = [watchMemory(bench, bot.pid!), watchMemory(bench, worker.pid)]
  const runs = []
  for (let run = 0; run < runCount; run++) {
    const [beganMs, before] = [performance.now(), requestCount]
    await chat.say('admin', 'health', `run${run}`)
    const { message } = await chat.card(({ state }) => state !== 'running', 'the report', `run${run}`, 60_000)
    const isWhole = message.state === 'warning' && !message.fields!.some(({ name }) => name.includes('Unknown'))
    runs.push({
      seconds: round((performance.now() - beganMs) / 1000),
      requests: requestCount - before,
      isWhole,
      title: message.title,
    })
  }
  const peakMb = { bot: botMemory.peakMb, worker: workerMemory.peakMb }
  await Promise.all([worker.stop(), ended(bot)])

  await installation.worker('background', { clusters, health: { every: '10s' } })
  await delay(15_000)
  const before = requestCount
  await delay(backgroundSeconds * 1000)
  const rate = round((requestCount - before) / backgroundSeconds)
  const slowest = Math.max(...runs.map(({ seconds }) => seconds))
  return [
    {
      name: 'health-time',
      what: `from typing health to its card, ${size}`,
      unit: 'seconds',
      samples: runCount,
      measured: { slowest },
      target: '< 10 s, with nothing unknown',
      holds: slowest < 10 && runs.every(({ isWhole }) => isWhole),
      details: { runs },
    },
    {
      name: 'health-memory',
      what: 'highest resident memory of each process meanwhile',
      unit: 'MB',
      samples: runCount,
      measured: peakMb,
      target: '< 300 MB',
      holds: Math.max(peakMb.bot, peakMb.worker) < 300,
    },
    {
      name: 'health-background',
      what: `requests of a worker during ${backgroundSeconds} s of a round of background checks, ${size}`,
      unit: 'requests a second',
      samples: 1,
      measured: { rate },
      target: '< 1',
      holds: rate > 0 && rate < 1,
    },
  ]
}

/** A shell takes the samples, because each process that this one starts holds up the simulated cluster. */
function watchMemory(bench: BenchInstallation, pid: number): { peakMb: number } {
  const memory = { peakMb: 0 }
  const sampler = spawn('sh', ['-c', `while ps -o rss= -p ${pid}; do sleep 0.25; done`])
  bench.defer(() => ended(sampler))
  createInterface({ input: sampler.stdout }).on('line', (kib) => {
    memory.peakMb = Math.max(memory.peakMb, round((Number(kib) * 1024) / 1e6))
  })
  return memory
}
