/**
 * Expands a command's subjects (the things it changes and uses, see subjects.ts) with data from the cluster.
 *
 * This is needed to detect conflicts. `vm stop 100`, `vm stop web1`, `vm stop tag:lab` and `node drain pve1` may all
 * affect the same guest, although their arguments have nothing in common.
 */

import type { Guest, Resources } from '../guests/find.ts'
import { changesSelection, listNames, members, type Subjects } from './subjects.ts'

const listAliases = ({ vmid, name }: Guest): string[] => [`guest:${vmid}`, `guest:${name.toLowerCase()}`]

/** Returns the subjects for the groups that the guest belongs to: its node, its tags and its pool. */
function listSelections({ node, tags, pool }: Guest): string[] {
  const selections = [`guests-on:${node}`, ...tags.map((tag) => `tag:${tag}`)]
  if (pool !== undefined) selections.push(`pool:${pool}`)
  return selections.map((selection) => selection.toLowerCase())
}

/**
 * Returns the subjects with every affected guest added under both its VMID and its name. Changing a guest also uses its
 * node, tags and pool, and `ha` if HA manages it. Using a guest also uses its node.
 */
export function resolveSubjects(subjects: Subjects, resources: Resources): Subjects {
  const changes = [...subjects.changes]
  const uses = [...subjects.uses]

  const names = new Set(listNames([...changes, ...uses], 'guest'))
  const isNamed = ({ vmid, name }: Guest): boolean => names.has(String(vmid)) || names.has(name.toLowerCase())

  // If guests are selected by node, tag or pool, any guest may be affected. Otherwise only the named ones are.
  for (const guest of changesSelection(subjects) ? resources.guests : resources.guests.filter(isNamed)) {
    const aliases = listAliases(guest)
    const selections = listSelections(guest)
    if ([...aliases, ...selections].some((subject) => subjects.changes.includes(subject))) {
      changes.push(...aliases)
      uses.push(...selections)
      if (guest.haState !== undefined) uses.push('ha')
    } else if (aliases.some((alias) => subjects.uses.includes(alias))) {
      uses.push(...aliases, `guests-on:${guest.node.toLowerCase()}`)
    }
  }

  // An unknown node may be a host that is joining by its address and has no name yet, so depend on the membership.
  if (listUnknownNodes(subjects, resources).length > 0) uses.push(members)
  return { changes, uses: [...new Set(uses)] }
}

/** Returns the names of the nodes that the subjects use but that aren't in the cluster. */
export const listUnknownNodes = ({ uses }: Subjects, { nodes }: Resources): string[] =>
  listNames(uses, 'guests-on', 'member').filter((given) => !nodes.some(({ name }) => name.toLowerCase() === given))

/** Returns the subjects for all guests and storages that currently exist. */
export const listExistingSubjects = ({ guests, storages }: Resources): string[] => [
  ...guests.flatMap(listAliases),
  ...storages.map(({ storage }) => `storage:${storage.toLowerCase()}`),
]
