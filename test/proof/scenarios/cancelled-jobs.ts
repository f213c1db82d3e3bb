/**
 * A proof scenario that cancels each kind of job at each of its writes to Proxmox, and checks that the job's final chat
 * message (card) matches what happened in the simulator. As in failed-jobs.ts, the jobs come from the commands'
 * examples, so a new worker is covered automatically.
 *
 * The cluster's clock is paused from the write until the worker has received the cancellation, so that a task can't
 * finish by chance in between.
 */
import { isDeepStrictEqual } from 'node:util'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import type { Message } from '../../../src/core/message.ts'
import type { Worker } from '../../../src/core/worker.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import type { TaskRecord } from '../../../src/simulator/model/task-record.ts'
import { settle } from '../../../src/simulator/saved-cluster.ts'
import { hasFailed, isTaskRunning } from '../../../src/simulator/system/tasks.ts'
import { en } from '../../../src/text/en.ts'
import { until } from '../../until.ts'
import { clusterState } from '../cluster-state.ts'
import { declaredExamples, findExample, oneForEachWorker, type Typed, workerNames } from '../examples.ts'
import { openRepeatableJob, type RepeatableJob } from '../repeatable-job.ts'
import type { Scenario, Tried } from '../scenario.ts'

interface Trial {
  /** The index of the write at which we cancel, counting from 0. */
  write: number
  /** How Proxmox responds if the job asks it to stop a task. */
  stop: 'works' | 'comes too late' | 'is refused'
}

/** What we observed during one run. */
interface Traffic {
  writes: { call: string; task: TaskRecord | undefined }[]
  /** The tasks that the job has asked to stop. */
  stops: TaskRecord[]
  /**
   * The steps that started after the cancellation, by storing their first intent (the record of a write about to be
   * sent).
   */
  laterSteps: string[]
  /** The response to the cancellation, such as `stopping`. Undefined if the job was never cancelled. */
  answer?: string
  cancelling?: Promise<void>
}

interface RunResult extends Traffic {
  card: Message
  runningTasks: string[]
  /** The cluster's state before the job, when its final card appeared, and after everything had settled. */
  states: Record<'before' | 'atCard' | 'atRest', string[]>
  errors: unknown[]
}

const catalogue = await loadCatalogue()
const declared = oneForEachWorker(declaredExamples(catalogue))

/** Additional examples in which HA does the work, since the regular example of their worker doesn't cover that. */
const haExamples: Typed[] = [{ worker: 'guest-power', line: 'vm stop ha1', situation: 'in order' }]
const sampledCases = ['snapshot-rollback', 'vm-clone', 'guest-bulk', 'ha-move', 'node-power', 'vm stop ha1']
/** HA acts on a request within this many seconds. */
const haRoundsSeconds = 60

export const cancelledJobs: Scenario = {
  name: 'cancelled-jobs',
  what: 'A job is cancelled at each of its writes',
  cases: async ({ short }) => (short ? sampledCases : [...workerNames, ...haExamples.map(({ line }) => line)]),
  async run(name) {
    const example =
      haExamples.find(({ line }) => line === name) ??
      declared.find(({ worker }) => worker === name) ??
      (await findExample(catalogue, name))
    return example ? tryExample(example) : { points: 1, failures: [`no example plans a job of ${name}`] }
  },
}

/** Runs the job once undisturbed to find its writes, and then once per trial. */
async function tryExample(example: Typed): Promise<Tried> {
  const job = await openRepeatableJob(example)
  try {
    const calm = await runJob(job)
    if (!['ok', 'warning'].includes(calm.card.state)) throw new Error(`${example.line}: ${JSON.stringify(calm.card)}`)

    const trials = calm.writes.map((_, write): Trial => ({ write, stop: 'works' }))
    const failures: string[] = []
    for (const trial of trials) {
      const ran = await runJob(job, trial)
      // If the job stopped a task, also try the cases in which stopping fails. The loop picks up the added trials.
      if (trial.stop === 'works' && ran.stops.length > 0)
        trials.push({ ...trial, stop: 'comes too late' }, { ...trial, stop: 'is refused' })

      const problems = findProblems(ran, calm, trial, catalogue.worker(example.worker)!)
      const trialName = `${example.line}: at ${calm.writes[trial.write]!.call}, a stop ${trial.stop}`
      if (problems.length > 0) failures.push(`${trialName}: "${ran.card.title}" ${problems.join('; ')}`)
    }
    return { points: trials.length, failures }
  } finally {
    await job.close()
  }
}

