import { isDeepStrictEqual } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CardStage } from '../../../src/core/cards/outbox.ts'
import { Gone, Throttled } from '../../../src/core/cards/sending.ts'
import { type Action, commandButton, type Message } from '../../../src/core/message.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { startDelivery } from '../../../src/engine/messaging/delivery.ts'
import { DeliveryMonitor } from '../../../src/engine/messaging/delivery-monitor.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { FakeSender } from '../../fixtures/fake-sender.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

const quiet = { warn: () => {}, error: () => {} }

/** An outbox, and as many delivering processes as a story starts. */
function office(on = testRedis) {
  const { redis, prefix, recordCrypto } = on.newKeyspace()
  const outbox = new BullOutbox(redis, prefix, recordCrypto)
  const cards = new CardStore(redis, prefix, recordCrypto)
  const chat = new FakeSender()
  on.onClose(() => outbox.close())
  /** A process with connections of its own. `die` leaves everything as a crash would. */
  const deliver = (sender = chat) => {
    const own = on.connection()
    const worker = startDelivery({
      redis: own,
      prefix,
      cards: new CardStore(own, prefix, recordCrypto),
      outbox: new BullOutbox(own, prefix, recordCrypto),
      loops: createLoops(),
      sender,
      log: quiet,
    })
    on.onClose(() => worker.close(true))
    return { die: () => worker.close(true) }
  }
  const put = (key: string, title: string, more: { stage?: number; thread?: string } = {}) =>
    outbox.put({
      key,
      target: 'toy:room',
      stage: more.stage ?? CardStage.waiting,
      message: { title, state: 'info' },
      ...(more.thread === undefined ? {} : { thread: more.thread }),
    })
  /** Ten seconds in a moment: what BullMQ does once the locks of a dead process have run out. */
  const locksRunOut = async () => {
    const queue = `${prefix}:deliver-toy`
    const active = await redis.lrange(`${queue}:active`, 0, -1)
    await redis.del(`${queue}:stalled-check`, ...active.map((id) => `${queue}:${id}:lock`))
    if (active.length > 0) await redis.sadd(`${queue}:stalled`, ...active)
  }
  return { redis, prefix, outbox, cards, chat, deliver, put, locksRunOut }
}

describe.concurrent('the monitor of deliveries', () => {
  function monitored() {
    const parts = office()
    let nowMs = 0
    const monitor = new DeliveryMonitor('toy', parts.cards, () => nowMs)
    const checkAfter = async (ms: number) => {
      nowMs += ms
      await monitor.check()
      return { isStuck: monitor.isStuck, targets: monitor.overdueTargets }
    }
    return { ...parts, checkAfter }
  }
  const allWell = { isStuck: false, targets: [] }

  test('names an overdue message, and calls the platform stuck until any message arrives', async () => {
    const { put, cards, checkAfter } = monitored()
    const accept = async (key: string) => cards.markSent((await cards.get(key))!, 'posted')
    await put('a', 'never accepted')
    await checkAfter(0)
    expect(await checkAfter(30_000)).toEqual(allWell)
    expect(await checkAfter(10_000)).toEqual({ isStuck: true, targets: ['toy:room'] })

    await put('b', 'accepted')
    await accept('b')
    expect(await checkAfter(60_000)).toEqual({ isStuck: false, targets: ['toy:room'] })

    await accept('a')
    expect(await checkAfter(0)).toEqual(allWell)
  })

  test('does not count a message for a deleted channel', async () => {
    const { put, cards, chat, deliver, checkAfter } = monitored()
    chat.before = () => Promise.reject(new Gone('channel_not_found'))
    await put('a', 'refused')
    await checkAfter(0)

    deliver()
    await until(async () => (await cards.listWaitingThreads('toy')).length === 0, 'the refusal')
    expect(await checkAfter(60_000)).toEqual(allWell)
  })
})

