/**
 * Runs the job of one example command many times from the same starting state, so that a proof scenario can inject a
 * different fault each time.
 *
 * Building a cluster and starting the processes takes far longer than a job, so we only do that once. Before each run,
 * we restore the simulator and Quorum's records about it, and then queue a copy of the job under a new ID.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { openWriters } from '../../src/app/clusters.ts'
import { openJobService, openRuntime } from '../../src/app/runtime.ts'
import type { Message } from '../../src/core/message.ts'
import { jobIdOf } from '../../src/core/order.ts'
import type { Redis } from '../../src/engine/store/redis.ts'
import { rewindCluster, saveCluster, settle } from '../../src/simulator/saved-cluster.ts'
import { until } from '../until.ts'
import type { Typed } from './examples.ts'
import { type ProofInstallation, prefix } from './proof-installation.ts'
import { openSituation, situations } from './situations.ts'

export interface RepeatableJob {
  proof: ProofInstallation
  /** Restores the starting state. */
  rewind(): Promise<void>
  /** Runs a copy of the job, and resolves with its final chat message. Cancels the job once `isOverdue` is true. */
  run(isOverdue: () => boolean): Promise<Message>
  /** Cancels the current run. Resolves with the job service's response once the worker has received the request. */
  cancel(): Promise<string>
  close(): Promise<void>
}

const tempo = 100
const checkIntervalMs = 10
const endTimeoutMs = 90_000
/** The Redis keys that we don't restore. The running processes own them, and would mistake a rollback for data loss. */
const liveKeys = new RegExp(`^${prefix}:(?:audit|card|chan|deliver|inbox|jobs|lane|outbox|run|secret|tasks|web)`)

export async function openRepeatableJob({ line, situation }: Typed): Promise<RepeatableJob> {
  const proof = await openSituation(situation)
  const { sim } = proof.installation
  const runtime = await openRuntime({ ...(await proof.readWorkerParts()), name: 'proof' })
  const jobs = openJobService(runtime, openWriters(runtime))

  const { job: orderedId = '' } = (await proof.order(line)).message
  await until(() => jobs.queue.getJob(orderedId), `the job of ${line}`)
  // Drop the plan from the record, so that the copies run as they were requested, without being planned again.
  const { plan: _, ...record } = (await runtime.jobStore.record(orderedId))!
  await jobs.cancel(orderedId, record.requester)

  // Keep the bot only if the job will ask a user to run shell commands or enter a password.
  const needsPerson = 'deadNodes' in situations[situation] || 'servesLinks' in situations[situation]
  if (!needsPerson) await proof.bot.close()

  await proof.whilePaused(() => settle(sim.cluster))
  const savedCluster = saveCluster(sim)
  const restoreRecords = await saveRecords(proof.redis)
  proof.tempo = tempo
  await proof.startWorker()

  async function rewind(): Promise<void> {
    await proof.whilePaused(() => rewindCluster(sim, savedCluster))
    await restoreRecords()
    proof.pastedLines.clear()
    proof.resetWorkerClock()
  }

  let runCount = 0
  const nameCard = (): string => `c-${String(runCount).padStart(20, '0')}`

  async function run(isOverdue: () => boolean): Promise<Message> {
    runCount++
    const card = nameCard()
    const id = jobIdOf({ card })
    const readCard = async () => (await runtime.cards.get(card))?.message
    await jobs.enqueue({ ...record, id, card, since: Math.floor(sim.cluster.clock.now()) })

    let isCancelled = false
    for (const deadlineMs = Date.now() + endTimeoutMs; Date.now() < deadlineMs; await sleep(checkIntervalMs)) {
      const { endedAt, state } = await runtime.jobStore.status(id)
      if (endedAt !== undefined) return (await readCard())!

      if (state !== 'running') await jobs.wakeNext(id)
      if (needsPerson) await proof.doAsAsked()
      if (!isCancelled && isOverdue()) {
        isCancelled = true
        await jobs.cancel(id, record.requester)
      }
    }
    throw new Error(`${line} does not end: ${JSON.stringify(await readCard())}`)
  }

  async function cancel(): Promise<string> {
    const card = nameCard()
    const answer = await jobs.cancel(jobIdOf({ card }), record.requester)
    await until(async () => {
      const shown = await runtime.cards.get(card)
      return shown && !shown.message.actions?.some(({ id }) => id === 'cancel')
    }, 'the card to show the cancel')
    return answer
  }

  async function close(): Promise<void> {
    for (const part of [jobs, runtime, proof]) await part.close()
  }
  return { proof, rewind, run, cancel, close }
}

/** Saves all Redis keys except `liveKeys`, and returns a function that restores them. */
async function saveRecords(redis: Redis): Promise<() => Promise<void>> {
  const listKeys = async () => (await redis.keys('*')).filter((key) => !liveKeys.test(key))
  const saved = await Promise.all((await listKeys()).map(async (key) => ({ key, value: await redis.dumpBuffer(key) })))

  return async () => {
    const transaction = redis.multi().del(await listKeys())
    for (const { key, value } of saved) if (value) transaction.restore(key, 0, value)
    await transaction.exec()
  }
}
