import type { RunPlan } from '../../core/command.ts'
import { someNode } from '../../core/evidence/node-liveness.ts'
import { fill } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import { type HaSite, haDecidedOn, refuseFirst, sidOf } from '../guests/ha-state.ts'
import { receivingNodes } from '../guests/receiving-nodes.ts'
import { type Affinities, toAffinities } from './affinity.ts'
import { applyChanges, type HaChange } from './changes.ts'
import { listClicks } from './clicks.ts'
import { conflictsWith, findConflicts } from './conflicts.ts'
import { describeChanges, shellCommand } from './describe-changes.ts'
import { findFailbackTarget } from './selection.ts'

type SharedPlan = Pick<RunPlan, 'node' | 'shows' | 'warnings' | 'explain' | 'state' | 'risk'>

/**
 * Builds the part of a plan that all commands which change the HA configuration share. If HA would stop a running guest, people
 * have to confirm the plan, whichever command they typed.
 */
export function planChanges(
  site: HaSite,
  changes: readonly HaChange[],
  words: Words,
  warnings: readonly string[],
): SharedPlan {
  const downtimeWarnings = stopWarnings(site, changes, words)

  const plan: SharedPlan = {
    node: someNode(site),
    shows: describeChanges(changes, words),
    warnings: [...downtimeWarnings, ...warnings],
    explain: { shell: changes.map(shellCommand), clicks: listClicks(changes, words) },
    state: haDecidedOn(site),
  }
  if (downtimeWarnings.length > 0) plan.risk = 'endangers'
  return plan
}

/**
 * @param mayBeEmpty whether the rule may have no guests. By default a group may, and a rule of Proxmox VE 9 may not.
 * @throws Refused with the first conflict that this rule would have after the changes
 */
export function refuseConflicts(
  site: HaSite,
  changes: readonly HaChange[],
  rule: string,
  mayBeEmpty = !site.rules,
): void {
  const { affinities, managed } = applyChanges(site, changes)
  const nodes = site.nodes.map(({ name }) => name)

  const conflicts = findConflicts(affinities, { nodes, managed, mayBeEmpty })
  refuseFirst(conflictsWith(conflicts, rule))
}

/** Warns of running guests that HA would stop or restart because of these changes. */
export function stopWarnings(site: HaSite, changes: readonly HaChange[], words: Words): string[] {
  const warnings: string[] = []

  if (changes.some((change) => stopsRunningGuest(site, change))) warnings.push(words.ha.warnings.stops)

  const restartedSids = findRestartedContainers(site, changes)
  if (restartedSids.length > 0) warnings.push(fill(words.ha.warnings.restarts, { guests: restartedSids.join(', ') }))

  return warnings
}

function stopsRunningGuest({ guests }: HaSite, change: HaChange): boolean {
  if (change.what !== 'resource') return false

  const requestsStop = isStoppedState(change.to?.state) && !isStoppedState(change.was?.state)
  const isRunning = guests.some((guest) => sidOf(guest) === change.id && guest.status !== 'stopped')
  return requestsStop && isRunning
}

const isStoppedState = (state: string | undefined): boolean => state === 'stopped' || state === 'disabled'

/** Finds the running containers that HA moves because of changed rules. Unlike VMs, they cannot migrate live. */
function findRestartedContainers(site: HaSite, changes: readonly HaChange[]): string[] {
  const currentAffinities = toAffinities(site)
  const { affinities: newAffinities, managed } = applyChanges(site, changes)

  const online = receivingNodes(site)
  const places = Object.fromEntries(site.guests.map((guest) => [sidOf(guest), { node: guest.node, idle: false }]))
  const wouldMove = (guest: HaSite['guests'][number], affinities: Affinities): boolean =>
    findFailbackTarget({ sid: sidOf(guest), affinities, places, online, at: guest.node }) !== undefined

  const runningContainers = site.guests.filter(({ kind, status }) => kind === 'lxc' && status !== 'stopped')
  return runningContainers
    .filter((container) => managed.includes(sidOf(container)))
    .filter((container) => wouldMove(container, newAffinities) && !wouldMove(container, currentAffinities))
    .map(sidOf)
}
