/**
 * What a class list says of one student, and how a typed name or identifier finds that student.
 *
 * The list is not stored as a whole. Each person on it has a student's record with a listing, from before they first
 * join. So an absent student has a row in the gradebook, and the list is still known at the next start.
 */
import type { StudentRecord } from '../classroom/student-files.ts'
import { filterByName } from '../classroom/student-names.ts'

/** Stored as JSON. Identifiers are text, as the list has them, so that `0102` keeps its zero. */
export interface Listing {
  /** With the first names first. */
  name: string
  /** The school's number: Moodle's "ID number", and Canvas's "SIS User ID". */
  idNumber?: string
  email?: string
  /** Moodle's "Username", and Canvas's "SIS Login ID". */
  username?: string
  /** Canvas's own number for the student, which means nothing to the school or to Moodle. */
  canvasId?: string
  /** The latest list no longer has this student. The rest is kept, in case a later list has them again. */
  isDropped?: true
}

export const identifierKinds = ['idNumber', 'email', 'username', 'canvasId'] as const
export type IdentifierKind = (typeof identifierKinds)[number]

export type ListedStudent = StudentRecord & { listing: Listing }

export const isListed = (student: StudentRecord): student is ListedStudent =>
  student.listing !== undefined && !student.listing.isDropped

export const hasClassList = (students: readonly StudentRecord[]): boolean => students.some(({ listing }) => listing)

/** Those that the student is likeliest to know come first. */
export const listIdentifiers = (listing: Listing): string[] => identifierKinds.flatMap((kind) => listing[kind] ?? [])

/** The name without the identifier that tells two of one name apart. */
export const plainNameOf = ({ name, listing }: StudentRecord): string => listing?.name ?? name

const isSameIdentifier = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && a.toLowerCase() === b?.toLowerCase()

const hasSchoolIdentifier = (listing: Listing | undefined, text: string | undefined): boolean =>
  [listing?.idNumber, listing?.email, listing?.username].some((identifier) => isSameIdentifier(identifier, text))

/** The email of a list from Moodle is often the login of one from Canvas. Only Canvas's own numbers are a kind apart. */
export function findSharedIdentifier(first: Listing, second: Listing): string | undefined {
  if (isSameIdentifier(first.canvasId, second.canvasId)) return first.canvasId
  return [first.idNumber, first.email, first.username].find((identifier) => hasSchoolIdentifier(second, identifier))
}

/** Finds the student who has this identifier, or else all who have this name. */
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
