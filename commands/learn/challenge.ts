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

export default defineCommand({
  aliases: { es: ['reto', 'desafío'] },
  role: 'anyone',
  // Replacing the student's own simulated cluster doesn't count as a change, since no real cluster is touched.
  risk: 'reads',
  cluster: false,
  args: z.object({ lesson: arg.integer({ min: 1, max: maxLessons }).optional() }),
  positionals: ['lesson'],
  text: {
    en: {
      summary: 'Open the graded challenge of a lesson that you have passed',
      act: 'Open the challenge',
      args: { lesson: 'Number. The challenge replaces your simulated cluster. Default: the open lesson' },
    },
    es: {
      summary: 'Abrir el reto con nota de una lección que ya aprobaste',
      act: 'Abrir el reto',
      args: { lesson: 'Número. El reto reemplaza tu clúster simulado. Por defecto: la lección abierta' },
    },
  },
  phrases: {
    en: ['(|start the) challenge', 'challenge {number}'],
    es: ['(|empezar el) reto', 'reto {number}'],
    isChange: true,
  },
  examples: [
    { input: 'learn challenge', refuses: 'course-off' },
    { input: 'learn challenge 3', refuses: 'course-off' },
  ],
  plan: (context) => planChallenge(requireLesson(requireStudent(context.services), context.args.lesson), context),
})
