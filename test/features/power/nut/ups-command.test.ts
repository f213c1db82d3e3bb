import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Message } from '../../../../src/core/message.ts'
import type { ShutdownPhase } from '../../../../src/features/power/shutdown-record.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { makeShutdownRecord } from '../shutdown-records.ts'
import { PowerFailure } from '../ups/power-failure.ts'

const rule = { runtimeLeftMs: 600_000, countdownMs: 60_000, forceAfterMs: 120_000, stableForMs: 300_000 }
const onMains = {
  state: 'read',
  source: 'mains',
  isBatteryLow: false,
  chargePercent: 100,
  runtimeSeconds: 1800,
} as const

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})
afterAll(() => harness.close())

beforeEach(() => {
  harness.power.ups = onMains
  harness.power.rule = rule
  harness.power.upsState = { version: 0 }
  harness.power.shutdowns.clear()
})

function recordShutdown(phase: ShutdownPhase, durationMs: number): void {
  const lastMeasured = { durationMs, guestCount: 12, endedAtMs: Date.UTC(2026, 2, 3) }
  harness.power.shutdowns.set('main', makeShutdownRecord(0, { phase, lastMeasured }))
}

const listValues = ({ fields = [] }: Message, name: string) =>
  fields.filter((field) => field.name === name).map(({ value }) => value)

test('on mains power, the card tells the battery, the rule and the last shutdown', async () => {
  recordShutdown('started', 200_000)
  const card = await harness.say('ups', 'viewer')

  expect(card).toMatchObject({
    title: 'The UPS is on mains power',
    state: 'ok',
    text: 'The battery is at 100 % and lasts about 30 min.',
  })
  expect(listValues(card, 'In a power cut')[0]).toMatch(/^With 10 min of battery left.* counts down 1 min /)
  expect(listValues(card, 'Last shutdown of the cluster')[0]).toMatch(/^3 min 20 s with 12 guests/)
})

test('on battery, the card offers the shutdown unless the cluster is down', async () => {
  harness.power.ups = { ...onMains, source: 'battery' }
  harness.power.rule = undefined
  const card = await harness.say('ups')

  expect(card).toMatchObject({ title: 'The UPS is on battery', state: 'warning' })
  expect(card.actions).toMatchObject([{ line: 'cluster shutdown' }])
  expect(listValues(card, 'In a power cut')[0]).toContain('shuts nothing down by itself')

  recordShutdown('down', 200_000)
  expect((await harness.say('ups')).actions ?? []).toEqual([])
})

test('a shutdown that takes longer than the battery and the rule allow is a warning', async () => {
  harness.power.ups = { ...onMains, runtimeSeconds: 500 }
  recordShutdown('started', 570_000)

  expect(listValues(await harness.say('ups'), 'Warning')).toEqual([
    expect.stringContaining('any power cut begins the countdown at once'),
    expect.stringContaining('A shutdown needs about 10 min 30 s'),
    expect.stringContaining('need about 11 min 30 s together'),
  ])
})

test('a threshold of the UPS that comes before the rule is a warning with the line to change', async () => {
  harness.power.ups = { ...onMains, thresholds: { lowRuntimeSeconds: 900 } }
  const card = await harness.say('sai', 'viewer', 'es')

  expect(card.state).toBe('warning')
  expect(card.fields![0]!.value).toMatch(/antes de que empiece la regla.*estimación.*`runtimeLeft: 20m`/)
})

test('a forced shutdown is not called a power cut or a low battery', async () => {
  harness.power.ups = { ...onMains, source: 'battery', isBatteryLow: true, isForcedShutdown: true }
  const { title, text } = await harness.say('ups')

  expect(title).toContain('forced shutdown')
  expect(text).not.toContain('low')
})

test('a worn battery makes the card a warning', async () => {
  harness.power.ups = { ...onMains, warnings: [{ kind: 'replace-battery' }] }
  const card = await harness.say('ups')

  expect([card.state, listValues(card, 'Warning')]).toEqual(['warning', [expect.stringContaining('worn out')]])
})

test('a UPS that fell silent on battery is shown with its last reading, and the rule goes on', async () => {
  harness.power.ups = { state: 'unknown', fault: 'stale' }
  harness.power.upsState = new PowerFailure().reads('battery').reads('stale').state
  const card = await harness.say('ups')

  expect(card.text).toContain('The UPS is on battery. The battery is at 83 %')
  expect(listValues(card, 'Warning')[0]).toContain('Silence does not hold the shutdown')
  expect(card.actions).toMatchObject([{ line: 'cluster shutdown' }])
})

test('stale data is said to be unknown, in Spanish too', async () => {
  harness.power.ups = { state: 'unknown', fault: 'stale' }
  const card = await harness.say('sai', 'viewer', 'es')

  expect(card).toMatchObject({ title: 'Se desconoce el estado del UPS', state: 'stale' })
  expect(card.text).toContain('NUT no tiene datos recientes del UPS. Eso no significa que se haya ido la luz.')
})

test.each(['en', 'es'])('without a UPS, the card in %s has the YAML that adds one', async (language) => {
  harness.power.ups = { state: 'not-configured' }
  expect((await harness.say('ups', 'viewer', language)).text).toContain('ups: { address: HOST, name: ups }')
})
