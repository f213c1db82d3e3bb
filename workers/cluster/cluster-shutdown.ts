/**
 * The job of `cluster shutdown`: shuts down the guests and then the nodes. Its steps are in `runShutdown`.
 *
 * Each change is first written into a shutdown record, from which `cluster start` puts everything back. The job reads
 * all that it needs when it runs, so the UPS rule can order it without a plan when the battery runs low.
 *
 * After a crash it continues from its stored steps, unless they are out of date. It then ends early, and the UPS rule
 * orders a new shutdown if the power is still ending.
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
  interruptible: true,
  pointOfNoReturn: 'nodes',
  // On battery there is no time to wait for the locks of other jobs.
  locks: ({ orderedBy }) => (orderedBy === 'ups' ? ['power'] : ['ceph', 'cluster', 'ha', 'power']),
  text: shutdownTexts,
  run: runShutdown,
  cleanUp: suggestNextSteps,
  leftovers: listShutdownLeftovers,
})
