import { describe, expect, test } from 'vitest'
import { ReplyParser } from '../../../../src/features/power/nut/reply.ts'
import { interpretVariables } from '../../../../src/features/power/nut/status.ts'

const interpret = (variables: Record<string, string>) => interpretVariables(new Map(Object.entries(variables)))

describe('the status of a UPS', () => {
  test.each([
    ['OL', 'mains', false],
    ['OL CHRG LB', 'mains', true],
    ['ALARM OL RB ECO', 'mains', false],
    ['OL DISCHRG', 'mains', false],
    ['OB DISCHRG', 'battery', false],
    ['OB LB', 'battery', true],
    ['OB CAL LB', 'calibration', true],
    ['OL CAL', 'calibration', false],
  ])('%s means %s', (status, source, isBatteryLow) => {
    expect(interpret({ 'ups.status': status })).toEqual({ state: 'read', source, isBatteryLow })
  })

  test('a forced shutdown counts as a low battery, also with the mains on', () => {
    expect(interpret({ 'ups.status': 'FSD OL' })).toEqual({
      state: 'read',
      source: 'battery',
      isBatteryLow: true,
      isForcedShutdown: true,
    })
  })

  test.each([
    ['OL OB LB', 'unreadable'],
    ['LB', 'unreadable'],
    ['OBSOLETE', 'unreadable'],
    ['', 'unreadable'],
    ['WAIT', 'stale'],
    ['OL OFF', 'switched-off'],
    ['OB LB OFF', 'switched-off'],
  ])('"%s" is unknown', (status, fault) => {
    expect(interpret({ 'ups.status': status, 'battery.runtime': '5' })).toEqual({ state: 'unknown', fault })
  })

  test('a runtime without a status is unknown', () => {
    expect(interpret({ 'battery.runtime': '5' })).toEqual({ state: 'unknown', fault: 'unreadable' })
  })
})

describe('charge and runtime', () => {
  test('are read with decimals and leading zeros', () => {
    const reading = interpret({ 'ups.status': 'OB', 'battery.charge': '095', 'battery.runtime': '612.40' })
    expect(reading).toMatchObject({ chargePercent: 95, runtimeSeconds: 612 })
  })

  test.each(['', '-1', 'NaN', 'n/a', '1e2', '0x10', '4294967295'])('are left out if they are "%s"', (value) => {
    const reading = interpret({ 'ups.status': 'OB', 'battery.charge': value, 'battery.runtime': value })
    expect(reading).toEqual({ state: 'read', source: 'battery', isBatteryLow: false })
  })

  test('a runtime of 0 is believed only of a low battery', () => {
    expect(interpret({ 'ups.status': 'OB', 'battery.runtime': '0' })).not.toHaveProperty('runtimeSeconds')
    expect(interpret({ 'ups.status': 'OB LB', 'battery.runtime': '0' })).toHaveProperty('runtimeSeconds', 0)
  })
})

describe('a reply', () => {
  const list = [
    'BEGIN LIST VAR ups',
    String.raw`VAR ups ups.model "Rack \"B\" \\ 2"`,
    'VAR ups ups.serial "never closed',
    'VAR ups ups.status "OB LB"\r',
    'VAR ups battery.charge 7',
    'END LIST VAR ups\n',
  ].join('\n')
  const variables = new Map([
    ['ups.model', 'Rack "B" \\ 2'],
    ['ups.status', 'OB LB'],
    ['battery.charge', '7'],
  ])

  test('is the same wherever it is split, and incomplete until its last line', () => {
    for (let splitAt = 0; splitAt < list.length; splitAt++) {
      const parser = new ReplyParser()
      expect(parser.add(list.slice(0, splitAt))).toBe('incomplete')
      expect(parser.add(list.slice(splitAt))).toEqual({ state: 'listed', variables })
    }
  })

  test.each([
    ['ERR DATA-STALE', 'stale'],
    ['ERR DRIVER-NOT-CONNECTED', 'no-driver'],
    ['ERR UNKNOWN-UPS with more words', 'unknown-ups'],
    ['ERR ACCESS-DENIED', 'denied'],
    ['ERR constructor', 'unreadable'],
    ['HTTP/1.1 400 Bad Request', 'unreadable'],
    ['VAR ups ups.status "OB LB"', 'unreadable'],
  ])('%s is the fault %s', (line, fault) => {
    expect(new ReplyParser().add(`${line}\n`)).toEqual({ state: 'failed', fault })
  })
})
