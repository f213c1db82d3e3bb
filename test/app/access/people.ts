/**
 * The people of the access sweep, and the rules for which planted names each may see.
 *
 * The rules restate docs/guide/roles.md. They must not call Quorum's own check, or they would share its mistakes.
 */
import type { Role } from '../../../src/core/roles.ts'
import type { ClusterName, Plant } from './plants.ts'

export type Platform = 'web' | 'slack' | 'discord'

/** A line of `roles` in quorum.yaml. A channel's name stands for the channel of that name on every platform. */
export interface RoleLine {
  role: Role
  clusters?: ClusterName[]
  channels?: string[]
  pools?: string[]
}

export const personNames = [
  'admin',
  'viewer',
  'pooled',
  'channeled',
  'annexed',
  'mixed',
  'nobody',
  'removed',
  'student',
  'classmate',
] as const
export type PersonName = (typeof personNames)[number]
export type Roles = Record<PersonName, RoleLine[]>

/** The place of a direct message or of Slack's Home tab, where a role that is limited to a channel applies too. */
export const direct = 'direct'

/** @param pools the pool `own` of each cluster */
export const assignRoles = (pools: string[]): Roles => ({
  admin: [{ role: 'admin' }],
  viewer: [{ role: 'viewer' }],
  pooled: [{ role: 'operator', pools }],
  channeled: [{ role: 'operator', channels: ['ops'] }],
  annexed: [{ role: 'operator', clusters: ['annex'] }],
  // The limits of one line apply together, and no line lends its role or its reach to another.
  mixed: [
    { role: 'operator', clusters: ['main'], pools },
    { role: 'viewer', clusters: ['annex'], channels: ['annex'] },
  ],
  nobody: [],
  // This person is made an operator in the chat, and is removed before the sweep begins.
  removed: [],
  student: [],
  classmate: [],
})

const ranks: Record<Role, number> = { viewer: 1, operator: 2, admin: 3 }

export function maySee(roles: Roles, person: PersonName, channel: string, plant: Plant): boolean {
  if (plant.readers?.includes(person)) return true
  // The limits of a person's own role are no secret from them.
  if (roles[person].some(({ pools }) => pools?.includes(plant.name))) return true

  // The text of a page is also in the line that sent it. Others may read that line, but not the direct message.
  const isInPublicLine = plant.cluster !== undefined && channel === 'ops'
  if (plant.readers && !isInPublicLine) return false

  return roles[person].some((line) => covers(line, channel, plant))
}

/**
 * Lists the platforms on which the sweep's reading commands must have shown the name to the person. Those commands list
 * all guests everywhere, and in the web chat they also describe the cluster and the guests in `ownPools`.
 */
export function mustSee(roles: Roles, person: PersonName, plant: Plant, ownPools: readonly string[]): Platform[] {
  if (plant.readers) return plant.readers.includes(person) && plant.cluster ? ['web'] : []

  const lines = roles[person].filter((line) => covers(line, plant.cluster === 'annex' ? 'annex' : 'ops', plant))
  const { shownTo = 'whole-cluster' } = plant
  if (lines.length === 0 || shownTo === 'nobody') return []
  if (shownTo === 'everybody') return ['web', 'slack', 'discord']
  if (plant.pool !== undefined && !ownPools.includes(plant.pool)) return []

  const isShown = {
    pool: true,
    'whole-cluster': lines.some(({ pools }) => !pools),
    'whole-channel': lines.some(({ pools, clusters }) => !pools && !clusters),
  }
  return isShown[shownTo] ? ['web'] : []
}

function covers({ role, clusters, channels, pools }: RoleLine, channel: string, plant: Plant): boolean {
  if (ranks[role] < ranks[plant.needs ?? 'viewer']) return false
  if (channels && channel !== direct && !channels.includes(channel)) return false
  if (clusters && !clusters.some((cluster) => cluster === plant.cluster)) return false
  if (!pools || plant.isShared) return true
  return pools.some((pool) => pool === plant.pool)
}
