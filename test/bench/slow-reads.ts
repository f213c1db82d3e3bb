/**
 * Types the everyday lines into a real bot whose cluster takes 400 ms for each answer, while a worker watches that
 * cluster.
 *
 * The answers in a row are counted from the requests: a request that arrives after an answer was sent continues that
 * answer's chain. The worker reads with the acting token here, which tells its requests from the bot's.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { everydayLines } from '../orders/everyday-lines.ts'
import type { Figure } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { configureClusters, startBotProcess } from './large-cluster.ts'
import { onRequests, type Seen } from './requests.ts'

const answerDelayMs = 400
/** Longer than the bot trusts a check of the quorum, and than it keeps a connection. */
const pauseMs = 3500
/** The bot reads the addresses of the nodes each minute, whatever people type. */
const backgroundPath = '/cluster/config/join'

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ scenario: 'ceph', speed: 1 })
  bench.defer(() => installation.close())
  const { sim } = installation
  await sim.cluster.clock.advance(60)
  sim.cluster.answerDelayMs = answerDelayMs

  const tokens = { read: sim.token, act: sim.token }
  const clusters = configureClusters(installation, '2s').map((cluster) => ({ ...cluster, tokens }))
  await installation.worker('slow', { clusters })
  const { chat } = await startBotProcess(bench, await installation.environment('slow'))

  const figures: Figure[] = []
  for (const [index, { line, title, floor, target }] of everydayLines.entries()) {
    await delay(pauseMs)
    const requests: Seen[] = []
    const stopRecording = onRequests(sim.endpoints, (request) => {
      // The bot has a worker list the backups, which its own token may not see.
      const isForBot = request.tokenId === sim.readToken.id || request.path.endsWith('/content')
      if (isForBot && request.path !== backgroundPath) requests.push(request)
    })

    const beganMs = performance.now()
    const card = await chat.answerTo('admin', line, `line${index}`)
    const ms = Math.round(performance.now() - beganMs)
    stopRecording()
    // An open question would hold back the next lines.
    if (card.state === 'waiting') await chat.answerTo('admin', 'no', `line${index}`)

    const inARow = countInARow(requests)
    figures.push({
      name: `slow-reads: ${line}`,
      what: `answers in a row from the typed line to its card, at ${answerDelayMs} ms each`,
      unit: 'requests',
      samples: 1,
      measured: { inARow },
      floor: { inARow: floor.length },
      target: `at most ${target}`,
      holds: inARow > 0 && inARow <= target && title.test(card.title),
      details: { ms, total: requests.length, peak: countPeak(requests), floor, title: card.title },
    })
  }
  return figures
}

const isAnsweredBy = ({ answeredAt = Infinity }: Seen, atMs: number): boolean => answeredAt <= atMs

function countInARow(requests: readonly Seen[]): number {
  const depths: number[] = []
  for (const { at } of requests) {
    const answeredDepths = depths.filter((_, index) => isAnsweredBy(requests[index]!, at))
    depths.push(1 + Math.max(0, ...answeredDepths))
  }
  return Math.max(0, ...depths)
}

function countPeak(requests: readonly Seen[]): number {
  const countOpen = ({ at }: Seen): number =>
    requests.filter((other) => other.at <= at && !isAnsweredBy(other, at)).length
  return Math.max(0, ...requests.map(countOpen))
}
