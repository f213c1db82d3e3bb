/** What the web chat's page gets of a long channel, and how much of it the server reads from Redis for that. */
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { type HistoryPorts, readHistory } from '../../../src/chat/web/history.ts'
import type { History } from '../../../src/chat/web/page/wire.ts'
import type { Message, MessageEntry } from '../../../src/core/message.ts'
import { ChannelLog } from '../../../src/engine/messaging/channel-log.ts'
import { HeldMessages } from '../../../src/engine/messaging/held-messages.ts'
import { channelIndexKeys, channelKeys } from '../../../src/engine/store/channel-keys.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let testRedis: TestRedis
let store: ReturnType<TestRedis['newKeyspace']>
let held: HeldMessages
let channels: ChannelLog
let nowMs: number

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())
beforeEach(() => {
  store = testRedis.newKeyspace()
  held = new HeldMessages()
  nowMs = Date.UTC(2027, 0, 1)
  channels = new ChannelLog(store.redis, testRedis.connection(), store.prefix, store.recordCrypto, () => nowMs++, held)
})

/** `ana` reads everything, and `pia` only what is about a pool. */
function read(query: Parameters<typeof readHistory>[2] = {}, name = 'ana'): Promise<History> {
  const ports: HistoryPorts = {
    channels,
    signIn: 'link',
    standingIn: async () => 'member',
    access: { may: async (identity, _role, scope) => identity === 'web:ana' || scope?.pools !== undefined },
  }
  return readHistory(`web:${name}`, 'ops', query, ports)
}

function write(id: string, message: Partial<Message> = {}, entry: Partial<MessageEntry> = {}): Promise<void> {
  return channels.write('ops', { id, author: 'quorum', message: { title: id, state: 'info', ...message }, ...entry })
}

const numberIds = (count: number, stem = 'm'): string[] => Array.from({ length: count }, (_, i) => `${stem}${i}`)
const fill = (count: number, stem?: string) => Promise.all(numberIds(count, stem).map((id) => write(id)))
const idsOf = ({ messages }: History): string[] => messages.map(({ id }) => id)
/** Returns the IDs of the messages that a page has although they are older. */
const olderIdsOf = ({ messages, from }: History): string[] =>
  messages.filter(({ at }) => at! < from!).map(({ id }) => id)

function resumeFrom({ log, seq, messages }: History) {
  const newest = messages.toSorted((a, b) => a.seq - b.seq).at(-1)!
  return { resume: { log, seq, known: { id: newest.id, seq: newest.seq, at: newest.at! } } }
}

/** Returns the response, and how many messages came from Redis for it. Each one has its signature checked. */
async function countReads(request: () => Promise<History>): Promise<History & { readCount: number }> {
  using unwrap = vi.spyOn(store.recordCrypto, 'unwrap')
  return { ...(await request()), readCount: unwrap.mock.calls.length }
}

async function readAllPages(name?: string): Promise<History[]> {
  const pages = [await read({}, name)]
  while (pages[0]!.from !== undefined) pages.unshift(await read({ before: pages[0]!.from }, name))
  return pages
}

test('a channel of 2,000 messages opens with as many as one of 200, and a return transfers none of them', async () => {
  await fill(200, 'early')
  const small = await countReads(read)
  await fill(1800)
  const large = await countReads(read)

  expect([small.messages.length, small.readCount]).toEqual([50, 50])
  expect([large.messages.length, large.readCount]).toEqual([50, 50])
  expect(JSON.stringify(large).length / JSON.stringify(small).length).toBeLessThan(1.1)
  expect(await countReads(() => read(resumeFrom(large)))).toMatchObject({ kind: 'changes', messages: [], readCount: 1 })
})

test('the pages have each message once, also an edited one and those with the same time', async () => {
  await fill(70, 'early')
  const sameTime = numberIds(60, 'same')
  for (const id of sameTime)
    await channels.write('ops', { id, author: 'quorum', message: { title: id, state: 'info' } }, nowMs)
  nowMs++
  await fill(20)
  await write('early0', { state: 'ok' })

  const pages = await readAllPages()
  expect(pages.map(({ messages }) => messages.length)).toEqual([20, 50, 80])
  expect(pages.flatMap(idsOf).sort()).toEqual([...numberIds(70, 'early'), ...sameTime, ...numberIds(20)].sort())
  expect(pages[0]!.messages.find(({ id }) => id === 'early0')?.message.state).toBe('ok')
})

