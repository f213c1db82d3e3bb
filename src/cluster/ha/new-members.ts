/**
 * Adds guests to high availability (HA) when a user lists them for an HA group, because Proxmox only accepts HA-managed
 * guests in a group.
 *
 * These new members get the same defaults and checks as with `ha add`, except that a stopped guest stays stopped, since
 * nobody expects saving a group to start it.
 */
import { type CommandStrings, type PlanContext, transientWarning, type Warning } from '../../core/command.ts'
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

/**
 * Fetches the details of those listed guests that HA doesn't manage yet.
 * @throws UserError `ha-too-many-guests`, or any error of `readGuest`
 */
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

/**
 * Runs `computeChanges` as if HA already managed the new members, then turns their changes into additions
 * (`was: null`).
 */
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
  // Create first whatever is referred to. A rule refers to its guests, but before Proxmox VE 9 a guest refers to its
  // group.
  return snapshot.rules ? [...additions, ...others] : [...others, ...additions]
}

/**
 * Returns the warnings about adding these guests to HA.
 * @throws UserError if one of them couldn't start on another node, unless `anyway` is set
 */
export async function checkNewMembers(
  context: Context,
  members: readonly GuestFacts[],
  { group, changes, anyway }: { group: NodeGroup; changes: readonly HaChange[]; anyway: boolean | undefined },
): Promise<Warning[]> {
  if (members.length === 0) return []

  const { proxmox, signal, snapshot, strings, caller } = context
  const configs = members.map(({ config }) => config)
  const [startFacts, voters] = await Promise.all([
    readStartFacts(proxmox, configs, signal),
    readVoters(proxmox, { signal }),
  ])
  const checkOptions = { snapshot, changes, startFacts, failback: !group.nofailback, anyway, savedGroup: group }
  const warningsPerGuest = await requestEach(members, (member) => checkNewGuest(context, member, checkOptions))

  const { ha } = strings
  const warnings = [
    transientWarning(interpolate(ha.groups.addsToHa, { guests: members.map(({ guest }) => guest.name).join(', ') })),
    ...nameWarnings(members, warningsPerGuest),
    ...warnOfTooFewNodes(snapshot, voters, caller.language),
  ]
  if (disarmedState(snapshot) !== undefined) warnings.push(ha.warnings.disarmed)
  return warnings
}
