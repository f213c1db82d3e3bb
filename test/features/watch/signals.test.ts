/** The rules for guests that run and do not answer, with the real monitor, watcher and incidents on a virtual clock. */
import { describe, expect, test } from 'vitest'
import { isGuestAnnounced } from '../../../src/features/incidents/maintenance.ts'
import type { SignalReport } from '../../../src/features/watch/signals/compare.ts'
import type { SignalVerdict } from '../../../src/features/watch/signals/signals.ts'
import type { ListedGuest } from '../../../src/features/watch/snapshot.ts'
import { hangGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { kinds, t0, watch } from './scripted-cluster.ts'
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

test.each([
  [{ nodes: ['pve1'] }, true],
  [{ nodes: ['pve2'] }, false],
  [{ guests: ['vm:100'] }, true],
  [{ guests: ['vm:101'] }, false],
  [{ wholeCluster: 'stays-down' }, true],
])('a running job that changes %j excuses VM 100 on pve1: %s', (change, isExcused) => {
  const guest = { cluster: 'main', sid: 'vm:100', node: 'pve1', firstSeenAtMs: 0 }
  expect(isGuestAnnounced(guest, [], [{ changes: [{ kinds: [], ...(change as object) }] }], 0)).toBe(isExcused)
})

test('probes that all fail are reported once, and so is their return', () => {
  const { poll } = watch()
  const resources = { guests: [], storages: [] }
  const probed = (probes: SignalReport['probes']) => poll({ resources, signals: { verdicts: {}, probes } }, 2)

  expect(probed('answer')).toEqual([])
  expect(probed({ count: 3, sinceMs: t0 * 1000 })).toMatchObject([{ kind: 'probes.silent', values: { count: 3 } }])
  expect(probed('unknown')).toEqual([])
  expect(probed('answer')).toMatchObject([{ kind: 'probes.back' }])
})

test.each<[Partial<ListedGuest>, string[]]>([
  [{ haState: 'stopped' }, ['guest.off']],
  [{ haState: 'request_stop' }, ['guest.off']],
  [{ haState: 'disabled' }, ['guest.off']],
  [{ haState: 'ignored' }, ['guest.off']],
  [{ haState: 'started' }, []],
  [{ haState: 'stopped', lock: 'backup' }, []],
])('a silent guest that is then shut down and listed with %j gives %j', (listed, expected) => {
  const { poll } = watch()
  const row = { vmid: 100, kind: 'qemu', node: 'pve2', status: 'running', uptime: 900, haState: 'started' } as const
  const verdicts = { 'vm:100': { signal: 'silent', atMs: t0 * 1000 } as SignalVerdict }
  const silent = { resources: { guests: [row], storages: [] }, signals: { verdicts, probes: 'answer' } } as const
  expect(kinds(poll(silent, 3))).toEqual(['guest.silent'])

  const guests = [{ ...row, status: 'stopped', uptime: 0, ...listed } as const]
  const times = { starttime: t0, endtime: t0 + 3 }
  const tasks = [
    { upid: 'UPID:1', type: 'qmshutdown', id: '100', node: 'pve2', user: 'root@pam', exit: 'OK', ...times },
  ]
  expect(kinds(poll({ resources: { guests, storages: [] }, tasks }, 3))).toEqual(expected)
})