test('the newest page has the old cards that are open, or that its messages belong to', async () => {
  const question: Partial<Message> = { state: 'waiting', actions: [{ id: 'approve', label: 'Approve' }] }
  await write('i-1.web.ops', { incident: 'i-1', incidentState: 'acknowledged' })
  await write('i-2.web.ops', { incident: 'i-2', incidentState: 'open' })
  await write('question', question)
  await write('decided', question)
  await write('root')
  await write('old-reply', {}, { threadId: 'root' })
  await write('offer')
  await fill(60)
  await write('i-2.web.ops', { incident: 'i-2', incidentState: 'resolved' })
  await write('decided', { state: 'ok' })
  await write('new-reply', {}, { threadId: 'root' })
  await write('job')
  await write('offer', { replacedBy: 'job' })

  expect(olderIdsOf(await read()).sort()).toEqual(['i-1.web.ops', 'offer', 'question', 'root'])
})

test.each(['i-1', 'i-1.web.ops', 'reply', 'form'])(
  'the old thread of %s is read whole, and nothing else',
  async (thread) => {
    await write('i-1.web.ops', { incident: 'i-1' })
    await write('reply', {}, { threadId: 'i-1.web.ops' })
    await write('form', { replacedBy: 'note' }, { threadId: 'i-1.web.ops' })
    await write('note')
    await fill(60)
    await write('answer', {}, { threadId: 'reply' })

    const found = await countReads(() => read({ thread }))
    expect(idsOf(found)).toEqual(['i-1.web.ops', 'reply', 'form', 'note', 'answer'])
    expect(found.readCount).toBe(5)
  },
)

test('a reader who is limited to a pool pages past the hidden messages, and gets none by a link', async () => {
  const inPool = { audience: { pools: ['web'] } }
  await write('old', {}, inPool)
  await write('i-1.web.ops', { incident: 'i-1', incidentState: 'open' })
  await fill(450)
  await write('reply', {}, { ...inPool, threadId: 'i-1.web.ops' })

  expect((await readAllPages('pia')).map(idsOf)).toEqual([['old'], [], ['reply']])
  expect(idsOf(await read({ thread: 'i-1' }, 'pia'))).toEqual(['reply'])
  expect((await countReads(() => read({}, 'pia'))).readCount).toBe(201)
})

test('a page that returns gets the new messages, the edits of old cards, and what became private', async () => {
  await fill(60)
  const first = await read()
  await write('m0', { state: 'ok' })
  await write('m58', {}, { onlyTo: 'web:pia' })
  await write('new')

  const changes = await read(resumeFrom(first))
  expect(idsOf(changes)).toEqual(['m0', 'new'])
  expect(changes).toMatchObject({ kind: 'changes', withdrawn: ['m58'], seq: 63 })
})

test('a page that has missed hundreds of messages gets only the newest', async () => {
  await write('seen')
  const first = await read()
  await fill(201)

  const again = await read(resumeFrom(first))
  expect(again.kind).toBe('part')
  expect(idsOf(again)).toEqual(numberIds(201).slice(-50))
})

test('a page whose messages the server has lost is told so, even if their IDs are used again', async () => {
  await fill(3)
  const first = await read()
  await store.redis.del(
    Object.values({ ...channelKeys(store.prefix, 'ops'), ...channelIndexKeys(store.prefix, 'ops') }),
  )
  await fill(4)

  expect(await read(resumeFrom(first))).toMatchObject({ kind: 'lost', messages: { length: 4 } })
})

test('a channel that was stored without an index gets one when it is first opened', async () => {
  await write('i-1.web.ops', { incident: 'i-1', incidentState: 'open' })
  await write('root')
  await fill(60)
  const indexKeys = Object.values(channelIndexKeys(store.prefix, 'ops'))
  await store.redis.del(indexKeys)
  await write('reply', {}, { threadId: 'root' })

  expect(olderIdsOf(await read())).toEqual(['i-1.web.ops', 'root'])
  expect((await countReads(read)).readCount).toBe(52)
  for (const key of indexKeys) expect(await store.redis.ttl(key)).toBeGreaterThan(0)
})

test('the index drops a message together with the channel', async () => {
  await write('i-1.web.ops', { incident: 'i-1', incidentState: 'open' })
  await fill(2000)

  const { posted, links } = channelIndexKeys(store.prefix, 'ops')
  expect([await store.redis.zcard(posted), await store.redis.hlen(links)]).toEqual([2000, 0])
})

test('while Redis is down, a page opens and then follows the messages that say so', async () => {
  await fill(3)
  store.redis.disconnect()
  held.add('ops', 'outage', { title: 'Redis fails', state: 'failed' }, nowMs)

  const { seq } = await read()
  expect(await channels.after('ops', seq)).toMatchObject([{ id: 'outage' }])
})
