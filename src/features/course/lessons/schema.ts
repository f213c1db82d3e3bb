/** The keys of a lesson file. docs/guide/lesson-files.md describes them for teachers. */
import { z } from 'zod'
import { leaf, map } from '../../blueprints/schema.ts'
import { checkSchema } from '../checks/schema.ts'
import { findTerm } from '../glossary.ts'
import { answerLetters, type Question } from '../lesson.ts'
import { pictureNames } from '../pictures/pictures.ts'
import { startSchema } from './start-schema.ts'
import { listOf, oneOf, plainText, refuse, text } from './values.ts'

const answer = map({ text: text(200), feedback: text(500), right: leaf('boolean').default(false) })

const question: z.ZodType<Question> = map({ text: text(500), answers: listOf(answer, answerLetters.length) }).transform(
  ({ text, answers }, context) => {
    const rightCount = answers.filter(({ right }) => right).length
    if (answers.length < 2 || rightCount !== 1) return refuse(context, 'one-right-answer', {}, ['answers'])
    return { text, answers: answers.map(({ right, ...strings }) => ({ ...strings, isRight: right })) }
  },
)

const term = plainText(60).transform((name, context) => (findTerm(name) ? name : refuse(context, 'unknown-term')))

const proxmoxWay = map({ title: text(100), shell: listOf(plainText(300), 5), clicks: listOf(text(200), 8).default([]) })

const taskKeys = {
  goal: text(700),
  checks: listOf(checkSchema, 20),
  hints: listOf(text(500), 5).default([]),
  question,
}

/** The challenge is read once for each draw, with `challengeSchema`. */
export const lessonSchema = map({
  title: text(60),
  optional: leaf('boolean').default(false),
  explanation: text(3000),
  picture: oneOf(pictureNames).optional(),
  terms: listOf(term, 10).default([]),
  start: startSchema.prefault({}),
  steps: listOf(text(400), 10).default([]),
  ...taskKeys,
  proxmox: listOf(proxmoxWay, 3).default([]),
  challenge: z.record(z.string(), z.unknown()).optional(),
})

/** Without a `start` of its own, a challenge begins as the lesson does. */
export const challengeSchema = map({ draw: z.unknown().optional(), start: startSchema.optional(), ...taskKeys })

export type LessonFile = z.output<typeof lessonSchema>
export type ChallengeFile = z.output<typeof challengeSchema>
