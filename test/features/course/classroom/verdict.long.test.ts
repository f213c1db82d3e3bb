import { describe, expect, test } from 'vitest'
import { render as renderDiscord, withOverflowFiles } from '../../../../src/chat/discord/render.ts'
import { render as renderSlack } from '../../../../src/chat/slack/render.ts'
import type { Message } from '../../../../src/core/message.ts'
import {
  classGradesTable,
  gradeStudent,
  studentGradesCard,
} from '../../../../src/features/course/classroom/gradebook.ts'
import type { ChallengeResult, LessonResult, Transcript } from '../../../../src/features/course/classroom/student.ts'
import type { ExamAttempt } from '../../../../src/features/course/exam/attempt.ts'
import { type Lesson, maxLessons } from '../../../../src/features/course/lesson.ts'
import { readBuiltInLessons } from '../../../../src/features/course/lessons/lesson-folder.ts'
import { challengeCard, gradeCard } from '../../../../src/features/course/parts/challenge-cards.ts'
import { summarizeProgress } from '../../../../src/features/course/summary.ts'
import { explainChallenge } from '../../../../src/features/course/verdict.ts'
import { gradedResult, studentWith } from './graded-students.ts'

const lesson = readBuiltInLessons()[0]!
const makeLessons = (count: number): Lesson[] =>
  Array.from({ length: count }, (_, index) => ({ ...lesson, id: `l${index + 1}` }))

const perfect = gradedResult(0, 1).challenge!
const resultWith = (change: Partial<ChallengeResult>): LessonResult => ({
  ...gradedResult(0, 1),
  challenge: { ...perfect, ...change },
})
const failed = resultWith({ hintCount: 1, givenLines: ['vm start vm:web1'] })
const exam: ExamAttempt = { seed: 1, hintCount: 1, wrongAnswerCount: 0, activeSeconds: 60, grade: 0 }

const progressCard = (progress: Transcript, lessons: Lesson[], language: 'en' | 'es' = 'en'): Message => ({
  title: 'Progress',
  state: 'info',
  ...summarizeProgress(progress, lessons, [], language),
})

test.each<[Partial<ChallengeResult>, string, string]>([
  [{}, 'ok', 'passed: goal 7/7, question 3/3'],
  [{ firstAnswer: 'wrong' }, 'ok', 'passed: goal 7/7, question 0/3'],
  [{ hintCount: 2 }, 'warning', 'not passed: goal 3/7 (hints: 2), question 3/3'],
  [
    { hintCount: 3, givenLines: ['a', 'b'] },
    'warning',
    'not passed: goal 0/7 (hints: 3; commands given: «a», «b»), question 3/3',
  ],
])('the colour and the explanation of a challenge with %j follow its grade', (change, state, explanation) => {
  const result = { ...perfect, ...change }
  const card = gradeCard({ lesson, number: 1, task: lesson.guided, result }, [], 'en')

  expect(card.state).toBe(state)
  expect(card.fields!.at(-1)!.value).toBe(`${explanation.split(':')[0]}. The pass mark is 7 of 10.`)
  expect(explainChallenge(result, 'en')).toBe(explanation)
})

test('a challenge names the pass mark before it is graded, and an open question is not called wrong', () => {
  const result = { seed: 1, hintCount: 0, givenLines: [] }
  expect(challengeCard({ lesson, number: 1, task: lesson.guided, result }, 'es').text).toContain('mínima es 7 de 10')
  expect(explainChallenge(result, 'en')).toBeUndefined()
  expect(explainChallenge({ ...result, isGoalMet: true }, 'en')).toBe('goal 7/7, question not answered yet')
})

test('a challenge whose question is open has no grade, and is named as one that is still to do', () => {
  const challenge = { seed: 1, hintCount: 1, givenLines: [], isGoalMet: true }
  const progress = { results: { l3: { ...gradedResult(0, 1), challenge } } }
  const { table, text, fields } = progressCard(progress, makeLessons(3), 'es')

  expect(table!.rows[2]![2]).toBe('-')
  expect(fields!.at(-1)).toMatchObject({ name: 'Reto 3', value: 'meta 5/7 (pistas: 1), pregunta aún sin responder' })
  expect(fields![0]).toEqual({ name: 'Promedio actual', value: '–' })
  expect(text).toContain('Te falta hacer: reto 3.')
})

