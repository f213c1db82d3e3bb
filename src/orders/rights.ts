/**
 * Checks that users have the role (viewer, operator or admin) that an order requires.
 *
 * A role may be limited to certain clusters, channels and resource pools. A pool limit can only be checked once we know
 * which guests the order acts on, so `locateOrder` looks them up and stores them in `order.within`. A user whose role
 * is limited to pools can't refer to or list guests outside those pools.
 *
 * Permissions aren't stored with the order. We check them again on every click and before the job runs, because users
 * can lose a role and guests can move to another pool.
 */
import type { z } from 'zod'
import type { Command } from '../core/command.ts'
import type { Speaker } from '../core/direct-messages.ts'
import { UserError } from '../core/errors.ts'
import { findGuest, readResources } from '../core/guests/find.ts'
import { retryWithCurrentNames } from '../core/guests/renamed-guests.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import type { Target } from '../core/message.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import type { PooledGuest, PoolScope } from '../core/roles.ts'
import {
  type Access,
  any,
  type Identity,
  isRoleAtLeast,
  type RequiredRole,
  type Rights,
  type Role,
  type RoleScope,
  upsRule,
} from '../core/roles.ts'
import type { Services } from '../core/services.ts'
import { describeArg } from '../core/values/args.ts'
import type { DispatchServices } from './events.ts'
import type { LimitedClusters, OtherGuests } from './limited-clusters.ts'
import { findRemovalRefusal } from './removed-since.ts'

/**
 * Returns the scope (cluster, channel and pools) in which to look up a user's role for an order or job. A role in any
 * cluster is enough for an order without one, such as `job list`, whose command checks each item that it shows.
 */
export const toRoleScope = (
  { cluster, everything, within }: Pick<Order, 'cluster' | 'everything' | 'within'>,
  channel: Target,
): RoleScope => ({ cluster: cluster || any, everything, channel, pools: within && listPools(within) })

/** Like `toRoleScope`, but for a command that has no order yet. */
export function toCommandScope(command: Command, cluster: string | undefined, channel: Target): RoleScope {
  const order: Pick<Order, 'cluster' | 'everything'> = { cluster: cluster ?? '' }
  if (command.scope === 'installation') order.everything = true
  return toRoleScope(order, channel)
}

/** Like `toRoleScope`, but omits the guests' pools, so that only roles without a pool limit apply. */
export const toRoleScopeWithoutPools = ({ within: _within, ...order }: Order, channel: Target): RoleScope =>
  toRoleScope(order, channel)

interface RoleRequirement {
  /** The command's path, such as `vm stop`, for the error message. */
  command: string
  needs: RequiredRole
  identity: Identity
  place: RoleScope
  language: Language
}

/**
 * Throws unless `heldRole` is at least the required role.
 * @throws UserError `not-allowed`, which lists who has the role, or `no-roles` if the configuration grants it to nobody
 */
export function requireRole(
  heldRole: Role | undefined,
  requirement: RoleRequirement,
  services: Pick<Services, 'access' | 'strings'>,
): void {
  if (!isRoleAtLeast(heldRole, requirement.needs)) throw refuseRole(heldRole, requirement, services)
}

/** Looks up the user's role in the requirement's scope, and throws like `requireRole` unless it is sufficient. */
export async function requireAccess(
  requirement: RoleRequirement,
  services: Pick<Services, 'access' | 'strings'>,
): Promise<void> {
  requireRole(await services.access.roleOf(requirement.identity, requirement.place), requirement, services)
}

/**
 * Throws like `requireRole`, for a command that doesn't support pools. Somebody whose role is limited to pools has no
 * role for such a command, so the error tells them why.
 */
export async function requireRoleOutsidePools(
  heldRole: Role | undefined,
  requirement: RoleRequirement,
  services: Pick<Services, 'access' | 'strings'>,
): Promise<void> {
  const { identity, place, needs, language } = requirement
  if (isRoleAtLeast(heldRole, needs)) return

  const pools = heldRole === undefined ? await services.access.poolsOf(identity, place, needs) : []
  const poolRole = interpolate(texts[language].onlyInPools, { pools: pools.join(', ') })
  throw refuseRole(pools.length > 0 ? poolRole : heldRole, requirement, services)
}

const texts = defineTexts({
  en: { onlyInPools: 'limited to pools ({pools}), but this command needs the whole cluster' },
  es: { onlyInPools: 'limitado a pools ({pools}), pero este comando necesita todo el clúster' },
})

/** @param heldRole The user's role, or a description of it. */
function refuseRole(
  heldRole: string | undefined,
  { command, needs, identity, place, language }: RoleRequirement,
  { access, strings }: Pick<Services, 'access' | 'strings'>,
): UserError {
  const who = access.whoMay(needs, { ...place, caller: identity })
  if (who.length === 0) return new UserError('no-roles', { command, needs, identity })
  return new UserError('not-allowed', {
    command,
    needs,
    have: heldRole ?? strings[language].common.none,
    who: access.joinNames(who),
  })
}

const toRequirement = (order: Order, { catalogue }: Services, needs?: RequiredRole): RoleRequirement => ({
  command: order.path,
  needs: needs ?? catalogue.commandAt(order.path).role,
  identity: order.requester,
  place: toRoleScope(order, order.target),
  language: order.language,
})

/** Returns the requester's current role in the order's scope, and the pools to which that role is limited, if any. */
export const requesterRights = (
  order: Order,
  { access, catalogue }: Pick<Services, 'access' | 'catalogue'>,
): Promise<Rights> =>
  access.rightsOf(order.requester, catalogue.commandAt(order.path), toRoleScope(order, order.target))

