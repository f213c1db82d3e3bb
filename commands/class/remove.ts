import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { requireTeacher, teacherErrors } from '../../src/features/course/classroom/teaching.ts'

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
      args: { student: 'Name or account of the student' },
      strings: {
        will: 'Remove {name} from the class',
        done: '{name} removed from the class',
        account: 'Account',
        lost: 'The practice cluster and the progress of this student are deleted.',
      },
      errors: {
        ...teacherErrors.en,
        'unknown-student': { says: 'The class has no student {given}.', hint: '/pve class progress' },
      },
    },
    es: {
      summary: 'Quitar a un estudiante de la clase, lo que libera un cupo',
      args: { student: 'Nombre o cuenta del estudiante' },
      strings: {
        will: 'Quitar a {name} de la clase',
        done: 'Se quitó a {name} de la clase',
        account: 'Cuenta',
        lost: 'Se eliminan el clúster de práctica y el progreso de este estudiante.',
      },
      errors: {
        ...teacherErrors.es,
        'unknown-student': { says: 'En la clase no está {given}.', hint: '/pve class progress' },
      },
    },
  },
  examples: [{ input: 'class remove ana', refuses: 'no-class' }],
  async plan({ args: { student: typedName }, caller, translate, services, userError }) {
    const teaching = await requireTeacher(services, caller)
    const students = teaching.students()
    const student =
      students.find(({ identity }) => identity === typedName) ??
      students.find(({ name }) => name.toLowerCase() === typedName.toLowerCase())
    if (!student) throw userError('unknown-student', { given: typedName })

    const { name, identity } = student
    return planAction({
      title: translate('will', { name }),
      fields: [{ name: translate('account'), value: identity }],
      warnings: [translate('lost')],
      state: identity,
      explain: { shell: [], clicks: [] },
      async act() {
        await teaching.remove(identity)
        return { state: 'ok', title: translate('done', { name }) }
      },
    })
  },
})
