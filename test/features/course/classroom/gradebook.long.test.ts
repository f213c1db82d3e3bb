import { strFromU8, unzipSync } from 'fflate'
import { expect, test } from 'vitest'
import { filesOf, render as renderDiscord, withOverflowFiles } from '../../../../src/chat/discord/render.ts'
import { listUploads } from '../../../../src/chat/slack/files.ts'
import { render as renderSlack } from '../../../../src/chat/slack/render.ts'
import type { Message } from '../../../../src/core/message.ts'
import { isBeingGraded } from '../../../../src/features/course/classroom/class-cut.ts'
import { classGradesTable, gradeStudent } from '../../../../src/features/course/classroom/gradebook.ts'
import { progressTable, resultsCsv } from '../../../../src/features/course/classroom/results.ts'
import type { LessonResult, Transcript } from '../../../../src/features/course/classroom/student.ts'
import { newStudentIdentity, type StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'
import { announcementCard } from '../../../../src/features/course/classroom/teacher-cards.ts'
import { writeWorkbook } from '../../../../src/features/course/classroom/workbook.ts'
import type { Lesson } from '../../../../src/features/course/lesson.ts'
import { readBuiltInLessons } from '../../../../src/features/course/lessons/lesson-folder.ts'
import { finishedStudent, gradedResult, passedAt, studentWith } from './graded-students.ts'

const syllabus = readBuiltInLessons()

const makeLessons = (count: number): Lesson[] =>
  Array.from({ length: count }, (_, i) => ({
    ...syllabus[0]!,
    id: `l${i + 1}`,
    title: { en: 'Votes', es: 'Votación' },
  }))

const lessons = makeLessons(2)
const counts = { checkCount: 1, hintCount: 0 }
const look = { language: 'en' } as const

test.each<[string, LessonResult | undefined]>([
  ['not-begun', undefined],
  ['begun', counts],
  ['guided-passed', { ...counts, passedAt }],
  ['in-challenge', { ...counts, passedAt, challenge: { seed: 1, hintCount: 0, givenLines: [] } }],
  ['in-challenge', { ...counts, passedAt, challenge: { seed: 1, hintCount: 1, givenLines: [], isGoalMet: true } }],
])('a lesson that is %s has no grade', (stage, result) => {
  const student = studentWith('Ana', { results: result ? { l1: result } : {} })
  expect(gradeStudent(student, lessons).lessons[0]).toMatchObject({ stage, grade: undefined })
})

test('a passed lesson that has no challenge does not wait for one', () => {
  const lesson = { ...lessons[0]!, drawChallenge: undefined }
  const student = studentWith('Ana', { results: { l1: { ...counts, passedAt } } })
  expect(gradeStudent(student, [lesson]).lessons[0]?.stage).toBe('passed')
})

const attempt = { seed: 1, hintCount: 0, wrongAnswerCount: 0, activeSeconds: 0 }

test.each<[string, Partial<Transcript>, boolean]>([
  ['the guided part', {}, false],
  ['a challenge', { part: 'challenge' }, true],
  ['a challenge that is finished', { part: 'challenge', results: { l1: gradedResult(0, 1) } }, false],
  ['an exam', { part: 'exam', exams: [{ ...attempt, grade: 5 }, attempt] }, true],
  ['an exam that is handed in', { part: 'exam', exams: [{ ...attempt, grade: 0 }] }, false],
])('whether a cut leaves out a student in %s', (_, progress, isLeftOut) => {
  expect(isBeingGraded({ lessonId: 'l1', results: {}, ...progress })).toBe(isLeftOut)
})

test('a graded lesson has the hints and wrong answers of both parts, and its minutes', () => {
  const { lessons: entries, exam } = gradeStudent(studentWith('Ana', { results: { l1: gradedResult(1, 12) } }), lessons)
  expect(entries[0]).toMatchObject({ stage: 'graded', grade: 8, hintCount: 2, wrongAnswerCount: 2, minutes: 12 })
  expect(exam.stage).toBe('not-begun')
})

test('the progress table keeps its first five columns, and counts the hints of a challenge', () => {
  const student = studentWith('Ana', { lessonId: 'l2', part: 'challenge', results: { l2: gradedResult(2, 1) } })
  expect(progressTable([student], lessons, 'en')).toEqual({
    columns: ['Student', 'Lesson', 'Passed', 'Checks', 'Hints', 'Part', 'Last cut'],
    rows: [['Ana', '2. Votes', '1/2', '2', '3', 'challenge', '-']],
  })
})

test('the CSV of the results has no grades, and keeps its commas and its times in UTC', () => {
  const student = studentWith('Ana', { results: { l1: gradedResult(1, 12) } }, 'web:ana')
  expect(resultsCsv([student], lessons, 'en')).toBe(
    '\uFEFF"Student","Account","Passed","Checks","Hints","Wrong answers","1. Votes","2. Votes"\r\n' +
      `"Ana","web:ana",1,2,2,2,${passedAt},\r\n`,
  )
})

test('the CSV of the results has the same hints and wrong answers as the gradebook', () => {
  const challenge = { seed: 1, hintCount: 2, givenLines: ['vm start'], isGoalMet: true, firstAnswer: 'wrong' as const }
  const results = { l1: gradedResult(1, 1), l2: { ...gradedResult(0, 1), challenge }, 'own:gone': gradedResult(1, 1) }
  const student = studentWith('Ana', { results }, 'web:ana')

  const entries = gradeStudent(student, lessons).lessons
  expect(entries.map(({ hintCount, wrongAnswerCount }) => [hintCount, wrongAnswerCount])).toEqual([
    [2, 2],
    [4, 3],
  ])
  expect(resultsCsv([student], lessons, 'en')).toContain('"web:ana",2,4,6,5,')
})

test.each<[string, number[], string[]]>([
  ['no grade', [], ['–', '–', '0/4']],
  ['good grades so far', [1, 0], ['9.0', '4.5', '2/4']],
  ['bad grades so far', [2, 2], ['6.0✗', '3.0', '2/4']],
  ['all grades, which fail', [2, 2, 2, 1], ['6.5✗', '6.5✗', '4/4']],
])('a student with %s fails only by the work that is done', (_, hintCounts, cells) => {
  const results = Object.fromEntries(hintCounts.map((count, index) => [`l${index + 1}`, gradedResult(count, 1)]))
  const row = gradeStudent(studentWith('Ana', { results }), makeLessons(4))
  expect(classGradesTable([row], 'en').rows[0]!.slice(1, 4)).toEqual(cells)
})

/** Reads cells by their address, such as `A2`: a string if the workbook says that it is text, else a number. */
async function exportCells(student: StudentRecord, sheet: number, tz = 'UTC'): Promise<Record<string, unknown>> {
  const files = unzipSync(await writeWorkbook([student], lessons, { language: 'es', tz }))
  const texts = [...strFromU8(files['xl/sharedStrings.xml']!).matchAll(/<t[^>]*>(.*?)<\/t>/gs)].map(([, text]) => text)
  const xml = strFromU8(files[`xl/worksheets/sheet${sheet}.xml`]!)
  expect(xml).not.toContain('<f>')

  const cells = [...xml.matchAll(/<c r="(\w+)"([^>]*)><v>(.*?)<\/v>/g)]
  return Object.fromEntries(
    cells.map(([, address, attributes, value]) => [
      address,
      attributes!.includes('t="s"') ? texts[Number(value)] : Number(value),
    ]),
  )
}

test.each(['María Peña', '=1+1', '+1', '@SUM(A1)', '007', '1/2', 'Mar 3', 'TRUE', 'a;b,c', 'Paz "Lu"'])(
  'the name %s is text in the workbook, without an added character',
  async (name) => {
    expect((await exportCells(studentWith(name, { results: {} }), 1)).A2).toBe(name)
  },
)

test('grades are numbers in the workbook, and a lesson without one is empty', async () => {
  const student = finishedStudent('Ana', lessons.slice(0, 1))
  const cells = await exportCells(student, 1)
  expect(cells).toMatchObject({ C1: 'Promedio actual', C2: 10, D2: 5, E2: 7.5, F1: '1. Votación', F2: 10 })
  expect(cells.G2).toBeUndefined()
})

test("the workbook has the class list's identifiers as text, and no generated account", async () => {
  const listing = { name: 'Ana', idNumber: '0102', email: 'ana@example.edu' }
  const cells = await exportCells({ ...studentWith('Ana', { results: {} }, newStudentIdentity()), listing }, 1)
  expect(cells).toMatchObject({ B2: 'ana@example.edu', C1: 'Número de ID', C2: '0102', D1: 'Promedio actual' })
  expect(JSON.stringify(cells)).not.toContain('web:')
})

test('the workbook names the pass mark, and says whether each grade passes and how it came about', async () => {
  const cells = await exportCells(studentWith('Ana', { results: { l1: gradedResult(2, 1) } }), 2)
  expect(cells).toMatchObject({
    D2: 6,
    I1: 'Resultado. La nota mínima es 7 de 10.',
    I2: 'no aprobado: meta 3/7 (pistas: 2), pregunta 3/3',
  })
})

test("a time in the workbook is a date on the teacher's clock", async () => {
  const cells = await exportCells(finishedStudent('Ana', lessons), 2, 'America/Guayaquil')
  const daysSince1900 = (Date.UTC(2026, 2, 3, 21, 5) - Date.UTC(1899, 11, 30)) / 86_400_000
  expect(cells).toMatchObject({ H1: 'Parte guiada aprobada (America/Guayaquil)', D2: 10, E2: 1, F2: 2, G2: 25 })
  expect(cells.H2).toBeCloseTo(daysSince1900, 6)
})

test('Slack and Discord attach the bytes of a workbook, not its preview', () => {
  const bytes = Buffer.from([0x50, 0x4b, 0xff, 0x00])
  const files = [{ name: 'grades.xlsx', text: 'preview', base64: bytes.toString('base64') }]
  const message: Message = { title: 'Grades', state: 'info', files }
  expect(listUploads(message)[0]?.bytes).toEqual(bytes)
  expect(filesOf(message)[0]?.data).toEqual(bytes)
})

test('the grades of 60 students fit into one message of Slack, and into one of Discord with its file', () => {
  const course = makeLessons(20)
  const rows = Array.from({ length: 60 }, (_, i) => gradeStudent(finishedStudent(`María Peña ${i}`, course), course))
  const message: Message = { title: 'Grades', state: 'info', table: classGradesTable(rows, 'en') }
  expect(JSON.stringify(renderSlack(message, 'c-1', look))).toContain('María Peña 59')
  expect(withOverflowFiles(message, 'en').files?.[0]?.text).toContain('María Peña 59')
})

test("a teacher's message is plain text in Slack, and code in Discord", () => {
  const text = '<!channel> @everyone *now* `/pve learn reset`'
  const message = announcementCard(text)('en', 'Marta')
  expect(renderSlack(message, 'c-1', look).blocks[1]).toEqual({ type: 'section', text: { type: 'plain_text', text } })
  expect(JSON.stringify(renderDiscord(message, 'c-1', look))).toContain(JSON.stringify(`\`\`\`\n${text}\n\`\`\``))
})
