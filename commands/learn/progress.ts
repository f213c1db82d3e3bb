/**
 * The `learn progress` command, which shows a student the list of lessons, which ones they have passed, and their
 * grades.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { learnButtons } from '../../src/features/course/cards.ts'
import { markExam } from '../../src/features/course/grades.ts'
import { hasPassed, listRequired, requireStudent } from '../../src/features/course/progress.ts'
import { summarizeProgress } from '../../src/features/course/summary.ts'
import { examples, phrases, text } from './progress.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan({ caller: { language }, translate, services }) {
    const student = requireStudent(services)
    const { lessons } = student
    const progress = student.progress()

    const required = listRequired(lessons)
    const passed = required.filter((lesson) => hasPassed(progress, lesson))
    const hasExamGrade = markExam(progress)?.grade !== undefined
    return answer({
      title: translate('title', { passed: passed.length, count: required.length }),
      ...summarizeProgress(progress, lessons, [translate('jump')], language),
      actions: learnButtons(hasExamGrade ? ['start', 'exam result'] : ['start'], language),
    })
  },
})
