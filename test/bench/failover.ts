/**
 * What depends on the prediction of failovers, in a large cluster whose guests are all under HA: `impact`, `health`,
 * and the time from a node's failure to its alert. With `BENCH_BASELINE=FOLDER`, that checkout is measured in turn.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Message } from '../../src/core/message.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimCluster } from '../../src/simulator/model/model.ts'
import { configOf } from '../features/health/healthy-cluster.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, baselineCli, cli } from './installation.ts'
import { configureClusters, largeCluster, size, startBotProcess, vmids } from './large-cluster.ts'
import { onRequests } from './requests.ts'

const lines = ['impact', 'impact pve9', 'health']
const alert = 'alert'
/** The sides take turns, so that a change in the machine's speed affects both. */
const turnCount = 2
const runsPerTurn = 3
const timeoutMs = 120_000

interface Run {
  subject: string
  seconds: number
  requests: number
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const own: Run[] = []
  const baseline: Run[] = []
  for (let turn = 0; turn < turnCount; turn++) {
    own.push(...(await takeTurn(cli, bench)))
    if (baselineCli) baseline.push(...(await takeTurn(baselineCli, bench)))
  }

  return [...lines, alert].map((subject) => {
    const measured = summarize(own, subject)
    const floor = baselineCli ? summarize(baseline, subject) : undefined
    const what = subject === alert ? 'from the failure of a node to its alert' : `from typing ${subject} to its card`
    return {
      name: `failover-${subject.replace(' ', '-')}`,
      what: `${what}, ${size} under HA`,
      unit: 'seconds',
      samples: turnCount * runsPerTurn,
      measured,
      ...(floor && { floor }),
      target: floor ? 'p50 within 10 % of the other checkout' : 'p50 < 10 s',
      holds: measured.p50 <= (floor ? floor.p50 * 1.1 : 10),
    }
  })
}

function summarize(runs: readonly Run[], subject: string) {
  const own = runs.filter((run) => run.subject === subject)
  const samples = own.map(({ seconds }) => seconds)
  return { p50: median(samples), slowest: Math.max(...samples), requests: median(own.map(({ requests }) => requests)) }
}

/** A third of the guests have a strict rule with all nodes, a third prefer their own node, and some must be apart. */
function putUnderHa(sim: SimCluster): void {
  const { ha, guests } = configOf(sim)
  const addRule = (rule: string, keys: Record<string, string | number>, members: readonly number[]) => {
    const type = 'nodes' in keys ? 'node-affinity' : 'resource-affinity'
    const resources = members.map((vmid) => `vm:${vmid}`).join()
    ha.rules.set(rule, { rule, type, order: ha.rules.size + 1, keys: { ...keys, resources } })
  }

  const names = sim.nodes.map(({ name }) => name)
  const third = (rest: number) => vmids.filter((vmid) => vmid % 3 === rest)
  addRule('all', { nodes: names.join(), strict: 1 }, third(0))
  for (const name of names)
    addRule(
      `on-${name}`,
      { nodes: name },
      third(1).filter((vmid) => guests.get(vmid)!.node === name),
    )
  for (let pair = 0; pair < 50; pair++)
    addRule(`apart${pair}`, { affinity: 'negative' }, third(2).slice(2 * pair, 2 * pair + 2))

  ha.manager = {
    master_node: 'pve1',
    node_status: Object.fromEntries(names.map((name) => [name, 'online'])),
    service_status: {},
  }
  for (const vmid of vmids) {
    const sid = `vm:${vmid}`
    ha.resources.set(sid, { sid, type: 'vm', keys: {} })
    ha.manager.service_status![sid] = { state: 'started', node: guests.get(vmid)!.node, uid: 'u', running: 1 }
  }
}

/** HA's daemons do not run in this cluster, so their signs of life are written here. */
function renewHaTimestamps(sim: SimCluster): void {
  const { ha } = configOf(sim)
  const timestamp = Math.floor(sim.clock.now())
  ha.manager.timestamp = timestamp
  for (const { name, power } of sim.nodes) {
    if (power === 'off') ha.manager.node_status[name] = 'unknown'
    else ha.lrm.set(name, { mode: 'active', state: 'active', timestamp, results: {} })
  }
}

/**
 * Polls a channel until a matching card appears. A failed request is retried, because the simulator can block this
 * process for seconds, and the bot closes idle connections in that time.
 */
function waitForCard(chat: Chat, channel: string, fits: (message: Message) => boolean): Promise<unknown> {
  const findCard = async () => {
    const messages = await chat.messages(channel).catch(() => [])
    return messages.find(({ author, message }) => author === 'quorum' && fits(message))
  }
  return until(findCard, `a card in ${channel}`, timeoutMs)
}

async function takeTurn(program: string, bench: BenchInstallation): Promise<Run[]> {
  const installation = await TestInstallation.start({ speed: 0, scenario: largeCluster() })
  const { cluster, endpoints } = installation.sim
  putUnderHa(cluster)
  await cluster.clock.advance(30)
  renewHaTimestamps(cluster)

  const runs: Run[] = []
  const paths: string[] = []
  const stopCounting = onRequests(endpoints, ({ path }) => void paths.push(path))
  async function time(subject: string, work: () => Promise<unknown>): Promise<void> {
    const [beganMs, requestsBefore] = [performance.now(), paths.length]
    await work()
    bench.say(`${subject}: ${round((performance.now() - beganMs) / 1000)} s`)
    runs.push({
      subject,
      seconds: round((performance.now() - beganMs) / 1000),
      requests: paths.length - requestsBefore,
    })
  }

  const channels = [{ post: ['web:ops'] }]
  const quiet = { clusters: configureClusters(installation, '5m'), channels }
  const environment = await installation.environment('failover', quiet)
  try {
    // While the commands are timed, the watcher polls so rarely that it does not compete with them.
    const idleWorker = await installation.workerFrom(program, 'failover', quiet)
    await delay(5000)
    for (let run = 0; run < runsPerTurn; run++) {
      for (const line of lines) {
        // Each command gets a new bot, so that work left over from the previous one does not count towards it.
        const { chat, stop } = await startBotProcess(bench, environment, program)
        const channel = `run${runs.length}`
        await delay(3000)
        await time(line, async () => {
          await chat.say('admin', line, channel)
          await waitForCard(chat, channel, ({ state }) => state !== 'running')
        }).finally(stop)
      }
    }
    await idleWorker.stop()

    const bot = await startBotProcess(bench, environment, program)
    const worker = await installation.workerFrom(program, 'failover', {
      ...quiet,
      clusters: configureClusters(installation, '2s'),
    })
    for (const node of cluster.nodes.slice(-runsPerTurn)) {
      await delay(6000)
      // Each node fails just after a poll, so that every run waits equally long for the next one.
      const countPolls = () => paths.filter((path) => path.endsWith('/manager_status')).length
      const pollsBefore = countPolls()
      await until(() => countPolls() > pollsBefore, 'a poll', timeoutMs)
      await delay(300)

      cutPower(cluster, node)
      await cluster.clock.advance(10)
      renewHaTimestamps(cluster)
      await time(alert, () =>
        waitForCard(bot.chat, 'ops', ({ title }) => title.startsWith(`Node ${node.name} offline`)),
      )
    }
    await worker.stop()
    await bot.stop()
  } finally {
    stopCounting()
    await installation.close()
  }
  return runs
}
