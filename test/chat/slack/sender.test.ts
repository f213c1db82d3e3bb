/** Tests how a card gets from the outbox into Slack, also when Slack rejects a call or loses its response. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CardStage } from '../../../src/core/cards/outbox.ts'
import { Throttled } from '../../../src/core/cards/sending.ts'
import type { Message } from '../../../src/core/message.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { type ChatSender, startDelivery } from '../../../src/engine/messaging/delivery.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'
import { until } from '../../until.ts'
import { read, workspace } from './installation.ts'
import { openSender } from './open-sender.ts'

let testRedis: TestRedis
let slack: SlackStandIn

beforeAll(async () => {
  testRedis = await TestRedis.start()
  slack = await workspace()
})
afterAll(async () => {
  await testRedis.close()
  await slack.close()
})

const toSlack = () => openSender(slack).sender

const log = { info: () => {}, warn: () => {}, error: () => {} }

function office(sender: ChatSender, tempo = 20) {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const outbox = new BullOutbox(redis, prefix, recordCrypto)
  const cards = new CardStore(redis, prefix, recordCrypto)
  const own = testRedis.connection()
  const worker = startDelivery({ redis: own, prefix, cards, outbox, loops: createLoops(), sender, log, tempo })
  testRedis.onClose(() => worker.close(true))
  testRedis.onClose(() => outbox.close())
  const put = (key: string, message: Message, stage: number, more: { thread?: string; onlyTo?: string } = {}) =>
    outbox.put({ key, target: `slack:${slack.channels.ops}`, message, stage, ...more })
  return { put, cards }
}

const ops = () => slack.messages('ops')

describe('a card in Slack', () => {
  test('its last state does not wait where its passing ones were told to', async () => {
    const shown: string[] = []
    let held = 0
    const { put } = office({
      platform: 'slack',
      async post({ message }) {
        shown.push(message.title)
        return 'C/1'
      },
      async edit({ message }) {
        if (message.state === 'running') {
          held += 1
          throw new Throttled(3600_000)
        }
        shown.push(message.title)
      },
    })
    await put('a', { title: 'queued', state: 'queued' }, CardStage.queued)
    await until(() => shown.length === 1, 'the post')
    await put('a', { title: 'running', state: 'running' }, CardStage.running)
    await until(() => held > 0, 'the wait')
    await put('b', { title: 'a line in its thread', state: 'info' }, CardStage.final, { thread: 'a' })
    await until(() => shown.includes('a line in its thread'), 'the line')
    await put('a', { title: 'done', state: 'ok' }, CardStage.final)
    await until(() => shown.includes('done'), 'the last state')
    expect(shown).toEqual(['queued', 'a line in its thread', 'done'])
  })

  test('what began for everybody and ends as a refusal is the asker’s alone', async () => {
    const { put } = office(toSlack())
    await put('c', { title: 'Reading…', state: 'running' }, CardStage.interim)
    await slack.until(() => ops().some((message) => read(message).includes('Reading')))
    await put('c', { title: 'Not yours', state: 'refused' }, CardStage.waiting, {
      onlyTo: `slack:${slack.users.eva}`,
    })
    await slack.until(() => slack.ephemerals('eva').length === 1)
    expect(read(slack.ephemerals('eva')[0])).toContain('Not yours')
    expect(ops().some((message) => read(message).includes('Reading'))).toBe(false)
    expect(slack.violations).toEqual([])
  })

  test('a private answer to a reply is in its thread, and one to the first card in the channel', async () => {
    const sender = toSlack()
    const target = `slack:${slack.channels.ops}`
    const card = (key: string) => ({ key, target, message: { title: key, state: 'info' } as const })
    const list = await sender.post(card('list'), false, undefined)
    const form = await sender.post({ ...card('form'), thread: 'list' }, false, list)

    const onlyTo = `slack:${slack.users.luis}`
    await sender.post({ ...card('r-1'), thread: 'form', onlyTo }, false, form)
    await sender.post({ ...card('r-2'), thread: 'list', onlyTo }, false, list)
    expect(slack.ephemerals('luis').map(({ threadTs }) => threadTs)).toEqual([list.split('/')[1], undefined])
  })

  test('to a person it goes into their direct messages, is edited there, and found there when the answer was lost', async () => {
    const sender = toSlack()
    const card = (title: string) => ({
      key: 'dm',
      target: `slack:${slack.users.luis}`,
      message: { title, state: 'failed' } as const,
    })
    slack.dropAfterProcessing('chat.postMessage')
    await expect(sender.post(card('pve1 is gone'), false, undefined)).rejects.toThrow()
    const posted = await sender.post(card('pve1 is gone'), true, undefined)
    const dm = await slack.dm('luis')
    expect(posted.split('/')[0]).toBe(dm)
    await sender.edit(card('pve1 is back'), posted, undefined)
    expect(slack.messages(dm).map(read)).toEqual([expect.stringContaining('pve1 is back')])
    expect(slack.violations).toEqual([])
  })

  test('a picture goes into its thread, once', async () => {
    const { put, cards } = office(toSlack())
    const url = `data:image/png;base64,${Buffer.from('not really a picture').toString('base64')}`
    await put('d', { title: 'Screen', state: 'running', image: { alt: 'A screen', url } }, CardStage.running)
    const card = await slack.until(() => ops().find((message) => read(message).includes('Screen')))
    await slack.until(() => card.replies.some(({ files }) => files.length === 1))
    await until(async () => (await cards.get('d'))?.posted !== undefined, 'the id')
    await put('d', { title: 'Screen, later', state: 'ok', image: { alt: 'A screen', url } }, CardStage.final)
    await slack.until(() => read(card).includes('later'))
    await until(async () => (await cards.get('d'))?.sent === 2, 'the end')
    expect(card.replies).toHaveLength(1)
    expect(slack.violations).toEqual([])
  })

  test('a picture that Slack refuses is replaced by what it shows, and the thread goes on', async () => {
    const { put } = office(toSlack())
    const url = `data:image/png;base64,${Buffer.from('not really a picture').toString('base64')}`
    slack.fail('files.getUploadURLExternal', 503, 2)
    slack.error('files.getUploadURLExternal', 'missing_scope', 2)
    const files = [{ name: 'drill.md', text: '# Drill <passed>' }]
    await put('g', { title: 'Drill', state: 'ok', image: { alt: 'web1: 73 s', url }, files }, CardStage.final)
    await put('h', { title: 'The next line', state: 'info' }, CardStage.final, { thread: 'g' })
    const card = await slack.until(() => ops().find((message) => read(message).includes('Drill')))
    const replies = await slack.until(() => card.replies.length === 2 && card.replies)
    expect(replies.map(({ text }) => text)).toEqual([
      'ℹ️ The next line',
      'web1: 73 s\ndrill.md\n```# Drill &lt;passed&gt;```',
    ])
    expect(slack.violations).toEqual([])
  })

  test('a picture whose upload got no answer is not uploaded again', async () => {
    const { put, cards } = office(toSlack())
    const url = `data:image/png;base64,${Buffer.from('not really a picture').toString('base64')}`
    slack.dropAfterProcessing('files.completeUploadExternal')
    await put('i', { title: 'Screen of web1', state: 'ok', image: { alt: 'A screen of web1', url } }, CardStage.final)
    await until(async () => (await cards.get('i'))?.attached === true, 'the picture')
    const card = ops().find((message) => read(message).includes('Screen of web1'))
    expect(card?.replies).toHaveLength(1)
  })

  test('a card that Slack refuses also as plain text is given up, and its thread goes on', async () => {
    const { put, cards } = office(toSlack())
    await put('j', { title: 'The root', state: 'info' }, CardStage.final)
    const root = await slack.until(() => ops().find((message) => read(message).includes('The root')))
    await until(async () => (await cards.get('j'))?.posted !== undefined, 'the id')
    slack.error('chat.postMessage', 'invalid_arguments', 2)
    await put('k', { title: 'Never taken', state: 'info' }, CardStage.final, { thread: 'j' })
    await put('l', { title: 'The line after it', state: 'info' }, CardStage.final, { thread: 'j' })
    await slack.until(() => root.replies.some((reply) => read(reply).includes('The line after it')))
    expect(root.replies).toHaveLength(1)
  })

  test('what Slack refuses as it is drawn goes as plain text, and the next state as a card again', async () => {
    const { put } = office(toSlack())
    slack.error('chat.postMessage', 'invalid_blocks')
    await put('f', { title: 'Odd <thing>', state: 'running', text: 'step 1' }, CardStage.running)
    const card = await slack.until(() => ops().find(({ text }) => text.includes('Odd')))
    expect(card).toMatchObject({ text: '⏳ Odd &lt;thing&gt;\nstep 1', blocks: [] })
    await put('f', { title: 'Odd thing', state: 'ok' }, CardStage.final)
    await slack.until(() => read(card).includes('✅ Odd thing'))
    expect(slack.violations).toEqual([])
  })
})

describe('a private answer with a file', () => {
  const grades: Message = { title: 'Grades', state: 'info', files: [{ name: 'grades.csv', text: 'luis,4' }] }
  const inChannel = (key: string, message: Message) => ({ key, target: `slack:${slack.channels.still}`, message })
  const forAna = (key: string) => ({ ...inChannel(key, grades), onlyTo: `slack:${slack.users.ana}` })

  test('leaves its public interim card for direct messages, even if the file is sent first', async () => {
    const sender = toSlack()
    const interim = await sender.post(inChannel('slow', { title: 'Reading…', state: 'running' }), false, undefined)
    await expect(sender.attach(forAna('slow'), interim, false)).rejects.toThrow('has not moved')

    await sender.attach(forAna('slow'), await sender.edit(forAna('slow'), interim, undefined), true)
    expect(JSON.stringify(slack.messages(await slack.dm('ana')))).toContain('grades.csv')
    expect(slack.messages('still')).toEqual([])
  })

  test('is not sent if Slack refuses the direct message, and its reader is told', async () => {
    const sender = toSlack()
    slack.error('chat.postMessage', 'messages_tab_disabled')

    await sender.attach(forAna('closed'), await sender.post(forAna('closed'), false, undefined), false)
    expect(read(slack.ephemerals('ana').at(-1))).toContain('The answer was not sent')
    expect(slack.messages('still')).toEqual([])
  })
})

describe('after an error of Slack', () => {
  test.each([
    ['update_failed', 1],
    ['a_new_code', 5],
    ['invalid_blocks', 1],
  ])('an approval keeps its buttons: %s, %i times', async (code, times) => {
    const { put, cards } = office(toSlack())
    const approval: Message = { title: code, state: 'waiting', actions: [{ id: 'approve', label: 'Approve' }] }
    await put(code, { title: code, state: 'running' }, CardStage.interim)
    await until(async () => (await cards.get(code))?.posted, 'the post')

    slack.error('chat.update', code, times)
    await put(code, approval, CardStage.waiting)
    await until(async () => (await cards.get(code))?.sent === 2, 'the edit')

    const shown = ops().filter(({ text }) => text.includes(code))
    expect(shown.map(({ blocks }) => blocks.at(-1)?.type)).toEqual(['actions'])
    expect(slack.violations).toEqual([])
  })

  test.each([
    [1, 'files'],
    [5, 'text'],
  ] as const)('an upload with %i unknown errors arrives as %s', async (times, form) => {
    const { put, cards } = office(toSlack())
    const title = `Export as ${form}`
    slack.error('files.getUploadURLExternal', 'a_new_code', times)
    await put(form, { title, state: 'ok', files: [{ name: 'a.yaml', text: 'guests' }] }, CardStage.final)
    await until(async () => (await cards.get(form))?.attached, 'the file')

    const { replies } = ops().find(({ text }) => text.includes(title))!
    expect(JSON.stringify(replies[0]![form])).toContain('a.yaml')
  })

  test('the reader of an answer that is refused in every form is told', async () => {
    slack.error('chat.postEphemeral', 'msg_too_long', 2)
    await office(toSlack()).put('long', { title: 'Long', state: 'info' }, CardStage.final, {
      onlyTo: `slack:${slack.users.eva}`,
    })
    await slack.until(() => slack.ephemerals('eva').some((message) => read(message).includes('The chat refused it')))
  })
})
