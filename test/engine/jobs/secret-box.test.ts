/** How a password gets from a user to a job without passing through the chat: the box in Redis, and its web page. */
import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { strings } from '../../../src/app/runtime.ts'
import { secretPages } from '../../../src/chat/http/secrets.ts'
import { defineWorker } from '../../../src/core/worker.ts'
import { SecretBox } from '../../../src/engine/jobs/secret-box.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { form } from '../../fixtures/http.ts'
import { oneWorker } from '../../fixtures/one-worker.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

const publicUrl = 'https://bot.example.org'

let server: TestRedis
beforeAll(async () => {
  server = await TestRedis.start()
})
afterAll(() => server.close())

function box(options: { publicUrl?: string } = { publicUrl }) {
  const { redis, prefix, recordCrypto } = server.newKeyspace()
  const cards: { target: string; message: { text?: string }; onlyTo?: string }[] = []
  const clock = { now: Date.now() }
  const outbox = { put: async (card: object) => Boolean(cards.push(card as (typeof cards)[number])) }
  const common = { redis, prefix, outbox, strings, publicUrl: options.publicUrl, now: () => clock.now }
  const made = new SecretBox({ ...common, recordCrypto, random: randomBytes })

  const asked = async (job = 'j-1', step = 'join', person = 'web:ana') => {
    const about = { purpose: 'root-password', label: 'a <password>', language: 'en', target: 'web:general' } as const
    const { handle } = await made.request({ ...about, person, job, step })
    return { handle, code: /\b\d{6}\b/.exec(cards.at(-1)!.message.text!)?.[0] ?? '' }
  }
  const key = (handle: string) => `${prefix}:secret:${handle}`
  return { box: made, asked, cards, clock, redis, recordCrypto, key }
}

describe('the box', () => {
  test('tells one person alone, in each chat in its way', async () => {
    const { asked, cards } = box()
    await asked('j-1', 'join', 'slack:U1')
    await asked('j-1', 'join', 'discord:42')
    const [slack, discord] = cards
    expect(slack).toMatchObject({ target: 'web:general', onlyTo: 'slack:U1' })
    // A card for everybody in no channel: a direct message.
    expect(discord).toMatchObject({ target: 'discord:42' })
    expect(discord).not.toHaveProperty('onlyTo')
  })

  test('gives a secret to the job and step it was asked for, once', async () => {
    const { box: made, asked } = box()
    const { handle, code } = await asked()
    expect(await made.take(handle, { job: 'j-1', step: 'join' })).toBeUndefined()
    expect(await made.state(handle)).toBe('asked')
    expect(await made.give(handle, code, 's3cret')).toBe('given')
    expect(await made.give(handle, code, 'other')).toBe('gone')
    expect(await made.put(handle, 'other')).toBe('gone')
    expect(await made.take(handle, { job: 'j-2', step: 'join' })).toBeUndefined()
    expect(await made.take(handle, { job: 'j-1', step: 'leave' })).toBeUndefined()
    const taken = await Promise.all(Array.from({ length: 20 }, () => made.take(handle, { job: 'j-1', step: 'join' })))
    expect(taken.filter((one) => one !== undefined).map((one) => one?.reveal())).toEqual(['s3cret'])
    expect(await made.state(handle)).toBe('gone')
  })

  test('ends with the fifth wrong code, however many come at once', async () => {
    const { box: made, asked } = box()
    const { handle, code } = await asked()
    const wrong = String((Number(code) + 1) % 1_000_000).padStart(6, '0')
    const results = await Promise.all(Array.from({ length: 50 }, () => made.give(handle, wrong, 'x')))
    expect(results.filter((result) => typeof result === 'object')).toHaveLength(4)
    expect(await made.give(handle, code, 'x')).toBe('gone')
    const other = await asked()
    for (let tries = 0; tries < 4; tries++) await made.give(other.handle, '', 'x')
    expect(await made.give(other.handle, other.code, 'x')).toBe('given')
  })

  test('forgets what nobody handed over in ten minutes, and what nobody took in an hour', async () => {
    const { box: made, asked, clock, redis, key } = box()
    const first = await asked()
    const second = await asked()
    const third = await asked()
    await made.put(third.handle, 'y')
    expect(await made.give(second.handle, second.code, 'x')).toBe('given')
    expect(await redis.pttl(key(first.handle))).toBeLessThanOrEqual(10 * 60_000)
    expect(await redis.pttl(key(second.handle))).toBeGreaterThan(10 * 60_000)
    // A Redis that was told to keep them changes nothing.
    await redis.persist(key(first.handle))
    await redis.persist(key(second.handle))
    clock.now += 10 * 60_000 - 1
    expect(await made.state(first.handle)).toBe('asked')
    clock.now += 1
    expect(await made.state(first.handle)).toBe('gone')
    expect(await made.findPrompt(first.handle)).toBeUndefined()
    expect(await made.give(first.handle, first.code, 'x')).toBe('gone')
    clock.now += 50 * 60_000 - 1
    expect((await made.take(third.handle, { job: 'j-1', step: 'join' }))?.reveal()).toBe('y')
    clock.now += 1
    expect(await made.take(second.handle, { job: 'j-1', step: 'join' })).toBeUndefined()
  })

  test('believes nothing that was moved or made in Redis', async () => {
    const { box: made, asked, redis, recordCrypto, key } = box()
    const [mine, yours] = [await asked('j-1'), await asked('j-2')]
    await made.give(mine.handle, mine.code, 'mine')
    const stored = await redis.hgetall(key(mine.handle))
    // The secret under another request, the request under another handle, a request of somebody's own.
    await redis.hset(key(yours.handle), 'secret', stored.secret!)
    expect(await made.take(yours.handle, { job: 'j-2', step: 'join' })).toBeUndefined()
    const forged = `s-${'0'.repeat(32)}`
    await redis.hset(key(forged), stored)
    expect(await made.take(forged, { job: 'j-1', step: 'join' })).toBeUndefined()
    const stranger = new RecordCrypto(randomBytes(32))
    await redis.hset(key(forged), 'request', stranger.wrap('secret request', forged, { job: 'j-1', step: 'join' }))
    expect(await made.take(forged, { job: 'j-1', step: 'join' })).toBeUndefined()
    expect(recordCrypto.decrypt('secret', { handle: mine.handle }, stored.secret)).toBeUndefined()
    expect((await made.take(mine.handle, { job: 'j-1', step: 'join' }))?.reveal()).toBe('mine')
  })

  test('takes handles as they are, and no others', async () => {
    const { box: made, asked } = box()
    const { handle, code } = await asked()
    const near = fc.record({ at: fc.nat(handle.length - 1), put: fc.string({ maxLength: 2 }) })
    await fc.assert(
      fc.property(fc.oneof(fc.string(), near), async (change) => {
        const other =
          typeof change === 'string' ? change : handle.slice(0, change.at) + change.put + handle.slice(change.at + 1)
        fc.pre(other !== handle)
        expect(await made.findPrompt(other)).toBeUndefined()
        expect(await made.give(other, code, 'x')).toBe('gone')
        expect(await made.take(other, { job: 'j-1', step: 'join' })).toBeUndefined()
      }),
      { numRuns: 30 },
    )
    expect(await made.state(handle)).toBe('asked')
  })

  test('takes what can be a secret', async () => {
    const { box: made, asked } = box()
    const { handle, code } = await asked()
    for (const unfit of ['', 'a\nb', 'a\0', 'x'.repeat(4097)])
      expect(await made.give(handle, code, unfit)).toBe('unfit')
    expect(await made.give(handle, code, 'x'.repeat(4096))).toBe('given')
  })

  test('has no code to guess where there is no link', async () => {
    const { box: made, asked } = box({})
    const { handle } = await asked()
    expect(await made.give(handle, '000000', 'x')).toBe('gone')
    expect(await made.put(handle, 'x')).toBe('given')
  })
})

