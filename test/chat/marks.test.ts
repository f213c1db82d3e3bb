import { describe, expect, test } from 'vitest'
import { buildDrawings } from '../../src/chat/discord/drawings.ts'
import { modal } from '../../src/chat/discord/modal.ts'
import { render as forDiscord, renderShort } from '../../src/chat/discord/render.ts'
import { render as forSlack, renderPlain } from '../../src/chat/slack/render.ts'
import type { Message } from '../../src/core/message.ts'
import { tableOf } from '../../src/core/table.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { textsIn as discordTextsIn } from '../stand-ins/discord/index.ts'
import { textsIn } from '../stand-ins/slack/index.ts'

const english = { language: 'en' } as const
const card = (parts: Partial<Message>): Message => ({ title: 'Card', state: 'info', ...parts })
const inSlack = (parts: Partial<Message>) => forSlack(card(parts), 'c-1', english).blocks.slice(1)
const inDiscord = (parts: Partial<Message>) =>
  discordTextsIn(forDiscord(card(parts), 'c-1', english).components).slice(1)

const fields: Message['fields'] = [
  { name: 'Job', value: 'j-0123456789', short: 'j-0123', weight: 'detail' },
  { name: 'State', value: 'running', tone: 'good' },
  { name: 'Memory', value: '62 %', percent: 62 },
]
const table = tableOf(
  ['Name', 'State', 'VMID', 'CPU'],
  [['web1', { text: 'stopped', tone: 'off' }, '100', { text: '0 %', percent: 0 }]],
)
const request = { by: 'Ana <@U1>', line: 'note i-1 `x` <!channel>' }

test('an acknowledged incident has its own icon and colour, unless it counts down to a shutdown', () => {
  const open = card({ state: 'failed', incidentState: 'open' })
  const acknowledged: Message = { ...open, incidentState: 'acknowledged' }
  const countdown = { ...acknowledged, countdownEndsAt: '2027-01-01T00:00:00Z' }
  const titles = [open, acknowledged, countdown].map((message) => forSlack(message, 'i-1', english).text)
  expect(titles).toEqual(['❌ Card', '👀 Card', '❌ Card'])

  expect(forDiscord(acknowledged, 'i-1', english).components).toMatchObject([
    { accent_color: 0x3498db, components: [{ content: '**👀 Card**' }] },
  ])
})

describe('in Slack', () => {
  test('fields have their dot and bar, and details follow in small type', () => {
    expect(inSlack({ fields })).toMatchObject([
      { fields: [{ text: '*State*\n🟢 running' }, { text: '*Memory*\n▰▰▰▱▱ 62 %' }] },
      { type: 'context', elements: [{ text: '*Job* j-0123' }] },
    ])
  })

  test.each(['Power on pve1.', 'HA restarts web1 on another node in 2 to 4 minutes', 'web1\ndb1'])(
    '%j gets the whole width, in its place',
    (value) => {
      const short = { name: 'Node', value: 'pve1' }
      expect(inSlack({ fields: [short, { name: 'Next', value }, short] })).toMatchObject([
        { fields: [{}] },
        { text: { text: `*Next*\n${value}` } },
        { fields: [{}] },
      ])
    },
  )

  test('a table begins with its leading columns, and all of them wrap', () => {
    const [block] = inSlack({ table })
    expect(textsIn(block)).toEqual(['Name', 'State', 'VMID', 'CPU', 'web1', '⚪ stopped', '100', '▱▱▱▱▱ 0 %'])
    expect(block).toMatchObject({ column_settings: Array(4).fill({ is_wrapped: true }) })
  })

  test('columns that do not fit are named', () => {
    const columns = Array.from({ length: 22 }, (_, index) => `c${index}`)
    expect(textsIn(inSlack({ table: { columns, rows: [] } })).at(-1)).toBe('Columns not shown: c20, c21')
  })

  test('the person and the command are text, never a mention', () => {
    expect(inSlack({ request })).toMatchObject([
      { elements: [{ type: 'plain_text', text: 'Ana <@U1>:' }, { text: "`note i-1 'x' &lt;!channel&gt;`" }] },
    ])
  })

  test('a card whose blocks are refused still has its values and its request', () => {
    expect(renderPlain(card({ fields, table, request })).text.split('\n')).toEqual([
      'ℹ️ Card',
      'State: 🟢 running',
      'Memory: ▰▰▰▱▱ 62 %',
      'Job: j-0123',
      'Name: web1 · State: ⚪ stopped · VMID: 100 · CPU: ▱▱▱▱▱ 0 %',
      "Ana &lt;@U1&gt;: `note i-1 'x' &lt;!channel&gt;`",
    ])
  })
})

