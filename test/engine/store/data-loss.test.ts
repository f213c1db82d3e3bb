/** Redis loses its newest writes while a process keeps running. Jobs are in test/proof/scenarios/rollback.ts. */

import { afterEach, beforeEach, expect, test } from 'vitest'
import { webSender } from '../../../src/chat/web/sender.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { ChannelLog } from '../../../src/engine/messaging/channel-log.ts'
import { startDelivery } from '../../../src/engine/messaging/delivery.ts'
import { Inbox, startInbox } from '../../../src/engine/messaging/inbox.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { markRedis, writeAtOnce } from '../../fixtures/redis-rollback.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { openWebChat } from '../../fixtures/web-chat.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis
const log = { warn: () => {}, error: () => {} }
const message = { title: 'hello', state: 'info' } as const

beforeEach(async () => {
  testRedis = await TestRedis.start()
  await writeAtOnce(testRedis.connection())
})
afterEach(() => testRedis.close())

/** Redis confirms what the first call writes, and then loses it. */
function loseFirst<A extends unknown[]>(write: (...args: A) => Promise<unknown>) {
  const lossy = {
    isLost: false,
    async write(...args: A) {
      const rollBack = markRedis(testRedis)
      await write(...args)
      if (!lossy.isLost) await rollBack()
      lossy.isLost = true
    },
  }
  return lossy
}

test('a message of the web chat that Redis loses before it counts as sent is written again', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const channels = new ChannelLog(redis, testRedis.connection(), prefix, recordCrypto, Date.now)
  const [cards, outbox] = [new CardStore(redis, prefix, recordCrypto), new BullOutbox(redis, prefix, recordCrypto)]
  await outbox.put({ key: 'a', target: 'web:general', stage: 0, message })
  const sender = webSender(loseFirst(channels.write.bind(channels)), openWebChat)
  const worker = startDelivery({ redis, prefix, cards, outbox, loops: createLoops(), sender, log })
  testRedis.onClose(() => Promise.all([worker.close(true), outbox.close()]))
  await until(async () => (await cards.listWaitingThreads('web')).length === 0, 'the delivery')
  expect(await channels.after('general', 0)).toMatchObject([{ id: 'a', message }])
})

test('a page that has seen messages which Redis has lost gets the next one', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const channels = new ChannelLog(redis, testRedis.connection(), prefix, recordCrypto, Date.now)
  const write = (id: string) => channels.write('general', { id, author: 'quorum', message })
  await write('first')
  await loseFirst(write).write('lost')
  await write('next')
  expect(await channels.after('general', 2)).toMatchObject([{ id: 'next' }])
})

test('a typed line whose answer Redis has lost is handled again', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const inbox = new Inbox(redis, prefix, recordCrypto)
  await inbox.said({ event: 'e1', identity: 'web:ana', target: 'web:general', text: 'help', locales: [] })
  const answer = loseFirst(() => redis.set('answer', 'stored'))
  const dispatch = { handleLine: answer.write, click: answer.write, handleTimer: answer.write }
  const worker = startInbox({ redis, prefix, recordCrypto, audit: async () => {}, dispatch, log })
  testRedis.onClose(() => Promise.all([worker.close(true), inbox.close()]))
  await until(async () => answer.isLost && (await redis.get('answer')) === 'stored', 'the answer')
})
