/** A real bot and worker whose first endpoint has booted without corosync, while the other two nodes keep quorum. */
import { afterEach, expect, test } from 'vitest'
import { startCorosync } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { bootWithoutCorosync } from '../../src/simulator/faults/node-faults.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../card-text.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

let installation: TestInstallation
afterEach(() => installation.close())

test('after a restart, Quorum uses the quorate nodes and shows the first as cut off', async () => {
  installation = await TestInstallation.start({ speed: 0 })
  const { sim, folder } = installation
  const { cluster } = sim
  const [pve1, pve2] = cluster.nodes
  addGuest(cluster, { vmid: 101, name: 'db', node: 'pve2', state: 'running', keys: {} })
  bootWithoutCorosync(cluster, pve1!)
  await cluster.clock.advance(120)
  cluster.clock.setSpeed(10)

  const tokens = { read: sim.readToken, act: sim.token }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
  }
  const chat = await installation.bot('corosync', settings)
  const status = visibleText(await chat.answerTo('admin', 'status'))
  expect(status).toMatch(/pve1.* cut off/)
  expect(status).toContain('2 of 3 votes')
  expect(status).toContain('1 of 1 running')

  await installation.localWorker('corosync', settings)
  const { pid } = pve2!.processes.get(101)!
  const id = await chat.ask('admin', 'vm reboot db')
  await chat.click('admin', id, 'confirm')
  await chat.card(({ title, state }) => title.includes('db') && state === 'ok', 'the end of the reboot')
  expect(pve2!.processes.get(101)!.pid).not.toBe(pid)

  const { message: incident } = await chat.card(({ incidentState }) => incidentState === 'open', 'the incident', 'ops')
  expect(incident.title).toContain('pve1')
  expect(visibleText(await chat.answerTo('admin', 'why pve1'))).toContain('its service corosync')

  startCorosync(cluster, pve1!)
  await chat.card(({ incidentState }) => incidentState === 'resolved', 'the end of the incident', 'ops')
})
