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

/** By worker: a task, a new guest, a change without a task, one that shows late, one that adds up, and a restore. */
const lines: Record<string, string> = {
  'guest-power': 'vm reset web1',
  'vm-create': 'vm create web2',
  'vm-cdrom': 'vm cdrom web1 debian-12.iso',
  'guest-config': 'vm disk add web1 1G',
  'backup-restore': 'backup restore app1',
  'node-power': 'node reboot pve1',
}

/** Runs the job of a card and lets Redis lose data at one point. Resolves with the last card, if Redis still has the job. */
type Loss = (proof: ProofInstallation, card: Listed, point: string) => Promise<Listed | undefined>

const losses: Record<string, Loss> = {
  /** Redis loses what the job has stored since it started. The worker goes on. */
  async 'cut off'(proof, card, point) {
    let rollBack: () => Promise<void>
    const { around } = proof
    proof.around = (what, proceed) => {
      rollBack ??= markRedis(proof.installation)
      return around(what, proceed)
    }
    const isLost = after(proof, point, () => losesEntries(proof, rollBack))
    await proof.startWorker()
    if (await isLost) await untilReported(proof)
    return untilEnded(proof, card)
  },

  /** The job is back in the queue, and its host is dead. A host that has never seen the job takes it. */
  async 'other host'(proof, card, point) {
    const rollBack = markRedis(proof.installation)
    const isDone = after(proof, point, () => {
      proof.killWorker()
      return proof.whilePaused(rollBack)
    })
    await proof.startWorker()
    await isDone
    proof.workerEnv = { QUORUM_DATA: join(proof.installation.folder, 'other-host') }
    await proof.whilePaused(() => proof.startWorker())
    return untilEnded(proof, card)
  },

  /** The job ends. Then Redis goes back to the point. */
  async 'after the end'(proof, card, point) {
    const rollBack = after(proof, point, async () => markRedis(proof.installation))
    await proof.startWorker()
    await untilEnded(proof, card)
    if (await losesEntries(proof, await rollBack)) await untilReported(proof)
    // A new worker takes over at once; the running one would within ten seconds.
    await proof.stopWorker()
    await proof.runToEnd(card)
    return untilEnded(proof, card)
  },

  async deleted(proof, _card, point) {
    const isDone = after(proof, point, () => proof.redis.flushall())
    await proof.startWorker()
    await isDone
    await untilReported(proof)
    return undefined
  },
}

/**
 * The loss comes at each stored step and change: under a running worker, with the worker's host, after the job's end,
 * or by FLUSHALL.
 */
export const rollback: Scenario = {
  name: 'rollback',
  what: 'Redis loses data',
  async cases({ short }) {
    if (short) return ['vm-create, other host, upid:create', 'vm-cdrom, cut off, last card']
    return Object.keys(lines).flatMap((worker) => Object.keys(losses).map((loss) => `${worker}, ${loss}`))
  },
  async run(name) {
    const [worker, loss, only] = name.split(', ') as [string, string, string?]
    const line = lines[worker]!
    const calm = await runCalmly({ worker, line, situation: 'in order' })
    const points = only ? [only] : [...new Set(calm.points)]
    const failures: string[] = []
    for (const point of points) {
      const faults = await tryLoss(line, losses[loss]!, point, calm).catch((error) => [String(error)])
      if (faults.length > 0) failures.push(`${line}, ${loss}, ${point}: ${faults.join('; ')}`)
    }
    return { points: points.length, failures }
  },
}

async function tryLoss(line: string, loss: Loss, point: string, calm: Ran): Promise<string[]> {
  const proof = await openSituation('in order', withAlerts)
  try {
    await writeAtOnce(proof.redis)
    const before = clusterState(proof.installation.sim.cluster)
    const card = await proof.order(line)
    await untilIdle(proof, ['inbox', 'deliver-web'])
    const end = await loss(proof, card, point)
    const outcome = await outcomeOf(proof, end ?? card)
    if (end && saysDoneBefore(end) && calm.outcome.end.startsWith(end.message.state)) {
      outcome.end = calm.outcome.end
      outcome.messages[outcome.messages.lastIndexOf(end.message.title)] = calm.outcome.messages.at(-1)!
    }
    const faults = faultsOf(outcome, calm.outcome, before)
    if (end && outcome.end !== calm.outcome.end) faults.push(`ended as "${outcome.end}"`)
    if ((await countLossNotices(proof.bot)) > 1) faults.push('the loss was reported twice')
    return faults
  } finally {
    await proof.close()
  }
}

/** Such a card has other words than without the loss. The cluster is compared all the same. */
const saysDoneBefore = ({ message: { text, title } }: Listed): boolean =>
  text === en.common.endedBefore || title.includes('is already in the drive')

/** Calls `act` once, when the point is stored or carried out and before the worker learns that. */
function after<T>(proof: ProofInstallation, point: string, act: () => Promise<T>): Promise<T> {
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

/** Rolls Redis back. True if the audit trail has lost entries by that. */
async function losesEntries(proof: ProofInstallation, rollBack: () => Promise<void>): Promise<boolean> {
  const [id] = (await proof.redis.xrevrange('proof:audit', '+', '-', 'COUNT', 1))[0]!
  await proof.whilePaused(rollBack)
  return (await proof.redis.xrange('proof:audit', id, id)).length === 0
}

async function untilReported({ bot }: ProofInstallation): Promise<void> {
  await untilLossNotice(bot)
  await bot.say('admin', 'audit verify', 'audit')
  await bot.card(({ title }) => title === en.audit.broken, '`audit verify` to find the loss', 'audit')
}

function untilIdle({ redis }: ProofInstallation, queues: string[]) {
  const keys = queues.flatMap((queue) => ['wait', 'active', 'delayed'].map((state) => `proof:${queue}:${state}`))
  return until(async () => (await redis.exists(keys)) === 0, `empty queues: ${queues}`)
}

/** The last card, once a page that stayed open and one that is opened now both show it. */
async function untilEnded(proof: ProofInstallation, { id }: Listed): Promise<Listed> {
  await proof.endOf(id)
  await untilIdle(proof, ['jobs', 'deliver-web'])
  const look = async () => {
    const open = await proof.endOf(id)
    const reloaded = (await new Chat(proof.bot.url).messages()).find((one) => one.id === id)
    return JSON.stringify(reloaded?.message) === JSON.stringify(open.message) && open
  }
  return until(look, 'the same last card after a reload', 30_000)
}
