import { expect, test } from 'vitest'
import { type Unavailable, UserError } from '../../src/core/errors.ts'
import { concernsOneCall, PveError, Unreachable } from '../../src/proxmox/errors/errors.ts'
import { explain } from '../../src/proxmox/explain.ts'
import { toMessageError } from '../../src/syntax/error-message.ts'
import { en } from '../../src/text/en.ts'

test('a node that hangs fails only its own guests of a job, unlike a cluster that hangs', () => {
  const call = { method: 'GET', path: '/nodes/pve2/qemu/100/config' } as const
  const endpoint = 'https://pve1:8006'
  const reason = 'Connection timed out'
  const ofNode = new PveError(call, { endpoint, status: 596, reason, text: reason, fields: {} })
  const ofCluster = new Unreachable(call, 'main', [{ endpoint, cause: new Error(reason), timedOut: true }])

  expect(concernsOneCall(explain(ofNode, { cluster: 'main', user: 'quorum@pve' }) as Unavailable)).toBe(true)
  expect(concernsOneCall(ofCluster)).toBe(false)
})

test('a time-out keeps its wording in a refusal with several faults', () => {
  const values = { name: 'web', nodes: 'pve2', key: 'net0' }
  const late = UserError.unchecked('ha-start-unknown', { ...values, textCode: 'ha-start-late' })
  const refusal = UserError.unchecked(late.code, late.values, { others: [late] })

  expect(toMessageError(en, undefined, refusal).says.match(/did not answer in time/g)).toHaveLength(2)
})
