import { setTimeout as delay } from 'node:timers/promises'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { RedisServers, swapRoles, untilReplicated } from '../../engine/store/redis-servers.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { withAlerts } from '../loss-notice.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { Workload } from '../workload.ts'

const maxHealMs = 20_000
/** A frozen server refuses nothing, so Quorum leaves it only after this time. */
const silenceMs = 15_000
const addressLagMs = 5000

/**
 * The replica is promoted, and the address moves to it. The old primary stays up as a replica, or freezes. There are two
 * failovers in a row: one during jobs, and one as a node fails. A point is a job, the next command, or the alert.
 */
export const redisFailover: Scenario = {
  name: 'redis-failover',
  what: 'Redis fails over behind one address',
  // The short form is test/engine/store/failover.test.ts.
  cases: async ({ short }) => (short ? [] : ['demoted', 'address lags', 'frozen']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    const servers = new RedisServers(installation.folder)
    try {
      const { points, failures } = await play(name, installation, servers)
      return { points, failures: failures.map((failure) => `${name}: ${failure}`) }
    } finally {
      servers.close()
      await installation.close()
    }
  },
}

async function play(name: string, installation: TestInstallation, servers: RedisServers): Promise<Tried> {
  const { cluster } = installation.sim
  const [first, second] = await servers.startPair()
  const address = await servers.openAddress(first)
  const env = { REDIS_URL: address.url }
  const [bot] = await Promise.all([
    installation.botProcess('proof', withAlerts, env),
    installation.worker('proof', withAlerts, [], env),
  ])

  /** `disturb` runs when the old primary has stopped taking writes. */
  async function failOver(disturb: () => unknown, untilHealed: () => Promise<unknown>): Promise<string[]> {
    const primary = address.server
    const replica = primary === first ? second : await servers.start([`replicaof 127.0.0.1 ${primary.port}`])
    await untilReplicated(primary, replica)

    const beganMs = performance.now()
    if (name === 'frozen') {
      primary.child.kill('SIGSTOP')
      await replica.redis.replicaof('NO', 'ONE')
    } else await swapRoles(primary, replica)
    await disturb()
    if (name === 'address lags') await delay(addressLagMs)
    address.server = replica

    await untilHealed()
    const tookMs = Math.round(performance.now() - beganMs)
    return tookMs <= maxHealMs + (name === 'frozen' ? silenceMs : 0) ? [] : [`it took ${tookMs} ms`]
  }

  // Three jobs wait for their tasks, three for the answer to their change, and three are on their way.
  const jobs = new Workload(installation)
  await jobs.order(bot, 3)
  await jobs.untilSent()
  const answer = jobs.holdAnswers()
  await jobs.order(bot, 3)
  await jobs.untilSent()
  await jobs.order(bot, 3)
  const lateCommand = await failOver(answer, () => untilCommandWorks(bot))
  cluster.clock.setSpeed(5)
  const lostJobs = await jobs.findFailures(bot)

  const lateAlert = await failOver(
    () => cutPower(cluster, cluster.nodes[2]!),
    () => bot.card(({ title }) => title.includes('pve3'), 'the alert', 'alerts', 60_000),
  )
  return { points: jobs.size + 2, failures: [...lateCommand, ...lostJobs, ...lateAlert] }
}

async function untilCommandWorks(bot: Chat): Promise<void> {
  await until(() => bot.say('operator', 'vm list', 'after').catch(() => undefined), 'a command to be taken', 60_000)
  await bot.card(({ table }) => table !== undefined, 'the list', 'after', 60_000)
}
