import { expect, test } from 'vitest'
import { causes, judgeDiagnosis, listSubjects, subjectKinds } from '../../../../src/features/course/exam/diagnosis.ts'
import { examPoints } from '../../../../src/features/course/exam/grading.ts'
import { drawExamScenario, faultKinds } from '../../../../src/features/course/exam/scenario.ts'

const nights = Array.from({ length: 500 }, (_, seed) => drawExamScenario(seed))

test('every night has three faults with different subjects, and every kind is drawn', () => {
  for (const { faults } of nights) {
    const subjects = faults.flatMap((fault) => fault.subjects)
    expect(faults).toHaveLength(3)
    expect(new Set(subjects).size).toBe(subjects.length)
  }

  expect(new Set(nights.flatMap(({ faults }) => faults.map(({ kind }) => kind)))).toEqual(new Set(faultKinds))
})

test('a stored seed gives the night that it has always given', () => {
  const faults = drawExamScenario(42).faults.map(({ kind, subjects }) => `${kind} ${subjects}`)

  expect(faults).toEqual(['strict-rule pay8', 'unplugged-nic files4', 'lost-quorum pve1,pve2'])
})

test('a guess loses points on average, whichever cause it names', () => {
  const bestGain = examPoints.foundAndRepaired - examPoints.repairedOnly
  const pointsByVerdict = { right: bestGain, consequence: 0, true: 0, wrong: -examPoints.perWrongDiagnosis }

  for (const cause of causes) {
    const points = nights.flatMap((night) =>
      listSubjects(night)
        .filter(({ kind, name }) => kind === subjectKinds[cause][0] && (kind !== 'storage' || name === 'NASAccess'))
        .map(({ name }) => pointsByVerdict[judgeDiagnosis(night, { cause, subject: name })]),
    )
    expect(
      points.reduce((total, value) => total + value),
      cause,
    ).toBeLessThan(0)
  }
})
