/**
 * A proof scenario that kills the worker in the middle of each kind of job. The next worker must finish the job with
 * the same result as an undisturbed run, without repeating any change.
 */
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
/** The most runs per job. Some jobs end early when killed at a certain point, so the later points need another run. */
const maxRounds = 16

/**
 * Kills the worker just before and just after everything that a job stores and every change that it sends to Proxmox.
 * We find these points by watching the job run once, so a new worker is covered automatically.
 */
export const kill: Scenario = {
  name: 'kill',
  what: 'The worker is killed at each step of a job',
  async cases({ short }) {
    if (short) return ['vm start db1']
    const undeclaredWorkers = workerNames.filter((worker) => declared.every((example) => example.worker !== worker))
    return [...oneForEachWorker(declared).map(({ line }) => line), ...undeclaredWorkers]
  },
  async run(name) {
    const example = declared.find(({ line }) => line === name) ?? (await findExample(catalogue, name))
    return example ? killEverywhere(example) : { points: 1, failures: [`no example plans a job of ${name}`] }
  },
}

/**
 * Returns whether we kill the worker at this point. Quorum gives up on a job that is started five times in a row
 * without progress, so we skip two points to avoid killing it twice between two of its last writes.
 */
const isKillPoint = (point: string): boolean => point !== 'after entry' && point !== 'after last card'

async function killEverywhere(example: Typed): Promise<Tried> {
  const calm = await runCalmly(example)
  const points = [...new Set(calm.points)].flatMap((point) => [`before ${point}`, `after ${point}`]).filter(isKillPoint)
  const tried = new Set<string>()
  const failures = new Set<string>()
  for (let round = 0; round < maxRounds && points.some((point) => !tried.has(point)); round++) {
    const { before, outcome } = await runExample(example, (proof) => killOnceAt(proof, tried))
    for (const fault of faultsOf(outcome, calm.outcome, before)) failures.add(`${example.line}: ${fault}`)
    // An interrupted drill restores the cluster and stops. Every other job must finish as if nothing had happened.
    const mayStop = example.worker === 'drill' || example.worker === 'blueprint-validate'
    // If a node's response to its shutdown was lost with the worker, the node can't be queried anymore. The job may
    // then say so, but the cluster must still be off.
    const isUnconfirmed =
      outcome.end.includes('may not be fully shut down') && isDeepStrictEqual(outcome.cluster, calm.outcome.cluster)
    const isOtherEnd = outcome.end !== calm.outcome.end && !mayStop && !isUnconfirmed
    if (isOtherEnd) failures.add(`${example.line}: ended as "${outcome.end}"`)
  }
  for (const point of points) if (!tried.has(point)) failures.add(`${example.line}: never came to ${point}`)
  return { points: tried.size, failures: [...failures] }
}

interface KillOptions {
  /** Returns whether to kill at this point. It is called each time we reach a point that hasn't been tried yet. */
  isWanted?(point: string): boolean
  /** Returns the name under which a point is stored in `tried`. */
  rename?(point: string): string
}

/** Kills the worker at each point that isn't in `tried` yet, and adds the point to that set. */
export function killOnceAt(proof: ProofInstallation, tried: Set<string>, options: KillOptions = {}): void {
  const { isWanted = () => true, rename = (point) => point } = options
  const diesAt = (point: string): boolean => {
    if (tried.has(rename(point)) || !isKillPoint(point) || !isWanted(point)) return false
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
