/**
 * The `learn hint` command, which gives the student the next hint for their current task. It delegates to the part of
 * the course that is open: a guided lesson, a challenge or the exam.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'
import { examples, phrases, text } from './hint.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan: (context) => requireOpenPart(context.services).hint(context),
})
