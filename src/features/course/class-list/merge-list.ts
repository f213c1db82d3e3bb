/**
 * Brings a class list together with the students that a class has, without a loss of progress.
 *
 * A list changes during a semester, and a class may have begun without one. A person on the list is the student who
 * has one of their identifiers, or else the only one who has their name. Anybody else on the list is new, and anybody
 * else in the class stays.
 */
import type { Language } from '../../../core/language.ts'
import { createRecord, newStudentIdentity, type StudentRecord } from '../classroom/student-files.ts'
import { areNamesAlike, haveWordInCommon, isShortFormOf } from '../classroom/student-names.ts'
import { ListFault } from './list-faults.ts'
import { findSharedIdentifier, type Listing, listIdentifiers, plainNameOf } from './listing.ts'
import type { ListEntry } from './read-list.ts'

export interface MergedClass {
  /** Those on the list in its order, and then the others. */
  students: StudentRecord[]
  /** The teacher should check these, because no identifier proves them. */
  matchesByName: { student: StudentRecord; listing: Listing }[]
}

type Matches = Map<ListEntry, StudentRecord>

/**
 * Changes none of its arguments.
 * @param language that of the new students, until they join
 * @throws ListFault if an identifier would give a student's progress to somebody else
 */
export function mergeClassList(
  stored: readonly StudentRecord[],
  entries: readonly ListEntry[],
  language: Language,
): MergedClass {
  const matches = matchByIdentifier(stored, entries)
  const matchesByName: MergedClass['matchesByName'] = []

  for (const isSamePerson of [hasSameName, hasTypedShortForm]) {
    const freeStudents = stored.filter((student) => ![...matches.values()].includes(student))

    for (const entry of entries.filter((other) => !matches.has(other))) {
      const [student, ...others] = freeStudents.filter((other) => isSamePerson(other, entry))
      if (!student || others.length > 0) continue
      if (entries.filter((other) => isSamePerson(student, other)).length > 1) continue

      matches.set(entry, student)
      const isUnchanged = student.name === entry.listing.name && listIdentifiers(entry.listing).length === 0
      if (!isUnchanged) matchesByName.push({ student, listing: entry.listing })
    }
  }

  const listed = entries.map((entry) => {
    const name = nameDistinctly(entry, entries)
    const student = matches.get(entry) ?? createRecord({ identity: newStudentIdentity(), name, chatLanguage: language })
    return { ...student, name, listing: entry.listing }
  })
  const unlisted = stored.filter((student) => ![...matches.values()].includes(student)).map(markDropped)
  return { students: [...listed, ...unlisted], matchesByName }
}

function matchByIdentifier(stored: readonly StudentRecord[], entries: readonly ListEntry[]): Matches {
  const matches: Matches = new Map()
  for (const entry of entries) {
    const { line, listing } = entry
    const { name } = listing
    const findShared = (other: StudentRecord): string | undefined =>
      other.listing && findSharedIdentifier(listing, other.listing)

    const [student, second] = stored.filter(findShared)
    if (!student) continue
    if (second) throw new ListFault('two-students', line, { name, first: student.name, second: second.name })

    // An "ID" that only counts the rows belongs to somebody else as soon as a row is inserted.
    const isOtherPerson = !haveWordInCommon(name, plainNameOf(student)) || [...matches.values()].includes(student)
    if (isOtherPerson)
      throw new ListFault('other-person', line, { value: findShared(student)!, name, stored: student.name })
    matches.set(entry, student)
  }
  return matches
}

const hasSameName = (student: StudentRecord, { listing }: ListEntry): boolean =>
  areNamesAlike(plainNameOf(student), listing.name)

/** A student who joined before there was a list has rarely typed all of their names. */
const hasTypedShortForm = (student: StudentRecord, { listing }: ListEntry): boolean =>
  !student.listing && isShortFormOf(student.name, listing.name)

/** Every table and card shows the record's name, so two people of one name differ there. */
function nameDistinctly({ listing }: ListEntry, entries: readonly ListEntry[]): string {
  const hasNamesake = entries.some(
    (other) => other.listing !== listing && areNamesAlike(other.listing.name, listing.name),
  )
  return hasNamesake ? `${listing.name} (${listIdentifiers(listing)[0]})` : listing.name
}

const markDropped = (student: StudentRecord): StudentRecord =>
  student.listing ? { ...student, listing: { ...student.listing, isDropped: true } } : student
