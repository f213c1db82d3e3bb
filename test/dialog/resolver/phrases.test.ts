import { expect, test } from 'vitest'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { wordingsOf } from '../../../src/dialog/resolver/phrase-index.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { argumentFaults, assignArguments } from '../../../src/syntax/parse.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'
import { fillPlaces, findChangesOfferedFor, firstOrders, withPhrases } from './phrases.ts'

test.each(withPhrases.map((entry) => [entry.path, entry] as const))('each phrase of %s leads to it', (_, entry) => {
  const misread = wordingsOf(entry).flatMap(({ text }) => {
    const typed = fillPlaces(text)
    const { verdict, readings } = interpret(typed, catalogue, inventory)
    const own = readings.find((reading) => reading.entry.file === entry.file)
    if (verdict !== 'sure' || !own) return `${typed}: ${verdict} ${readings.map(({ line }) => line)}`

    const faults = argumentFaults(assignArguments(readLine(own.line, catalogue).rest, entry.command), entry.command)
    return faults.filter(({ code }) => code !== 'missing-argument').map(({ message }) => `${typed}: ${message}`)
  })

  expect(misread).toEqual([])
})

test('the first phrase of a change leads to no change once it is negated, hypothetical or asked about the past', () => {
  expect(firstOrders.length).toBeGreaterThan(50)
  expect(firstOrders.flatMap(findChangesOfferedFor)).toEqual([])
})
