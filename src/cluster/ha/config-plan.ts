/**
 * Turns changes of the high availability (HA) configuration into a plan: what a person sees before the job is queued.
 *
 * Such a change looks harmless, but HA acts on it by itself. Requesting the state `stopped` shuts a guest down, and a
 * rule that prefers another node restarts a container there, because containers cannot migrate live. The plan finds
 * both cases and then requires a confirmation.
 */
import type { RunPlan } from '../../core/command.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { pickClockNode } from '../../core/evidence/node-liveness.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { getConfirmedHaState, type HaSnapshot, refuseFirst, sidOf } from '../guests/ha-state.ts'
import { receivingNodes } from '../guests/receiving-nodes.ts'
import { wordUnmanaged } from '../guests/site-advice.ts'
import { type Affinities, toAffinities } from './affinity.ts'
import { applyChanges, type HaChange } from './changes.ts'
import { listClicks } from './clicks.ts'
import { conflictsWith, findConflicts } from './conflicts.ts'
import { describeChanges, shellCommand } from './describe-changes.ts'
import { findFailbackTarget } from './selection.ts'

type SharedPlan = Pick<RunPlan, 'node' | 'fields' | 'warnings' | 'explain' | 'state' | 'risk'>

/**
 * Builds the part of a plan that all commands which change the HA configuration share. If HA would stop a running guest, people
 * have to confirm the plan, whichever command they typed.
 */
export function planChanges(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  strings: Strings,
  warnings: readonly string[],
): SharedPlan {
  const downtimeWarnings = stopWarnings(snapshot, changes, strings)

  const plan: SharedPlan = {
    node: pickClockNode(snapshot),
    fields: describeChanges(changes, strings),
    warnings: [...downtimeWarnings, ...warnings],
    explain: { shell: changes.map(shellCommand), clicks: listClicks(changes, strings) },
    state: getConfirmedHaState(snapshot),
  }
  if (downtimeWarnings.length > 0) plan.risk = 'endangers'
  return plan
}

/**
 * @param mayBeEmpty whether the rule may have no guests. By default a group may, and a rule of Proxmox VE 9 may not.
 * @throws UserError with the first conflict that this rule would have after the changes
 */
export function refuseConflicts(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  rule: string,
  mayBeEmpty = !snapshot.rules,
): void {
  const { affinities, managed } = applyChanges(snapshot, changes)
  const nodes = snapshot.nodes.map(({ name }) => name)

  const conflicts = conflictsWith(findConflicts(affinities, { nodes, managed, mayBeEmpty }), rule)
  for (const { code, values } of conflicts)
    if (code === 'ha-not-managed') Object.assign(values, wordUnmanaged(snapshot))
  refuseFirst(conflicts)
}

/** Warns of running guests that HA would stop or restart because of these changes. */
export function stopWarnings(snapshot: HaSnapshot, changes: readonly HaChange[], strings: Strings): string[] {
  const warnings: string[] = []

  if (changes.some((change) => stopsRunningGuest(snapshot, change))) warnings.push(strings.ha.warnings.stops)

  const restartedSids = findRestartedContainers(snapshot, changes)
  if (restartedSids.length > 0)
    warnings.push(interpolate(strings.ha.warnings.restarts, { guests: restartedSids.join(', ') }))

  return warnings
}

function stopsRunningGuest({ guests }: HaSnapshot, change: HaChange): boolean {
  if (change.what !== 'resource') return false

  const requestsStop = isStoppedState(change.to?.state) && !isStoppedState(change.was?.state)
  const isRunning = guests.some((guest) => sidOf(guest) === change.id && !isSwitchedOff(guest))
  return requestsStop && isRunning
}

const isStoppedState = (state: string | undefined): boolean => state === 'stopped' || state === 'disabled'

/** Finds the running containers that HA moves because of changed rules. Unlike VMs, they cannot migrate live. */
function findRestartedContainers(snapshot: HaSnapshot, changes: readonly HaChange[]): string[] {
  const currentAffinities = toAffinities(snapshot)
  const { affinities: newAffinities, managed } = applyChanges(snapshot, changes)

  const online = receivingNodes(snapshot)
  const places = Object.fromEntries(snapshot.guests.map((guest) => [sidOf(guest), { node: guest.node, idle: false }]))
  const wouldMove = (guest: HaSnapshot['guests'][number], affinities: Affinities): boolean =>
    findFailbackTarget({ sid: sidOf(guest), affinities, places, online, at: guest.node }) !== undefined

  const runningContainers = snapshot.guests.filter(({ kind, status }) => kind === 'lxc' && status !== 'stopped')
  return runningContainers
    .filter((container) => managed.includes(sidOf(container)))
    .filter((container) => wouldMove(container, newAffinities) && !wouldMove(container, currentAffinities))
    .map(sidOf)
}
