import type { z } from 'zod'
import { describeArg } from '../args.ts'
import { Refused } from '../errors.ts'
import type { DispatchServices } from '../events.ts'
import { findGuest, readResources } from '../guests/find.ts'
import { retryWithCurrentNames } from '../guests/renamed-guests.ts'
import type { Language } from '../language.ts'
import type { Target } from '../message.ts'
import type { ProxmoxPort } from '../ports.ts'
import { type Access, holds, type Identity, type Needed, type Place, type Role } from '../roles.ts'
import type { Services } from '../services.ts'
import type { Order, OrderedJob } from './order.ts'

type Clusters = Pick<DispatchServices['clusters'], 'get'>

/** Longest look at a cluster for one line; people wait for the answer. */
export const planTimeoutMs = 20_000

/** Where an order or a job acts, for somebody who asks about it in this channel. */
export const placeOf = (
  { cluster, everything, within }: Pick<Order, 'cluster' | 'everything' | 'within'>,
  channel: Target,
): Place => ({ cluster: cluster || undefined, everything, channel, pools: within && poolsIn(within) })

interface Wanted {
  /** The command's path, for the answer. */
  command: string
  needs: Needed
  identity: Identity
  place: Place
  language: Language
}

/** @throws Refused `not-allowed`, or `no-roles` where the configuration gives the role to nobody */
export function requireRole(
  held: Role | undefined,
  { command, needs, identity, place, language }: Wanted,
  { access, words }: Pick<Services, 'access' | 'words'>,
): void {
  if (holds(held, needs)) return
  const who = access.whoMay(needs, { ...place, asker: identity })
  if (who.length === 0) throw new Refused('no-roles', { command, needs, identity })
  throw new Refused('not-allowed', { command, needs, have: held ?? words[language].say.none, who: who.join(', ') })
}

/** What the requester holds now where the order acts: a role, and the pools that it is limited to, if any. */
export async function requesterRights(
  order: Order,
  { access, catalogue }: Pick<Services, 'access' | 'catalogue'>,
): Promise<Rights> {
  const { within, ...elsewhere } = order
  const place = placeOf(elsewhere, order.target)
  const rights = await rightsFor(access, catalogue.commandAt(order.path), order.requester, place)
  if (rights.pools === undefined || within === undefined) return rights
  return { ...rights, role: await access.roleOf(order.requester, placeOf(order, order.target)) }
}

/** @throws Refused unless the requester holds the command's role, or the one given, where the order acts */
export async function requireRequesterRole(order: Order, services: Services, needs?: Role): Promise<void> {
  const { role } = await requesterRights(order, services)
  const wanted = {
    command: order.path,
    needs: needs ?? services.catalogue.commandAt(order.path).role,
    identity: order.requester,
    place: placeOf(order, order.target),
    language: order.language,
  }
  requireRole(role, wanted, services)
}

/**
 * Finds the guests and pools that an order acts on, where the configuration limits anybody's role to pools. Names of guests
 * become VMIDs, so that the order cannot mean another guest later.
 * @throws Refused `unknown-guest`, `outside-pools`, `which-pool`, `not-allowed`
 */
export async function locateOrder(order: Order, services: DispatchServices): Promise<Order> {
  const { pools: names, args, dependentArguments } = services.catalogue.commandAt(order.path)
  if (!services.access.knowsPools || !Array.isArray(names)) return order
  const { pools: limit } = await requesterRights(order, services)
  // For somebody who is limited to pools, guests outside of them do not exist.
  const proxmox = limitToPools(services.clusters.get(order.cluster), limit)
  const signal = AbortSignal.timeout(planTimeoutMs)
  const within = { guests: [] as Within['guests'][number][], pools: [] as string[] }
  const values = { ...order.values }
  const hidden = dependentArguments?.(values).hidden ?? []
  for (const arg of names as string[]) {
    const given = values[arg]?.trim()
    if (given === undefined && hidden.includes(arg)) continue
    if (given === undefined && limit === undefined) return order
    if (given === undefined) throw new Refused('which-pool', { arg, pools: limit!.join(', '), first: limit![0] ?? '' })
    if (describeArg(args.shape[arg] as z.ZodType).kind === 'pool') {
      if (limit !== undefined && !limit.includes(given)) {
        throw new Refused('outside-pools', { given, pools: limit.join(', '), first: limit[0] ?? '' })
      }
      within.pools.push(given)
    } else {
      const { vmid, pool } = await retryWithCurrentNames(proxmox, async (client) =>
        findGuest((await readResources(client, signal)).guests, given, order.cluster),
      )
      within.guests.push({ vmid, ...(pool === undefined ? {} : { pool }) })
      values[arg] = String(vmid)
    }
  }
  const located = { ...order, values, within }
  await requireRequesterRole(located, services)
  return located
}

