/**
 * A node is shut down as a test, from the typed line to the simulator's state, with a real bot, worker and Redis. The
 * simulator's clock is paused, and only advances when Quorum has seen the previous stage.
 */
import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../card-text.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'

test('an approved drill shuts the node down, sees its guest restart elsewhere, and brings the node back', async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  installation.isLab = true
  const { cluster, endpoints, readToken, token } = installation.sim
  const [pve2, pve3] = [cluster.nodes[1]!, cluster.nodes[2]!]
  const { ha } = pve2.config
  const advanceUntil = async (hasHappened: () => boolean) => {
    for (let seconds = 0; seconds < 600 && !hasHappened(); seconds++) await cluster.clock.advance(1)
    expect(hasHappened()).toBe(true)
  }
  const isWebStartedOn = (node: string) => {
    const service = ha.manager.service_status?.['vm:100']
    return service?.node === node && service.running === 1
  }

  const guest = (vmid: number) => ({ vmid, node: 'pve2', keys: { scsi0: `Storage:vm-${vmid}-disk-0`, agent: '1' } })
  addGuest(cluster, { ...guest(100), name: 'web', state: 'ha' })
  addGuest(cluster, { ...guest(102), name: 'db', state: 'running' })
  const keys = { resources: 'vm:100', nodes: 'pve2:1,pve3:1' }
  ha.rules.set('web', { rule: 'web', type: 'node-affinity', order: 1, keys })
  // The clock of the node that takes over is wrong, which must neither stop the drill nor change the downtime.
  pve3.clockAhead = -45
  await cluster.clock.advance(60)

  const tls = { ca: `${installation.folder}/ca.pem` }
  const config = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:general'] }],
  }
  const [chat] = await Promise.all([installation.bot('drill', config), installation.localWorker('drill', config)])

  const cardId = await chat.ask('operator', 'drill run pve2 accept:db')
  const waitForCard = async (what: string, fits: (message: Message) => boolean) =>
    (await chat.card((message, { id }) => id === cardId && fits(message), what)).message
  const waitForButton = (action: string) =>
    waitForCard(action, ({ actions = [] }) => actions.some(({ id }) => id === action))
  const waitForText = (text: string) => waitForCard(text, (message) => visibleText(message).includes(text))

  expect(visibleText(await waitForButton('confirm'))).toContain('web will be down until HA starts it on pve3')
  await chat.click('operator', cardId, 'confirm')
  await waitForButton('approve')
  expect(pve2.power).toBe('on')
  await chat.click('admin', cardId, 'approve')

  await until(() => pve2.power === 'stopping', 'the shutdown')
  await advanceUntil(() => pve2.power === 'off')
  const downAt = pve2.tasks.findLast(({ type, id }) => type === 'qmshutdown' && id === '100')!.endtime!
  await waitForText('web: down or unreachable (pve2 is offline)')
  await advanceUntil(() => isWebStartedOn('pve3'))
  const upAt = pve3.tasks.findLast(({ type }) => type === 'qmstart')!.endtime! + 45

  await until(() => pve2.power === 'booting', 'the power-on')
  await advanceUntil(() => pve2.tasks.some(({ type, endtime = 0 }) => type === 'startall' && endtime > upAt))
  await until(() => pve2.tasks.some(({ type, id }) => type === 'qmstart' && id === '102'), 'the start of db')
  await cluster.clock.advance(30)
  const end = await waitForCard('the end', ({ state }) => /^(?:ok|warning|failed)$/.test(state))

  expect(end.state, visibleText(end)).toBe('ok')
  expect(end.title).toMatch(/^Drill passed: node pve2 shut down, web (?:started|answers again);/)
  expect(end.title).toContain(`; downtime ${Math.floor(upAt) - Math.floor(downAt)} s`)
  expect([pve2.power, [...pve2.processes.keys()], [...pve3.processes.keys()]]).toEqual(['on', [102], [100]])

  const report = await chat.answerTo('viewer', 'drill report')
  expect(report.table?.rows[0]?.slice(0, 3)).toEqual(['web (vm:100)', 'restarts on pve3', 'pve3 ✅'])
  for (const kind of ['drill.started', 'drill.ended']) {
    await chat.card(({ event }, { threadId }) => threadId === cardId && event?.kind === kind, kind)
  }
})
