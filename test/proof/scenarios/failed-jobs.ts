/**
 * A proof scenario that makes each kind of job fail after each of its writes to Proxmox, and checks that the job's
 * final chat message (card) matches what happened in the simulator.
 *
 * The jobs come from the commands' examples, and we find their writes by watching one undisturbed run. A new command or
 * worker is therefore covered automatically.
 */
import { isDeepStrictEqual } from 'node:util'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import type { Message } from '../../../src/core/message.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { createRandom } from '../../../src/simulator/base/random.ts'
import type { InterceptedCall } from '../../../src/simulator/model/intercept.ts'
import type { TaskRecord } from '../../../src/simulator/model/task-record.ts'
import { settle } from '../../../src/simulator/saved-cluster.ts'
import { isTaskRunning } from '../../../src/simulator/system/tasks.ts'
import { en } from '../../../src/text/en.ts'
import { clusterState } from '../cluster-state.ts'
import { declaredExamples, findExample, oneForEachWorker, type Typed, workerNames } from '../examples.ts'
import type { ProofInstallation } from '../proof-installation.ts'
import { openRepeatableJob, type RepeatableJob } from '../repeatable-job.ts'
import type { Scenario, Tried } from '../scenario.ts'

interface Trial {
  /** The kind of fault. In every case, Proxmox still carries out the write itself. */
  fault: 'later calls fail' | 'the answer is lost' | 'the task fails' | 'later writes are refused'
  /** The index of the write at which the fault begins, counting from 0. */
  write: number
}

/** What we observed during one run. */
interface Traffic {
  writes: { call: string; startsTask: boolean }[]
  failedCalls: string[]
  /** When the fault began, on the cluster's clock. Infinite until then. */
  faultAtSeconds: number
}

interface RunResult extends Traffic {
  card: Message
  hasChanged: boolean
  errors: unknown[]
}

const catalogue = await loadCatalogue()
const declared = declaredExamples(catalogue)

const sampleSeed = 1
const sampledExamples = 4
const sampledTrials = 3
/** How far each failed call advances the worker's clock, so that the job soon gives up waiting. */
const failedCallMs = 20_000
/**
 * Returns whether a request polls a task. We don't fail these, because a job follows its task for as long as it takes.
 */
const followsTask = ({ path, params }: InterceptedCall): boolean =>
  /^\/nodes\/[^/]+\/tasks/.test(path) && !('typefilter' in params)
/** How long after the fault we cancel a job that is still waiting, for example for a user's decision. */
const patienceSeconds = 400

/**
 * The card must not say that nothing was left behind if the cluster has changed, and must not be green unless the job
 * has read its result back.
 */
export const failedJobs: Scenario = {
  name: 'failed-jobs',
  what: 'A job fails after each of its writes',
  cases: async ({ short }) => (short ? ['sample'] : workerNames),
  async run(name) {
    if (name === 'sample') return trySample()

    const example =
      oneForEachWorker(declared).find(({ worker }) => worker === name) ?? (await findExample(catalogue, name))
    if (!example) return { points: 1, failures: [`no example plans a job of ${name}`] }
    return tryExample(example, (trials) => trials)
  },
}

async function trySample(): Promise<Tried> {
  const random = createRandom(sampleSeed)
  const sum: Tried = { points: 0, failures: [] }
  for (const example of random.shuffle(oneForEachWorker(declared)).slice(0, sampledExamples)) {
    const { points, failures } = await tryExample(example, (trials) => random.shuffle(trials).slice(0, sampledTrials))
    sum.points += points
    sum.failures.push(...failures)
  }
  return sum
}

async function tryExample(example: Typed, choose: (trials: Trial[]) => Trial[]): Promise<Tried> {
  const { line } = example
  const job = await openRepeatableJob(example)
  try {
    await job.rewind()
    const calm = await runJob(job)
    if (!['ok', 'warning'].includes(calm.card.state)) throw new Error(`${line}: ${JSON.stringify(calm.card)}`)

    const trials = choose(listTrials(calm))
    const failures: string[] = []
    for (const trial of trials) {
      await job.rewind()
      const ran = await runJob(job, trial)
      const problems = findProblems(ran, trial)

      const trialName = `${line}: ${trial.fault} at ${calm.writes[trial.write]!.call}`
      if (problems.length > 0) failures.push(`${trialName}: "${ran.card.title}" ${problems.join('; ')}`)
    }
    return { points: trials.length, failures }
  } finally {
    await job.close()
  }
}

