/**
 * The `learn answer` command, with which a student answers a lesson's multiple-choice question. A lesson has a guided
 * part and a graded challenge, each with its own question. The challenge's question allows only one try.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { arg } from '../../src/core/values/args.ts'
import { answerLetters, maxLessons } from '../../src/features/course/lesson.ts'
import { planChallengeAnswer } from '../../src/features/course/parts/challenge.ts'
import { planGuidedAnswer } from '../../src/features/course/parts/guided.ts'
import { requireLesson, requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['responder', 'respuesta'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({
    letter: arg.choice(answerLetters),
    lesson: arg.integer({ min: 1, max: maxLessons }).optional(),
    part: arg.choice(['guided', 'challenge']).optional(),
  }),
  positionals: ['letter', 'lesson', 'part'],
  text: {
    en: {
      summary: 'Answer the question that ends a lesson',
      act: 'Answer [the question]',
      args: {
        letter: 'Your answer',
        lesson: 'Number of the lesson. Default: the open one',
        part: 'Default: the open part, or guided if you name a lesson',
      },
    },
    es: {
      summary: 'Responder la pregunta que cierra una lección',
      act: 'Responder [la pregunta]',
      args: {
        letter: 'Tu respuesta',
        lesson: 'Número de la lección. Por defecto: la abierta',
        part: 'Por defecto: la parte abierta, o la guiada si indicas la lección',
      },
    },
  },
  // Answering changes the student's progress, so `isChange` makes a free-text request wait for a click.
  phrases: { en: ['the answer of the lesson'], es: ['respuesta de la lección'], isChange: true },
  examples: [{ input: 'learn answer b', refuses: 'course-off' }],
  plan(context) {
    const { args, services } = context
    const student = requireStudent(services)

    // Default to the guided question if a lesson is specified. The buttons of guided questions only pass the lesson,
    // and must never use up the challenge's single try.
    const defaultPart = args.lesson === undefined ? student.progress().part : 'guided'
    if (defaultPart === 'exam') throw new UserError('no-question')

    const planAnswer = (args.part ?? defaultPart) === 'challenge' ? planChallengeAnswer : planGuidedAnswer
    return planAnswer(requireLesson(student, args.lesson), args.letter, context)
  },
})
