import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { findFalseAlarms, withAlerts } from '../loss-notice.ts'
import type { Scenario } from '../scenario.ts'
import { Workload } from '../workload.ts'

const run = promisify(execFile)

/** The commit of the previous version, and a command for which it has no worker. Update both after a release. */
const previous = { commit: 'd245b1b', unknownCommand: 'vm create app template:debian-12-template vmid:500 start:false' }

/** A point is a job in flight. */
export const upgrade: Scenario = {
  name: 'upgrade',
  what: 'A worker of the previous version dies next to a new one',
  // Needs the history of the repository, and installs the packages of the previous version.
  cases: async ({ short }) => (short ? [] : [previous.commit]),
  async run(commit) {
    const installation = await TestInstallation.start({ speed: 5 })
    try {
      const cli = await build(commit, join(installation.folder, 'previous'))
      const bot = await installation.bot('proof', withAlerts)
      const oldWorker = await installation.workerFrom(cli, 'proof', withAlerts)
      const jobs = new Workload(installation)
      await jobs.order(bot, 1)
      await bot.card(({ state }) => state === 'ok', 'the first VM', 'load0', 90_000)

      installation.sim.cluster.clock.setSpeed(0)
      await bot.say('operator', previous.unknownCommand)
      await jobs.order(bot, 3)
      await jobs.untilSent()
      await bot.card(({ state }) => state === 'queued', 'the job that waits for a new worker')
      await installation.worker('proof', withAlerts)
      await jobs.order(bot, 6)
      await jobs.untilSent()
      await oldWorker.kill9()

      installation.sim.cluster.clock.setSpeed(5)
      await bot.card(({ state }) => state === 'ok', previous.unknownCommand, 'general', 90_000)
      return { points: jobs.size, failures: [...(await jobs.findFailures(bot)), ...(await findFalseAlarms(bot))] }
    } finally {
      await installation.close()
    }
  },
}

/** Returns the path of the program. */
async function build(commit: string, folder: string): Promise<string> {
  await run('git', ['clone', '--no-checkout', '.', folder])
  await run('git', ['checkout', commit], { cwd: folder })
  await run('npm', ['run', 'build'], { cwd: folder })
  return join(folder, 'dist/src/cli.js')
}
