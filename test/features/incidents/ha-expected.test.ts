import { expect, test } from 'vitest'
import type { Impact } from '../../../src/cluster/ha/prediction/impact.ts'
import type { ClusterEvent, EventKind } from '../../../src/core/cluster-events.ts'
import type { Expectation, ExpectedChange } from '../../../src/core/expected.ts'
import { membershipChanges } from '../../../src/core/expected.ts'
import {
  type ExpectedProblem,
  expectNodeLoss,
  separateExpected,
} from '../../../src/features/incidents/separate-expected.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'

/** A job on a cluster, and what becomes of events while it runs. Times are seconds. */
class RunningJob {
  expectedProblems: readonly ExpectedProblem[] = []
  readonly #job: Expectation

  constructor(changes: readonly ExpectedChange[], until = 100) {
    const shown = { card: 'c-1', target: 'web:ops', thread: 'c-1', language: 'en' } as const
    const times = { from: 0, until: until * 1000, overBy: until * 1000 }
    this.#job = { job: 'j-1', cluster: 'main', changes, shown, ...times }
  }

  end(at: number, succeeded = true): void {
    const overBy = (succeeded ? at + 60 : at) * 1000
    Object.assign(this.#job, { until: at * 1000, overBy, ...(succeeded ? { succeeded } : {}) })
  }

  /** Reports an event, or lets time pass. Returns the kinds that the job expected, and those that go into incidents. */
  at(seconds: number, kind?: EventKind, more: Partial<ClusterEvent> = {}, problems: string[] = []) {
    const now = seconds * 1000
    const event = (kind: EventKind): ClusterEvent => {
      return { kind, cluster: 'main', key: kind, severity: severityOf({ kind }), at: '', seenAt: now, ...more }
    }
    const known = {
      expectedProblems: this.expectedProblems,
      problems: problems.map((key) => ({ key, kind: '', at: '' })),
      now,
    }
    const { expected, unexpected, expectedProblems } = separateExpected(kind ? [event(kind)] : [], [this.#job], known)
    this.expectedProblems = expectedProblems
    return {
      job: expected.map((one) => one.event.kind),
      incidents: unexpected.map((one) => [one.kind, one.beyond?.why].filter(Boolean).join(' ')),
    }
  }
}

const loss = (more: Partial<Impact> = {}) =>
  ({ node: 'pve1', kind: 'power', predictions: [{ sid: 'vm:100', outcome: 'moves' }], ...more }) as Impact
const areExpected = (...kinds: EventKind[]) => ({ job: kinds, incidents: [] })
const areIncidents = (...kinds: string[]) => ({ job: [], incidents: kinds })

test('a join: lost quorum is expected for seconds, and becomes an incident if it lasts longer than predicted', () => {
  const join = new RunningJob(membershipChanges('pve2'), 90)
  expect(join.at(10, 'quorum.lost')).toEqual(areExpected('quorum.lost'))
  expect(join.at(20, 'quorum.back')).toEqual(areExpected('quorum.back'))
  expect(join.at(30, 'quorum.lost')).toEqual(areExpected('quorum.lost'))
  expect(join.at(89)).toEqual(areIncidents())
  expect(join.at(90)).toEqual(areIncidents('quorum.lost late'))
  expect(join.at(91)).toEqual(areIncidents())
})

test('a drill: events of its node and guests are expected until it ends, others are not', () => {
  const drill = new RunningJob(expectNodeLoss(loss()))
  expect(drill.at(10, 'node.lost', { node: 'pve1' })).toEqual(areExpected('node.lost'))
  expect(drill.at(20, 'guest.recovered', { guest: 'vm:100', from: 'pve1', to: 'pve2' })).toEqual(
    areExpected('guest.recovered'),
  )
  expect(drill.at(20, 'guest.error', { guest: 'vm:100', node: 'pve2' })).toEqual(areIncidents('guest.error other'))
  expect(drill.at(30, 'node.lost', { node: 'pve3' })).toEqual(areIncidents('node.lost other'))
  expect(drill.at(40, 'node.back', { node: 'pve1' })).toEqual(areExpected('node.back'))
  drill.end(50)
  expect(drill.at(51, 'guest.moved', { guest: 'vm:100', from: 'pve2', to: 'pve1' })).toEqual(areExpected('guest.moved'))
  expect(drill.at(52, 'node.lost', { node: 'pve1' })).toEqual(areIncidents('node.lost'))
  const recovered = { guest: 'vm:100', from: 'pve1', to: 'pve2' }
  expect(drill.at(53, 'guest.recovered', recovered, ['node pve1'])).toEqual(areIncidents('guest.recovered'))
})

test('a problem becomes an incident at once if its drill fails, and after a minute if the drill succeeds', () => {
  for (const succeeded of [true, false]) {
    const drill = new RunningJob(expectNodeLoss(loss()))
    drill.at(10, 'node.lost', { node: 'pve1', planned: true })
    drill.end(50, succeeded)
    expect(drill.at(51)).toEqual(succeeded ? areIncidents() : areIncidents('node.lost late'))
    expect(drill.at(111)).toEqual(succeeded ? areIncidents('node.lost late') : areIncidents())
  }
})

test('a node that was shut down on request: fencing is expected too, its next failure is not', () => {
  const shutdown = new RunningJob(expectNodeLoss(loss({ kind: 'shutdown' }), { staysOff: true }))
  shutdown.end(50)
  expect(shutdown.at(53, 'node.lost', { node: 'pve1' })).toEqual(areExpected('node.lost'))
  expect(shutdown.at(200, 'node.fencing', { node: 'pve1' })).toEqual(areExpected('node.fencing'))
  expect(shutdown.at(201, 'quorum.margin', { values: { margin: 0 } })).toEqual(areExpected('quorum.margin'))
  expect(shutdown.at(202, 'node.lost', { node: 'pve2' })).toEqual(areIncidents('node.lost'))
  expect(shutdown.at(9000, 'node.back', { node: 'pve1' })).toEqual(areExpected('node.back'))
  expect(shutdown.at(9017, 'node.lost', { node: 'pve1' })).toEqual(areIncidents('node.lost'))
})

test('a storage drill: only the storages of the drill are expected to fail', () => {
  const cut = new RunningJob(expectNodeLoss(loss({ kind: 'storage' }), { storages: ['Storage'] }))
  expect(cut.at(10, 'storage.lost', { node: 'pve1', storage: 'Storage' })).toEqual(areExpected('storage.lost'))
  expect(cut.at(10, 'storage.lost', { node: 'pve1', storage: 'NASAccess' })).toEqual(areIncidents('storage.lost other'))
  expect(cut.at(10, 'storage.lost', { node: 'pve2', storage: 'Storage' })).toEqual(areIncidents('storage.lost other'))
  expect(cut.at(10, 'node.lost', { node: 'pve1' })).toEqual(areIncidents('node.lost other'))
})

test('a job that ends the problem of an incident resolves the incident', () => {
  const reboot = new RunningJob(expectNodeLoss(loss({ kind: 'reboot' })))
  const back = reboot.at(10, 'storage.back', { node: 'pve1', storage: 'nas' }, ['storage nas pve1'])
  expect(back).toEqual({ job: ['storage.back'], incidents: ['storage.back'] })
})

test('two drills of the same node in a row: an event belongs to the one that runs', () => {
  const shown = { card: 'c-1', target: 'web:ops', thread: 'c-1', language: 'en' } as const
  const of = { cluster: 'main', changes: expectNodeLoss(loss()), shown }
  const ended: Expectation = { ...of, job: 'j-1', from: 0, until: 100_000, overBy: 160_000, succeeded: true }
  const running: Expectation = { ...of, job: 'j-2', from: 110_000, until: 300_000, overBy: 300_000 }
  const recovered: ClusterEvent = {
    kind: 'guest.recovered',
    cluster: 'main',
    key: 'r',
    severity: 'warning',
    at: '',
    guest: 'vm:100',
    from: 'pve1',
    seenAt: 150_000,
  }
  const { expected } = separateExpected([recovered], [ended, running], {
    expectedProblems: [],
    problems: [],
    now: 150_000,
  })
  expect(expected.map((one) => one.of.job)).toEqual(['j-2'])
})

test('a problem belongs to the job that ran when it began, whenever it is reported', () => {
  const job = new RunningJob(expectNodeLoss(loss()))
  const older = { beganAt: -1000 }
  const during = { beganAt: 20_000 }
  expect(job.at(50, 'ceph.unhealthy', older)).toEqual(areIncidents('ceph.unhealthy'))
  expect(job.at(50, 'ceph.degraded', older)).toEqual(areIncidents('ceph.degraded'))
  expect(job.at(50, 'node.fencing', { node: 'pve2' }, ['node pve2'])).toEqual(areIncidents('node.fencing'))

  job.end(60)
  expect(job.at(80, 'lrm.dead', { ...during, node: 'pve1' })).toEqual(areExpected('lrm.dead'))
  expect(job.at(90, 'lrm.back', { node: 'pve1' })).toEqual(areExpected('lrm.back'))
  expect(job.at(320, 'ceph.degraded', during)).toEqual(areIncidents('ceph.degraded late'))
  expect(job.at(320, 'ceph.mon-down', during)).toEqual(areIncidents('ceph.mon-down other'))
  expect(job.at(400, 'ceph.osd-down', { beganAt: 100_000 })).toEqual(areIncidents('ceph.osd-down'))
})

test("no job has caused a monitor's full disk on purpose", () => {
  const job = new RunningJob([{ kinds: ['ceph.unhealthy'] }])
  expect(job.at(50, 'ceph.unhealthy', { values: { item: 'MGR_DOWN' } })).toEqual(areExpected('ceph.unhealthy'))
  const fullDisk = { values: { item: 'MON_DISK_LOW' } }
  expect(job.at(50, 'ceph.unhealthy', fullDisk)).toEqual(areIncidents('ceph.unhealthy other'))
})

test.each([
  [true, areExpected('cluster.unseen')],
  [false, areIncidents('cluster.unseen other')],
])(
  'a drill of the only node that Quorum can reach (%s) expects to lose sight of the cluster',
  (isOnlyWayIn, result) => {
    expect(new RunningJob(expectNodeLoss(loss(), { isOnlyWayIn })).at(10, 'cluster.unseen')).toEqual(result)
  },
)

test.each([
  ['down', areExpected('guest.no-target')],
  ['waits', areExpected('guest.no-target')],
  ['moves', areIncidents('guest.no-target other')],
])('a guest without a target, whose predicted outcome was "%s", gives %j', (outcome, result) => {
  const drill = new RunningJob(expectNodeLoss(loss({ predictions: [{ sid: 'vm:100', outcome }] } as Partial<Impact>)))
  expect(drill.at(10, 'guest.no-target', { guest: 'vm:100', node: 'pve1' })).toEqual(result)
})

test('a replication that a job has interrupted gets 35 minutes more to succeed', () => {
  const job = new RunningJob([{ kinds: ['replication.failed'] }])
  job.at(10, 'replication.failed', { guest: 'vm:100' })
  expect(job.at(100 + 35 * 60 - 1)).toEqual(areIncidents())
  expect(job.at(100 + 35 * 60)).toEqual(areIncidents('replication.failed late'))
})

test('the end of an expected problem belongs to its job, even if the job did not predict it', () => {
  const job = new RunningJob([{ kinds: ['node.lost'] }])
  job.at(10, 'node.lost', { node: 'pve1' })
  expect(job.at(20, 'node.back', { node: 'pve1' })).toEqual(areExpected('node.back'))
  expect(job.at(200)).toEqual(areIncidents())
})

test('an expected problem becomes an incident at once if its job no longer exists', () => {
  const job = new RunningJob(expectNodeLoss(loss()))
  job.at(10, 'node.lost', { node: 'pve1' })
  const { unexpected } = separateExpected([], [], { expectedProblems: job.expectedProblems, problems: [], now: 11_000 })
  expect(unexpected).toMatchObject([{ kind: 'node.lost', beyond: { job: 'j-1', why: 'late' } }])
})
