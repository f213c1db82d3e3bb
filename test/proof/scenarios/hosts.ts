/**
 * A proof scenario in which Quorum runs on three hosts, and one of them dies while VMs are being created. The others
 * must finish every job exactly once, without reporting data loss.
 */
import { join } from 'node:path'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { findFalseAlarms, withAlerts } from '../loss-notice.ts'
import type { Scenario } from '../scenario.ts'
import { Workload } from '../workload.ts'

/**
 * Runs three workers and two bots, using a separate data folder for each host. Each `vm create` counts as one trial.
 */
export const hosts: Scenario = {
  name: 'hosts',
  what: 'One of three Quorum hosts dies',
  // `npm test` skips this, because starting five processes and waiting for locks to expire takes too long.
  cases: async ({ short }) => (short ? [] : ['changes unanswered', 'tasks running']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    try {
      const envOf = (host: string) => ({ QUORUM_DATA: join(installation.folder, host) })
      const startBot = (host: string) => installation.botProcess('proof', withAlerts, envOf(host))
      const startWorker = (host: string) => installation.worker('proof', withAlerts, [], envOf(host))
      // Start host a first, so that it owns some jobs and is the one that polls all tasks.
      const [botA, workerA] = await Promise.all([startBot('a'), startWorker('a')])
      const jobs = new Workload(installation)
      await jobs.order(botA, 3)
      await jobs.untilSent()
      const [botB] = await Promise.all([startBot('b'), startWorker('b'), startWorker('c')])
      const releaseAnswers = name === 'changes unanswered' ? jobs.holdAnswers() : undefined
      await Promise.all([jobs.order(botA, 6), jobs.order(botB, 6)])
      await jobs.untilSent()
      // These commands are still in the inbox or being planned when the host dies.
      await jobs.order(botA, 5)
      await Promise.all([botA.kill9(), workerA.kill9()])
      releaseAnswers?.()
      installation.sim.cluster.clock.setSpeed(5)
      const failures = [...(await jobs.findFailures(botB)), ...(await findFalseAlarms(botB))]
      return { points: jobs.size, failures: failures.map((failure) => `${name}: ${failure}`) }
    } finally {
      await installation.close()
    }
  },
}
