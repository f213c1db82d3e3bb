/** The rules for guests that run and do not answer, with the real monitor, watcher and incidents on a virtual clock. */
import { describe, expect, test } from 'vitest'
import { isGuestAnnounced } from '../../../src/features/incidents/maintenance.ts'
import { hangGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { describeCoverage, listFindings, listKinds, path, reportSeconds, startLab } from './signal-lab.ts'

describe('a guest that hangs', () => {
  test('opens an incident by its probe, which ends when it answers after a reset', async () => {
    const lab = await startLab([100, 101])
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual(['guest.silent'])
    expect(lab.card().title).toBe('VM 100 (app100) does not answer')
    expect(lab.card().actions?.map(({ label }) => label)).toEqual(expect.arrayContaining(['Screen', 'Reset app100']))
    expect(listFindings(lab)).toEqual(['guest-silent'])

    await lab.call('POST', `${path}/status/reset`)
    await lab.pass(90)
    expect(lab.card()).toMatchObject({ state: 'ok', text: expect.stringMatching(/^app100 answers again\./) })
  })
})

describe('nothing is reported', () => {
  test('of a guest that has never answered', async () => {
    const lab = await startLab([100], ({ sim }) => hangGuest(sim, 100))
    await lab.pass(540)

    expect(listKinds(lab)).toEqual([])
    expect(describeCoverage(lab)).toBe(
      'Running guests watched for answers: 1 of 2. By guest agent: 1, about every 1 min. Not watched: 1 without an agent or probe that has ever answered.',
    )
  })
})

test('a running job excuses the guests of the nodes that it names', () => {
  const guest = { cluster: 'main', sid: 'vm:100', node: 'pve1', firstSeenAtMs: 0 }
  const isExcusedBy = (node: string) => isGuestAnnounced(guest, [], [{ changes: [{ kinds: [], nodes: [node] }] }], 0)
  expect([isExcusedBy('pve1'), isExcusedBy('pve2')]).toEqual([true, false])
})
