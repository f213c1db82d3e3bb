/**
 * A scenario of `npm run proof` in which Redis loses data during or after a job, as it does after a power failure.
 *
 * Each command first runs undisturbed, which yields its "points": every step that the job stores and every change that
 * it sends to Proxmox. It then runs again for each point and each kind of loss in `losses`. No change may be repeated,
 * the job's chat message (card) must end as it did without the loss, and the loss must not be reported twice.
 */
import { join } from 'node:path'
import { en } from '../../../src/text/en.ts'
import { markRedis, writeAtOnce } from '../../fixtures/redis-rollback.ts'
import { until } from '../../fixtures/test-installation.ts'
import { Chat, type Listed } from '../../fixtures/web-chat.ts'
import { clusterState } from '../cluster-state.ts'
import { type Ran, runCalmly } from '../examples.ts'
import { countLossNotices, untilLossNotice, withAlerts } from '../loss-notice.ts'
import { faultsOf, outcomeOf } from '../outcome.ts'
import type { ProofInstallation } from '../proof-installation.ts'
import type { Scenario } from '../scenario.ts'
import { openSituation } from '../situations.ts'

/**
 * The commands to test, by worker. They cover a task, a new guest, a change without a task, a change that adds up if
 * repeated, a restore, and a change whose effect shows late.
 */
const commandsByWorker: Record<string, string> = {
  'guest-power': 'vm reset web1',
  'vm-create': 'vm create web2',
  'vm-cdrom': 'vm cdrom web1 debian-12.iso',
  'guest-config': 'vm disk add web1 1G',
  'backup-restore': 'backup restore app1',
  'node-power': 'node reboot pve1',
}

/**
 * Runs a card's job and makes Redis lose data at `point`. Resolves with the final card, or with `undefined` if Redis no
 * longer has the job.
 */
type Loss = (proof: ProofInstallation, card: Listed, point: string) => Promise<Listed | undefined>

const losses: Record<string, Loss> = {
  /** Redis loses everything that the job has stored since it started, while the worker keeps running. */
  async 'cut off'(proof, card, point) {
    let rollBack: () => Promise<void>
    const { around } = proof
    proof.around = (what, proceed) => {
      rollBack ??= markRedis(proof.installation)
      return around(what, proceed)
    }
    const isLost = runAfterPoint(proof, point, () => losesEntries(proof, rollBack))
    await proof.startWorker()
    if (await isLost) await untilReported(proof)
    return untilEnded(proof, card)
  },

  /**
   * Redis goes back to when the job was queued, and the worker's host dies. A host that has never seen the job runs it.
   */
  async 'other host'(proof, card, point) {
    const rollBack = markRedis(proof.installation)
    const isDone = runAfterPoint(proof, point, () => {
      proof.killWorker()
      return proof.whilePaused(rollBack)
    })
    await proof.startWorker()
    await isDone
    proof.workerEnv = { QUORUM_DATA: join(proof.installation.folder, 'other-host') }
    await proof.whilePaused(() => proof.startWorker())
    return untilEnded(proof, card)
  },

  /** The job finishes, and then Redis is rolled back to the state that it had at `point`. */
  async 'after the end'(proof, card, point) {
    const rollBack = runAfterPoint(proof, point, async () => markRedis(proof.installation))
    await proof.startWorker()
    await untilEnded(proof, card)
    if (await losesEntries(proof, await rollBack)) await untilReported(proof)
    // Restart the worker, because a new one takes the job over immediately. The running one needs up to ten seconds.
    await proof.stopWorker()
    await proof.runToEnd(card)
    return untilEnded(proof, card)
  },

  /** All data in Redis is deleted with `FLUSHALL`. */
  async deleted(proof, _card, point) {
    const isDone = runAfterPoint(proof, point, () => proof.redis.flushall())
    await proof.startWorker()
    await isDone
    await untilReported(proof)
    return undefined
  },
}

