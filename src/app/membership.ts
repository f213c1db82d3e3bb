/**
 * Looks up which groups a user is in, so that quorum.yaml can grant a role to a group such as `web:*`.
 *
 * Each chat platform only knows its own users, so each has a lookup of its own.
 */
import { type Identity, type Membership, noGroups, unknownGroups } from '../core/roles.ts'

/** The built-in web users of the lab (Quorum on a simulated cluster). Any other web user there is a student. */
const labUsers = ['admin', 'operator', 'viewer']

/** The lab's default roles, used if the configuration has none. */
export const labRoles = [
  { role: 'admin' as const, who: ['web:admin'] },
  { role: 'operator' as const, who: ['web:operator', 'web:student'] },
  { role: 'viewer' as const, who: ['web:viewer'] },
]

/** Returns the group lookup for web chat users. */
export function localMembership(lab: boolean): Membership {
  return {
    async groupsOf(identity) {
      if (!identity.startsWith('web:')) return noGroups
      const isStudent = lab && !labUsers.includes(identity.slice('web:'.length))
      return { ids: isStudent ? ['web:*', 'web:student'] : ['web:*'], isComplete: true }
    },
  }
}

/** A lookup for all platforms. Those of Slack and Discord are added once the process has started. */
interface CombinedMembership extends Membership {
  add(platform: 'slack' | 'discord', source: Membership): void
}

/** Returns a lookup that asks the account's own platform. Until that has been added, the groups are unknown. */
export function createMembership(web: Membership): CombinedMembership {
  const sources = new Map([['web', web]])
  const findSource = (identity: Identity): Membership | undefined => sources.get(identity.split(':')[0] ?? '')
  return {
    add: (platform, source) => void sources.set(platform, source),
    groupsOf: async (identity) => findSource(identity)?.groupsOf(identity) ?? unknownGroups,
    nameOf: (identity) => findSource(identity)?.nameOf?.(identity),
  }
}
