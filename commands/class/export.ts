/**
 * The `class export` command, which privately sends a teacher the class's results as a file: a CSV file for scripts
 * (the default), an .xlsx gradebook, or grades to import into Moodle or Canvas.
 */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { optionalField } from '../../src/core/message.ts'
import { isTimeZone } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { writeCanvasFile, writeMoodleFile } from '../../src/features/course/class-list/grade-files.ts'
import { isListed } from '../../src/features/course/class-list/listing.ts'
import { classGradesTable, gradeStudent } from '../../src/features/course/classroom/gradebook.ts'
import { resultsCsv } from '../../src/features/course/classroom/results.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { listUnloadedLessons } from '../../src/features/course/classroom/unloaded-lessons.ts'
import { writeWorkbook } from '../../src/features/course/classroom/workbook.ts'
import { examples, text } from './export.text.ts'

/**
 * The learning platforms that can import our grades, each with its display name and the function that writes its file.
 */
const importers = {
  moodle: { system: 'Moodle', write: writeMoodleFile },
  canvas: { system: 'Canvas', write: writeCanvasFile },
}

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({
    what: arg.choice(['results', 'grades', 'moodle', 'canvas']).prefault('results'),
    tz: arg.text({ longest: 64 }).optional(),
  }),
  positionals: ['what'],
  text,
  examples,
  async plan({ args, caller, translate, services, userError }) {
    const teaching = await requireTeacher(services, caller)
    const { lessons } = teaching
    const { language } = caller
    const { what, tz = caller.tz } = args
    if (!isTimeZone(tz)) throw userError('unknown-zone', { given: tz })

    const records = teaching.students()
    const unloaded = listUnloadedLessons(records, lessons)
    if (unloaded.length > 0) throw userError('lessons-not-loaded', { names: unloaded.join(', ') })

    if (what === 'results') {
      const text = resultsCsv(records, lessons, language)
      return answerPrivately({ title: translate('results'), files: [{ name: translate('resultsFile'), text }] })
    }

    if (what === 'moodle' || what === 'canvas') {
      const { system, write } = importers[what]
      const { text, keyHeading, included } = write(records, lessons, language)
      if (included.length === 0) throw userError('no-identifiers', { system })

      // List who was left out of the file: students who aren't on the class list, and those who have no identifier in
      // it.
      const unlisted = records.filter((student) => !isListed(student))
      const unidentified = records.filter(isListed).filter((student) => !included.includes(student))
      return answerPrivately({
        title: translate('importable', { system }),
        text: translate(what, { key: keyHeading }),
        fields: [
          { name: translate('included'), value: String(included.length) },
          ...optionalField(translate('unlisted'), unlisted.map(({ name }) => name).join(', ')),
          ...optionalField(translate('unidentified'), unidentified.map(({ name }) => name).join(', ')),
        ],
        files: [{ name: translate('importableFile', { what }), text }],
      })
    }

    // The remaining case is `grades`: the .xlsx gradebook, with a plain-text preview of its table.
    const students = records.map((student) => gradeStudent(student, lessons))
    const workbook = await writeWorkbook(records, lessons, { language, tz })
    const { columns, rows } = classGradesTable(students, language)
    const preview = [columns, ...rows].map((cells) => cells.join(' | ')).join('\n')
    return answerPrivately({
      title: translate('grades'),
      fields: [{ name: translate('zone'), value: tz }],
      files: [{ name: translate('gradesFile'), text: preview, base64: workbook.toString('base64') }],
    })
  },
})
