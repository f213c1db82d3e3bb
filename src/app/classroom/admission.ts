/**
 * Decides who gets into the web chat of `quorum class`, where nobody has an account.
 *
 * The teacher shows one PIN to the room. A student enters it with their name, and gets a random identity and a personal
 * PIN of eight digits, with which they can return from another browser. The teacher's link has a long key in place of a
 * PIN.
 */
import { randomBytes, randomInt } from 'node:crypto'
import type { Admission, Applicant } from '../../chat/web/join.ts'
import type { Registry } from './registry.ts'
import { areNamesAlike, findByName } from './student-names.ts'

/** How people get into `quorum class`. */
export interface ClassKeys {
  /** Everybody in the room knows it. */
  pin: string
  /** Part of the teacher's link. */
  teacherKey: string
}

export const teacherIdentity = 'web:teacher'

const maxNameLength = 60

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
  const returning = findByName(students, name)
  if (returning?.personalPin === pin) return { identity: returning.identity }

  // A wrong name and a wrong PIN get the same refusal, so that it reveals neither who is in the class nor whose PIN this is.
  if (pin !== keys.pin) return { refused: 'wrong-pin' }
  if (name === '' || name.length > maxNameLength) return { refused: 'bad-name', limit: maxNameLength }
  if (students.some((other) => areNamesAlike(other.name, name))) return { refused: 'name-taken' }

  const identity = `web:student-${randomBytes(6).toString('hex')}`
  const personalPin = String(randomInt(10_000_000, 100_000_000))
  const seat = await registry.enroll({ identity, name, personalPin, chatLanguage: applicant.language })
  return seat === 'class-full' ? { refused: seat, limit: registry.size } : { identity }
}
