/**
 * The worker for `cluster start`, which returns a cluster to the state it was in before `cluster shutdown`.
 *
 * It works from the record that the shutdown stored, so it can begin while all nodes are still off. In order, it:
 * 1. Brings the nodes back.
 * 2. Restores Ceph.
 * 3. Starts the guests that were running.
 * 4. Stops the guests that only started because their node booted.
 * 5. Restores HA.
 *
 * Whatever it can't restore stays in the record for the next `cluster start`. After a crash, the interrupted phase runs
 * again from its beginning, using the copy of the record that the first step stored.
 */
import { nooutPermission } from '../../src/cluster/ceph/noout.ts'
import { disarmedState } from '../../src/cluster/guests/ha-state.ts'
import { observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { expectClusterToStart, expectClusterToStayOff } from '../../src/features/power/expected-events.ts'
import { restoreCeph } from '../../src/features/power/start/ceph.ts'
import { requirePower, StartPayload, updateRecord } from '../../src/features/power/start/context.ts'
import { stopGuestsStartedAtBoot } from '../../src/features/power/start/guest-power.ts'
import { startGuests } from '../../src/features/power/start/guests.ts'
import { restoreHa } from '../../src/features/power/start/ha.ts'
import { bringNodesBack } from '../../src/features/power/start/nodes.ts'
import { findRemainingWork, readStartReport } from '../../src/features/power/start/report.ts'
import { describeReport } from '../../src/features/power/start/result-card.ts'
import { startTexts } from '../../src/features/power/start/texts.ts'

export default defineWorker({
  payload: StartPayload,
  permissions: [
    readPermissions.cluster,
    readPermissions.storages,
    nooutPermission,
    { path: '/', privileges: ['Sys.Console'] },
    { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] },
    { path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] },
  ],
  // A cancel ends the job's waits, until it has sent its first request in the step that restores HA.
  interruptible: { until: 'ha' },
  startsOnlyWhatRan: true,
  locks: () => ['power'],
  // Interrupting a guest's start task would kill the guest.
  onCancel: 'finish-task',
  text: startTexts,
  steps: ['read', 'nodes', 'ceph', 'guests', 'stop', 'ha', 'check'],
  async run(context) {
    const { payload, job, power, step, translate } = context
    const { cluster } = job

    // Store a copy of the record, because the job removes entries from the original once they are restored. The step
    // returns `false` if there is no record, because only a value can prove that there is nothing to do.
    const record = await step.verify('read', async () => (await power.readShutdown(cluster)) ?? false)
    if (!record || record.phase === 'started') return step.finish(record, { values: { cluster }, isSkipped: true })
    // An automatic start after a power outage must not undo a shutdown that a user requested.
    if (payload.orderedBy === 'ups' && record.orderedBy !== 'ups') {
      return step.finish(record, { title: translate('notByUps', { cluster }), isSkipped: true })
    }

    await expectClusterToStart(context)
    // Give up if the UPS is on battery and either this start is automatic or the battery is running low.
    await requirePower(context)

    // Each phase returns what it found, such as the guests that couldn't be started (`obstacles`), for the later phases
    // and the final report.
    const missingNodes = await step.run('nodes', () => bringNodesBack(context, record))
    const ceph = await step.run('ceph', () => restoreCeph(context, record, missingNodes))
    const obstacles = await step.run('guests', () => startGuests(context, record, { missingNodes, ceph }))
    const unwanted = await step.run('stop', () => stopGuestsStartedAtBoot(context, record))
    const ha = await step.run('ha', () => restoreHa(context, record, obstacles))

    return step.verify('check', async () => {
      const report = await readStartReport(context, record, { missingNodes, ceph, obstacles, unwanted, ha })
      await updateRecord(context, () => findRemainingWork(record, report))
      return describeReport(report, context)
    })
  },
  async cleanUp(context, _upids, results) {
    // A user who cancels the start before the cluster has quorum wants it to stay off.
    const isCancelledEarly = !results.has('nodes') && (await context.readStopRequest()) !== undefined
    if (isCancelledEarly) await expectClusterToStayOff(context)
  },
  async leftovers({ proxmox, translate }) {
    // Use a short timeout, because the nodes may still be off.
    const options = { wait: 'probe' } as const
    const [entries, flags] = await Promise.all([
      observe(proxmox.haStatus(options)),
      observe(proxmox.cephFlags(options)),
    ])

    // Always say that the start is unfinished, and add details if we could read them. Reading the Ceph flags fails on a
    // cluster without Ceph.
    const lines = [translate('left')]
    if (entries.isKnown && disarmedState({ entries: entries.value })) lines.push(translate('leftDisarmed'))
    if (flags.isKnown && flags.value.includes('noout')) lines.push(translate('flagsKept', { flags: 'noout' }))
    return lines
  },
})
