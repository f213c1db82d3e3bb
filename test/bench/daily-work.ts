import { monitorEventLoopDelay } from 'node:perf_hooks'
import { draw } from '../../src/features/charts/draw.ts'
import { en } from '../../src/text/en.ts'
import { chatOf, workspace } from '../chat/slack/installation.ts'
import { type Chat, TestInstallation, until } from '../fixtures/test-installation.ts'
import type { SlackStandIn } from '../stand-ins/slack/index.ts'
import { type Figure, round } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { isShared } from './many-creates.ts'
import { onRequests, type Seen } from './requests.ts'
import { byKind } from './tracked-tasks.ts'

const prefix = 'daily'

/** Many clones, a bulk stop, a long list and pictures. Bot and worker are processes of their own. */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const figures = [await measurePictures()]
  const [installation, slack] = await Promise.all([TestInstallation.start({ speed: 5 }), workspace()])
  bench.defer(() => installation.close())
  bench.defer(() => slack.close())
  const settings = chatOf(slack, { roles: [{ role: 'operator', who: ['web:operator', 'slack:*'] }] })
  const [bot, worker] = await Promise.all([
    installation.botProcess(prefix, settings),
    installation.worker(prefix, settings),
  ])
  figures.push(await measureClones(installation, bot), await measureBulkStop(installation, bot))
  await worker.stop()
  return [...figures, await measureList(installation, slack)]
}

async function measureClones(installation: TestInstallation, bot: Chat): Promise<Figure> {
  const count = 50
  const requests: Seen[] = []
  const stop = onRequests(installation.sim.endpoints, (request) => requests.push(request))
  const start = performance.now()
  await Promise.all(
    Array.from({ length: count }, (_, i) => bot.say('operator', `vm clone 9000 clone${i} full:true storage:Storage`)),
  )
  const cards = async () => (await bot.messages()).filter(({ author }) => author === 'quorum')
  const percents = new Map<string, number>()
  let stepsBack = 0
  const haveEnded = async () => {
    const now = await cards()
    for (const { id, message } of now) {
      const percent = message.state === 'ok' ? 100 : (message.progress?.percent ?? 0)
      if (percent < (percents.get(id) ?? 0)) stepsBack++
      percents.set(id, percent)
    }
    return now.filter(({ message }) => message.state === 'ok').length === count
  }
  await until(haveEnded, 'all clones', 300_000)
  stop()
  const seconds = (performance.now() - start) / 1000
  const average = round(requests.filter(isShared).length / seconds)
  const most = installation.sim.endpoints.length + 5
  return {
    name: 'many-clones',
    what: `reads for following and watching while one worker makes ${count} full clones at once`,
    unit: 'requests a second',
    samples: count,
    measured: { average },
    target: `≤ nodes + 5 = ${most}; one card each, whose percent never goes back`,
    holds: average <= most && percents.size === count && stepsBack === 0,
    details: { seconds: round(seconds), stepsBack, requests: byKind(requests) },
  }
}

/** Running VMs without disks, from this VMID on. */
function addGuests({ sim: { cluster } }: TestInstallation, first: number, count: number, tags: string): void {
  for (let vmid = first; vmid < first + count; vmid++) {
    const node = cluster.nodes[vmid % cluster.nodes.length]!
    const guest = { vmid, type: 'qemu', keys: { name: `vm${vmid}`, memory: '16', tags } } as const
    node.config.guests.set(vmid, { ...guest, node: node.name, template: false, pending: {}, snapshots: [] })
    node.processes.set(vmid, { ...guest, pid: vmid, startedAt: cluster.clock.now(), qmpstatus: 'running' })
  }
}

async function measureBulkStop(installation: TestInstallation, bot: Chat): Promise<Figure> {
  addGuests(installation, 1000, 500, 'bulk')
  const start = performance.now()
  await bot.say('operator', 'vm stop tag:bulk limit:50', 'bulk')
  const { id } = await bot.card(({ state }) => state === 'waiting', 'the plan', 'bulk')
  await bot.click('operator', id, 'confirm')
  await bot.card(({ progress }) => progress !== undefined, 'the running job', 'bulk')
  const running = round(performance.now() - start)
  await bot.card(({ title }) => title.endsWith('500 of 500 done'), 'its end', 'bulk', 300_000)
  return {
    name: 'bulk-stop',
    what: 'from `vm stop tag:…` of 500 guests, confirmed at once, until a worker runs the job',
    unit: 'ms',
    samples: 1,
    measured: { running },
    target: '< 3000',
    holds: running < 3000,
    details: { allStoppedMs: round(performance.now() - start) },
  }
}

async function measureList(installation: TestInstallation, slack: SlackStandIn): Promise<Figure> {
  addGuests(installation, 10_000, 10_000 - installation.sim.cluster.nodes[0]!.config.guests.size, 'listed')
  const times: number[] = []
  for (const channel of ['ops', 'other', 'still']) {
    const start = performance.now()
    await slack.slash('/pve', 'vm list', { user: 'luis', channel })
    await slack.until(() => slack.messages(channel).some(({ text }) => text.includes('10000')), 20_000)
    times.push(round(performance.now() - start))
  }
  const worst = Math.max(...times)
  return {
    name: 'long-list',
    what: '`vm list` of 10,000 guests, from the slash command to the message in Slack',
    unit: 'ms',
    samples: times.length,
    measured: { best: Math.min(...times), worst },
    target: '< 1000, within the limits of a Slack message',
    holds: worst < 1000 && slack.violations.length === 0,
  }
}

async function measurePictures(): Promise<Figure> {
  const samples = Array.from({ length: 1440 }, (_, i) => {
    const bytes = (i * 7919) % 100_000
    return { time: i * 60, cpu: bytes / 100_000, mem: bytes, diskread: bytes, diskwrite: i, netin: bytes, netout: i }
  })
  const delay = monitorEventLoopDelay({ resolution: 1 })
  delay.enable()
  const times: number[] = []
  while (times.length < 10) {
    const start = performance.now()
    await draw({ kind: 'usage', samples, labels: en.guests.chart })
    times.push(round(performance.now() - start))
  }
  delay.disable()
  const p99 = round(delay.percentile(99) / 1e6)
  return {
    name: 'pictures',
    what: 'delay of the event loop while the charts of `vm show` are drawn',
    unit: 'ms',
    samples: times.length,
    measured: { p99, max: round(delay.max / 1e6) },
    target: 'p99 < 50',
    holds: p99 < 50,
    details: { drawingMs: times },
  }
}
