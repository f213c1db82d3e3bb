/**
 * Cancels each kind of job at each of its writes, and compares its last card with the simulator. As in failed-jobs.ts, the jobs
 * are the examples of the commands, so a new worker needs no line here.
 *
 * The cluster's clock stands still from the write until the worker has the cancel, so a task cannot end by chance before that.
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
  /** Counts the job's writes from 0. */
  write: number
  /** What becomes of a request to stop a task. */
  stop: 'works' | 'comes too late' | 'is refused'
}

interface Traffic {
  writes: { call: string; task: TaskRecord | undefined }[]
  /** The tasks that the job has asked to stop. */
  stops: TaskRecord[]
  /** The steps that have stored their first intent after the cancel. */
  laterSteps: string[]
  answer?: string
  cancelling?: Promise<void>
}

interface Ran extends Traffic {
  card: Message
  runningTasks: string[]
  states: Record<'before' | 'atCard' | 'atRest', string[]>
  errors: unknown[]
}

const catalogue = await loadCatalogue()
const declared = oneForEachWorker(declaredExamples(catalogue))

/** HA does the work of these, which the example of their worker does not show. */
const haExamples: Typed[] = [{ worker: 'guest-power', line: 'vm stop ha1', situation: 'in order' }]
const sampledCases = ['snapshot-rollback', 'vm-clone', 'guest-bulk', 'ha-move', 'node-power', 'vm stop ha1']
/** HA acts on a request within this time. */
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

async function tryExample(example: Typed): Promise<Tried> {
  const job = await openRepeatableJob(example)
  try {
    const calm = await runJob(job)
    if (!['ok', 'warning'].includes(calm.card.state)) throw new Error(`${example.line}: ${JSON.stringify(calm.card)}`)

    const trials = calm.writes.map((_, write): Trial => ({ write, stop: 'works' }))
    const failures: string[] = []
    for (const trial of trials) {
      const ran = await runJob(job, trial)
      if (trial.stop === 'works' && ran.stops.length > 0)
        trials.push({ ...trial, stop: 'comes too late' }, { ...trial, stop: 'is refused' })

      const problems = findProblems(ran, calm, trial, catalogue.worker(example.worker)!)
      const place = `${example.line}: at ${calm.writes[trial.write]!.call}, a stop ${trial.stop}`
      if (problems.length > 0) failures.push(`${place}: "${ran.card.title}" ${problems.join('; ')}`)
    }
    return { points: trials.length, failures }
  } finally {
    await job.close()
  }
}

function findProblems(ran: Ran, calm: Ran, trial: Trial, worker: Worker): string[] {
  const { card, answer, states, stops, laterSteps, runningTasks } = ran
  const left = card.fields?.find(({ name }) => name === en.common.left)?.value ?? ''
  const isCancelled = card.title.startsWith('Cancelled')
  const hasStoppedTask = stops.some(hasFailed)
  // These jobs can have work left after their last write: a wait, or a part that finds nothing to do.
  const mayHaveMore = (worker.interruptible && !worker.pointOfNoReturn) || worker.parts !== undefined
  const hasDoneAll = trial.write === calm.writes.length - 1 && !hasStoppedTask && !mayHaveMore
  const laterChanges = states.atRest.filter((line) => !states.atCard.includes(line))
  const missingChanges = calm.states.atRest.filter((line) => !states.atRest.includes(line))
  const isCalmAtRest = isDeepStrictEqual(calm.states.atCard, calm.states.atRest)
  const ownTask = ran.writes[trial.write]?.task

  const rules: [isBroken: boolean, problem: string][] = [
    [answer === undefined, 'never came to that write'],
    [card.state === 'failed', `has failed: ${card.error?.says}`],
    [answer === 'finishing' && stops.some((task) => task === ownTask), 'stops what "cannot be stopped"'],
    [runningTasks.length > 0, `ends while ${runningTasks} runs`],
    [isCalmAtRest && laterChanges.length > 0, `ends before the cluster gets ${laterChanges}`],
    [laterSteps.length > 0 && !worker.cleanUp, `goes on with ${laterSteps}`],
    [isCancelled && hasStoppedTask !== card.text?.startsWith('Stopped'), `says "${card.text}"`],
    [isCancelled && hasDoneAll, 'has done all of its work'],
    [!isCancelled && answer !== 'restoring' && missingChanges.length > 0, `has not made ${missingChanges}`],
    [left === en.common.nothingLeft && !isDeepStrictEqual(states.before, states.atRest), 'has left something'],
    [left.includes('Perhaps done'), `has not read its result: ${left}`],
    [trial.stop === 'is refused' && !JSON.stringify(card).includes('Permission check failed'), 'hides the refusal'],
    [ran.errors.length > 0, `unexpected errors: ${ran.errors}`],
  ]
  return rules.filter(([isBroken]) => isBroken).map(([, problem]) => problem)
}

async function runJob(job: RepeatableJob, trial?: Trial): Promise<Ran> {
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
      // Proxmox accepts the stop of a task that has just ended.
      return trial?.stop === 'comes too late' ? new Reply(null) : carryOut()
    }

    const reply = await carryOut()
    const task = listTasks().find(({ upid }) => upid === reply.data)
    traffic.writes.push({ call: `${method} ${path}`, task })
    if (traffic.writes.length - 1 !== trial?.write) return reply

    const hasRunningTask = task !== undefined && isTaskRunning(task)
    const noteFault = (error: unknown) => void proof.faults.push(error)
    traffic.cancelling = proof.whilePaused(() => (hasRunningTask ? cancelDuring(task) : cancelNow()).catch(noteFault))
    // Without a task, only the missing reply keeps the job from going on.
    if (!hasRunningTask) await traffic.cancelling
    return reply
  }
  return traffic
}
