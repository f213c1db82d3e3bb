/**
 * Turns changes to the high availability (HA) configuration into a plan: the summary and warnings that the user sees
 * before the job is queued.
 *
 * Such a change looks harmless, but HA acts on it automatically. Setting the requested state to `stopped` shuts the
 * guest down, and a rule that prefers another node restarts a container there, because containers can't migrate live.
 * We detect both cases and require the user to confirm them.
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { type JobPlan, transientWarning, type Warning } from '../../core/command.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { pickClockNode } from '../../core/evidence/node-liveness.ts'
import { getLanguage, interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { getConfirmedHaState, type HaSnapshot, refuseFirst, sidOf } from '../guests/ha-state.ts'
import { receivingNodes } from '../guests/receiving-nodes.ts'
import { wordUnmanaged } from '../guests/site-advice.ts'
import { allowedNodes, preferredNodes } from './affinity.ts'
import { listWritesInOrder } from './applying/write-order.ts'
import { applyChanges, type HaChange, withoutUnchanged } from './changes.ts'
import { listClicks } from './clicks.ts'
import { conflictsWith, findConflicts } from './conflicts.ts'
import { describeChanges, type NameOf, shellCommand } from './describe-changes.ts'
import { findMisplacedGuests, listConcernedSids, toEffectiveAffinities } from './misplaced-guests.ts'
import { refuseLossOfMeaning } from './rule-meaning.ts'

type SharedPlan = Pick<JobPlan, 'node' | 'fields' | 'warnings' | 'explain' | 'state' | 'risk'>

/**
 * Builds the part of the plan that is common to all commands that change the HA configuration. If HA would stop or
 * restart a running guest, the plan requires confirmation, whichever command produced it.
 * @throws UserError if a change would rewrite a rule in a way that loses part of its meaning
 */
export function planChanges(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  strings: Strings,
  warnings: readonly Warning[],
): SharedPlan {
  refuseLossOfMeaning(changes)
  const downtimeWarnings = stopWarnings(snapshot, changes, strings)
  const migrationWarnings = announceMoves(snapshot, changes, strings)
  // `--explain` shows the writes as they are actually sent, and some changes take two.
  const writes = withoutUnchanged(listWritesInOrder(changes).map(({ change }) => change))

  const plan: SharedPlan = {
    node: pickClockNode(snapshot),
    fields: describeChanges(changes, strings, nameGuestsOf(snapshot)),
    // The job waits for the migrations, and reports them.
    warnings: [...downtimeWarnings, ...migrationWarnings.map(transientWarning), ...warnings],
    explain: { shell: writes.map(shellCommand), clicks: listClicks(writes, strings) },
    state: getConfirmedHaState(snapshot),
  }
  if (downtimeWarnings.length > 0) plan.risk = 'endangers'
  return plan
}

function nameGuestsOf({ guests }: HaSnapshot): NameOf {
  const names = new Map(guests.map((guest) => [sidOf(guest), guest.name]))
  return (id) => names.get(id) || id
}

/** Returns the plan's fields for a change to several guests. Omits the details, which would fill the screen. */
export function summarizeChanges(snapshot: HaSnapshot, changes: readonly HaChange[], strings: Strings): Field[] {
  const nameOf = nameGuestsOf(snapshot)
  return changes.flatMap((change) =>
    describeChanges([change], strings, nameOf)
      .filter(({ weight }) => weight !== 'detail')
      .map((field) => (change.what === 'resource' ? { ...field, name: `${nameOf(change.id)}: ${field.name}` } : field)),
  )
}

export function isInError({ entries }: HaSnapshot, sid: string): boolean {
  const entry = entries.find((candidate) => candidate.sid === sid)
  return (entry?.crmState ?? entry?.state) === 'error'
}

/** Describes the migrations that a node affinity will trigger, in one sentence per source, rule and set of targets. */
function announceMoves(snapshot: HaSnapshot, changes: readonly HaChange[], strings: Strings): string[] {
  // We can't predict the moves for a `together` or `apart` rule, because HA decides which of the guests has to leave.
  if (changes.some((change) => change.what === 'rule' && change.to && change.to.kind !== 'prefer')) return []

  const nameOf = nameGuestsOf(snapshot)
  const sids = listConcernedSids(toEffectiveAffinities(snapshot, changes), changes)
  const routes = new Map<string, { node: string; target: string; rule: string; names: string[] }>()
  for (const { sid, from: node, targets, rule } of findMisplacedGuests(snapshot, sids, changes)) {
    if (rule === undefined) continue

    const key = [node, rule, ...targets].join()
    const route = routes.get(key) ?? { node, target: targets.join(` ${strings.ha.warnings.or} `), rule, names: [] }
    route.names.push(nameOf(sid))
    routes.set(key, route)
  }
  return [...routes.values()].map(({ names, ...route }) =>
    interpolate(strings.ha.warnings.moves, { ...route, guests: joinFirstNames(names, getLanguage(strings)) }),
  )
}

