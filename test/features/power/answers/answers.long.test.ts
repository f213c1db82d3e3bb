/** How the answers to other questions mention a power cut or a UPS. */

import { describe, expect, test } from 'vitest'
import { Unavailable } from '../../../../src/core/errors.ts'
import type { Message } from '../../../../src/core/message.ts'
import { postBrief } from '../../../../src/features/health/brief.ts'
import { visibleText } from '../../../card-text.ts'
import { readerOf, setReader } from '../../../commands/fixtures/readers.ts'
import { until } from '../../../until.ts'
import { beginCountdown, harness, onBattery, onMains, useSiteOnBattery } from './site-on-battery.ts'

useSiteOnBattery()

const cutTitle = 'Power failure: main runs on battery, about 9 min left'

function expectCountdown(card: Message): void {
  expect(card.text).toMatch(/^Quorum shuts the cluster down in \d+ min/)
  expect(card.actions?.[0]).toMatchObject({ label: 'Abort', line: 'cluster abort' })
}

describe('on battery', () => {
  test.each(['status', 'down', 'health', 'why pve1', 'anything broken?'])('%s leads with the cut', async (line) => {
    const first = await harness.say(line, 'viewer')
    expect(first).toMatchObject({ title: cutTitle, state: 'failed' })
    expect(visibleText(first)).not.toMatch(/healthy|No failure|Nothing to do|Abort/)

    beginCountdown()
    expectCountdown(await harness.say(line))
  })

  test('the brief leads with the cut', async () => {
    const brief = { cluster: 'main', target: 'web:ops', when: '', cronPattern: '', language: 'en', tz: 'UTC' } as const
    await postBrief(harness.services, readerOf(harness.services), brief, 'run')

    expect([...harness.outbox.cards.values()].at(-1)?.message).toMatchObject({ title: cutTitle, state: 'failed' })
  })

  test('the countdown is shown while Proxmox is awaited, and when it does not answer', async () => {
    beginCountdown()
    const cardCount = harness.outbox.keys.length
    const waiting = until(async () => harness.outbox.findCardAfter(cardCount), 'the card that waits')
    const resources = () =>
      waiting.then(() => Promise.reject(new Unavailable('proxmox-slow', { service: 'Proxmox main' })))
    setReader(harness.services, () => ({ ...harness.reader, resources }))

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
})

test('a healthy UPS adds nothing, and a worn one is named', async () => {
  harness.power.ups = onMains
  const healthy = await harness.say('down')
  expect(healthy.state).toBe('ok')
  expect(JSON.stringify(healthy)).not.toContain('UPS')

  harness.power.ups = { ...onMains, warnings: [{ kind: 'replace-battery' }] }
  const worn = await harness.say('down')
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
