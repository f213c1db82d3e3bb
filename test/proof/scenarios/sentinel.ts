/**
 * A scenario of `npm run proof` in which Redis Sentinel replaces the master while six `vm create` jobs are in flight.
 * Each job must still send one request, create one VM and report success.
 *
 * The master is either killed, frozen, or killed together with the worker while its replica is behind. The last case
 * loses data, which Quorum must also report.
 */
import { join } from 'node:path'
import { RedisServers, untilReplicated } from '../../engine/store/redis-servers.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { untilLossNotice, withAlerts } from '../loss-notice.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { Workload } from '../workload.ts'

/** The `sentinel` scenario. Its result counts one point for each job. */
export const sentinel: Scenario = {
  name: 'sentinel',
  what: 'Sentinel replaces the Redis master',
  // A failover takes too long for `npm test`.
  cases: async ({ short }) => (short ? [] : ['killed', 'frozen', 'replica behind']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    const servers = new RedisServers(installation.folder)
    try {
      return await failOver(name, installation, servers)
    } finally {
      servers.close()
      await installation.close()
    }
  },
}

async function failOver(name: string, installation: TestInstallation, servers: RedisServers): Promise<Tried> {
  const [master, replica] = await servers.startPair()
  const monitor = await servers.start([`sentinel monitor main 127.0.0.1 ${master.port} 1`], '--sentinel')
  // Shorten the timeout, because by default Sentinel retries an aborted failover only after six minutes.
  await monitor.redis.call('SENTINEL', 'SET', 'main', 'failover-timeout', 10_000)
  const envOf = (host: string) => ({
    REDIS_URL: `redis+sentinel://127.0.0.1:${monitor.port}/main`,
    QUORUM_DATA: join(installation.folder, host),
  })
  const startWorker = (host: string) => installation.worker('proof', withAlerts, [], envOf(host))
  const [bot, worker] = await Promise.all([installation.botProcess('proof', withAlerts, envOf('a')), startWorker('b')])
  // The first three jobs get as far as their Proxmox tasks.
  const jobs = new Workload(installation)
  await jobs.order(bot, 3)
  await jobs.untilSent()

  const isBehind = name === 'replica behind'
  const releaseResponses = jobs.holdAnswers()
  // Pause the worker, so that the next three jobs stay in the queue for now.
  process.kill(worker.pid, 'SIGSTOP')
  await jobs.order(bot, 3)
  await until(async () => (await master.redis.llen('proof:jobs:wait')) >= 3, 'the jobs to be queued')
  if (isBehind) {
    await untilReplicated(master, replica)
    // Disconnect the replica and keep it from syncing again, so that it misses everything from here on.
    await master.redis.call('ACL', 'SETUSER', 'default', '-psync', '-sync')
    await master.redis.call('CLIENT', 'KILL', 'TYPE', 'replica')
    // Make the bot write to the audit trail with a forbidden command, since only a surviving process can report the
    // loss.
    await bot.say('viewer', 'vm create refused')
    await bot.card(({ state }) => state === 'refused', 'the refusal')
  }
  process.kill(worker.pid, 'SIGCONT')
  await jobs.untilSent()
  if (isBehind) await worker.kill9()
  else await untilReplicated(master, replica)

  master.child.kill(name === 'frozen' ? 'SIGSTOP' : 'SIGKILL')
  // Shorten the failure detection only now, so that a busy machine can't trigger a failover too early.
  await monitor.redis.call('SENTINEL', 'SET', 'main', 'down-after-milliseconds', 3000)
  releaseResponses()
  installation.sim.cluster.clock.setSpeed(5)
  const masterPort = async () =>
    ((await monitor.redis.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'main')) as string[])[1]
  await until(async () => Number(await masterPort()) === replica.port, 'Sentinel to promote the replica', 120_000)
  if (isBehind) await Promise.all([startWorker('c'), untilLossNotice(bot)])
  const failures = await jobs.findFailures(bot)
  return { points: jobs.size, failures: failures.map((failure) => `${name}: ${failure}`) }
}
