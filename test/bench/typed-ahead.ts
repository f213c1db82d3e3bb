/**
 * What it costs that a line looks for jobs to wait for.
 *
 * No worker runs while lines are timed, so the number of unfinished jobs is exact: the backlog stays queued, and each
 * sample's job is cancelled. `BENCH_BASELINE=FOLDER` names another checkout, built with `npm run build -- --bundle`,
 * whose bot gets the same lines in turn.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { realTakeover, TestInstallation } from '../fixtures/test-installation.ts'
import { Chat, isAnswer, type Listed } from '../fixtures/web-chat.ts'
import { ChatStream } from './chat-stream.ts'
import { type Figure, median } from './figures.ts'
import { type BenchInstallation, baselineCli, cli, lineWith } from './installation.ts'
import { onRequests } from './requests.ts'

const backlogSize = 300
const warmUps = 10
const rounds = 50
const waitingCount = 5
const windowMs = 10_000
const patienceMs = 20_000
const maxRatio = 1.1

const lines: Record<string, string> = {
  'vm list': '/pve vm list',
  status: '/pve status',
  down: '/pve down',
  'vm start': '/pve vm start guest-0',
  'vm create': '/pve vm create name:fresh disk:1G memory:512M',
}

interface Bot {
  installation: TestInstallation
  chat: Chat
  stream: ChatStream
  knownCards: Set<string>
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const own = await startBot(cli, bench)
  const bots = [own]
  if (baselineCli) bots.push(await startBot(baselineCli, bench))

  const idle = await timeAnswers(bots, 0)
  bench.say(`ordering ${backlogSize} jobs`)
  for (let i = 1; i <= backlogSize; i++) await Promise.all(bots.map((bot) => say(bot, `/pve vm start guest-${i}`)))

  return [idle, await timeAnswers(bots, backlogSize), await countWaitingRequests(own)]
}

async function startBot(program: string, bench: BenchInstallation): Promise<Bot> {
  const installation = await TestInstallation.start()
  bench.defer(() => installation.close())
  for (let i = 0; i <= backlogSize; i++) {
    const guest = { vmid: 1000 + i, name: `guest-${i}`, node: `pve${(i % 3) + 1}`, keys: { memory: '16' } }
    addGuest(installation.sim.cluster, { ...guest, state: 'stopped' })
  }

  const child = bench.spawn([program, 'bot'], { ...(await installation.environment('ahead')), ...realTakeover })
  const { url } = JSON.parse(await lineWith(child, '"web chat"')) as { url: string }
  const stream = await ChatStream.open(url, 'general')
  bench.defer(async () => stream.close())
  return { installation, chat: new Chat(url), stream, knownCards: new Set() }
}

async function say({ chat, stream, knownCards }: Bot, line: string): Promise<{ card: Listed; tookMs: number }> {
  const startMs = performance.now()
  await chat.say('operator', line)
  const { at, listed: card } = await stream.next((listed) => isAnswer(listed) && !knownCards.has(listed.id), patienceMs)
  knownCards.add(card.id)
  if (card.message.error) throw new Error(`"${line}" was refused: ${card.message.error.says}`)
  return { card, tookMs: at - startMs }
}

async function takeSample(bot: Bot, line: string): Promise<number> {
  const { card, tookMs } = await say(bot, line)
  const waitWhile = async (state: string): Promise<Listed> =>
    (await bot.stream.next(({ id, message }) => id === card.id && message.state !== state, patienceMs)).listed

  const { message } = card.message.state === 'running' ? await waitWhile('running') : card
  if (message.state === 'queued') {
    await bot.chat.click('operator', card.id, 'cancel')
    await waitWhile('queued')
  }
  return tookMs
}

async function timeAnswers(bots: readonly Bot[], jobCount: number): Promise<Figure> {
  const measured: Record<string, number> = {}
  const floor: Record<string, number> = {}

  for (const [kind, line] of Object.entries(lines)) {
    const sides = bots.map((bot) => ({ bot, samples: [] as number[] }))
    for (let i = 0; i < warmUps + rounds; i++) {
      for (const { bot, samples } of sides) samples.push(await takeSample(bot, line))
    }

    const [ownMs, baselineMs] = sides.map(({ samples }) => median(samples.slice(warmUps)))
    measured[kind] = ownMs!
    if (baselineMs !== undefined) floor[kind] = baselineMs
  }

  const hasBaseline = bots.length > 1
  return {
    name: `typed-ahead, ${jobCount} jobs`,
    what: `p50 from POST /api/messages to the first card of a line that waits for none of its person's ${jobCount} jobs`,
    unit: 'ms',
    samples: rounds,
    measured,
    floor,
    target: hasBaseline ? `${maxRatio} × the other checkout` : '300',
    holds: Object.entries(measured).every(([kind, ms]) => ms <= (hasBaseline ? maxRatio * floor[kind]! : 300)),
  }
}

async function countWaitingRequests(bot: Bot): Promise<Figure> {
  async function listPathsDuring(act: () => Promise<void>): Promise<string[]> {
    const paths: string[] = []
    const stop = onRequests(bot.installation.sim.endpoints, ({ path }) => void paths.push(path))
    await act().finally(stop)
    // The bot reads the list of nodes once a minute in any case, and that read may fall into either window.
    return paths.filter((path) => path !== '/cluster/config/join')
  }

  const idle = await listPathsDuring(() => sleep(windowMs))
  const onArrival = await listPathsDuring(async () => {
    for (let i = 1; i <= waitingCount; i++) {
      // Its guest is still stopped, so a line that did not wait would not be queued.
      const { card } = await say(bot, `/pve vm reboot guest-${i}`)
      if (card.message.state !== 'queued') throw new Error(`a line did not wait: ${card.message.title}`)
    }
  })
  const waiting = await listPathsDuring(() => sleep(windowMs))

  return {
    name: 'typed-ahead, requests',
    what: `Requests of the bot to Proxmox in ${windowMs / 1000} s, while ${waitingCount} lines wait for jobs`,
    unit: 'requests',
    samples: 1,
    measured: { all: waiting.length },
    floor: { all: idle.length },
    target: 'no more than without the lines',
    holds: waiting.length <= idle.length,
    details: { 'when the lines arrived': onArrival.length, 'while they waited': waiting, 'without them': idle },
  }
}
