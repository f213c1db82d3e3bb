/**
 * The `class grades` command, which privately shows a teacher the grades of the whole class. With a student's name, it
 * shows the points, hints and minutes behind that student's grades.
 */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { commandButton } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { findStudent } from '../../src/features/course/classroom/find-student.ts'
import {
  classGradesTable,
  explainSigns,
  failedSign,
  gradebookStrings,
  gradeStudent,
  studentGradesCard,
} from '../../src/features/course/classroom/gradebook.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { describePassMark } from '../../src/features/course/verdict.ts'
import { examples, text } from './grades.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ student: arg.text({ longest: 100 }).optional() }),
  positionals: ['student'],
  text,
  examples,
  async plan({ args, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const { lessons } = teaching
    const { language } = caller

    if (args.student !== undefined) {
      return answerPrivately(studentGradesCard(findStudent(teaching, args.student), lessons, language))
    }

    // Leave out the built-in lesson that prepares for the exam. It has no challenge, so it has no grade.
    const listedLessons = lessons.filter(({ isBuiltIn, drawChallenge }) => !isBuiltIn || drawChallenge)
    const rows = teaching.students().map((student) => gradeStudent(student, listedLessons))
    if (rows.length === 0) return answerPrivately({ title: translate('title'), text: translate('none') })

    const text = [
      `${translate('order')} ${describePassMark(language)}`,
      [...explainSigns(language), translate('failed', { sign: failedSign })].join('; '),
      gradebookStrings[language].meanRule,
      translate('details'),
    ].join('\n')
    return answerPrivately({
      title: translate('title'),
      text,
      table: classGradesTable(rows, language),
      actions: [commandButton('class export grades', translate('export'))],
    })
  },
})
