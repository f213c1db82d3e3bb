/**
 * Merges a newly imported class list (a CSV file of students) into the stored students, without losing anyone's
 * progress. Lists change during a semester, and a class may have started without one.
 *
 * Each entry on the list is matched to a stored student by the first of these that applies:
 *
 * 1. a shared identifier, such as an email address,
 * 2. the same name,
 * 3. a short form of the name that the student typed when joining, such as `Ana Pérez` for `Ana María Pérez Mora`.
 *
 * Entries without a match become new students. Stored students without a match stay in the class.
 */
import type { Language } from '../../../core/language.ts'
import { createRecord, newStudentIdentity, type StudentRecord } from '../classroom/student-files.ts'
import { areNamesAlike, haveWordInCommon, isShortFormOf } from '../classroom/student-names.ts'
import { ListFault } from './list-faults.ts'
import { findSharedIdentifier, type Listing, listIdentifiers, plainNameOf } from './listing.ts'
import type { ListEntry } from './read-list.ts'

export interface MergedClass {
  /** The students on the list, in list order, followed by all others. */
  students: StudentRecord[]
  /** The matches that rely on the name alone. The teacher should verify these. */
  matchesByName: { student: StudentRecord; listing: Listing }[]
}

type Matches = Map<ListEntry, StudentRecord>

/**
 * Returns the merged class without modifying its arguments.
 * @param language The language of new students until they first join.
 * @throws ListFault if an identifier would assign one student's progress to someone else.
 */
export function mergeClassList(
  stored: readonly StudentRecord[],
  entries: readonly ListEntry[],
  language: Language,
): MergedClass {
  const matches = matchByIdentifier(stored, entries)
  const matchesByName: MergedClass['matchesByName'] = []

  for (const isSamePerson of [hasSameName, hasTypedShortForm]) {
    const unmatchedStudents = stored.filter((student) => ![...matches.values()].includes(student))

    for (const entry of entries.filter((other) => !matches.has(other))) {
      // Only accept a match by name if it's unambiguous in both directions.
      const [student, ...others] = unmatchedStudents.filter((other) => isSamePerson(other, entry))
      if (!student || others.length > 0) continue
      if (entries.filter((other) => isSamePerson(student, other)).length > 1) continue

      matches.set(entry, student)
      // Don't ask the teacher to verify a match that neither renames the student nor adds an identifier.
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

    // Check that the names are related too. If the "ID" column is just a row number, it points to a different student
    // as soon as a row is inserted.
    const isOtherPerson = !haveWordInCommon(name, plainNameOf(student)) || [...matches.values()].includes(student)
    if (isOtherPerson)
      throw new ListFault('other-person', line, { value: findShared(student)!, name, stored: student.name })
    matches.set(entry, student)
  }
  return matches
}

const hasSameName = (student: StudentRecord, { listing }: ListEntry): boolean =>
  areNamesAlike(plainNameOf(student), listing.name)

/** Matches students who joined before there was a list, since they rarely typed their full name. */
const hasTypedShortForm = (student: StudentRecord, { listing }: ListEntry): boolean =>
  !student.listing && isShortFormOf(student.name, listing.name)

/**
 * Returns the name to display in tables and messages. If two entries have the same name, an identifier is appended to
 * tell them apart, as in `Ana Pérez (0102)`.
 */
function nameDistinctly({ listing }: ListEntry, entries: readonly ListEntry[]): string {
  const hasNamesake = entries.some(
    (other) => other.listing !== listing && areNamesAlike(other.listing.name, listing.name),
  )
  return hasNamesake ? `${listing.name} (${listIdentifiers(listing)[0]})` : listing.name
}

const markDropped = (student: StudentRecord): StudentRecord =>
  student.listing ? { ...student, listing: { ...student.listing, isDropped: true } } : student
