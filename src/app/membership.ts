/**
 * Looks up which groups a user is in, so that quorum.yaml can grant a role to a group such as `web:*`.
 *
 * Each chat platform only knows its own users, so we combine the results from all platforms.
 */
import { type Membership, mergeGroups, noGroups } from '../core/roles.ts'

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

/** Returns a lookup that combines several platforms. Slack's and Discord's lookups are added later with `add`. */
export function createMembership(first: Membership): Membership & { add(source: Membership): void } {
  const sources = [first]
  return {
    add: (source) => void sources.push(source),
    async groupsOf(identity) {
      return mergeGroups(await Promise.all(sources.map((source) => source.groupsOf(identity))))
    },
    nameOf: (identity) => sources.map((source) => source.nameOf?.(identity)).find(Boolean),
  }
}
