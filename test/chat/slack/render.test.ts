import { describe, expect, test } from 'vitest'
import { selectOptions } from '../../../src/chat/slack/modal.ts'
import { render } from '../../../src/chat/slack/render.ts'
import { cut, cutEscaped, readDirectMessage, readMention } from '../../../src/chat/slack/texts.ts'
import { blockProblems, textsIn } from '../../stand-ins/slack/index.ts'

import { expectFormsWithinLimits, expectMessagesWithinLimits } from './random-cards.ts'

const english = { language: 'en' } as const
const simulated = { language: 'en', simulated: 'SIMULATED' } as const

describe('rendering for Slack', () => {
  test('20 messages at their worst stay inside every limit, and nothing in them is a mark of Slack’s', () => {
    expectMessagesWithinLimits(20)
  })

  test('500 guests are one table; what does not fit is counted', () => {
    const rows = Array.from({ length: 500 }, (_, i) => [String(100 + i), `guest-${i}`, 'pve1', 'running'])
    const { blocks } = render(
      { title: 'Machines', state: 'info', table: { columns: ['VMID', 'Name', 'Node', 'State'], rows } },
      'c',
      { language: 'es' },
    )
    const table = blocks.find(({ type }) => type === 'table') as { rows: { text: string }[][] }
    expect(table.rows).toHaveLength(100)
    expect(table.rows.at(-1)![0]!.text).toBe('y 402 más')
    expect(blockProblems(blocks)).toEqual([])
  })

  test('so are the fields and the lines of a log that do not fit', () => {
    const fields = Array.from({ length: 40 }, (_, i) => ({ name: `Field ${i}`, value: 'x'.repeat(i < 9 ? 1 : 900) }))
    const log = Array.from({ length: 900 }, (_, i) => `line ${i}`)
    const texts = textsIn(render({ title: 'Drill', state: 'ok', fields }, 'c', english).blocks)
    const shown = texts.filter((text) => text.startsWith('*Field')).length
    expect(texts).toContain(`and ${40 - shown} more`)
    const [, lines] = textsIn(render({ title: 'Log', state: 'ok', log }, 'c', english).blocks)
    expect(lines).toMatch(/^```\(\d+ earlier lines\)\nline [\s\S]*\nline 899```$/)
  })

  test('a text is cut between the characters that people see, never within an escape', () => {
    expect(cut('👩‍👩‍👧‍👦👩‍👩‍👧‍👦', 12)).toBe('👩‍👩‍👧‍👦…')
    expect(cutEscaped('a<b', 100)).toBe('a&lt;b')
    expect(cutEscaped('<<<', 10)).toBe('&lt;&lt;…')
    expect(cut('abc', 3)).toBe('abc')
  })

  test('what is simulated says so', () => {
    expect(textsIn(render({ title: 'x', state: 'ok' }, 'c', simulated).blocks)).toContain('*SIMULATED*')
  })
})

describe('a form', () => {
  test('10 forms at their worst are modals that Slack opens', () => {
    expectFormsWithinLimits(10)
  })

  test('what is typed is always offered, also where the list is longer than Slack takes', () => {
    const list = Array.from({ length: 300 }, (_, i) => ({ value: `iso-${i}`, label: `iso-${i}` }))
    const offered = selectOptions(list, 'iso')
    expect(offered).toHaveLength(100)
    expect(offered.at(-1)!.value).toBe('iso')
    expect(
      selectOptions(list, 'iso-7')
        .map(({ value }) => value)
        .filter((value) => value === 'iso-7'),
    ).toHaveLength(1)
    expect(selectOptions([], '')).toEqual([])
  })
})

describe('a mention', () => {
  const ask = (text: string) => readMention(text, 'U0BOT')
  test('orders what stands after it, unless it stands in code or ends a sentence', () => {
    expect(ask('<@U0BOT> vm list')).toBe('vm list')
    expect(ask('  <@U0BOT>   vm show &lt;a&gt; <http://x.y|x.y>')).toBe('vm show <a> x.y')
    expect(ask('please <@U0BOT> status')).toBe('status')
    expect(ask('<@U0BOT>')).toBe('')
    expect(ask('thanks <@U0BOT>')).toBeUndefined()
    expect(ask('`<@U0BOT> vm delete web1`')).toBeUndefined()
    expect(ask('```\n<@U0BOT> vm delete web1\n```')).toBeUndefined()
    expect(ask('<@U0OTHER> vm list')).toBeUndefined()
  })

  test.each([
    '<@U0BOT>: vm list',
    '<@U0BOT>,vm list',
    '*<@U0BOT>* vm list',
    '<@U0BOT|quorum> — vm list',
    'hey <@U0BOT>! vm list',
  ])('may address the bot with punctuation, also in a direct message: %s', (text) => {
    expect([ask(text), readDirectMessage(text, 'U0BOT')]).toEqual(['vm list', 'vm list'])
  })

  test('within the arguments of a direct message stays text', () => {
    const text = 'incident note i-1 I asked <@U0BOT> vm stop web1'
    expect(readDirectMessage(text, 'U0BOT')).toBe(text)
  })
})
