/** pve1 has been dead for six minutes, so Proxmox lists its guests without names. The bot has started only since. */

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { choices } from '../../../src/core/cards/choices.ts'
import { arg, describeArg } from '../../../src/core/values/args.ts'
import { countGuests } from '../../../src/features/health/status-lines.ts'
import { createRenderContext } from '../../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../../src/features/incidents/cards/incident-title.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness, strings } from '../../commands/fixtures/harness.ts'
import { readerOf, setReader } from '../../commands/fixtures/readers.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'

let testRedis: TestRedis
let watched: WatchedCluster
let harness: CommandHarness

beforeAll(async () => {
  testRedis = await TestRedis.start()
  watched = await WatchedCluster.start(testRedis)
  addGuest(watched.lab.sim.cluster, { vmid: 100, name: 'archive', node: 'pve1', state: 'stopped', keys: {} })
  await watched.addVm(101, 'db1', 'pve1')
  await watched.addVm(102, 'web1', 'pve1', { ha: true })

  watched.cutPower('pve1')
  await watched.pass(360, 20)

  harness = new CommandHarness(watched.lab.sim)
  setReader(harness.services, () => watched.wrapReader(harness.reader))
  harness.services.incidents = watched.incidents
})
afterAll(async () => {
  await harness.closeClients()
  await testRedis.close()
})

const say = async (line: string): Promise<string> => visibleText(await harness.say(line, 'admin'))

test('its template does not count as a guest', async () => {
  const guests = (await watched.readResources()).guests.filter(({ node }) => node === 'pve1')
  expect(guests.map(({ status }) => status)).toEqual(['unknown', 'unknown', 'unknown'])
  expect(countGuests(guests, new Set(['pve1']))).toEqual({ count: 2, running: 0, unknownCount: 2 })
})

test.each(['vm start db1', 'start db1 on pve1', 'start db1 on pve3', 'enciende archive', 'move db1 to pve2'])(
  '"%s" leads to the steps for a dead node',
  async (line) => {
    const card = await harness.say(line)
    expect(card.actions?.map((action) => action.line)).toContain('node recover pve1')
  },
)

test.each(['vm list', 'node status pve1', 'node rescue pve1'])('%s names its guests', async (line) => {
  const card = await say(line)
  for (const name of ['db1', 'archive']) expect(card).toContain(name)
})

test('forms and completion offer their names', async () => {
  const offered = await choices(describeArg(arg.guest()), readerOf(harness.services))
  expect(offered.map(({ typed }) => typed)).toEqual(expect.arrayContaining(['archive', 'db1']))
})

test('a new guest does not get one of their names unasked', async () => {
  const card = await harness.say('vm create db1 node:pve3')
  expect(card.state).toBe('waiting')
  expect(card.fields).toContainEqual(expect.objectContaining({ value: 'VMID 101' }))
})

test('the steps name each guest with its kind of disk, and call none local while a storage is unread', async () => {
  expect(await say('node recover pve1')).toMatch(/archive[^:]*: local disk.*db1[^:]*: disk on shared storage/s)

  const { volumes } = harness.services
  onTestFinished(() => {
    harness.services.volumes = volumes
  })
  harness.services.volumes = () => ({ ...harness.proxmox, storageContents: () => Promise.reject(new Error('timeout')) })
  expect(await say('node recover pve1')).toMatch(/archive, db1[^:]*: the kind of disk could not be read/)
})

test('its incident says who has acknowledged it, and a pager gets the title without that', async () => {
  const title = 'Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere'
  const [open] = await watched.cards()
  expect([open?.title, open?.actions?.[0]]).toMatchObject([title, { id: 'ack', style: 'primary' }])

  await harness.say(`incident ack ${open?.incident}`)
  expect((await watched.cards())[0]?.title).toBe(`${title} · acknowledged by operator`)
  expect((await watched.cards('guardia'))[0]?.title).toMatch(/ · reconocido por operator$/)
  for (const line of ['status', 'down', 'incident list']) expect(await say(line)).toContain('acknowledged by operator')

  const context = createRenderContext(strings, harness.access, { language: 'en', tz: 'UTC' })
  expect(incidentTitle(await watched.only(), context)).toBe(
    'Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere',
  )
})
