import { readFile } from 'node:fs/promises'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import { Cancelled, Unavailable } from '../../src/core/errors.ts'
import { bestEffort, logUnexpectedErrorsTo } from '../../src/core/observed.ts'
import { withTimeLimit } from '../../src/core/time-limit.ts'

let logged: object[]

beforeEach(() => {
  logged = []
  logUnexpectedErrorsTo({ warn: (fields) => logged.push(fields) })
})
afterAll(() => logUnexpectedErrorsTo(console))

test.each<[string, () => Promise<unknown>]>([
  ['TypeError', async () => JSON.parse('null').name],
  ['SyntaxError', async () => JSON.parse('{')],
  ['ZodError', async () => z.string().parse(1)],
  ['argument must be of type', () => readFile(undefined as never)],
  ['no such step', () => Promise.reject(new Error('no such step'))],
])('a mistake in the code gives the fallback, and is logged with the reason: %s', async (words, work) => {
  expect(await bestEffort(work(), 'only a button is lost', 'fallback')).toBe('fallback')
  expect(logged).toEqual([{ why: 'only a button is lost', error: expect.stringContaining(words) }])
})

test.each<[string, () => Promise<unknown>]>([
  ['a slow cluster', () => Promise.reject(new Unavailable('proxmox-slow', { service: 'Proxmox' }))],
  ['an outage of Redis', () => Promise.reject(new Error('Connection is closed.'))],
  ['a cancel', () => Promise.reject(new Cancelled())],
  ['an abort', async () => AbortSignal.abort().throwIfAborted()],
  ['a time limit', () => withTimeLimit(1, new Promise(() => {}))],
  ['a missing file', () => readFile(new URL('no-such-file', import.meta.url))],
])('%s gives the fallback, and is not logged', async (_, work) => {
  expect(await bestEffort(work(), 'only a button is lost', 'fallback')).toBe('fallback')
  expect(logged).toEqual([])
})

test('the log gets no secret from an error', async () => {
  const error = Object.assign(new Error('refused password=hunter2'), { request: 'hunter2' })
  await bestEffort(Promise.reject(error), 'only a button is lost')

  expect(logged).toHaveLength(1)
  expect(JSON.stringify(logged)).not.toContain('hunter2')
})
