import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { listLeftovers, offerNextSteps } from '../../src/features/power/shutdown/outcome.ts'
import { runShutdown } from '../../src/features/power/shutdown/run-shutdown.ts'
import { ShutdownOrder } from '../../src/features/power/shutdown/shutdown-job.ts'
import { shutdownTexts } from '../../src/features/power/shutdown/texts.ts'

/**
 * Shuts down the guests and then the nodes, and keeps a record from which `cluster start` puts everything back. It reads all that it
 * needs when it runs, so the UPS rule can order it without a plan.
 */
export default defineWorker({
  payload: ShutdownOrder,
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    { path: '/', privileges: ['Sys.Console', 'Sys.Modify'] },
    { path: '/nodes/{node}', privileges: ['Sys.Modify', 'Sys.PowerMgmt'] },
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
  ],
  // A battery cannot wait for another job.
  locks: ({ orderedBy }) => (orderedBy === 'ups' ? ['power'] : ['ceph', 'cluster', 'ha', 'power']),
  text: shutdownTexts,
  run: runShutdown,
  cleanUp: offerNextSteps,
  leftovers: listLeftovers,
})
