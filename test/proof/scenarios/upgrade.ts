/**
 * A scenario of `npm run proof` that tests a rolling upgrade. It builds an earlier version of Quorum from git, runs
 * that version's worker next to a current one, and kills the old worker while jobs are in flight. Every job must
 * complete exactly once, and Quorum must not report any data loss.
 */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { findFalseAlarms, withAlerts } from '../loss-notice.ts'
import type { Scenario } from '../scenario.ts'
import { Workload } from '../workload.ts'

const run = promisify(execFile)

/** The commit of version 0.5.0. We use a hash because a clone may not have tags. Update it after each release. */
const lastRelease = '20640770'

/**
 * The commit of a version that doesn't know every kind of job, unlike the last release. It lets us check that a job
 * waits for a worker that can run it.
 */
const olderRelease = 'd245b1b'
/** A command whose job the worker of `olderRelease` can't run. */
const unknownToOlder = 'vm create app template:debian-12-template vmid:500 start:false'

/** The `upgrade` scenario. Each case is the old version's commit, and each job counts as one point in the results. */
export const upgrade: Scenario = {
  name: 'upgrade',
  what: 'A worker of the previous version dies next to a new one',
  // Skip the short run, because this needs the repository's history and installs the old version's packages.
  cases: async ({ short }) => (short ? [] : [lastRelease, olderRelease].filter(isInHistory)),
  async run(commit) {
    const installation = await TestInstallation.start({ speed: 5 })
    try {
      const cli = await build(commit, join(installation.folder, 'previous'))
      const bot = await installation.bot('proof', withAlerts)
      const oldWorker = await installation.workerFrom(cli, 'proof', withAlerts)
      const jobs = new Workload(installation)
      await jobs.order(bot, 1)
      await bot.card(({ state }) => state === 'ok', 'the first VM', 'load0', 90_000)

      // Stop the simulated clock, so that the following jobs are still running when the old worker is killed.
      installation.sim.cluster.clock.setSpeed(0)
      await bot.say('operator', unknownToOlder)
      await jobs.order(bot, 3)
      await jobs.untilSent()
      if (commit === olderRelease)
        await bot.card(({ state }) => state === 'queued', 'the job that waits for a new worker')
      await installation.worker('proof', withAlerts)
      await jobs.order(bot, 6)
      await jobs.untilSent()
      await oldWorker.kill9()

      installation.sim.cluster.clock.setSpeed(5)
      await bot.card(({ state }) => state === 'ok', unknownToOlder, 'general', 90_000)
      return { points: jobs.size, failures: [...(await jobs.findFailures(bot)), ...(await findFalseAlarms(bot))] }
    } finally {
      await installation.close()
    }
  },
}

function isInHistory(commit: string): boolean {
  const isFound = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`]).status === 0
  if (!isFound)
    console.error(`upgrade: ${commit} is left out, because this clone lacks it. To get it: git fetch --unshallow`)
  return isFound
}

/** Checks out and builds `commit` in `folder`, and returns the path of its CLI. */
async function build(commit: string, folder: string): Promise<string> {
  await run('git', ['clone', '--no-checkout', '.', folder])
  await run('git', ['checkout', commit], { cwd: folder })
  await run('npm', ['run', 'build'], { cwd: folder })
  return join(folder, 'dist/src/cli.js')
}
