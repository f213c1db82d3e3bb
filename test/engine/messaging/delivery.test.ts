/** Tests how long cards are kept, and what their delivery does with lost responses, deleted messages and files. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Card } from '../../../src/core/cards/outbox.ts'
import { Gone, Throttled } from '../../../src/core/cards/sending.ts'
import type { Message } from '../../../src/core/message.ts'
import { CardStore, type StoredCard } from '../../../src/engine/messaging/card-store.ts'
import { type ChatSender, type DeliveryOptions, startDelivery } from '../../../src/engine/messaging/delivery.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const daySeconds = 86_400
const files = [{ name: 'a.txt', text: 'guests' }]

function openOutbox() {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const outbox = new BullOutbox(redis, prefix, recordCrypto)
  const cards = new CardStore(redis, prefix, recordCrypto)
  onTestFinished(() => outbox.close())

  /** The calls to the chat, such as `edit m1 done`. A fault is thrown by the call that it is stored under. */
  const calls: string[] = []
  const faults = new Map<string, () => unknown>()
  let postCount = 0
  async function call(text: string): Promise<void> {
    calls.push(text)
    const fault = faults.get(text)
    faults.delete(text)
    if (fault) throw await fault()
  }
  const sender: ChatSender = {
    platform: 'toy',
    async post({ message }, isRetry) {
      await call(`${isRetry ? 'retry' : 'post'} ${message.title}`)
      return `m${++postCount}`
    },
    edit: ({ message }, posted) => call(`edit ${posted} ${message.title}`),
    attach: (_card, posted, isRetry) => call(`${isRetry ? 'reattach' : 'attach'} ${posted}`),
    onRefused: ({ key }, reason) => call(`refused ${key} ${reason}`),
  }

  const toCard = (title: string, message: Partial<Message> = {}, rest: Partial<Card> = {}): Card => ({
    key: 'a',
    target: 'toy:room',
    stage: 0,
    message: { title, state: 'ok', ...message },
    ...rest,
  })

  return {
    redis,
    prefix,
    outbox,
    cards,
    calls,
    faults,
    sender,
    toCard,
    put: (...card: Parameters<typeof toCard>) => outbox.put(toCard(...card)),
    readDaysLeft: async (key: string) => Math.round((await redis.ttl(`${prefix}:card:${key}`)) / daySeconds),
    deliver(options: Partial<DeliveryOptions> = {}): void {
      const stores = { redis: testRedis.connection(), prefix, cards, outbox }
      const log = { warn: () => {}, error: () => {} }
      const worker = startDelivery({ ...stores, loops: createLoops(), sender, log, tempo: 50, ...options })
      onTestFinished(() => worker.close(true))
    },
    delivered: () => until(async () => (await cards.listWaitingThreads('toy')).length === 0, 'the delivery'),
    attached: () => until(async () => (await cards.get('a'))?.attached, 'the files'),
  }
}

describe('a stored card', () => {
  test('is kept for 14 days after it is needed, like the first card of its thread, and never for less', async () => {
    const { put, readDaysLeft } = openOutbox()
    await put('root', {}, { key: 'root' })
    expect(await readDaysLeft('root')).toBe(14)

    await put('scheduled', {}, { thread: 'root', neededAtMs: Date.now() + 30 * daySeconds * 1000 })
    await put('cancelled', {}, { thread: 'root', neededAtMs: Date.now() + daySeconds * 1000 })

    expect([await readDaysLeft('a'), await readDaysLeft('root')]).toEqual([44, 44])
  })

  test('is only replaced if it still has the version that the caller has read', async () => {
    const { outbox, put, toCard } = openOutbox()
    await put('one')
    await put('two')

    expect(await outbox.put(toCard('stale'), { ifVersion: 1 })).toBe(false)
    expect(await outbox.put(toCard('three'), { ifVersion: 2 })).toBe(true)
    expect(await outbox.find('a')).toMatchObject({ version: 3, message: { title: 'three' } })
  })

  test('remembers a later stage with the same content, and then drops earlier stages', async () => {
    const { put } = openOutbox()
    await put('same', {}, { stage: 1 })
    await put('same', {}, { stage: 3 })

    expect(await put('late', {}, { stage: 2 })).toBe(false)
  })

  test('keeps its place in its thread when it changes, and the lines of a pasted block share one order', async () => {
    const { put, cards } = openOutbox()
    const hash = 'abcdefghijklmnopqrst'
    for (const key of [`c-${hash}`, `c-2${hash}`]) await put('one', {}, { key })

    await put('two', {}, { key: `c-${hash}` })

    expect(await cards.listWaiting(`toy:room|c-${hash}`)).toEqual([`c-${hash}`, `c-2${hash}`])
  })
})

