/**
 * Fuzz tests for the Slack renderer, shared by its short and long test files. They build messages and forms from
 * hostile text, and check that the result stays within Slack's limits and that markup in messages is escaped.
 */
import { expect } from 'vitest'
import { modal } from '../../../src/chat/slack/modal.ts'
import { render } from '../../../src/chat/slack/render.ts'
import type { Action, FormField, Message, State } from '../../../src/core/message.ts'
import { blockProblems, viewProblems } from '../../stand-ins/slack/index.ts'

const english = { language: 'en' } as const
const simulated = { language: 'en', simulated: 'SIMULATED' } as const

/**
 * Creates a seeded random generator, so that failures are reproducible. `upTo` is inclusive, and `one` picks an item.
 */
function createRandom(seed: number) {
  let state = seed
  const next = () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
  const upTo = (limit: number) => Math.floor(next() * (limit + 1))
  return { upTo, one: <T>(items: readonly T[]): T => items[upTo(items.length - 1)]! }
}

/** Awkward text that could appear in a cluster's names, comments and logs. */
const pieces = [
  'web-1',
  '<!channel>',
  '<!subteam^S1>',
  '<@U1>',
  '@everyone @here',
  '<https://evil.example|click here>',
  '&amp;&lt;',
  '&&&&<<<<>>>>',
  '```',
  '`*_~`',
  '👩‍👩‍👧‍👦🇪🇨',
  'مرحبا بالعالم',
  '\u202Egnp.exe',
  'e\u0301\u0301\u0301',
  '\u0000\u0007\u001b[31m',
  'line\nbreak\r\n',
  'a'.repeat(4096),
  '<'.repeat(4096),
  '👩‍👩‍👧‍👦'.repeat(600),
  '',
  ' ',
]

const states: State[] = ['info', 'queued', 'running', 'waiting', 'ok', 'warning', 'failed', 'refused', 'stale']

function randomMessage(seed: number): Message {
  const { upTo, one } = createRandom(seed)
  const text = () => Array.from({ length: upTo(4) }, () => one(pieces)).join(one(['', ' ']))
  const many = <T>(limit: number, make: () => T): T[] => Array.from({ length: upTo(limit) }, make)
  const actions = (['confirm', 'cancel', 'approve', 'reject', 'retry', 'log'] as const).slice(0, upTo(6))
  // Mostly use the short pieces in table cells.
  const cell = () => (upTo(20) ? one(pieces.slice(0, 14)) : text())
  const imageUrls = ['https://x.example/a.png', 'data:image/png;base64,AA==', 'javascript:1']
  const isIncluded = () => upTo(1) === 1

  const card: Message = { title: text(), state: one(states) }
  if (isIncluded()) card.text = text()
  if (isIncluded()) card.fields = many(50, () => ({ name: text(), value: text() }))
  if (isIncluded()) card.table = { columns: many(25, text), rows: many(500, () => many(25, cell)) }
  if (isIncluded()) card.progress = { step: upTo(9), of: 9, percent: upTo(300) - 100, label: text() }
  if (isIncluded()) card.log = many(200, text)
  if (isIncluded()) card.error = { code: 'x', says: text(), hint: text(), raw: text() }
  if (upTo(3) === 0) card.image = { alt: text(), url: one(imageUrls) }
  card.actions = actions.map((id): Action => ({ id, label: text(), style: one(['primary', 'danger']) }))
  return card
}

export function expectMessagesWithinLimits(count: number): void {
  for (let seed = 0; seed < count; seed++) {
    const { text, blocks } = render(randomMessage(seed), 'c-12345678901234567890', seed % 2 ? simulated : english)
    expect(blockProblems(blocks), `seed ${seed}`).toEqual([])
    expect(text.trim()).not.toBe('')
    expect(Buffer.byteLength(text)).toBeLessThan(4000)
    expect(JSON.stringify(blocks)).not.toContain('\u202E')
    const mrkdwnTexts = blocks.flatMap((block) => (block.type === 'table' ? [] : mrkdwnIn(block)))
    // No `mrkdwn` text may contain an unescaped `<`, `>` or `&`.
    expect(
      mrkdwnTexts.filter((mrkdwn) => /[<>]|&(?!amp;|lt;|gt;)/.test(mrkdwn)),
      `seed ${seed}`,
    ).toEqual([])
  }
}

export function expectFormsWithinLimits(count: number): void {
  for (let seed = 0; seed < count; seed++) {
    const { upTo, one } = createRandom(seed)
    const text = () => one(pieces)
    const fields = Array.from({ length: upTo(60) }, (_, i): FormField => {
      const options = Array.from({ length: upTo(150) }, (_, n) => ({
        value: `${n}${text().slice(0, 200)}`,
        label: text(),
      }))
      const field: FormField = {
        name: `arg${i}`,
        label: text(),
        type: one(['text', 'secret', 'number', 'boolean', 'select']),
        required: upTo(1) === 1,
      }
      if (upTo(1) === 1) field.options = options
      if (upTo(1) === 1) field.value = one([text(), options[0]?.value ?? 'x', 'true'])
      return field
    })
    // Boolean fields always offer their own two choices, so remove any options.
    for (const field of fields) if (field.type === 'boolean') delete field.options
    const completes = fields.filter(() => upTo(3) === 0).map(({ name }) => name)
    const view = modal(
      { card: 'c-1', title: text(), text: text(), fields, completes, labels: { submit: text(), cancel: text() } },
      'slack:C1',
    )
    expect(viewProblems(view), `seed ${seed}`).toEqual([])
    expect(JSON.stringify(view)).not.toContain('secret')
  }
}

/** Collects the texts that Slack parses as `mrkdwn`, and asserts that each is marked `verbatim`. */
function mrkdwnIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(mrkdwnIn)
  if (value === null || typeof value !== 'object') return []
  const { type, text, verbatim } = value as { type?: string; text?: unknown; verbatim?: boolean }
  if (type === 'mrkdwn') {
    expect(verbatim).toBe(true)
    return [text as string]
  }
  return Object.values(value).flatMap(mrkdwnIn)
}
