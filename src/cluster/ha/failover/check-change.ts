/**
 * Checks the side effects of a change to the high availability (HA) configuration, such as `ha group set` removing a
 * node from a group. We check two things for each affected guest:
 *
 * - Could HA still restart it elsewhere if its node failed? If not, it has a "failover gap". The user has to confirm a
 *   change that opens such a gap for a guest that HA protects now.
 * - Would the migrations that HA starts because of the change succeed? If not, or if that is unknown, the user has to
 *   confirm the change.
 *
 * `withFailoverCheck` runs both checks before anything is written. The job repeats the first one with fresh data after
 * HA has applied the change (`checkWrittenChanges`), so that its final message shows the real state. That includes the
 * guests that the plan had no time to read.
 */

import { z } from 'zod'
import { joinInSentence } from '../../../core/cards/name-list.ts'
import type { JobPlan, Plan } from '../../../core/command.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { describeReason, observe, type Reason } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { disarmedState, type HaSnapshot, isStartedState, readHa, sidOf } from '../../guests/ha-state.ts'
import { HaChange } from '../changes.ts'
import { readMigrationFacts } from '../migration.ts'
import { findMisplacedGuests, type MisplacedGuest } from '../misplaced-guests.ts'
import { predictMoves, settleCluster } from '../prediction/settle.ts'
import { listStartedSids, modelChanges } from './changed-model.ts'
import { checkMigrations, describeUncheckedMigrations } from './check-migrations.ts'
import { describeGaps, type GapNotice } from './describe-gaps.ts'
import { type FailoverGap, findFailoverGaps } from './gaps.ts'
import { type AffectedFacts, type ReadContext, readAffectedGuests } from './read-affected.ts'
import { failoverTexts } from './texts.ts'

const ConfigPayload = z.object({ changes: z.array(HaChange) })

/**
 * Adds the warnings of both checks to the plan of an `ha-config` job, and requires confirmation if either finds a
 * danger. Returns the plan unchanged if it doesn't run a job.
 * @param options.anyway the user has already accepted that the guest can't start on other nodes. Such problems also
 *   block a migration, so only a migration that could interrupt a guest still needs confirmation.
 */
export async function withFailoverCheck(
  context: ReadContext,
  plan: Plan,
  { anyway }: { anyway?: boolean | undefined } = {},
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const { proxmox, strings, signal } = context
  const { changes } = ConfigPayload.parse(plan.job.payload)
  const snapshot = await readHa(proxmox, signal)
  // Get the HA IDs (`vm:100`) of the affected guests that should run. The last argument is the unwritten changes: all.
  const sids = listStartedSids(snapshot, changes, changes)
  if (sids.size === 0) return plan

  const movingSids = new Set(findNewMoves(snapshot, sids, changes).map(({ sid }) => sid))
  const reading = await observe(readAffectedGuests(context, snapshot, sids, movingSids))
  if (!reading.isKnown) {
    const warnings = [...plan.warnings, describeFailedRead(snapshot, sids, reading.reason, strings)]
    if (movingSids.size === 0) return { ...plan, warnings }

    const movingNames = listNames(snapshot, movingSids)
    return askFirst({ ...plan, warnings: [describeUncheckedMigrations(movingNames, strings), ...warnings] })
  }
  const { facts, readSids } = reading.value

  // Model the cluster twice: before HA's migrations, to check those, and after them, to check failover.
  const beforeMigrations = modelChanges(facts, changes, readSids)
  const moves = predictMoves(beforeMigrations, [...movingSids]).filter(({ sid }) => movingSids.has(sid))
  const migrationNotice = checkMigrations(facts, moves, strings)

  const model = settleCluster(beforeMigrations)
  // Don't repeat that HA is disarmed. A plan that adds or starts a guest already has that warning.
  const hasDisarmedWarning = plan.warnings.includes(strings.ha.warnings.disarmed)
  const gaps = findFailoverGaps(model, sids).filter(({ code }) => code !== 'disarmed' || !hasDisarmedWarning)
  const gapNotice = describeGaps(gaps, { model, facts }, strings)

  const checked: JobPlan = { ...plan, warnings: [...migrationNotice.warnings, ...plan.warnings, ...gapNotice.warnings] }
  if (migrationNotice.mayInterrupt) return askFirst(checked)
  if (anyway) return checked
  return migrationNotice.isBlocked || opensGap(reading.value, gaps) ? askFirst(checked) : checked
}

