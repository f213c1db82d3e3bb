/**
 * The `learn reset` command, which resets the student's simulated cluster to the start of the lesson and keeps their
 * progress. It delegates to the part of the course that is open: a guided lesson, a challenge or the exam.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'
import { examples, phrases, text } from './reset.text.ts'

export default defineCommand({
  role: 'anyone',
  // The reset only affects the student's own simulated cluster, so it doesn't count as a change.
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan: (context) => requireOpenPart(context.services).reset(context),
})
