/**
 * The zod schema of a lesson file, the YAML file that defines one lesson of the Proxmox course. The keys are documented
 * for teachers in docs/guide/lesson-files.md.
 *
 * `lessonText(n)` is a text of up to `n` characters in one or both languages, `listOf(item, n)` is a list of 1 to `n`
 * items, and `map` is an object that rejects unknown keys.
 */
import { z } from 'zod'
import { map } from '../../../config/kinds.ts'
import { scalar } from '../../blueprints/schema.ts'
import { checkSchema } from '../checks/schema.ts'
import { findTerm } from '../glossary.ts'
import { answerLetters, type Question } from '../lesson.ts'
import { pictureNames } from '../pictures/pictures.ts'
import { startSchema } from './start-schema.ts'
import { lessonText, listOf, refuse, singleText, wordOf } from './values.ts'

const answer = map({ text: lessonText(200), feedback: lessonText(500), right: scalar('boolean').default(false) })

const question: z.ZodType<Question> = map({
  text: lessonText(500),
  answers: listOf(answer, answerLetters.length),
}).transform(({ text, answers }, context) => {
  const rightCount = answers.filter(({ right }) => right).length
  if (answers.length < 2 || rightCount !== 1) return refuse(context, 'one-right-answer', {}, ['answers'])
  return { text, answers: answers.map(({ right, ...strings }) => ({ ...strings, isRight: right })) }
})

/** The name of a glossary entry that the lesson introduces. */
const term = singleText(60).transform((name, context) => (findTerm(name) ? name : refuse(context, 'unknown-term')))

/** Instructions for doing something in Proxmox without Quorum, as shell commands and clicks. */
const manualSteps = map({
  title: lessonText(100),
  shell: listOf(singleText(300), 5),
  clicks: listOf(lessonText(200), 8).default([]),
})

/** The keys that the guided part and the challenge have in common. */
const taskKeys = {
  goal: lessonText(700),
  checks: listOf(checkSchema, 20),
  hints: listOf(lessonText(500), 5).default([]),
  question,
}

/** `challenge` is left unparsed here. `challengeSchema` validates it once its placeholders have been filled in. */
export const lessonSchema = map({
  title: lessonText(60),
  optional: scalar('boolean').default(false),
  explanation: lessonText(3000),
  picture: wordOf(pictureNames).optional(),
  terms: listOf(term, 10).default([]),
  start: startSchema.prefault({}),
  steps: listOf(lessonText(400), 10).default([]),
  ...taskKeys,
  proxmox: listOf(manualSteps, 3).default([]),
  challenge: z.record(z.string(), z.unknown()).optional(),
})

/** A challenge without its own `start` uses the lesson's starting state. */
export const challengeSchema = map({ draw: z.unknown().optional(), start: startSchema.optional(), ...taskKeys })

export type LessonFile = z.output<typeof lessonSchema>
export type ChallengeFile = z.output<typeof challengeSchema>
