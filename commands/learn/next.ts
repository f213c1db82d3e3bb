import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { learnButtons, questionCard } from '../../src/features/course/cards.ts'
import { planLesson } from '../../src/features/course/plans.ts'
import {
  findNextLesson,
  findOpenLesson,
  hasPassed,
  requireStudent,
  resultOf,
} from '../../src/features/course/progress.ts'
import { lessonNumber, lessons, requiredLessons } from '../../src/features/course/syllabus.ts'

export default defineCommand({
  aliases: { es: ['siguiente', 'continuar', 'seguir'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Go on to the next lesson',
      args: {},
      words: {
        complete: 'You have passed all {count} lessons',
        practice:
          'The cluster is still yours to practice on. Add `--explain` to a command to see how it is done in Proxmox itself.',
        extra: 'Optional lesson: {title}. `/pve learn start {number}`',
      },
      refusals: {
        'lesson-not-passed': {
          says: 'You have not passed lesson {number} yet.',
          hint: '`learn check` says what is missing. To skip it, choose another lesson from `learn progress`.',
          button: 'Check',
        },
      },
    },
    es: {
      summary: 'Pasar a la siguiente lección',
      args: {},
      words: {
        complete: 'Aprobaste las {count} lecciones',
        practice:
          'El clúster sigue siendo tuyo para practicar. Agrega `--explain` a un comando para ver cómo se hace directamente en Proxmox.',
        extra: 'Lección opcional: {title}. `/pve aprender empezar {number}`',
      },
      refusals: {
        'lesson-not-passed': {
          says: 'Todavía no apruebas la lección {number}.',
          hint: '`aprender comprobar` dice qué falta. Para saltarla, elige otra lección en `aprender progreso`.',
          button: 'Comprobar',
        },
      },
    },
  },
  phrases: {
    en: ['(next|continue the) lesson'],
    es: ['siguiente lección'],
  },
  examples: [{ say: 'learn next', refuses: 'course-off' }],
  plan(context) {
    const { say, services } = context
    const { language } = context.asker
    const progress = requireStudent(services).progress()

    const openLesson = findOpenLesson(progress)
    if (openLesson && !hasPassed(progress, openLesson)) {
      if (resultOf(progress, openLesson).isTaskDone) return answer(questionCard(openLesson, language))
      throw new Refused('lesson-not-passed', { number: lessonNumber(openLesson) })
    }

    const nextLesson = findNextLesson(progress)
    if (nextLesson) return planLesson(nextLesson, context)

    const optionalLessons = lessons
      .filter((lesson) => !hasPassed(progress, lesson))
      .map((lesson) => say('extra', { title: lesson.text[language].title, number: lessonNumber(lesson) }))
    return answer({
      title: say('complete', { count: requiredLessons.length }),
      state: 'ok',
      text: [say('practice'), ...optionalLessons].join('\n\n'),
      actions: learnButtons(['progress'], language),
    })
  },
})
