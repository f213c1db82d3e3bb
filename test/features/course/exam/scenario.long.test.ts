import { expect, test } from 'vitest'
import { causes, judgeDiagnosis, listSuspects, subjectKinds } from '../../../../src/features/course/exam/diagnosis.ts'
import { examPoints } from '../../../../src/features/course/exam/grading.ts'
import { explainCountedExam } from '../../../../src/features/course/exam/result-card.ts'
import { drawExamScenario, faultKinds, scenarioOf } from '../../../../src/features/course/exam/scenario.ts'

const nights = Array.from({ length: 500 }, (_, seed) => drawExamScenario(seed))

test('every night has three faults with different subjects, and every kind is drawn', () => {
  for (const { faults } of nights) {
    const subjects = faults.flatMap((fault) => fault.subjects)
    expect(faults).toHaveLength(3)
    expect(new Set(subjects).size).toBe(subjects.length)
  }

  expect(new Set(nights.flatMap(({ faults }) => faults.map(({ kind }) => kind)))).toEqual(new Set(faultKinds))
})

test('every night has one fault of the cluster, and exactly one that `status` and `health` do not name', () => {
  const unnamed = ['not-in-ha', 'ha-disabled', 'crashed', 'unplugged-nic']
  for (const { faults } of nights) {
    expect(faults.filter(({ affects }) => !affects.endsWith('service'))).toHaveLength(1)
    expect(faults.filter(({ kind }) => unnamed.includes(kind))).toHaveLength(1)
  }
})

test('a stored seed gives the night that it has always given', () => {
  const faults = scenarioOf({ seed: 42 }).faults.map(({ kind, subjects }) => `${kind} ${subjects}`)

  expect(faults).toEqual(['strict-rule pay8', 'unplugged-nic files4', 'lost-quorum pve1,pve2'])
})

test('a guess loses points on average, whichever cause it names', () => {
  const bestGain = examPoints.foundAndRepaired - examPoints.repairedOnly
  const pointsByVerdict = { right: bestGain, consequence: 0, true: 0, wrong: -examPoints.perWrongDiagnosis }

  for (const cause of causes) {
    const points = nights.flatMap((night) =>
      listSuspects(night)
        .filter(({ kind, name }) => kind === subjectKinds[cause][0] && (kind !== 'storage' || name === 'NASAccess'))
        .map(({ name }) => pointsByVerdict[judgeDiagnosis(night, { cause, subject: name })]),
    )
    expect(
      points.reduce((total, value) => total + value),
      cause,
    ).toBeLessThan(0)
  }
})

test('a stored grade that a true report has lowered is explained as it was given', () => {
  const diagnoses = [{ cause: 'no-ha', subject: 'files4' } as const]
  const attempt = { seed: 42, hintCount: 0, activeSeconds: 60, grade: 0, diagnoses }
  const explain = (wrongAnswerCount: number) =>
    explainCountedExam({ results: {}, exams: [{ ...attempt, wrongAnswerCount }] }, 'en')!.text

  expect(explain(1)).toContain('Wrong report: «no-ha files4» (−1)')
  expect(explain(0)).toContain('«no-ha files4» is true')
})

test('a node without power has no network either', () => {
  const night = scenarioOf({ seed: 42 })

  expect(judgeDiagnosis(night, { cause: 'unplugged', subject: 'pve1' })).toBe('true')
  expect(judgeDiagnosis(night, { cause: 'unplugged', subject: 'pve3' })).toBe('wrong')
})

test('a report of what the student has broken is true', () => {
  const night = scenarioOf({ seed: 42 })
  const report = { cause: 'locked', subject: 'files4' } as const

  expect(judgeDiagnosis(night, report)).toBe('wrong')
  expect(judgeDiagnosis(night, report, [{ kind: 'locked', subject: 'files4' }])).toBe('true')
})
