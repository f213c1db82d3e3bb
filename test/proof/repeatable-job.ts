/**
 * Runs the job of one example again and again from the same start. Building a cluster and starting processes take far longer
 * than a job, so that is done once. For each run the simulator and Quorum's records about it are put back, and a copy of the job
 * is queued under a new id.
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
  rewind(): Promise<void>
  /** Resolves with the job's last card. The job is cancelled once `isOverdue` holds. */
  run(isOverdue: () => boolean): Promise<Message>
  /** Cancels the current run, and resolves with the answer once its worker has the request. */
  cancel(): Promise<string>
  close(): Promise<void>
}

const tempo = 100
const checkIntervalMs = 10
const endTimeoutMs = 90_000
/** The running processes own these. Quorum would take their rollback for a loss of data. */
const liveKeys = new RegExp(`^${prefix}:(?:audit|card|chan|deliver|inbox|jobs|lane|outbox|run|secret|tasks|web)`)

export async function openRepeatableJob({ line, situation }: Typed): Promise<RepeatableJob> {
  const proof = await openSituation(situation)
  const { sim } = proof.installation
  const runtime = await openRuntime({ ...(await proof.readWorkerParts()), name: 'proof' })
  const jobs = openJobService(runtime, openWriters(runtime))

  const { job: orderedId = '' } = (await proof.order(line)).message
  await until(() => jobs.queue.getJob(orderedId), `the job of ${line}`)
  // Without its plan, a copy runs as it was ordered.
  const { plan: _, ...record } = (await runtime.runs.record(orderedId))!
  await jobs.cancel(orderedId, record.requester)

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
      const { endedAt, state } = await runtime.runs.view(id)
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

/** Returns the function that puts them back. */
async function saveRecords(redis: Redis): Promise<() => Promise<void>> {
  const listKeys = async () => (await redis.keys('*')).filter((key) => !liveKeys.test(key))
  const saved = await Promise.all((await listKeys()).map(async (key) => ({ key, value: await redis.dumpBuffer(key) })))

  return async () => {
    const transaction = redis.multi().del(await listKeys())
    for (const { key, value } of saved) if (value) transaction.restore(key, 0, value)
    await transaction.exec()
  }
}
