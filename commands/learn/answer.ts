import { z } from 'zod'
import { arg } from '../../src/core/args.ts'
import { defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { learnButtons, questionCard } from '../../src/features/course/cards.ts'
import { answerLetters } from '../../src/features/course/lesson.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireOpenLesson, requireStudent, resultOf, saveResult } from '../../src/features/course/progress.ts'
import { lessonNumber, lessons } from '../../src/features/course/syllabus.ts'

export default defineCommand({
  aliases: { es: ['responder', 'respuesta'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({
    letter: arg.choice(answerLetters),
    lesson: arg.integer({ min: 1, max: lessons.length }).optional(),
  }),
  positionals: ['letter', 'lesson'],
  text: {
    en: {
      summary: 'Answer the question that ends a lesson',
      args: { letter: 'Your answer', lesson: 'Number of the lesson. Default: the open one' },
      words: {
        title: 'Answer the question of lesson {number}',
        right: 'Correct. You have passed lesson {number}',
        wrong: 'Not quite. Try again',
        goOn: 'Go on with `/pve learn next`.',
      },
      refusals: {
        'task-not-done': {
          says: 'The question of lesson {number} comes after its task.',
          hint: 'learn check',
          button: 'Check',
        },
      },
    },
    es: {
      summary: 'Responder la pregunta que cierra una lección',
      args: { letter: 'Tu respuesta', lesson: 'Número de la lección. Por defecto: la abierta' },
      words: {
        title: 'Responder la pregunta de la lección {number}',
        right: 'Correcto. Aprobaste la lección {number}',
        wrong: 'No es esa. Inténtalo de nuevo',
        goOn: 'Continúa con `/pve aprender siguiente`.',
      },
      refusals: {
        'task-not-done': {
          says: 'La pregunta de la lección {number} viene después de su tarea.',
          hint: 'aprender comprobar',
          button: 'Comprobar',
        },
      },
    },
  },
  phrases: { en: ['the answer of the lesson'], es: ['respuesta de la lección'], isChange: true },
  examples: [{ say: 'learn answer b', refuses: 'course-off' }],
  plan({ args, asker: { language }, say, services }) {
    const student = requireStudent(services)
    const lesson = args.lesson === undefined ? requireOpenLesson(student) : lessons[args.lesson - 1]!
    const number = lessonNumber(lesson)

    const { isTaskDone, passedAt, wrongAnswerCount = 0 } = resultOf(student.progress(), lesson)
    if (!isTaskDone) throw new Refused('task-not-done', { number })

    const { feedback } = lesson.text[language].answers[args.letter]
    return changeLab(say('title', { number }), async () => {
      if (args.letter !== lesson.rightAnswer) {
        if (!passedAt) await saveResult(student, lesson, { wrongAnswerCount: wrongAnswerCount + 1 })
        const question = questionCard(lesson, language)
        return { ...question, title: say('wrong'), state: 'warning', text: `${feedback}\n\n${question.text}` }
      }

      if (!passedAt) await saveResult(student, lesson, { passedAt: new Date().toISOString() })
      return {
        title: say('right', { number }),
        text: `${feedback}\n\n${say('goOn')}`,
        actions: learnButtons(['next', 'progress'], language),
      }
    })
  },
})
