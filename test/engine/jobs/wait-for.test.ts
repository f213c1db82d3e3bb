import { expect, test } from 'vitest'
import { UserError } from '../../../src/core/errors.ts'
import { waitFor } from '../../../src/engine/jobs/wait-for.ts'
import { PveError, Unreachable } from '../../../src/proxmox/errors/errors.ts'

const call = { method: 'GET', path: '/nodes/pve1/time' } as const
const answered = (status: number, text: string) =>
  new PveError(call, { endpoint: 'https://pve1:8006', status, reason: text, text, fields: {} })
const shuttingDown = answered(500, "command 'timedatectl show '--property=Timezone' --value' failed: exit code 1")

/** Each read gives the next result and takes one second. The wait ends with the last one. */
function waitThrough(results: unknown[]) {
  let reads = 0
  const read = async () => {
    const result = results[reads++]
    if (result instanceof Error) throw result
    return result
  }
  const times = { intervalMs: 0, timeoutMs: results.length * 1000 }
  return waitFor(read, times, { signal: new AbortController().signal, now: () => reads * 1000 })
}

test.each([
  ['a node that shuts down', shuttingDown],
  ['a node that is away', answered(595, 'No route to host')],
  ['a cluster that does not answer', new Unreachable(call, 'main', [])],
])('a job keeps waiting through %s', async (_, error) => {
  expect(await waitThrough([error, undefined, error, 'back'])).toBe('back')
})

test('one slow answer that takes the whole wait does not show that nothing has happened', async () => {
  const results = [undefined, 'shown']
  let reads = 0
  const clock = { signal: new AbortController().signal, now: () => reads * 3000 }

  expect(await waitFor(async () => results[reads++], { intervalMs: 0, timeoutMs: 3000 }, clock)).toBe('shown')
})

test('a wait whose last read failed does not claim that nothing has happened', async () => {
  await expect(waitThrough([undefined, shuttingDown])).rejects.toBe(shuttingDown)
})

test('a wait whose last read succeeded ends without the earlier error', async () => {
  expect(await waitThrough([shuttingDown, undefined])).toBeUndefined()
})

test.each([
  ['a missing privilege', answered(403, 'Permission check failed (/nodes/pve1, Sys.Audit)')],
  ['a refusal of the worker', UserError.unchecked('unknown-node')],
  ['a bug', new TypeError('not a function')],
])('%s ends the wait at once', async (_, error) => {
  await expect(waitThrough([error, 'back'])).rejects.toBe(error)
})
