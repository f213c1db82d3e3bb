/**
 * What the guards add to the first answer of the commands that start a guest, erase its disks or take a node down.
 *
 * No worker runs, so the bot has to read for itself whatever it needs, and each sample's job or question is cancelled.
 * All guests share one storage and have a fixed address, which is the most work for the guards. `BENCH_BASELINE=FOLDER`
 * names another built checkout, whose bot gets the same lines in turn.
 */
import type { SimCluster } from '../../src/simulator/model/model.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { configOf } from '../features/health/healthy-cluster.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { Chat, isAnswer } from '../fixtures/web-chat.ts'
import { ChatStream } from './chat-stream.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, baselineCli, cli, lineWith } from './installation.ts'
import { configureClusters, largeCluster, size } from './large-cluster.ts'

const smallGuestCount = 50
const maxRatio = 1.1
const maxLargeMs = 3000
const patienceMs = 60_000

const lines: Record<string, string> = {
  'vm start': '/pve vm start dhcp',
  'vm start, fixed address': '/pve vm start fixed',
  'vm delete': '/pve vm delete fixed',
  'node shutdown': '/pve node shutdown pve3',
}

interface Bot {
  chat: Chat
  stream: ChatStream
  knownCards: Set<string>
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const programs = baselineCli ? [cli, baselineCli] : [cli]
  const smallBots: Bot[] = []
  for (const program of programs) smallBots.push(await startBot(bench, program, 'small'))
  const [own, baseline] = await timeLines(smallBots, { warmUps: 30, rounds: 150 }, median)
  await bench.end()

  const slowest = (samples: number[]) => round(Math.max(...samples))
  const [large] = await timeLines([await startBot(bench, cli, 'large')], { warmUps: 0, rounds: 5 }, slowest)

  const isInTime = ([kind, ms]: [string, number]) => ms <= (baseline ? maxRatio * baseline[kind]! : 300)
  const small: Figure = {
    name: 'guards',
    what: `p50 from POST /api/messages to the question or the queued job, with ${smallGuestCount} guests`,
    unit: 'ms',
    samples: 150,
    measured: own!,
    target: baseline ? `${maxRatio} × the other checkout` : '300',
    holds: Object.entries(own!).every(isInTime),
  }
  if (baseline) small.floor = baseline
  return [
    small,
    {
      name: 'guards, large cluster',
      what: `The slowest of the same, beginning with a bot that has read nothing, with ${size}`,
      unit: 'ms',
      samples: 5,
      measured: large!,
      target: String(maxLargeMs),
      holds: Object.values(large!).every((ms) => ms < maxLargeMs),
    },
  ]
}

/** Gives every guest a fixed address, and adds the two stopped VMs that the lines name. */
function addGuests(sim: SimCluster, runningCount: number): void {
  const add = (vmid: number, name: string, state: 'running' | 'stopped') => {
    const keys = { memory: '16', scsi0: `Storage:vm-${vmid}-disk-0,size=1G` }
    return addGuest(sim, { vmid, name, node: `pve${(vmid % 3) + 1}`, state, keys })
  }
  for (let i = 0; i < runningCount; i++) add(1000 + i, `guest-${i}`, 'running')
  add(500, 'fixed', 'stopped')

  for (const { vmid, keys } of configOf(sim).guests.values()) {
    Object.assign(keys, { net0: 'virtio,bridge=vmbr0', ipconfig0: `ip=10.9.${vmid >> 8}.${vmid % 256}/16` })
  }
  add(501, 'dhcp', 'stopped').keys.net0 = 'virtio,bridge=vmbr0'
}

async function startBot(bench: BenchInstallation, program: string, kind: 'small' | 'large'): Promise<Bot> {
  const installation = await TestInstallation.start(
    kind === 'large' ? { scenario: largeCluster(), speed: 1 } : { speed: 1 },
  )
  bench.defer(() => installation.close())
  addGuests(installation.sim.cluster, kind === 'large' ? 0 : smallGuestCount - 2)

  const environment = await installation.environment('guards', { clusters: configureClusters(installation, '5s') })
  const child = bench.spawn([program, 'bot'], environment)
  const { url } = JSON.parse(await lineWith(child, '"web chat"')) as { url: string }
  const stream = await ChatStream.open(url, 'general')
  bench.defer(async () => stream.close())
  return { chat: new Chat(url), stream, knownCards: new Set() }
}

/** Returns, for each bot, the summary of each line's samples in milliseconds. */
async function timeLines(
  bots: readonly Bot[],
  { warmUps, rounds }: { warmUps: number; rounds: number },
  summarize: (samples: number[]) => number,
): Promise<Record<string, number>[]> {
  const sides = bots.map((bot) => ({ bot, summaries: {} as Record<string, number> }))
  for (const [kind, line] of Object.entries(lines)) {
    const samples = sides.map((): number[] => [])
    for (let i = 0; i < warmUps + rounds; i++) {
      for (const [side, { bot }] of sides.entries()) samples[side]!.push(await takeSample(bot, line))
    }
    for (const [side, { summaries }] of sides.entries()) summaries[kind] = summarize(samples[side]!.slice(warmUps))
  }
  return sides.map(({ summaries }) => summaries)
}

async function takeSample({ chat, stream, knownCards }: Bot, line: string): Promise<number> {
  const startMs = performance.now()
  await chat.say('admin', line)
  // The state `running` only says that the bot is still reading the cluster.
  const { at, listed: card } = await stream.next(
    (listed) => isAnswer(listed) && !knownCards.has(listed.id) && listed.message.state !== 'running',
    patienceMs,
  )
  knownCards.add(card.id)
  if (card.message.error) throw new Error(`"${line}" was refused: ${card.message.error.says}`)

  const cancel = card.message.actions!.find(({ id }) => id.startsWith('cancel'))!
  await chat.click('admin', card.id, cancel.id)
  await stream.next(({ id, message }) => id === card.id && message.state !== card.message.state, patienceMs)
  return at - startMs
}
