/**
 * The `learn challenge` command, which opens the graded challenge of a lesson that the student has passed. The
 * challenge replaces the student's simulated cluster.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { maxLessons } from '../../src/features/course/lesson.ts'
import { planChallenge } from '../../src/features/course/parts/challenge.ts'
import { requireLesson, requireStudent } from '../../src/features/course/progress.ts'
import { examples, phrases, text } from './challenge.text.ts'

export default defineCommand({
  role: 'anyone',
  // Replacing the student's own simulated cluster doesn't count as a change, since no real cluster is touched.
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ lesson: arg.integer({ min: 1, max: maxLessons }).optional() }),
  positionals: ['lesson'],
  text,
  phrases,
  examples,
  plan: (context) => planChallenge(requireLesson(requireStudent(context.services), context.args.lesson), context),
})
