import { test } from 'vitest'
import { readTours, startLab, typeLine } from '../fixtures/lab-tour.ts'

const labOptions = '--scenario empty'

const guides = [
  { page: 'docs/guide/by-hand.md', report: /^Drill passed: .*web1/ },
  { page: 'docs/es/by-hand.md', report: /^Simulacro superado: .*web1/ },
]

test.concurrent.for(guides)(
  'the lines of $page lead from three hosts to a passed drill',
  async ({ page, report }, { expect, onTestFinished }) => {
    const tours = readTours(page)
    expect([...tours.keys()]).toEqual([labOptions])
    const chat = await startLab(labOptions, onTestFinished)

    const titles: string[] = []
    for (const line of tours.get(labOptions)!) {
      const { title, state, error } = await typeLine(chat, line)
      expect(error, line).toBeUndefined()
      expect(['ok', 'info', 'warning'], `${line}: ${title}`).toContain(state)
      titles.push(title)
    }

    expect(titles.at(-1)).toMatch(report)
  },
)
