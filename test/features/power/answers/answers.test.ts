import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Unavailable } from '../../../../src/core/errors.ts'
import { forPeople, type Message } from '../../../../src/core/message.ts'
import { postBrief } from '../../../../src/features/health/brief.ts'
import { abortShortcut } from '../../../../src/features/power/answers/countdown-words.ts'
import type { Outage } from '../../../../src/features/power/ups/outage.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { until } from '../../../until.ts'

const onMains = { state: 'read', source: 'mains', isBatteryLow: false, runtimeSeconds: 540 } as const
const onBattery = { ...onMains, source: 'battery' } as const
const cutTitle = 'Power failure: main runs on battery, about 9 min left'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})
afterAll(() => harness.close())

beforeEach(() => {
  const { power, services, proxmox } = harness
  power.ups = onBattery
  power.upsState = { version: 0 }
  power.readUps = async () => power.ups
  Object.assign(services, { clusterNames: ['main'], clusters: { names: ['main'], get: () => proxmox } })
})

function beginCountdown(): void {
  const countdown = { state: 'running', endsAtMs: Date.now() + 600_000 }
  const outage = { stage: 'counting', status: onBattery, readAtMs: Date.now(), countdown }
  harness.power.upsState.outage = outage as unknown as Outage
}

function expectCountdown(card: Message): void {
  expect(forPeople(card).text).toMatch(/^Quorum shuts the cluster down in \d+ min/)
  expect(card.actions?.[0]).toMatchObject({ label: 'Abort', line: 'cluster abort' })
}

describe('on battery', () => {
  test.each(['status', 'down', 'health', 'why pve1', 'anything broken?'])('%s leads with the cut', async (line) => {
    const first = await harness.say(line, 'viewer')
    expect(first).toMatchObject({ title: cutTitle, state: 'failed' })
    expect(JSON.stringify(forPeople(first))).not.toMatch(/healthy|No failure|Nothing to do|Abort/)

    beginCountdown()
    expectCountdown(await harness.say(line))
  })

  test.each([
    'se fue la luz?',
    'hay luz?',
    'no hay luz',
    'se cortó la luz?',
    'hubo un apagón?',
    'hay un corte de energía?',
    'se fue la corriente?',
    'tenemos electricidad?',
    'cuánta batería queda',
    'hay algo roto?',
    'todo bien?',
    'is the power out',
    'is the power off?',
    'power is down',
    'did the power go out?',
    'did we lose power?',
    'do we have power?',
    'is there a power failure?',
    'power outage?',
    'how long until the shutdown?',
    'cuánto falta para el apagado?',
  ])('"%s" gets the time left and Abort', async (line) => {
    beginCountdown()
    const card = await harness.say(line)

    expect(`${card.title} ${card.text}`).toMatch(/(?:about|cerca de) 9 min/)
    expect(card.actions?.[0]?.line).toMatch(/^cluster abort/)
  })

  test('the brief leads with the cut', async () => {
    const brief = { cluster: 'main', target: 'web:ops', when: '', cronPattern: '', language: 'en', tz: 'UTC' } as const
    await postBrief(harness.services, brief, 'run')

    expect([...harness.outbox.cards.values()].at(-1)?.message).toMatchObject({ title: cutTitle, state: 'failed' })
  })

  test('the countdown is shown while Proxmox is awaited, and when it does not answer', async () => {
    beginCountdown()
    const cardCount = harness.outbox.keys.length
    const waiting = until(async () => harness.outbox.findCardAfter(cardCount), 'the card that waits')
    const resources = () =>
      waiting.then(() => Promise.reject(new Unavailable('proxmox-slow', { service: 'Proxmox main' })))
    harness.services.clusters.get = () => ({ ...harness.reader, resources })

    const card = await harness.say('status')
    expect(card).toMatchObject({ title: cutTitle, error: { code: 'proxmox-slow' } })
    expectCountdown(card)
    expectCountdown((await waiting).message)
  })

  test('with several clusters, the question which one is meant leads with the cut', async () => {
    beginCountdown()
    Object.assign(harness.services, { clusterNames: ['north', 'main'] })
    Object.assign(harness.power, { readUps: async (cluster: string) => (cluster === 'main' ? onBattery : onMains) })

    const card = await harness.say('anything broken?')
    expect(card).toMatchObject({ title: cutTitle, error: { code: 'which-cluster' } })
    expect(card.actions?.[0]?.line).toBe('cluster abort cluster:main')
  })

  test.each(['status', 'abort'])('somebody without a role learns nothing from %s', async (line) => {
    beginCountdown()
    expect(JSON.stringify(await harness.say(line, 'stranger'))).not.toMatch(/battery|cluster abort/)
  })
})

test('a healthy UPS adds nothing, and a worn one is named', async () => {
  harness.power.ups = onMains
  const healthy = await harness.say('down')
  expect(healthy.state).toBe('ok')
  expect(JSON.stringify(healthy)).not.toContain('UPS')

  harness.power.ups = { ...onMains, warnings: [{ kind: 'replace-battery' }] }
  const worn = forPeople(await harness.say('down'))
  expect(worn).toMatchObject({ state: 'warning', title: 'Cluster main: its UPS needs attention' })
  expect(worn.fields?.at(-1)?.value).toContain('worn out')
})

test('a UPS that never answers is named and not awaited, and its silence ends no cut', async () => {
  harness.power.readUps = () => new Promise(() => {})
  harness.power.upsState.silence = { firstAtMs: 0, sinceMs: 0, fault: 'unreachable', phase: 'alerted' }
  expect((await harness.say('down')).title).toBe('Cluster main: the state of its UPS is unknown')

  beginCountdown()
  const card = await harness.say('down')
  expect(card.title).toBe('Power failure: main was on battery, and its UPS no longer answers')
  expectCountdown(card)
})

test('many words ask for an abort', () => {
  const english = [
    'abort',
    'STOP STOP!!',
    'cancel the shutdown',
    'no, stop it',
    'Don’t shut it down yet',
    'dont shutdown',
  ]
  const spanish = [
    'abortar',
    'aborta',
    '¡No apagues!',
    'cancela el apagado por favor',
    'detén la cuenta regresiva',
    'páralo',
  ]
  expect([...english, ...spanish].filter((line) => !abortShortcut.matches(line))).toEqual([])
})

test('a question, a negation and a line about something else abort nothing', () => {
  const english = [
    'abort?',
    "don't abort",
    'stop web1',
    'no',
    'no, shutdown',
    'stop the cluster',
    'cancel the backup',
    '',
  ]
  const spanish = ['no abortes', 'no, apagar', 'no apagues web1', 'apaga ya', 'no cancelar', '¿abortar?']
  expect([...english, ...spanish].filter(abortShortcut.matches)).toEqual([])
})