/** Returns the pools that the requester's role is limited to, or `undefined` if there is no such limit. */
export async function readPoolLimit(order: Order, services: Services): Promise<readonly string[] | undefined> {
  return services.access.knowsPools ? (await requesterRights(order, services)).pools : undefined
}

/**
 * Returns the requester's rights, and a client for the order's cluster that only names the guests that they may see.
 * @throws UserError `not-allowed` if the requester has no role in the cluster
 */
export async function openCluster(
  order: Order,
  services: Services,
  clusters: LimitedClusters,
  otherGuests?: OtherGuests,
): Promise<{ rights: Rights; proxmox: ProxmoxPort }> {
  const rights = await requesterRights(order, services)
  const proxmox = clusters.open(rights, otherGuests)
  if (proxmox) return { rights, proxmox }

  throw refuseRole(undefined, toRequirement(order, services), services)
}

/** Returns whether a user made the order, or has a role that covers it in the channel where they are. */
export async function maySeeOrder({ identity, target }: Speaker, order: Order, { access }: Services): Promise<boolean> {
  return access.samePerson(identity, order.requester) || access.may(identity, 'viewer', toRoleScope(order, target))
}

/**
 * Throws a user error unless the requester has the role `needs` in the order's scope. Defaults to the command's role.
 */
export async function requireRequesterRole(order: Order, services: Services, needs?: RequiredRole): Promise<void> {
  const { role } = await requesterRights(order, services)
  requireRole(role, toRequirement(order, services, needs), services)
}

/**
 * Looks up the guests and pools that an order acts on, stores them in `within`, and checks the requester's role for
 * them. Guest names are replaced with VMIDs, so that the order can't refer to a different guest later.
 *
 * Returns the order unchanged if no configured role is limited to pools, or if the command lists no pool arguments.
 * @throws UserError `unknown-guest`, `outside-pools`, `which-pool`, `not-allowed`
 */
export async function locateOrder(order: Order, services: DispatchServices): Promise<Order> {
  const { pools: poolArguments, args, dependentArguments } = services.catalogue.commandAt(order.path)
  if (!services.access.knowsPools || !Array.isArray(poolArguments)) return order

  // Hide guests outside the requester's pools, so that they are reported as unknown.
  const { rights, proxmox } = await openCluster(order, services, services.planReaders?.clusters ?? services.clusters)
  const allowedPools = rights.pools

  // Each pool argument names either a pool or a guest, whose pool we look up.
  const guests: PooledGuest[] = []
  const pools: string[] = []
  const values = { ...order.values }
  const hiddenArguments = dependentArguments?.(values).hidden ?? []

  for (const arg of poolArguments as string[]) {
    const given = values[arg]?.trim()
    if (given === undefined) {
      if (hiddenArguments.includes(arg)) continue
      // Without this argument we can't tell which pool is affected, which is only allowed for an unlimited role.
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

/**
 * Returns a user's role in a scope. If that role isn't sufficient, tries again with the pools that the guests in
 * `within` are currently in, so that roles limited to those pools apply.
 */
export async function readCurrentRole(
  {
    identity,
    needs,
    place,
    within,
  }: { identity: Identity; needs: RequiredRole; place: RoleScope; within: PoolScope | undefined },
  access: Access,
  clusters: LimitedClusters,
): Promise<Role | undefined> {
  const role = await access.roleOf(identity, place)
  if (isRoleAtLeast(role, needs) || within === undefined || typeof place.cluster !== 'string') return role

  const guests = await clusters.readCurrentPools(place.cluster, within.guests)
  return access.roleOf(identity, { ...place, pools: listPools({ ...within, guests }) })
}

/**
 * Checks a job's permissions again before it runs. The requester and every approver must still have their role, each in
 * the channel where they made their decision. Returns the error if the job may not run, otherwise `undefined`.
 * @param job `createdAt` is when users decided on the job. None of them may have been removed from the team since.
 */
export async function findJobRefusal(
  { catalogue, access, clusters }: Pick<DispatchServices, 'catalogue' | 'access' | 'clusters'>,
  job: OrderedJob & { createdAt?: number },
): Promise<UserError | undefined> {
  // Jobs started by the UPS rule in quorum.yaml have no human requester, so check the rule instead of a role.
  if (job.requester === upsRule.identity) return access.letsUpsRuleOrder(job) ? undefined : new UserError('no-ups-rule')

  const commandRole = catalogue.get(job.path)?.command.role ?? 'admin'
  const requester = { identity: job.requester, needs: job.role ?? commandRole }
  const approvers = job.approvedBy.map((identity) => ({ identity, needs: commandRole }))

  for (const { identity, needs } of [requester, ...approvers]) {
    const place = toRoleScopeWithoutPools(job, job.approvedIn?.[identity] ?? job.target)
    const role = await readCurrentRole({ identity, needs, place, within: job.within }, access, clusters)
    if (isRoleAtLeast(role, needs)) continue

    const who = access.joinNames(access.whoMay(needs, place))
    return new UserError('not-allowed', { command: job.path, needs, have: role ?? '-', who })
  }
  return findRemovalRefusal([job.requester, ...job.approvedBy], job.createdAt ?? job.askedAt, access)
}

/**
 * Lists the pools that a limited role must cover. A guest without a pool yields `undefined`, which no such role covers.
 */
const listPools = ({ guests, pools }: PoolScope): (string | undefined)[] => [
  ...guests.map(({ pool }) => pool),
  ...pools,
]
