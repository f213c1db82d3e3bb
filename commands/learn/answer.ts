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
import { examples, phrases, text } from './answer.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({
    letter: arg.choice(answerLetters),
    lesson: arg.integer({ min: 1, max: maxLessons }).optional(),
    part: arg.choice(['guided', 'challenge']).optional(),
  }),
  positionals: ['letter', 'lesson', 'part'],
  text,
  phrases,
  examples,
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
