/** Migrates the cards, jobs and command lines that commit 4f82937db left in format 4. */
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import type { PendingOrder } from '../../../src/core/cards/pending-order.ts'
import type { Message } from '../../../src/core/message.ts'
import type { OrderedJob } from '../../../src/core/order.ts'
import { JobStore } from '../../../src/engine/jobs/job-store.ts'
import { RedisPendingOrders } from '../../../src/engine/jobs/pending-orders.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { ChannelLog } from '../../../src/engine/messaging/channel-log.ts'
import { RedisConversations } from '../../../src/engine/messaging/conversations.ts'
import { openStore } from '../../../src/engine/store/open-store.ts'
import { readRecord } from '../../../src/engine/store/records.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import { readSnapshot } from '../../../src/engine/store/snapshot.ts'
import { UrlStore } from '../../../src/engine/store/url-store.ts'
import { killedRedis } from '../../features/incidents/installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { isWholeRun } from '../../sample.ts'
import { prefix } from './releases/history.ts'
import { loadOldStore, type OldStore } from './releases/old-store.ts'

let testRedis: TestRedis
let redis: Redis
let store: OldStore
let cards: CardStore
let channels: ChannelLog

async function load(): Promise<void> {
  store = await loadOldStore('format-4-unfinished', redis, testRedis.folder)
  cards = new CardStore(redis, prefix, store.recordCrypto)
  channels = new ChannelLog(redis, testRedis.connection(), prefix, store.recordCrypto, Date.now)
}

beforeAll(async () => {
  testRedis = await TestRedis.start()
  redis = testRedis.connection()
})
beforeEach(load)
afterAll(async () => {
  vi.restoreAllMocks()
  await testRedis.close()
})

async function findAnswer(channel: string, titleStart = '') {
  const messages = await channels.after(channel, 0)
  return messages.find(({ author, message }) => author === 'quorum' && message.title.startsWith(titleStart))!
}

/** Stores a card and its copy in the web chat. The message may have keys that only format 4 knows. */
async function plant(key: string, message: object, more: object = {}): Promise<void> {
  const card = { key, target: 'web:general', stage: 0, message: message as Message }
  await cards.put({ ...card, ...more })
  await channels.write('general', { id: key, author: 'quorum', message: card.message })
}

const readBoth = async (key: string) => [
  (await cards.get(key))?.message,
  (await channels.find('general', key))?.message,
]

test('a card and its copy in the web chat keep what the chat showed, and are not sent again', async () => {
  const { id: impact } = await findAnswer('general', 'If node pve1')
  const { id: storages } = await findAnswer('general', '4 storages')
  const { id: guest } = await findAnswer('general', 'VM 102')
  await openStore(store)

  for (const message of await readBoth(impact)) {
    expect(message).toEqual({
      state: 'failed',
      title: 'If node pve1 loses power, busy0 and busy1 would stay down',
      text: 'One more failure would lose quorum.',
      fields: [{ name: 'busy0 and busy1', value: 'Not managed by HA. To change that: ha add 110', tone: 'bad' }],
      actions: [expect.objectContaining({ line: 'drill plan pve1 kind:power' })],
    })
  }
  for (const message of await readBoth(storages)) {
    const { columns, rows, marks } = message!.table!
    expect(columns).toEqual(['Storage', 'Used', 'Nodes', 'Type', 'Content', 'Shared'])
    expect(rows[3]).toEqual(['local-lvm', '2 GiB / 320 GiB', 'pve1', 'lvmthin', 'images, rootdir', 'no'])
    expect(marks?.[3]?.[1]).toEqual({ short: '2 / 320 GiB', percent: 1 })
  }
  for (const message of await readBoth(guest)) expect(message?.fields).toHaveLength(9)

  const { version, sent } = (await cards.get(impact))!
  expect(sent).toBe(version)
  expect(await redis.pttl(`${prefix}:card:${impact}`)).toBeGreaterThan(0)
})

test('a hidden log or error is removed, and a card with an unread part is not green', async () => {
  const error = { code: 'unreachable', says: 'No answer.', hint: 'status', isForPrograms: true }
  await plant('c-parts', { title: 'A', state: 'ok', log: ['x'], isLogForPrograms: true, isPartlyUnknown: true, error })
  await openStore(store)
  expect(await readBoth('c-parts')).toEqual(Array(2).fill({ title: 'A', state: 'info' }))
})

