/**
 * The `class grades` command, which privately shows a teacher the grades of the whole class. With a student's name, it
 * shows the points, hints and minutes behind that student's grades.
 */
import { z } from 'zod'
import { answerPrivately, defineCommand, type Plan } from '../../src/core/command.ts'
import { commandButton, type Message } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { findStudent } from '../../src/features/course/classroom/find-student.ts'
import {
  classGradesTable,
  explainSigns,
  failedSign,
  gradeStudent,
  studentGradesCard,
} from '../../src/features/course/classroom/gradebook.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { describeUnloadedLessons } from '../../src/features/course/classroom/unloaded-lessons.ts'
import { describePassMark, verdictStrings } from '../../src/features/course/verdict.ts'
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

    const warning = describeUnloadedLessons(teaching.students(), lessons, language)
    const showGrades = (card: Message): Plan =>
      answerPrivately(warning ? { ...card, state: 'warning', text: `${warning}\n\n${card.text}`, actions: [] } : card)

    if (args.student !== undefined) {
      return showGrades(studentGradesCard(findStudent(teaching, args.student), lessons, language))
    }

    // Leave out the built-in lesson that prepares for the exam. It has no challenge, so it has no grade.
    const listedLessons = lessons.filter(({ isBuiltIn, drawChallenge }) => !isBuiltIn || drawChallenge)
    const rows = teaching.students().map((student) => gradeStudent(student, listedLessons))
    if (rows.length === 0) return answerPrivately({ title: translate('title'), text: translate('none') })

    const text = [
      `${translate('order')} ${describePassMark(language)}`,
      [...explainSigns(language), translate('failed', { sign: failedSign })].join('; '),
      verdictStrings[language].meanRule,
      translate('details'),
    ].join('\n')
    return showGrades({
      title: translate('title'),
      state: 'info',
      text,
      table: classGradesTable(rows, language),
      actions: [{ ...commandButton('class export grades', translate('export')), style: 'primary' }],
    })
  },
})
