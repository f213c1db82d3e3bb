/**
 * Reads the state and configuration of Proxmox's high availability (HA), and looks up guests in the result.
 *
 * Proxmox spreads this information over several endpoints, which we combine into an `HaSnapshot`:
 *
 * - `managed`: the configuration of each HA guest.
 * - `entries`: the status list that the Proxmox UI shows.
 * - `manager`: the HA manager's internal state.
 * - `rules` or `groups`, never both: where guests may run. Rules replace groups once all nodes run Proxmox VE 9.
 *
 * HA identifies a guest by its `sid`, such as `vm:100` or `ct:101`.
 */

import { type SharedErrorCode, UserError } from '../../core/errors.ts'
import { type HaVerdict, isFamiliarHaState, judgeHa } from '../../core/evidence/ha-protection.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { findGuest, readResources } from '../../core/guests/find.ts'
import { observe, type Reason, unobserved } from '../../core/observed.ts'
import type { Values } from '../../core/placeholders.ts'
import type { Guest, HaAffinities, HaEntry, HaResource, ManagerStatus, Proxmox, Resources } from '../../proxmox/port.ts'
import { guestTitle } from './guest.ts'
import { wordUnmanaged } from './site-advice.ts'

export interface HaSnapshot extends Resources, HaAffinities {
  entries: HaEntry[]
  /** Undefined if it couldn't be read. */
  manager?: ManagerStatus
  /** Why `manager` couldn't be read. */
  managerUnread?: Reason
  managed: HaResource[]
}

/** Reads a full snapshot with five parallel requests, plus one for each guest that was created seconds ago. */
export async function readHa(proxmox: Proxmox, signal: AbortSignal): Promise<HaSnapshot> {
  const [state, affinities] = await Promise.all([readHaState(proxmox, signal), proxmox.haAffinities({ signal })])
  return { ...state, ...affinities }
}

/** Like `readHa`, but without the placement rules or groups. */
export async function readHaState(
  proxmox: Proxmox,
  signal: AbortSignal,
): Promise<Omit<HaSnapshot, 'rules' | 'groups'>> {
  const [resources, entries, manager, managed] = await Promise.all([
    readResources(proxmox, signal),
    proxmox.haStatus({ signal }),
    observe(proxmox.managerStatus({ signal })),
    proxmox.haResources({ signal }),
  ])

  const snapshot: HaSnapshot = { ...resources, entries, managed }
  if (manager.isKnown) snapshot.manager = manager.value
  else snapshot.managerUnread = manager.reason
  return snapshot
}

/**
 * Extracts the HA guests' settings from the status list, which repeats them. This saves a large request for callers
 * that don't need the comments and digests.
 */
export function extractResources(entries: readonly HaEntry[]): HaResource[] {
  return entries.flatMap(({ sid, requestState, failback = true, maxRestart = 1, maxRelocate = 1, group }) => {
    if (sid === undefined || requestState === undefined) return []

    // No need to validate the state here: `judgeHa` reports any requested state that Quorum does not recognize.
    const resource: HaResource = { sid, state: requestState as HaResource['state'], failback, maxRestart, maxRelocate }
    return group === undefined ? resource : { ...resource, group }
  })
}

/**
 * Evaluates which guests HA protects, based on its status list.
 *
 * The manager's own status serves as a cross-check. A protected guest is downgraded to `unknown` if that status
 * couldn't be read, or if it shows a state that we don't recognize (as a newer Proxmox might) for that guest or for any
 * node.
 */
export function judgeHaSnapshot(snapshot: HaSnapshot): HaVerdict {
  const ha = judgeHa(snapshot.entries, listAbsentNodes(snapshot.nodes))
  const guests = new Map(ha.guests)
  const unfamiliarNodeState = Object.values(snapshot.manager?.nodes ?? {}).find(
    (state) => !haNodeStates.includes(state),
  )

  for (const [sid, { verdict }] of ha.guests) {
    if (verdict !== 'protected') continue

    const state = snapshot.manager?.services[sid]?.state
    // Prefer the guest's own unrecognized state to a node's. This is `undefined` if there is neither.
    const unfamiliarState = state === undefined || isFamiliarHaState(state) ? unfamiliarNodeState : state
    const reason =
      unfamiliarState === undefined ? snapshot.managerUnread : unobserved('unfamiliar', unfamiliarState).reason
    if (reason) guests.set(sid, { verdict: 'unknown', reason })
  }
  return { ...ha, guests }
}

const haNodeStates = ['online', 'maintenance', 'unknown', 'fence', 'gone']

/** Returns a guest's ID in HA, such as `vm:100` or `ct:101`. */
export const sidOf = ({ kind, vmid }: { kind: 'qemu' | 'lxc'; vmid: number }): string =>
  `${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}`

