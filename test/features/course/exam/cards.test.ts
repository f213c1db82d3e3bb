import { expect, test } from 'vitest'
import { render } from '../../../../src/chat/discord/render.ts'
import { examCard } from '../../../../src/features/course/exam/cards.ts'
import { resultCard } from '../../../../src/features/course/exam/result-card.ts'
import { drawFaultKinds, scenarioOf } from '../../../../src/features/course/exam/scenario.ts'

const look = { language: 'es' } as const

test('Discord shows the task and a bad result to their last line', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const faults = drawFaultKinds(seed)
    const names = scenarioOf({ seed, faults }).services.map(({ name }) => name)
    const attempt = {
      seed,
      faults,
      grade: 0,
      hintCount: 3,
      wrongAnswerCount: 5,
      activeSeconds: 60,
      diagnoses: names.slice(0, 5).map((subject) => ({ cause: 'local-disk', subject }) as const),
      damage: names.map((subject) => ({ kind: 'interrupted', subject }) as const),
    }
    const progress = { results: {}, exams: [attempt] }

    expect(JSON.stringify(render(examCard(progress, 'es'), 'c-1', look))).toContain('Cuando termines')
    expect(JSON.stringify(render(resultCard(attempt, progress, 'es'), 'c-1', look))).toContain('Para otra noche')
  }
})
