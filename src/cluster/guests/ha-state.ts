/**
 * Reads the state and configuration of Proxmox's high availability (HA), which restarts the guests of a failed node
 * elsewhere, and finds guests in it.
 *
 * Proxmox spreads that over several calls: `managed` is the configuration of each HA guest, `entries` is the status
 * list that its web interface shows, and `manager` is the internal state of the HA manager. Placement is configured by
 * `rules` once all nodes run Proxmox VE 9, and by `groups` before; a snapshot has exactly one of the two.
 *
 * HA names a guest by its `sid`, such as `vm:100` or `ct:101`.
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
  /** Missing if it cannot be read. */
  manager?: ManagerStatus
  /** Why `manager` is missing. */
  managerUnread?: Reason
  managed: HaResource[]
}

/** Sends five requests at once, and one more for each guest that was created seconds ago. */
export async function readHa(proxmox: Proxmox, signal: AbortSignal): Promise<HaSnapshot> {
  const [state, affinities] = await Promise.all([readHaState(proxmox, signal), proxmox.haAffinities({ signal })])
  return { ...state, ...affinities }
}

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
 * Extracts the settings of the HA guests from the status list, which repeats them. That saves a large request where the
 * comments and digests do not matter.
 */
export function extractResources(entries: readonly HaEntry[]): HaResource[] {
  return entries.flatMap(({ sid, requestState, failback = true, maxRestart = 1, maxRelocate = 1, group }) => {
    if (sid === undefined || requestState === undefined) return []

    // `judgeHa` reports a requested state that Quorum does not know.
    const resource: HaResource = { sid, state: requestState as HaResource['state'], failback, maxRestart, maxRelocate }
    return group === undefined ? resource : { ...resource, group }
  })
}

/** Judges HA by its status list. The manager's own status has further states, so nothing is protected while that is in doubt. */
export function judgeHaSnapshot(snapshot: HaSnapshot): HaVerdict {
  const ha = judgeHa(snapshot.entries, listAbsentNodes(snapshot.nodes))
  const guests = new Map(ha.guests)
  const unfamiliarNodeState = Object.values(snapshot.manager?.nodes ?? {}).find(
    (state) => !haNodeStates.includes(state),
  )

  for (const [sid, { verdict }] of ha.guests) {
    if (verdict !== 'protected') continue

    const state = snapshot.manager?.services[sid]?.state
    const unfamiliarState = state === undefined || isFamiliarHaState(state) ? unfamiliarNodeState : state
    const reason =
      unfamiliarState === undefined ? snapshot.managerUnread : unobserved('unfamiliar', unfamiliarState).reason
    if (reason) guests.set(sid, { verdict: 'unknown', reason })
  }
  return { ...ha, guests }
}

const haNodeStates = ['online', 'maintenance', 'unknown', 'fence', 'gone']

/** The id of a guest in HA: `vm:100`, `ct:101`. */
export const sidOf = ({ kind, vmid }: { kind: 'qemu' | 'lxc'; vmid: number }): string =>
  `${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}`

export const kindOfSid = (sid: string): 'qemu' | 'lxc' => (sid.startsWith('ct:') ? 'lxc' : 'qemu')

export const vmidOfSid = (sid: string): number => Number(sid.slice(sid.indexOf(':') + 1))

export interface FoundHaGuest {
  sid: string
  name: string
  vmid: number
  title: string
  resource: HaResource
  /** HA may still manage a guest that no longer exists. */
  guest?: Guest
}

/**
 * The guest managed by HA that a person named.
 * @throws UserError `ha-not-under`, and as `findGuest`
 */
export function findManaged(snapshot: HaSnapshot, input: string, cluster: string): FoundHaGuest {
  const typed = input.trim().toLowerCase()
  const namedById = snapshot.managed.find(({ sid }) => sid === typed || String(vmidOfSid(sid)) === typed)
  const guest = namedById
    ? snapshot.guests.find(({ vmid }) => vmid === vmidOfSid(namedById.sid))
    : findGuest(snapshot.guests, input, cluster)

  const sid = namedById?.sid ?? sidOf(guest!)
  const vmid = vmidOfSid(sid)
  const name = guest?.name || String(vmid)

  const resource = namedById ?? snapshot.managed.find((candidate) => candidate.sid === sid)
  if (!resource) {
    if (guest?.template) throw new UserError('ha-template', { name, guest: guest.vmid })
    throw new UserError('ha-not-under', { name, guest: vmid, ...wordUnmanaged(snapshot) })
  }

  const managed: FoundHaGuest = { sid, name, vmid, title: titleOfSid(sid, name), resource }
  if (guest) managed.guest = guest
  return managed
}

/** `VM 100 (web1)` for `vm:100`. */
export const titleOfSid = (sid: string, name: string): string =>
  guestTitle({ kind: kindOfSid(sid), vmid: vmidOfSid(sid), name })

/** @throws UserError `no-quorum`: a cluster without quorum accepts no changes */
export function refuseWithoutQuorum({ entries }: Pick<HaSnapshot, 'entries'>, cluster: string): void {
  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) throw new UserError('no-quorum', { cluster })
}

/** The name of an affinity rule, if Proxmox accepts it. @throws UserError `ha-bad-name` */
export function parseRuleName(input: string): string {
  const name = input.trim()
  if (!/^[a-z][\w-]{1,63}$/i.test(name)) throw new UserError('ha-bad-name', { given: name })
  return name
}

/** @throws UserError with the first conflict, if there is one */
export function refuseFirst(conflicts: readonly { code: SharedErrorCode; values: Values }[]): void {
  const [first] = conflicts
  if (first) throw UserError.unchecked(first.code, first.values)
}

/** The guests in a list of names and VMIDs, each once. HA need not manage them. @throws UserError as `findGuest` */
export function findNamedGuests(snapshot: Pick<HaSnapshot, 'guests'>, text: string, cluster: string): Guest[] {
  const guestsByVmid = new Map<number, Guest>()
  for (const input of text.split(/[\s,;]+/).filter(Boolean)) {
    const guest = findGuest(snapshot.guests, input, cluster)
    guestsByVmid.set(guest.vmid, guest)
  }
  return [...guestsByVmid.values()]
}

/** What a person confirms with a plan about HA: if any of it has changed since, they are asked again. */
export const getConfirmedHaState = ({ managed, rules, groups }: HaSnapshot) => ({
  managed: managed.map(({ digest, ...resource }) => resource),
  rules: (rules ?? []).map(({ digest, unknownKeys, ...rule }) => rule),
  groups: (groups ?? []).map(({ digest, ...group }) => group),
})

/** The state of HA if it is not armed, and therefore carries out no request. */
export function disarmedState({ entries }: Pick<HaSnapshot, 'entries'>): 'disarmed' | 'disarming' | undefined {
  const state = entries.find(({ type }) => type === 'fencing')?.armedState
  return state === 'disarmed' || state === 'disarming' ? state : undefined
}
