/**
 * Who may do what: the three roles, the grants that give them, and `Access`, which answers all questions about them.
 *
 * A grant gives a role to accounts, groups or named people, and may be limited to clusters, channels or resource pools
 * (Proxmox's groups of guests). For example, ana may be an admin everywhere, and a Slack group may be operator for the
 * pool `lab` only. The highest matching role counts. Grants come from quorum.yaml and from `team add` in the chat.
 *
 * One person can have an account on each chat platform. That matters for approvals, which need a second human.
 */
import { isDirectMessage } from './direct-messages.ts'
import type { Target } from './message.ts'

export const roles = ['viewer', 'operator', 'admin'] as const
export type Role = (typeof roles)[number]
/** What a command asks for: a role, or nothing (`help`, `whoami`: also people without any role must find their way). */
export type RequiredRole = Role | 'anyone'

/** `slack:U1`, `discord:42`, `web:ana`: who spoke, as the platform knows them; never a display name. */
export type Identity = string

/**
 * The requester of the jobs that the UPS rule of quorum.yaml orders. No chat has such an account, and it holds no role:
 * `Access.letsUpsRuleOrder` says what it may do.
 */
export const upsRule = { identity: 'quorum:ups', name: 'UPS' } as const

const upsRuleWorkers = ['cluster-shutdown', 'cluster-start']

/** Whether a holder of `held` may do what `needed` asks for; without a role, only what asks for none. */
export const isRoleAtLeast = (held: Role | undefined, needed: RequiredRole): boolean =>
  needed === 'anyone' || (held !== undefined && roles.indexOf(held) >= roles.indexOf(needed))

/** The lowest role that may request a command. That of its approvers can be lower. */
export const roleToRequest = (command: { role: RequiredRole; requesterRole?: Role }): RequiredRole =>
  command.requesterRole ?? command.role

/** Where something is asked: roles are given per cluster, channel and pool. */
export interface RoleScope {
  cluster?: string | undefined
  channel: Target
  /** Who is there. On Discord only this tells a direct message from a channel. */
  caller?: Identity | undefined
  /** The pools of what is acted on; a grant that is limited to pools must have them all. */
  pools?: readonly (string | undefined)[] | undefined
  /** It is about the whole installation: only a grant without any limit covers it. */
  everything?: boolean | undefined
}

/** One line of the configuration: these people have this role in these places (absent = everywhere). */
export interface Grant {
  role: Role
  /** Identities, group identities (`slack:group:S1`, `discord:role:9`), `web:*`, or names of `people`. */
  who: readonly string[]
  clusters?: readonly string[] | undefined
  channels?: readonly string[] | undefined
  pools?: readonly string[] | undefined
  /** Who gave it in the chat. Absent: it is in quorum.yaml. */
  setBy?: Identity | undefined
}

export const isUnlimited = ({ clusters, channels, pools }: Grant): boolean => !clusters && !channels && !pools

export interface Person {
  name: string
  ids: readonly Identity[]
  language?: 'en' | 'es' | undefined
  tz?: string | undefined
  /** One admin alone gave this name in the chat, so it does not prove that this is another human. */
  isUnverified?: boolean | undefined
}

/** What admins have added to the configuration with `team add`. */
export interface ChatTeam {
  /** Those of the configuration too. */
  readonly people: readonly Person[]
  readonly grants: readonly Grant[]
  /** Reads what other processes have changed. */
  refresh(): Promise<void>
}

/** Which groups an identity is in right now, as group identities; asked of the platform and cached by the adapter. */
export interface Membership {
  /** `slack:group:S1`, `discord:role:9`, and `slack:*`, `discord:*`, `web:*` for full members. */
  groupsOf(identity: Identity): Promise<readonly string[]>
  /** The name that the platform shows for an account, if this process has seen it. Its owner chooses it, so it grants nothing. */
  nameOf?(identity: Identity): string | undefined
}

