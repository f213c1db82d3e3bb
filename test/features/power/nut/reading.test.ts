import { describe, expect, test } from 'vitest'
import { ReplyParser } from '../../../../src/features/power/nut/reply.ts'
import { interpretVariables } from '../../../../src/features/power/nut/status.ts'

const interpret = (variables: Record<string, string>) => interpretVariables(new Map(Object.entries(variables)))

describe('the status of a UPS', () => {
  test.each([
    ['OL', 'mains', false],
    ['OL CHRG LB', 'mains', true],
    ['OL HB TRIM ECO', 'mains', false],
    ['BOOST', 'mains', false],
    ['OB OFF OB', 'battery', false],
    ['OB LB OFF', 'battery', true],
    ['OL OB LB', 'battery', true],
    ['OL DISCHRG', 'mains', false],
    ['OB DISCHRG', 'battery', false],
    ['OB LB', 'battery', true],
    ['OB CAL LB', 'calibration', true],
    ['OL CAL', 'calibration', false],
  ])('%s means %s', (status, source, isBatteryLow) => {
    expect(interpret({ 'ups.status': status })).toEqual({ state: 'read', source, isBatteryLow })
  })

  test.each([
    ['OL DISCHRG', '0.0', '30', 'battery'],
    ['OL DISCHRG', '0', '100', 'battery'],
    ['OL DISCHRG LB', '230', '100', 'mains'],
    ['OL DISCHRG LB', '', '100', 'mains'],
    ['OL DISCHRG', '', '30', 'battery'],
    ['OL CHRG DISCHRG', '', '30', 'mains'],
    ['OL', '0', '100', 'mains'],
    ['OB', '230', '100', 'battery'],
    ['OB CAL LB', '120', '20', 'calibration'],
    ['OB CAL', '3', '20', 'battery'],
    ['OB NOVEL BYPASS', '', '20', 'battery'],
    ['LB', '0', '5', 'battery'],
  ])('%s with "%s" V and a charge of %s means %s', (status, volts, charge, source) => {
    expect(interpret({ 'ups.status': status, 'input.voltage': volts, 'battery.charge': charge })).toMatchObject({
      source,
    })
  })

  test.each([
    ['OL RB', { kind: 'replace-battery' }],
    ['BYPASS', { kind: 'bypass' }],
    ['OL OVER', { kind: 'overload' }],
    ['OL OFF', { kind: 'output-off' }],
    ['OL DISCHRG', { kind: 'discharging' }],
    ['FSD OL', { kind: 'forced-flag' }],
    ['ALARM OL', { kind: 'alarm', detail: 'Fan failure!' }],
    ['OL OVERHEAT', { kind: 'unfamiliar', detail: 'OVERHEAT' }],
  ])('%s is mains with a warning', (status, warning) => {
    const others = { 'ups.alarm': 'Fan `failure!', 'input.voltage': '230', 'battery.charge': '60' }
    expect(interpret({ 'ups.status': status, ...others })).toMatchObject({ source: 'mains', warnings: [warning] })
  })

  test('comes with the thresholds that are in force', () => {
    const limits = { 'battery.runtime.low': '300', 'battery.charge.low': '-1' }
    expect(interpret({ 'ups.status': 'OL', ...limits })).toHaveProperty('thresholds', {
      lowRuntimeSeconds: 300,
    })
  })

  test.each([
    ['LB', 'unreadable'],
    ['OBSOLETE', 'unreadable'],
    ['', 'unreadable'],
    ['WAIT', 'stale'],
    ['OFF', 'switched-off'],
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
