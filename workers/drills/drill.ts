/**
 * The worker that runs an approved drill. It deliberately takes a node down, measures how HA recovers the guests, and
 * then restores everything. Drills are started by `drill run`, a schedule or `blueprint validate`.
 *
 * An interrupted job must never leave the node down. So cancelling it doesn't stop it, but makes it restore the node
 * early. While the node is down, Ceph's `noout` flag stops Ceph from rebuilding the node's data elsewhere.
 *
 * Each phase stores its result. After a crash, the job resumes at the interrupted phase and never causes the fault a
 * second time.
 */
import { listNooutLeftovers, nooutPermission, releaseNoout } from '../../src/cluster/ceph/noout.ts'
import { NodeGuard, nodeGuardPermissions } from '../../src/cluster/nodes/guard/node-guard.ts'
import { cleanUpAfterStop, listReplicaLeftovers } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { describeDeviceError } from '../../src/cluster/nodes/power-device.ts'
import { UserError } from '../../src/core/errors.ts'
import { commandButton, type Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { armDeadManSwitch } from '../../src/features/drills/job/dead-man-switch.ts'
import { undoUnrecordedFault } from '../../src/features/drills/job/detect-fault.ts'
import { injectFault, waitUntilSafe } from '../../src/features/drills/job/inject-fault.ts'
import { measure } from '../../src/features/drills/job/measure.ts'
import { checkStep, type Drill, type DrillContext, prepareDrill } from '../../src/features/drills/job/prepare.ts'
import { listDrillLeftovers } from '../../src/features/drills/job/remains.ts'
import { restore } from '../../src/features/drills/job/restore.ts'
import { drillJobTexts } from '../../src/features/drills/job/texts.ts'
import { verifyRecovery } from '../../src/features/drills/job/verify.ts'
import { drillOrder, isCausedByProxmox } from '../../src/features/drills/order.ts'
import { probedStep, reportFailedJob } from '../../src/features/drills/report/failed-job.ts'
import { type DrillReport, type DrillResult, reportDrill } from '../../src/features/drills/report/report.ts'
import { reportOutcome, summarizeReport } from '../../src/features/drills/report/report-card.ts'
import { isPowerEnding } from '../../src/features/power/shutdown/battery.ts'

export default defineWorker({
  payload: drillOrder,
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    nooutPermission,
    ...nodeGuardPermissions,
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
  ],
  onCancel: 'undo',
  // The drill only starts guests that it took down with their node.
  startsOnlyWhatRan: true,
  // Block jobs that change HA or the cluster's membership. This includes other drills, since taking down a second node
  // could make the cluster lose quorum.
  locks: () => ['ha', 'cluster'],
  text: drillJobTexts,
  steps: [
    'check',
    'noout',
    'expect',
    'announce',
    'replicate',
    'guard',
    'inject',
    'release',
    'measure',
    'restore',
    'boot',
    'restart',
    'stop',
    'verify',
    'report',
    'redundancy',
  ],

  async run(context) {
    const { step } = context
    const drill = await prepare(context)

    try {
      // Keep the drill's card up to date with what the cluster watcher observes.
      drill.liveCard.followWatcher()
      const result = await breakAndRestore(drill)

      // Write the report first, so that a drill whose node stayed down has one too.
      const { report, image } = await reportDrill(drill, result)
      if (result.restored?.node === 'still-down') throw createStillDownError(context)

      // Wait for Ceph to recover, then clear `noout`. If Ceph stays degraded, we warn but don't fail the job.
      const ceph = await releaseNoout(context, drill.nooutOwner)

      // The report has the cluster's state after the drill, with a warning for anything that couldn't be read.
      const readBack = await step.verify('report', () => requireSaved(context, report), { key: 'read-back' })
      return step.finish(readBack, { ...describeResult(context, report, ceph), image })
    } finally {
      // Stop the probes that `prepareDrill` started. They poll the guests in the background and would outlive the job.
      drill.probes.stop()
      drill.liveCard.stop()
    }
  },

  // Called when the job has failed. Clean up `noout` even if the report throws, or Ceph would never rebuild lost
  // copies.
  async cleanUp(context, upids, results, failure) {
    try {
      await reportFailedJob(context, results, failure)
    } finally {
      await cleanUpAfterStop(context, upids, results)
    }
  },

  // Returns the lines for a failed job's card: whether the node is back, which guests are off, and whether `noout` is
  // still set.
  async leftovers({ results, ...context }) {
    // If the job failed before the `inject` step, nothing was broken, so there is no baseline to compare with and no
    // report to refer to.
    const prepared = results.has('inject') ? results.get(checkStep) : undefined
    const nooutLines = await listNooutLeftovers(context.proxmox, results, context.job.language)
    const drillLines = await listDrillLeftovers(context, prepared)
    if (prepared) drillLines.push(context.translate('seeReport', { id: context.job.id }))
    const replicaLines = await listReplicaLeftovers(context, results)
    return [...drillLines, ...replicaLines, ...nooutLines]
  },
})

