import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { prepareStudents, readList as readListFile } from '../../../../src/app/cli/class-students.ts'
import { findStudent } from '../../../../src/features/course/classroom/find-student.ts'
import { StudentFiles, type StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'
import type { Lesson } from '../../../../src/features/course/lesson.ts'
import { gradedResult, studentWith } from '../classroom/graded-students.ts'
import { canvasList, loadList, readList, sampleListPath } from './lists.ts'

let folder: string
let files: StudentFiles
let printed: string[]
let warned: string[]

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-students-'))
  files = new StudentFiles(join(folder, 'students'), () => {})
  await files.readRecords()
  printed = []
  warned = []
  vi.spyOn(console, 'log').mockImplementation((line) => printed.push(line))
  vi.spyOn(console, 'error').mockImplementation((line) => warned.push(line))
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

function start(text?: string, lessons: Lesson[] = []): Promise<number> {
  const list = text === undefined ? undefined : { file: 'list.csv', entries: readList(text) }
  return prepareStudents(folder, { list, lessons, language: 'en' })
}

const readStudents = async (): Promise<StudentRecord[]> =>
  (await files.readRecords()).sort((a, b) => a.name.localeCompare(b.name))
const progress = { results: { converge: gradedResult(0, 5) } }

test('a list finds those who have joined by name, and deletes nobody', async () => {
  const stored = ['Ana Pérez', 'Luis Vera', 'nunez eva', 'x'].map((name) => studentWith(name, progress))
  for (const student of stored) await files.saveRecord(student)

  await start('Name,ID\nAna María Pérez Mora,01\nEva Núñez,02\nLuis Vera,03\nLuis Vera,04')

  expect((await readStudents()).map((student) => [student.name, student.listing?.idNumber, student.progress])).toEqual([
    ['Ana María Pérez Mora', '01', progress],
    ['Eva Núñez', '02', progress],
    ['Luis Vera', undefined, progress],
    ['Luis Vera (03)', '03', { results: {} }],
    ['Luis Vera (04)', '04', { results: {} }],
    ['x', undefined, progress],
  ])
  expect(printed.join()).toContain('Ana Pérez → Ana María Pérez Mora · 01')
  expect(warned).toEqual([expect.stringMatching(/not on its list: (Luis Vera · x|x · Luis Vera)\./)])
})

test('a short name that fits two people on the list goes to neither', () => {
  const stored = [studentWith('Ana Pérez', progress), studentWith('Ana Pérez Mora', progress)]
  const students = loadList('Name,ID\nAna Pérez Mora,1\nAna Pérez Ruiz,2', stored)
  expect(students.map((student) => student.progress)).toEqual([progress, { results: {} }, progress])
})

test('a changed list keeps each student by identifier, also one who was missing in between', () => {
  const first = loadList('Name,ID\nAna Pérez,0102345678\nLuis Vera,0103456789\nLuis Vera,04')
  const second = loadList('Name,ID\nLuis Vera,04', first)
  const third = loadList(canvasList, second)

  expect(second[0]).toMatchObject({ name: 'Luis Vera', identity: first[2]!.identity })
  expect(third.map(({ identity }) => identity)).toEqual(first.map(({ identity }) => identity))
  expect(third.map(({ listing }) => listing?.isDropped)).toEqual([undefined, undefined, true])
})

test.each([
  [
    'Name,ID\nBeto Paz,1\nAna Pérez,2',
    'list.csv:2: The identifier 1 belongs to Beto Paz here, but to Ana Pérez in the class.',
  ],
  [
    'Name,ID,Email\nLuis Paz,3,\nAna Pérez,1,eva@example.edu',
    'list.csv:3: The identifiers of Ana Pérez belong to two students',
  ],
])('a list that would move progress to somebody else stores nothing', async (text, message) => {
  await start('Name,ID,Email\nAna Pérez,1,\nEva Mora,2,eva@example.edu')
  const before = await readStudents()

  await expect(start(text)).rejects.toThrow(message)
  expect(await readStudents()).toEqual(before)
})

test('the size grows to the list, also at a start without it', async () => {
  expect(await start()).toBe(30)
  expect(await start(`Name,ID\n${Array.from({ length: 35 }, (_, i) => `Ana,${i + 1}\n`).join('')}`)).toBe(35)
  expect(await start()).toBe(35)
})

test('a size that is too small for the list is refused', () => {
  expect(() => readListFile(sampleListPath, { size: 3, language: 'en' })).toThrow('has 4 students, but --size is 3')
})

test('a start warns of grades in own lessons that it has not loaded', async () => {
  await files.saveRecord(studentWith('Ana', { results: { 'own:snapshots': gradedResult(0, 5), ...progress.results } }))

  await start(undefined, [{ id: 'own:snapshots' } as Lesson])
  expect(warned).toEqual([])

  await start()
  expect(warned).toEqual([expect.stringMatching(/not loaded: snapshots\..*--lessons FOLDER/)])
})

const classOfFour = (): StudentRecord[] =>
  loadList('Name,ID,Email\nAna Pérez,01,ana@example.edu\nAna Pérez Mora,02,\nLuis Vera,03,\nLuis Vera,04,')

test.each([
  ['Ana Perez', 'Ana Pérez'],
  ['Pérez, Ana', 'Ana Pérez'],
  ['mora ana', 'Ana Pérez Mora'],
  ['ANA@example.edu', 'Ana Pérez'],
  ['04', 'Luis Vera (04)'],
  ['Luis Vera (03)', 'Luis Vera (03)'],
])('the teacher finds "%s"', (given, name) => {
  expect(findStudent({ students: classOfFour }, given).name).toBe(name)
})

test.each([
  ['vera luis', 'several-students'],
  ['Eva', 'unknown-student'],
  [',', 'unknown-student'],
])('the teacher\'s "%s" is refused with %s', (given, code) => {
  expect(() => findStudent({ students: classOfFour }, given)).toThrow(expect.objectContaining({ code }))
})
