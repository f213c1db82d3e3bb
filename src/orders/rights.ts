/**
 * Checks people's roles (viewer, operator, admin) for an order.
 *
 * A role may be limited to clusters, channels and resource pools, which are Proxmox's groups of guests. A limit to
 * pools can be checked only once the order's guests are known, so `locateOrder` finds them and stores them as `within`.
 * A person with such a role cannot name or list guests outside of their pools.
 *
 * An order holds no rights. They are checked again at each click and before its job runs, because people can lose a
 * role and guests can move to another pool.
 */
import type { z } from 'zod'
import { UserError } from '../core/errors.ts'
import { findGuest, readResources } from '../core/guests/find.ts'
import { retryWithCurrentNames } from '../core/guests/renamed-guests.ts'
import type { Language } from '../core/language.ts'
import type { Target } from '../core/message.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import type { PooledGuest, PoolScope } from '../core/roles.ts'
import {
  type Access,
  type Identity,
  isRoleAtLeast,
  type RequiredRole,
  type Role,
  type RoleScope,
  upsRule,
} from '../core/roles.ts'
import type { Services } from '../core/services.ts'
import { describeArg } from '../core/values/args.ts'
import type { DispatchServices } from './events.ts'

type Clusters = Pick<DispatchServices['clusters'], 'get'>

/** Where an order or a job acts, for somebody who asks about it in this channel. */
export const toRoleScope = (
  { cluster, everything, within }: Pick<Order, 'cluster' | 'everything' | 'within'>,
  channel: Target,
): RoleScope => ({ cluster: cluster || undefined, everything, channel, pools: within && listPools(within) })

/** The same place without the pools of its guests, so that only a role without a limit to pools holds there. */
export const toRoleScopeWithoutPools = ({ within: _within, ...order }: Order, channel: Target): RoleScope =>
  toRoleScope(order, channel)

interface RoleRequirement {
  /** The command's path, for the answer. */
  command: string
  needs: RequiredRole
  identity: Identity
  place: RoleScope
  language: Language
}

/** @throws UserError `not-allowed`, or `no-roles` where the configuration gives the role to nobody */
export function requireRole(
  heldRole: Role | undefined,
  { command, needs, identity, place, language }: RoleRequirement,
  { access, strings }: Pick<Services, 'access' | 'strings'>,
): void {
  if (isRoleAtLeast(heldRole, needs)) return

  const who = access.whoMay(needs, { ...place, caller: identity })
  if (who.length === 0) throw new UserError('no-roles', { command, needs, identity })
  throw new UserError('not-allowed', {
    command,
    needs,
    have: heldRole ?? strings[language].common.none,
    who: who.join(', '),
  })
}

/** What the requester holds now where the order acts: a role, and the pools that it is limited to, if any. */
export async function requesterRights(
  order: Order,
  { access, catalogue }: Pick<Services, 'access' | 'catalogue'>,
): Promise<Rights> {
  const place = toRoleScopeWithoutPools(order, order.target)
  const rights = await rightsFor(access, catalogue.commandAt(order.path), order.requester, place)
  if (rights.pools === undefined || order.within === undefined) return rights

  return { ...rights, role: await access.roleOf(order.requester, toRoleScope(order, order.target)) }
}

/** @throws UserError unless the requester holds the command's role, or the one given, where the order acts */
export async function requireRequesterRole(order: Order, services: Services, needs?: RequiredRole): Promise<void> {
  const { role } = await requesterRights(order, services)
  const requirement = {
    command: order.path,
    needs: needs ?? services.catalogue.commandAt(order.path).role,
    identity: order.requester,
    place: toRoleScope(order, order.target),
    language: order.language,
  }
  requireRole(role, requirement, services)
}

/**
 * Finds the guests and pools that an order acts on, where the configuration limits anybody's role to pools. Names of guests
 * become VMIDs, so that the order cannot mean another guest later.
 * @throws UserError `unknown-guest`, `outside-pools`, `which-pool`, `not-allowed`
 */
