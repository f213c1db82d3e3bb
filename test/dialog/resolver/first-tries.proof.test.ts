/**
 * Types labelled lines into the real dispatch. A line is served if its answer or one of its buttons is a command that
 * was meant.
 */

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { listOfferedLines } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { freezeCluster } from '../../commands/fixtures/read-each-once.ts'
import { inWholeRun, sample } from '../../sample.ts'
import { answeredLine, isMeant, parse } from './labels.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph' })
  for (const name of ['luis', 'carlos']) {
    const card = await harness.say(`team add ${name} role:operator`, 'admin')
    if (card.actions?.some(({ id }) => id === 'confirm')) await harness.click(card.key, 'confirm', 'admin')
  }
  expect(harness.access.people.map(({ name }) => name)).toEqual(['ana', 'luis', 'carlos'])
  await freezeCluster(harness)
})
afterAll(() => harness.close())

async function play(file: string) {
  const rows = readFileSync(`test/dialog/resolver/${file}`, 'utf8').split('\n')
  const cases = sample(rows, { oneIn: 3, salt: 'first tries' })
    .filter((row) => row !== '' && !row.startsWith('#'))
    .map((row) => row.split('\t') as [string, string])
  const unserved: string[] = []
  const wrongChanges: string[] = []

  for (const [typed, meant] of cases) {
    harness.forgetLanguages()
    harness.conversations.forget()
    harness.enqueued.length = 0
    harness.pages.sent.length = 0
    const card = await harness.say(typed, 'admin')
    const labels = meant.split(' | ')

    const buttons = [...listOfferedLines(card), ...(card.actions?.flatMap(({ line }) => line ?? []) ?? [])]
    const offered = card.kind === 'offer' || card.error?.code === 'unknown-command-near' ? buttons : []
    const pages = harness.pages.sent.map(({ request }) => `page ${request.personName}`)
    const changes = [...offered, ...pages, ...harness.enqueued.map(({ line }) => line)].filter(
      (line) => parse(line)?.command.risk !== 'reads',
    )
    // A form for the right command is no wrong change, although it still asks for a value that was typed.
    const isRight = (line: string) => isMeant(line, labels) || labels.some((label) => isMeant(label, [line]))
    wrongChanges.push(...changes.filter((line) => !isRight(line)).map((line) => `${typed}: ${line}`))

    const lines = [answeredLine(typed, card), ...buttons]
    const isServed = meant === 'none' ? changes.length === 0 : lines.some((line) => isMeant(line, labels))
    if (!isServed) unserved.push(`${typed}: ${card.title} [${buttons}]`)
  }

  // Held-out lines that fail are not printed, because reading them leads to tuning to them.
  const servedCount = cases.length - unserved.length
  process.stdout.write(
    [...(file === 'tuned.tsv' ? unserved : []), `${file}: ${servedCount} of ${cases.length} served\n`].join('\n'),
  )
  return { servedShare: 1 - unserved.length / cases.length, wrongChanges }
}

test.each(['tuned.tsv', ...inWholeRun('held-out.tsv')])(
  'of the lines in %s, 85 in 100 are served, and none offers a wrong change',
  async (file) => {
    const { servedShare, wrongChanges } = await play(file)

    expect(wrongChanges).toEqual([])
    expect(servedShare).toBeGreaterThanOrEqual(0.85)
    expect(harness.reported).toEqual([])
  },
)

test('an offered drill is asked about once', async () => {
  const card = await harness.say('simular la caída de pve3', 'admin')

  expect(card.title).toMatch(/^¿Apagar pve3 como simulacro\?$/)
})

test('without any incident, "why did i get paged" says so', async () => {
  const card = await harness.say('why did i get paged')

  expect(card.error).toMatchObject({ code: 'unknown-incident', says: 'There is no such incident.' })
})

test.each([
  ['resumen de las últimas 6 horas', 'recap since:6h'],
  ['resumen de anoche', 'recap since:last-night'],
])('"%s" begins like the daily brief, and is a question about the past', async (typed, meant) => {
  const card = await harness.say(typed, 'admin')

  expect(isMeant(answeredLine(typed, card), [meant]), card.text).toBe(true)
})

test('a wrong time of the daily brief keeps its own refusal', async () => {
  const card = await harness.say('resumen 25:00', 'admin')

  expect(card.error?.code).toBe('bad-brief-time')
})
