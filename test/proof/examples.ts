import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import type { Catalogue } from '../../src/syntax/catalogue.ts'
import { clusterState } from './cluster-state.ts'
import { type Outcome, outcomeOf } from './outcome.ts'
import type { ProofInstallation } from './proof-installation.ts'
import { openSituation, type SituationName, situations } from './situations.ts'

/** A line that plans a job of this worker, in the situation in which it does. */
export interface Typed {
  worker: string
  line: string
  situation: SituationName
}

const workerFiles = readdirSync(new URL('../../workers/', import.meta.url), { recursive: true, encoding: 'utf8' })

/** No line orders these. They run the steps of `backup-verify`, and restore-tests.long.test.ts kills a run at each of them. */
const unorderedWorkers = ['restore-test-run', 'restore-test-cleanup']

/** Every other worker by its name, which is that of its file without the folder. */
export const workerNames: readonly string[] = workerFiles
  .filter((file) => /(?<!\.d)\.[jt]s$/.test(file))
  .map((file) => basename(file).replace(/\.[jt]s$/, ''))
  .filter((name) => !unorderedWorkers.includes(name))
  .sort()

/** Lines that cannot be examples of their commands, since they name the address of a simulated host. */
const linesWithAddress: readonly Typed[] = [
  { worker: 'cluster-join-address', line: 'cluster join {pve2}', situation: 'a first node' },
]

/** The examples that say themselves which worker they plan: those work on a cluster that is in order. */
export const declaredExamples = (catalogue: Catalogue): Typed[] =>
  catalogue.entries
    .filter(({ path, file }) => path === file)
    .flatMap(({ command }) => command.examples)
    .flatMap(({ input, plans }) => (plans === undefined ? [] : [{ worker: plans, line: input, situation: 'in order' }]))

/** The last of these examples for each worker. */
export const oneForEachWorker = (examples: readonly Typed[]): Typed[] => [
  ...new Map(examples.map((example) => [example.worker, example])).values(),
]

/** The examples of all commands that may plan a job of this worker. */
export function examplesOf(catalogue: Catalogue, worker: string): string[] {
  const wanted = catalogue.worker(worker)
  return catalogue.entries
    .flatMap(({ command }) => (command.workers?.some((one) => one === wanted) ? command.examples : []))
    .concat(catalogue.entries.flatMap(({ command }) => command.examples.filter(({ plans }) => plans === worker)))
    .map(({ input }) => input)
}

/** Types these examples in one situation after the other, until one plans a job of the worker. */
export async function findExample(catalogue: Catalogue, worker: string): Promise<Typed | undefined> {
  const withAddress = linesWithAddress.find((typed) => typed.worker === worker)
  if (withAddress) return withAddress

  const lines = examplesOf(catalogue, worker)
  if (lines.length === 0) return undefined
  for (const situation of Object.keys(situations) as SituationName[]) {
    const proof = await openSituation(situation)
    try {
      for (const line of lines) {
        if ((await proof.workerOf(await proof.order(line))) === worker) return { worker, line, situation }
      }
    } finally {
      await proof.close()
    }
  }
  return undefined
}

export interface Ran {
  /** What the job has stored and sent, in order. */
  points: string[]
  /** The cluster before the order. */
  before: string[]
  outcome: Outcome
}

/** Runs the job of an example in a cluster of its own. `disturb` prepares what goes wrong meanwhile. */
export async function runExample(
  { line, situation }: Typed,
  disturb: (proof: ProofInstallation) => void = () => {},
): Promise<Ran> {
  const proof = await openSituation(situation)
  try {
    const before = clusterState(proof.installation.sim.cluster)
    const card = await proof.order(line)
    disturb(proof)
    const points: string[] = []
    const { around } = proof
    proof.around = (what, proceed) => {
      points.push(what)
      return around(what, proceed)
    }
    return { points, before, outcome: await outcomeOf(proof, await proof.runToEnd(card)) }
  } finally {
    await proof.close()
  }
}

/** The same without trouble, to compare with. @throws Error if the job does not end well even then */
export async function runCalmly(example: Typed): Promise<Ran> {
  const ran = await runExample(example)
  if (/^(?:ok|warning)/.test(ran.outcome.end)) return ran
  throw new Error(`${example.line} ends without any trouble as ${ran.outcome.end}`)
}
