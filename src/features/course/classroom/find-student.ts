import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import { normalizeWord } from '../../../core/normalize-word.ts'
import type { StudentRecord } from './student-files.ts'
import { type Teaching, teacherErrors } from './teaching.ts'

const maxListedMatches = 8

/**
 * Finds a student by account, by name, or by a part of the name that no other student has. Case and accents do not count.
 * @throws UserError `unknown-student`, `several-students`
 */
export function findStudent(teaching: Teaching, given: string): StudentRecord {
  const students = teaching.students()
  const byAccount = students.find(({ identity }) => identity === given)
  if (byAccount) return byAccount

  const byName = students.filter(({ name }) => normalizeWord(name) === normalizeWord(given))
  const matches =
    byName.length > 0 ? byName : students.filter(({ name }) => normalizeWord(name).includes(normalizeWord(given)))
  if (matches.length === 1) return matches[0]!
  if (matches.length === 0) throw studentError('unknown-student', { given })

  const names = matches.slice(0, maxListedMatches).map(({ name, identity }) => `${name} (${identity})`)
  throw studentError('several-students', { given, names: names.join(', ') })
}

export const studentErrors = defineTexts({
  en: {
    ...teacherErrors.en,
    'unknown-student': { says: 'The class has no student {given}.', hint: '/pve class progress' },
    'several-students': {
      says: 'Several students match {given}, such as: {names}',
      hint: 'Give the whole name, or the account.',
    },
  },
  es: {
    ...teacherErrors.es,
    'unknown-student': { says: 'En la clase no está {given}.', hint: '/pve class progress' },
    'several-students': {
      says: 'Varios estudiantes coinciden con {given}, por ejemplo: {names}',
      hint: 'Indica el nombre completo o la cuenta.',
    },
  },
})

const studentError = createErrorFactory(studentErrors.en)
