/** Checks that a refusal says each thing once, in few words, and that its highlighted button does what was asked. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { omitRepeatedParts } from '../../src/core/cards/shown-error.ts'
import type { Language } from '../../src/core/language.ts'
import type { Message } from '../../src/core/message.ts'
import { withWordedButtons } from '../../src/syntax/labels/buttons.ts'
import { spellLine } from '../../src/syntax/spell-line.ts'
import { spellMessage } from '../../src/syntax/spell-message.ts'
import { openExampleHarness } from '../commands/fixtures/example-harness.ts'
import { type CommandHarness, catalogue } from '../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openExampleHarness()
})
afterAll(() => harness.close())

/** Types a line, and returns its card as the chat gets it. */
async function say(line: string, language: Language = 'en'): Promise<Message & { key: string }> {
  harness.forgetLanguages()
  const card = await harness.say(line, 'admin', language)
  return { ...spellMessage(withWordedButtons(card, language, catalogue), language, catalogue), key: card.key }
}

/** Returns the ways in which the card of a refused line is too long or repeats itself. */
function listFaults(typed: string, card: Message): string[] {
  const { title, actions = [] } = card
  const { says, hint } = omitRepeatedParts(card)!
  const labels = actions.map(({ label }) => label)
  const faults: string[] = []

  if (title === typed || title.length > 100) faults.push(`has the title "${title}"`)
  if (says.includes(title)) faults.push('repeats its title')
  if (actions.length > 4) faults.push('has more than four buttons')
  if (actions.length > 0 && actions.filter(({ style }) => style).length !== 1) faults.push('has no one main button')
  if (new Set(labels).size < labels.length) faults.push('has a label twice')

  const printed = [title, says, hint, card.text, card.request?.line].join('\n')
  for (const { label, line = '' } of actions) {
    if (label.split(' ').length > 7 || label.length > 36) faults.push(`has the long label "${label}"`)
    if (label === line) faults.push(`has a command as the label "${label}"`)
    if (hint === line) faults.push(`prints the command of "${label}"`)
    if (line.includes(' ') && printed.split(line).length > 2) faults.push(`prints "${line}" twice`)
  }
  return faults
}

const refusedExamples = catalogue.entries
  .filter(({ path, file }) => path === file)
  .flatMap(({ command }) => command.examples)
  .flatMap(({ input, refuses }) => (refuses ? [input] : []))

test.each(['en', 'es'] as const)('no refused example repeats itself or has a long label (%s)', async (language) => {
  const faults: string[] = []
  for (const input of refusedExamples) {
    const typed = spellLine(input, language, catalogue)
    const card = await say(typed, language)
    faults.push(...listFaults(typed, card).map((fault) => `${typed}: ${fault}`))
  }

  expect(faults).toEqual([])
  expect(refusedExamples.length).toBeGreaterThan(200)
})

test.each([
  ['vm set ap1 memory:3G cores:2', 'Use app1 instead', 'vm set app1 memory:3G cores:2'],
  ['vm set app1 memroy:3G cores:2', 'Use memory 3G instead', 'vm set app1 memory:3G cores:2'],
  ['vm create x1 iso:debain-12.iso cores:2', 'Use debian-12.iso instead', 'vm create x1 iso:debian-12.iso cores:2'],
  ['vm create x1 image:debain-13 cores:2', 'Use Debian 13 instead', 'vm create x1 image:debian-13 cores:2'],
  [
    'vm create x1 template:debian-12-templat',
    'Use debian-12-template instead',
    'vm create x1 template:debian-12-template',
  ],
  ['vm create x1 disk:Storag:8G at:22:00', 'Use Storage instead', 'vm create x1 disk:Storage:8G at:22:00'],
  ['vm create pev2 node:pev2', 'Use pve2 instead', 'vm create pev2 node:pve2'],
  ['vm create x1 user:ana', 'Use Debian 13', 'vm create x1 user:ana image:debian-13'],
  ['vm create x1 iso:debian-12.iso user:ana', 'Use Debian 13 instead', 'vm create x1 user:ana image:debian-13'],
  ['vm clone web1 name:web7 full:false', 'Full clone', 'vm clone web1 name:web7 full:true'],
  ['vm rollback app1 day:2020-12-24', 'Use clean, without day', 'vm rollback 120 clean'],
  ['ha set db1 state:stopped', 'Add 101 to HA', 'ha add 101 state:stopped'],
])('%s offers "%s", which keeps the other arguments', async (typed, label, line) => {
  const { actions = [] } = await say(typed)
  expect(actions.find((action) => action.line === line)?.label, JSON.stringify(actions)).toBe(label)
})

test('the answer to "Did you mean" is the main button, and runs the corrected line', async () => {
  const card = await say('vm set ap1 memory:3G cores:2')
  expect(card.title).toBe('There is no VM or container "ap1" in main')
  expect(omitRepeatedParts(card)).toMatchObject({ says: 'Did you mean app1?', hint: '' })

  await harness.click(card.key, card.actions!.find(({ style }) => style)!.id, 'admin')
  expect(harness.enqueued.at(-1)?.values).toEqual({ guest: 'app1', memory: '3G', cores: '2' })
})

test('the way around a warning keeps the group that was asked for', async () => {
  const { error } = await say('ha group set ha-rule guests:db1')
  expect(error?.hint).toContain('`ha group set ha-rule guests:db1 anyway:true`')
  expect(error?.hint).not.toContain('ha add')
})

test('among equally likely corrections, none is the main button', async () => {
  const { actions = [] } = await say('vm migrate web1 pve9', 'es')
  expect(actions.map(({ label, style }) => [label, style])).toEqual([
    ['Mejor usar pve1', undefined],
    ['Mejor usar pve2', undefined],
    ['Mejor usar pve3', undefined],
    ['Ver los nodos', 'primary'],
  ])
})

test('the refusal of a sentence says which command it was read as', async () => {
  const [sentence, command] = [await say('please start web1'), await say('vm start web1')]
  expect([sentence.request?.line, command.request]).toEqual(['vm start web1', undefined])
})
