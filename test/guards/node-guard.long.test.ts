/** The guard for taking a node down, with replicated guests: under crashes, and in a drill with a real bot. */
import { expect, onTestFinished, test } from 'vitest'
import { textOf } from '../features/power/shutdown/site.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { openPair } from './node-guard-site.ts'

test('a shutdown whose worker keeps crashing stops, replicates and starts each guest once', async () => {
  const { node, plan, carryOut } = await openPair()

  const { card, calls } = await (await carryOut(await plan('node shutdown pve1'), { crashes: true })).end

  expect(card.state, textOf(card)).toBe('ok')
  expect(calls.filter((call) => call !== 'scheduleReplication')).toEqual([
    'updateHaResource',
    'updateHaResource',
    'hostPower',
    'updateHaResource',
    'updateHaResource',
  ])
  expect([...node(2).processes.keys()].sort()).toEqual([100, 101, 102, 103])
})

test('a drill on a pair passes without losing writes', async () => {
  const installation = await TestInstallation.start({ scenario: 'pair', speed: 0 })
  onTestFinished(() => installation.close())
  installation.isLab = true
  const { cluster, endpoints, readToken, token } = installation.sim
  await cluster.clock.advance(60)
  const tls = { ca: `${installation.folder}/ca.pem` }
  const config = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:general'] }],
  }
  const [chat] = await Promise.all([installation.bot('pair', config), installation.localWorker('pair', config)])

  const cardId = await chat.ask('operator', 'drill run pve1')
  const waitForButton = (button: string) =>
    chat.card(({ actions = [] }, { id }) => id === cardId && actions.some((action) => action.id === button), button)
  expect(textOf((await waitForButton('confirm')).message)).toContain('so no writes are lost')
  await chat.click('operator', cardId, 'confirm')
  await waitForButton('approve')
  await chat.click('admin', cardId, 'approve')
  cluster.clock.setSpeed(30)

  const { message } = await chat.card(
    ({ state }, { id }) => id === cardId && /^(?:ok|warning|failed)$/.test(state),
    'the end',
  )
  expect(message.title, textOf(message)).toContain('Drill passed')
  expect(JSON.stringify(await chat.messages('general'))).not.toContain('"incident":')
})