export const kindOfSid = (sid: string): 'qemu' | 'lxc' => (sid.startsWith('ct:') ? 'lxc' : 'qemu')

export const vmidOfSid = (sid: string): number => Number(sid.slice(sid.indexOf(':') + 1))

/** Returns whether this requested state makes HA keep the guest running. */
export const isStartedState = (state: string | undefined): boolean => state === 'started' || state === 'enabled'

export interface FoundHaGuest {
  sid: string
  name: string
  vmid: number
  title: string
  resource: HaResource
  /** Undefined if the guest no longer exists, in which case HA may still manage it. */
  guest?: Guest
}

/**
 * Finds an HA-managed guest by the name, VMID or `sid` that the user typed.
 * @throws UserError `ha-not-under`, `ha-template`, and the same errors as `findGuest`
 */
export function findManaged(snapshot: HaSnapshot, input: string, cluster: string): FoundHaGuest {
  const typed = input.trim().toLowerCase()
  // Try HA's own list first, so that a deleted guest can still be found by its ID.
  const resourceById = snapshot.managed.find(({ sid }) => sid === typed || String(vmidOfSid(sid)) === typed)
  const guest = resourceById
    ? snapshot.guests.find(({ vmid }) => vmid === vmidOfSid(resourceById.sid))
    : findGuest(snapshot.guests, input, cluster)

  const sid = resourceById?.sid ?? sidOf(guest!)
  const vmid = vmidOfSid(sid)
  const name = guest?.name || String(vmid)

  const resource = resourceById ?? snapshot.managed.find((candidate) => candidate.sid === sid)
  if (!resource) {
    if (guest?.template) throw new UserError('ha-template', { name, guest: guest.vmid })
    // `wordUnmanaged` changes the advice where `ha add` isn't enough, such as on a single node.
    throw new UserError('ha-not-under', { name, guest: vmid, ...wordUnmanaged(snapshot) })
  }

  const managed: FoundHaGuest = { sid, name, vmid, title: titleOfSid(sid, name), resource }
  if (guest) managed.guest = guest
  return managed
}

/** Formats a guest for chat messages. For example, `vm:100` named web1 becomes `VM 100 (web1)`. */
export const titleOfSid = (sid: string, name: string): string =>
  guestTitle({ kind: kindOfSid(sid), vmid: vmidOfSid(sid), name })

/** Throws the user error `no-quorum` if the cluster has no quorum, since it then accepts no changes. */
export function refuseWithoutQuorum({ entries }: Pick<HaSnapshot, 'entries'>, cluster: string): void {
  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) throw new UserError('no-quorum', { cluster })
}

/** Validates an affinity rule's name, such as `keep-apart`. Throws `ha-bad-name` if Proxmox wouldn't accept it. */
export function parseRuleName(input: string): string {
  const name = input.trim()
  if (!/^[a-z][\w-]{1,63}$/i.test(name)) throw new UserError('ha-bad-name', { given: name })
  return name
}

/** Throws the first conflict as a `UserError`. Does nothing if there are none. */
export function refuseFirst(conflicts: readonly { code: SharedErrorCode; values: Values }[]): void {
  const [first] = conflicts
  if (first) throw UserError.unchecked(first.code, first.values)
}

/**
 * Resolves a list such as `web1, 101` to guests without duplicates, whether or not HA manages them.
 * @throws UserError the same errors as `findGuest`
 */
export function findNamedGuests(snapshot: Pick<HaSnapshot, 'guests'>, text: string, cluster: string): Guest[] {
  const guestsByVmid = new Map<number, Guest>()
  for (const input of text.split(/[\s,;]+/).filter(Boolean)) {
    const guest = findGuest(snapshot.guests, input, cluster)
    guestsByVmid.set(guest.vmid, guest)
  }
  return [...guestsByVmid.values()]
}

/** Returns the HA settings that a user's confirmation applies to. If any of them changes, the user is asked again. */
export const getConfirmedHaState = ({ managed, rules, groups }: HaSnapshot) => ({
  // Leave out each `digest`, the checksum of the whole file, and compare only the settings themselves.
  managed: managed.map(({ digest, ...resource }) => resource),
  rules: (rules ?? []).map(({ digest, unknownKeys, ...rule }) => rule),
  groups: (groups ?? []).map(({ digest, ...group }) => group),
})

/** Returns `disarmed` or `disarming` if HA isn't armed and so won't carry out requests, and otherwise `undefined`. */
export function disarmedState({ entries }: Pick<HaSnapshot, 'entries'>): 'disarmed' | 'disarming' | undefined {
  const state = entries.find(({ type }) => type === 'fencing')?.armedState
  return state === 'disarmed' || state === 'disarming' ? state : undefined
}