export async function locateOrder(order: Order, services: DispatchServices): Promise<Order> {
  const { pools: poolArguments, args, dependentArguments } = services.catalogue.commandAt(order.path)
  if (!services.access.knowsPools || !Array.isArray(poolArguments)) return order

  // For somebody who is limited to pools, guests outside of them do not exist.
  const { pools: allowedPools } = await requesterRights(order, services)
  const proxmox = limitToPools(
    services.planReaders?.get(order.cluster) ?? services.clusters.get(order.cluster),
    allowedPools,
  )

  const guests: PooledGuest[] = []
  const pools: string[] = []
  const values = { ...order.values }
  const hiddenArguments = dependentArguments?.(values).hidden ?? []

  for (const arg of poolArguments as string[]) {
    const given = values[arg]?.trim()
    if (given === undefined) {
      if (hiddenArguments.includes(arg)) continue
      if (allowedPools === undefined) return order
      throw new UserError('which-pool', { arg, pools: allowedPools.join(', '), first: allowedPools[0] ?? '' })
    }

    if (describeArg(args.shape[arg] as z.ZodType).kind === 'pool') {
      requireAllowedPool(given, allowedPools)
      pools.push(given)
    } else {
      const guest = await proxmox.pace.within('plan', (signal) =>
        findPooledGuest(proxmox, given, order.cluster, signal),
      )
      guests.push(guest)
      values[arg] = String(guest.vmid)
    }
  }

  const located = { ...order, values, within: { guests, pools } }
  await requireRequesterRole(located, services)
  return located
}

function requireAllowedPool(given: string, allowedPools: readonly string[] | undefined): void {
  if (allowedPools === undefined || allowedPools.includes(given)) return
  throw new UserError('outside-pools', { given, pools: allowedPools.join(', '), first: allowedPools[0] ?? '' })
}

async function findPooledGuest(
  proxmox: ProxmoxPort,
  given: string,
  cluster: string,
  signal: AbortSignal,
): Promise<PooledGuest> {
  const { vmid, pool } = await retryWithCurrentNames(proxmox, async (client) =>
    findGuest((await readResources(client, signal)).guests, given, cluster),
  )
  return pool === undefined ? { vmid } : { vmid, pool }
}

/** The role of somebody at a place; for roles limited to pools, with the pools that the guests are in now. */
export async function readCurrentRole(
  {
    identity,
    needs,
    place,
    within,
  }: { identity: Identity; needs: RequiredRole; place: RoleScope; within: PoolScope | undefined },
  access: Access,
  clusters: Clusters,
): Promise<Role | undefined> {
  const role = await access.roleOf(identity, place)
  if (isRoleAtLeast(role, needs) || within === undefined || !place.cluster) return role

  return access.roleOf(identity, { ...place, pools: await readCurrentPools(within, clusters.get(place.cluster)) })
}

/**
 * Checks a job again before it runs: its requester and everybody who approved it must still hold their role, each in the
 * channel where they decided. Returns why it may not run.
 */
export async function findJobRefusal(
  { catalogue, access, proxmox }: Pick<Services, 'catalogue' | 'access'> & { proxmox: Clusters },
  job: OrderedJob,
): Promise<UserError | undefined> {
  if (job.requester === upsRule.identity) return access.letsUpsRuleOrder(job) ? undefined : new UserError('no-ups-rule')

  const commandRole = catalogue.get(job.path)?.command.role ?? 'admin'
  const requester = { identity: job.requester, needs: job.role ?? commandRole }
  const approvers = job.approvedBy.map((identity) => ({ identity, needs: commandRole }))

  for (const { identity, needs } of [requester, ...approvers]) {
    const place = toRoleScopeWithoutPools(job, job.approvedIn?.[identity] ?? job.target)
    const role = await readCurrentRole({ identity, needs, place, within: job.within }, access, proxmox)
    if (isRoleAtLeast(role, needs)) continue

    const who = access.whoMay(needs, place).join(', ')
    return new UserError('not-allowed', { command: job.path, needs, have: role ?? '-', who })
  }
  return undefined
}

/** The pools that a limited role must include, all of them; `undefined` (a guest in no pool) is in no limited role. */
const listPools = ({ guests, pools }: PoolScope): (string | undefined)[] => [
  ...guests.map(({ pool }) => pool),
  ...pools,
]

/** The same with the pools that the guests are in now. A guest that no longer exists counts with its last pool. */
async function readCurrentPools(within: PoolScope, proxmox: ProxmoxPort): Promise<(string | undefined)[]> {
  if (within.guests.length === 0) return listPools(within)

  const { guests: current } = await proxmox.resources()
  const guests = within.guests.map((guest) => current.find(({ vmid }) => vmid === guest.vmid) ?? guest)
  return listPools({ ...within, guests })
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
  command: { role: RequiredRole; pools?: unknown },
  identity: Identity,
  place: RoleScope,
): Promise<Rights> {
  const role = await access.roleOf(identity, place)
  if (isRoleAtLeast(role, command.role) || command.pools === undefined) return { role }

  const pools = await access.poolsOf(identity, place, command.role)
  if (pools.length === 0) return { role }
  return { role: await access.roleOf(identity, { ...place, pools: pools.slice(0, 1) }), pools }
}
