/**
 * The `learn progress` command, which shows a student the list of lessons, which ones they have passed, and their
 * grades.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { learnButtons } from '../../src/features/course/cards.ts'
import { markExam } from '../../src/features/course/grades.ts'
import { hasPassed, listRequired, requireStudent } from '../../src/features/course/progress.ts'
import { summarizeProgress } from '../../src/features/course/summary.ts'

export default defineCommand({
  aliases: { es: ['progreso', 'avance'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'List the lessons, which of them you have passed, and your grades with their points',
      act: 'Show my progress',
      args: {},
      strings: {
        title: '{passed} of {count} lessons passed',
        jump: 'Open any lesson by its number: `/pve learn start 1`. That replaces your cluster and keeps your progress.',
      },
    },
    es: {
      summary: 'Listar las lecciones, cuáles aprobaste y tus notas con sus puntos',
      act: 'Ver mi avance',
      args: {},
      strings: {
        title: '{passed} de {count} lecciones aprobadas',
        jump: 'Abre cualquier lección por su número: `/pve aprender empezar 1`. Eso reemplaza tu clúster y conserva tu progreso.',
      },
    },
  },
  phrases: {
    en: ['(lessons|my progress)'],
    es: ['(lecciones|mi progreso)'],
  },
  examples: [{ input: 'learn progress', refuses: 'course-off' }],
  plan({ caller: { language }, translate, services }) {
    const student = requireStudent(services)
    const { lessons } = student
    const progress = student.progress()

    const required = listRequired(lessons)
    const passed = required.filter((lesson) => hasPassed(progress, lesson))
    const hasExamGrade = markExam(progress)?.grade !== undefined
    return answer({
      title: translate('title', { passed: passed.length, count: required.length }),
      ...summarizeProgress(progress, lessons, [translate('jump')], language),
      actions: learnButtons(hasExamGrade ? ['start', 'exam result'] : ['start'], language),
    })
  },
})
