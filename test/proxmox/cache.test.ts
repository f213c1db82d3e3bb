import { setImmediate } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { withCache, withSharedResources } from '../../src/proxmox/cache.ts'
import type { CallOptions } from '../../src/proxmox/http/call-options.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import { until } from '../until.ts'

test('completion asks once for many keys, and shows the last list while the cluster is slow or gone', async () => {
  const clock = { now: 0 }
  const answers: (() => Promise<unknown>)[] = []
  const cluster = { resources: () => answers.shift()!() } as unknown as Proxmox
  const { resources } = withCache(cluster, { maxAgeMs: 3000, staleAfterMs: 1, now: () => clock.now })

  answers.push(async () => 'first')
  expect(await Promise.all([resources(), resources()])).toEqual(['first', 'first'])
  clock.now += 2999
  expect(await resources()).toBe('first')

  let answerSlowly = (_: string) => {}
  const slow = new Promise((resolve) => {
    answerSlowly = resolve
  })
  answers.push(() => slow)
  clock.now += 1
  expect(await resources()).toBe('first')
  answerSlowly('second')
  expect(await resources()).toBe('second')

  answers.push(
    () => Promise.reject(new Error('gone')),
    async () => 'third',
  )
  clock.now += 3000
  expect(await resources()).toBe('second')
  expect(await resources()).toBe('third')
})

describe.each(['resources', 'clusterTasks', 'haStatus', 'managerStatus'] as const)('the shared read %s', (name) => {
  test('answers all who ask during a request with one more, and none of them with the earlier one', async () => {
    const { read, requests } = shareRead(name)
    const first = read()
    await until(() => requests.length === 1, 'the first request')

    const later = Array.from({ length: 300 }, () => read())
    requests[0]!.answer('before they asked')
    await until(() => requests.length === 2, 'the second request')
    requests[1]!.answer('after they asked')

    expect(await first).toBe('before they asked')
    expect(new Set(await Promise.all(later))).toEqual(new Set(['after they asked']))
    expect(requests).toHaveLength(2)
  })

  test('collects the callers that follow a crowd until its pause ends, and never makes a few callers wait', async () => {
    const pauses: (() => void)[] = []
    const { read, requests } = shareRead(name, () => new Promise((end) => pauses.push(end)))
    const readAtOnce = async (callerCount: number) => {
      const position = requests.length
      const answers = Promise.all(Array.from({ length: callerCount }, () => read()))
      const request = await until(() => requests[position], 'the request')
      request.answer('status')
      await answers
    }
    await readAtOnce(9)
    expect(pauses).toHaveLength(0)
    await readAtOnce(10)

    const later: Promise<unknown>[] = []
    for (let i = 0; i < 100; i++) {
      later.push(read())
      await setImmediate()
    }
    expect(requests).toHaveLength(2)

    pauses[0]!()
    await until(() => requests.length === 3, 'the request after the pause')
    requests[2]!.answer('after the pause')
    expect(new Set(await Promise.all(later))).toEqual(new Set(['after the pause']))
  })

  test('does not make a second person wait for the request of the first, once in each pause', async () => {
    const { read, requests } = shareRead(name, () => new Promise(() => {}))
    void read()
    await setImmediate()
    const second = read()
    await setImmediate()
    requests[0]!.answer('before they asked')
    expect(requests).toHaveLength(2)

    await setImmediate()
    void read()
    await setImmediate()
    expect(requests).toHaveLength(2)

    requests[1]!.answer('after they asked')
    expect(await second).toBe('after they asked')
  })

  test('ends for a caller who cancels, and still answers the others', async () => {
    const { read, requests } = shareRead(name)
    const cancel = new AbortController()
    const [cancelled, other] = [read({ signal: cancel.signal }), read()]
    await until(() => requests.length === 1, 'the request')

    cancel.abort(new Error('cancelled'))
    await expect(cancelled).rejects.toThrow('cancelled')
    requests[0]!.answer('status')
    expect(await other).toBe('status')
    expect(requests[0]!.options).toBeUndefined()
  })

  test.each([{ timeoutMs: 500 }, { avoid: ['pve1'] }, { prefer: 'pve2' }])(
    'does not make a caller with %j wait for the current request',
    async (options) => {
      const { read, requests } = shareRead(name)
      void read()
      await until(() => requests.length === 1, 'the first request')

      void read(options)
      expect(requests.map((request) => request.options)).toEqual([undefined, options])
    },
  )
})

/** One read of a client whose requests are answered when the test says so. */
function shareRead(name: 'resources' | 'clusterTasks' | 'haStatus' | 'managerStatus', pause?: () => Promise<void>) {
  const requests: { options: CallOptions | undefined; answer(value: string): void }[] = []
  const request = (options?: CallOptions) => new Promise((answer) => requests.push({ options, answer }))
  const client = withSharedResources({ [name]: request } as unknown as Proxmox, pause)
  const read: (options?: CallOptions) => Promise<unknown> = client[name]
  return { read, requests }
}
