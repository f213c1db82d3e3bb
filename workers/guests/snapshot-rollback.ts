/**
 * The worker for `vm rollback`, which rolls a guest back to a snapshot and can start it afterwards.
 *
 * A second rollback would discard whatever the guest has written since the first, so after a crash the job waits for
 * the task that it already started. The last step verifies that the guest's state is based on the snapshot, and that
 * the guest is working if it should be running.
 */
import { z } from 'zod'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  guestButton,
  listGuestLocks,
  locateGuest,
  runTask,
  taskType,
} from '../../src/cluster/guests/guest-job.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { readGuestSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'
import { text } from './snapshot-rollback.text.ts'

/**
 * How long to wait for the guest to start. The rollback task finishes before that, and the guest's configuration can
 * stay locked for 30 s.
 */
const startTimeoutMs = 60_000

const RollbackPayload = GuestId.extend({ snapshot: z.string(), start: z.boolean() })

type Context = RunContext<z.output<typeof RollbackPayload>, typeof text.en>

export default defineWorker({
  payload: RollbackPayload,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Snapshot', 'VM.PowerMgmt'] }],
  onCancel: 'finish-task',
  interrupts: ({ vmid }) => [{ vmid, effect: 'erases' }],
  locks: listGuestLocks,
  text,
  steps: ['find', 'rollback', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { snapshot, start } = payload
    const guest = await locateGuest(context)

    const send = () => proxmox.rollBack(guest, snapshot, { start: start || undefined })
    await runTask(context, 'rollback', { guest, type: taskType(guest, 'rollback'), send })

    return step.verify('check', () => checkRollback(context, guest))
  },
  leftovers: describeGuestNow,
})

/** Throws unless the guest is at the snapshot, and warns if it should be running but isn't working. */
async function checkRollback(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest' | 'snapshot'>> {
  const { payload, proxmox, job, pollUntil, strings } = context
  const { snapshot, start } = payload

  const targetSnapshot = await readGuestSnapshot(proxmox, guest, snapshot)
  // `isCurrent` means that the guest's present state is based on this snapshot.
  if (!targetSnapshot?.isCurrent) throw new UserError('not-there-after', { what: snapshot })

  // Resolves to `true` once the guest runs, or to the error of a failed start. Either one ends the polling.
  const hasStartedOrFailed = async () =>
    (await proxmox.guestState(guest)).status !== 'stopped' || readStartError(proxmox, guest, job.ordered.at)
  if (start) await pollUntil(hasStartedOrFailed, { intervalMs: 1000, timeoutMs: startTimeoutMs })

  // Rolling back to a snapshot that includes memory starts the VM automatically.
  const warnings = start || targetSnapshot.hasMemory ? await warnUnlessWorking(context, [payload]) : []

  const { status } = await proxmox.guestState(guest)
  return {
    values: { guest: guestTitle(payload), snapshot },
    fields: [{ name: strings.labels.status, value: describeStatus(status, strings) }],
    warnings,
    actions: status === 'stopped' ? [guestButton('vm start', guest.vmid, strings)] : [],
  }
}
