import { setTimeout as delay } from 'node:timers/promises'
import { Agent, request } from 'undici'
import { addGuest } from '../cluster/ha/recorded-site.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { type Figure, median, named, percentiles, round } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { answering, onRequests, type Seen } from './requests.ts'

const guests = 1000
const changes = 12
const pollMs = 2000
const overMs = 300
const token = 'quorum@pve!read'
const vmids = Array.from({ length: guests }, (_, i) => 1000 + i)

/**
 * From a change that the API shows to the message that people can read: a worker process, a bot and the web chat, at
 * the default beat; beside somebody who asks for each guest of the same cluster at the same beat, and tells nobody. The
 * cluster's clock stands still, so that nothing but the change happens.
 *
 * The floor of a change is its wait for the next poll, plus the time in which the simulator was answering requests from
 * then until the message: what would remain if worker, Redis and bot took no time.
 */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed: 0 })
  bench.defer(() => installation.close())
  const { config } = installation.sim.cluster.nodes[0]!
  for (const vmid of vmids) {
    addGuest(installation.sim.cluster, config, {
      vmid,
      node: 'pve1',
      name: `vm${vmid}`,
      cores: 1,
      gigabytes: 1,
      running: true,
    })
  }
  config.ha.manager.service_status = Object.fromEntries(vmids.map((vmid) => [`vm:${vmid}`, service('started')]))
  const counted = counter(installation)
  const ours = await watched(installation, counted)
  bench.say('now a poller that asks for each guest')
  const theirs = await polled(installation, counted)
  const measured = percentiles(ours.spent)
  const slowest = ours.breakdowns.toSorted((a, b) => b.total - a.total)[0]!
  const parts = Object.keys(slowest) as (keyof Breakdown)[]
  const medians = Object.fromEntries(parts.map((part) => [part, median(ours.breakdowns.map((one) => one[part]))]))
  const target = pollMs + overMs
  return [
    {
      name: 'watch-latency',
      what: 'a change that the API shows → the message is in the chat, through worker, Redis and bot, at 2 s',
      unit: 'ms',
      samples: ours.spent.length,
      measured,
      floor: {
        ...named('wait for the poll, and the answers', percentiles(ours.breakdowns.map(({ floor }) => floor))),
        'the same for a change right after a poll': pollMs + medians.answering!,
        ...named('per-guest poller, until it has seen it', percentiles(theirs.spent)),
      },
      target: `p95 < ${target} ms`,
      holds: measured.p95 < target,
      details: {
        guests,
        'first change': ours.breakdowns[0],
        'slowest change': slowest,
        medians,
        'requests a second': ours.requests,
        'requests a second, per-guest poller': theirs.requests,
      },
    },
  ]
}

interface Run {
  spent: number[]
  requests: number
}

type Breakdown = ReturnType<typeof breakDown>

/** Splits the time of a change into four stages, by the requests that the simulator got since the change. */
function breakDown(requests: readonly Seen[], changedAt: number, shownAt: number) {
  // A poll that was under way at the change can have seen it.
  const polledAt = requests.find(({ path }) => path.endsWith('/manager_status'))?.at ?? changedAt
  const sincePoll = requests.filter(({ at }) => at >= polledAt)

  // Before an incident is stored, the cluster is read: its status, then its resources, then the node's own guests.
  const guestList = sincePoll.find(({ path }) => path === '/nodes/pve1/qemu')
  const status = guestList && sincePoll.findLast(({ path, at }) => path === '/cluster/status' && at < guestList.at)
  const readFrom = status?.at ?? shownAt
  const readUntil = guestList?.answeredAt ?? shownAt
  const answeringMs = answering(sincePoll, shownAt)
  return {
    total: round(shownAt - changedAt),
    '1. wait for the poll': round(polledAt - changedAt),
    '2. poll, compare, store the event': round(readFrom - polledAt),
    '3. read the guests': round(readUntil - readFrom),
    '4. store the incident, deliver, fetch the message': round(shownAt - readUntil),
    answering: round(answeringMs),
    floor: round(polledAt - changedAt + answeringMs),
  }
}

