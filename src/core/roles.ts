/**
 * Role-based access control: the three roles, the grants that assign them, and the `Access` class that evaluates them.
 *
 * A grant assigns a role to accounts, groups or named people, and can be limited to clusters, channels or resource
 * pools. For example, ana may be an admin everywhere, while a Slack group is operator only for the pool `lab`. The
 * highest matching role applies. Grants come from quorum.yaml and from the `team add` chat command.
 *
 * One person can have an account on each chat platform. This matters for approvals, which must come from a second
 * person.
 */

import type { Command } from './command.ts'
import { isDirectMessage, webRecipientOf } from './direct-messages.ts'
import type { Target } from './message.ts'

/** All roles, from the least to the most privileged. */
export const roles = ['viewer', 'operator', 'admin'] as const
export type Role = (typeof roles)[number]
/** The role that a command requires. `anyone` is for `help` and `whoami`, which users without a role need too. */
export type RequiredRole = Role | 'anyone'

/** A user's account on a chat platform, such as `slack:U1`, `discord:42` or `web:ana`. Never a display name. */
export type Identity = string

/**
 * The pseudo-user that requests the jobs triggered by the UPS (uninterruptible power supply) rule in quorum.yaml. It
 * isn't a chat account and has no role. `Access.letsUpsRuleOrder` decides what it may do.
 */
export const upsRule = { identity: 'quorum:ups', name: 'UPS' } as const

const upsRuleWorkers = ['cluster-shutdown', 'cluster-start']

/** Returns whether the role `held` satisfies `needed`. A user without a role only satisfies `anyone`. */
export const isRoleAtLeast = (held: Role | undefined, needed: RequiredRole): boolean =>
  needed === 'anyone' || (held !== undefined && roles.indexOf(held) >= roles.indexOf(needed))

/** Returns the lowest role that may request a command. The role needed to approve the command can be lower. */
export const roleToRequest = (command: Pick<Command, 'role' | 'alsoNeeds'>): RequiredRole =>
  command.alsoNeeds?.includes('admin-requester') ? 'admin' : command.role

/** In a `RoleScope`, says that a role in any one cluster or pool is enough. */
export const any: unique symbol = Symbol('any')

/**
 * What a user wants to see or do, and where. A scope that names no cluster is about all clusters, and one that names no
 * pools is about all guests and nodes. A limited role therefore only applies if the caller says why it should.
 */
export interface RoleScope {
  channel: Target
  /** The user who is making the request. On Discord, we need this to distinguish a direct message from a channel. */
  caller?: Identity | undefined
  cluster?: string | typeof any
  /** The pools of the guests in question. A grant that is limited to pools must include all of them. */
  pools?: readonly (string | undefined)[] | typeof any | undefined
  /** Whether the request affects the whole installation, in which case only a grant without any limits applies. */
  everything?: boolean | undefined
}

declare const checked: unique symbol

/**
 * A user's role for a command in one scope. The type is branded, so only `Access.rightsOf` can return it, and code that
 * holds one has checked the user. `LimitedClusters` asks for it before it hands out a Proxmox client.
 */
export interface Rights {
  readonly [checked]: true
  readonly role: Role | undefined
  /** Undefined if the scope wasn't about one cluster. */
  readonly cluster: string | undefined
  /** The pools to which the role is limited. Undefined if it has no pool limit. */
  readonly pools?: readonly string[]
}

/**
 * Assigns a role to a list of users. `clusters`, `channels` and `pools` limit where the role applies, and omitting one
 * means no limit.
 */
export interface Grant {
  role: Role
  /**
   * Who gets the role: identities, group identities (`slack:group:S1`, `discord:role:9`), wildcards such as `web:*`, or
   * names from `people`.
   */
  who: readonly string[]
  clusters?: readonly string[] | undefined
  channels?: readonly string[] | undefined
  pools?: readonly string[] | undefined
  /** The user who added the grant in the chat. Undefined if the grant comes from quorum.yaml. */
  setBy?: Identity | undefined
}

export const isUnlimited = ({ clusters, channels, pools }: Grant): boolean => !clusters && !channels && !pools

/** A named person and their accounts on the chat platforms. */
export interface Person {
  name: string
  ids: readonly Identity[]
  language?: 'en' | 'es' | undefined
  tz?: string | undefined
  /** Set if one admin added this name in the chat without approval, so it doesn't prove who the person is. */
  isUnverified?: boolean | undefined
}

