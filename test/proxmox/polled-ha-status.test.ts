/** When an alert may use the HA status of the watcher's last poll instead of requesting it again. */
import { expect, test } from 'vitest'
import { PolledHaStatus } from '../../src/proxmox/polled-ha-status.ts'
import type { HaEntry } from '../../src/proxmox/port.ts'

test.each([
  { when: 'just after a poll', ageMs: 500, quorate: true, cluster: 'main', isUsed: true },
  { when: 'long after a poll', ageMs: 2001, quorate: true, cluster: 'main', isUsed: false },
  { when: 'from a node without quorum', ageMs: 0, quorate: false, cluster: 'main', isUsed: false },
  { when: 'for another cluster', ageMs: 0, quorate: true, cluster: 'branch', isUsed: false },
])('$when, the status is used: $isUsed', async ({ ageMs, quorate, cluster, isUsed }) => {
  let nowMs = 0
  const polled = new PolledHaStatus(() => nowMs)
  const entries = [{ type: 'quorum', node: 'pve1', status: 'OK', quorate }] as HaEntry[]
  await polled.record('main', { haStatus: async () => entries }).haStatus()

  nowMs += ageMs
  expect(polled.findFresh(cluster)).toBe(isUsed ? entries : undefined)
})