const service = (state: string) => ({ node: 'pve1', state, uid: 'u' })

/** How many requests a second the cluster got since it was asked last. */
function counter({ sim }: TestInstallation): () => number {
  let count = 0
  let since = performance.now()
  onRequests(sim.endpoints, () => count++)
  return () => {
    const rate = round((count / (performance.now() - since)) * 1000)
    count = 0
    since = performance.now()
    return rate
  }
}

async function watched(installation: TestInstallation, counted: () => number) {
  const more = { channels: [{ cluster: 'main', post: ['web:ops'] }] }
  const bot = await installation.bot('latency', more)
  const worker = await installation.worker('latency', more)
  const { ha } = installation.sim.cluster.nodes[0]!.config
  let after = 0
  /** News of this guest since the last ones. */
  const isTold = async (guest: string) => {
    const news = await bot.messages('ops', after)
    after = Math.max(after, ...news.map(({ seq }) => seq))
    return JSON.stringify(news).includes(guest)
  }
  const breakdowns: Breakdown[] = []
  await delay(pollMs * 3)
  counted()
  const spent = await changed(async (vmid) => {
    const seen: Seen[] = []
    const stopRecording = onRequests(installation.sim.endpoints, (one) => seen.push(one))
    const changedAt = performance.now()
    ha.manager.service_status = { ...ha.manager.service_status, [`vm:${vmid}`]: service('error') }
    await until(() => isTold(`vm:${vmid}`), `news of ${vmid}`)
    breakdowns.push(breakDown(seen, changedAt, performance.now()))
    stopRecording()
  })
  const requests = counted()
  await worker.stop()
  await bot.close()
  return { spent, requests, breakdowns }
}

/**
 * Somebody who asks for the state of each guest, ten at a time, and begins again every two seconds where that is
 * enough.
 */
async function polled(installation: TestInstallation, counted: () => number): Promise<Run> {
  const { sim } = installation
  const dispatcher = new Agent({ connect: { ca: sim.ca }, connections: 10 })
  const headers = { authorization: `PVEAPIToken=${token}=${sim.readToken.secret}` }
  const seen = new Set<number>()
  let isOver = false
  const lane = async (left: number[]) => {
    for (let vmid = left.pop(); vmid !== undefined && !isOver; vmid = left.pop()) {
      const path = `${sim.endpoints[0]}/api2/json/nodes/pve1/qemu/${vmid}/status/current`
      const { data } = (await (await request(path, { dispatcher, headers })).body.json()) as {
        data: { status: string }
      }
      if (data.status === 'stopped') seen.add(vmid)
    }
  }
  const polling = async () => {
    while (!isOver) {
      const began = performance.now()
      const left = [...vmids]
      await Promise.all(Array.from({ length: 10 }, () => lane(left)))
      await delay(Math.max(0, pollMs - (performance.now() - began)))
    }
  }
  const done = polling()
  await delay(pollMs)
  counted()
  const spent = await changed(async (vmid) => {
    sim.cluster.nodes[0]!.processes.delete(vmid)
    await until(() => seen.has(vmid), `the stop of ${vmid}`)
  })
  const requests = counted()
  isOver = true
  await done
  await dispatcher.close()
  return { spent, requests }
}

/** How long each change took to be noticed, spread over the beat so that no phase of it is preferred. */
async function changed(change: (vmid: number) => Promise<void>): Promise<number[]> {
  const spent: number[] = []
  for (let i = 0; i < changes; i++) {
    await delay((i * 370) % pollMs)
    const began = performance.now()
    // Anywhere in the list.
    await change(vmids[(i * 389) % guests]!)
    spent.push(performance.now() - began)
  }
  return spent
}
