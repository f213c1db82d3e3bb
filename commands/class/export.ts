import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { isTimeZone } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { classGradesTable, gradeStudent } from '../../src/features/course/classroom/gradebook.ts'
import { resultsCsv } from '../../src/features/course/classroom/results.ts'
import { requireTeacher, teacherErrors } from '../../src/features/course/classroom/teaching.ts'
import { writeWorkbook } from '../../src/features/course/classroom/workbook.ts'

export default defineCommand({
  aliases: { es: ['exportar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({
    what: arg.choice(['results', 'grades']).prefault('results'),
    tz: arg.text({ longest: 64 }).optional(),
  }),
  positionals: ['what'],
  text: {
    en: {
      summary: 'Export the results of the class as CSV, or its gradebook for a spreadsheet',
      args: {
        what: 'results: CSV for programs. grades: the gradebook as .xlsx',
        tz: 'Time zone of the gradebook. Default: yours',
      },
      strings: {
        results: 'Results of the class',
        resultsFile: 'results.csv',
        grades: 'Gradebook of the class',
        gradesFile: 'grades.xlsx',
        zone: 'Time zone',
      },
      errors: {
        ...teacherErrors.en,
        'unknown-zone': { says: 'Unknown time zone: "{given}"', hint: '/pve class export grades tz:America/Guayaquil' },
      },
    },
    es: {
      summary: 'Exportar los resultados de la clase en CSV, o sus notas para una hoja de cálculo',
      args: {
        what: 'results (resultados): CSV para programas. grades (notas): las notas en .xlsx',
        tz: 'Zona horaria de las notas. Por defecto: la tuya',
      },
      strings: {
        results: 'Resultados de la clase',
        resultsFile: 'resultados.csv',
        grades: 'Libro de notas de la clase',
        gradesFile: 'notas.xlsx',
        zone: 'Zona horaria',
      },
      errors: {
        ...teacherErrors.es,
        'unknown-zone': {
          says: 'Zona horaria desconocida: «{given}»',
          hint: '/pve class export grades tz:America/Guayaquil',
        },
      },
    },
  },
  examples: [
    { input: 'class export', refuses: 'no-class' },
    { input: 'class export grades', refuses: 'no-class' },
  ],
  async plan({ args, caller, translate, services, userError }) {
    const teaching = await requireTeacher(services, caller)
    const { lessons } = teaching
    const { language } = caller
    const { what, tz = caller.tz } = args
    if (!isTimeZone(tz)) throw userError('unknown-zone', { given: tz })

    if (what === 'results') {
      const text = resultsCsv(teaching.students(), lessons, language)
      return answerPrivately({ title: translate('results'), files: [{ name: translate('resultsFile'), text }] })
    }

    const students = teaching.students().map((student) => gradeStudent(student, lessons))
    const workbook = await writeWorkbook(students, lessons, { language, tz })
    const { columns, rows } = classGradesTable(students, language)
    const preview = [columns, ...rows].map((cells) => cells.join(' | ')).join('\n')
    return answerPrivately({
      title: translate('grades'),
      fields: [{ name: translate('zone'), value: tz }],
      files: [{ name: translate('gradesFile'), text: preview, base64: workbook.toString('base64') }],
    })
  },
})
