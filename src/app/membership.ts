/**
 * Answers which groups a person is in, so that quorum.yaml can give a role to a group such as `web:*`.
 *
 * Each chat platform knows only its own people, so the answers of all sources are joined.
 */
import type { Membership } from '../core/roles.ts'

/** In the lab, every web user with another name is a student. */
const labUsers = ['admin', 'operator', 'viewer']

/** Used in the lab if the configuration has no roles. */
export const labRoles = [
  { role: 'admin' as const, who: ['web:admin'] },
  { role: 'operator' as const, who: ['web:operator', 'web:student'] },
  { role: 'viewer' as const, who: ['web:viewer'] },
]

/** The groups of people who use the web chat. */
export function localMembership(lab: boolean): Membership {
  return {
    async groupsOf(identity) {
      if (!identity.startsWith('web:')) return []
      const isStudent = lab && !labUsers.includes(identity.slice('web:'.length))
      return isStudent ? ['web:*', 'web:student'] : ['web:*']
    },
  }
}

/** The groups of people on all platforms. Slack and Discord add theirs when they connect. */
export function createMembership(first: Membership): Membership & { add(source: Membership): void } {
  const sources = [first]
  return {
    add: (source) => void sources.push(source),
    async groupsOf(identity) {
      const groups = await Promise.all(sources.map((source) => source.groupsOf(identity)))
      return groups.flat()
    },
    nameOf: (identity) => sources.map((source) => source.nameOf?.(identity)).find(Boolean),
  }
}
