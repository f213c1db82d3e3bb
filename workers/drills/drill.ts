/**
 * Runs an approved drill: breaks a node on purpose, measures how HA recovers its guests, and puts everything back.
 * `drill run`, a schedule or `blueprint validate` orders it. Its phases: prepare, inject the fault, measure, restore the
 * node, verify and report.
 *
 * A node must not stay broken because a job was interrupted. So this worker declares `restores`: a cancel does not
 * abort it, but asks it to restore the node early. Ceph's flag `noout`, which keeps Ceph from rebuilding the node's
 * data elsewhere, is cleared at the end.
 *
 * Each phase stores its result. After a crash the job continues with the interrupted phase, and never causes the fault
 * a second time.
 */
import { cleanUpNoout, listNooutLeftovers, nooutPermission, releaseNoout } from '../../src/cluster/ceph/noout.ts'
import { UserError } from '../../src/core/errors.ts'
import { commandButton, type Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { armDeadManSwitch } from '../../src/features/drills/job/dead-man-switch.ts'
import { findEarlyStop, injectFault, undoUnrecordedFault } from '../../src/features/drills/job/inject-fault.ts'
import { measure } from '../../src/features/drills/job/measure.ts'
import { checkStep, type Drill, type DrillContext, prepareDrill } from '../../src/features/drills/job/prepare.ts'
import { listDrillLeftovers } from '../../src/features/drills/job/remains.ts'
import { restore } from '../../src/features/drills/job/restore.ts'
import { drillJobTexts } from '../../src/features/drills/job/texts.ts'
import { verifyRecovery } from '../../src/features/drills/job/verify.ts'
import { drillOrder } from '../../src/features/drills/order.ts'
import { probedStep, reportFailedJob } from '../../src/features/drills/report/failed-job.ts'
import { type DrillReport, type DrillResult, reportDrill } from '../../src/features/drills/report/report.ts'
import { reportOutcome, summarizeReport } from '../../src/features/drills/report/report-card.ts'

export default defineWorker({
  payload: drillOrder,
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    nooutPermission,
    { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] },
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
  ],
  restores: true,
  // No job may change HA or the cluster's members meanwhile, and a second drill could cost the quorum.
  locks: () => ['ha', 'cluster'],
  text: drillJobTexts,

  async run(context) {
    const drill = await prepareDrill(context).catch(async (error) => {
      // If Redis has lost the journal, the checks run again and refuse a node that this very drill has taken down.
      if (error instanceof UserError) await undoUnrecordedFault(context)
      throw error
    })

    try {
      drill.liveCard.followWatcher()
      const result = await breakAndRestore(drill)
      // `restore` does not throw if the node stays down. The job fails here, after the report, so that it has one too.
      const { report, image } = await reportDrill(drill, result)
      if (result.restored?.node === 'still-down') throw createStillDownError(context)

      // This first waits for Ceph to recover. A Ceph that stays degraded gives a warning, and does not fail the job.
      const ceph = await releaseNoout(context, drill.nooutOwner)
      return { ...describeResult(context, report, ceph), image }
    } finally {
      // The probes poll the guests in the background since `prepareDrill`, and would outlive the job.
      drill.probes.stop()
      drill.liveCard.stop()
    }
  },

  // Runs when the job has failed. `noout` is cleaned up even if the report throws, or Ceph would never rebuild lost copies.
  async cleanUp(context, upids, results, failure) {
    try {
      await reportFailedJob(context, results, failure)
    } finally {
      await cleanUpNoout(context, upids, results)
    }
  },

  // The card of a failed job shows these lines: whether the node is back, which guests are off, and if `noout` is still set.
  async leftovers({ results, ...context }) {
    // Before the step `inject` nothing was broken, so there is no baseline to compare with and no report to point to.
    const prepared = results.has('inject') ? results.get(checkStep) : undefined
    const noout = await listNooutLeftovers(context.proxmox, results, context.job.language)
    const lines = await listDrillLeftovers(context, prepared)
    if (prepared) lines.push(context.translate('seeReport', { id: context.job.id }))
    return [...lines, ...noout]
  },
})

async function breakAndRestore(drill: Drill): Promise<DrillResult> {
  // A drill that was aborted before its fault breaks nothing, and gets an empty report.
  const stop = await findEarlyStop(drill)
  if (stop) {
    const { at } = drill.baseline
    return { measurements: { guests: {}, timeline: [], stop }, verification: { at, missing: [], ends: {} } }
  }

  // This restores the node if Redis fails. It is armed first, because Redis could fail right after the fault.
  await armDeadManSwitch(drill)
  const fault = await injectFault(drill)
  const measurements = await measure(drill, fault)
  try {
    const restored = await restore(drill, fault, measurements)
    const verified = await verifyRecovery(drill, measurements, restored)
    return { restored, ...verified }
  } catch (error) {
    // The samples of the probes are only in memory, and the report of a failed job needs them.
    await drill.context.runStep(probedStep, async () => drill.probes.addTo(measurements))
    throw error
  }
}

function createStillDownError({ payload: { node, storage }, userError }: DrillContext): UserError {
  return storage === undefined ? userError('never-back', { node }) : userError('still-cut', { node, storage })
}

/** The card has a full form and a summary. Both say what became of Ceph's flag. */
function describeResult({ strings }: DrillContext, report: DrillReport, ceph: { fields: Field[]; warnings: string[] }) {
  const { fields = [], warnings = [], ...outcome } = reportOutcome(report, strings)
  const summary = summarizeReport(report, strings)
  return {
    ...outcome,
    fields: [...fields, ...ceph.fields],
    warnings: [...warnings, ...ceph.warnings],
    summary: { ...summary, fields: [...summary.fields, ...ceph.fields] },
    actions: [commandButton(`drill report ${report.id}`, strings.ha.drill.result.report)],
  }
}
