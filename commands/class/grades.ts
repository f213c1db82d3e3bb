/**
 * The `class grades` command, which privately shows a teacher the grades of the whole class. With a student's name, it
 * shows the points, hints and minutes behind that student's grades.
 */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { commandButton } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { findStudent, studentErrors } from '../../src/features/course/classroom/find-student.ts'
import {
  classGradesTable,
  explainSigns,
  failedSign,
  gradebookStrings,
  gradeStudent,
  studentGradesCard,
} from '../../src/features/course/classroom/gradebook.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { describePassMark } from '../../src/features/course/verdict.ts'

export default defineCommand({
  aliases: { es: ['notas', 'calificaciones'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ student: arg.text({ longest: 100 }).optional() }),
  positionals: ['student'],
  text: {
    en: {
      summary: 'Show the grades of the class, or how those of one student came about',
      act: 'Show the grades',
      args: { student: 'Name or account of the student. Default: all' },
      strings: {
        title: 'Grades of the class',
        none: 'Nobody has started the course yet.',
        order: 'The grades are out of 10, in the order of the lessons.',
        details: 'For the points, hints and minutes behind a grade: `/pve class grades NAME`',
        failed: '{sign} not passed',
        export: 'Export gradebook',
      },
      errors: studentErrors.en,
    },
    es: {
      summary: 'Mostrar las notas de la clase, o de dónde salen las de un estudiante',
      act: 'Ver las notas',
      args: { student: 'Nombre o cuenta del estudiante. Por defecto: todos' },
      strings: {
        title: 'Notas de la clase',
        none: 'Nadie ha empezado el curso todavía.',
        order: 'Las notas son sobre 10 y siguen el orden de las lecciones.',
        details: 'Para ver los puntos, pistas y minutos de cada nota: `/pve class grades NAME`',
        failed: '{sign} no aprobado',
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
      return answerPrivately(studentGradesCard(findStudent(teaching, args.student), lessons, language))
    }

    // Leave out the built-in lesson that prepares for the exam. It has no challenge, so it has no grade.
    const listedLessons = lessons.filter(({ isBuiltIn, drawChallenge }) => !isBuiltIn || drawChallenge)
    const rows = teaching.students().map((student) => gradeStudent(student, listedLessons))
    if (rows.length === 0) return answerPrivately({ title: translate('title'), text: translate('none') })

    const text = [
      `${translate('order')} ${describePassMark(language)}`,
      [...explainSigns(language), translate('failed', { sign: failedSign })].join('; '),
      gradebookStrings[language].meanRule,
      translate('details'),
    ].join('\n')
    return answerPrivately({
      title: translate('title'),
      text,
      table: classGradesTable(rows, language),
      actions: [commandButton('class export grades', translate('export'))],
    })
  },
})
