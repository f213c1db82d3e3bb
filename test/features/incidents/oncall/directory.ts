/** Builds the `Directory` that alerts use, without a configuration. */
import { Access, type Grant, type Membership, noGroups, type Person } from '../../../../src/core/roles.ts'
import type { Directory } from '../../../../src/features/incidents/oncall/responders.ts'

/** Returns a directory in which each cluster has one channel, such as `slack:C-main`, and everyone has ntfy. */
export function createDirectory(
  grants: readonly Grant[],
  people: readonly Person[],
  membership: Membership = { groupsOf: async () => noGroups },
  alertMembership: Membership = membership,
): Directory {
  const posts = (cluster: string | undefined): string[] => [`slack:C-${cluster}`]
  const access = new Access(grants, people, membership, { channelsOf: posts, alertMembership })
  return {
    access,
    channels: { posts },
    pages: { reachOf: (person) => ({ accounts: access.accountsOf(person), services: ['ntfy'] }) },
  }
}
