/**
 * Decides who gets into the web chat of `quorum class`, where nobody has an account.
 *
 * The teacher shows one PIN to the room. A student enters it with their name, and gets a random identity and a personal
 * PIN of eight digits, with which they can return from another browser. The teacher's link has a long key in place of a
 * PIN.
 *
 * A class with a list admits only the people on it, who have their records already. They may give an identifier of the
 * list in place of the name, which tells two of one name apart.
 */
import { randomInt } from 'node:crypto'
import type { Admission, Applicant } from '../../chat/web/join.ts'
import { filterByIdentifierOrName, hasClassList, isListed } from '../../features/course/class-list/listing.ts'
import {
  newStudentIdentity,
  type StudentRecord,
  teacherIdentity,
} from '../../features/course/classroom/student-files.ts'
import { areNamesAlike, filterByName, isShortFormOf } from '../../features/course/classroom/student-names.ts'
import type { Registry } from './registry.ts'

export interface ClassKeys {
  /** Everybody in the room knows it. */
  pin: string
  /** Part of the teacher's link. */
  teacherKey: string
}

// The bot imports no feature, so it takes the teacher's identity from here.
export { teacherIdentity }

const maxNameLength = 60

const newPersonalPin = (): string => String(randomInt(10_000_000, 100_000_000))

/** A new student needs the PIN of the class. One who returns needs their personal PIN, so that nobody can take another's name. */
export async function admit(applicant: Applicant, keys: ClassKeys, registry: Registry): Promise<Admission> {
  const pin = applicant.pin.replace(/[\s-]/g, '')
  if (pin === keys.teacherKey) return { identity: teacherIdentity }
  if (!registry.isOpen) return { refused: 'starting' }

  const name = applicant.name
    .normalize()
    .replace(/[\p{C}\s]+/gu, ' ')
    .trim()
  const students = registry.students()
  const returning = findReturning(students, name, pin)
  if (returning) return { identity: returning.identity }

  // A wrong name and a wrong PIN get the same refusal, so that it reveals neither who is in the class nor whose PIN this is.
  if (pin !== keys.pin) return { refused: 'wrong-pin' }
  if (hasClassList(students)) return admitFromList({ ...applicant, name }, registry)

  if (name === '' || name.length > maxNameLength) return { refused: 'bad-name', limit: maxNameLength }
  if (students.some((other) => areNamesAlike(other.name, name))) return { refused: 'name-taken' }

  const identity = newStudentIdentity()
  const personalPin = newPersonalPin()
  const seat = await registry.enroll({ identity, name, personalPin, chatLanguage: applicant.language })
  return seat === 'class-full' ? { refused: seat, limit: registry.size } : { identity }
}

function findReturning(students: readonly StudentRecord[], name: string, pin: string): StudentRecord | undefined {
  // A stored class can have names that are alike. One try must not test the PINs of both.
  const typedIn = students.filter(({ listing }) => !listing)
  const [named, ...others] = filterByName(typedIn, name, (student) => student.name)
  if (named?.personalPin === pin && others.length === 0) return named

  // A list may have replaced the name under which a student joined with a longer one.
  const isNamed = (student: StudentRecord): boolean =>
    filterByIdentifierOrName([student], name).length > 0 || isShortFormOf(name, student.name)
  return students.find((student) => student.listing && student.personalPin === pin && isNamed(student))
}

async function admitFromList({ name, language }: Applicant, registry: Registry): Promise<Admission> {
  const [student, ...namesakes] = filterByIdentifierOrName(registry.students().filter(isListed), name)
  if (!student) return { refused: 'not-listed' }
  if (namesakes.length > 0) return { refused: 'several-listed' }
  if (student.personalPin !== undefined) return { refused: 'already-joined' }

  await registry.noteFirstJoin(student, { personalPin: newPersonalPin(), chatLanguage: language })
  return { identity: student.identity }
}
