import { compareSnapshot } from '../../src/features/watch/compare.ts'
import type { ClusterSnapshot } from '../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../src/features/watch/state.ts'
import { type Figure, percentiles, round } from './figures.ts'

const nodes = 64
const guests = 10_000
const rounds = 220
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

/** The watcher's own work on one look, without network and parsing. */
export async function measure(): Promise<Figure[]> {
  let state: WatchState | undefined
  const spent: number[] = []
  for (let i = 0; i < rounds; i++) {
    const look = lookAt(i)
    const before = process.cpuUsage()
    state = compareSnapshot('main', state, look).state
    const { user, system } = process.cpuUsage(before)
    spent.push((user + system) / 1000)
  }
  // The first looks compile the code, and fill the state.
  const kept = spent.slice(20)
  const measured = percentiles(kept)
  return [
    {
      name: 'watch-diff',
      what: `CPU from a look at ${nodes} nodes and ${guests} guests under HA to its events, 100 of them moving each time`,
      unit: 'ms',
      samples: kept.length,
      measured,
      target: 'p95 < 20 ms',
      holds: measured.p95 < 20,
      details: {
        memoryMB: round(Buffer.byteLength(JSON.stringify(state)) / 1e6),
        rssMB: round(process.memoryUsage().rss / 1e6),
      },
    },
  ]
}
