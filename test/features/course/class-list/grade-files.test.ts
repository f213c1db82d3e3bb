import { expect, test } from 'vitest'
import { writeCanvasFile, writeMoodleFile } from '../../../../src/features/course/class-list/grade-files.ts'
import type { StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'
import { readBuiltInLessons } from '../../../../src/features/course/lessons/lesson-folder.ts'
import { finishedStudent } from '../classroom/graded-students.ts'
import { canvasList, loadList } from './lists.ts'

const lessons = readBuiltInLessons().slice(0, 2)
const [first, second] = lessons.map(({ title }, index) => `${index + 1}. ${title.en} (Quorum)`)
const gradeHeadings = `Exam (Quorum),Mean (Quorum),${first},${second}`

const moodleList = 'Name,ID number,Email\nAna Pérez Mora,0102,ana@example.edu\nLuis Vera,0103,luis@example.edu'

/** Ana has 10 and 8 in the challenges and 7.5 in the exam, the others on the list were absent, and x is not on it. */
const loadClass = (list: string): StudentRecord[] =>
  loadList(list, [finishedStudent('Ana Pérez Mora', lessons), finishedStudent('x', lessons)])

const linesOf = ({ text }: { text: string }): string[] => text.trimEnd().split('\r\n')

test("Moodle's file has the grades under the identifiers of the list", () => {
  expect(linesOf(writeMoodleFile(loadClass(moodleList), lessons, 'en'))).toEqual([
    `\uFEFFEmail address,ID number,Student,${gradeHeadings}`,
    'ana@example.edu,0102,Ana Pérez Mora,7.5,9,10,8',
    'luis@example.edu,0103,Luis Vera,,,,',
  ])
})

test("Moodle's file has no empty identifier, which would give a row's grades to the student before it", () => {
  const list = 'Name,ID,Email\nAna Pérez Mora,0102,ana@example.edu\nLuis Vera,0103,\nEva Paz,,'
  const file = writeMoodleFile(loadClass(list), lessons, 'es')

  expect(file.keyHeading).toBe('Número de ID')
  expect(linesOf(file).slice(1)).toEqual(['0102,Ana Pérez Mora,7.5,9,10,8', '0103,Luis Vera,,,,'])
})

test("Canvas's file has its headings, the points, and the identifiers of the list", () => {
  expect(linesOf(writeCanvasFile(loadClass(canvasList), lessons, 'en'))).toEqual([
    `\uFEFFStudent,ID,SIS User ID,SIS Login ID,Section,${gradeHeadings}`,
    'Points Possible,,,,,10,10,10,10',
    'Ana Pérez Mora,501,0102345678,aperez,,7.5,9,10,8',
    'Luis Vera,502,0103456789,lvera,,,,,',
  ])
})

test("a school's ID never becomes Canvas's own, and Canvas's headings stay English", () => {
  const [header, , ana] = linesOf(writeCanvasFile(loadClass(moodleList.replace('ID number', 'ID')), lessons, 'es'))
  expect(header).toContain('Student,ID,SIS User ID,SIS Login ID,Section,Examen (Quorum),')
  expect(ana).toBe('Ana Pérez Mora,,0102,ana@example.edu,,7.5,9,10,8')
})

test("Canvas's own ID never goes to Moodle", () => {
  expect(linesOf(writeMoodleFile(loadClass(canvasList), lessons, 'en'))[1]).toBe(
    '0102345678,aperez,Ana Pérez Mora,7.5,9,10,8',
  )
})

test.each([writeMoodleFile, writeCanvasFile])('a student whom a later list lacks is left out', (write) => {
  const students = loadList('Name,ID\nLuis Vera,0103', loadClass(moodleList))
  expect(write(students, lessons, 'en').included.map(({ name }) => name)).toEqual(['Luis Vera'])
})

test.each([writeMoodleFile, writeCanvasFile])('no name and no title becomes a formula', (write) => {
  const lesson = { ...lessons[0]!, title: { en: 'a;=1+1', es: '' } }
  const { text } = write(loadList('Name,ID\n=SUM(A1),1\n"b;@c ""d""",2'), [lesson], 'en')

  expect(text).toContain(`"1. a;'=1+1 (Quorum)"`)
  expect(text).toContain("'=SUM(A1),")
  expect(text).toContain(`"b;'@c ""d""",`)
})
