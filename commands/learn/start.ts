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
import { examples, phrases, text } from './start.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ lesson: arg.integer({ min: 1, max: maxLessons }).optional() }),
  positionals: ['lesson'],
  text,
  phrases,
  examples,
  plan(context) {
    const { args, services } = context
    if (args.lesson === undefined) return requireOpenPart(services).show(context)
    return planLesson(requireLesson(requireStudent(services), args.lesson), context)
  },
})
