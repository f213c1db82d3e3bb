import { expect, test } from 'vitest'
import { compareWitnesses } from '../../../src/features/watch/cluster-poller.ts'
import { newState } from '../../../src/features/watch/state.ts'

const time = { at: 0, watchedMs: 0, gapMs: 0 }
const answers = {
  quorate: { ...time, status: { cluster: { name: 'lab', quorate: true }, members: [] } },
  'cut off': { ...time, status: { cluster: { name: 'lab', quorate: false }, members: [] } },
  standalone: { ...time, status: { members: [] } },
}

test.each([
  ['cut off', 'quorate', 'second-has-quorum'],
  ['quorate', 'cut off', 'first-has-quorum'],
  ['quorate', 'quorate', 'second-has-quorum'],
  ['cut off', 'cut off', 'neither-has-quorum'],
  ['cut off', 'standalone', 'only-first-is-member'],
  ['standalone', 'cut off', 'only-second-is-member'],
  ['standalone', 'standalone', 'second-has-quorum'],
] as const)('of a node that is %s and a second that is %s: %s', (first, second, expected) => {
  const state = { ...newState(0, 0, 0), clusterName: 'lab' }
  expect(compareWitnesses(answers[first], answers[second], state)).toBe(expected)
})