describe('a student who has failed a challenge and the exam', () => {
  const lessons = makeLessons(2)
  const progress = { results: { l1: failed, l2: resultWith({}) }, exams: [exam] }
  const explanation = 'not passed: goal 3/7 (hints: 1; commands given: «vm start vm:web1»), question 3/3'

  test('reads which part is passed, and where the exam is explained', () => {
    const { table, fields, text } = progressCard(progress, lessons)

    expect(table!.columns).toEqual(['Lesson', 'Guided part', 'Challenge'])
    expect(table!.rows[0]!.slice(1)).toEqual(['✅ passed', '6/10'])
    expect(fields!.filter(({ weight }) => weight)).toEqual([
      { name: 'Challenge 1', value: explanation, weight: 'detail' },
    ])
    expect(table!.marks!.map((row) => row[2]!.tone)).toEqual(['warning', 'good'])
    expect(fields![3]).toEqual({ name: 'Exam', value: '0/10', tone: 'warning' })
    expect(text).toMatch(/pass mark is 7 of 10.*Exam: not passed.*`\/pve learn exam result`/s)
  })

  test('is explained to the teacher in the same words, apart from the free hints', () => {
    const { table, text } = studentGradesCard(studentWith('Ana', progress), lessons, 'en')

    expect(table!.columns[3]).toBe('Hints, with free ones')
    expect(table!.rows[0]!.slice(1)).toEqual(['6', explanation, '3', '2', '1'])
    expect(table!.rows.at(-1)).toEqual(['Exam', '0', 'not passed', '1', '0', '1'])
    expect(text).toMatch(/Exam result: 0 of 10.*Fault 3: not found.*Hints: 1 \(−1\)/s)
    expect(text).not.toContain('`/pve')
  })

  test('has a sign at those grades in the table of the class', () => {
    const rows = [gradeStudent(studentWith('Ana', progress), lessons)]
    expect(classGradesTable(rows, 'en').rows).toEqual([['Ana', '8.0', '8.0', '2/2', '0✗', '6✗ 10']])
  })
})

test.each([
  [1, '7.0', 'good'],
  [2, '6.9', 'warning'],
])('a mean that is %i points short in 25 lessons is judged as the %s that is shown', (shortCount, value, tone) => {
  const lessons = makeLessons(25)
  const grade = (index: number): LessonResult =>
    resultWith(index < shortCount ? { hintCount: 2 } : { firstAnswer: 'wrong' })
  const progress = { results: Object.fromEntries(lessons.map(({ id }, index) => [id, grade(index)])) }

  expect(studentGradesCard(studentWith('Ana', progress), lessons, 'en').fields![0]).toMatchObject({ value, tone })
  expect(progressCard(progress, lessons).fields![0]).toMatchObject({ value, tone })
})

describe('the longest course, with a hint and a given command in every challenge and five wrong reports', () => {
  const lessons = makeLessons(maxLessons)
  const diagnoses = ['a', 'b', 'c', 'd', 'e'].map((name) => ({ cause: 'stopped' as const, subject: `tienda-${name}` }))
  const progress = {
    results: Object.fromEntries(lessons.map(({ id }) => [id, failed])),
    exams: [{ ...exam, diagnoses, wrongAnswerCount: diagnoses.length }],
  }
  const look = { language: 'es' } as const

  test.each([
    ['student', progressCard(progress, lessons, 'es')],
    ['teacher', studentGradesCard(studentWith('Ana', progress), lessons, 'es')],
  ])('is whole for the %s in Slack, and in Discord with its files', (_, card) => {
    const discord = withOverflowFiles(card, 'es')
    const lastWords = card.text!.split('\n').at(-1)!.slice(0, 10)

    for (const shown of [renderSlack(card, 'c-1', look), [renderDiscord(discord, 'c-1', look), discord.files]]) {
      expect(JSON.stringify(shown)).toContain(`${maxLessons}. ${lesson.title.es}`)
      expect(JSON.stringify(shown)).toContain(lastWords)
    }
  })
})