/** The role of somebody at a place; for roles limited to pools, with the pools that the guests are in now. */
export async function roleNow(
  { identity, needs, place, within }: { identity: Identity; needs: Needed; place: Place; within: Within | undefined },
  access: Access,
  clusters: Clusters,
): Promise<Role | undefined> {
  const role = await access.roleOf(identity, place)
  if (holds(role, needs) || within === undefined || !place.cluster) return role
  return access.roleOf(identity, { ...place, pools: await poolsNow(within, clusters.get(place.cluster)) })
}

/**
 * Checks a job again before it runs: its requester and everybody who approved it must still hold their role, each in the
 * channel where they decided. Returns why it may not run.
 */
export async function stillAllowed(
  { catalogue, access, proxmox }: Pick<Services, 'catalogue' | 'access'> & { proxmox: Clusters },
  job: OrderedJob,
): Promise<Refused | undefined> {
  const own = catalogue.get(job.path)?.command.role ?? 'admin'
  for (const [i, identity] of [job.requester, ...job.approvedBy].entries()) {
    const needs = i === 0 ? (job.role ?? own) : own
    const { within, ...elsewhere } = job
    const place = placeOf(elsewhere, job.approvedIn?.[identity] ?? job.target)
    const role = await roleNow({ identity, needs, place, within }, access, proxmox)
    if (holds(role, needs)) continue
    const who = access.whoMay(needs, place).join(', ')
    return new Refused('not-allowed', { command: job.path, needs, have: role ?? '-', who })
  }
  return undefined
}

/** The guests that an order acts on, with the pools that they were in at that time, and the pools that it names. */
export interface Within {
  guests: readonly { vmid: number; pool?: string }[]
  pools: readonly string[]
}

/** The pools that a limited role must include, all of them; `undefined` (a guest in no pool) is in no limited role. */
const poolsIn = ({ guests, pools }: Within): (string | undefined)[] => [...guests.map(({ pool }) => pool), ...pools]

/** The same with the pools that the guests are in now. A guest that no longer exists counts with its last pool. */
async function poolsNow(within: Within, proxmox: ProxmoxPort): Promise<(string | undefined)[]> {
  if (within.guests.length === 0) return poolsIn(within)
  const { guests: current } = await proxmox.resources()
  const guests = within.guests.map((guest) => current.find(({ vmid }) => vmid === guest.vmid) ?? guest)
  return poolsIn({ ...within, guests })
}

/** The cluster as somebody sees it whose role is limited to pools: without the guests outside of them. */
export function limitToPools(proxmox: ProxmoxPort, pools: readonly string[] | undefined): ProxmoxPort {
  if (pools === undefined) return proxmox
  const resources: ProxmoxPort['resources'] = async (...options) => {
    const all = await proxmox.resources(...options)
    return { ...all, guests: all.guests.filter(({ pool }) => pool !== undefined && pools.includes(pool)) }
  }
  return new Proxy(proxmox, {
    get(target, name) {
      const value: unknown = name === 'resources' ? resources : target[name as keyof ProxmoxPort]
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

interface Rights {
  role: Role | undefined
  /** The role is limited to these pools; absent: it is not. */
  pools?: string[]
}

/** The role that somebody holds for a command at a place, and the pools that it is limited to, if any. */
export async function rightsFor(
  access: Pick<Access, 'roleOf' | 'poolsOf'>,
  command: { role: Needed; pools?: unknown },
  identity: Identity,
  place: Place,
): Promise<Rights> {
  const role = await access.roleOf(identity, place)
  if (holds(role, command.role) || command.pools === undefined) return { role }
  const pools = await access.poolsOf(identity, place, command.role)
  if (pools.length === 0) return { role }
  return { role: await access.roleOf(identity, { ...place, pools: pools.slice(0, 1) }), pools }
}
