import { expect, test, vi } from 'vitest'
import { AnswerCache } from '../../src/chat/answer-cache.ts'

const minuteMs = 60_000
const failToFetch = (): Promise<string> => Promise.reject(new Error('the platform is down'))

/** Returns a cache that learned at time 0 that Ana is an admin, and whose answers are fresh for a minute. */
function openCache() {
  const clock = { nowMs: 0 }
  const onError = vi.fn()
  const cache = new AnswerCache<string>({ freshMs: minuteMs, now: () => clock.nowMs, onError })
  cache.set('ana', 'admin')
  return { cache, clock, onError }
}

test('a revoked role no longer counts once the answer is no longer fresh', async () => {
  const { cache, clock } = openCache()
  clock.nowMs = minuteMs - 1
  expect(await cache.get('ana', async () => 'viewer')).toBe('admin')

  clock.nowMs = minuteMs
  expect(await cache.get('ana', async () => 'viewer')).toBe('viewer')
})

test('in an outage a role lasts ten minutes, however often it is used', async () => {
  const { cache, clock, onError } = openCache()
  const askTwice = () => Promise.all([cache.get('ana', failToFetch), cache.get('ana', failToFetch)])

  for (const nowMs of [5 * minuteMs, 10 * minuteMs - 1]) {
    clock.nowMs = nowMs
    expect(await askTwice()).toEqual(['admin', 'admin'])
  }
  clock.nowMs = 10 * minuteMs
  expect(await askTwice()).toEqual([undefined, undefined])
  expect(onError).toHaveBeenCalledWith(new Error('the platform is down'))
})

test.each(['ana', 'luis'])('callers who ask about %s at once share one request', async (user) => {
  const { cache, clock } = openCache()
  clock.nowMs = minuteMs
  const fetchRole = vi.fn(async () => 'viewer')

  expect(await Promise.all([cache.get(user, fetchRole), cache.get(user, fetchRole)])).toEqual(['viewer', 'viewer'])
  expect(fetchRole).toHaveBeenCalledOnce()
})

test('an answer that arrives by an event does not make a running request fail', async () => {
  const { cache, onError } = openCache()
  const response = Promise.withResolvers<string>()
  const request = cache.get('luis', () => response.promise)
  cache.set('luis', 'viewer')
  response.resolve('viewer')

  expect(await request).toBe('viewer')
  expect(onError).not.toHaveBeenCalled()
})