/**
 * Warns if the guest is on a node that isn't accepting guests, such as one in maintenance mode, and HA may move it
 * away. `planChanges` announces all other moves.
 */
export function moveWarnings(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  { sid, node, failback }: { sid: string; node: string; failback: boolean },
  { ha }: Strings,
): string[] {
  if (receivingNodes(snapshot).includes(node)) return []

  const { affinities } = applyChanges(snapshot, changes)
  const preferred = preferredNodes(affinities, sid, receivingNodes(snapshot))
  const hasBetterNode = preferred.length > 0 && !preferred.includes(node)
  // Without failback, HA leaves the guest where it is, unless a strict rule forbids that node.
  const mayStay = !failback && allowedNodes(affinities, sid, [node]).includes(node)
  if (!hasBetterNode || mayStay) return []

  return [interpolate(ha.warnings.leaves, { node, target: preferred.join(', ') })]
}

/**
 * Throws if the rule would be invalid, or contradict another rule, after these changes.
 * @param mayBeEmpty whether the rule may have no guests. By default, a group may, but a Proxmox VE 9 rule may not.
 * @throws UserError for the first conflict
 */
export function refuseConflicts(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  rule: string,
  mayBeEmpty = !snapshot.rules,
): void {
  refuseLossOfMeaning(changes)
  const { affinities, managed } = applyChanges(snapshot, changes)
  const nodes = snapshot.nodes.map(({ name }) => name)

  // `snapshot.rules` is missing on clusters that still use groups.
  const hasNativeGroups = !snapshot.rules
  const conflicts = conflictsWith(findConflicts(affinities, { nodes, managed, mayBeEmpty, hasNativeGroups }), rule)
  // For a guest that HA doesn't manage, adapt the error's advice to this cluster.
  for (const { code, values } of conflicts)
    if (code === 'ha-not-managed') Object.assign(values, wordUnmanaged(snapshot))
  refuseFirst(conflicts)
}

/** Returns warnings about the running guests that HA would stop or restart because of these changes. */
export function stopWarnings(snapshot: HaSnapshot, changes: readonly HaChange[], strings: Strings): string[] {
  const warnings: string[] = []

  const stoppedSids = changes.filter((change) => stopsRunningGuest(snapshot, change)).map(({ id }) => id)
  if (stoppedSids.length > 0) {
    const guests = stoppedSids.map(nameGuestsOf(snapshot)).join(', ')
    warnings.push(interpolate(strings.ha.warnings.stops, { guests }))
  }

  const restartedSids = findRestartedContainers(snapshot, changes)
  if (restartedSids.length > 0) {
    const guests = restartedSids.map(nameGuestsOf(snapshot)).join(', ')
    warnings.push(interpolate(strings.ha.warnings.restarts, { guests }))
  }

  return warnings
}

function stopsRunningGuest({ guests }: HaSnapshot, change: HaChange): boolean {
  if (change.what !== 'resource') return false

  const requestsStop = isStoppedState(change.to?.state) && !isStoppedState(change.was?.state)
  const isRunning = guests.some((guest) => sidOf(guest) === change.id && !isSwitchedOff(guest))
  return requestsStop && isRunning
}

export const isStoppedState = (state: string | undefined): boolean => state === 'stopped' || state === 'disabled'

/** Finds the running containers that these changes would make HA move, which restarts them. */
function findRestartedContainers(snapshot: HaSnapshot, changes: readonly HaChange[]): string[] {
  const containers = snapshot.guests.filter(({ kind, status }) => kind === 'lxc' && status !== 'stopped')
  const sids = new Set(containers.map(sidOf))
  if (sids.size === 0) return []

  // Leave out the containers that HA would move even without the changes.
  const alreadyMisplaced = new Set(findMisplacedGuests(snapshot, sids, []).map(({ sid }) => sid))
  const misplaced = findMisplacedGuests(snapshot, sids, changes).map(({ sid }) => sid)
  return misplaced.filter((sid) => !alreadyMisplaced.has(sid))
}
