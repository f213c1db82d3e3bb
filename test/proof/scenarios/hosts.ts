import { join } from 'node:path'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { findFalseAlarms, withAlerts } from '../loss-notice.ts'
import type { Scenario } from '../scenario.ts'
import { Workload } from '../workload.ts'

/** Three workers and two bots run with the data folders of three hosts. A point is a `vm create` in flight. */
export const hosts: Scenario = {
  name: 'hosts',
  what: 'One of three Quorum hosts dies',
  // Starting five processes and waiting for locks to expire takes too long for `npm test`.
  cases: async ({ short }) => (short ? [] : ['changes unanswered', 'tasks running']),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 0 })
    try {
      const envOf = (host: string) => ({ QUORUM_DATA: join(installation.folder, host) })
      const startBot = (host: string) => installation.botProcess('proof', withAlerts, envOf(host))
      const startWorker = (host: string) => installation.worker('proof', withAlerts, [], envOf(host))
      // Host a starts first, so that it has jobs and polls the tasks of all.
      const [botA, workerA] = await Promise.all([startBot('a'), startWorker('a')])
      const jobs = new Workload(installation)
      await jobs.order(botA, 3)
      await jobs.untilSent()
      const [botB] = await Promise.all([startBot('b'), startWorker('b'), startWorker('c')])
      const answer = name === 'changes unanswered' ? jobs.holdAnswers() : undefined
      await Promise.all([jobs.order(botA, 6), jobs.order(botB, 6)])
      await jobs.untilSent()
      // These are in the inbox or being planned.
      await jobs.order(botA, 5)
      await Promise.all([botA.kill9(), workerA.kill9()])
      answer?.()
      installation.sim.cluster.clock.setSpeed(5)
      const failures = [...(await jobs.findFailures(botB)), ...(await findFalseAlarms(botB))]
      return { points: jobs.size, failures: failures.map((failure) => `${name}: ${failure}`) }
    } finally {
      await installation.close()
    }
  },
}
