/** Resolves the student that a teacher specifies in commands such as `class grades` and `class remove`. */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import { normalizeWord } from '../../../core/normalize-word.ts'
import { filterByIdentifierOrName } from '../class-list/listing.ts'
import type { StudentRecord } from './student-files.ts'
import { type Teaching, teacherErrors } from './teaching.ts'

const maxListedMatches = 8

/**
 * Finds exactly one student. Tries the account first, then an identifier from the class list, then the full name, and
 * finally parts of the name. Names are matched regardless of case, accents and word order.
 * @throws UserError `unknown-student` if nobody matches, or `several-students` if the match is ambiguous.
 */
export function findStudent(teaching: Pick<Teaching, 'students'>, given: string): StudentRecord {
  const students = teaching.students()
  const byAccount = students.find(({ identity }) => identity === given)
  if (byAccount) return byAccount

  const exactMatches = filterByIdentifierOrName(students, given)
  const matches = exactMatches.length > 0 ? exactMatches : filterByParts(students, given)
  if (matches.length === 1) return matches[0]!
  if (matches.length === 0) throw studentError('unknown-student', { given })

  const names = matches.slice(0, maxListedMatches).map(({ name, identity }) => `${name} (${identity})`)
  throw studentError('several-students', { given, names: names.join(', ') })
}

function filterByParts(students: readonly StudentRecord[], given: string): StudentRecord[] {
  const parts = normalizeWord(given).match(/[^\s,]+/g)
  if (!parts) return []
  return students.filter(({ name }) => parts.every((part) => normalizeWord(name).includes(part)))
}

export const studentErrors = defineTexts({
  en: {
    ...teacherErrors.en,
    'unknown-student': { says: 'The class has no student {given}.', hint: '/pve class progress' },
    'several-students': {
      says: 'Several students match {given}, such as: {names}',
      hint: 'Give the whole name, the identifier of the class list, or the account.',
    },
  },
  es: {
    ...teacherErrors.es,
    'unknown-student': 'En la clase no está {given}.',
    'several-students': {
      says: 'Varios estudiantes coinciden con {given}, por ejemplo: {names}',
      hint: 'Indica el nombre completo, el identificador de la lista o la cuenta.',
    },
  },
})

const studentError = createErrorFactory(studentErrors.en)
