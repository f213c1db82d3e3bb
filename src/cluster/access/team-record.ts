/**
 * Defines the team data that admins set in the chat, and merges it with the people in quorum.yaml.
 *
 * The file can be edited at any time without the stored record being updated. So we never store the merged result, and
 * rebuild the roster from both sources instead. For example, if Ana is in the file and gets a second account in the
 * chat, removing her from the file also takes the role away from that account.
 */
import { foldName, type Grant, type Identity, type Person, type Role } from '../../core/roles.ts'
import type { OncallPlan, WeeklyRotation } from './oncall-plan.ts'

/** What `team add` has stored about one person. */
export interface Member {
  name: string
  /** The accounts that were added in the chat. */
  accounts: readonly Identity[]
  /**
   * The person's accounts in quorum.yaml, if any. Once none of them is in the file any more, this member is ignored.
   */
  configuredAccounts: readonly Identity[]
  /** Omitted if only a name or an account was set in the chat. */
  role?: Role | undefined
  /** Whether the change went through the `approvals.access` rule. */
  isApproved: boolean
  /** The admin who made the change. */
  by: Identity
}

/** Everything that was set in the chat. It is a single record, so that team-wide rules can be checked atomically. */
export interface TeamRecord {
  members: readonly Member[]
  /**
   * The on-call rotation that was set in the chat. `replaces` is the rotation that quorum.yaml had at the time. If the
   * file's rotation changes, it takes precedence again.
   */
  rotation?: { turns: WeeklyRotation; replaces: WeeklyRotation | undefined; by: Identity } | undefined
  /**
   * When each account was last removed with `team remove`, in milliseconds since the epoch. An entry stays when its
   * account is added again, so that nothing from before the removal becomes valid again.
   */
  removedAtMs?: Readonly<Record<Identity, number>> | undefined
}

/** The sections of quorum.yaml that the chat can add to. */
export interface ConfiguredTeam {
  people: readonly Person[]
  roles: readonly Grant[]
  oncall: OncallPlan
}

/** The combined people from quorum.yaml and the chat. */
export interface Roster {
  people: Person[]
  /** Only the roles that were granted in the chat. */
  grants: Grant[]
  /** Maps each stored member that still applies to the name of its person. */
  names: Map<Member, string>
}

export const isSamePerson = (a: string, b: string): boolean => foldName(a) === foldName(b)

/**
 * Merges the stored members into the configured people. They are matched by account and never by name, so a namesake
 * who is added to the file later is treated as a different person.
 */
export function buildRoster(configured: readonly Person[], members: readonly Member[]): Roster {
  const roster: Roster = { people: [...configured], grants: [], names: new Map() }
  const { people } = roster

  for (const member of members) {
    const wasConfigured = member.configuredAccounts.length > 0
    const knownAccounts = wasConfigured ? member.configuredAccounts : member.accounts
    // Find the person in quorum.yaml who has one of the member's accounts. -1 means that there is none.
    const index = configured.findIndex(({ ids }) => ids.some((id) => knownAccounts.includes(id)))
    // Skip a member whose person has been removed from quorum.yaml.
    if (wasConfigured && index === -1) continue

    const newAccounts = member.accounts.filter((account) => !people.some(({ ids }) => ids.includes(account)))
    let person = people[index]
    if (person) {
      people[index] = { ...person, ids: [...person.ids, ...newAccounts] }
    } else {
      // This person only exists in the chat. If someone else has their name, use their account ID as the name.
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

/** Returns the on-call plan with its rotation replaced by one that was set in the chat. */
export function withRotation(plan: OncallPlan, rotation: WeeklyRotation): OncallPlan {
  if (plan.rotation) return { ...plan, rotation }

  // If quorum.yaml has no rotation, its policy can't notify the person on call, so add that to the first critical step.
  const [firstLevel = { afterMs: 0, notify: [] }, ...laterLevels] = plan.policy.critical
  const critical = [{ ...firstLevel, notify: [...firstLevel.notify, 'person' as const] }, ...laterLevels]
  return { ...plan, rotation, policy: { ...plan.policy, critical } }
}
