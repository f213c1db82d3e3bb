import { expect, test } from 'vitest'
import { staggered } from '../../../src/features/health/gate.ts'

test('few requests start together, slow ones hold up no other, and none starts after the deadline', async () => {
  const deadline = new AbortController()
  const gate = staggered({ min: 2, max: 2, growsEvery: 1 }, deadline.signal)
  const started: string[] = []
  const send = (name: string, answer: Promise<string>) =>
    gate(() => {
      started.push(name)
      return answer
    })

  const never = new Promise<string>(() => {})
  const slow = Promise.allSettled([send('a', never), send('b', never)])
  const quick = send('c', Promise.resolve('answer'))
  expect(started).toEqual(['a', 'b'])
  expect(await quick).toBe('answer')

  deadline.abort(new Error('too late'))
  await expect(send('d', never)).rejects.toThrow('too late')
  expect((await slow).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  expect(started).toEqual(['a', 'b', 'c'])
})

test('more requests start together as a run goes on, up to the limit', async () => {
  const gate = staggered({ min: 1, max: 3, growsEvery: 4 }, new AbortController().signal)
  const openCounts: number[] = []
  let openCount = 0
  async function request() {
    openCounts.push(++openCount)
    await new Promise(setImmediate)
    openCount -= 1
  }

  await Promise.all(Array.from({ length: 40 }, () => gate(request)))
  expect(openCounts.slice(0, 4)).toEqual([1, 1, 1, 1])
  expect(Math.max(...openCounts)).toBe(3)
})
