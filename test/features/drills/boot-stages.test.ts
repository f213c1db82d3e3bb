/** When the node of a drill counts as booted, so that its guests are started, and when its boot counts as stalled. */
import { expect, test } from 'vitest'
import { type Boot, judgeBoot } from '../../../src/core/evidence/node-boot.ts'

const bootedAtSeconds = 1000
const task = (type: string, starttime: number, more: object = {}) => ({
  node: 'pve2',
  type,
  user: 'root@pam',
  starttime,
  ...more,
})
const ended = (more: object = {}) => task('startall', 1040, { endtime: 1045, ...more })
const awaitingGuests: Boot = { verdict: 'booting', awaits: 'guests' }

test.each<[string, number, ReturnType<typeof task>[], Boot]>([
  ['its startall has ended', 1050, [ended()], { verdict: 'booted' }],
  ['its startall is running', 1050, [task('startall', 1040)], awaitingGuests],
  ['only the startall of the previous boot has ended', 1050, [ended({ starttime: 998 })], awaitingGuests],
  ['only that of another node has', 1050, [ended({ node: 'pve1' })], awaitingGuests],
  ['only a bulk start by a user has', 1050, [ended({ user: 'ana@pve' })], awaitingGuests],
  ['only a bulk start by a token of root has', 1050, [ended({ tokenid: 'bot' })], awaitingGuests],
  ['a later bulk start by root is running', 1070, [task('startall', 1060), ended()], { verdict: 'booted' }],
  ['nothing has happened for under 15 minutes', 1899, [], awaitingGuests],
  ['nothing has happened for 15 minutes', 1900, [], { verdict: 'stalled', awaits: 'guests' }],
  ['its startall still starts guests', 2500, [task('startall', 1040), task('vzstart', 2000)], awaitingGuests],
])('the boot of a node when %s', (_, nowSeconds, tasks, boot) => {
  expect(judgeBoot({ seen: { node: 'pve2', bootedAtSeconds, nowSeconds, haEntries: [], tasks } })).toEqual(boot)
})

test.each([
  [990, 'ha'],
  [1020, 'guests'],
])('a node whose HA service last reported at %i is waiting for %s', (timestamp, awaits) => {
  const haEntries = [{ type: 'lrm', node: 'pve2', status: 'pve2 (active, Mon Jan 4 12:00:00 2027)', timestamp }]

  const boot = judgeBoot({ seen: { node: 'pve2', bootedAtSeconds, nowSeconds: 1025, haEntries, tasks: [] } })

  expect(boot).toEqual({ verdict: 'booting', awaits })
})
