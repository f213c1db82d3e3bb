/**
 * Checks what a change of the HA configuration means for the guests that it affects: whether each could still fail
 * over, and whether the migrations that HA makes because of it can work.
 *
 * A plan asks this of the configuration that it would make. Its job asks again when HA has applied the change, so the
 * finished card rests on a reading of its own. A failover gap is only a warning, but a migration with an obstacle
 * needs a confirmation.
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

/** Each configuration is a request. The further guests of a large group are checked by the rules alone. */
const maxConfigs = 20

const ConfigPayload = z.object({ changes: z.array(HaChange) })

type Context = Pick<CommonPlanContext, 'proxmox' | 'services' | 'caller' | 'signal'>

/**
 * Adds the results of both checks to the plan of an `ha-config` job. Any other plan is returned as it is.
 * @param options.anyway the user has accepted that the guest cannot start on other nodes, which also blocks a migration
 */
export async function withFailoverCheck(
  { proxmox, services, caller, signal }: Context,
  plan: Plan,
  { anyway }: { anyway?: boolean | undefined } = {},
): Promise<Plan> {
  if (plan.kind !== 'run') return plan

  const strings = services.strings[caller.language]
  const { changes } = ConfigPayload.parse(plan.job.payload)
  const snapshot = await readHa(proxmox, signal)
  const sids = listStartedSids(snapshot, changes, changes)
  if (sids.size === 0) return plan

  const dueSids = new Set(findNewMoves(snapshot, sids, changes).map(({ sid }) => sid))
  const readSids = chooseConfigs([...dueSids, ...sids])
  const facts = await observe(readMigrationFacts(proxmox, (guest) => readSids.has(sidOf(guest)), signal))
  if (!facts.isKnown)
    return { ...plan, warnings: [...plan.warnings, describeFailedRead(snapshot, sids, facts.reason, strings)] }

  const unsettled = modelChanges(facts.value, changes, readSids)
  const moves = predictMoves(unsettled, [...dueSids]).filter(({ sid }) => dueSids.has(sid))
  const migrationNotice = checkMigrations(facts.value, moves, strings)

  const model = settleCluster(unsettled)
  // The plan says already that HA is disarmed if it adds or starts a guest.
  const saysDisarmed = plan.warnings.includes(strings.ha.warnings.disarmed)
  const gaps = findFailoverGaps(model, sids).filter(({ code }) => code !== 'disarmed' || !saysDisarmed)
  const gapNotice = describeGaps(gaps, { model, facts: facts.value }, strings)

  const checked: RunPlan = { ...plan, warnings: [...migrationNotice.warnings, ...plan.warnings, ...gapNotice.warnings] }
  const needsConfirmation = migrationNotice.obstacles.some((why) => why === 'cpu' || !anyway)
  if (needsConfirmation) checked.risk ??= 'endangers'
  return checked
}

/**
 * Checks the guests of changes that have been written. A failed read becomes a warning.
 * @param snapshot read after HA has applied the changes
 */
export async function checkWrittenChanges(
  { proxmox, strings }: { proxmox: Proxmox; strings: Strings },
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
): Promise<GapNotice> {
  const sids = listStartedSids(snapshot, changes, [])
  if (sids.size === 0) return { warnings: [], actions: [] }
  if (disarmedState(snapshot) !== undefined) return { warnings: [strings.ha.warnings.disarmed], actions: [] }

  const readSids = chooseConfigs([...sids])
  const isRead = (guest: Guest): boolean => readSids.has(sidOf(guest))
  const facts = await observe(readMigrationFacts(proxmox, isRead, proxmox.pace.signal('plan')))
  if (!facts.isKnown) return { warnings: [describeFailedRead(snapshot, sids, facts.reason, strings)], actions: [] }

  const model = modelChanges(facts.value, [], readSids)
  return describeGaps(findFailoverGaps(model, sids), { model, facts: facts.value }, strings)
}

const chooseConfigs = (sids: readonly string[]): Set<string> => new Set([...new Set(sids)].slice(0, maxConfigs))

/** Leaves out the migrations that HA is trying to make already. */
function findNewMoves(snapshot: HaSnapshot, sids: ReadonlySet<string>, changes: readonly HaChange[]): DueMove[] {
  const identify = ({ sid, targets }: DueMove): string => `${sid} ${targets.join()}`
  const earlierMoves = new Set(findDueMoves(snapshot, sids, []).map(identify))
  return findDueMoves(snapshot, sids, changes).filter((move) => !earlierMoves.has(identify(move)))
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
