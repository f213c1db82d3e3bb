/** Checks in a real bot, whose worker isn't running, that a line which can only be refused doesn't wait first. */
import { expect, test } from 'vitest'
import { omitRepeatedParts } from '../../src/core/cards/shown-error.ts'
import { cardIn, create, paste, type, useWaitingBot } from '../orders/waiting-bot.ts'

useWaitingBot()

test.each([
  ['may:constructor path:vm:100', 'access-wish'],
  ['may:power path:/nowhere', 'access-path'],
])('%s is refused while the question of a similar grant is open', async (values, code) => {
  expect((await type('access grant quorum@pve may:power path:vm:100 ours:yes', 'admin')).state).toBe('waiting')
  expect((await type(`access grant quorum@pve ${values}`, 'admin')).error?.code).toBe(code)
})

test('a grant waits for a new guest, but not for work that only changes or moves one', async () => {
  await type('vm set web1 cores:3', 'admin')
  expect((await type('access grant nobody@pve may:power path:vm:100', 'admin')).error?.code).toBe('access-who')

  await type(`${create('a1')} vmid:150`, 'admin')
  expect((await type('access grant quorum@pve may:power path:vm:150', 'admin')).state).toBe('queued')
})

test('a stopped block names each line once', async () => {
  const [, second] = await paste(['vm start nowhere', 'vm set db1 cores:3', 'vm start db1'])
  const card = await cardIn(second!, 'refused')
  const { says, hint } = omitRepeatedParts(card)!

  expect([card.title, says, card.text, hint, card.request]).toEqual([
    'The block stopped: 2 lines not run',
    'It was to follow `vm start nowhere`, which was refused.',
    '• `vm set db1 cores:3`\n• `vm start db1`',
    '',
    undefined,
  ])
})