/** The `rollback` scenario. A case is named `WORKER, LOSS`, or `WORKER, LOSS, POINT` to try only one point. */
export const rollback: Scenario = {
  name: 'rollback',
  what: 'Redis loses data',
  async cases({ short }) {
    if (short) return ['vm-create, other host, upid:create', 'vm-cdrom, cut off, last card']
    return Object.keys(commandsByWorker).flatMap((worker) => Object.keys(losses).map((loss) => `${worker}, ${loss}`))
  },
  async run(name) {
    const [worker, loss, onlyPoint] = name.split(', ') as [string, string, string?]
    const line = commandsByWorker[worker]!
    const baseline = await runCalmly({ worker, line, situation: 'in order' })
    const points = onlyPoint ? [onlyPoint] : [...new Set(baseline.points)]
    const failures: string[] = []
    for (const point of points) {
      const faults = await tryLoss(line, losses[loss]!, point, baseline).catch((error) => [String(error)])
      if (faults.length > 0) failures.push(`${line}, ${loss}, ${point}: ${faults.join('; ')}`)
    }
    return { points: points.length, failures }
  },
}

/** Runs a command with a loss at `point`, and returns what went wrong compared with the undisturbed run. */
async function tryLoss(line: string, loss: Loss, point: string, baseline: Ran): Promise<string[]> {
  const proof = await openSituation('in order', withAlerts)
  try {
    // Make Redis write to its append-only file without delay, because a rollback truncates that file.
    await writeAtOnce(proof.redis)
    const before = clusterState(proof.installation.sim.cluster)
    const card = await proof.order(line)
    await untilIdle(proof, ['inbox', 'deliver-web'])
    const end = await loss(proof, card, point)
    const outcome = await outcomeOf(proof, end ?? card)
    // Accept a card that says the work was already done in place of the usual final card.
    if (end && saysAlreadyDone(end) && baseline.outcome.end.startsWith(end.message.state)) {
      outcome.end = baseline.outcome.end
      outcome.messages[outcome.messages.lastIndexOf(end.message.title)] = baseline.outcome.messages.at(-1)!
    }
    const faults = faultsOf(outcome, baseline.outcome, before)
    if (end && outcome.end !== baseline.outcome.end) faults.push(`ended as "${outcome.end}"`)
    if ((await countLossNotices(proof.bot)) > 1) faults.push('the loss was reported twice')
    return faults
  } finally {
    await proof.close()
  }
}

/**
 * Returns whether the card says that the work had already been done. Its text then differs from the undisturbed run,
 * but the cluster's state must still match.
 */
const saysAlreadyDone = ({ message: { text, title } }: Listed): boolean =>
  text === en.common.endedBefore || title.includes('is already in the drive')

/**
 * Calls `act` once, after the step or change at `point` has taken effect but before the worker learns of it. Resolves
 * with the result of `act`.
 */
function runAfterPoint<T>(proof: ProofInstallation, point: string, act: () => Promise<T>): Promise<T> {
  const { around } = proof
  let acted: Promise<T> | undefined
  proof.around = async (what, proceed) => {
    const result = await around(what, proceed)
    if (what === point && !acted) {
      acted = act()
      await acted
    }
    return result
  }
  return until(() => acted !== undefined, point).then(() => acted!)
}

/** Rolls Redis back, and returns whether the audit trail lost entries as a result. */
async function losesEntries(proof: ProofInstallation, rollBack: () => Promise<void>): Promise<boolean> {
  const [id] = (await proof.redis.xrevrange('proof:audit', '+', '-', 'COUNT', 1))[0]!
  await proof.whilePaused(rollBack)
  return (await proof.redis.xrange('proof:audit', id, id)).length === 0
}

/** Waits for the notice about the data loss, and then for `audit verify` to detect the loss too. */
async function untilReported({ bot }: ProofInstallation): Promise<void> {
  await untilLossNotice(bot)
  await bot.say('admin', 'audit verify', 'audit')
  await bot.card(({ title }) => title === en.audit.broken, '`audit verify` to find the loss', 'audit')
}

function untilIdle({ redis }: ProofInstallation, queues: string[]) {
  const keys = queues.flatMap((queue) => ['wait', 'active', 'delayed'].map((state) => `proof:${queue}:${state}`))
  return until(async () => (await redis.exists(keys)) === 0, `empty queues: ${queues}`)
}

/** Waits for the job to finish. Returns its final card once an open web chat and a newly loaded one both show it. */
async function untilEnded(proof: ProofInstallation, { id }: Listed): Promise<Listed> {
  await proof.endOf(id)
  await untilIdle(proof, ['jobs', 'deliver-web'])
  const readIfConsistent = async () => {
    const open = await proof.endOf(id)
    const reloaded = (await new Chat(proof.bot.url).messages()).find((listed) => listed.id === id)
    return JSON.stringify(reloaded?.message) === JSON.stringify(open.message) && open
  }
  return until(readIfConsistent, 'the same last card after a reload', 30_000)
}
