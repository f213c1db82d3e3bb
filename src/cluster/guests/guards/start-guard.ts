/**
 * The guard for starting a guest: it doesn't take the fixed address of a running guest unless the user has agreed.
 *
 * Proxmox accepts any address and keeps no list of them, so we compare the configurations of all guests. Two guests
 * only conflict on the same bridge and VLAN. Even then the user may intend it, as with a bridge that exists separately
 * on each node, so we ask instead of refusing.
 */
import type { CommonPlanContext, Plan } from '../../../core/command.ts'
import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { mayHaStart } from '../../../core/evidence/ha-protection.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import { observe } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestConfig, Resources } from '../../../proxmox/port.ts'
import { efforts, type GuestWithConfig, readGuestConfigs, type UnreadGuest } from '../config/config-cache.ts'
import { type FixedAddress, parseFixedAddresses, parseNics } from '../config/nics.ts'
import { guestTitle } from '../guest.ts'
import {
  type Danger,
  findHiddenGuests,
  type GuardContext,
  listUnreadDangers,
  nameForUser,
  toGuardContext,
  withDangers,
} from './dangers.ts'
import { guardTexts } from './texts.ts'

/** A guest that is about to start, or to get new addresses while it runs. */
export interface GuestStart {
  guest: Guest
  addresses: readonly FixedAddress[]
}

export const toBareAddress = (cidr: string): string => cidr.split('/')[0]!.toLowerCase()

export const getAddressKey = (cidr: string): string => `address ${toBareAddress(cidr)}`

/** Returns a text that is equal for two addresses if they conflict. */
const getNetworkKey = ({ cidr, bridge, vlan }: FixedAddress): string => `${toBareAddress(cidr)} ${bridge} ${vlan}`

/** Returns the fixed addresses of the network cards that are connected to a bridge. */
export function listConnectedAddresses(config: GuestConfig): FixedAddress[] {
  const connectedKeys = parseNics(config).flatMap(({ key, bridge, isConnected }) => (isConnected && bridge ? key : []))
  return parseFixedAddresses(config).filter(({ key }) => connectedKeys.includes(key))
}

/** Returns the connected addresses that the configuration `after` has and `before` doesn't. */
export function listNewAddresses(before: GuestConfig, after: GuestConfig): FixedAddress[] {
  const oldKeys = listConnectedAddresses(before).map(getNetworkKey)
  return listConnectedAddresses(after).filter((address) => !oldKeys.includes(getNetworkKey(address)))
}

/** Returns the plan, with a question if one of these starts conflicts with a running guest or with another start. */
export async function withStartGuard(
  context: CommonPlanContext,
  resources: Resources,
  starts: readonly GuestStart[],
  plan: Plan,
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const dangers = await guardStart(toGuardContext(context), resources, starts)
  const startedVmids = starts.map(({ guest }) => guest.vmid)
  return withDangers({ startedVmids, ...plan }, dangers, context.caller.language)
}

/** Like `withStartGuard`, for a plan that hasn't read the guests that it starts. Skips those that already run. */
export async function withStartGuardFor(
  context: CommonPlanContext,
  resources: Resources,
  guests: readonly Guest[],
  plan: Plan,
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const stopped = guests.filter(isSwitchedOff)
  const { configs } = await readGuestConfigs(toGuardContext(context), {
    resources,
    guests: stopped,
    effort: efforts.plan,
    isSuspect: (config) => listConnectedAddresses(config).length > 0,
  })
  // The job checks the guests that we couldn't read here, since it has to read each one before starting it.
  const starts = configs.map(({ guest, config }) => ({ guest, addresses: listConnectedAddresses(config) }))
  return withStartGuard(context, resources, starts, { ...plan, startedVmids: stopped.map(({ vmid }) => vmid) })
}

