import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import type { ClusterSnapshot } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import { ClusterStatusReply } from '../../../src/proxmox/replies/cluster.ts'
import { HaStatusReply, ManagerStatusReply } from '../../../src/proxmox/replies/ha.ts'
import { parseReply } from '../../../src/proxmox/replies/parse.ts'
import { GuestRows } from '../../../src/proxmox/replies/resources.ts'
import { type Frame, loadScenarios, type Scenario } from '../../cluster/ha/scenarios.ts'
import { compare, lineOf, nameOf, type Told } from '../../cluster/ha/story.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'

const scenarios = loadScenarios()
const start = 1_767_225_600

interface Sample {
  frame: Frame
  /** Seconds. */
  at: number
  gap: number
}

/** A recorded moment as the client would have read it. The recordings have no task list. */
function toSnapshot(frame: Frame): ClusterSnapshot {
  const read = <T>(schema: Parameters<typeof parseReply<T>>[0], data: unknown) =>
    parseReply(schema, { method: 'GET', path: '/', endpoint: '', data, total: undefined })
  const time = { at: 0, watchedMs: 0, gapMs: 0 }
  if (!frame.ha) return time
  return {
    ...time,
    ha: read(HaStatusReply, frame.ha),
    manager: read(ManagerStatusReply, frame.manager),
    status: read(ClusterStatusReply, frame.status),
    resources: { guests: read(GuestRows, frame.resources), storages: [] },
  }
}

const parsed = new Map<Frame, ClusterSnapshot>()
function read(frame: Frame): ClusterSnapshot {
  const known = parsed.get(frame) ?? toSnapshot(frame)
  parsed.set(frame, known)
  return known
}

/** At each recorded step twice, as somebody who polls sees a state that lasts. */
const atSteps = (frames: Frame[]): Sample[] =>
  frames.flatMap((frame) => [0, 2].map((later) => ({ frame, at: frame.t + later, gap: 2 })))

const everySeconds = (frames: Frame[], seconds: number): Sample[] => {
  const samples: Sample[] = []
  let next = 0
  for (let at = 0; at <= frames.at(-1)!.t + 30; at += seconds) {
    while (next < frames.length && frames[next]!.t <= at) next += 1
    samples.push({ frame: frames[next - 1]!, at, gap: seconds })
  }
  return samples
}

function play(samples: readonly Sample[]): Told[] {
  let state: WatchState | undefined
  const told: Told[] = []
  for (const { frame, at, gap } of samples) {
    const look = { ...read(frame), at: (start + at) * 1000, watchedMs: at * 1000, gapMs: gap * 1000 }
    // Memory goes through Redis between two looks.
    const compared = compareSnapshot('main', state && (JSON.parse(JSON.stringify(state)) as WatchState), look)
    state = compared.state
    for (const event of compared.events) told.push({ t: frame.t, nodes: frame.nodes, event })
  }
  return told
}

const faults = (scenario: Scenario, told: Told[], early = false) => {
  const { missed, invented } = compare(scenario, told, early)
  return [
    ...missed.map(({ t, kind, subject }) => `${scenario.name}: missed ${t} ${kind} ${subject}`),
    ...invented.map((one) => `${scenario.name}: invented ${lineOf(one)}`),
  ]
}

describe('the 71 recorded scenarios', () => {
  test('are all there', () => expect(scenarios).toHaveLength(71))

  test('at each recorded step: every event once, none invented', () => {
    const rows = scenarios.map((scenario) => {
      const told = play(atSteps(scenario.frames))
      const { matched, hidden, missed, invented } = compare(scenario, told, true)
      const reasons = hidden.map(({ kind, hidden }) => `${kind}: ${hidden}`).join('; ')
      const besides = told.length - matched - invented.length
      return { scenario, told, row: [scenario.name, matched, besides, missed.length, invented.length, reasons] }
    })
    const table = [
      ['scenario', 'headlines', 'besides', 'missed', 'invented', 'not to be seen'],
      ...rows.map(({ row }) => row),
    ]
    console.log(
      table
        .map(([name, ...rest]) =>
          `${String(name).padEnd(64)}${rest.map((cell) => String(cell).padEnd(10)).join('')}`.trimEnd(),
        )
        .join('\n'),
    )
    expect(rows.flatMap(({ scenario, told }) => faults(scenario, told, true))).toEqual([])
  })

  for (const seconds of [...inWholeRun(2), 10]) {
    test(`polled every ${seconds} s`, () => {
      expect(scenarios.flatMap((scenario) => faults(scenario, play(everySeconds(scenario.frames, seconds))))).toEqual(
        [],
      )
    })
  }

  test('with the answers of PVE 8, which have no `fencing` entry and no watchdog states', () => {
    const able = scenarios.filter(({ name }) => !name.startsWith('test-disarm'))
    expect(able.flatMap((scenario) => faults(scenario, play(atSteps(scenario.old)), true))).toEqual([])
  })

  test('the same keys each time, and no key twice', () => {
    for (const { frames } of scenarios) {
      const keys = play(atSteps(frames)).map(({ event }) => event.key)
      expect(new Set(keys).size).toBe(keys.length)
      expect(play(atSteps(frames)).map(({ event }) => event.key)).toEqual(keys)
    }
  })

  test('with any polls left out: no event is invented', async () => {
    const anyLooks = fc
      .record({
        which: fc.nat(scenarios.length - 1),
        seed: fc.array(fc.boolean(), { minLength: 8, maxLength: 40 }),
        seconds: fc.constantFrom(2, 5, 10),
      })
      .map(({ which, seed, seconds }) => {
        const scenario = scenarios[which]!
        const all = everySeconds(scenario.frames, seconds)
        const kept = all.filter((_, i) => seed[i % seed.length])
        return {
          scenario,
          looks: kept.map((sample, i) => ({ ...sample, gap: i === 0 ? seconds : sample.at - kept[i - 1]!.at })),
        }
      })
    await fc.assert(
      fc.property(anyLooks, ({ scenario, looks }) => {
        const told = play(looks)
        const strange = compare(scenario, told).invented.filter((one) => !isShort(one, scenario))
        expect(strange.map((one) => `${scenario.name} ${lineOf(one)}`)).toEqual([])
      }),
      { numRuns: isWholeRun ? 400 : 50 },
    )
  })
})

/** Of a guest that went A → B → C only A → C may have been seen; and where nobody looked, how it went is not said. */
function isShort({ event, t }: Told, { expected }: Scenario): boolean {
  const places = expected.filter(
    ({ subject, kind, t: at }) => subject === event.guest && at <= t && /^guest\.(moved|recovered)$/.test(kind),
  )
  if (event.kind === 'guest.moved' || event.kind === 'guest.recovered') {
    const reached = places.slice(0, places.findLastIndex(({ to }) => to === event.to) + 1)
    return reached.some(({ kind }) => kind === event.kind || event.cause === 'unwatched')
  }
  return expected.some(({ kind, subject, t: at }) => at <= t && `${kind} ${subject}` === nameOf(event))
}