/** The people and grants that admins have added with `team add`, on top of the configuration. */
export interface ChatTeam {
  /** All known people, including those from the configuration. */
  readonly people: readonly Person[]
  readonly grants: readonly Grant[]
  /** Returns when the account was last removed from the team, in milliseconds since the epoch. */
  removalTimeOf(account: Identity): number | undefined
  /** Reloads the team to pick up changes made by other processes. */
  refresh(): Promise<void>
}

/** The groups that a user is known to be in. */
export interface Groups {
  /**
   * Group identities such as `slack:group:S1` or `discord:role:9`. Full members of a platform also get its wildcard:
   * `slack:*`, `discord:*` or `web:*`.
   */
  ids: readonly string[]
  /** `false` if a request failed, so that the user may be in further groups. */
  isComplete: boolean
}

export const noGroups: Groups = { ids: [], isComplete: true }
export const unknownGroups: Groups = { ids: [], isComplete: false }

/** Looks up a user's current groups on their chat platform. The platform's adapter caches the results. */
export interface Membership {
  groupsOf(identity: Identity): Promise<Groups>
  /** Returns the account's display name, if this process has seen it. Users choose it, so it grants no access. */
  nameOf?(identity: Identity): string | undefined
}

interface AccessOptions {
  team?: ChatTeam
  /** Returns the channels that receive messages about a cluster, or about any cluster if `cluster` is undefined. */
  channelsOf?(cluster: string | undefined): readonly Target[]
  /**
   * Whether the configuration lists the channels that accept commands. If so, a wildcard grant is meant for the members
   * of those channels.
   */
  hasListedChannels?: boolean
  clustersWithUpsRule?: readonly string[]
  /** The group lookup of `Access.forAlerts`. */
  alertMembership?: Membership
}

/** Decides who may do what. Access is denied by default: a user without a matching grant has no role. */
export class Access {
  readonly #grants: readonly Grant[]
  readonly #people: readonly Person[]
  readonly #membership: Membership
  readonly #options: AccessOptions

  constructor(
    grants: readonly Grant[],
    people: readonly Person[],
    membership: Membership,
    options: AccessOptions = {},
  ) {
    this.#grants = grants
    this.#people = people
    this.#membership = membership
    this.#options = options
  }

