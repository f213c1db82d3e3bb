import { stat } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { withTimeLimit } from '../../src/core/time-limit.ts'

test('work that never ends is given up', async () => {
  await expect(withTimeLimit(300, new Promise(() => {}))).rejects.toThrow('no answer within 300 ms')
})

test('an answer that arrives while the process stalls is used', async () => {
  // From here, the event loop runs its timers before it reads answers.
  await nextTurn()
  const answer = withTimeLimit(500, stat('.'))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)

  expect((await answer).isDirectory()).toBe(true)
})
