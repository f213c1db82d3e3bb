/** Tests the one rule that decides whether later work waits for earlier work. */
import { expect, test } from 'vitest'
import { mustWait } from '../../src/core/work/must-wait.ts'
import { allNodes } from '../../src/core/work/subjects.ts'

const changesGuest = { changes: ['guest:100'], uses: [] }
const usesGuest = { changes: [], uses: ['guest:100'] }

test.for([
  ['a change', 'a change', true, changesGuest, changesGuest],
  ['a change', 'a use', true, changesGuest, usesGuest],
  ['a use', 'a change', true, usesGuest, changesGuest],
  ['a use', 'a use', false, usesGuest, usesGuest],
] as const)(
  "%s of a guest waits for a colleague's earlier work that is %s of it: %s",
  ([, , waits, later, subjects]) => {
    expect(mustWait(later)({ subjects, isSamePerson: false })).toBe(waits)
  },
)

test.for([true, false])('a wildcard on either side matches only if both are by the same person: %s', (isSamePerson) => {
  const addsStorage = { changes: ['storage:nas'], uses: [] }
  const usesAnyStorage = { changes: [], uses: ['storage:*'] }

  expect(mustWait(usesAnyStorage)({ subjects: addsStorage, isSamePerson })).toBe(isSamePerson)
  expect(mustWait(addsStorage)({ subjects: usesAnyStorage, isSamePerson })).toBe(isSamePerson)
})

test("work that needs all nodes waits for a colleague's work on any node, but doesn't hold it back", () => {
  const changesNode = { changes: ['node:pve3'], uses: [] }
  const needsAllNodes = { changes: [], uses: [allNodes] }

  expect(mustWait(needsAllNodes)({ subjects: changesNode, isSamePerson: false })).toBe(true)
  expect(mustWait(needsAllNodes)({ subjects: changesGuest, isSamePerson: false })).toBe(false)
  expect(mustWait(changesNode)({ subjects: needsAllNodes, isSamePerson: true })).toBe(false)
})

test.for([
  [{ allBut: ['vm shutdown'] }, false, false],
  [{ allBut: ['vm shutdown'] }, true, true],
  [{ allBut: ['vm reboot'] }, false, true],
  [{ only: ['vm shutdown'] }, false, true],
  [{ only: ['vm reboot'] }, true, false],
] as const)('with %j, beside a shutdown that is itself waiting: %s, a command waits: %s', (row) => {
  const [waitsForCommands, isAheadInQueue, waits] = row
  const shutdown = { path: 'vm shutdown', subjects: changesGuest, isSamePerson: true, isAheadInQueue }
  expect(mustWait(changesGuest, { waitsForCommands })(shutdown)).toBe(waits)
})
