/**
 * A scenario of `npm run proof` in which Redis fails over behind a single address: a replica is promoted, and the
 * address moves to it. There are two failovers in a row, one while jobs are running and one as a Proxmox node fails. No
 * job may be lost or repeated, and the next command and the node's alert must get through in time.
 *
 * The cases differ in how the failover goes:
 * - `demoted`: the old primary stays up as a replica.
 * - `address lags`: the same, but the address points to the old primary for a few more seconds.
 * - `frozen`: the old primary stops responding without closing its connections.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { RedisServers, swapRoles, untilReplicated } from '../../engine/store/redis-servers.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { withAlerts } from '../loss-notice.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { Workload } from '../workload.ts'

/** How long Quorum may take to work again after a failover begins. */
const maxHealMs = 20_000
/** The extra time allowed for a frozen server. It returns no errors, so Quorum only disconnects after this long. */
const silenceMs = 15_000
const addressLagMs = 5000

/** The `redis-failover` scenario. Its result counts one point for each job, the next command and the alert. */
export const redisFailover: Scenario = {
  name: 'redis-failover',
  what: 'Redis fails over behind one address',
  // `npm test` covers this with test/engine/store/failover.test.ts instead.
  cases: async ({ short }) => (short ? [] : ['demoted', 'address lags', 'frozen']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    const servers = new RedisServers(installation.folder)
    try {
      const { points, failures } = await runFailovers(name, installation, servers)
      return { points, failures: failures.map((failure) => `${name}: ${failure}`) }
    } finally {
      servers.close()
      await installation.close()
    }
  },
}

async function runFailovers(name: string, installation: TestInstallation, servers: RedisServers): Promise<Tried> {
  const { cluster } = installation.sim
  const [first, second] = await servers.startPair()
  const address = await servers.openAddress(first)
  const env = { REDIS_URL: address.url }
  const [bot] = await Promise.all([
    installation.botProcess('proof', withAlerts, env),
    installation.worker('proof', withAlerts, [], env),
  ])

  /**
   * Performs one failover, and returns a failure if `untilHealed` resolves too late. `disturb` runs once the old
   * primary has stopped accepting writes.
   */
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

  // Set up nine jobs: three wait for their Proxmox tasks, three wait for the response to their change request, and
  // three have only just been requested.
  const jobs = new Workload(installation)
  await jobs.order(bot, 3)
  await jobs.untilSent()
  const releaseResponses = jobs.holdAnswers()
  await jobs.order(bot, 3)
  await jobs.untilSent()
  await jobs.order(bot, 3)
  const lateCommand = await failOver(releaseResponses, () => untilCommandWorks(bot))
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
