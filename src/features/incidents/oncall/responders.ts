/**
 * Decides who can respond to a cluster's incidents. Only these people, the responders, are alerted about the cluster.
 *
 * A responder has the role `operator` for the whole cluster, in their direct messages or in one of the cluster's
 * channels. That is also what the buttons of an alert require, so nobody is woken by an alert that they can't
 * acknowledge. Roles change at any time, so every sender asks here at the moment of sending.
 */

import { isGroup } from '../../../config/people-kinds.ts'
import { directTargetOf } from '../../../core/direct-messages.ts'
import type { Target } from '../../../core/message.ts'
import type { Access, Identity } from '../../../core/roles.ts'
import type { Incident } from '../incidents.ts'
import { isReachable, type Reach } from './pages/pages.ts'

/** The roles, and the channels that receive each cluster's incidents. A command's `services` has this shape. */
export interface RoleSource {
  access: Access
  channels: { posts(cluster: string): readonly Target[] }
}

/** `RoleSource`, and the ways to reach people. */
export interface Directory extends RoleSource {
  pages: { reachOf(person: string): Reach }
}

/** A person who can respond, with only those of their accounts that can. */
export interface Responder extends Reach {
  /** A team member's name, or an account ID if the account doesn't belong to one. */
  person: string
}

/** The ID that stands for all students in the lab (the simulated cluster). It looks like an account but isn't one. */
export const labStudents = 'web:student'

/**
 * Returns whether a user may respond to an alert that they have received in the direct messages `target`. A role in one
 * of the cluster's channels is enough, because they would see the same card there.
 */
export async function mayRespond(
  account: Identity,
  { cluster, target = directTargetOf(account) }: { cluster: string; target?: Target },
  { access, channels }: RoleSource,
): Promise<boolean> {
  const places = [target, ...channels.posts(cluster)]
  const verdicts = await Promise.all(places.map((channel) => access.may(account, 'operator', { cluster, channel })))
  return verdicts.includes(true)
}

/**
 * Returns whether Quorum may send this account a message about a cluster. A message about no cluster, such as a
 * colleague's page, only needs some role.
 *
 * This gives the answer of `mayRespond`, but only looks up the account's groups if they matter, so that alerts don't
 * depend on the bot. While the bot or the chat is down, the groups that were last read count.
 */
export async function mayBeAlerted(
  account: Identity,
  cluster: string | undefined,
  rights: RoleSource,
): Promise<boolean> {
  const verdict = judgeByGrants(account, cluster, rights)
  if (verdict !== 'depends-on-groups') return verdict === 'named'

  const access = rights.access.forAlerts()
  if (cluster === undefined) return (await access.grantsOf(account)).length > 0
  return mayRespond(account, { cluster }, { access, channels: rights.channels })
}

/** Returns what the grants alone say about an account. It sends no request, so it also works without Redis. */
export function judgeByGrants(
  account: Identity,
  cluster: string | undefined,
  rights: RoleSource,
): 'named' | 'depends-on-groups' | 'excluded' {
  const holders = listHolders(account, cluster, rights)
  const name = rights.access.person(account)?.name
  if (holders.some((who) => who === account || who === name)) return 'named'

  const platform = `${account.split(':')[0]}:`
  const groups = holders.filter((who) => isGroup(who) || who === labStudents)
  return groups.some((group) => group.startsWith(platform)) ? 'depends-on-groups' : 'excluded'
}

/** Returns the names, accounts and groups whose grants would allow an alert in the direct messages of `recipient`. */
function listHolders(recipient: string, cluster: string | undefined, { access, channels }: RoleSource): string[] {
  if (cluster === undefined) return access.grants.flatMap(({ who }) => who)

  const places = [directTargetOf(recipient), ...channels.posts(cluster)]
  return places.flatMap((channel) => access.whoMay('operator', { cluster, channel, caller: recipient }))
}

