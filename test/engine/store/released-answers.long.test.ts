/**
 * Programs that read the answers of an earlier release keep working. releases/record-answers.ts writes the recordings.
 */

import { readFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { withFormerLabels } from '../../../src/chat/web/former-labels.ts'
import { forPeople, type Message, withTextForPrograms } from '../../../src/core/message.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { readEachOnce } from '../../commands/fixtures/read-each-once.ts'
import {
  type AcceptedDifference,
  contradictions,
  droppedFields,
  releases,
  unrecordedLines,
  wrongAnswers,
} from './releases/accepted-differences.ts'
import { askAll, openExampleCluster, type Recording, readRecording } from './releases/answers.ts'
import { compareAnswers, compareValue } from './releases/compare-answers.ts'

interface Difference {
  line: string
  text: string
}

function compareRights({ rights }: Recording): Difference[] {
  return Object.entries(rights).flatMap(([line, { role, risk }]) => {
    const { command } = readLine(line, catalogue).entry
    const texts = [...compareValue('role', role, command.role), ...compareValue('risk', risk, command.risk)]
    return texts.map((text) => ({ line, text }))
  })
}

function covers({ commands, difference }: AcceptedDifference, { line, text }: Difference): boolean {
  const isSameCommand = commands?.some((command) => line.startsWith(command)) ?? true
  return isSameCommand && difference.test(text)
}

/** Whether a later release answered a line as Quorum does today, in a way that no addition can undo. */
function isContradicted({ line, text }: Difference, earlier: Recording, later: Recording): boolean {
  const laterLine = line.replace(/^host /, 'node ')
  if (text.startsWith('risk: ')) return text.endsWith(` is now "${later.rights[laterLine]?.risk}"`)

  const [before, after] = [earlier.answers[line], later.answers[laterLine]]
  if (!before || !after || !compareAnswers(before, after).includes(text)) return false

  // A question has no job yet, and a row is missing if its first cell has another value.
  if (text.startsWith('key ')) return before.state !== after.state
  return text.startsWith('row ') || text.includes('" is now "')
}

const acceptedDifferences = [...wrongAnswers, ...contradictions, ...droppedFields]

test.each(releases)('the examples of %s are answered as it answered them', async (release) => {
  const recording = await readRecording(release)
  const { harness, close } = await openExampleCluster()
  onTestFinished(close)
  readEachOnce(harness)
  const answers = await askAll(harness, recording.lines)

  const differences = compareRights(recording)
  for (const [line, before] of Object.entries(recording.answers)) {
    for (const text of compareAnswers(before, withFormerLabels(answers[line]!))) differences.push({ line, text })
  }

  const accepted = acceptedDifferences.filter(({ until }) => releases.indexOf(release) <= releases.indexOf(until))
  const laterRecordings = await Promise.all(releases.slice(releases.indexOf(release) + 1).map(readRecording))
  const holds = (entry: AcceptedDifference, found: Difference): boolean =>
    !contradictions.includes(entry) ||
    unrecordedLines.includes(found.line) ||
    laterRecordings.some((later) => isContradicted(found, recording, later))
  const breaks = differences.filter((found) => !accepted.some((entry) => covers(entry, found) && holds(entry, found)))
  const unused = accepted.filter(
    (entry) => entry.until === release && !differences.some((found) => covers(entry, found)),
  )
  expect.soft(breaks.map(({ line, text }) => `${line}: ${text}`)).toEqual([])
  expect.soft(unused, 'accepted differences that no longer occur').toEqual([])
})

test('the changelog names each command with an accepted difference', () => {
  const page = readFileSync('CHANGELOG.md', 'utf8')
  const commands = acceptedDifferences.flatMap((entry) => entry.commands ?? [])
  expect(commands.filter((command) => !page.includes(`\`${command}\``))).toEqual([])
})

describe('a changed card', () => {
  const fields = [{ name: 'Status', value: 'running' }]
  const table = { columns: ['Name', 'Links'], rows: [['pve1', '10.0.0.1']] }
  const card: Message = { title: 'Nodes', state: 'ok', fields, table }

  test.each<[string, Partial<Message>]>([
    ['state: "ok" is now "info"', { state: 'info' }],
    ['field Status is missing', { fields: [] }],
    ['field Status: "running" is now "up"', { fields: [{ name: 'Status', value: 'up' }] }],
    ['column 1: "Links" is now "Id"', { table: { ...table, columns: ['Name', 'Id', 'Links'] } }],
    ['row pve1 is missing', { table: { ...table, rows: [] } }],
  ])('is reported: %s', (difference, change) => {
    expect(compareAnswers(card, { ...card, ...change })).toEqual([difference])
  })

  test('is a contradiction only if a later release had that value, and never for what could be added again', () => {
    const record = (change: Partial<Message>): Recording => ({
      rights: {},
      lines: [],
      answers: { status: { ...card, ...change } },
    })
    const judge = (text: string, later: Partial<Message>) =>
      isContradicted({ line: 'status', text }, record({}), record(later))
    expect(judge('state: "ok" is now "info"', { state: 'info' })).toBe(true)
    expect(judge('state: "ok" is now "info"', {})).toBe(false)
    expect(judge('field Status is missing', { fields: [] })).toBe(false)
  })

  test('gains former labels that people do not see', () => {
    expect(withFormerLabels(card).fields).toMatchObject([...fields, { name: 'State', value: 'running' }])
    expect(forPeople(withFormerLabels(card))).toEqual(card)
  })

  test('may gain a text that people do not see, but not lose it', () => {
    const withText = withTextForPrograms(card)
    expect(forPeople(withText)).toEqual(card)
    expect(compareAnswers(card, withText)).toEqual([])
    expect(compareAnswers(withText, card)).toEqual(['key text is missing'])
  })
})
