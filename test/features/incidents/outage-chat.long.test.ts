import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { isWholeRun } from '../../sample.ts'
import { Caller } from '../../simulator/calls.ts'
import { nasOf } from '../health/healthy-cluster.ts'

test('after a loss of quorum the card in the chat offers the way out, and its Start button ends the incident', async () => {
  const installation = await TestInstallation.start({ seed: 5, speed: 0 })
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  onTestFinished(() => {
    redis.disconnect()
    return installation.close()
  })
  const { cluster, endpoints, readToken, token } = installation.sim
  const lab = new Caller(installation.sim)
  await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, name: 'web', scsi0: 'Storage:8' })
  await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 101, name: 'db', scsi0: 'Storage:8', start: 1 })
  await cluster.clock.advance(30)
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await cluster.clock.advance(60)
  cluster.nodes[2]!.wakeonlan = 'bc:24:11:00:00:03'
  const tls = { ca: `${installation.folder}/ca.pem` }
  const settings = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:ops'], language: 'es' }],
  }
  const chat = await installation.both(await installation.environment('outage', settings))
  await until(async () => (await redis.exists('outage:watch:main:kept')) === 1, 'the watcher to see the cluster')
  const cardWith = (what: string, fits: (message: Message) => unknown) =>
    chat.card(
      (message, { threadId }) => message.event?.kind === 'quorum.lost' && !threadId && Boolean(fits(message)),
      what,
      'ops',
    )

  for (const node of cluster.nodes.slice(1)) cutPower(cluster, node)
  await cluster.clock.advance(10)
  const { id, message } = await cardWith('the nodes', ({ text }) => text?.includes('web y db funcionan en pve1'))
  expect(message.actions).toContainEqual({ id: 'run.node.wake.pve3', label: 'Encender pve3' })
  await cluster.clock.advance(140)
  await cardWith('the stopped guests', ({ text }) => text?.includes('web y db no funcionan.'))
  await chat.click('operator', id, 'run.node.recover.pve2')
  await chat.card(({ title }) => title === 'Si el nodo pve2 no vuelve', 'the way out', 'ops')
  await chat.say('viewer', 'qué está caído', 'ops')
  await chat.card(({ title }) => title.startsWith('Sin quórum, 2 de 3 nodos sin respuesta'), 'what is down', 'ops')

  for (const node of cluster.nodes) powerOn(cluster, node)
  cluster.clock.setSpeed(20)
  await cardWith('the button', ({ actions }) => actions?.some(({ label }) => label === 'Iniciar db'))
  await chat.click('operator', id, 'run.vm.start.101')
  await cardWith('the end', ({ state }) => state === 'ok')
  expect([...cluster.nodes[0]!.processes.keys()].sort()).toEqual([100, 101])
})

// This waits a real minute. ../watch/dead-storage.long.test.ts has the same loss on a simulated clock.
test.runIf(isWholeRun)('the commands name a dead NAS that Proxmox still lists as available', async () => {
  const installation = await TestInstallation.start({ seed: 5, speed: 0 })
  onTestFinished(() => installation.close())
  const { cluster, endpoints, readToken, token } = installation.sim
  cluster.nodes[1]!.config.storages.get('NASAccess')!.content.push('images')
  await new Caller(installation.sim).begin('POST', '/nodes/pve2/qemu', { vmid: 100, scsi0: 'NASAccess:1', start: 1 })
  await cluster.clock.advance(60)
  setStorageNetwork(cluster, nasOf(cluster), 'cut', 'pve2')
  cluster.nodes[1]!.storageSeconds = { NASAccess: 0 }

  const tls = { ca: `${installation.folder}/ca.pem` }
  const settings = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, poll: '1s' }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
  }
  const chat = await installation.both(await installation.environment('nas', settings))
  await chat.card(({ event }) => event?.kind === 'storage.lost', 'the incident', 'ops', 120_000)

  const expectedByLine = {
    status: 'NASAccess (pve2)',
    down: 'NASAccess cannot be read on pve2',
    'why 100': 'cannot reach its disk',
    health: 'NASAccess is unavailable on pve2',
    'storage list': 'pve2 (unknown)',
    recap: 'NASAccess',
  }
  for (const [line, expected] of Object.entries(expectedByLine)) {
    expect.soft(visibleText(await chat.answerTo('admin', line)), line).toContain(expected)
  }
})