test('a reply that no chat showed is deleted, also from the cards that wait for delivery', async () => {
  await plant('i-1.4', { title: 'Fenced', state: 'info', isForPrograms: true }, { thread: 'i-1' })
  await openStore(store)

  expect(await readBoth('i-1.4')).toEqual([undefined, undefined])
  expect(await channels.has('general', 'i-1.4')).toBe(false)
  expect(await cards.listWaiting('web:general|i-1')).toEqual([])
})

test('a reply stays in its thread, which its message no longer repeats', async () => {
  await plant('i-1.5', { title: 'Fenced', state: 'info', thread: 'i-1' }, { thread: 'i-1' })
  await openStore(store)

  expect(await readBoth('i-1.5')).toEqual(Array(2).fill({ title: 'Fenced', state: 'info' }))
  expect(await cards.get('i-1.5')).toMatchObject({ thread: 'i-1' })
  expect(await channels.find('general', 'i-1.5')).toMatchObject({ threadId: 'i-1' })
})

test("an incident's card without a state gets it from its buttons", async () => {
  const buttons = (...ids: string[]) => ids.map((id) => ({ id, label: id }))
  await plant('i-1', { title: 'A', state: 'failed', incident: 'i-1', actions: buttons('ack', 'note') })
  await plant('i-2', { title: 'B', state: 'failed', incident: 'i-2', actions: buttons('note') })
  await openStore(store)

  expect(await readBoth('i-1')).toMatchObject(Array(2).fill({ incidentState: 'open' }))
  expect(await readBoth('i-2')).toMatchObject(Array(2).fill({ incidentState: 'acknowledged' }))
})

test('buttons, hints, blocks and later offers get parallel: for limit:, and a button keeps its ID', async () => {
  const withKey = (key: string) => {
    const [line, other] = [`vm stop tag:lab ${key}:1`, 'task list limit:1']
    const actions = [{ id: 'run.vm.stop.abc', label: 'Stop', line }]
    const error = { code: 'some-failed', says: 'One failed.', hint: `${line}\n${other}`, commands: [line, other] }
    const message = { title: 'A', state: 'failed', actions, error }
    return { message, block: { lines: [other, line] }, offer: { expiresAtMs: 1, next: [line] } }
  }
  const { message, ...more } = withKey('limit')
  await plant('c-lines', message, more)
  await openStore(store)

  expect(await cards.get('c-lines')).toMatchObject(withKey('parallel'))
  expect((await channels.find('general', 'c-lines'))?.message).toEqual(withKey('parallel').message)
})

test("a job's fields, newer plan, results and error are converted, and its hash and payload stay", async () => {
  const { recordCrypto } = store
  const jobStore = new JobStore(redis, prefix, recordCrypto)
  const old = (await jobStore.scheduled())[0]!
  const shownField = { name: 'Node', value: 'pve1' }
  const shows = [shownField, { name: 'VMID', value: '7', isForPrograms: true }]
  const table = { columns: ['A', 'B'], rows: [['a', 'b']], leadingColumns: [1] }
  const error = { code: 'decide-again', values: { line: 'vm stop tag:lab limit:2' } }
  await redis.hset(`${prefix}:run:${old.id}`, {
    record: recordCrypto.wrap('record', old.id, { ...old, shows }),
    plan: recordCrypto.wrap('run plan', old.id, { value: { title: old.title, shows } }),
    'step:1/list': recordCrypto.wrap('run step:1/list', old.id, { value: { result: { fields: shows, table } } }),
    view: recordCrypto.wrap('run view', old.id, { state: 'failed', error }),
  })
  await openStore(store)

  expect(await jobStore.record(old.id)).toEqual<OrderedJob>({
    ...old,
    line: 'vm start tag:night parallel:1 at:"in 3 minutes"',
    values: { ...old.values, limit: undefined as never, parallel: '1' },
    shows: [shownField],
  })
  expect(await jobStore.read(old.id, 'step:1/list')).toEqual({
    result: { fields: [shownField], table: { columns: ['B', 'A'], rows: [['b', 'a']] } },
  })
  expect((await jobStore.status(old.id)).error).toEqual({
    code: 'decide-again',
    values: { line: 'vm stop tag:lab parallel:2' },
  })
})

