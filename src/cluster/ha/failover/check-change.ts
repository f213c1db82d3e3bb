/**
 * Warns about the side effects of a change to the high availability (HA) configuration, such as `ha group set` removing
 * a node from a group. We check two things for each affected guest:
 *
 * - Could HA still restart it elsewhere if its node failed? If not, it has a "failover gap", which is only a warning.
 * - Would the migrations that HA starts because of the change succeed? If not, the user has to confirm the change.
 *
 * `withFailoverCheck` runs both checks before anything is written. The job repeats the first one with fresh data after
 * HA has applied the change (`checkWrittenChanges`), so that its final message shows the real state.
 */
import { z } from 'zod'
import { joinInSentence } from '../../../core/cards/name-list.ts'
import type { CommonPlanContext, Plan, RunPlan } from '../../../core/command.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import { describeReason, observe, type Reason } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
import { disarmedState, type HaSnapshot, readHa, sidOf } from '../../guests/ha-state.ts'
import { HaChange } from '../changes.ts'
import { type DueMove, findDueMoves } from '../due-moves.ts'
import { readMigrationFacts } from '../migration.ts'
import { predictMoves, settleCluster } from '../prediction/settle.ts'
import { listStartedSids, modelChanges } from './changed-model.ts'
import { checkMigrations } from './check-migrations.ts'
import { describeGaps, type GapNotice } from './describe-gaps.ts'
import { findFailoverGaps } from './gaps.ts'
import { failoverTexts } from './texts.ts'

/** How many guest configurations we fetch, at one request each. Further guests are checked by the HA rules alone. */
const maxConfigs = 20

const ConfigPayload = z.object({ changes: z.array(HaChange) })

type Context = Pick<CommonPlanContext, 'proxmox' | 'strings' | 'services' | 'caller' | 'signal'>

/**
 * Adds the warnings of both checks to the plan of an `ha-config` job, and requires confirmation if a migration has an
 * obstacle. Returns the plan unchanged if it doesn't run a job.
 * @param options.anyway the user has already accepted that the guest can't start on other nodes. Such problems also
 *   block a migration, so only a CPU mismatch still needs confirmation.
 */
export async function withFailoverCheck(
  { proxmox, strings, signal }: Context,
  plan: Plan,
  { anyway }: { anyway?: boolean | undefined } = {},
): Promise<Plan> {
  if (plan.kind !== 'run') return plan

  const { changes } = ConfigPayload.parse(plan.job.payload)
  const snapshot = await readHa(proxmox, signal)
  // Get the HA IDs (`vm:100`) of the affected guests that should run. The last argument is the unwritten changes: all.
  const sids = listStartedSids(snapshot, changes, changes)
  if (sids.size === 0) return plan

  // Find the guests that HA will migrate because of the changes. Their configurations are fetched first.
  const movingSids = new Set(findNewMoves(snapshot, sids, changes).map(({ sid }) => sid))
  const readSids = limitConfigReads([...movingSids, ...sids])
  const migrationFacts = await observe(readMigrationFacts(proxmox, (guest) => readSids.has(sidOf(guest)), signal))
  if (!migrationFacts.isKnown)
    return { ...plan, warnings: [...plan.warnings, describeFailedRead(snapshot, sids, migrationFacts.reason, strings)] }

  // Model the cluster twice: before HA's migrations, to check those, and after them, to check failover.
  const beforeMigrations = modelChanges(migrationFacts.value, changes, readSids)
  const moves = predictMoves(beforeMigrations, [...movingSids]).filter(({ sid }) => movingSids.has(sid))
  const migrationNotice = checkMigrations(migrationFacts.value, moves, strings)

  const model = settleCluster(beforeMigrations)
  // Don't repeat that HA is disarmed. A plan that adds or starts a guest already has that warning.
  const hasDisarmedWarning = plan.warnings.includes(strings.ha.warnings.disarmed)
  const gaps = findFailoverGaps(model, sids).filter(({ code }) => code !== 'disarmed' || !hasDisarmedWarning)
  const gapNotice = describeGaps(gaps, { model, facts: migrationFacts.value }, strings)

  const checked: RunPlan = { ...plan, warnings: [...migrationNotice.warnings, ...plan.warnings, ...gapNotice.warnings] }
  const needsConfirmation = migrationNotice.obstacles.some((why) => why === 'cpu' || !anyway)
  // A plan with the risk `endangers` only runs after the user has confirmed it.
  if (needsConfirmation) checked.risk ??= 'endangers'
  return checked
}

/**
 * Checks for failover gaps after the changes have been written. If the data can't be fetched, returns a warning.
 * @param snapshot the HA state, fetched after HA has applied the changes
 */
export async function checkWrittenChanges(
  { proxmox, strings }: { proxmox: Proxmox; strings: Strings },
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
): Promise<GapNotice> {
  // The snapshot already includes the changes, so the list of unwritten ones is empty.
  const sids = listStartedSids(snapshot, changes, [])
  if (sids.size === 0) return { warnings: [], actions: [] }
  if (disarmedState(snapshot) !== undefined) return { warnings: [strings.ha.warnings.disarmed], actions: [] }

  const readSids = limitConfigReads([...sids])
  const shouldReadConfig = (guest: Guest): boolean => readSids.has(sidOf(guest))
  const facts = await observe(readMigrationFacts(proxmox, shouldReadConfig, proxmox.pace.signal('plan')))
  if (!facts.isKnown) return { warnings: [describeFailedRead(snapshot, sids, facts.reason, strings)], actions: [] }

  const model = modelChanges(facts.value, [], readSids)
  return describeGaps(findFailoverGaps(model, sids), { model, facts: facts.value }, strings)
}

/** Picks the guests whose configuration we fetch: the first `maxConfigs` distinct ones. */
const limitConfigReads = (sids: readonly string[]): Set<string> => new Set([...new Set(sids)].slice(0, maxConfigs))

/** Returns the migrations that the changes would cause, without those that HA is already trying to make. */
function findNewMoves(snapshot: HaSnapshot, sids: ReadonlySet<string>, changes: readonly HaChange[]): DueMove[] {
  const getMoveKey = ({ sid, targets }: DueMove): string => `${sid} ${targets.join()}`
  const earlierMoves = new Set(findDueMoves(snapshot, sids, []).map(getMoveKey))
  return findDueMoves(snapshot, sids, changes).filter((move) => !earlierMoves.has(getMoveKey(move)))
}

function describeFailedRead(
  { guests }: HaSnapshot,
  sids: ReadonlySet<string>,
  reason: Reason,
  strings: Strings,
): string {
  const language = getLanguage(strings)
  const names = guests.filter((guest) => sids.has(sidOf(guest))).map(({ name }) => name)
  return interpolate(failoverTexts[language].unread, {
    names: joinInSentence(names, language),
    reason: describeReason(reason, language),
  })
}
