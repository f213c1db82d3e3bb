/**
 * Finds and runs a chat command for each kind of job, so that the proof suite (`npm run proof`) can inject faults into
 * all of them.
 *
 * The commands come from the examples in the command definitions. Some examples declare which worker they start. For
 * the other workers, we try their commands' examples in each cluster situation (see situations.ts) until one starts it.
 */
import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import type { Catalogue } from '../../src/syntax/catalogue.ts'
import { clusterState } from './cluster-state.ts'
import { type Outcome, outcomeOf } from './outcome.ts'
import type { ProofInstallation } from './proof-installation.ts'
import { openSituation, type SituationName, situations } from './situations.ts'

/** A command that starts a job of `worker` when it is typed in `situation`. */
export interface Typed {
  worker: string
  line: string
  situation: SituationName
}

const workerFiles = readdirSync(new URL('../../workers/', import.meta.url), { recursive: true, encoding: 'utf8' })

/**
 * Workers that no command starts. They run the steps of `backup-verify`, and restore-tests.long.test.ts kills them at
 * each step.
 */
const unorderedWorkers = ['restore-test-run', 'restore-test-cleanup']

/** The names of all other workers. A worker's name is its file name without the folder and extension. */
export const workerNames: readonly string[] = workerFiles
  .filter((file) => /(?<!\.d|\.text)\.[jt]s$/.test(file))
  .map((file) => basename(file).replace(/\.[jt]s$/, ''))
  .filter((name) => !unorderedWorkers.includes(name))
  .sort()

/** Commands that can't be examples in their definition, because they contain the address of a simulated host. */
const linesWithAddress: readonly Typed[] = [
  { worker: 'cluster-join-address', line: 'cluster join {pve2}', situation: 'a first node' },
]

/** Returns the examples that declare which worker they start. These all work on a healthy cluster. */
export const declaredExamples = (catalogue: Catalogue): Typed[] =>
  catalogue.entries
    .filter(({ path, file }) => path === file)
    .flatMap(({ command }) => command.examples)
    .flatMap(({ input, plans }) => (plans === undefined ? [] : [{ worker: plans, line: input, situation: 'in order' }]))

/** Keeps only the last example for each worker. */
export const oneForEachWorker = (examples: readonly Typed[]): Typed[] => [
  ...new Map(examples.map((example) => [example.worker, example])).values(),
]

/** Returns the examples of all commands that may start a job of this worker. */
export function examplesOf(catalogue: Catalogue, worker: string): string[] {
  const wanted = catalogue.worker(worker)
  return catalogue.entries
    .flatMap(({ command }) => (command.workers?.some((candidate) => candidate === wanted) ? command.examples : []))
    .concat(catalogue.entries.flatMap(({ command }) => command.examples.filter(({ plans }) => plans === worker)))
    .map(({ input }) => input)
}

/** Tries the worker's examples in each situation until one starts its job. Returns `undefined` if none does. */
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

/** The result of running an example's job. */
export interface Ran {
  /** Everything that the job stored or sent, in order. These are the points at which a fault can be injected. */
  points: string[]
  /** The cluster's state before the command. */
  before: string[]
  outcome: Outcome
}

/** Runs an example's job on a new cluster. `disturb` is called before the job runs, to set up the faults. */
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

/**
 * Runs an example without faults, as a baseline for comparison.
 * @throws Error if the job doesn't succeed even then
 */
export async function runCalmly(example: Typed): Promise<Ran> {
  const ran = await runExample(example)
  if (/^(?:ok|warning)/.test(ran.outcome.end)) return ran
  throw new Error(`${example.line} ends without any trouble as ${ran.outcome.end}`)
}
