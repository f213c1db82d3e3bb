import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { learnButtons } from '../../src/features/course/cards.ts'
import type { Lesson } from '../../src/features/course/lesson.ts'
import { hasPassed, requireStudent } from '../../src/features/course/progress.ts'
import { lessonNumber, lessons, requiredLessons } from '../../src/features/course/syllabus.ts'

export default defineCommand({
  aliases: { es: ['progreso', 'avance'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'List the lessons, and which of them you have passed',
      args: {},
      words: {
        title: '{passed} of {count} lessons passed',
        jump: 'Open any lesson by its number: `/pve learn start 1`. That replaces your cluster and keeps your progress.',
        lesson: 'Lesson',
        state: 'State',
        passed: '✅ passed',
        open: '▶ open',
        optional: 'optional',
        pending: 'to do',
      },
    },
    es: {
      summary: 'Listar las lecciones y cuáles aprobaste',
      args: {},
      words: {
        title: '{passed} de {count} lecciones aprobadas',
        jump: 'Abre cualquier lección por su número: `/pve aprender empezar 1`. Eso reemplaza tu clúster y conserva tu progreso.',
        lesson: 'Lección',
        state: 'Estado',
        passed: '✅ aprobada',
        open: '▶ abierta',
        optional: 'opcional',
        pending: 'pendiente',
      },
    },
  },
  phrases: {
    en: ['(lessons|my progress)'],
    es: ['(lecciones|mi progreso)'],
  },
  examples: [{ say: 'learn progress', refuses: 'course-off' }],
  plan({ asker: { language }, say, services }) {
    const progress = requireStudent(services).progress()
    const describeState = (lesson: Lesson): string => {
      if (hasPassed(progress, lesson)) return say('passed')
      if (lesson.id === progress.lessonId) return say('open')
      return say(lesson.isOptional ? 'optional' : 'pending')
    }
    const passed = requiredLessons.filter((lesson) => hasPassed(progress, lesson))
    return answer({
      title: say('title', { passed: passed.length, count: requiredLessons.length }),
      text: say('jump'),
      table: {
        columns: [say('lesson'), say('state')],
        rows: lessons.map((lesson) => [
          `${lessonNumber(lesson)}. ${lesson.text[language].title}`,
          describeState(lesson),
        ]),
      },
      actions: learnButtons(['start'], language),
    })
  },
})
