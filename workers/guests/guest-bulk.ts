/**
 * Runs the same job on many guests, a few at a time, for commands such as `vm stop tag:lab`.
 *
 * Each guest gets a part that runs the regular single-guest worker. A failed part doesn't stop the others, and the card
 * lists its guest with the reason. The job as a whole only fails if every part does.
 *
 * A guest is only locked while its part runs, so another job may have stopped or moved it since the command was
 * entered. Each part therefore looks up its guest again.
 *
 * Every part's result is stored, even a failure. After a crash, only the unfinished parts run, and each resumes from
 * its own stored steps.
 */

import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { listGuestLocks } from '../../src/cluster/guests/guest-job.ts'
import { BulkPayload, joinGuestNames } from '../../src/cluster/guests/selection.ts'
import type { UserError } from '../../src/core/errors.ts'
import { type MessageError, optionalField } from '../../src/core/message.ts'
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

/** The step that stores the parts' results, with each part's number as its key. */
const runEach = defineStep('each').returning<PartResult>()

const workers = {
  'guest-power': guestPower,
  'guest-keep': guestKeep,
  'snapshot-create': snapshotCreate,
  'snapshot-delete': snapshotDelete,
  'backup-run': backupRun,
}

/** Builds one part per guest. They all use the same worker and options. */
const listParts = ({ worker, guests, options }: BulkPayload): JobRequest[] =>
  guests.map((guest) => workers[worker].job({ ...options, ...guest } as never))

const maxListedReasons = 10

type Context = RunContext<BulkPayload, typeof text.en>

export default defineWorker({
  payload: BulkPayload,
  // Each command also declares its single-guest worker, which lists the remaining privileges.
  permissions: [readPermissions.guests],
  parts: listParts,
  locks: ({ guests }) => guests.flatMap(listGuestLocks),
  // Let the first part decide, since all parts run the same action.
  async yieldsTo(later, payload, readSteps) {
    const { worker, payload: partPayload } = listParts({ ...payload, guests: payload.guests.slice(0, 1) })[0]!
    return worker.yieldsTo?.(later, partPayload, readSteps) ?? 'wait'
  },
  text,
  steps: ['each'],
  async run(context) {
    const { payload, step } = context
    const results = await step.runParts(runEach, listParts(payload), payload.limit)
    return step.finish(results, summarize(context, results))
  },
  /** After a failure or cancellation, lists the guests by status: done, failed, begun or not begun. */
  async leftovers({ payload, results, translate, strings }) {
    const getPartState = (n: number) => {
      const stored = results.get(runEach.withKey(n))
      if (stored) return stored.error ? 'leftFailed' : 'leftDone'
      // Each of these workers begins with a `find` step, so a part without one hasn't done anything.
      return results.part(n).has('find') ? 'leftBegun' : 'leftWaiting'
    }

    return (['leftDone', 'leftFailed', 'leftBegun', 'leftWaiting'] as const).flatMap((state) => {
      const guests = payload.guests.filter((_, i) => getPartState(i + 1) === state)
      return guests.length === 0 ? [] : translate(state, { names: joinGuestNames(guests, strings) })
    })
  },
})

/**
 * Builds the job's result from those of its parts.
 * @throws UserError `all-failed`
 */
function summarize(context: Context, results: readonly PartResult[]): OutcomeWith<'title' | 'result'> {
  const { payload, translate, strings } = context
  const { guests, title } = payload

  const errors = results.flatMap(({ error }) => error ?? [])
  if (errors.length === guests.length) throw explainTotalFailure(guests, errors, context)

  // Build a table row (guest, problem, next step) for each part that failed or had warnings.
  const problemRows = results.flatMap(({ error, warnings = [] }, i) => {
    const problem = (error ? [error.says, error.raw ?? ''] : warnings).join(' ').trim()
    return problem === '' ? [] : [[guestTitle(guests[i]!), problem, error?.hint ?? '']]
  })
  const skipped = guests.filter((_, i) => results[i]?.isSkipped)

  const counts = { done: guests.length - problemRows.length, count: guests.length }
  const result = translate(skipped.length === guests.length ? 'nothing' : 'count', counts)
  const outcome: OutcomeWith<'title' | 'result'> = {
    values: { title, result },
    fields: optionalField(translate('skipped'), joinGuestNames(skipped, strings)),
  }
  if (problemRows.length > 0) {
    outcome.table = { columns: ['Guest', translate('problem'), strings.guests.nextStep], rows: problemRows }
    outcome.warnings = [translate('problems', { count: problemRows.length })]
  }
  return outcome
}

/**
 * Builds the error for when every part has failed. It lists each distinct reason once, with the affected guests.
 * @param errors one error per guest, in the same order, so it is never empty
 */
function explainTotalFailure(
  guests: BulkPayload['guests'],
  errors: readonly MessageError[],
  { strings, userError }: Context,
): UserError {
  const reasons = errors.map(({ says, raw = '' }) => `${says} ${raw}`.trim())
  const lines = [...new Set(reasons)].map((reason) => {
    const affected = guests.filter((_, i) => reasons[i] === reason)
    return `${joinGuestNames(affected, strings)}: ${reason}`
  })
  if (lines.length > maxListedReasons) lines.splice(maxListedReasons, lines.length, '…')
  return userError('all-failed', { count: guests.length, reasons: lines.join('\n'), nextStep: errors[0]!.hint })
}
