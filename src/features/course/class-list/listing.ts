/**
 * Defines a `Listing`, which is one student's entry in the class list that a teacher imports, and finds students by
 * their name or by an identifier from that list.
 *
 * We don't store the class list as a whole. Instead, everyone on it gets a student record with a `listing`, even before
 * they first join. That way absent students still appear in the gradebook, and the list survives a restart.
 */
import type { StudentRecord } from '../classroom/student-files.ts'
import { filterByName } from '../classroom/student-names.ts'

/** A student's name and identifiers, stored as JSON. Identifiers are strings, so `0102` keeps its leading zero. */
export interface Listing {
  /** The full name, with the first names before the surnames. */
  name: string
  /** The school's student number. Moodle calls it "ID number" and Canvas "SIS User ID". */
  idNumber?: string
  email?: string
  /** Moodle calls this "Username" and Canvas "SIS Login ID". */
  username?: string
  /** Canvas's internal user number, which means nothing to the school or to Moodle. */
  canvasId?: string
  /** Set if the student is missing from the latest list. We keep their data in case a later list has them again. */
  isDropped?: true
}

export const identifierKinds = ['idNumber', 'email', 'username', 'canvasId'] as const
export type IdentifierKind = (typeof identifierKinds)[number]

export type ListedStudent = StudentRecord & { listing: Listing }

export const isListed = (student: StudentRecord): student is ListedStudent =>
  student.listing !== undefined && !student.listing.isDropped

export const hasClassList = (students: readonly StudentRecord[]): boolean => students.some(({ listing }) => listing)

/** Returns the listing's identifiers, starting with the ones that the student is most likely to know. */
export const listIdentifiers = (listing: Listing): string[] => identifierKinds.flatMap((kind) => listing[kind] ?? [])

/** Returns the student's name without the identifier that is appended when two students have the same name. */
export const plainNameOf = ({ name, listing }: StudentRecord): string => listing?.name ?? name

const isSameIdentifier = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && a.toLowerCase() === b?.toLowerCase()

const hasSchoolIdentifier = (listing: Listing | undefined, text: string | undefined): boolean =>
  [listing?.idNumber, listing?.email, listing?.username].some((identifier) => isSameIdentifier(identifier, text))

/**
 * Returns an identifier that both listings have, if any. ID numbers, emails and usernames are compared across kinds,
 * because the email in a Moodle list is often the login in a Canvas list. Canvas IDs only match each other.
 */
export function findSharedIdentifier(first: Listing, second: Listing): string | undefined {
  if (isSameIdentifier(first.canvasId, second.canvasId)) return first.canvasId
  return [first.idNumber, first.email, first.username].find((identifier) => hasSchoolIdentifier(second, identifier))
}

/** Finds students by identifier or, failing that, by name. A name can match several students. */
export function filterByIdentifierOrName<Student extends StudentRecord>(
  students: readonly Student[],
  text: string,
): Student[] {
  const searches = [
    students.filter(({ listing }) => hasSchoolIdentifier(listing, text)),
    students.filter(({ listing }) => isSameIdentifier(listing?.canvasId, text)),
    filterByName(students, text, plainNameOf),
    filterByName(students, text, ({ name }) => name),
  ]
  return searches.find((matches) => matches.length > 0) ?? []
}
