/**
 * A restore test checks a backup by restoring it as a temporary guest, and normally deletes that copy afterwards. This
 * worker deletes a copy that was left behind, for example because its node was offline at the time.
 *
 * If the VMID now belongs to a different guest, that guest is left alone.
 *
 * After a crash, the job waits for the stop or delete task that it has already started instead of starting another.
 * It repeats the check that the copy is gone, and the removal of the copy from Quorum's records.
 */
import { defineWorker } from '../../src/core/worker.ts'
import { deleteCopy, deletePermissions, verifyCopyDeleted } from '../../src/features/restore-tests/copy.ts'
import { restoreTestLock, TestCopy } from '../../src/features/restore-tests/restore-tests.ts'
import { text } from './restore-test-cleanup.text.ts'

export default defineWorker({
  payload: TestCopy,
  permissions: deletePermissions,
  locks: () => [restoreTestLock],
  text,
  steps: ['stop', 'delete'],
  async run(context) {
    const { payload, translate } = context
    const values = { vmid: payload.vmid }

    const state = await deleteCopy(context, payload)
    const outcome = state === 'gone' ? { values } : { title: translate('otherGuest', values) }
    return verifyCopyDeleted(context, payload, outcome)
  },
})