interface AccessOptions {
  team?: ChatTeam
  /** The channels for messages about a cluster; without a cluster, those of all. */
  channelsOf?(cluster: string | undefined): readonly Target[]
  /** The configuration lists the channels that take commands, so a role for everybody means everybody in those. */
  hasListedChannels?: boolean
  clustersWithUpsRule?: readonly string[]
}

/** Who may do what. Deny by default: without a matching grant there is no role. */
export class Access {
  readonly #grants: readonly Grant[]
  readonly #people: readonly Person[]
  readonly #membership: Membership
  readonly #team: ChatTeam | undefined
  readonly #channelsOf: AccessOptions['channelsOf']
  readonly #hasListedChannels: boolean
  readonly #clustersWithUpsRule: readonly string[]

  constructor(
    grants: readonly Grant[],
    people: readonly Person[],
    membership: Membership,
    options: AccessOptions = {},
  ) {
    this.#grants = grants
    this.#people = people
    this.#membership = membership
    this.#team = options.team
    this.#channelsOf = options.channelsOf
    this.#hasListedChannels = options.hasListedChannels ?? false
    this.#clustersWithUpsRule = options.clustersWithUpsRule ?? []
  }

  /** As of the last question about a role: each of those reads the team again. */
  get grants(): readonly Grant[] {
    return [...this.#grants, ...(this.#team?.grants ?? [])]
  }

  get people(): readonly Person[] {
    return this.#team?.people ?? this.#people
  }

  /** The human behind an identity, if the configuration knows one. */
  person(identity: Identity): Person | undefined {
    return this.people.find(({ ids }) => ids.includes(identity))
  }

  /** The name for cards: from the team, else from the platform, else the account itself. */
  nameOf(identity: Identity): string {
    if (identity === upsRule.identity) return upsRule.name
    return this.person(identity)?.name ?? this.#membership.nameOf?.(identity) ?? identity.replace(/^web:(?=\w)/, '')
  }

  /** The accounts and groups that an entry of `whoMay` stands for. */
  accountsOf(who: string): readonly Identity[] {
    const person = this.people.find(({ name }) => name === who) ?? this.person(who)
    return person?.ids ?? [who]
  }

  /** The same human, or the same identity. Two accounts of one person are one person. */
  samePerson(a: Identity, b: Identity): boolean {
    if (a === b) return true
    const person = this.person(a)
    return person?.ids.includes(b) ?? false
  }

  /**
   * Whether two accounts certainly belong to two people. Accounts of different platforms do only if the configuration names
   * the person of each: otherwise somebody could approve their own order from another chat.
   */
  areTwoPeople(a: Identity, b: Identity): boolean {
    if (this.samePerson(a, b)) return false
    const isOnePlatform = a.split(':')[0] === b.split(':')[0]
    return isOnePlatform || (this.isVerified(a) && this.isVerified(b))
  }

  /** Whether the configuration, or an approved `team add`, says whose account this is. */
  isVerified(identity: Identity): boolean {
    const person = this.person(identity)
    return person !== undefined && !person.isUnverified
  }

  async #readNames(identity: Identity): Promise<ReadonlySet<string>> {
    await this.#team?.refresh()
    const names = new Set<string>([identity, ...(await this.#membership.groupsOf(identity))])
    const person = this.person(identity)
    return person ? names.add(person.name) : names
  }

  /**
   * The grants as they hold at a place. In a direct message, those for the cluster's channels hold too. A grant to everybody in a
   * channel relies on who can enter that channel, so outside of it only people who are known by name keep it.
   */
  #grantsAt({ cluster, channel, caller }: RoleScope): readonly Grant[] {
    const identity = this.person(channel) ? channel : (caller ?? '')
    if (!isDirectMessage({ identity, target: channel })) return this.grants

    const clusterChannels = this.#channelsOf?.(cluster) ?? []
    const isKnown = this.isVerified(identity)
    const byName = (grant: Grant): Grant => ({
      ...grant,
      who: grant.who.filter((who) => isKnown || !who.endsWith(':*')),
    })

    const extended = this.grants
      .filter(({ channels }) => channels?.some((granted) => clusterChannels.includes(granted)))
      .map((grant) => ({ ...byName(grant), channels: [channel] }))
    const general = this.#hasListedChannels ? this.grants.map(byName) : this.grants
    return [...general, ...extended]
  }

  /** Every grant that reaches `identity`, wherever it holds. */
  async grantsOf(identity: Identity): Promise<Grant[]> {
    const names = await this.#readNames(identity)
    return this.grants.filter((grant) => grant.who.some((who) => names.has(who)))
  }

  /** The highest role that `identity` holds in `scope`. */
  async roleOf(identity: Identity, scope: RoleScope): Promise<Role | undefined> {
    const names = await this.#readNames(identity)
    const heldRoles = this.#grantsAt({ ...scope, caller: identity })
      .filter((grant) => grant.who.some((who) => names.has(who)) && covers(grant, scope))
      .map(({ role }) => role)
    return roles.findLast((role) => heldRoles.includes(role))
  }

  /** The rule may shut its cluster down and start it, and only while quorum.yaml has it. */
  letsUpsRuleOrder({ worker, cluster }: { worker: string; cluster: string }): boolean {
    return upsRuleWorkers.includes(worker) && this.#clustersWithUpsRule.includes(cluster)
  }

  /** Whether anybody's role is limited to pools: only then it matters where a guest lies. */
  get knowsPools(): boolean {
    return this.#grants.some(({ pools }) => pools !== undefined)
  }

  /** The pools in which `identity` holds at least `role` in `scope` by grants that are limited to them. */
  async poolsOf(identity: Identity, scope: RoleScope, role: RequiredRole): Promise<string[]> {
    if (!this.knowsPools) return []
    const names = await this.#readNames(identity)
    const pools = this.#grantsAt({ ...scope, caller: identity }).flatMap((grant) => {
      const reaches = isRoleAtLeast(grant.role, role) && covers({ ...grant, pools: undefined }, scope)
      return reaches && grant.who.some((who) => names.has(who)) ? (grant.pools ?? []) : []
    })
    return [...new Set(pools)]
  }

