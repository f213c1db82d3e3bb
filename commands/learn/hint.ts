/**
 * The `learn hint` command, which gives the student the next hint for their current task. It delegates to the part of
 * the course that is open: a guided lesson, a challenge or the exam.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'

export default defineCommand({
  aliases: { es: ['pista'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Get a hint for your task; each one reveals more',
      act: 'Get a hint',
      args: {},
    },
    es: {
      summary: 'Pedir una pista para tu tarea; cada una revela más',
      act: 'Pedir una pista',
      args: {},
    },
  },
  phrases: {
    en: ['(|give me a|another) hint', 'stuck on the lesson'],
    es: ['(|dame una|otra) pista'],
  },
  examples: [{ input: 'learn hint', refuses: 'course-off' }],
  plan: (context) => requireOpenPart(context.services).hint(context),
})
