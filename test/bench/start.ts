import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { startSim } from '../../src/simulator/sim.ts'
import { startDiscord } from '../stand-ins/discord/index.ts'
import { startSlack } from '../stand-ins/slack/index.ts'
import type { StartOrders } from './bare-start.ts'
import { type Figure, median, round } from './figures.ts'
import { type BenchInstallation, cli, ended, lineWith, told } from './installation.ts'
import { findStartLibraries } from './start-libraries.ts'

const runCount = 5
const idleMs = 20_000
const targetTimesFloor = 1.5
const targetMb = 220

/**
 * How long `quorum start` takes with each chat beside its floor, and the memory of all its processes when nothing
 * happens. The figures are medians. Unlike the floor, Quorum also compiles its code, checks the configuration, indexes
 * the phrases, connects the chat and begins to watch.
 */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const sim = await startSim({ port: 0 })
  const slack = await startSlack({ users: [], channels: [] })
  const discord = await startDiscord({ users: [], channels: [] })
  for (const server of [sim, slack, discord]) bench.defer(() => server.close())
  const anyPort = { listen: '127.0.0.1:0' }
  const chats = {
    web: anyPort,
    slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
  }
  const startMs: Record<string, number> = {}
  const floorMs: Record<string, number> = {}
  const timesFloor: Record<string, number> = {}
  const libraries: Record<string, string[]> = {}
  const idleMb: Record<string, number> = {}
  for (const [name, chat] of Object.entries(chats)) {
    const folder = await bench.folder()
    const env = { QUORUM_DATA: folder, QUORUM_CONFIG: join(folder, 'quorum.yaml') }
    const clusters = [{ name: 'main', endpoints: sim.endpoints, token: sim.token, tls: { ca: 'ca.pem' } }]
    await writeFile(join(folder, 'ca.pem'), sim.ca)
    await writeFile(
      env.QUORUM_CONFIG,
      JSON.stringify({ clusters, chat: { [name]: chat }, http: { ...anyPort, monitoring: anyPort } }),
    )
    libraries[name] = await findStartLibraries(bench, env)
    const floorOrders = { folder: await bench.folder(), libraries: libraries[name] }

    // The two take turns, so that other load on the machine slows both.
    const timesMs: number[] = []
    const floorTimesMs: number[] = []
    for (let run = 1; run <= runCount; run++) {
      floorTimesMs.push(await timeFloorMs(bench, floorOrders))

      const startedAt = performance.now()
      const quorum = bench.spawn([cli, 'start'], env)
      await lineWith(quorum, 'Quorum is ready')
      timesMs.push(performance.now() - startedAt)
      if (run === runCount) {
        await delay(idleMs)
        idleMb[name] = round((await residentBytes(quorum.pid!)) / 1e6)
      }
      await ended(quorum)
    }

    startMs[name] = median(timesMs)
    floorMs[name] = median(floorTimesMs)
    timesFloor[name] = round(startMs[name] / floorMs[name])
    bench.say(`${name}: ready after ${startMs[name]} ms, floor ${floorMs[name]} ms, ${idleMb[name]} MB`)
  }
  return [
    {
      name: 'start',
      what: 'median time from starting `quorum start` with a private Redis until it prints that it is ready',
      unit: 'ms',
      samples: runCount,
      measured: startMs,
      floor: floorMs,
      target: `at most ${targetTimesFloor} × a process that only imports the same libraries and starts Redis`,
      holds: Math.max(...Object.values(timesFloor)) <= targetTimesFloor,
      details: { timesFloor, libraries },
    },
    {
      name: 'idle-memory',
      what: `resident memory of \`quorum start\` and its Redis after ${idleMs / 1000} s of watching three nodes`,
      unit: 'MB',
      samples: 1,
      measured: idleMb,
      target: `< ${targetMb}`,
      holds: Math.max(...Object.values(idleMb)) < targetMb,
    },
  ]
}

async function timeFloorMs(bench: BenchInstallation, orders: StartOrders): Promise<number> {
  const startedAt = performance.now()
  const floor = bench.fork('bare-start', orders)
  await told(floor)
  const timeMs = performance.now() - startedAt

  await ended(floor)
  return timeMs
}

/** Of a process and all that it has started. */
export async function residentBytes(pid: number): Promise<number> {
  const { stdout } = await promisify(execFile)('ps', ['-A', '-o', 'pid=,ppid=,rss='])
  const rows = stdout
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number))
  const ownKiB = (id: number) => rows.find(([own]) => own === id)?.[2] ?? 0
  const totalKiB = (id: number): number =>
    rows.filter(([, parent]) => parent === id).reduce((sum, [child]) => sum + totalKiB(child!), ownKiB(id))
  return totalKiB(pid) * 1024
}