/** Returns the rules that a cancelled run has broken. `calm` is the same job run without cancelling. */
function findProblems(ran: RunResult, calm: RunResult, trial: Trial, worker: Worker): string[] {
  const { card, answer, states, stops, laterSteps, runningTasks } = ran
  const leftovers = card.fields?.find(({ name }) => name === en.common.left)?.value ?? ''
  const isCancelled = card.title.startsWith('Cancelled')
  const hasStoppedTask = stops.some(hasFailed)
  // These jobs can still have work to do after their last write: a wait, or a part that turns out to need no change.
  const mayHaveMore = worker.interruptible === true || worker.parts !== undefined
  const hasDoneAll = trial.write === calm.writes.length - 1 && !hasStoppedTask && !mayHaveMore
  const laterChanges = states.atRest.filter((line) => !states.atCard.includes(line))
  const missingChanges = calm.states.atRest.filter((line) => !states.atRest.includes(line))
  const isNormallySettledAtCard = isDeepStrictEqual(calm.states.atCard, calm.states.atRest)
  const triggeringTask = ran.writes[trial.write]?.task

  const rules: [isBroken: boolean, problem: string][] = [
    [answer === undefined, 'never came to that write'],
    [card.state === 'failed', `has failed: ${card.error?.says}`],
    [answer === 'finishing' && stops.some((task) => task === triggeringTask), 'stops what "cannot be stopped"'],
    [runningTasks.length > 0, `ends while ${runningTasks} runs`],
    [isNormallySettledAtCard && laterChanges.length > 0, `ends before the cluster gets ${laterChanges}`],
    [laterSteps.length > 0 && !worker.cleanUp, `goes on with ${laterSteps}`],
    [isCancelled && hasStoppedTask !== card.text?.startsWith('Stopped'), `says "${card.text}"`],
    [isCancelled && hasDoneAll, 'has done all of its work'],
    [!isCancelled && answer !== 'restoring' && missingChanges.length > 0, `has not made ${missingChanges}`],
    [leftovers === en.common.nothingLeft && !isDeepStrictEqual(states.before, states.atRest), 'has left something'],
    [leftovers.includes('Perhaps done'), `has not read its result: ${leftovers}`],
    [trial.stop === 'is refused' && !JSON.stringify(card).includes('Permission check failed'), 'hides the refusal'],
    [ran.errors.length > 0, `unexpected errors: ${ran.errors}`],
  ]
  return rules.filter(([isBroken]) => isBroken).map(([, problem]) => problem)
}

async function runJob(job: RepeatableJob, trial?: Trial): Promise<RunResult> {
  const { proof } = job
  const { cluster } = proof.installation.sim
  await job.rewind()
  const before = clusterState(cluster)

  const traffic = watchAndCancel(job, trial)
  const card = await job.run(() => false)
  delete cluster.intercept
  const atCard = clusterState(cluster)
  const runningTasks = traffic.writes.flatMap(({ task }) => (task && isTaskRunning(task) ? task.type : []))

  await traffic.cancelling
  await proof.whilePaused(async () => {
    await cluster.clock.advance(haRoundsSeconds)
    await settle(cluster)
  })
  const states = { before, atCard, atRest: clusterState(cluster) }
  return { ...traffic, card, runningTasks, states, errors: proof.faults.splice(0) }
}

/** Records the job's writes, and cancels it at the trial's write. The result is filled in as the job runs. */
function watchAndCancel({ proof, cancel }: RepeatableJob, trial: Trial | undefined): Traffic {
  const { cluster } = proof.installation.sim
  const traffic: Traffic = { writes: [], stops: [], laterSteps: [] }
  const listTasks = () => cluster.nodes.flatMap(({ tasks }) => tasks)
  const storedFields: string[] = []

  proof.around = async (what, store) => {
    const isNewIntent = what.includes('intent:') && !storedFields.includes(what)
    if (isNewIntent && traffic.answer !== undefined) traffic.laterSteps.push(what)
    const result = await store()
    storedFields.push(what)
    return result
  }

  async function cancelNow(): Promise<void> {
    traffic.answer = await cancel()
  }

  /** Cancels once the job has stored its task. If the response promises to stop the task, waits for that. */
  async function cancelDuring(task: TaskRecord): Promise<void> {
    const storedCount = storedFields.length
    await until(() => storedFields.length > storedCount, 'the job to store its task')
    await cancelNow()
    if (traffic.answer === 'stopping') await until(() => traffic.stops.includes(task), 'the promised stop')
  }

  cluster.intercept = async ({ method, path }, carryOut) => {
    if (method === 'GET' || path === '/access/ticket') return carryOut()

    const taskToStop = listTasks().find(({ upid }) => decodeURIComponent(path).endsWith(upid))
    if (taskToStop) {
      traffic.stops.push(taskToStop)
      if (trial?.stop === 'is refused') throw new PveFault(403, 'Permission check failed')
      // Simulate a late stop by doing nothing. Proxmox accepts a request to stop a task that has just finished.
      return trial?.stop === 'comes too late' ? new Reply(null) : carryOut()
    }

    const reply = await carryOut()
    const task = listTasks().find(({ upid }) => upid === reply.data)
    traffic.writes.push({ call: `${method} ${path}`, task })
    if (traffic.writes.length - 1 !== trial?.write) return reply

    const hasRunningTask = task !== undefined && isTaskRunning(task)
    const noteFault = (error: unknown) => void proof.faults.push(error)
    traffic.cancelling = proof.whilePaused(() => (hasRunningTask ? cancelDuring(task) : cancelNow()).catch(noteFault))
    // Without a running task, nothing else holds the job up, so delay the response until it has been cancelled.
    if (!hasRunningTask) await traffic.cancelling
    return reply
  }
  return traffic
}
