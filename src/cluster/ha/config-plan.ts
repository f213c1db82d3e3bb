import type { RunPlan } from '../../core/command.ts'
import { fill } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import { type HaSite, haDecidedOn, refuseFirst, sidOf, someNode } from '../guests/ha-state.ts'
import { type Affinities, affinitiesOf } from './affinity.ts'
import { applyChanges, type HaChange } from './changes.ts'
import { conflictsOf, conflictsWith } from './conflicts.ts'
import { describeChanges, shellCommand } from './describe-changes.ts'
import { receivingNodes } from './receiving-nodes.ts'
import { findFailbackTarget } from './selection.ts'

/** @throws Refused with the first conflict that this rule would have after the changes */
export function refuseConflicts(
  site: HaSite,
  changes: readonly HaChange[],
  rule: string,
  mayBeEmpty = !site.rules,
): void {
  const { affinities, managed } = applyChanges(site, changes)
  const nodes = site.nodes.map(({ name }) => name)
  refuseFirst(conflictsWith(conflictsOf(affinities, { nodes, managed, mayBeEmpty }), rule))
}

/**
 * What the plans of all commands that change the HA configuration have in common. If HA would stop a running guest, people
 * have to confirm it, whichever command they typed.
 * @param clicks steps in the web interface after "Datacenter", "HA"
 */
export function planChanges(
  site: HaSite,
  changes: readonly HaChange[],
  words: Words,
  { clicks, warnings }: { clicks: string[]; warnings: string[] },
): Pick<RunPlan, 'node' | 'shows' | 'warnings' | 'explain' | 'state' | 'risk'> {
  const stops = stopWarnings(site, changes, words)
  return {
    node: someNode(site),
    shows: describeChanges(changes, words),
    warnings: [...stops, ...warnings],
    explain: { shell: changes.map(shellCommand), clicks: [words.ha.clicks.open, ...clicks] },
    state: haDecidedOn(site),
    ...(stops.length > 0 ? { risk: 'endangers' } : {}),
  }
}

/** What to warn of if HA would stop or restart running guests because of these changes. */
export function stopWarnings(site: HaSite, changes: readonly HaChange[], words: Words): string[] {
  const { warnings } = words.ha
  const restarts = findRestarts(site, changes)
  return [
    ...(changes.some((change) => stopsGuest(site, change)) ? [warnings.stops] : []),
    ...(restarts.length > 0 ? [fill(warnings.restarts, { guests: restarts.join(', ') })] : []),
  ]
}

const isOff = (state: string | undefined) => state === 'stopped' || state === 'disabled'

function stopsGuest({ guests }: HaSite, { what, id, was, to }: HaChange): boolean {
  if (what !== 'resource' || !isOff(to?.state) || isOff(was?.state)) return false
  return guests.some((guest) => sidOf(guest) === id && guest.status !== 'stopped')
}

/** Running containers that HA moves because of changed rules. Unlike VMs, they are stopped for that. */
function findRestarts(site: HaSite, changes: readonly HaChange[]): string[] {
  const online = receivingNodes(site)
  const places = Object.fromEntries(site.guests.map((guest) => [sidOf(guest), { node: guest.node, idle: false }]))
  const [before, after] = [affinitiesOf(site), applyChanges(site, changes)]
  const isMoved = (affinities: Affinities, sid: string, at: string) =>
    findFailbackTarget({ sid, affinities, places, online, at }) !== undefined
  return site.guests
    .filter(({ kind, status }) => kind === 'lxc' && status !== 'stopped')
    .map((guest) => ({ sid: sidOf(guest), node: guest.node }))
    .filter(({ sid, node }) => after.managed.includes(sid) && isMoved(after.affinities, sid, node))
    .filter(({ sid, node }) => !isMoved(before, sid, node))
    .map(({ sid }) => sid)
}
