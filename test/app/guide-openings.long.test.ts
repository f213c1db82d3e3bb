/**
 * Types the opening of each guide, which is the text before its first section, into a lab of its own.
 * `LAB_CARDS=1` prints the cards, for somebody who writes a guide.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { startLab, typeLine } from '../fixtures/lab-tour.ts'
import { readOrder } from './read-order.ts'

const docs = new URL('../../docs/', import.meta.url)

/** It opens with a line for the shell and has no chat. app/check/check.long.test.ts runs that line. */
const withoutChat = 'check.md'
const guides = readdirSync(new URL('guide', docs)).filter((name) => name !== withoutChat)

/** The guides go on from the README's tour, unless they start a lab with options. */
const tourLines = ['/pve vm create name:web1 node:pve1 iso:debian-12.iso', '/pve vm start web1', '/pve ha add web1']

function readOpening(page: string) {
  const [opening = ''] = readFileSync(new URL(page, docs), 'utf8').split(/^## /m)
  const lines = [...opening.matchAll(/`(\/pve [^`\n]+)`|^ *(\/pve .+)$/gm)].map(([, span, row]) => (span ?? row)!)
  return { labOptions: /npm run lab -- ([^`\n]+)/.exec(opening)?.[1], lines }
}

/** The Spanish word for all guests stays in the order, since a guest could have that name. */
const listOrders = (lines: string[]) =>
  lines.filter((line) => line !== '/pve idioma es').map((line) => readOrder(line.replace(/\btodos\b/, 'all')))

test.for(guides)('the opening lines of %s work as printed', async (name, { onTestFinished }) => {
  const { labOptions, lines } = readOpening(`guide/${name}`)
  expect(lines, 'the lines before the first section').not.toEqual([])

  const chat = await startLab(labOptions ?? '', onTestFinished)
  for (const line of labOptions ? lines : [...tourLines, ...lines]) {
    const card = await typeLine(chat, line)
    if (process.env.LAB_CARDS && lines.includes(line)) console.log(line, JSON.stringify(card))
    expect(card.error, line).toBeUndefined()
    expect(card.state, `${line}: ${card.title}`).not.toBe('failed')
  }
})

test.for(guides.filter((name) => existsSync(new URL(`es/${name}`, docs))))(
  'the Spanish %s opens with the same orders',
  (name) => {
    const [english, spanish] = [readOpening(`guide/${name}`), readOpening(`es/${name}`)]

    expect(spanish.labOptions).toBe(english.labOptions)
    expect(listOrders(spanish.lines)).toEqual(listOrders(english.lines))
  },
)
