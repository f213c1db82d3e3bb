/** Which failures a maintenance window keeps quiet, which alert again, and which guests an incident calls down. */
import { describe, expect, test } from 'vitest'
import type { EventKind } from '../../../../src/core/cluster-events.ts'
import type { ObservedGuest } from '../../../../src/features/incidents/affected.ts'
import { ClusterObserver } from '../../../../src/features/incidents/cluster-observer.ts'
import { findMaintenance, isGuestAnnounced } from '../../../../src/features/incidents/maintenance.ts'
import { type OncallMaintenanceWindow, openEndMs } from '../../../../src/features/incidents/oncall/oncall.ts'
import { findHaObstacles } from '../../../../src/features/incidents/outage.ts'
import { at, Cluster, guest, lost, type Reported } from '../scripted-incidents.ts'

const web = { guest: 'vm:100', node: 'pve1' }

describe('a maintenance window', () => {
  const window = (more: object = {}) =>
    ({ id: 'w-1', cluster: 'main', from: 1000, until: 9000, by: 'web:ana', ...more }) as OncallMaintenanceWindow
  const mute = (sid: string, seenAtSeconds = 1) => window({ guest: { sid, seenAtSeconds } })
  const windows = {
    cluster: window(),
    pve1: window({ node: 'pve1' }),
    pve2: window({ node: 'pve2' }),
    web: mute('vm:100'),
    db: mute('vm:101'),
  }
  const listCovering = ({ only }: Cluster) =>
    Object.entries(windows).flatMap(([name, one]) => (findMaintenance(only, [one], 2000) ? [name] : []))

  test.each<[EventKind, string[]]>([
    ['node.lost', ['pve1']],
    ['node.boot-stalled', ['pve1']],
    ['node.fencing', ['pve1']],
    ['node.fenced', ['pve1']],
    ['lrm.dead', ['pve1']],
    ['storage.lost', ['pve1']],
    ['guest.frozen', ['pve1', 'web']],
    ['guest.died', ['pve1', 'web']],
    ['guest.silent', ['pve1', 'web']],
    ['guest.agent-silent', ['pve1', 'web']],
    ['guest.io-error', ['web']],
    ['guest.halted', ['web']],
    ['guest.error', ['web']],
    ['task.failed', ['web']],
    ['backup.failed', []],
    ['quorum.lost', []],
    ['quorum.margin', ['pve1', 'pve2']],
  ])('covers %s if it is for the cluster or for one of %j', (kind, covering) => {
    const details = /^(?:guest|task|backup)/.test(kind) ? web : { node: 'pve1', storage: 'nas' }
    expect(listCovering(new Cluster().events(0, [kind, details]))).toEqual(['cluster', ...covering])
  })

  test('without an end does not cover the loss of the last spare vote', () => {
    const { only } = new Cluster().events(0, ['quorum.margin', {}])
    expect(findMaintenance(only, [window({ node: 'pve1', until: openEndMs })], 2000)).toBeUndefined()
  })

  test('of a guest covers an incident that is only open for that guest', () => {
    const cluster = new Cluster().events(0, lost()).events(60, ['node.back', { node: 'pve1' }])
    expect(listCovering(cluster)).toEqual(['cluster', 'pve1'])
    cluster.refresh(300, { guests: [guest(100), guest(101, { haState: undefined, running: false })] })
    expect(listCovering(cluster)).toEqual(['cluster', 'pve1', 'db'])
  })

  test.each([
    ['the cluster', windows.cluster, true],
    ['its node', windows.pve1, true],
    ['another node', windows.pve2, false],
    ['the guest', windows.web, true],
    ['another guest', windows.db, false],
    ['an earlier guest with its VMID', mute('vm:100', 0), false],
    ['another cluster', window({ cluster: 'other' }), false],
    ['a time that has just ended', window({ until: 2000 }), false],
    ['a time that has just begun', window({ from: 2000 }), true],
  ])('for %s, and the silence of a guest', (_, one, isExcused) => {
    const silent = { cluster: 'main', sid: 'vm:100', node: 'pve1', firstSeenAtMs: 2000 }
    expect(isGuestAnnounced(silent, [one], [], 2000)).toBe(isExcused)
  })
})

describe('an acknowledged incident', () => {
  test.each<[string, Reported, Reported[], number]>([
    ['Ceph lacks the copies of the lost node', lost(), [['ceph.degraded', {}]], 1],
    ['Ceph lacks the manager of the lost node', lost(), [['ceph.unhealthy', { values: { item: 'MGR_DOWN' } }]], 2],
    ['Ceph is only degraded after an outage', ['ceph.unavailable', {}], [['ceph.degraded', {}]], 1],
    ['Ceph has an outage after being degraded', ['ceph.degraded', {}], [['ceph.unavailable', {}]], 2],
    ['a guest of the lost node has no target', lost(), [['guest.no-target', web]], 2],
    [
      'the first node of a silent cluster answers without quorum',
      ['cluster.unseen', {}],
      [
        ['cluster.seen', {}],
        ['quorum.lost', {}],
      ],
      1,
    ],
  ])('when %s', (_, first, later, alerts) => {
    const cluster = new Cluster()
    cluster.guests = [guest(100, { running: undefined, ranBefore: true })]
    cluster.events(0, first).act(5, { kind: 'ack', by: 'web:ana' })
    expect(cluster.events(30, ...later).only.alerts).toBe(alerts)
  })
})

