/**
 * The worker for `cluster shutdown`, which shuts down the guests and then the nodes. The steps are implemented in
 * `runShutdown`.
 *
 * Each change that `cluster start` must undo is first written to a shutdown record. The job reads all the facts it
 * needs at run time, so Quorum's UPS monitoring can also queue it directly when the battery runs low.
 *
 * After a crash, the job resumes from its stored steps. If those are out of date, it ends early instead, and the UPS
 * monitoring queues a new shutdown if the power is still running out.
 */
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { listShutdownLeftovers, suggestNextSteps } from '../../src/features/power/shutdown/outcome.ts'
import { runShutdown } from '../../src/features/power/shutdown/run-shutdown.ts'
import { ShutdownPayload } from '../../src/features/power/shutdown/shutdown-job.ts'
import { shutdownTexts } from '../../src/features/power/shutdown/texts.ts'

export default defineWorker({
  payload: ShutdownPayload,
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    { path: '/', privileges: ['Sys.Console', 'Sys.Modify'] },
    { path: '/nodes/{node}', privileges: ['Sys.Modify', 'Sys.PowerMgmt'] },
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
  ],
  // A cancel ends the job's waits, until it has sent its first request in the step that shuts down the nodes.
  interruptible: { until: 'nodes' },
  startsOnlyWhatRan: true,
  // On battery power, there is no time to wait for other jobs to release their locks.
  locks: ({ orderedBy }) => (orderedBy === 'ups' ? ['power'] : ['ceph', 'cluster', 'ha', 'power']),
  text: shutdownTexts,
  steps: ['tasks', 'remember', 'ha', 'guests', 'ceph', 'nodes', 'down'],
  run: runShutdown,
  cleanUp: suggestNextSteps,
  leftovers: listShutdownLeftovers,
})
