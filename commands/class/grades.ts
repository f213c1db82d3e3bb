import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { commandButton } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { findStudent, studentErrors } from '../../src/features/course/classroom/find-student.ts'
import {
  classGradesTable,
  explainSigns,
  gradeStudent,
  studentGradesTable,
} from '../../src/features/course/classroom/gradebook.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['notas', 'calificaciones'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ student: arg.text({ longest: 100 }).optional() }),
  positionals: ['student'],
  text: {
    en: {
      summary: 'Show the grades of the class, or the hints, wrong answers and minutes of one student',
      args: { student: 'Name or account of the student. Default: all' },
      strings: {
        title: 'Grades of the class',
        ofStudent: 'Grades of {name}',
        none: 'Nobody has started the course yet.',
        order: 'The grades are out of 10, in the order of the lessons.',
        details: 'For hints, wrong answers and minutes: `/pve class grades NAME`',
        mean: 'Mean',
        meanRule: 'The mean is that of the required challenges, without the exam. One that is not done counts as 0.',
        export: 'Export gradebook',
      },
      errors: studentErrors.en,
    },
    es: {
      summary: 'Mostrar las notas de la clase, o las pistas, respuestas incorrectas y minutos de un estudiante',
      args: { student: 'Nombre o cuenta del estudiante. Por defecto: todos' },
      strings: {
        title: 'Notas de la clase',
        ofStudent: 'Notas de {name}',
        none: 'Nadie ha empezado el curso todavía.',
        order: 'Las notas son sobre 10 y siguen el orden de las lecciones.',
        details: 'Para ver pistas, respuestas incorrectas y minutos: `/pve class grades NAME`',
        mean: 'Promedio',
        meanRule: 'El promedio es el de los retos obligatorios, sin el examen. Un reto sin nota cuenta como 0.',
        export: 'Exportar notas',
      },
      errors: studentErrors.es,
    },
  },
  examples: [
    { input: 'class grades', refuses: 'no-class' },
    { input: 'class grades ana', refuses: 'no-class' },
  ],
  async plan({ args, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const { lessons } = teaching
    const { language } = caller

    if (args.student !== undefined) {
      const row = gradeStudent(findStudent(teaching, args.student), lessons)
      return answerPrivately({
        title: translate('ofStudent', { name: row.name }),
        text: translate('meanRule'),
        fields: [{ name: translate('mean'), value: row.mean.toFixed(1) }],
        table: studentGradesTable(row, lessons, language),
      })
    }

    const rows = teaching.students().map((student) => gradeStudent(student, lessons))
    if (rows.length === 0) return answerPrivately({ title: translate('title'), text: translate('none') })

    return answerPrivately({
      title: translate('title'),
      text: [translate('order'), explainSigns(language).join('; '), translate('meanRule'), translate('details')].join(
        '\n',
      ),
      table: classGradesTable(rows, language),
      actions: [commandButton('class export grades', translate('export'))],
    })
  },
})
