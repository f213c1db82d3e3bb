import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../src/simulator/model/model.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'
import { Player } from '../../simulator/replay.ts'

let installation: TestInstallation
let chat: Chat
let player: Player

beforeAll(async () => {
  installation = await TestInstallation.start({ seed: 5, speed: 0 })
  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  const environment = await installation.environment('recap', {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [
      { cluster: 'main', post: ['web:ops'] },
      { cluster: 'main', post: ['web:guardia'], language: 'es' },
    ],
    people: ['ana', 'luis', 'eva'].map((name) => ({ name, ids: [`web:${name}`] })),
    roles: [
      { role: 'operator', who: ['ana', 'luis'] },
      { role: 'viewer', who: ['eva'] },
      { role: 'viewer', who: ['web:guest'], pools: ['lab'] },
    ],
    oncall: { rotation: { everyone: ['ana', 'luis'] } },
  })
  player = new Player(sim)
  chat = await installation.both(environment)
})

afterAll(async () => {
  player.close()
  await installation.close()
})

/** Lets the cluster's time pass until Quorum has posted or changed a card that fits. */
const awaitCard = (fits: (message: Message) => boolean, channel = 'ops', after = 0): Promise<Listed> =>
  until(
    async () => {
      await installation.sim.cluster.clock.advance(2)
      const listed = await chat.messages(channel, after)
      return listed.findLast(({ author, message, threadId }) => author === 'quorum' && !threadId && fits(message))
    },
    `a card with ${fits}`,
    25_000,
  )

async function say(person: string, line: string, fits: (message: Message) => boolean): Promise<Message> {
  const after = (await chat.messages('ops')).at(-1)?.seq
  await chat.say(person, line, 'ops')
  return (await awaitCard(fits, 'ops', after)).message
}

async function order(line: string): Promise<void> {
  await chat.say('ana', line, 'ops')
  const card = await awaitCard(({ request }) => request?.line === line)
  if (card.message.state === 'waiting') await chat.click('ana', card.id, 'confirm')
  await awaitCard(({ request, state }) => request?.line === line && state === 'ok')
}

const isRecap = ({ title }: Message): boolean => / (?:since|desde el) /.test(title)

/** Does something as root@pam, as in the web interface of Proxmox. */
async function actOutside(path: string, params: Record<string, unknown>): Promise<void> {
  await player.call('pve1', { auth: 'ticket+csrf', method: 'POST', path, params })
  await installation.sim.cluster.clock.advance(20)
}

const listLines = ({ text = '' }: Message): string[] =>
  text.split('\n').map((line) => line.replace(/^• (?:At|On|A las|El) .*?\d\d:\d\d UTC:? /, ''))

test('a night with jobs, an outside change, a failed backup and a node failure is told to a viewer and at the handover', async () => {
  const { cluster } = installation.sim
  expect((await say('eva', 'what happened last night', isRecap)).title).toMatch(/^main since /)

  await actOutside('/nodes/pve1/qemu', { vmid: 100, name: 'web1', scsi0: 'local-lvm:1' })
  await actOutside('/nodes/pve3/qemu', { vmid: 101, name: 'db', scsi0: 'local-lvm:1' })
  await order('vm start web1')
  await cluster.clock.advance(60)
  await order('vm shutdown web1')

  const config = nodeByName(cluster, 'pve1')!.config.guests.get(100)!
  config.lock = 'snapshot'
  await actOutside('/nodes/pve1/vzdump', { vmid: 100, storage: 'local' })
  await awaitCard(({ title }) => title.startsWith('Backup of VM 100'))
  delete config.lock
  await order('backup run web1 storage:local')
  await awaitCard(({ title }) => /^Resolved: .*VM 100/.test(title))

  const pve3 = nodeByName(cluster, 'pve3')!
  cutPower(cluster, pve3)
  const incident = await awaitCard(({ title }) => /pve3.* offline/.test(title))
  await chat.click('luis', incident.id, 'ack')
  await awaitCard((message) => /pve3/.test(message.title) && JSON.stringify(message).includes('by luis'))

  const during = await say('eva', 'recap', isRecap)
  expect(during.text).toMatch(/^Still open:\n• Node pve3 .* luis acknowledged it\./)
  expect(during.fields?.[0]).toMatchObject({ name: 'Unknown', value: expect.stringContaining('pve3') })

  powerOn(cluster, pve3)
  await awaitCard(({ title }) => title.startsWith('Resolved: node pve3'))
  // The incident ends with the node's vote, but its tasks are unknown until its API has started too.
  await cluster.clock.advance(60)

  const after = await say('eva', 'recap', isRecap)
  expect(listLines(after)).toEqual([
    'No incident is open.',
    '',
    'Incidents:',
    expect.stringMatching(/^node pve3 went offline for \d.* luis acknowledged it\.$/),
    '',
    'Changes:',
    'root@pam (outside Quorum) created web1 and db.',
    'ana started web1.',
    'ana shut down web1.',
    'ana backed up web1.',
    '',
    'Failed backups:',
    expect.stringMatching(/^the backup of web1 failed: .*locked.* A later one succeeded /),
  ])

  const ofGuest = await say('eva', 'quien apago web1', isRecap)
  expect(listLines(ofGuest)).toContain('ana apagó web1.')
  expect(ofGuest.text).not.toContain('pve3')
  expect((await say('guest', 'recap', ({ state }) => state === 'refused')).error?.code).toMatch(/^not-allowed/)

  const onCall = await say('eva', 'oncall who', ({ title }) => /ana|luis/.test(title))
  const [from, to] = onCall.title.includes('ana') ? ['ana', 'luis'] : ['luis', 'ana']
  await order(`oncall set ${to}`)

  const english = await awaitCard(({ title }) => title === `On call: ${from} hands over to ${to}`)
  const spanish = await awaitCard(({ title }) => title === `Relevo de guardia: ${from} entrega a ${to}`, 'guardia')
  expect(listLines(english.message)).toContain('ana shut down web1.')
  expect(spanish.message.text).toContain('falló el respaldo de web1')
  await awaitCard(({ title }) => title.startsWith('You are on call since'), to)
})

test.each([
  ['recap last night', undefined],
  ['recap since:last night', undefined],
  ['recuento desde:ayer', undefined],
  ['recap 999 2 days', undefined],
  ['recap since:tomorrow', 'since-in-future'],
  ['recap since:soon', 'bad-since'],
  ['recap nothing-like-it', 'unknown-guest'],
])('the time and the subject of `%s` are read or refused', async (line, code) => {
  const card = await say('eva', line, (message) => isRecap(message) || message.error !== undefined)
  expect(card.error?.code).toBe(code)
})
