/**
 * The `learn check` command, which checks the student's current task and says what is still missing. It delegates to
 * the part of the course that is open: a guided lesson, a challenge or the exam.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'
import { examples, phrases, text } from './check.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan: (context) => requireOpenPart(context.services).check(context),
})