/** Returns the dangers of these starts. Sends no request if none of them has a fixed address. */
export async function guardStart(
  context: GuardContext,
  resources: Resources,
  starts: readonly GuestStart[],
): Promise<Danger[]> {
  const claims = starts.flatMap(({ guest, addresses }) => addresses.map((address) => ({ guest, address })))
  if (claims.length === 0) return []

  const addresses = claims.map(({ address }) => address)
  const startedVmids = starts.map(({ guest }) => guest.vmid)
  const { users, dangers } = await readAddressUsers(context, resources, addresses, startedVmids)

  // Compare each start with the running guests, and with the other guests that the same job starts.
  const activeUsers = users.filter(({ isActive }) => isActive)
  const holdersByNetwork = Map.groupBy([...activeUsers, ...claims], ({ address }) => getNetworkKey(address))
  const conflicts = claims.flatMap(({ guest, address }): Danger[] => {
    const [first] = holdersByNetwork.get(getNetworkKey(address))!
    if (first!.guest.vmid === guest.vmid) return []

    const values = {
      guest: guestTitle(guest),
      other: nameForUser(context, first!.guest),
      address: toBareAddress(address.cidr),
    }
    return [{ key: getAddressKey(address.cidr), text: interpolate(guardTexts[context.language].sameAddress, values) }]
  })
  return [...conflicts, ...dangers]
}

/** A guest whose configuration has one of the IP addresses that we look for, on any network. */
export interface AddressUser {
  guest: Guest
  address: FixedAddress
  /** Whether the guest runs or may do so at any moment. */
  isActive: boolean
}

interface AddressUsers {
  users: AddressUser[]
  /** The configurations that were compared. */
  configs: GuestWithConfig[]
  /** The dangers of the guests that may be running but couldn't be compared. */
  dangers: Danger[]
}

/** Finds the guests that have one of these IP addresses, other than those with the given VMIDs. */
export async function readAddressUsers(
  context: GuardContext,
  resources: Resources,
  addresses: readonly FixedAddress[],
  exceptVmids: readonly number[],
): Promise<AddressUsers> {
  const wanted = new Set(addresses.map(({ cidr }) => toBareAddress(cidr)))
  const listMatches = (config: GuestConfig): FixedAddress[] => {
    // Search the text first, which rules out nearly every guest much faster than parsing.
    const words = Object.values(config).join().toLowerCase().split(/[,=/]/)
    if (!words.some((word) => wanted.has(word))) return []
    return listConnectedAddresses(config).filter(({ cidr }) => wanted.has(toBareAddress(cidr)))
  }
  const isSuspect = (config: GuestConfig): boolean => listMatches(config).length > 0

  // Include the guests that are listed as stopped, because the list lags behind a start by up to 10 s.
  const excluded = new Set(exceptVmids)
  const guests = resources.guests.filter(({ vmid, template }) => !template && !excluded.has(vmid))
  const [{ configs, unread }, hiddenGuests] = await Promise.all([
    readGuestConfigs(context, { resources, guests, effort: efforts[context.stage], isSuspect }),
    findHiddenGuests(context, 'addresses'),
  ])

  const suspects = configs.filter(({ config }) => isSuspect(config))
  const users = await requestEach(suspects, async ({ guest, config }) => {
    const isActive = await isActiveGuest(context, resources, guest)
    return listMatches(config).map((address) => ({ guest, address, isActive }))
  })

  // A guest on an offline node can't be changed, so its stored configuration is as good as a new reading.
  const comparedVmids = new Set(configs.map(({ guest }) => guest.vmid))
  const mayConflict = ({ guest, reason }: UnreadGuest): boolean =>
    !comparedVmids.has(guest.vmid) && (reason.kind === 'offline' || !isSwitchedOff(guest))
  const dangers = [...listUnreadDangers(context, 'addresses', unread.filter(mayConflict)), ...hiddenGuests]
  return { users: users.flat(), configs, dangers }
}

/** Returns whether the guest runs, or may soon. If that can't be read, we assume that it does. */
async function isActiveGuest(context: GuardContext, { nodes }: Resources, guest: Guest): Promise<boolean> {
  const { proxmox, work, signal } = context
  // An offline node may only be cut off, or may start its guests when it comes back.
  if (mayHaStart(guest.haState) || listAbsentNodes(nodes).includes(guest.node)) return true

  const state = await observe(proxmox.guestState(guest, { signal }))
  if (!state.isKnown || !isSwitchedOff(state.value)) return true

  // Another job that is working on the guest may be about to start it.
  const jobs = (await work?.listUnfinished(proxmox.cluster)) ?? []
  return jobs.some(({ subjects }) => subjects.changes.includes(`guest:${guest.vmid}`))
}
