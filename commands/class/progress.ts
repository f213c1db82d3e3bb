import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { commandButton } from '../../src/core/message.ts'
import { progressTable } from '../../src/features/course/classroom/results.ts'
import { requireTeacher, teacherRefusals } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['progreso'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Show the lesson at which each student is',
      args: {},
      words: {
        title: 'Class: {count} of {size} places taken',
        none: 'Nobody has started the course yet.',
        note: 'Checks and hints are those of the open lesson.',
        grades: 'Grades',
        export: 'Export results',
      },
      refusals: teacherRefusals.en,
    },
    es: {
      summary: 'Mostrar en qué lección está cada estudiante',
      args: {},
      words: {
        title: 'Clase: {count} de {size} cupos ocupados',
        none: 'Nadie ha empezado el curso todavía.',
        note: 'Los intentos y las pistas son los de la lección abierta.',
        grades: 'Notas',
        export: 'Exportar resultados',
      },
      refusals: teacherRefusals.es,
    },
  },
  examples: [{ say: 'class progress', refuses: 'no-class' }],
  async plan({ asker, say, services }) {
    const teaching = await requireTeacher(services, asker)
    const students = teaching.students()
    const title = say('title', { count: students.length, size: teaching.size })
    if (students.length === 0) return answerPrivately({ title, text: say('none') })
    const actions = [commandButton('class export', say('export')), commandButton('class grades', say('grades'))]
    return answerPrivately({
      title,
      text: say('note'),
      table: progressTable(students, teaching.lessons, asker.language),
      actions,
    })
  },
})
