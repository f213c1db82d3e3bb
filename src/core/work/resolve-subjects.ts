/**
 * Adds to the subjects of a line what only the cluster knows.
 *
 * `vm stop 100`, `vm stop web1`, `vm stop tag:lab` and `node drain pve1` may all concern one guest, although they share no word.
 */

import type { Guest, Resources } from '../guests/find.ts'
import { changesSelection, listNames, members, type Subjects } from './subjects.ts'

const listAliases = ({ vmid, name }: Guest): string[] => [`guest:${vmid}`, `guest:${name.toLowerCase()}`]

/** The selections of guests that include this one. */
function listSelections({ node, tags, pool }: Guest): string[] {
  const selections = [`guests-on:${node}`, ...tags.map((tag) => `tag:${tag}`)]
  if (pool !== undefined) selections.push(`pool:${pool}`)
  return selections.map((selection) => selection.toLowerCase())
}

export function resolveSubjects(subjects: Subjects, resources: Resources): Subjects {
  const changes = [...subjects.changes]
  const uses = [...subjects.uses]

  const names = new Set(listNames([...changes, ...uses], 'guest'))
  const isNamed = ({ vmid, name }: Guest): boolean => names.has(String(vmid)) || names.has(name.toLowerCase())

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

  // A host that joins by its address has no name until then.
  if (listUnknownNodes(subjects, resources).length > 0) uses.push(members)
  return { changes, uses: [...new Set(uses)] }
}

export const listUnknownNodes = ({ uses }: Subjects, { nodes }: Resources): string[] =>
  listNames(uses, 'guests-on', 'member').filter((given) => !nodes.some(({ name }) => name.toLowerCase() === given))

export const listExistingSubjects = ({ guests, storages }: Resources): string[] => [
  ...guests.flatMap(listAliases),
  ...storages.map(({ storage }) => `storage:${storage.toLowerCase()}`),
]