  /**
   * Returns the same roles, but with the groups that were last read if the chat doesn't answer. Only use it to decide
   * whom to alert, because the user may have left a group since.
   */
  forAlerts(): Access {
    return new Access(this.#grants, this.#people, this.#options.alertMembership ?? this.#membership, this.#options)
  }

  /** All grants, including those from the chat as of the last role lookup (each lookup refreshes the team). */
  get grants(): readonly Grant[] {
    return [...this.#grants, ...(this.#options.team?.grants ?? [])]
  }

  get people(): readonly Person[] {
    return this.#options.team?.people ?? this.#people
  }

  /** Returns the person who owns this account, if known. */
  person(identity: Identity): Person | undefined {
    return this.people.find(({ ids }) => ids.includes(identity))
  }

  /** Returns the name for cards: the name in the team, else the platform's display name, else the account ID. */
  nameOf(identity: Identity): string {
    if (identity === upsRule.identity) return upsRule.name
    return this.person(identity)?.name ?? this.#membership.nameOf?.(identity) ?? identity.replace(/^web:(?=\w)/, '')
  }

  /** Formats entries returned by `whoMay` for a card. Each person appears once, under the name that `nameOf` gives. */
  joinNames(entries: readonly string[]): string {
    return [...new Set(entries.map((who) => this.nameOf(who)))].join(', ')
  }

  /**
   * Resolves an entry returned by `whoMay` to all accounts of that person. Any other entry, such as a group, is
   * returned unchanged.
   */
  accountsOf(who: string): readonly Identity[] {
    const person = this.people.find(({ name }) => name === who) ?? this.person(who)
    return person?.ids ?? [who]
  }

  /**
   * Returns whether `team remove` has removed the account at or after `beganAtMs`. Whatever the account began at that
   * time, such as a session, a request or an approval, is then void, even if the account has a role today.
   */
  async wasRemovedSince(account: Identity, beganAtMs: number): Promise<boolean> {
    await this.#options.team?.refresh()
    const removedAtMs = this.#options.team?.removalTimeOf(account)
    return removedAtMs !== undefined && removedAtMs >= beganAtMs
  }

  /** Returns whether two identities are equal or are known to belong to the same person. */
  samePerson(a: Identity, b: Identity): boolean {
    if (a === b) return true
    const person = this.person(a)
    return person?.ids.includes(b) ?? false
  }

  /**
   * Returns whether two accounts definitely belong to different people. Accounts on different platforms only qualify if
   * both owners are verified. Otherwise, a user could approve their own order from another chat platform.
   */
  areTwoPeople(a: Identity, b: Identity): boolean {
    if (this.samePerson(a, b)) return false
    const isSamePlatform = a.split(':')[0] === b.split(':')[0]
    return isSamePlatform || (this.isVerified(a) && this.isVerified(b))
  }

  /** Returns whether the account's owner is known from the configuration or from an approved `team add`. */
  isVerified(identity: Identity): boolean {
    const person = this.person(identity)
    return person !== undefined && !person.isUnverified
  }

  /**
   * Refreshes the team and returns every name by which a grant can refer to this user: the identity, its groups and the
   * person's name.
   */
  async #readNames(identity: Identity): Promise<ReadonlySet<string>> {
    await this.#options.team?.refresh()
    const groups = await this.#membership.groupsOf(identity)
    const names = new Set<string>([identity, ...groups.ids])
    const person = this.person(identity)
    return person ? names.add(person.name) : names
  }

  /**
   * Returns the grants to evaluate in a scope, adjusted for direct messages.
   *
   * In a direct message, grants for the cluster's channels apply too. But a wildcard grant such as `slack:*` may rely
   * on who can enter a channel, so in a direct message such a grant only applies to verified users.
   */
  #grantsAt({ cluster, channel, caller }: RoleScope): readonly Grant[] {
    // Work out whose direct message this could be: the account that the target names if it is a known person's, or else
    // the caller.
    const identity = webRecipientOf(channel) ?? (this.person(channel) ? channel : (caller ?? ''))
    if (!isDirectMessage({ identity, target: channel })) return this.grants

    const clusterChannels = this.#options.channelsOf?.(cluster === any ? undefined : cluster) ?? []
    const isVerifiedUser = this.isVerified(identity)
    const restrictWildcards = (grant: Grant): Grant => ({
      ...grant,
      who: grant.who.filter((who) => isVerifiedUser || !who.endsWith(':*')),
    })

    // Copy the grants for the cluster's channels, and point the copies at this direct message.
    const channelGrants = this.grants
      .filter(({ channels }) => channels?.some((granted) => clusterChannels.includes(granted)))
      .map((grant) => ({ ...restrictWildcards(grant), channels: [channel] }))
    const baseGrants = this.#options.hasListedChannels ? this.grants.map(restrictWildcards) : this.grants
    return [...baseGrants, ...channelGrants]
  }

  /** Returns every grant that includes this user, regardless of where it applies. */
  async grantsOf(identity: Identity): Promise<Grant[]> {
    const names = await this.#readNames(identity)
    return this.grants.filter((grant) => grant.who.some((who) => names.has(who)))
  }

  /**
   * Returns whether the user may see or do something that needs the role `needs` in `scope`. Every route, command,
   * button and list asks this, so that they all apply a role's limits in the same way.
   */
  async may(identity: Identity, needs: RequiredRole, scope: RoleScope): Promise<boolean> {
    return isRoleAtLeast(await this.roleOf(identity, scope), needs)
  }

  /** Returns the user's highest role in `scope`, or `undefined` if they have none. Use `may` for a decision. */
  async roleOf(identity: Identity, scope: RoleScope): Promise<Role | undefined> {
    const names = await this.#readNames(identity)
    const heldRoles = this.#grantsAt({ ...scope, caller: identity })
      .filter((grant) => grant.who.some((who) => names.has(who)) && grantAppliesIn(grant, scope))
      .map(({ role }) => role)
    return roles.findLast((role) => heldRoles.includes(role))
  }