describe.concurrent('the outbox', () => {
  test('a hidden button stays away in later states, until it is restored or the card offers it anew', async () => {
    const { outbox, deliver, chat } = office()
    const start = commandButton('vm start 100', 'Start')
    const log = commandButton('vm log 100', 'Log')
    const pressed = { card: 'a', action: start.id }
    const put = (title: string, actions: Action[]) => {
      const message: Message = { title, state: 'failed', actions }
      return outbox.put({ key: 'a', target: 'toy:room', stage: CardStage.waiting, message })
    }
    const waitForButtons = (title: string, actions: Action[]) => {
      const expected = { title, state: 'failed', actions }
      return until(() => isDeepStrictEqual(chat.shown.get('ts-1')?.message, expected), title)
    }
    deliver()

    await put('down', [start, log])
    await waitForButtons('down', [start, log])
    await outbox.hideButton(pressed)
    await waitForButtons('down', [log])
    await put('acknowledged', [start, log])
    await waitForButtons('acknowledged', [log])
    await outbox.restoreButton(pressed)
    await waitForButtons('acknowledged', [start, log])

    await outbox.hideButton(pressed)
    await put('running', [log])
    await put('down again', [start, log])
    await waitForButtons('down again', [start, log])
    expect(chat.shown.size).toBe(1)
  })

  test('stores before it sends: what was said while no chat was connected is shown when one is', async () => {
    const { put, cards, deliver, chat } = office()
    expect(await put('a', 'said early')).toBe(true)
    expect(await cards.get('a')).toMatchObject({
      version: 1,
      sent: 0,
      posting: false,
      message: { title: 'said early' },
    })
    deliver()
    await until(() => chat.titles().includes('said early'), 'the card')
    await until(async () => (await cards.get('a'))?.sent === 1, 'the id to be noted')
    expect(await cards.get('a')).toMatchObject({ posted: 'ts-1', posting: false })
    await until(async () => (await cards.listWaitingThreads('toy')).length === 0, 'the empty thread to be forgotten')
  })

  test('only the newest state is sent: 100 states while the platform is slow are a few sends, the last one final', async () => {
    const { put, deliver, chat } = office()
    const slow = gate()
    chat.before = () => slow.pass()
    deliver()
    await put('a', 'state 0', { stage: CardStage.running })
    await slow.arrived
    for (let i = 1; i < 100; i++) await put('a', `state ${i}`, { stage: CardStage.running })
    await put('a', 'the end', { stage: CardStage.final })
    slow.open()
    await until(() => chat.titles()[0] === 'the end', 'the end')
    expect(chat.sends.length).toBeLessThanOrEqual(3)
    expect(chat.shown.size).toBe(1)
  })

  test('a late state never takes a card back, before and after the final one was sent', async () => {
    const { put, deliver, chat, cards } = office()
    expect(await put('a', 'the end', { stage: CardStage.final })).toBe(true)
    expect(await put('a', 'half', { stage: CardStage.running })).toBe(false)
    deliver()
    await until(async () => (await cards.get('a'))?.sent === 1, 'the end to be sent')
    expect(await put('a', 'half', { stage: CardStage.running })).toBe(false)
    await put('b', 'after it', { thread: 'a' })
    await until(() => chat.titles().includes('after it'), 'the line after it')
    expect(chat.sends.map(({ title }) => title)).toEqual(['the end', 'after it'])
  })

  test('the same content twice is sent once', async () => {
    const { put, deliver, chat, outbox } = office()
    deliver()
    await put('a', 'same')
    await until(() => chat.shown.size === 1, 'the card')
    expect(await put('a', 'same')).toBe(true)
    expect(await put('a', 'same', { stage: CardStage.final })).toBe(true)
    await outbox.queueDelivery('toy:room|a')
    await put('b', 'after it', { thread: 'a' })
    await until(() => chat.shown.size === 2, 'the line after it')
    expect(chat.sends.map(({ title }) => title)).toEqual(['same', 'after it'])
  })

  test('a thread is shown in its order, also when a line in the middle fails at first', async () => {
    const { put, deliver, chat } = office()
    let failures = 1
    chat.before = ({ key }) => {
      if (key === 'line 2' && failures-- > 0) throw new Error('hiccup')
    }
    await put('root', 'root')
    for (let i = 1; i <= 5; i++) await put(`line ${i}`, `line ${i}`, { thread: 'root' })
    deliver()
    await until(() => chat.shown.size === 6, 'the whole thread')
    expect(chat.titles()).toEqual(['root', 'line 1', 'line 2', 'line 3', 'line 4', 'line 5'])
  })

  test('a line waits for the id of its root', async () => {
    const { put, deliver, chat } = office()
    const slow = gate()
    chat.before = ({ key }) => (key === 'root' ? slow.pass() : undefined)
    deliver()
    await put('root', 'root')
    await slow.arrived
    await put('line', 'line', { thread: 'root' })
    await put('other', 'elsewhere')
    await until(() => chat.titles().includes('elsewhere'), 'another thread')
    expect(chat.titles()).toEqual(['elsewhere'])
    slow.open()
    await until(() => chat.titles().includes('line'), 'the line')
    const root = [...chat.shown].find(([, { key }]) => key === 'root')![0]
    expect(chat.sends.find(({ key }) => key === 'line')).toMatchObject({ how: 'post', root })
  })

  test('a platform that wants us to wait is obeyed, and only its thread waits', async () => {
    const { put, deliver, chat } = office()
    const waitMs = 1200
    let throttled = 0
    chat.before = ({ key }) => {
      if (key !== 'a' || throttled > 0) return
      throttled = Date.now()
      throw new Throttled(waitMs)
    }
    deliver()
    await put('a', 'first')
    await until(() => throttled > 0, 'the platform to refuse')
    await put('a', 'second', { stage: CardStage.running })
    await put('b', 'elsewhere')
    await until(() => chat.titles().includes('elsewhere'), 'the other thread')
    expect(chat.titles()).toEqual(['elsewhere'])
    await until(() => chat.titles().includes('second'), 'the throttled card')
    const sends = chat.sends.filter(({ key }) => key === 'a')
    expect(sends).toHaveLength(2)
    expect(sends[1]!.at - throttled).toBeGreaterThanOrEqual(waitMs - 20)
  })

  test('a card that can be neither edited nor posted again is left out, and its thread goes on', async () => {
    const { put, deliver, chat, cards } = office()
    deliver()
    await put('root', 'root')
    await until(async () => (await cards.get('root'))?.sent === 1, 'the root')
    chat.before = ({ key }) => {
      if (key === 'root') throw new Gone('message_not_found')
    }
    await put('root', 'root, edited', { stage: CardStage.running })
    await put('line', 'line', { thread: 'root' })
    await until(() => chat.titles().includes('line'), 'the line')
    expect(chat.sends.filter(({ key }) => key === 'root')).toHaveLength(3)
  })

  test('a card that Redis no longer has does not hold up those behind it', async () => {
    const { redis, prefix, put, deliver, chat } = office()
    await put('root', 'root')
    await put('line', 'line', { thread: 'root' })
    await redis.del(`${prefix}:card:root`)
    deliver()
    await until(() => chat.titles().includes('line'), 'the line')
  })

  test('a platform that is down for a while gets everything afterwards, once, in its newest state', async () => {
    const { put, deliver, chat } = office()
    let failures = 2
    chat.before = () => {
      if (failures-- > 0) throw new Error('503')
    }
    deliver()
    await put('a', 'old', { stage: CardStage.running })
    await until(() => chat.sends.length > 0, 'a first try')
    await put('a', 'new', { stage: CardStage.final })
    await until(() => chat.shown.size === 1, 'the card')
    await put('b', 'after it', { thread: 'a' })
    await until(() => chat.shown.size === 2, 'the line after it')
    expect(chat.titles()).toEqual(['new', 'after it'])
  })

  test('an answer that was lost after the message was shown: it is looked for, not posted again', async () => {
    const { put, deliver, chat, cards } = office()
    let lost = 1
    chat.after = () => {
      if (lost-- > 0) throw new Error('socket hang up')
    }
    deliver()
    await put('a', 'once')
    await until(async () => (await cards.get('a'))?.sent === 1, 'the card to be noted')
    expect(chat.sends.map(({ again }) => again)).toEqual([false, true])
    expect(chat.titles()).toEqual(['once'])
  })

  test('a crash between posting and noting the id: the next process looks for it, and one message is there', async () => {
    const { put, deliver, chat, cards, locksRunOut } = office()
    const dying = gate()
    chat.after = ({ again }) => (again ? undefined : dying.pass())
    const first = deliver()
    await put('a', 'once')
    await dying.arrived
    expect(await cards.get('a')).toMatchObject({ posting: true, sent: 0 })
    await first.die()
    await locksRunOut()
    deliver()
    await until(async () => (await cards.get('a'))?.sent === 1, 'the card to be noted')
    expect(chat.sends.map(({ how, again }) => ({ how, again }))).toEqual([
      { how: 'post', again: false },
      { how: 'post', again: true },
    ])
    expect(chat.titles()).toEqual(['once'])
  })

  test('a crash between storing and waking is swept up', async () => {
    const { cards, deliver, chat, put } = office()
    deliver()
    await put('a', 'delivery runs')
    await until(() => chat.shown.size === 1, 'the first card')
    const card = { key: 'b', target: 'toy:room', stage: 0, message: { title: 'left', state: 'info' as const } }
    expect(await cards.put(card)).toBe('stored')
    expect(await cards.listWaiting('toy:room|b')).toEqual(['b'])
    await until(() => chat.titles().includes('left'), 'the sweep')
  })

  test('two processes deliver side by side, but never one thread at once, and each thread in order', async () => {
    const { put, deliver, chat, redis } = office()
    const awhile = async () => void (await redis.ping())
    chat.before = awhile
    chat.after = awhile
    deliver()
    deliver()
    const threads = Array.from({ length: 8 }, (_, i) => `thread ${i}`)
    await Promise.all(
      threads.map(async (thread) => {
        for (let i = 0; i < 25; i++) await put(thread, `${i}`, { stage: i })
      }),
    )
    await until(() => chat.titles().filter((title) => title === '24').length === threads.length, 'all threads')
    expect(chat.maxConcurrent).toBe(1)
    expect(chat.shown.size).toBe(threads.length)
    for (const thread of threads) {
      const states = chat.sends.filter(({ key }) => key === thread).map(({ title }) => Number(title))
      expect(states).toEqual([...states].sort((a, b) => a - b))
    }
  })
})

test('Redis is killed and started again in the middle: nothing is lost, nothing is shown twice', async () => {
  const shaky = await TestRedis.start()
  try {
    const { put, deliver, chat, cards } = office(shaky)
    const slow = gate()
    chat.before = ({ title }) => (title === 'before' ? slow.pass() : undefined)
    deliver()
    await put('a', 'before')
    await slow.arrived
    await shaky.redis.kill9()
    slow.open()
    await shaky.redis.restart()
    await put('a', 'after', { stage: CardStage.final })
    await put('b', 'line', { thread: 'a' })
    await until(() => chat.titles().includes('line'), 'the line')
    expect(chat.titles()).toEqual(['after', 'line'])
    await until(async () => (await cards.listWaitingThreads('toy')).length === 0, 'empty threads')
  } finally {
    await shaky.close()
  }
})
