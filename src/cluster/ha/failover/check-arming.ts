/**
 * Finds what HA would do to running guests as soon as it is armed again, for the plan of `ha arm`.
 *
 * While HA is disarmed, users can change its rules, and in the mode `ignore` they can start and migrate its guests by
 * hand. Once armed, HA stops or moves every guest that doesn't match its configuration.
 */

import { interpolate } from '../../../core/language.ts'
import { type HaSnapshot, isStartedState, sidOf } from '../../guests/ha-state.ts'
import { type ClusterModel, modelHa } from '../cluster-model.ts'
import { isStoppedState } from '../config-plan.ts'
import { predictMoves } from '../prediction/settle.ts'
import { checkMigrations } from './check-migrations.ts'
import { type ReadContext, readAffectedGuests } from './read-affected.ts'

/** Returns a warning for each way in which arming HA could interrupt a running guest. */
export async function warnOfArming(context: ReadContext, snapshot: HaSnapshot): Promise<string[]> {
  const { strings } = context
  const model = assumeArmed(modelHa(snapshot))
  const wantedBySid = new Map(model.managed.map(({ sid, wanted }) => [sid, wanted]))
  const running = model.guests.filter((guest) => guest.running && wantedBySid.has(guest.sid))
  const warnings: string[] = []

  const stoppedNames = running.filter(({ sid }) => isStoppedState(wantedBySid.get(sid))).map(({ name }) => name)
  if (stoppedNames.length > 0)
    warnings.push(interpolate(strings.ha.warnings.stops, { guests: stoppedNames.join(', ') }))

  const startedSids = running.map(({ sid }) => sid).filter((sid) => isStartedState(wantedBySid.get(sid)!))
  const moves = predictMoves(model, startedSids).filter(({ sid }) => startedSids.includes(sid))
  if (moves.length === 0) return warnings

  const movingSids = new Set(moves.map(({ sid }) => sid))
  const containers = snapshot.guests.filter((guest) => guest.kind === 'lxc' && movingSids.has(sidOf(guest)))
  const guests = containers.map((guest) => guest.name || sidOf(guest)).join(', ')
  if (containers.length > 0) warnings.push(interpolate(strings.ha.warnings.restarts, { guests }))

  const { facts } = await readAffectedGuests(context, snapshot, movingSids, movingSids)
  return [...warnings, ...checkMigrations(facts, moves, strings).warnings]
}

/** Returns the model with HA working again on every online node, and with each guest where it really is. */
function assumeArmed(model: ClusterModel): ClusterModel {
  const nodeBySid = new Map(model.guests.map(({ sid, node }) => [sid, node]))
  return {
    ...model,
    disarmed: false,
    nodes: model.nodes.map((node) => (node.intake === 'maintenance' ? node : { ...node, intake: 'open' })),
    managed: model.managed.flatMap((managed) => {
      const node = nodeBySid.get(managed.sid)
      if (node === undefined || managed.wanted === 'ignored' || managed.state === 'error') return []
      return { ...managed, node, state: isStartedState(managed.wanted) ? 'started' : 'stopped' }
    }),
  }
}