test('a pending order keeps its plan and its approvals', async () => {
  const { id } = await findAnswer('confirmation')
  const pendingOrders = new RedisPendingOrders(redis, prefix, store.recordCrypto)
  const old: PendingOrder = { ...(await pendingOrders.find(id))!, approvedBy: ['web:third'] }
  old.order.laterLines = ['vm start tag:busy limit:2']
  await redis.hset(`${prefix}:pending:${id}`, 'sealed', store.recordCrypto.wrap('pending', id, old))
  await openStore(store)

  const line = 'vm stop tag:busy parallel:1'
  const converted = { line, values: { tag: 'busy', parallel: '1' }, laterLines: ['vm start tag:busy parallel:2'] }
  expect(await pendingOrders.find(id)).toEqual({ ...old, order: { ...old.order, ...converted } })
  expect(await pendingOrders.reviews.list()).toContain(id)
})

test("a conversation's last command can still be repeated", async () => {
  await openStore(store)
  const conversations = new RedisConversations(redis, prefix, store.recordCrypto)
  const turns = await conversations.list({ identity: 'web:admin', target: 'web:confirmation' })
  expect(turns.at(-1)?.line).toBe('vm stop tag:busy parallel:1')
})

/** Stores an entry in an inbox, migrates it, and returns it as the inbox would read it. */
async function migrateEntry<T>(queue: string, entry: T): Promise<T> {
  const { recordCrypto } = store
  const key = `${prefix}:${queue}:i-old`
  await redis.hset(key, 'data', JSON.stringify({ sealed: recordCrypto.wrap('inbox', 'i-old', entry) }))
  await openStore(store)

  const converted = recordCrypto.verify('inbox', 'i-old', JSON.parse((await redis.hget(key, 'data'))!).sealed)
  expect(readRecord('inbox', 'i-old', converted)).toMatchObject({ state: 'current' })
  return converted as T
}

test('a countdown in the inbox no longer confirms its order', async () => {
  const click = { event: 'e', identity: 'web:ana', target: 'web:class', card: 'c-1', action: 'confirm', locales: [] }
  const entry = await migrateEntry('inbox', { kind: 'clicked', event: { ...click, countdown: { version: 1 } }, at: 1 })
  expect(entry).toEqual({ kind: 'timer', event: { event: 'e', card: 'c-1', ends: 'wait' }, at: 1 })
})

test.each(['inbox', 'classroom:inbox'])('a line in the %s loses its secrets and its old keys', async (queue) => {
  const { recordCrypto } = store
  const url = 'https://files.example/a.iso?token=abc123'
  const text = `vm stop tag:lab limit:1\nstorage add s1 password:hunter4x\nstorage download local ${url}`
  const event = { event: 'e', identity: 'discord:1', target: 'discord:9', isDirect: true, text, locales: [] }
  const { event: converted } = await migrateEntry(queue, { kind: 'said', event, at: 1 })

  const [stop, add, download] = converted.text.split('\n')
  expect(converted).toEqual({ ...event, target: 'discord:1', isDirect: undefined, text: converted.text })
  expect([stop, add]).toEqual(['vm stop tag:lab parallel:1', 'storage add s1 password:[secret]'])
  expect(download).not.toContain('abc123')
  expect(await new UrlStore(redis, prefix, recordCrypto).reveal(download!.split(' ').at(-1)!)).toBe(url)
})

test('a card with a wrong signature is not signed', async () => {
  const message = { title: 'A', state: 'info', abridged: { text: 'Planted' } }
  const forged = `${'x'.repeat(43)}.${JSON.stringify({ target: 'web:general', message })}`
  await redis.hset(`${prefix}:card:c-forged`, 'sealed', forged)
  await openStore(store)
  expect(await redis.hget(`${prefix}:card:c-forged`, 'sealed')).toBe(forged)
})

test('the next start finishes an interrupted migration, and a later one only reads the format', async () => {
  const readContents = async () => {
    const lasting = (await readSnapshot(redis, prefix)).filter(({ key }) =>
      /:(card|chan|run|pending|conv|inbox:i-)/.test(key),
    )
    return new Map(lasting.map(({ key, rows }) => [key, rows.sort()]))
  }
  await openStore(store)
  const expected = await readContents()

  let commandCount = 0
  for (let isKilled = true; isKilled;) {
    commandCount += isWholeRun ? 7 : 97
    await load()
    isKilled = await openStore({ ...store, redis: killedRedis(redis, commandCount) }).then(
      () => false,
      (error) => error.message === 'killed',
    )
    await openStore(store)
    expect(await readContents(), `command ${commandCount}`).toEqual(expected)
  }
  expect(commandCount).toBeGreaterThan(200)

  await openStore({ ...store, redis: killedRedis(redis, 5) })
})
