/** The result of a job whose card cannot be edited any more, through the real delivery and both carriers. */

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { openClients } from '../../src/chat/slack/clients.ts'
import { threadKey } from '../../src/chat/slack/location.ts'
import { RateLimiter } from '../../src/chat/slack/pace.ts'
import { SlackSender } from '../../src/chat/slack/sender.ts'
import { CardStage } from '../../src/core/cards/outbox.ts'
import { Secret } from '../../src/core/secret.ts'
import { CardStore } from '../../src/engine/messaging/card-store.ts'
import { type ChatSender, startDelivery } from '../../src/engine/messaging/delivery.ts'
import { BullOutbox } from '../../src/engine/messaging/outbox.ts'
import { createLoops } from '../fixtures/loops.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { textOf } from '../stand-ins/discord/index.ts'
import { until } from '../until.ts'
import { adapter } from './discord/fixture.ts'
import { read, workspace } from './slack/installation.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const log = { info: () => {}, warn: () => {}, error: () => {} }
const tempo = 20

/** Shows the card of a running job. The returned function ends the job and waits until its result counts as sent. */
async function startJob(sender: ChatSender, place: { target: string; thread?: string }): Promise<() => Promise<void>> {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const outbox = new BullOutbox(redis, prefix, recordCrypto)
  const cards = new CardStore(redis, prefix, recordCrypto)
  const worker = startDelivery({
    redis: testRedis.connection(),
    prefix,
    cards,
    outbox,
    loops: createLoops(),
    sender,
    log,
    tempo,
  })
  testRedis.onClose(() => worker.close(true))
  testRedis.onClose(() => outbox.close())

  const show = async (title: string, state: 'running' | 'ok', stage: number): Promise<void> => {
    await outbox.put({ key: 'c-1', ...place, stage, message: { title, state, job: 'j-1' } })
    await until(
      async () => (await cards.listWaitingThreads(sender.platform)).length === 0,
      `the delivery of "${title}"`,
    )
  }
  await show('Backing up', 'running', CardStage.running)
  return () => show('Backed up', 'ok', CardStage.final)
}

describe('in Discord', () => {
  async function startInThread(thread: 'public' | 'private' | 'post', user = 'eva') {
    const { discord, sender } = await adapter({
      users: [{ name: 'eva' }, { name: 'ana', takesDms: false }],
      channels: [
        { name: 'general', threads: [{ name: 'public' }, { name: 'private', isPrivate: true }] },
        { name: 'forum', isForum: true, threads: [{ name: 'post' }] },
      ],
      requester: user,
    })
    const target = `discord:${discord.channels[thread === 'post' ? 'forum' : 'general']}`
    const end = await startJob(sender, { target, thread: `discord-thread:${discord.channels[thread]}` })
    onTestFinished(() => expect(discord.violations).toEqual([]))
    return { discord, end, shownIn: (channel: string) => discord.messages(channel).map(textOf) }
  }
  const result = [expect.stringContaining('Backed up')]

  test('a result opens its archived thread again, and takes the place of the old card', async () => {
    const { discord, end, shownIn } = await startInThread('public')
    discord.closeThread('public', 'archived')
    await end()

    expect([shownIn('public'), shownIn('general')]).toEqual([result, []])
  })

  test('a result whose answer is lost arrives once', async () => {
    const { discord, end, shownIn } = await startInThread('public')
    discord.closeThread('public', 'archived')
    discord.dropAfterProcessing('create_message')
    await end()

    expect(shownIn('public')).toEqual(result)
  })

  test('the result of a deleted card is a new message', async () => {
    const { discord, end, shownIn } = await startInThread('public')
    discord.deleteMessage(discord.messages('public')[0]!)
    await end()

    expect(shownIn('public')).toEqual(result)
  })

  test.each(['locked', 'deleted'])('the result from a %s thread is in its channel', async (how) => {
    const { discord, end, shownIn } = await startInThread('public')
    if (how === 'locked') discord.closeThread('public', 'locked')
    else discord.deleteChannel('public')
    await end()

    expect(shownIn('general')).toEqual(result)
  })

  test.each(['private', 'post'] as const)(
    'the result from the locked thread "%s" is a direct message',
    async (thread) => {
      const { discord, end, shownIn } = await startInThread(thread)
      discord.closeThread(thread, 'locked')
      await end()

      expect([shownIn('dm-eva'), shownIn('general')]).toEqual([result, []])
    },
  )

  test('without direct messages, the channel says how a job from a locked private thread has ended', async () => {
    const { discord, end, shownIn } = await startInThread('private', 'ana')
    discord.closeThread('private', 'locked')
    await end()

    expect(shownIn('general')).toEqual([expect.stringContaining(`<@${discord.users.ana}> ✅ Backed up`)])
  })
})

describe('in Slack', () => {
  async function startInChannel({ isInThread = false } = {}) {
    const slack = await workspace()
    onTestFinished(() => slack.close())
    const names = { members: false, groups: false }
    const sender = new SlackSender({
      clients: openClients({ botToken: new Secret(slack.botToken), apiUrl: slack.apiUrl, log, names }),
      pace: new RateLimiter(() => Date.now() * tempo),
      getStyle: () => ({ language: 'en' }),
      findRequester: async () => `slack:${slack.users.luis}`,
    })
    const target = `slack:${slack.channels.ops}`
    const shownIn = (channel: string) => slack.messages(channel).map(read)
    if (!isInThread) return { slack, shownIn, end: await startJob(sender, { target }) }

    await sender.post({ key: 'root', target, message: { title: 'A thread', state: 'info' } }, false, undefined)
    const thread = threadKey(slack.channels.ops!, slack.messages('ops')[0]!.ts)
    return { slack, shownIn, end: await startJob(sender, { target, thread }) }
  }
  const result = [expect.stringContaining('Backed up')]

  test('the result of a deleted card is a new message', async () => {
    const { slack, end, shownIn } = await startInChannel()
    await slack.deleteMessage(slack.messages('ops')[0]!)
    await end()

    expect(shownIn('ops')).toEqual(result)
  })

  test('after the edit window a result arrives once, also if its answer is lost', async () => {
    const { slack, end, shownIn } = await startInChannel()
    slack.closeEditWindow(slack.messages('ops')[0]!)
    slack.dropAfterProcessing('chat.postMessage')
    await end()

    expect(shownIn('ops')).toEqual(result)
  })

  test('the old card is not taken for the result when the first try to post it has failed', async () => {
    const { slack, end, shownIn } = await startInChannel()
    slack.closeEditWindow(slack.messages('ops')[0]!)
    slack.fail('chat.postMessage', 503)
    await end()

    expect(shownIn('ops')).toEqual(result)
  })

  test('the result from a locked thread is in its channel', async () => {
    const { slack, end, shownIn } = await startInChannel({ isInThread: true })
    const [root] = slack.messages('ops')
    slack.closeEditWindow(root!.replies[0]!)
    slack.lockThread(root!.ts)
    await end()

    expect(shownIn('ops').slice(1)).toEqual(result)
  })

  test('the result from an archived channel is a direct message', async () => {
    const { slack, end, shownIn } = await startInChannel()
    slack.archiveChannel(slack.channels.ops!)
    await end()

    expect(shownIn(await slack.dm('luis'))).toEqual(result)
  })
})
