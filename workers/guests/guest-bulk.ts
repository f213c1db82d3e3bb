/**
 * Runs the same job on many guests, a few at a time, for commands such as `vm stop tag:lab`.
 *
 * Each guest gets a child job that runs the regular single-guest worker. A failed child doesn't stop the others, and
 * the chat message lists its guest with the reason. The job as a whole only fails if every child does.
 *
 * A guest is only locked while its child runs, so another job may have stopped or moved it since the command was
 * entered. Each child therefore looks up its guest again.
 *
 * Every child's result is stored, even a failure. After a crash, only the unfinished children run, and each resumes
 * from its own stored steps.
 */

import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { listGuestLocks } from '../../src/cluster/guests/guest-job.ts'
import { BulkPayload, joinGuestNames } from '../../src/cluster/guests/selection.ts'
import type { UserError } from '../../src/core/errors.ts'
import { type MessageError, optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineStep } from '../../src/core/steps.ts'
import {
  defineWorker,
  type JobRequest,
  type OutcomeWith,
  type PartResult,
  type RunContext,
} from '../../src/core/worker.ts'
import backupRun from '../backups/backup-run.ts'
import { text } from './guest-bulk.text.ts'
import guestKeep from './guest-keep.ts'
import guestPower from './guest-power.ts'
import snapshotCreate from './snapshot-create.ts'
import snapshotDelete from './snapshot-delete.ts'

/** The step that stores the child jobs' results, with one iteration per guest. */
const runEach = defineStep('each').returning<PartResult>()

const workers = {
  'guest-power': guestPower,
  'guest-keep': guestKeep,
  'snapshot-create': snapshotCreate,
  'snapshot-delete': snapshotDelete,
  'backup-run': backupRun,
}

/** Builds one child job per guest. They all use the same worker and options. */
const listChildJobs = ({ worker, guests, options }: BulkPayload): JobRequest[] =>
  guests.map((guest) => workers[worker].job({ ...options, ...guest } as never))

const maxListedReasons = 10

export default defineWorker({
  payload: BulkPayload,
  // Each command also declares its single-guest worker, which lists the remaining privileges.
  permissions: [readPermissions.guests],
  parts: listChildJobs,
  locks: ({ guests }) => guests.flatMap(listGuestLocks),
  // Use the lock priority of the first child, since all children run the same action.
  precedence(payload) {
    const { worker, payload: childPayload } = listChildJobs({ ...payload, guests: payload.guests.slice(0, 1) })[0]!
    return worker.precedence?.(childPayload)
  },
  text,
  steps: ['each'],
  async run({ payload, step, translate, strings, userError }) {
    const { guests, title, limit } = payload
    const results = await step.runParts(runEach, listChildJobs(payload), limit)

    const errors = results.flatMap(({ error }) => error ?? [])
    if (errors.length === guests.length) throw explainTotalFailure(guests, errors, { strings, userError })

    // Build a table row (guest, problem, next step) for each child that failed or had warnings.
    const problemRows = results.flatMap(({ error, warnings = [] }, i) => {
      const problem = (error ? [error.says, error.raw ?? ''] : warnings).join(' ').trim()
      return problem === '' ? [] : [[guestTitle(guests[i]!), problem, error?.hint ?? '']]
    })
    const skipped = guests.filter((_, i) => results[i]?.isSkipped)

    const counts = { done: guests.length - problemRows.length, count: guests.length }
    const result = translate(skipped.length === guests.length ? 'nothing' : 'count', counts)
    const outcome: OutcomeWith<'title' | 'result'> = {
      verified: known(results),
      values: { title, result },
      fields: optionalField(translate('skipped'), joinGuestNames(skipped, strings)),
    }
    if (problemRows.length > 0) {
      outcome.table = { columns: ['Guest', translate('problem'), strings.guests.nextStep], rows: problemRows }
      outcome.warnings = [translate('problems', { count: problemRows.length })]
    }
    return outcome
  },
  /** After a failure or cancellation, lists the guests by status: done, failed, begun or not begun. */
  async leftovers({ payload, results, translate, strings }) {
    const getChildState = (n: number) => {
      const stored = results.get(runEach.withKey(n))
      if (stored) return stored.error ? 'leftFailed' : 'leftDone'
      // Every child worker begins with a `find` step, so a child without one hasn't done anything.
      return results.part(n).has('find') ? 'leftBegun' : 'leftWaiting'
    }

    return (['leftDone', 'leftFailed', 'leftBegun', 'leftWaiting'] as const).flatMap((state) => {
      const guests = payload.guests.filter((_, i) => getChildState(i + 1) === state)
      return guests.length === 0 ? [] : translate(state, { names: joinGuestNames(guests, strings) })
    })
  },
})

/**
 * Builds the error for when every child has failed. It lists each distinct reason once, with the affected guests.
 * @param errors one error per guest, in the same order, so it is never empty
 */
function explainTotalFailure(
  guests: BulkPayload['guests'],
  errors: readonly MessageError[],
  { strings, userError }: Pick<RunContext<BulkPayload, typeof text.en>, 'strings' | 'userError'>,
): UserError {
  const reasons = errors.map(({ says, raw = '' }) => `${says} ${raw}`.trim())
  const lines = [...new Set(reasons)].map((reason) => {
    const affected = guests.filter((_, i) => reasons[i] === reason)
    return `${joinGuestNames(affected, strings)}: ${reason}`
  })
  if (lines.length > maxListedReasons) lines.splice(maxListedReasons, lines.length, '…')
  return userError('all-failed', { count: guests.length, reasons: lines.join('\n'), nextStep: errors[0]!.hint })
}
