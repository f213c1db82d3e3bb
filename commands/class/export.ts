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
import { teacherIdentity } from '../../src/features/course/classroom/student-files.ts'
import { requireTeacher, teacherErrors } from '../../src/features/course/classroom/teaching.ts'
import { writeWorkbook } from '../../src/features/course/classroom/workbook.ts'

/**
 * The learning platforms that can import our grades, each with its display name and the function that writes its file.
 */
const importers = {
  moodle: { system: 'Moodle', write: writeMoodleFile },
  canvas: { system: 'Canvas', write: writeCanvasFile },
}

export default defineCommand({
  aliases: { es: ['exportar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({
    what: arg.choice(['results', 'grades', 'moodle', 'canvas']).prefault('results'),
    tz: arg.text({ longest: 64 }).optional(),
  }),
  positionals: ['what'],
  text: {
    en: {
      summary: 'Export the results of the class as CSV, or its grades for a spreadsheet, Moodle or Canvas',
      act: 'Export the results',
      args: {
        what: 'results: CSV for programs. grades: the gradebook as .xlsx. moodle, canvas: grades to import there',
        tz: 'Time zone of the gradebook. Default: yours',
      },
      strings: {
        results: 'Results of the class',
        resultsFile: 'results.csv',
        grades: 'Gradebook of the class',
        gradesFile: 'grades.xlsx',
        zone: 'Time zone',
        importable: 'Grades for {system}',
        importableFile: 'grades-{what}.csv',
        moodle:
          'In Moodle, open Grades > Import > CSV file, and identify users by "{key}". Map each grade you want to a grade item with a maximum of 10, and ignore the other columns.',
        canvas:
          'In Canvas, open Grades > Import, and choose an assignment for each column you want. Canvas finds the students by {key}: check its preview before you save.',
        included: 'Students',
        unlisted: 'Left out, because they are not on the class list',
        unidentified: 'Left out, because the class list lacks their identifier',
      },
      errors: {
        ...teacherErrors.en,
        'no-identifiers': {
          says: 'No student has an identifier that {system} knows.',
          hint: 'Start quorum class with --roster FILE and the list from {system}; progress is kept. For grades by name: `/pve class export grades`',
        },
        'unknown-zone': { says: 'Unknown time zone: "{given}"', hint: '/pve class export grades tz:America/Guayaquil' },
      },
    },
    es: {
      summary: 'Exportar los resultados de la clase en CSV, o sus notas para una hoja de cálculo, Moodle o Canvas',
      act: 'Exportar los resultados',
      args: {
        what: 'results (resultados): CSV para programas. grades (notas): en .xlsx. moodle, canvas: para importar',
        tz: 'Zona horaria de las notas. Por defecto: la tuya',
      },
      strings: {
        results: 'Resultados de la clase',
        resultsFile: 'resultados.csv',
        grades: 'Libro de notas de la clase',
        gradesFile: 'notas.xlsx',
        zone: 'Zona horaria',
        importable: 'Notas para {system}',
        importableFile: 'notas-{what}.csv',
        moodle:
          'En Moodle, abre Calificaciones > Importar > Archivo CSV, e identifica a los usuarios por «{key}». Asigna cada nota que quieras a un ítem de calificación con máximo 10, e ignora las demás columnas.',
        canvas:
          'En Canvas, abre Calificaciones > Importar, y elige una tarea para cada columna que quieras. Canvas busca a los estudiantes por {key}: revisa su vista previa antes de guardar.',
        included: 'Estudiantes',
        unlisted: 'No se incluyen, porque no están en la lista de la clase',
        unidentified: 'No se incluyen, porque falta su identificador en la lista de la clase',
      },
      errors: {
        ...teacherErrors.es,
        'no-identifiers': {
          says: 'Ningún estudiante tiene un identificador que {system} conozca.',
          hint: 'Inicia quorum class con --roster ARCHIVO y la lista de {system}; el progreso se conserva. Para las notas por nombre: `/pve class export grades`',
        },
        'unknown-zone': 'Zona horaria desconocida: «{given}»',
      },
    },
  },
  examples: [
    { input: 'class export', refuses: 'no-class' },
    { input: 'class export grades', refuses: 'no-class' },
    { input: 'class export moodle', refuses: 'no-class' },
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

    if (what === 'moodle' || what === 'canvas') {
      const { system, write } = importers[what]
      // The teacher has a student record too if they have tried out a lesson.
      const records = teaching.students().filter(({ identity }) => identity !== teacherIdentity)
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
