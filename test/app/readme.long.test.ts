import { expect, test } from 'vitest'
import { readTours, startLab, typeLine } from '../fixtures/lab-tour.ts'

const tours = readTours('README.md')

test('the README types into a lab of each kind, and no remark stands behind a line', () => {
  expect([...tours.keys()]).toEqual(['', '--scenario empty'])
  for (const lines of tours.values()) {
    expect(lines.length).toBeGreaterThan(4)
    for (const line of lines) expect(line).not.toMatch(/\s{2}|#/)
  }
})

test.concurrent.for([...tours])(
  'every line works as printed, in its order: npm run lab %s',
  async ([options, lines], { expect, onTestFinished }) => {
    const chat = await startLab(options, onTestFinished)
    for (const line of lines) {
      const { title, state, error } = await typeLine(chat, line)
      expect(error, line).toBeUndefined()
      expect(['ok', 'info', 'warning'], `${line}: ${title}`).toContain(state)
    }
  },
)
