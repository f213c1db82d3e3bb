import { execFileSync } from 'node:child_process'
import { compareSnapshot } from '../../src/features/watch/compare.ts'
import type { ClusterSnapshot } from '../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../src/features/watch/state.ts'
import { type Figure, named, percentiles, round } from './figures.ts'

const nodes = 64
const guests = 10_000
const rounds = 220
const warmUps = 20
const name = (i: number) => `pve${i}`

/** One look at a cluster of that size; each round of the manager some guests move, as in a busy one. */
function lookAt(round: number): ClusterSnapshot {
  const place = (i: number) => name((i + (i % 100 === 0 ? round : 0)) % nodes)
  return {
    at: 1_800_000_000_000 + round * 2000,
    watchedMs: round * 2000,
    gapMs: 2000,
    ha: [
      { type: 'quorum', node: 'pve0', status: 'OK', quorate: true },
      { type: 'master', node: 'pve0', status: 'pve0 (active, Sun)' },
    ],
    manager: {
      quorate: true,
      answeredBy: 'pve0',
      master: 'pve0',
      timestamp: 1_800_000_000 + round * 2,
      nodes: Object.fromEntries(Array.from({ length: nodes }, (_, i) => [name(i), 'online'])),
      services: Object.fromEntries(
        Array.from({ length: guests }, (_, i) => [
          `vm:${100 + i}`,
          { node: place(i), state: 'started', running: true },
        ]),
      ),
      lrms: {},
    },
    status: {
      cluster: { name: 'main', quorate: true },
      members: Array.from({ length: nodes }, (_, i) => ({ name: name(i), online: true, local: i === 0 })),
    },
    resources: {
      guests: Array.from({ length: guests }, (_, i) => ({
        vmid: 100 + i,
        kind: 'qemu' as const,
        node: place(i),
        status: 'running',
        uptime: 100_000 + round * 2,
      })),
      storages: [],
    },
  }
}

/** The floor: counts the guests whose fields differ between two looks. It stores nothing and makes no event. */
function countChangedRows(before: ClusterSnapshot, now: ClusterSnapshot): number {
  let changed = 0

  const oldServices = before.manager!.services
  const { services } = now.manager!
  for (const sid of Object.keys(services)) {
    const old = oldServices[sid]!
    const { node, state, target } = services[sid]!
    if (old.node !== node || old.state !== state || old.target !== target) changed += 1
  }

  const oldRows = before.resources!.guests
  now.resources!.guests.forEach(({ vmid, name, node, status, haState, uptime }, i) => {
    const old = oldRows[i]!
    const isSameGuest = old.vmid === vmid && old.name === name && old.node === node
    if (!isSameGuest || old.status !== status || old.haState !== haState || old.uptime > uptime) changed += 1
  })
  return changed
}

/**
 * Milliseconds of CPU that `work` takes for each new look. The first looks compile the code and fill the state, so they
 * are left out.
 */
function timeLooks(work: (look: ClusterSnapshot) => void): number[] {
  const spent: number[] = []
  for (let i = 0; i < rounds; i++) {
    const look = lookAt(i)
    const before = process.cpuUsage()
    work(look)
    const { user, system } = process.cpuUsage(before)
    spent.push((user + system) / 1000)
  }
  return spent.slice(warmUps)
}

/**
 * In a process of its own, because the CPU time would include collecting the garbage of the bench's other parts. It
 * still includes the threads of this process's garbage collector, which cause most of the slow polls.
 */
export async function measure(): Promise<Figure[]> {
  return JSON.parse(execFileSync(process.execPath, ['dist/test/bench/run.js', '--program', 'watch-diff']).toString())
}

export function main(): void {
  console.log(JSON.stringify(measureLooks()))
}

/** The watcher's own work on one look, without network and parsing. */
function measureLooks(): Figure[] {
  let state: WatchState | undefined
  let eventCount = 0
  const kept = timeLooks((look) => {
    const comparison = compareSnapshot('main', state, look)
    state = comparison.state
    eventCount = comparison.events.length
  })
  const rssMB = round(process.memoryUsage().rss / 1e6)

  let lastLook: ClusterSnapshot | undefined
  let changedRows = 0
  const bare = timeLooks((look) => {
    changedRows = countChangedRows(lastLook ?? look, look)
    lastLook = look
  })

  const measured = percentiles(kept)
  return [
    {
      name: 'watch-diff',
      what: `CPU from a look at ${nodes} nodes and ${guests} guests under HA to its events, 100 of them moving each time`,
      unit: 'ms',
      samples: kept.length,
      measured,
      floor: named('bare comparison of the rows', percentiles(bare)),
      target: 'p95 < 20 ms',
      holds: measured.p95 < 20,
      details: {
        memoryMB: round(Buffer.byteLength(JSON.stringify(state)) / 1e6),
        rssMB,
        lastLook: { changedRows, events: eventCount },
      },
    },
  ]
}
