/** The `class progress` command, which privately shows a teacher the lesson that each student is working on. */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { courseButtons } from '../../src/features/course/cards.ts'
import { gradebookStrings } from '../../src/features/course/classroom/gradebook.ts'
import { progressTable } from '../../src/features/course/classroom/results.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { examples, text } from './progress.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  examples,
  async plan({ caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const students = teaching.students()
    const title = translate('title', { count: students.length, size: teaching.size })
    const examState = gradebookStrings[caller.language].examStates[teaching.exam.state()]
    if (students.length === 0) return answerPrivately({ title, text: `${translate('none')}\n${examState}` })

    const actions = courseButtons([
      { line: 'class grades', label: translate('grades') },
      { line: 'class export', label: translate('export') },
    ])
    return answerPrivately({
      title,
      text: `${translate('note')}\n${examState}`,
      table: progressTable(students, teaching.lessons, caller.language),
      actions,
    })
  },
})
