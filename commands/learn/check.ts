import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { learnButtons, questionCard } from '../../src/features/course/cards.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireOpenLesson, requireStudent, resultOf, saveResult } from '../../src/features/course/progress.ts'
import { runCheck } from '../../src/features/course/run-check.ts'
import { lessonNumber } from '../../src/features/course/syllabus.ts'

export default defineCommand({
  aliases: { es: ['comprobar', 'revisar', 'verificar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Check your task; says what is still missing',
      args: {},
      words: {
        title: 'Check lesson {number}',
        notYet: 'Lesson {number}: not done yet',
        busy: 'Still in progress: {job}. Check again when it has finished.',
      },
    },
    es: {
      summary: 'Comprobar tu tarea; dice qué falta',
      args: {},
      words: {
        title: 'Comprobar la lección {number}',
        notYet: 'Lección {number}: todavía falta algo',
        busy: 'Sigue en curso: {job}. Comprueba de nuevo cuando termine.',
      },
    },
  },
  phrases: {
    en: ['check my (exercise|answer|homework)', 'did I pass the exercise'],
    es: ['revisa mi ejercicio'],
  },
  examples: [{ say: 'learn check', refuses: 'course-off' }],
  plan({ asker: { language }, say, services }) {
    const student = requireStudent(services)
    const lesson = requireOpenLesson(student)
    const number = lessonNumber(lesson)

    return changeLab(say('title', { number }), async () => {
      const missing = await runCheck(lesson, student, services)
      const checkCount = resultOf(student.progress(), lesson).checkCount + 1
      await saveResult(student, lesson, { checkCount, isTaskDone: missing.length === 0 })
      if (missing.length === 0) return questionCard(lesson, language)

      const jobs = await services.jobs.list({ live: true, most: 3 })
      const lines = missing.map((finding) => `• ${finding[language]}`)
      lines.push(...jobs.map((job) => say('busy', { job: job.title })))
      return {
        title: say('notYet', { number }),
        state: 'warning',
        text: lines.join('\n'),
        actions: learnButtons(['check', 'hint', 'start'], language),
      }
    })
  },
})
