/**
 * The `class remove` command, which lets a teacher remove a student from the class. This deletes the student's practice
 * cluster and progress, so it needs a confirmation.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { isListed } from '../../src/features/course/class-list/listing.ts'
import { findStudent, studentErrors } from '../../src/features/course/classroom/find-student.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['quitar'] },
  role: 'anyone',
  risk: 'endangers',
  cluster: false,
  args: z.object({ student: arg.text({ longest: 100 }) }),
  positionals: ['student'],
  text: {
    en: {
      summary: 'Remove a student from the class, which frees a place',
      act: 'Remove [a student]',
      args: { student: 'Name or account of the student' },
      strings: {
        will: 'Remove {name} from the class',
        done: '{name} removed from the class',
        account: 'Account',
        lost: 'The practice cluster and the progress of this student are deleted.',
        listed: 'This student is on the class list, and can join again only after a start with --roster.',
      },
      errors: studentErrors.en,
    },
    es: {
      summary: 'Quitar a un estudiante de la clase, lo que libera un cupo',
      act: 'Quitar a [un estudiante]',
      args: { student: 'Nombre o cuenta del estudiante' },
      strings: {
        will: 'Quitar a {name} de la clase',
        done: 'Se quitó a {name} de la clase',
        account: 'Cuenta',
        lost: 'Se eliminan el clúster de práctica y el progreso de este estudiante.',
        listed:
          'Este estudiante está en la lista de la clase, y solo podrá volver a entrar tras un inicio con --roster.',
      },
      errors: studentErrors.es,
    },
  },
  examples: [{ input: 'class remove ana', refuses: 'no-class' }],
  async plan({ args: { student: typedName }, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const student = findStudent(teaching, typedName)
    const warnings = [translate('lost')]
    if (isListed(student)) warnings.push(translate('listed'))

    const { name, identity } = student
    return planAction({
      title: translate('will', { name }),
      fields: [{ name: translate('account'), value: identity }],
      warnings,
      // The confirmation is only valid as long as the typed name refers to this account.
      state: identity,
      explain: { shell: [], clicks: [] },
      async act() {
        await teaching.remove(identity)
        return { state: 'ok', title: translate('done', { name }) }
      },
    })
  },
})
