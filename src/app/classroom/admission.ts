/**
 * Decides who may join the web chat of `quorum class`, where nobody has an account.
 *
 * The teacher shows one class PIN to the room. A student enters it with their name, and gets a random identity and a
 * personal eight-digit PIN for returning from another browser. The teacher's link contains a long key instead of a PIN.
 *
 * If the teacher has imported a class list, only the students on it are admitted, and their records already exist. They
 * can enter an identifier from the list instead of their name, which distinguishes students with the same name.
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
  /** The class PIN, which everyone in the room knows. */
  pin: string
  /** The secret in the teacher's link. */
  teacherKey: string
}

// Re-exported for the bot, which doesn't import from features directly.
export { teacherIdentity }

const maxNameLength = 60

const newPersonalPin = (): string => String(randomInt(10_000_000, 100_000_000))

/**
 * Returns the applicant's identity, enrolling them if they are new, or the reason for refusing them. A new student
 * needs the class PIN. A returning student needs their personal PIN, so that nobody can take over another's name.
 */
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

  // Give the same error for a wrong name and a wrong PIN, so that it reveals neither who is in the class nor whose PIN
  // this is.
  if (pin !== keys.pin) return { refused: 'wrong-pin' }
  if (hasClassList(students)) return admitFromList({ ...applicant, name }, registry)

  if (name === '' || name.length > maxNameLength) return { refused: 'bad-name', limit: maxNameLength }
  if (students.some((other) => areNamesAlike(other.name, name))) return { refused: 'name-taken' }

  const identity = newStudentIdentity()
  const personalPin = newPersonalPin()
  const seat = await registry.enroll({ identity, name, personalPin, chatLanguage: applicant.language })
  return seat === 'class-full' ? { refused: seat, limit: registry.size } : { identity }
}

/** Returns the enrolled student with this name and personal PIN, if there is one. */
function findReturning(students: readonly StudentRecord[], name: string, pin: string): StudentRecord | undefined {
  // A saved class can contain similar names. Require a unique match, so that one attempt can't test two students' PINs.
  const unlistedStudents = students.filter(({ listing }) => !listing)
  const [named, ...others] = filterByName(unlistedStudents, name, (student) => student.name)
  if (named?.personalPin === pin && others.length === 0) return named

  // For a listed student, also accept a short form of the name, because the list may have replaced the name they joined
  // with by a longer one.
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
