import { expect, test } from 'vitest'
import { classifyProgress } from '../../../src/cluster/ha/applying/wait-for-state.ts'

test.for([
  { wanted: 'enabled', before: 'gone', now: 'started', is: 'applied' },
  { wanted: 'stopped', before: 'started', now: 'request_stop', is: 'pending' },
  { wanted: 'started', before: 'stopped', now: 'error', is: 'failed' },
  { wanted: 'disabled', before: 'error', now: 'error', is: 'pending' },
] as const)('$wanted is $is for a guest that was $before and is $now', ({ wanted, before, now, is }) => {
  expect(classifyProgress(wanted, before, now)).toBe(is)
})
