/**
 * Shows whose permissions a realm sync changes through group membership.
 *
 * A sync always replaces each group's members with those in the directory (Active Directory or LDAP), regardless of its
 * options. Neither the sync's log nor a dry run lists those changes. So the plan shows each group's roles and current
 * members, and the result compares the members before and after.
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import type { AclEntry } from '../../proxmox/replies/access.ts'

const maxGroupFields = 8
const maxGroupLines = 20

const texts = defineTexts({
  en: {
    group: 'Group {group}',
    rights: '{roles}. Members before the sync: {members}',
    nobody: 'none',
    moreGroups: 'More groups with permissions',
    withoutRights: 'Groups without permissions',
    joined: 'Joined a group',
    left: 'Left a group',
  },
  es: {
    group: 'Grupo {group}',
    rights: '{roles}. Miembros antes de sincronizar: {members}',
    nobody: 'ninguno',
    moreGroups: 'Más grupos con permisos',
    withoutRights: 'Grupos sin permisos',
    joined: 'Entraron a un grupo',
    left: 'Salieron de un grupo',
  },
})

export interface GroupMembers {
  group: string
  members: string[]
}

/** Returns the realm's synced groups. Proxmox names the group `teachers` of the realm `school` as `teachers-school`. */
export function selectSyncedGroups(groups: readonly GroupMembers[], realm: string): GroupMembers[] {
  return groups.filter(({ group }) => group.endsWith(`-${realm}`)).sort((a, b) => a.group.localeCompare(b.group))
}

const joinGroupNames = (groups: readonly GroupMembers[], language: Language): string =>
  joinFirstNames(
    groups.map(({ group }) => group),
    language,
  )

/**
 * Builds a field with the roles and members of each group. Extra groups and those without roles are only listed by
 * name.
 */
export function describeSyncedGroups(
  groups: readonly GroupMembers[],
  acl: readonly AclEntry[],
  language: Language,
): Field[] {
  const strings = texts[language]
  const described = groups.map(({ group, members }) => {
    const entries = acl.filter(({ type, who }) => type === 'group' && who === group)
    return { group, members, roles: entries.map(({ role, path }) => `${role} (${path})`) }
  })
  const withRights = described.filter(({ roles }) => roles.length > 0)
  const withoutRights = described.filter(({ roles }) => roles.length === 0)

  const fields = withRights.slice(0, maxGroupFields).map(({ group, members, roles }) => {
    const values = {
      roles: joinFirstNames(roles, language),
      members: joinFirstNames(members.toSorted(), language) || strings.nobody,
    }
    return { name: interpolate(strings.group, { group }), value: interpolate(strings.rights, values) }
  })
  return [
    ...fields,
    ...optionalField(strings.moreGroups, joinGroupNames(withRights.slice(maxGroupFields), language)),
    ...optionalField(strings.withoutRights, joinGroupNames(withoutRights, language)),
  ]
}

/** Returns fields that list who joined and who left each group, and the number of users that are affected. */
export function compareMembers(
  before: readonly GroupMembers[],
  after: readonly GroupMembers[],
  language: Language,
): { userCount: number; fields: Field[] } {
  const strings = texts[language]
  const joined = subtractMembers(after, before)
  const left = subtractMembers(before, after)
  return {
    userCount: new Set([...joined, ...left].flatMap(({ members }) => members)).size,
    fields: [
      ...optionalField(strings.joined, listMembers(joined, language)),
      ...optionalField(strings.left, listMembers(left, language)),
    ],
  }
}

/** Returns the members of each group who aren't in the same group in `others`, dropping groups that end up empty. */
function subtractMembers(groups: readonly GroupMembers[], others: readonly GroupMembers[]): GroupMembers[] {
  const othersByGroup = new Map(others.map(({ group, members }) => [group, new Set(members)]))
  return groups
    .map(({ group, members }) => ({ group, members: members.filter((user) => !othersByGroup.get(group)?.has(user)) }))
    .filter(({ members }) => members.length > 0)
}

function listMembers(groups: readonly GroupMembers[], language: Language): string {
  const lines = groups
    .slice(0, maxGroupLines)
    .map(({ group, members }) => `${group}: ${joinFirstNames(members.toSorted(), language)}`)
  if (groups.length > maxGroupLines) lines.push(joinGroupNames(groups.slice(maxGroupLines), language))
  return lines.join('\n')
}
