/**
 * Adds to high availability (HA) the guests that are named for a group and that HA does not manage yet, because Proxmox
 * takes no others into a group. They get the defaults and the checks of `ha add`, but a stopped guest stays stopped:
 * nobody expects a new group to start one.
 */
import type { CommandStrings, PlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Guest, HaResource } from '../../proxmox/port.ts'
import { type GuestFacts, readGuest } from '../guests/guest.ts'
import { disarmedState, type HaSnapshot, sidOf } from '../guests/ha-state.ts'
import { readStartFacts } from '../guests/start-facts.ts'
import { readVoters } from '../hosts/voters.ts'
import type { HaChange } from './changes.ts'
import { checkNewGuest, nameWarnings, warnOfTooFewNodes } from './check-new-guest.ts'
import { maxFurtherGuests } from './further-guests.ts'
import type { NodeGroup } from './groups.ts'

type Context = Omit<PlanContext<unknown, CommandStrings>, 'translate'> & { snapshot: HaSnapshot }

/** @throws UserError `ha-too-many-guests`, and as `readGuest` */
export function readNewMembers(
  { proxmox, cluster, signal, snapshot }: Context,
  named: readonly Guest[],
): Promise<GuestFacts[]> {
  const unmanaged = named.filter((guest) => !snapshot.managed.some(({ sid }) => sid === sidOf(guest)))
  if (unmanaged.length > maxFurtherGuests) throw new UserError('ha-too-many-guests', { limit: maxFurtherGuests })
  return requestEach(unmanaged, ({ vmid }) => readGuest(proxmox, String(vmid), cluster, signal))
}

export const chooseHaState = ({ state }: GuestFacts): 'started' | 'stopped' =>
  state.status === 'stopped' ? 'stopped' : 'started'

/** Computes the changes of a group as if HA managed its new members already, and then makes their changes additions. */
export function withNewMembers(
  snapshot: HaSnapshot,
  members: readonly GuestFacts[],
  computeChanges: (snapshot: HaSnapshot) => HaChange[],
): HaChange[] {
  const resources = members.map(
    (member): HaResource => ({
      sid: member.sid,
      state: chooseHaState(member),
      maxRestart: 1,
      maxRelocate: 1,
      failback: true,
    }),
  )
  const changes = computeChanges({ ...snapshot, managed: [...snapshot.managed, ...resources] })

  const isAddition = ({ what, id }: HaChange): boolean => what === 'resource' && members.some(({ sid }) => sid === id)
  const additions = changes.filter(isAddition).map((change) => ({ ...change, was: null }))
  const others = changes.filter((change) => !isAddition(change))
  // A rule names its guests, whereas before Proxmox VE 9 a guest names its group. What is named must exist first.
  return snapshot.rules ? [...additions, ...others] : [...others, ...additions]
}

/** Returns the warnings about them. @throws UserError if one could not start on another node */
export async function checkNewMembers(
  context: Context,
  members: readonly GuestFacts[],
  group: NodeGroup,
  changes: readonly HaChange[],
): Promise<string[]> {
  if (members.length === 0) return []

  const { proxmox, signal, snapshot, services, caller } = context
  const configs = members.map(({ config }) => config)
  const [startFacts, voters] = await Promise.all([
    readStartFacts(proxmox, configs, signal),
    readVoters(proxmox, { signal }),
  ])
  const addition = { snapshot, changes, startFacts, failback: !group.nofailback }
  const warningsOfEach = await requestEach(members, (member) => checkNewGuest(context, member, addition))

  const { ha } = services.strings[caller.language]
  const warnings = [
    interpolate(ha.groups.addsToHa, { guests: members.map(({ guest }) => guest.name).join(', ') }),
    ...nameWarnings(members, warningsOfEach),
    ...warnOfTooFewNodes(snapshot, voters, caller.language),
  ]
  if (disarmedState(snapshot) !== undefined) warnings.push(ha.warnings.disarmed)
  return warnings
}
