import { expect, onTestFinished, test } from 'vitest'
import { readTours, startLab, typeLine } from '../fixtures/lab-tour.ts'
import { readOrder } from './read-order.ts'

const labOptions = '--scenario empty'

function readGuide(page: string): string[] {
  const tours = readTours(page)
  expect([...tours.keys()]).toEqual([labOptions])
  return tours.get(labOptions)!
}

test('the lines of docs/es/by-hand.md lead from three hosts to a passed drill', async () => {
  const chat = await startLab(labOptions, onTestFinished)

  const titles: string[] = []
  for (const line of readGuide('docs/es/by-hand.md')) {
    const { title, state, error } = await typeLine(chat, line)
    expect(error, line).toBeUndefined()
    expect(['ok', 'info', 'warning'], `${line}: ${title}`).toContain(state)
    titles.push(title)
  }

  expect(titles.at(-1)).toMatch(/^Simulacro superado: .*web1/)
})

test('the lines of docs/guide/by-hand.md give the same orders', () => {
  const [languageLine, ...spanishLines] = readGuide('docs/es/by-hand.md')

  expect(languageLine).toBe('/pve idioma es')
  expect(readGuide('docs/guide/by-hand.md').map(readOrder)).toEqual(spanishLines.map(readOrder))
})