describe('the page', () => {
  async function openPage() {
    const { box: made, asked } = box()
    const { handle, code } = await asked()
    const pages = secretPages({ box: made, publicUrl, longest: 4096, log: { error: () => {} } })
    const ownHost = { host: 'bot.example.org' }
    const show = () => pages.request(`/secret/${handle}`, { headers: ownHost })
    const submit = (fields: object, headers: object = {}) =>
      pages.request(`/secret/${handle}`, form({ code, secret: ' pä ss ', ...fields }, { ...ownHost, ...headers }))
    return { made, handle, code, show, submit }
  }

  test('can be opened many times, counts wrong codes, and takes one secret exactly as it was typed', async () => {
    const { made, handle, code, show, submit } = await openPage()
    await show()

    const shown = await show()
    expect(await shown.text()).toContain('Quorum needs: a &lt;password&gt;')
    expect(shown.headers.get('referrer-policy')).toBe('no-referrer')
    expect(shown.headers.get('cache-control')).toBe('no-store')

    expect((await submit({ secret: '' })).status).toBe(422)
    expect((await submit({ secret: 'x'.repeat(33_000) })).status).toBe(413)
    const wrong = await submit({ code: 'wrong' })
    expect([wrong.status, await wrong.text()]).toEqual([403, expect.stringContaining('Attempts left: 4')])

    const browserHeaders = { origin: 'null', 'sec-fetch-site': 'same-origin' }
    expect((await submit({ code: ` ${code.slice(0, 3)} ${code.slice(3)}` }, browserHeaders)).status).toBe(200)
    expect([(await show()).status, (await submit({})).status]).toEqual([404, 404])
    expect((await made.take(handle, { job: 'j-1', step: 'join' }))?.reveal()).toBe(' pä ss ')
  })

  test.each([
    [{ host: 'evil.example' }, 403],
    [{ origin: 'https://evil.example' }, 403],
    [{ origin: 'null', 'sec-fetch-site': 'cross-site' }, 403],
    [{ origin: 'null', 'sec-fetch-site': 'same-site' }, 403],
    [{ origin: publicUrl }, 200],
  ])('answers a form with the headers %j with %i', async (headers, status) => {
    const { made, handle, submit } = await openPage()

    expect((await submit({}, headers)).status).toBe(status)
    expect(await made.state(handle)).toBe(status === 200 ? 'given' : 'asked')
  })
})

test('a job fails if its request for a secret expires', async () => {
  const text = { steps: { ask: 'Ask' }, done: 'Done' }
  const worker = defineWorker({
    steps: ['ask'],
    payload: z.object({}),
    locks: () => [],
    text: { en: text, es: text },
    async run({ step }) {
      await step.askForSecret('ask', { purpose: 'root-password', label: 'a password' })
      return asVerified({})
    },
  })
  const { redis, prefix, recordCrypto } = server.newKeyspace()
  const jobs = oneWorker({ connection: () => server.connection(), prefix, recordCrypto, workers: { join: worker } })
  server.onClose(jobs.close)
  jobs.worker()
  const id = await jobs.order('join')

  await redis.del(await until(async () => (await redis.keys(`${prefix}:secret:*`))[0], 'the request'))

  await until(async () => (await jobs.jobStore.status(id)).endedAt, 'the end of the job')
  expect(await jobs.jobStore.status(id)).toMatchObject({ state: 'failed', error: { code: 'no-secret' } })
})
