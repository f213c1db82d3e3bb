import { expect, test } from 'vitest'
import { judgeHa, listDeadLrmNodes, protectionOf } from '../../../src/core/evidence/ha-protection.ts'

const daemon = (type: string, word: string) => ({ type, node: 'pve1', status: `pve1 (${word}, Sun Nov 22 2026)` })
const service = (state: string) => ({ type: 'service', node: 'pve1', sid: 'vm:100', state })
const manager = daemon('master', 'active')
const stale = 'old timestamp - dead?'

test.each([
  ['a working HA', [manager, daemon('lrm', 'idle'), service('started')], { verdict: 'protected' }],
  ['a manager that is about to pick it up', [manager, service('queued')], { verdict: 'pending' }],
  ['no manager', [service('queued')], { gap: 'no-manager' }],
  ['a dead manager', [daemon('master', stale), service('started')], { gap: 'no-manager' }],
  ['no quorum', [{ type: 'quorum', node: 'pve1', quorate: false }, manager, service('started')], { gap: 'no-quorum' }],
  ['an unfamiliar manager', [daemon('master', 'wobbly'), service('started')], { reason: { detail: 'wobbly' } }],
  ['an unfamiliar request', [manager, { ...service('started'), requestState: 'odd' }], { reason: { detail: 'odd' } }],
  ['a dead LRM', [manager, daemon('lrm', stale), service('started')], { gap: 'dead-lrm' }],
  ['an unfamiliar LRM', [manager, daemon('lrm', 'wobbly'), service('started')], { reason: { detail: 'wobbly' } }],
  ['an unfamiliar state', [manager, service('wobbly')], { reason: { detail: 'wobbly' } }],
])('the protection of a guest with %s', (_, entries, expected) => {
  expect(protectionOf(judgeHa(entries), 'vm:100')).toMatchObject(expected)
})

test('an HA without guests needs no living services', () => {
  const { manager, lrms } = judgeHa([daemon('master', 'idle'), daemon('lrm', stale)])
  expect([manager.verdict, lrms.size]).toEqual(['idle', 0])
})

test('the guests of a failed node stay protected, because another manager takes over', () => {
  const ha = judgeHa([daemon('master', stale), daemon('lrm', stale), service('started')], ['pve1'])
  expect(protectionOf(ha, 'vm:100').verdict).toBe('protected')
})

test('only the nodes whose LRM is dead are listed as such', () => {
  const ha = judgeHa([manager, daemon('lrm', 'idle'), { ...daemon('lrm', stale), node: 'pve2' }, service('started')])
  expect(listDeadLrmNodes(ha)).toEqual(['pve2'])
})
