/**
 * What admins have set about the team in the chat, and how it is merged with the people of the file quorum.yaml.
 *
 * The file can be edited at any time without the stored record knowing. So nothing is merged in storage: the roster is
 * rebuilt from both. For example, if the chat gave Ana of the file a second account and she is later removed from
 * the file, that account loses its role too. A "rotation" is the weekly order in which people are on call.
 */
import { foldName, type Grant, type Identity, type Person, type Role } from '../../core/roles.ts'
import type { OncallPlan, WeeklyRotation } from './oncall-plan.ts'

/** What `team add` has stored about one person. */
export interface Member {
  name: string
  /** The accounts that were named in the chat. */
  accounts: readonly Identity[]
  /** For a person of quorum.yaml, their accounts there. Once the file has none of them, this member no longer counts. */
  configuredAccounts: readonly Identity[]
  /** There is no role if the chat gave only a name or an account. */
  role?: Role | undefined
  /** The change passed `approvals.access`. */
  isApproved: boolean
  by: Identity
}

/** Everything that was set in the chat. It is one record, so that a rule about the whole team is checked in one step. */
export interface TeamRecord {
  members: readonly Member[]
  /** `replaces`: the rotation of quorum.yaml at that time. When the file gets another one, the file counts again. */
  rotation?: { turns: WeeklyRotation; replaces: WeeklyRotation | undefined; by: Identity } | undefined
}

/** The sections of quorum.yaml that the chat adds to. */
export interface ConfiguredTeam {
  people: readonly Person[]
  roles: readonly Grant[]
  oncall: OncallPlan
}

/** The people of quorum.yaml and of the chat together. */
export interface Roster {
  people: Person[]
  /** Only the roles that were given in the chat. */
  grants: Grant[]
  /** The stored members that count, each with the name of its person. */
  names: Map<Member, string>
}

export const isSamePerson = (a: string, b: string): boolean => foldName(a) === foldName(b)

/** Members are matched with the file by account, never by name: a namesake who is added to the file later is somebody else. */
export function buildRoster(configured: readonly Person[], members: readonly Member[]): Roster {
  const roster: Roster = { people: [...configured], grants: [], names: new Map() }
  const { people } = roster

  for (const member of members) {
    const wasConfigured = member.configuredAccounts.length > 0
    const knownAccounts = wasConfigured ? member.configuredAccounts : member.accounts
    const index = configured.findIndex(({ ids }) => ids.some((id) => knownAccounts.includes(id)))
    if (wasConfigured && index === -1) continue

    const newAccounts = member.accounts.filter((account) => !people.some(({ ids }) => ids.includes(account)))
    let person = people[index]
    if (person) {
      people[index] = { ...person, ids: [...person.ids, ...newAccounts] }
    } else {
      const isNameTaken = people.some(({ name }) => isSamePerson(name, member.name))
      const name = isNameTaken ? member.accounts[0]! : member.name
      person = { name, ids: newAccounts, isUnverified: !member.isApproved }
      people.push(person)
    }

    roster.names.set(member, person.name)
    if (member.role) roster.grants.push({ role: member.role, who: [person.name], setBy: member.by })
  }
  return roster
}

export function withRotation(plan: OncallPlan, rotation: WeeklyRotation): OncallPlan {
  if (plan.rotation) return { ...plan, rotation }

  // Without a rotation of its own, the file cannot name the person on call in its policy.
  const [firstLevel = { afterMs: 0, notify: [] }, ...laterLevels] = plan.policy.critical
  const critical = [{ ...firstLevel, notify: [...firstLevel.notify, 'person' as const] }, ...laterLevels]
  return { ...plan, rotation, policy: { ...plan.policy, critical } }
}
