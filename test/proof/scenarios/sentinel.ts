import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseRedisUrl } from '../../../src/config.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { findFreePort } from '../../fixtures/free-port.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { untilLossNotice, withAlerts } from '../loss-notice.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { Workload } from '../workload.ts'

interface Server {
  port: number
  child: ChildProcess
  redis: Redis
}

type StartServer = (config: string[], ...flags: string[]) => Promise<Server>

/**
 * The master is killed, frozen, or killed with a worker while its replica is behind. A point is a `vm create` in
 * flight.
 */
export const sentinel: Scenario = {
  name: 'sentinel',
  what: 'Sentinel replaces the Redis master',
  // A failover takes too long for `npm test`.
  cases: async ({ short }) => (short ? [] : ['killed', 'frozen', 'replica behind']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    const servers: Server[] = []
    try {
      return await failOver(name, installation, async (config, ...flags) => {
        const server = await startServer(installation.folder, config, flags)
        servers.push(server)
        await until(() => server.redis.status === 'ready', 'redis-server')
        return server
      })
    } finally {
      for (const { child, redis } of servers) {
        redis.disconnect()
        child.kill('SIGKILL')
      }
      await installation.close()
    }
  },
}

async function failOver(name: string, installation: TestInstallation, start: StartServer): Promise<Tried> {
  const master = await start(['repl-diskless-sync-delay 0'])
  const replica = await start([`replicaof 127.0.0.1 ${master.port}`])
  await untilReplicated(master, replica)
  const monitor = await start([`sentinel monitor main 127.0.0.1 ${master.port} 1`], '--sentinel')
  // By default, a failover that was aborted is tried again only after six minutes.
  await monitor.redis.call('SENTINEL', 'SET', 'main', 'failover-timeout', 10_000)
  const envOf = (host: string) => ({
    REDIS_URL: `redis+sentinel://127.0.0.1:${monitor.port}/main`,
    QUORUM_DATA: join(installation.folder, host),
  })
  const startWorker = (host: string) => installation.worker('proof', withAlerts, [], envOf(host))
  const [bot, worker] = await Promise.all([installation.botProcess('proof', withAlerts, envOf('a')), startWorker('b')])
  const jobs = new Workload(installation)
  await jobs.order(bot, 3)
  await jobs.untilSent()

  const isBehind = name === 'replica behind'
  const answer = jobs.holdAnswers()
  process.kill(worker.pid, 'SIGSTOP')
  await jobs.order(bot, 3)
  await until(async () => (await master.redis.llen('proof:jobs:wait')) >= 3, 'the jobs to be queued')
  if (isBehind) {
    await untilReplicated(master, replica)
    await master.redis.call('ACL', 'SETUSER', 'default', '-psync', '-sync')
    await master.redis.call('CLIENT', 'KILL', 'TYPE', 'replica')
    // Only a process that survives can report the loss: this makes the bot write to the audit trail.
    await bot.say('viewer', 'vm create refused')
    await bot.card(({ state }) => state === 'refused', 'the refusal')
  }
  process.kill(worker.pid, 'SIGCONT')
  await jobs.untilSent()
  if (isBehind) await worker.kill9()
  else await untilReplicated(master, replica)

  master.child.kill(name === 'frozen' ? 'SIGSTOP' : 'SIGKILL')
  // Only now, so that a busy machine causes no failover before.
  await monitor.redis.call('SENTINEL', 'SET', 'main', 'down-after-milliseconds', 3000)
  answer()
  installation.sim.cluster.clock.setSpeed(5)
  const masterPort = async () =>
    ((await monitor.redis.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'main')) as string[])[1]
  await until(async () => Number(await masterPort()) === replica.port, 'Sentinel to promote the replica', 120_000)
  if (isBehind) await Promise.all([startWorker('c'), untilLossNotice(bot)])
  const failures = await jobs.findFailures(bot)
  return { points: jobs.size, failures: failures.map((failure) => `${name}: ${failure}`) }
}

async function untilReplicated(master: Server, replica: Server): Promise<void> {
  const mark = await master.redis.incr('mark')
  await until(async () => Number(await replica.redis.get('mark').catch(() => 0)) === mark, 'the replica')
}

async function startServer(folder: string, config: string[], flags: string[]): Promise<Server> {
  const port = await findFreePort()
  const cwd = await mkdtemp(join(folder, 'server-'))
  await writeFile(join(cwd, 'redis.conf'), ['bind 127.0.0.1', `port ${port}`, ...config].join('\n'))
  const script = 'exec "$(command -v redis-server || command -v valkey-server)" redis.conf "$@"'
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...flags], { cwd, stdio: 'ignore' })
  return { port, child, redis: connect(parseRedisUrl(`redis://127.0.0.1:${port}`)!, 'queue', () => {}) }
}
