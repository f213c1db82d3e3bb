/**
 * The job of `cluster start`: puts a cluster back as it was before `cluster shutdown`.
 *
 * It can begin while no node answers, since it works from the record that the shutdown has stored. It brings back the
 * nodes, then Ceph, then the guests that were running, stops guests that started only because their node booted, and
 * restores HA. What it cannot put back stays in the record for the next start.
 *
 * Each of these phases is one step. After a crash the interrupted phase runs again from its beginning, with the copy of
 * the record that the first step has stored.
 */
import { nooutPermission } from '../../src/cluster/ceph/noout.ts'
import { disarmedState } from '../../src/cluster/guests/ha-state.ts'
import { known, observe } from '../../src/core/observed.ts'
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
  interruptible: true,
  pointOfNoReturn: 'ha',
  locks: () => ['power'],
  // A guest whose start is interrupted is killed.
  unstoppable: true,
  text: startTexts,
  async run(context) {
    const { payload, job, power, runStep, translate } = context
    const { cluster } = job

    // The step stores a copy, because the job removes from the record whatever it has restored.
    const record = await runStep('read', () => power.readShutdown(cluster))
    if (!record || record.phase === 'started')
      return { verified: known(record?.phase), values: { cluster }, isSkipped: true }
    if (payload.orderedBy === 'ups' && record.orderedBy !== 'ups') {
      return { verified: known(record.orderedBy), title: translate('notByUps', { cluster }), isSkipped: true }
    }

    await expectClusterToStart(context)
    await requirePower(context)

    const missingNodes = await runStep('nodes', () => bringNodesBack(context, record))
    const ceph = await runStep('ceph', () => restoreCeph(context, record, missingNodes))
    const obstacles = await runStep('guests', () => startGuests(context, record, { missingNodes, ceph }))
    const unwanted = await runStep('stop', () => stopGuestsStartedAtBoot(context, record))
    const ha = await runStep('ha', () => restoreHa(context, record, obstacles))

    return runStep('check', async () => {
      const report = await readStartReport(context, record, { missingNodes, ceph, obstacles, unwanted, ha })
      await updateRecord(context, () => findRemainingWork(record, report))
      return describeReport(report, context)
    })
  },
  async cleanUp(context, _upids, results) {
    // Somebody who cancels the start before there is quorum wants the cluster to stay off.
    const isCancelledEarly = !results.has('nodes') && (await context.readStopRequest()) !== undefined
    if (isCancelledEarly) await expectClusterToStayOff(context)
  },
  async leftovers({ proxmox, translate }) {
    const options = { wait: 'probe' } as const
    const [entries, flags] = await Promise.all([
      observe(proxmox.haStatus(options)),
      observe(proxmox.cephFlags(options)),
    ])

    // The first line says that work is left, whatever can be read. A cluster without Ceph fails the read of its flags.
    const lines = [translate('left')]
    if (entries.isKnown && disarmedState({ entries: entries.value })) lines.push(translate('leftDisarmed'))
    if (flags.isKnown && flags.value.includes('noout')) lines.push(translate('flagsKept', { flags: 'noout' }))
    return lines
  },
})
