/** A host joins a cluster, from the typed line through a real bot, worker and Redis to the simulated Proxmox. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { labRoles } from '../../src/app/membership.ts'
import type { Message } from '../../src/core/message.ts'
import { isQuorate, nodeByName } from '../../src/simulator/model/model.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { formCluster } from '../../src/simulator/system/hosts.ts'
import { visibleText } from '../card-text.ts'
import { ask, form } from '../fixtures/http.ts'
import { type LocalBot, ownAddresses, TestInstallation } from '../fixtures/test-installation.ts'

const publicUrl = 'https://bot.example.org'

let installation: TestInstallation
let chat: LocalBot

const node = (name: string) => nodeByName(installation.sim.cluster, name)!
const passwordOf = (name: string) => `password-of-${name}`

beforeAll(async () => {
  installation = await TestInstallation.start({ scenario: 'empty', speed: 20, ...ownAddresses() })
  const { sim, folder } = installation
  formCluster([node('pve1')], 'office')
  for (const { name, shadow } of sim.cluster.nodes) shadow.set('root@pam', passwordOf(name))

  const tls = { ca: `${folder}/ca.pem` }
  const tokens = { read: sim.readToken, act: sim.token }
  const env = await installation.environment('join', {
    clusters: [{ name: 'main', endpoints: sim.endpoints.slice(0, 1), tokens, tls }],
    hosts: [{ name: 'pve3', endpoint: sim.endpoints[2], password: passwordOf('pve3'), tls }],
    roles: [...labRoles, { role: 'admin', who: ['web:second'] }],
    http: { listen: '127.0.0.1:0', publicUrl, monitoring: { listen: '127.0.0.1:0' } },
  })
  chat = await installation.both(env, {}, { root: true })
})
afterAll(() => installation?.close())

/** Waits until a card in the channel has the button, and presses it. Returns the card. */
async function press(user: string, action: string, channel: string) {
  const card = await chat.card(({ actions = [] }) => actions.some(({ id }) => id === action), action, channel)
  await chat.click(user, card.id, action)
  return card
}

/** Waits for the one-time link that asks for a host's password, and enters the password on its page. */
async function enterPassword(host: string, password: string, channel: string): Promise<void> {
  const asksForIt = ({ title }: Message) => title.endsWith(`root's password of ${host}`)
  const { text = '' } = (await chat.card(asksForIt, `the link for ${host}`, channel)).message
  const path = /\/secret\/s-[\da-f]+/.exec(text)![0]
  const code = /\b\d{6}\b/.exec(text)![0]

  expect((await ask(chat.http + path, form({ code, secret: password }))).status).toBe(200)
}

async function waitForEnd(id: string, channel: string): Promise<Message> {
  const hasEnded = ({ state }: Message) => ['ok', 'warning', 'failed'].includes(state)
  return (await chat.card((message, card) => card.id === id && hasEnded(message), 'its end', channel)).message
}

test('a listed host with one guest is refused by its job, and stays out of the cluster', async () => {
  addGuest(installation.sim.cluster, { vmid: 100, name: 'web', node: 'pve3', state: 'stopped', keys: {} })

  await chat.say('admin', 'cluster join pve3', 'listed')
  const { id } = await press('admin', 'confirm', 'listed')

  const { error } = await waitForEnd(id, 'listed')
  expect(error).toMatchObject({ code: 'join-guests', says: expect.stringContaining('pve3 has guests (1)') })
  expect(node('pve3').config.corosync).toBeUndefined()
})

test('a host joins by its address, after an approval and two passwords that the chat never sees', async () => {
  const address = installation.sim.endpoints[1]!.replace(/^https:\/\/|:8006$/g, '')

  await chat.say('admin', `cluster join ${address}`, 'new')
  const { id, message: plan } = await press('admin', 'confirm', 'new')
  expect(visibleText(plan)).toContain(node('pve2').certificate.fingerprint)
  await press('second', 'approve', 'new')
  await enterPassword(address, passwordOf('pve2'), 'new')
  const { message: running } = await chat.card((_, card) => card.id === id, 'its progress', 'new')
  await enterPassword('pve1', passwordOf('pve1'), 'new')
  const end = await waitForEnd(id, 'new')

  expect(running.fields?.map(({ name }) => name)).toEqual(['Its fingerprint', 'Decision'])
  expect(end.title).toBe('pve2 joined cluster office; pve1 confirms its vote')
  expect(visibleText(end)).toContain('The cluster has two nodes')
  expect(end.fields?.map(({ name }) => name)).toEqual(['Warning', 'Decision'])
  for (const card of [plan, running, end]) expect(visibleText(card).split(/\s+/).length).toBeLessThanOrEqual(80)
  expect(node('pve1').config.corosync?.nodes).toEqual([
    { name: 'pve1', nodeid: 1, votes: 1, ring0: node('pve1').ip },
    { name: 'pve2', nodeid: 2, votes: 1, ring0: node('pve2').ip },
  ])
  expect(isQuorate(installation.sim.cluster, node('pve2'))).toBe(true)
  expect(node('pve2').tasks.filter(({ type }) => type === 'clusterjoin')).toMatchObject([{ exitstatus: 'OK' }])
  expect(JSON.stringify(await chat.messages('new'))).not.toContain('password-of-')
})
