import { join } from 'node:path'
import { en } from '../../../src/text/en.ts'
import { markRedis, writeAtOnce } from '../../fixtures/redis-rollback.ts'
import { Chat, type Listed, until } from '../../fixtures/test-installation.ts'
import { clusterState } from '../cluster-state.ts'
import { type Ran, runCalmly } from '../examples.ts'
import { countLossNotices, untilLossNotice, withAlerts } from '../loss-notice.ts'
import { faultsOf, outcomeOf } from '../outcome.ts'
import type { Scenario } from '../scenario.ts'
import { openSituation } from '../situations.ts'
import type { World } from '../world.ts'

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
type Loss = (world: World, card: Listed, point: string) => Promise<Listed | undefined>

const losses: Record<string, Loss> = {
  /** Redis loses what the job has stored since it started. The worker goes on. */
  async 'cut off'(world, card, point) {
    let rollBack: () => Promise<void>
    const { around } = world
    world.around = (what, proceed) => {
      rollBack ??= markRedis(world.installation)
      return around(what, proceed)
    }
    const isLost = after(world, point, () => losesEntries(world, rollBack))
    await world.startWorker()
    if (await isLost) await untilReported(world)
    return untilEnded(world, card)
  },

  /** The job is back in the queue, and its host is dead. A host that has never seen the job takes it. */
  async 'other host'(world, card, point) {
    const rollBack = markRedis(world.installation)
    const isDone = after(world, point, () => {
      world.killWorker()
      return world.whilePaused(rollBack)
    })
    await world.startWorker()
    await isDone
    world.workerEnv = { QUORUM_DATA: join(world.installation.folder, 'other-host') }
    await world.whilePaused(() => world.startWorker())
    return untilEnded(world, card)
  },

  /** The job ends. Then Redis goes back to the point. */
  async 'after the end'(world, card, point) {
    const rollBack = after(world, point, async () => markRedis(world.installation))
    await world.startWorker()
    await untilEnded(world, card)
    if (await losesEntries(world, await rollBack)) await untilReported(world)
    // A new worker takes over at once; the running one would within ten seconds.
    await world.stopWorker()
    await world.runToEnd(card)
    return untilEnded(world, card)
  },

  async deleted(world, _card, point) {
    const isDone = after(world, point, () => world.redis.flushall())
    await world.startWorker()
    await isDone
    await untilReported(world)
    return undefined
  },
}

export const rollback: Scenario = {
  name: 'rollback',
  what: "Redis loses data at each stored step and change of six jobs: under a running worker, together with the worker's host, after the job's end, or by FLUSHALL",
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
  const world = await openSituation('in order', withAlerts)
  try {
    await writeAtOnce(world.redis)
    const before = clusterState(world.installation.sim.cluster)
    const card = await world.order(line)
    await untilIdle(world, ['inbox', 'deliver-web'])
    const end = await loss(world, card, point)
    const outcome = await outcomeOf(world, end ?? card)
    if (end && saysDoneBefore(end) && calm.outcome.end.startsWith(end.message.state)) {
      outcome.end = calm.outcome.end
      outcome.messages[outcome.messages.lastIndexOf(end.message.title)] = calm.outcome.messages.at(-1)!
    }
    const faults = faultsOf(outcome, calm.outcome, before)
    if (end && outcome.end !== calm.outcome.end) faults.push(`ended as "${outcome.end}"`)
    if ((await countLossNotices(world.bot)) > 1) faults.push('the loss was reported twice')
    return faults
  } finally {
    await world.close()
  }
}

/** Such a card has other words than without the loss. The cluster is compared all the same. */
const saysDoneBefore = ({ message: { text, title } }: Listed): boolean =>
  text === en.say.endedBefore || title.includes('is already in the drive')

/** Calls `act` once, when the point is stored or carried out and before the worker learns that. */
function after<T>(world: World, point: string, act: () => Promise<T>): Promise<T> {
  const { around } = world
  let acted: Promise<T> | undefined
  world.around = async (what, proceed) => {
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
async function losesEntries(world: World, rollBack: () => Promise<void>): Promise<boolean> {
  const [id] = (await world.redis.xrevrange('proof:audit', '+', '-', 'COUNT', 1))[0]!
  await world.whilePaused(rollBack)
  return (await world.redis.xrange('proof:audit', id, id)).length === 0
}

async function untilReported({ bot }: World): Promise<void> {
  await untilLossNotice(bot)
  await bot.say('admin', 'audit verify', 'audit')
  await bot.card(({ title }) => title === en.audit.broken, '`audit verify` to find the loss', 'audit')
}

function untilIdle({ redis }: World, queues: string[]) {
  const keys = queues.flatMap((queue) => ['wait', 'active', 'delayed'].map((state) => `proof:${queue}:${state}`))
  return until(async () => (await redis.exists(keys)) === 0, `empty queues: ${queues}`)
}

/** The last card, once a page that stayed open and one that is opened now both show it. */
async function untilEnded(world: World, { id }: Listed): Promise<Listed> {
  await world.endOf(id)
  await untilIdle(world, ['jobs', 'deliver-web'])
  const look = async () => {
    const open = await world.endOf(id)
    const reloaded = (await new Chat(world.bot.url).messages()).find((one) => one.id === id)
    return JSON.stringify(reloaded?.message) === JSON.stringify(open.message) && open
  }
  return until(look, 'the same last card after a reload', 30_000)
}