  /**
   * Returns the user's role for a command. If their role for the whole cluster isn't sufficient and the command
   * supports pools, falls back to a role that is limited to pools, and returns those pools as well.
   */
  async rightsOf(
    identity: Identity,
    command: { role: RequiredRole; pools?: unknown },
    scope: RoleScope,
  ): Promise<Rights> {
    const cluster = scope.cluster === any ? undefined : scope.cluster
    const role = await this.roleOf(identity, { ...scope, pools: undefined })
    const needsPools = !isRoleAtLeast(role, command.role) && command.pools !== undefined
    const pools = needsPools ? await this.poolsOf(identity, scope, command.role) : []
    if (pools.length === 0) return { role, cluster } as Rights

    // Until we know which pools the command acts on, the first one stands in for all of them.
    const poolRole = await this.roleOf(identity, { ...scope, pools: scope.pools ?? pools.slice(0, 1) })
    return { role: poolRole, cluster, pools: pools as readonly string[] } as Rights
  }

  /**
   * Returns whether the UPS rule may order this job. It may only shut down or start a cluster, and only while
   * quorum.yaml has a UPS rule for that cluster.
   */
  letsUpsRuleOrder({ worker, cluster }: { worker: string; cluster: string }): boolean {
    const { clustersWithUpsRule = [] } = this.#options
    return upsRuleWorkers.includes(worker) && clustersWithUpsRule.includes(cluster)
  }

  /** Whether any configured grant is limited to pools. If not, we don't need to look up guests' pools. */
  get knowsPools(): boolean {
    return this.#grants.some(({ pools }) => pools !== undefined)
  }

  /**
   * Returns the pools in which the user has at least `role` in `scope`. Only considers grants that are limited to
   * pools.
   */
  async poolsOf(identity: Identity, scope: RoleScope, role: RequiredRole): Promise<string[]> {
    if (!this.knowsPools) return []
    const names = await this.#readNames(identity)
    const pools = this.#grantsAt({ ...scope, caller: identity }).flatMap((grant) => {
      const isSufficient = isRoleAtLeast(grant.role, role) && grantAppliesIn(grant, { ...scope, pools: any })
      return isSufficient && grant.who.some((who) => names.has(who)) ? (grant.pools ?? []) : []
    })
    return [...new Set(pools)]
  }

  /**
   * Returns who has at least `role` in `scope`, as listed in the grants (names, accounts or groups).
   * @param except a user to leave out, together with their name and their other accounts
   */
  whoMay(role: RequiredRole, scope: RoleScope, except?: Identity): string[] {
    const names = this.#grantsAt(scope)
      .filter((grant) => isRoleAtLeast(grant.role, role) && grantAppliesIn(grant, scope))
      .flatMap((grant) => grant.who)

    const person = except === undefined ? undefined : this.person(except)
    const excludedNames = new Set([except, person?.name, ...(person?.ids ?? [])])
    return [...new Set(names)].filter((name) => !excludedNames.has(name))
  }
}

/** Returns whether a grant's cluster, channel and pool limits allow it to apply in `scope`. */
function grantAppliesIn(grant: Grant, scope: RoleScope): boolean {
  if (scope.everything) return isUnlimited(grant)

  const { channel, cluster, pools = [] } = scope
  const coversChannel = isWithinLimit([channel], grant.channels)
  const coversCluster = cluster === any || isWithinLimit([cluster], grant.clusters)
  const coversPools = pools === any || isWithinLimit(pools, grant.pools)
  return coversChannel && coversCluster && coversPools
}

/**
 * Returns whether a limit allows all of `names`. A limit never allows an empty list, or a missing name such as the pool
 * of a guest that has none.
 */
function isWithinLimit(names: readonly (string | undefined)[], limit: readonly string[] | undefined): boolean {
  if (limit === undefined) return true
  return names.length > 0 && names.every((name) => name !== undefined && limit.includes(name))
}

export interface PooledGuest {
  vmid: number
  pool?: string
}

/** The guests that an order acts on, with their pools at the time, and the pools that it specifies directly. */
export interface PoolScope {
  guests: readonly PooledGuest[]
  pools: readonly string[]
}

/**
 * Normalizes a name for comparison. This includes replacing the curly apostrophe that phones type with a straight one.
 */
export const foldName = (name: string): string => name.normalize('NFC').toLowerCase().replaceAll('’', "'")
