/** Migrates a web chat that commit 4f82937db wrote in format 4, and reads it as each member of its team. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { createChannelRules } from '../../../src/app/bot/web-channels.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { listChannelsFor } from '../../../src/chat/web/channels.ts'
import { readVisible } from '../../../src/chat/web/visible-messages.ts'
import type { Config } from '../../../src/config.ts'
import type { StoredMessage } from '../../../src/core/message.ts'
import { Access, type Grant } from '../../../src/core/roles.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { ChannelLog } from '../../../src/engine/messaging/channel-log.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { openStore } from '../../../src/engine/store/open-store.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import { readSnapshot } from '../../../src/engine/store/snapshot.ts'
import { killedRedis } from '../../features/incidents/installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { currentSettings, prefix, teamSettings } from './releases/history.ts'
import { loadOldStore, type OldStore } from './releases/old-store.ts'

const names = teamSettings.people.map(({ name }) => name)
const access = new Access(teamSettings.roles as Grant[], teamSettings.people, localMembership(false))

let testRedis: TestRedis
let redis: Redis
let store: OldStore
let channels: ChannelLog

beforeAll(async () => {
  testRedis = await TestRedis.start()
  redis = testRedis.connection()
})
afterAll(async () => {
  vi.restoreAllMocks()
  await testRedis.close()
})

async function load(): Promise<void> {
  store = await loadOldStore('format-4-chat', redis, testRedis.folder)
  channels = new ChannelLog(redis, testRedis.connection(), prefix, store.recordCrypto, Date.now)
}

async function listAll(): Promise<StoredMessage[]> {
  const logs = await Promise.all((await channels.list()).sort().map((name) => channels.after(name, 0)))
  return logs.flat()
}

/** Returns everything that a user finds through their menu. */
async function readAs(name: string) {
  const rules = createChannelRules(currentSettings as unknown as Config, access)
  const ports = { ...rules, access, channels, signIn: 'link', listChannels: () => channels.list() } as const
  const menu = (await listChannelsFor(`web:${name}`, ports)).map((channel) => channel.name)
  const lists = await Promise.all(menu.map((channel) => readVisible(`web:${name}`, channel, 0, ports)))
  return { name, menu, messages: lists.flatMap(({ messages }) => messages) }
}

test('the chat opens whole, and each message is then only for those who may read it', async () => {
  await load()
  const before = await listAll()
  await openStore(store)
  const views = await Promise.all(names.map(readAs))

  // Somebody still finds every message, in its place.
  const describe = ({ id, seq, at, revision, author, message }: StoredMessage) => [
    id,
    seq,
    at,
    revision,
    author,
    message.title,
  ]
  expect((await listAll()).map(describe).sort()).toEqual(before.map(describe).sort())
  const foundIds = new Set(views.flatMap(({ messages }) => messages.map(({ id }) => id)))
  expect(foundIds).toEqual(new Set(before.map(({ id }) => id)))

  const readersOf = ({ id }: StoredMessage): string =>
    views.flatMap(({ name, messages }) => (messages.some((listed) => listed.id === id) ? name : [])).join(' ')
  const find = (fits: (stored: StoredMessage) => boolean) => before.find(fits)!
  const line = (text: string, author = 'admin') => find((m) => m.message.title === text && m.author === `web:${author}`)
  const answer = (text: string, author?: string, number = '') =>
    find(({ id }) => id === `c-${number}${store.recordCrypto.name(line(text, author).id)}`)

  expect({
    page: readersOf(find(({ id }) => /^page\..*\.ana$/.test(id))),
    pageToNameOfChannel: readersOf(find(({ id }) => /^page\..*\.alerts$/.test(id))),
    alert: readersOf(find(({ channel, message }) => channel === 'ana' && message.incident !== undefined)),
    answerAmongDirectMessages: readersOf(answer('whoami', 'ana')),
    log: readersOf(answer('node log pve1')),
    lineOfLog: readersOf(line('node log pve1')),
    auditExport: readersOf(answer('audit export')),
    teamListInBlock: readersOf(answer('node list\nteam list', 'admin', '2')),
    guestList: readersOf(answer('vm list')),
    ownGuestList: readersOf(answer('vm list', 'pia')),
    lineOfGuestList: readersOf(line('vm list')),
    jobList: readersOf(answer('job list')),
    jobInPool: readersOf(answer('vm start web1')),
    jobOutsidePool: readersOf(answer('vm start db1')),
    incident: readersOf(find(({ id }) => /^i-\w+\.web\.alerts$/.test(id))),
  }).toEqual({
    page: 'ana',
    pageToNameOfChannel: 'alerts',
    alert: 'ana',
    answerAmongDirectMessages: 'ana',
    log: 'admin',
    lineOfLog: 'admin',
    auditExport: 'admin',
    teamListInBlock: 'admin',
    guestList: 'admin second vera cleo',
    ownGuestList: 'admin second vera cleo pia',
    lineOfGuestList: 'admin second vera',
    jobList: 'admin second vera',
    jobInPool: 'admin second ana alerts vera cleo pia',
    jobOutsidePool: 'admin second vera cleo',
    incident: 'admin second ana alerts vera cleo',
  })

  const menusWithAna = views.filter(({ menu }) => menu.includes('ana') || menu.includes('@ana'))
  expect(menusWithAna.map(({ name }) => name)).toEqual(['ana'])
  // The cards have the same readers, so showing one again doesn't publish it.
  const cards = new CardStore(redis, prefix, store.recordCrypto)
  expect(await cards.get(answer('node log pve1').id)).toMatchObject({ onlyTo: 'web:admin' })
  expect(await cards.get(find(({ id }) => /^page\..*\.ana$/.test(id)).id)).toMatchObject({ target: 'web:@ana' })
})

