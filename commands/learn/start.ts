/**
 * The `learn start` command, which opens a lesson by its number. Without a number, it starts the course or shows the
 * student's current task again.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { maxLessons } from '../../src/features/course/lesson.ts'
import { planLesson } from '../../src/features/course/parts/guided.ts'
import { requireOpenPart } from '../../src/features/course/parts/open-part.ts'
import { requireLesson, requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['empezar', 'iniciar', 'comenzar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ lesson: arg.integer({ min: 1, max: maxLessons }).optional() }),
  positionals: ['lesson'],
  text: {
    en: {
      summary: 'Start the course, show your lesson again, or open another one',
      act: 'Open the lesson',
      args: { lesson: 'Number. Another lesson replaces your simulated cluster. Default: the open one' },
    },
    es: {
      summary: 'Empezar el curso, volver a ver tu lección o abrir otra',
      act: 'Abrir la lección',
      args: { lesson: 'Número. Otra lección reemplaza tu clúster simulado. Por defecto: la abierta' },
    },
  },
  phrases: {
    en: ['(tutorial|teach me|I want to learn proxmox|start the course)', 'lesson {number}'],
    es: ['(quiero aprender|empezar el curso|enséñame)', 'lección {number}'],
  },
  examples: [
    { input: 'learn start', refuses: 'course-off' },
    { input: 'learn start 1', refuses: 'course-off' },
  ],
  plan(context) {
    const { args, services } = context
    if (args.lesson === undefined) return requireOpenPart(services).show(context)
    return planLesson(requireLesson(requireStudent(services), args.lesson), context)
  },
})
