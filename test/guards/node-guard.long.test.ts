/** The guard for taking a node down, under crashes and with a real bot. */
import { expect, onTestFinished, test } from 'vitest'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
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
  const [chat] = await Promise.all([
    installation.bot('pair', config),
    installation.localWorker('pair', config, { tempo: 4 }),
  ])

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

test("a cluster shutdown offers to cancel Quorum's own backup", async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  const keys = { scsi0: 'Storage:vm-100-disk-0,size=500G' }
  addGuest(installation.sim.cluster, { vmid: 100, name: 'web', node: 'pve3', state: 'stopped', keys })
  const [chat] = await Promise.all([installation.bot('cancel'), installation.localWorker('cancel')])

  await chat.ask('operator', 'backup run web')
  const backup = await chat.card(({ actions = [] }) => actions.some(({ id }) => id === 'log'), 'the running backup')
  await chat.ask('admin', 'cluster shutdown')
  const question = await chat.card(({ state }) => state === 'waiting', 'the question')

  const cancelLine = `job cancel ${backup.message.job}`
  expect(textOf(question.message)).toContain(`vzdump 100 (pve3). To stop one instead: \`${cancelLine}\``)
  await chat.ask('admin', cancelLine)
  installation.sim.cluster.clock.setSpeed(30)
  await chat.card(({ title }) => title.startsWith('Cancelled: Backing up'), 'the cancelled backup')
})
