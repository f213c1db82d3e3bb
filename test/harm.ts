/**
 * Fails a test in which Quorum harms a simulated cluster, unless the test has declared that with `expectHarm`.
 * `src/simulator/model/harm.ts` lists the kinds of harm, and setup.ts runs a `HarmWatch` for each test file.
 *
 * Injected faults don't count, and neither do the raw requests that a test sends with `Caller` or `Player`.
 */
import { channel, subscribe, unsubscribe } from 'node:diagnostics_channel'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Harm, HarmKind } from '../src/simulator/model/harm.ts'

export const harmChannel = 'simulator:harm'
/** Declarations use a channel too, because a test file and setup.ts can have separate instances of this module. */
const declarationChannel = 'test:expected-harm'

/** The `User-Agent` of requests that a test sends in the role of someone other than Quorum. */
export const otherClient = 'another-client'

/** The file in which child processes report the harm to their simulators, one JSON object in each line. */
export const childHarmFile = join(tmpdir(), `quorum-harm-${process.pid}.jsonl`)

/** Allows Quorum to cause these kinds of harm in the current test. Outside a test, it applies to the whole file. */
export function expectHarm(...kinds: HarmKind[]): void {
  channel(declarationChannel).publish(kinds)
}

export const isByQuorum = ({ cause }: Harm): boolean => cause.client !== otherClient

export const describeHarm = ({ kind, subject, node, vmids, cause }: Harm): string =>
  `${kind}: ${subject} on ${node}, guests [${vmids.join(', ')}], after ${cause.call} by ${cause.user ?? cause.client}`

export class HarmWatch {
  readonly #harms: Harm[] = []
  readonly #expectedInFile = new Set<HarmKind>()
  /** Tests that run concurrently share their declarations, because we can't tell which of them has caused a harm. */
  readonly #expectedInTests = new Set<HarmKind>()
  #runningTestCount = 0

  readonly #noteHarm = (harm: unknown): void => void this.#harms.push(harm as Harm)
  readonly #noteDeclaration = (kinds: unknown): void => {
    const expected = this.#runningTestCount > 0 ? this.#expectedInTests : this.#expectedInFile
    for (const kind of kinds as HarmKind[]) expected.add(kind)
  }

  constructor() {
    subscribe(harmChannel, this.#noteHarm)
    subscribe(declarationChannel, this.#noteDeclaration)
  }

  beginTest(): void {
    this.#runningTestCount += 1
  }

  /** Throws if Quorum has caused undeclared harm since the last check. */
  endTest(): void {
    this.#runningTestCount -= 1
    try {
      this.#check()
    } finally {
      if (this.#runningTestCount === 0) this.#expectedInTests.clear()
    }
  }

  /** Stops watching, and throws if there was undeclared harm after the last test. */
  close(): void {
    unsubscribe(harmChannel, this.#noteHarm)
    unsubscribe(declarationChannel, this.#noteDeclaration)
    this.#check()
  }

  #check(): void {
    const isExpected = ({ kind }: Harm): boolean => this.#expectedInFile.has(kind) || this.#expectedInTests.has(kind)
    const harms = [...this.#harms.splice(0), ...takeChildHarms()].filter(isByQuorum)
    const unexpected = harms.filter((harm) => !isExpected(harm))
    if (unexpected.length === 0) return

    const hint = 'Guard against it. If the test causes it on purpose, call expectHarm() from test/harm.ts.'
    throw new Error(['Quorum has harmed the simulated cluster:', ...unexpected.map(describeHarm), hint].join('\n'))
  }
}

function takeChildHarms(): Harm[] {
  if (!existsSync(childHarmFile)) return []

  const lines = readFileSync(childHarmFile, 'utf8').split('\n')
  rmSync(childHarmFile)
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Harm)
}
