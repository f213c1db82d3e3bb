/**
 * The `learn check` command, which checks the student's current task and says what is still missing. It delegates to
 * the part of the course that is open: a guided lesson, a challenge or the exam.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'

export default defineCommand({
  aliases: { es: ['comprobar', 'revisar', 'verificar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Check your task; says what is still missing',
      act: 'Check my task',
      args: {},
    },
    es: {
      summary: 'Comprobar tu tarea; dice qué falta',
      act: 'Revisar mi tarea',
      args: {},
    },
  },
  phrases: {
    en: ['check my (exercise|answer|homework)', 'did I pass the exercise'],
    es: ['revisa mi ejercicio'],
  },
  examples: [{ input: 'learn check', refuses: 'course-off' }],
  plan: (context) => requireOpenPart(context.services).check(context),
})
