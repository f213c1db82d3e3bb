import { isDeepStrictEqual } from 'node:util'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import {
  declaredExamples,
  findExample,
  oneForEachWorker,
  runCalmly,
  runExample,
  type Typed,
  workerNames,
} from '../examples.ts'
import { faultsOf } from '../outcome.ts'
import type { ProofInstallation } from '../proof-installation.ts'
import type { Scenario, Tried } from '../scenario.ts'

const catalogue = await loadCatalogue()
const declared = declaredExamples(catalogue)
/** Some jobs end early when they are killed at one point, so that the points after it need another try. */
const maxRounds = 16

/**
 * Kills the worker process right before and right after everything that a job stores and every change that it sends to
 * Proxmox. The points are found by watching the job run once, so that a new worker needs no line here.
 */
export const kill: Scenario = {
  name: 'kill',
  what: 'The worker is killed at each step of a job',
  async cases({ short }) {
    if (short) return ['vm start db1']
    const found = workerNames.filter((worker) => declared.every((example) => example.worker !== worker))
    return [...oneForEachWorker(declared).map(({ line }) => line), ...found]
  },
  async run(name) {
    const example = declared.find(({ line }) => line === name) ?? (await findExample(catalogue, name))
    return example ? killEverywhere(example) : { points: 1, failures: [`no example plans a job of ${name}`] }
  },
}

/**
 * A job that is started five times in a row without getting on is ended. So the process is not killed twice between two of
 * the last things that it stores.
 */
const isTried = (point: string): boolean => point !== 'after entry' && point !== 'after last card'

async function killEverywhere(example: Typed): Promise<Tried> {
  const calm = await runCalmly(example)
  const points = [...new Set(calm.points)].flatMap((point) => [`before ${point}`, `after ${point}`]).filter(isTried)
  const tried = new Set<string>()
  const failures = new Set<string>()
  for (let round = 0; round < maxRounds && points.some((point) => !tried.has(point)); round++) {
    const { before, outcome } = await runExample(example, (proof) => killOnceAt(proof, tried))
    for (const fault of faultsOf(outcome, calm.outcome, before)) failures.add(`${example.line}: ${fault}`)
    // An interrupted drill restores the cluster and stops. Every other job must end as if nothing had happened.
    const mayStop = example.worker === 'drill' || example.worker === 'blueprint-validate'
    // A node whose answer went down with the worker cannot be asked any more. The card says so, and the cluster must be off all the same.
    const isUnconfirmed =
      outcome.end.includes('may not be fully shut down') && isDeepStrictEqual(outcome.cluster, calm.outcome.cluster)
    const isOtherEnd = outcome.end !== calm.outcome.end && !mayStop && !isUnconfirmed
    if (isOtherEnd) failures.add(`${example.line}: ended as "${outcome.end}"`)
  }
  for (const point of points) if (!tried.has(point)) failures.add(`${example.line}: never came to ${point}`)
  return { points: tried.size, failures: [...failures] }
}

interface KillOptions {
  /** Is asked each time that a point comes which was not tried yet. */
  isWanted?(point: string): boolean
  /** The name under which a point is remembered. */
  rename?(point: string): string
}

/** Kills the worker process at each point at which none was killed yet. */
export function killOnceAt(proof: ProofInstallation, tried: Set<string>, options: KillOptions = {}): void {
  const { isWanted = () => true, rename = (point) => point } = options
  const diesAt = (point: string): boolean => {
    if (tried.has(rename(point)) || !isTried(point) || !isWanted(point)) return false
    tried.add(rename(point))
    proof.killWorker()
    return true
  }
  const never = () => new Promise<never>(() => {})
  proof.around = async (what, proceed) => {
    if (diesAt(`before ${what}`)) return never()
    const result = await proceed()
    return diesAt(`after ${what}`) ? never() : result
  }
}