test.each<[Partial<ObservedGuest>, string]>([
  [{}, 'running'],
  [{ running: false, condition: 'stopped' }, 'off'],
  [{ running: undefined, condition: 'in-backup' }, 'off'],
  [{ running: undefined }, 'down'],
  [{ running: false, condition: 'start-failed' }, 'down'],
  [{ running: false, condition: 'silent' }, 'down'],
])('a guest with a failed task that is seen as %j is %s', (seen, state) => {
  const cluster = new Cluster()
  cluster.guests = [guest(100, seen)]
  expect(cluster.events(0, ['task.failed', web]).only.affected).toMatchObject([{ state }])
})

test.each(['stopped', 'request_stop', 'stopping', 'disabled'])(
  'a lost node does not take down a guest with the HA state %s',
  (haState) => {
    const cluster = new Cluster()
    cluster.guests = [guest(100, { haState }), guest(101)]
    expect(cluster.events(0, lost()).only.affected).toMatchObject([{ guest: 'vm:101' }])
  },
)

test.each<[string, Partial<ObservedGuest>, boolean, number]>([
  ['a crash', {}, false, 200],
  ['a planned shutdown, which stopped it earlier', {}, true, 230],
  ['a cut-off, in which it ran until the reset', { cutOff: { state: 'running', uptime: 9000 } }, false, 130],
])('the downtime of a guest after %s', (_, seen, isPlanned, downSeconds) => {
  const planned = isPlanned ? ({ planned: true } as const) : {}
  const cluster = new Cluster()
  cluster.guests = [guest(100, seen)]
  cluster.events(0, lost(planned))
  cluster.guests = [guest(100, { node: 'pve2' })]
  const measured = { at: at(200), downSeconds: isPlanned ? 230 : 200, ...planned }
  cluster.events(200, ['guest.running', { guest: 'vm:100', node: 'pve2', ...measured }])
  expect(cluster.only.affected).toMatchObject([{ state: 'running', downSeconds }])
})

test.each<[Reported, object]>([
  [['ha.disarmed', {}], { haGap: 'disarmed' }],
  [['master.dead', {}], { haGap: 'no-manager' }],
  [['lrm.dead', { node: 'pve3' }], { deadLrmNodes: ['pve3'] }],
  [['storage.lost', { node: 'pve3', storage: 'nas' }], {}],
])('after %j, a failover is held up by %j', (event, obstacles) => {
  expect(findHaObstacles(new Cluster().events(0, event).incidents)).toEqual(obstacles)
})

describe('a reading of the cluster after the loss of pve1', () => {
  const { only: incident } = new Cluster().events(0, lost())
  const createObserver = (guests: ObservedGuest[], isQuorate = true) =>
    new ClusterObserver({
      readCluster: async () => ({ guests, isQuorate }),
      events: {
        view: async () => ({ state: 'fresh' }),
        lastPolledAt: async () => undefined,
        loadState: async () => ({}),
      },
      now: () => 60_000,
      incidentNow: () => 60_000,
    } as never)

  test.each<[Partial<ObservedGuest>, boolean]>([
    [{ running: undefined, listedStatus: 'unknown' }, true],
    [{ running: false, listedStatus: 'stopped' }, false],
    [{ running: false, listedStatus: 'paused', condition: 'paused' }, false],
    [{ running: false, listedStatus: 'running', condition: 'silent' }, false],
    [{ running: false, listedStatus: 'running', condition: 'start-failed' }, true],
    [{ running: undefined, stopRequestedAt: 1, haState: undefined }, false],
    [{ running: undefined, stopRequestedAt: 1 }, true],
  ])('counts a guest that is seen as %j as taken down by it: %s', async (seen, ranBefore) => {
    const loss = { kind: 'node.lost', node: 'pve1', cluster: 'main', key: '', severity: 'critical', at: at(0) } as const
    expect((await createObserver([guest(100, seen)]).readNodesAndGuests([loss], [])).guests).toMatchObject([
      { ranBefore },
    ])
  })

  test.each([
    [false, [undefined, false, false, true]],
    [true, [false, false, false, true]],
  ])('with quorum (%s) or without decides whether its HA guests may run elsewhere', async (isQuorate, running) => {
    const off = { running: false }
    const guests = [guest(100, off), guest(101, { ...off, haState: undefined }), guest(102, { ...off, node: 'pve2' })]

    const observation = await createObserver([...guests, guest(103)], isQuorate).observe([incident])

    expect(observation.guests?.map((one) => one.running)).toEqual(running)
  })
})