describe('a post', () => {
  test('whose response was lost while the card changed is followed by an edit', async () => {
    const { put, faults, deliver, delivered, calls } = openOutbox()
    faults.set('post one', () => put('two').then(() => new Error('socket hang up')))
    await put('one')

    deliver()
    await delivered()

    expect(calls).toEqual(['post one', 'retry two', 'edit m1 two'])
  })

  test('that was only rate-limited needs no such edit, and is not overtaken even if it shows progress', async () => {
    const { put, faults, deliver, delivered, calls } = openOutbox()
    faults.set('post one', () => put('two', { state: 'running' }).then(() => new Throttled(1)))
    await put('one', { state: 'running' })
    await put('reply', {}, { key: 'b', thread: 'a' })

    deliver()
    await delivered()

    expect(calls).toEqual(['post one', 'retry two', 'post reply'])
  })

  test('that is rejected is reported, and a newer state gets its own attempt', async () => {
    const { put, faults, deliver, delivered, calls } = openOutbox()
    faults.set('post one', () => put('two').then(() => new Gone('is_archived')))
    await put('one')

    deliver()
    await delivered()

    expect(calls.slice(0, 3)).toEqual(['post one', 'refused a is_archived', 'retry two'])
  })

  test('is not made for a card that was altered or put into another thread in Redis', async () => {
    const { put, redis, prefix, deliver, delivered, calls } = openOutbox()
    for (const key of ['altered', 'moved', 'a']) await put(key, {}, { key })
    await redis.hset(`${prefix}:card:altered`, 'sealed', 'forged')
    await redis.del(`${prefix}:lane:toy:room|moved`)
    await redis.zadd(`${prefix}:lane:toy:room|a`, 0, 'moved')

    deliver()
    await delivered()

    expect(calls).toEqual(['post a'])
  })

  test('shows the card as it was adapted to the platform', async () => {
    const { put, deliver, delivered, calls } = openOutbox()
    await put('one')

    deliver({ present: async ({ message }: StoredCard) => ({ ...message, title: 'adapted' }) })
    await delivered()

    expect(calls).toEqual(['post adapted'])
  })
})

describe('an edit', () => {
  async function withMessage(message: Partial<Message> = {}) {
    const parts = openOutbox()
    await parts.put('one', message)
    parts.deliver()
    await parts.delivered()
    return parts
  }

  test('of a deleted message drops progress, but posts a result again with its files', async () => {
    const { put, faults, delivered, attached, calls, cards } = await withMessage({ files })
    await attached()
    for (const title of ['half', 'done']) faults.set(`edit m1 ${title}`, () => new Gone('message_not_found'))

    await put('half', { state: 'running' })
    await delivered()
    await put('done', { files })
    await delivered()
    await attached()

    expect(calls).toEqual(['post one', 'attach m1', 'edit m1 half', 'edit m1 done', 'post done', 'attach m2'])
    expect(await cards.get('a')).toMatchObject({ posted: 'm2', replaced: { posted: 'm1', version: 3 } })
  })

  test('that is stored while its progress is being rate-limited does not wait', async () => {
    const { put, faults, delivered, calls } = await withMessage()
    faults.set('edit m1 half', () => put('done').then(() => new Throttled(1e9)))

    await put('half', { state: 'running' })
    await delivered()

    expect(calls).toEqual(['post one', 'edit m1 half', 'edit m1 done'])
  })

  test('that moves the card is remembered for the next one', async () => {
    const { put, sender, delivered, cards } = await withMessage()
    vi.spyOn(sender, 'edit').mockResolvedValueOnce('moved' as never)

    await put('two')
    await delivered()

    expect(await cards.get('a')).toMatchObject({ posted: 'moved', sent: 2 })
  })
})

describe('files', () => {
  test('are uploaded once, after a rate limit and an error', async () => {
    const { put, faults, deliver, attached, calls } = openOutbox()
    faults.set('attach m1', () => new Throttled(1))
    faults.set('reattach m1', () => new Error('503'))
    await put('one', { files })

    deliver()
    await attached()

    expect(calls).toEqual(['post one', 'attach m1', 'reattach m1', 'reattach m1'])
  })

  test('that the chat rejects are given up', async () => {
    const { put, faults, deliver, attached, calls } = openOutbox()
    faults.set('attach m1', () => new Gone('is_archived'))
    await put('one', { files })

    deliver()
    await attached()

    expect(calls).toEqual(['post one', 'attach m1'])
  })

  test.each([
    ['https://example.org/a.png', 0],
    ['data:image/png;base64,AAAA', 1],
  ])('a picture at %s needs %i uploads', async (url, count) => {
    const { put, outbox, deliver, delivered } = openOutbox()
    const queueFiles = vi.spyOn(outbox, 'queueFiles').mockResolvedValue()
    await put('one', { image: { alt: 'A chart', url } })

    deliver()
    await delivered()

    expect(queueFiles).toHaveBeenCalledTimes(count)
  })
})