  /** Who holds at least `role` in `scope`, as the configuration names them; all of them, or all but one human. */
  whoMay(role: RequiredRole, scope: RoleScope, except?: Identity): string[] {
    const names = this.#grantsAt(scope)
      .filter((grant) => isRoleAtLeast(grant.role, role) && covers(grant, scope))
      .flatMap((grant) => grant.who)

    const person = except === undefined ? undefined : this.person(except)
    const excludedNames = new Set([except, person?.name, ...(person?.ids ?? [])])
    return [...new Set(names)].filter((name) => !excludedNames.has(name))
  }
}

function covers(grant: Grant, scope: RoleScope): boolean {
  if (scope.everything) return isUnlimited(grant)

  // A grant that is limited to clusters still lets its holder ask what concerns no cluster, such as `help`.
  const coversCluster = scope.cluster === undefined || isWithinLimit(scope.cluster, grant.clusters)
  const coversChannel = isWithinLimit(scope.channel, grant.channels)
  const coversPools = grant.pools === undefined || includesAllPools(grant.pools, scope.pools)
  return coversCluster && coversChannel && coversPools
}

const isWithinLimit = (value: string, limit: readonly string[] | undefined): boolean =>
  limit === undefined || limit.includes(value)

const includesAllPools = (granted: readonly string[], pools: RoleScope['pools']): boolean =>
  pools !== undefined && pools.length > 0 && pools.every((pool) => pool !== undefined && granted.includes(pool))

export interface PooledGuest {
  vmid: number
  pool?: string
}

/** The guests that an order acts on, with the pools that they were in at that time, and the pools that it names. */
export interface PoolScope {
  guests: readonly PooledGuest[]
  pools: readonly string[]
}

/** The form in which names are compared. Phones type a curly apostrophe where a keyboard types a straight one. */
export const foldName = (name: string): string => name.normalize('NFC').toLowerCase().replaceAll('’', "'")