function listTrials({ writes }: Traffic): Trial[] {
  return writes.flatMap(({ startsTask }, write) => {
    const faults: Trial['fault'][] = ['later calls fail', 'the answer is lost']
    if (startsTask) faults.push('the task fails')
    if (write < writes.length - 1) faults.push('later writes are refused')
    return faults.map((fault) => ({ fault, write }))
  })
}

const isOutage = ({ fault }: Trial): boolean => fault === 'later calls fail' || fault === 'the answer is lost'

function findProblems({ card, hasChanged, writes, failedCalls, errors }: RunResult, trial: Trial): string[] {
  const leftovers = card.fields?.find(({ name }) => name === en.common.left)?.value
  const problems = errors.map((error) => `unexpected error: ${error}`)

  if (hasChanged && leftovers === en.common.nothingLeft) problems.push('says "nothing", but the cluster has changed')
  if (card.state === 'failed' && leftovers === undefined) problems.push('does not say what is left')
  if (card.state === 'ok' && isOutage(trial))
    problems.push(`is green without a read-back (failed: ${[...new Set(failedCalls)]})`)

  // Also report the cases in which the trial would pass without having tested anything.
  if (writes.length <= trial.write) problems.push('never came to that write')
  if (leftovers?.includes(en.common.journalLost)) problems.push('took the rewind for a loss of data')
  return problems
}

async function runJob({ proof, run }: RepeatableJob, trial?: Trial): Promise<RunResult> {
  const { cluster } = proof.installation.sim
  const before = clusterState(cluster)

  const traffic = disturb(proof, trial)
  const card = await run(() => cluster.clock.now() > traffic.faultAtSeconds + patienceSeconds)
  delete cluster.intercept

  // Let the cluster settle, because a task that the job lost track of may still make its change.
  await proof.whilePaused(() => settle(cluster))
  const hasChanged = !isDeepStrictEqual(before, clusterState(cluster))
  return { ...traffic, card, hasChanged, errors: proof.faults.splice(0) }
}

/** Records the job's writes and injects the trial's fault. The result is filled in as the job runs. */
function disturb(proof: ProofInstallation, trial: Trial | undefined): Traffic {
  const { cluster } = proof.installation.sim
  const traffic: Traffic = { writes: [], failedCalls: [], faultAtSeconds: Number.POSITIVE_INFINITY }

  cluster.intercept = async (request, carryOut) => {
    const { method, path } = request
    const call = `${method} ${path}`
    const isWrite = method !== 'GET' && path !== '/access/ticket'
    const fail = (status: number, reason: string): never => {
      traffic.failedCalls.push(call)
      proof.workerAheadMs += failedCallMs
      throw new PveFault(status, reason, { bare: status > 500 })
    }

    // Count each shell command that the user has run as a write too.
    for (const line of proof.pastedLines) {
      if (traffic.writes.every((write) => write.call !== line)) traffic.writes.push({ call: line, startsTask: false })
    }

    if (trial && traffic.writes.length > trial.write) {
      if (trial.fault === 'later writes are refused' && isWrite) fail(403, 'Permission check failed')
      if (trial.fault === 'later calls fail' && !followsTask(request)) fail(500, 'got timeout')
      if (trial.fault === 'the answer is lost' && !followsTask(request)) fail(502, 'Bad Gateway')
    }
    if (!isWrite) return carryOut()

    const reply = await carryOut()
    const task = cluster.nodes.flatMap(({ tasks }) => tasks).find(({ upid }) => upid === reply.data)
    const fault = traffic.writes.length === trial?.write ? trial.fault : undefined
    traffic.writes.push({ call, startsTask: task !== undefined })

    if (fault) traffic.faultAtSeconds = cluster.clock.now()
    if (fault === 'the answer is lost') fail(504, 'Gateway Timeout')
    if (fault === 'the task fails' && task) failAtEnd(proof, task)
    return reply
  }
  return traffic
}

/** Lets a task do all its work and then marks it as failed, like a task whose last command fails. */
function failAtEnd({ installation }: ProofInstallation, task: TaskRecord): void {
  const failIfEnded = (): void => {
    if (isTaskRunning(task)) return
    task.exitstatus = 'got timeout'
    task.lines.splice(-1, 1, `TASK ERROR: ${task.exitstatus}`)
  }
  installation.sim.cluster.listeners.add(failIfEnded)
  failIfEnded()
}
