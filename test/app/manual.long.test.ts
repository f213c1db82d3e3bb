/**
 * Types every chat line of the README and of each guide, in order, into a lab that nothing has prepared.
 * `LAB_CARDS=1` prints the cards, for somebody who writes a page.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, type TestContext, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { readTours, typeLine } from '../fixtures/lab-tour.ts'
import { inWholeRun, isWholeRun } from '../sample.ts'
import { startLocalLab } from './lab/local-lab.ts'
import { readOrder } from './read-order.ts'

const guides = readdirSync('docs/guide')

/** A regular run types the README and one guide. For the others, it checks that each line is understood. */
const typedGuides = isWholeRun ? guides : ['cluster.md']

async function followPage(page: string, { onTestFinished }: TestContext): Promise<Message[]> {
  const cards: Message[] = []
  for (const [options, lines] of readTours(page)) {
    const chat = await startLocalLab(options, onTestFinished)
    for (const line of lines) {
      const card = await typeLine(chat, line)
      if (process.env.LAB_CARDS) process.stdout.write(`${line}\n${JSON.stringify(card)}\n`)
      expect(card.error, line).toBeUndefined()
      expect(card.state, `${line}: ${card.title}`).not.toBe('failed')
      cards.push(card)
    }
  }
  return cards
}

/** The Spanish word for all guests stays in the order, since a guest could have that name. */
const listOrders = (page: string) =>
  [...readTours(page)].map(([options, lines]) => ({
    options,
    orders: lines
      .filter((line) => line.startsWith('/pve ') && line !== '/pve idioma es')
      .map((line) => readOrder(line.replace(/\btodos\b/, 'all'))),
  }))

const listLines = (page: string) => [...readTours(page).values()].flat()
const hasSentence = (page: string) => listLines(page).some((line) => !line.startsWith('/pve '))

test.for([
  ['README.md', /^Drill passed: .*web1/],
  ['docs/es/README.md', /^Simulacro superado: .*web1/],
] as const)('%s works as printed, and its third line is a drill that passes', async ([page, passed], context) => {
  const cards = await followPage(page, context)

  expect(cards[2]?.title).toMatch(passed)
  expect(cards.filter(({ state }) => state === 'waiting')).toEqual([])
  expect(hasSentence(page)).toBe(true)

  const blocks = [...readFileSync(page, 'utf8').matchAll(/^```(\w*)\n([\s\S]*?)\n```$/gm)]
  const printedLines = blocks.flatMap(([, kind, body]) => (kind === 'sh' || kind === 'text' ? [] : body!.split('\n')))
  expect(listLines(page), 'no line was left out').toEqual(printedLines)
})

// A twin gives the same orders, so it needs a lab of its own only for its sentences.
test.for([
  ...typedGuides.map((name) => `docs/guide/${name}`).filter((page) => listLines(page).length > 0),
  ...inWholeRun(...guides.map((name) => `docs/es/${name}`).filter(hasSentence)),
])('%s works as printed', async (page, context) => {
  await followPage(page, context)
})

test.runIf(isWholeRun)('docs/es/cluster.md leads from three hosts to a passed drill', async (context) => {
  const cards = await followPage('docs/es/cluster.md', context)

  expect(cards.map(({ title }) => title)).toContainEqual(expect.stringMatching(/^Simulacro superado: .*web1/))
})

test.for(guides)('docs/es/%s gives the orders of its English twin', (name) => {
  expect(listOrders(`docs/es/${name}`)).toEqual(listOrders(`docs/guide/${name}`))
})