/** Repeats the safety checks, records the state of the cluster, sets `noout` and announces the drill. */
async function prepare(context: DrillContext): Promise<Drill> {
  // In a power cut, the drill fails instead of waiting for the node's tasks, so that the cluster can be shut down.
  const isOnBattery = async (): Promise<boolean> => isPowerEnding(await context.power.readUps(context.job.cluster))
  const guard = new NodeGuard(context, context.payload, { isInUse: isOnBattery, job: 'gives-up' })

  try {
    return await prepareDrill(context, guard)
  } catch (error) {
    // If Redis has lost the job's journal, the checks run again and may reject a node that this same drill has already
    // taken down. Restore the node in that case.
    if (error instanceof UserError) await undoUnrecordedFault(context)
    throw error
  }
}

/** Takes the node down, measures the recovery, restores the node, and checks that everything is as before. */
async function breakAndRestore(drill: Drill): Promise<DrillResult> {
  // If the drill was aborted before the fault, leave the node alone and return an empty result for the report.
  const stop = await waitUntilSafe(drill)
  if (stop) {
    // Start the guests that the guard has stopped to bring their replicas up to date.
    await drill.guard.release()
    const { at } = drill.baseline
    return { measurements: { guests: {}, timeline: [], stop }, verification: { at, missing: [], ends: {} } }
  }

  // The dead man's switch restores the node if Redis goes down. Arm it first, because that could happen right after the
  // fault.
  await armDeadManSwitch(drill)
  const fault = await injectFault(drill, () => takeNodeDown(drill))
  const measurements = await measure(drill, fault)
  try {
    const restored = await restore(drill, fault, measurements)
    const recovery = await verifyRecovery(drill, measurements, restored)
    return { restored, verification: recovery.verification, measurements: recovery.measurements }
  } catch (error) {
    // Store the probes' samples before rethrowing. They only exist in memory, and the failed job's report needs them.
    await drill.context.step.run(probedStep, async () => drill.probes.addTo(measurements))
    throw error
  }
}

/**
 * Asks Proxmox to shut down or reboot the node, or a device to cut its power, network or storage. The guard sends the
 * request, so that no job can take a node down without passing its checks.
 * @throws UserError `device-failed`, or if the guard refuses
 */
async function takeNodeDown({ context, guard }: Drill): Promise<void> {
  const { payload, strings, userError } = context
  if (isCausedByProxmox(payload)) return guard.takeDown()

  // Check first, so that a refusal isn't reported as a fault of the device.
  await guard.requireClear()
  try {
    await guard.takeDown()
  } catch (error) {
    throw userError('device-failed', { node: payload.node }, { raw: describeDeviceError(error, strings) })
  }
}

async function requireSaved({ job, drills }: DrillContext, { id }: DrillReport): Promise<'saved'> {
  const reports = await drills.list(job.cluster)
  if (!reports.some((report) => report.id === id))
    throw new UserError('not-there-after', { what: `drill report ${id}` })
  return 'saved'
}

function createStillDownError({ payload: { node, storage }, userError }: DrillContext): UserError {
  return storage === undefined ? userError('never-back', { node }) : userError('still-cut', { node, storage })
}

/** Builds the job's result from the report. Ceph's status is added to both the full card and its summary. */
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