/** Returns the plan with a risk that makes it wait until the user has confirmed it. */
const askFirst = (plan: JobPlan): JobPlan => ({ ...plan, risk: plan.risk ?? 'endangers' })

/** Returns whether any of these gaps, which exist after the change, belongs to a guest that can fail over now. */
function opensGap({ facts, readSids }: AffectedFacts, gaps: readonly FailoverGap[]): boolean {
  const startedSids = new Set(facts.model.managed.filter(({ wanted }) => isStartedState(wanted)).map(({ sid }) => sid))
  const sids = new Set(
    gaps
      .filter(({ outcome }) => outcome !== 'unknown')
      .map(({ sid }) => sid)
      .filter((sid) => startedSids.has(sid)),
  )
  if (sids.size === 0) return false

  return findFailoverGaps(modelChanges(facts, [], readSids), sids).length < sids.size
}

/** Returns the warnings about the migrations that these changes would cause, for a plan that always asks first. */
export async function warnOfMigrations(
  context: ReadContext,
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
): Promise<string[]> {
  const moves = findNewMoves(snapshot, listStartedSids(snapshot, changes, changes), changes)
  if (moves.length === 0) return []

  const sids = new Set(moves.map(({ sid }) => sid))
  const { facts } = await readAffectedGuests(context, snapshot, sids, sids)
  return checkMigrations(facts, moves, context.strings).warnings
}

/**
 * Checks for failover gaps after the changes have been written. If the data can't be fetched, returns a warning.
 * @param snapshot the HA state, fetched after HA has applied the changes
 */
export async function checkWrittenChanges(
  { proxmox, strings, signal }: Omit<ReadContext, 'services'>,
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
): Promise<GapNotice> {
  // The snapshot already includes the changes, so the list of unwritten ones is empty.
  const sids = listStartedSids(snapshot, changes, [])
  if (sids.size === 0) return { warnings: [], actions: [] }
  if (disarmedState(snapshot) !== undefined) return { warnings: [strings.ha.warnings.disarmed], actions: [] }

  // Only each request has a time limit, not all of them together, so that even the largest group is read completely.
  const facts = await observe(readMigrationFacts(proxmox, (guest) => sids.has(sidOf(guest)), signal))
  if (!facts.isKnown) return { warnings: [describeFailedRead(snapshot, sids, facts.reason, strings)], actions: [] }

  const model = modelChanges(facts.value, [], sids)
  return describeGaps(findFailoverGaps(model, sids), { model, facts: facts.value }, strings)
}

const listNames = ({ guests }: HaSnapshot, sids: ReadonlySet<string>): string[] =>
  guests.filter((guest) => sids.has(sidOf(guest))).map(({ name }) => name)

/** Returns the migrations that the changes would cause, without those that HA is already trying to make. */
function findNewMoves(snapshot: HaSnapshot, sids: ReadonlySet<string>, changes: readonly HaChange[]): MisplacedGuest[] {
  const getMoveKey = ({ sid, targets }: MisplacedGuest): string => `${sid} ${targets.join()}`
  const earlierMoves = new Set(findMisplacedGuests(snapshot, sids, []).map(getMoveKey))
  return findMisplacedGuests(snapshot, sids, changes).filter((move) => !earlierMoves.has(getMoveKey(move)))
}

function describeFailedRead(snapshot: HaSnapshot, sids: ReadonlySet<string>, reason: Reason, strings: Strings): string {
  const language = getLanguage(strings)
  return interpolate(failoverTexts[language].unread, {
    names: joinInSentence(listNames(snapshot, sids), language),
    reason: describeReason(reason, language),
  })
}