test('a password that was typed by mistake is removed', async () => {
  await load()
  const title = 'storage add s1 type:cifs username:bob password:hunter4x'
  await channels.write('general', { id: 'm-typo', author: 'web:admin', message: { title, state: 'info' } })
  await openStore(store)
  expect((await channels.find('general', 'm-typo'))?.message.title).toBe(title.replace('hunter4x', '[secret]'))
})

test('a direct message that was still waiting for delivery goes to its recipient', async () => {
  await load()
  const outbox = new BullOutbox(redis, prefix, store.recordCrypto)
  await outbox.put({ key: 'page.late.web.ana', target: 'web:ana', stage: 0, message: { title: 'Late', state: 'info' } })
  await outbox.close()
  await openStore(store)

  const cards = new CardStore(redis, prefix, store.recordCrypto)
  const lane = 'web:@ana|page.late.web.ana'
  expect(await cards.listWaitingThreads('web')).toContain(lane)
  expect(await cards.listWaiting(lane)).toEqual(['page.late.web.ana'])
})

test('the result is the same after an interruption, and without the format mark', async () => {
  const readContents = async () =>
    new Map((await readSnapshot(redis, prefix)).map(({ key, rows }) => [key, rows.sort()]))
  await load()
  await openStore(store)
  const expected = await readContents()

  for (const commandCount of [20, 50, 80, 110, 140]) {
    await load()
    await expect(openStore({ ...store, redis: killedRedis(redis, commandCount) })).rejects.toThrow('killed')
    await openStore(store)
    expect(await readContents(), `command ${commandCount}`).toEqual(expected)
  }

  await load()
  await redis.del(`${prefix}:format`)
  await openStore(store)
  expect(await readContents()).toEqual(expected)
})

test('the shift that was stored for all clusters becomes the shift of each', async () => {
  await load()
  const { recordCrypto } = store
  const shift = { person: 'ana', sinceMs: 1000, seenAtMs: 2000 }
  await redis.set(`${prefix}:oncall:shift`, recordCrypto.wrap('oncall-shift', 'current', shift))
  await redis.del(`${prefix}:oncall:shift:main`, `${prefix}:oncall:shift:annex`)

  await openStore(store)

  for (const cluster of ['main', 'annex']) {
    const sealed = await redis.get(`${prefix}:oncall:shift:${cluster}`)
    expect(recordCrypto.unwrap('oncall-shift', cluster, sealed)).toEqual(shift)
  }
  expect(await redis.exists(`${prefix}:oncall:shift`)).toBe(0)
})
