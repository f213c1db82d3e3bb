/** A read-back on which further changes depend fails the job, instead of ending it with an unknown result. */
import { expect, test } from 'vitest'
import { failIfUnread } from '../../../src/cluster/nodes/fail-if-unread.ts'
import { Unavailable, UserError } from '../../../src/core/errors.ts'
import { UnreadResult, unobserved } from '../../../src/core/observed.ts'
import { fakeSteps } from '../../fixtures/fake-steps.ts'

const readBack = (read: () => Promise<string>) => failIfUnread(fakeSteps().verify('back', read))

test('a result that could be read is returned', async () => {
  expect(await readBack(async () => 'online')).toBe('online')
})

test.each([
  ['a failed request', new Unavailable('node-unreachable', { service: 'Proxmox main' })],
  ['a wrong result', new UserError('node-without-api', { node: 'pve2' })],
])('%s fails the job with its own error', async (_, error) => {
  await expect(readBack(() => Promise.reject(error))).rejects.toBe(error)
})

test('an unknown reading fails the job too', async () => {
  const unread = new UnreadResult(unobserved('no-answer'))

  await expect(readBack(() => Promise.reject(unread))).rejects.not.toBeInstanceOf(UnreadResult)
})