describe('in Discord', () => {
  test('fields have their dot and bar, and details follow in small type', () => {
    expect(inDiscord({ fields })).toEqual(['**State** 🟢 running\n**Memory** ▰▰▰▱▱ 62 %', '-# **Job** j-0123'])
  })

  test('a table with dots or bars is a list in which each value has its heading', () => {
    expect(inDiscord({ table })).toEqual(['-# Name\n**web1**\nState: ⚪ stopped · VMID: 100 · CPU: ▱▱▱▱▱ 0 %'])
  })

  test('a table that is wider than a phone is a list, with times in the reader’s zone', () => {
    const rows = [
      [timestampMarkup(60_000, { language: 'en', tz: 'UTC' }, 'time'), 'web1 was recovered on pve2 after 73 s'],
    ]
    expect(inDiscord({ table: { columns: ['When', 'What'], rows } })).toEqual([
      '-# When · What\n**<t:60:t>** · web1 was recovered on pve2 after 73 s',
    ])
  })

  test('rows that do not fit are counted, and a file has all of them with their full IDs', () => {
    const rows = Array.from({ length: 500 }, (_, i) => [
      { text: `j-${i}-full`, short: `j-${i}`, tone: 'good' as const },
    ])
    const long = tableOf(['Job'], rows)
    const lines = inDiscord({ table: long })[0]!.split('\n').slice(1)

    expect(lines.pop()).toBe(`and ${500 - lines.length} more`)
    expect(String(buildDrawings(card({ table: long }), 'c-1', english)[0]!.files![0]!.data)).toContain('j-499-full')
  })

  test('the person and the command are text, also on a full card', () => {
    const log = Array(900).fill('a line of the log')
    expect(inDiscord({ request, log }).at(-1)).toBe("-# Ana \\<@U1>: `note i-1 'x' <!channel>`")
  })

  test('a card that Discord refuses still has its values and its request, unless it is for one person', () => {
    const shortFor = (person: string | undefined) =>
      discordTextsIn(renderShort(card({ fields, request }), 'c-1', person, english).components).join()

    expect(shortFor(undefined)).toMatch(/State: 🟢 running.*\n-# Ana/s)
    expect(shortFor('42')).toBe('<@42> ℹ️ Card')
  })
})

test('Discord shows `/pve line:…` as it is typed', () => {
  const line = '/pve line:drill done'
  expect(inDiscord({ text: line, request: { by: 'Ana', line } })).toEqual([line, `-# Ana: \`${line}\``])
})

test('in Discord a refusal for a missing role keeps its button, also if it cannot be private', () => {
  const error = { code: 'not-allowed', says: 'You need the role admin.', hint: '' }
  const refusal = card({ state: 'refused', error, actions: [{ id: 'retry', label: 'Ask an admin' }] })
  expect(JSON.stringify(renderShort(refusal, 'c-1', '42', english))).toContain('Ask an admin')
})

test('Discord’s dialog has the five fields that are not advanced', () => {
  const formFields = [...'abcdefg'].map((name, index) => ({
    name,
    label: name,
    type: 'text' as const,
    required: name === 'a',
    isAdvanced: index >= 5,
  }))

  expect(modal('Form', 'form.submit:c-1', formFields).components).toMatchObject(
    [...'abcde'].map((label) => ({ label })),
  )
})