/** Returns a person's accounts. Someone who only has a push contact has none. */
export const listAccounts = (person: string, { access }: RoleSource): Identity[] =>
  access.accountsOf(person).filter((account) => account.includes(':'))

/** Returns whether Quorum may alert a person about a cluster, for example on their phone. See `mayBeAlerted`. */
export async function isResponder(person: string, cluster: string | undefined, rights: RoleSource): Promise<boolean> {
  const accounts = listAccounts(person, rights)
  if (accounts.length === 0) return isPushOnlyResponder(person, cluster, rights)

  const verdicts = await Promise.all(accounts.map((account) => mayBeAlerted(account, cluster, rights)))
  return verdicts.includes(true)
}

/** Like `isResponder`, but without any request. It assumes that the person is in every group on their platforms. */
export function couldRespond(person: string, cluster: string, rights: RoleSource): boolean {
  const accounts = listAccounts(person, rights)
  if (accounts.length === 0) return isPushOnlyResponder(person, cluster, rights)

  return accounts.some((account) => judgeByGrants(account, cluster, rights) !== 'excluded')
}

/**
 * Returns whether someone without a chat account may be alerted. They need no role, because only quorum.yaml can list
 * such a person and they can't use the chat. If they have a role anyway, its limits apply.
 */
function isPushOnlyResponder(person: string, cluster: string | undefined, rights: RoleSource): boolean {
  const hasRole = rights.access.grants.some(({ who }) => who.includes(person))
  return !hasRole || listHolders(person, cluster, rights).includes(person)
}

/** Returns how a person may be alerted about a cluster, or `undefined` if they may not. */
export async function findResponder(
  person: string,
  cluster: string | undefined,
  directory: Directory,
): Promise<Responder | undefined> {
  const { accounts, services } = directory.pages.reachOf(person)
  const [isAllowed, ...verdicts] = await Promise.all([
    isResponder(person, cluster, directory),
    ...accounts.map((account) => mayBeAlerted(account, cluster, directory)),
  ])
  return isAllowed ? { person, accounts: accounts.filter((_, i) => verdicts[i]), services } : undefined
}

/** Returns the person who last acknowledged the incident, or `undefined` if there is none whom we can alert. */
export async function findOwner({ ack, cluster }: Incident, directory: Directory): Promise<Responder | undefined> {
  if (!ack) return undefined

  const owner = await findResponder(directory.access.person(ack.by)?.name ?? ack.by, cluster, directory)
  return owner && isReachable(owner) ? owner : undefined
}

/**
 * Returns the people whom a cluster's incidents alert: those of `rotation` who can respond, in that order. If none of
 * them can, it falls back to the rest of the team who can, admins first, so that the alerts aren't lost.
 */
export async function listResponders(
  rotation: readonly string[],
  cluster: string,
  directory: Directory,
): Promise<Responder[]> {
  const findAll = async (people: readonly string[]): Promise<Responder[]> => {
    const responders = await Promise.all(people.map((person) => findResponder(person, cluster, directory)))
    return responders.filter((responder) => responder !== undefined)
  }

  const onCall = await findAll(rotation)
  // A team without a rotation has chosen to alert nobody directly.
  if (onCall.length > 0 || rotation.length === 0) return onCall

  const others = await findAll(listTeam(directory))
  return others.filter(isReachable)
}

/** Lists everyone who has a chat account and is known by name or in a grant, admins first. */
function listTeam(rights: RoleSource): string[] {
  const { access } = rights
  const admins = access.grants.filter(({ role }) => role === 'admin')
  const holders = [...admins, ...access.grants].flatMap(({ who }) => who)
  const individuals = holders.filter((who) => !isGroup(who) && who !== labStudents)
  const names = [...individuals.map((who) => access.person(who)?.name ?? who), ...access.people.map(({ name }) => name)]
  return [...new Set(names)].filter((person) => listAccounts(person, rights).length > 0)
}
