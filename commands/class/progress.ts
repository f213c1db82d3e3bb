/** The `class progress` command, which privately shows a teacher the lesson that each student is working on. */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { commandButton } from '../../src/core/message.ts'
import { gradebookStrings } from '../../src/features/course/classroom/gradebook.ts'
import { progressTable } from '../../src/features/course/classroom/results.ts'
import { requireTeacher, teacherErrors } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['progreso'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Show the lesson at which each student is',
      act: 'Show class progress',
      args: {},
      strings: {
        title: 'Class: {count} of {size} places taken',
        none: 'Nobody has started the course yet.',
        note: 'Checks and hints are those of the open lesson.',
        grades: 'Grades',
        export: 'Export results',
      },
      errors: teacherErrors.en,
    },
    es: {
      summary: 'Mostrar en qué lección está cada estudiante',
      act: 'Ver avance de la clase',
      args: {},
      strings: {
        title: 'Clase: {count} de {size} cupos ocupados',
        none: 'Nadie ha empezado el curso todavía.',
        note: 'Los intentos y las pistas son los de la lección abierta.',
        grades: 'Notas',
        export: 'Exportar resultados',
      },
      errors: teacherErrors.es,
    },
  },
  examples: [{ input: 'class progress', refuses: 'no-class' }],
  async plan({ caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const students = teaching.students()
    const title = translate('title', { count: students.length, size: teaching.size })
    const examState = gradebookStrings[caller.language].examStates[teaching.exam.state()]
    if (students.length === 0) return answerPrivately({ title, text: `${translate('none')}\n${examState}` })

    const actions = [
      commandButton('class export', translate('export')),
      commandButton('class grades', translate('grades')),
    ]
    return answerPrivately({
      title,
      text: `${translate('note')}\n${examState}`,
      table: progressTable(students, teaching.lessons, caller.language),
      actions,
    })
  },
})
