/**
 * Which events the watcher reports while nodes fail and HA moves their guests, and with which times. The cluster is
 * polled every two seconds, its HA manager writes every ten, and VM 100 starts out on pve2.
 */
import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import type { ListedStorage } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import type { ManagerStatus } from '../../../src/proxmox/port.ts'
import { type Answers, kinds, membersOf, service, t0, task, watch, withGuest } from './scripted-cluster.ts'

const at = (seconds: number) => new Date((t0 + seconds) * 1000).toISOString()
const silence: Answers = { ha: undefined, manager: undefined, status: undefined }
const disarm = { state: 'disarmed', mode: 'freeze' } as const
const masterIs = (status: string) =>
  [
    { type: 'master', node: 'pve1', status: `pve1 (${status}, Sun)` },
    { type: 'service', node: 'pve2', status: '', sid: 'vm:100', requestState: 'started' },
  ] as const
const deadMaster = masterIs('old timestamp - dead?')

/** How pve2 and VM 100 are listed. */
interface Pve2 {
  isOffline?: boolean
  haState?: string
  lrm?: ManagerStatus['lrms'][string]
  guest?: ManagerStatus['services'][string]
  manager?: Answers['manager']
}

function pve2({ isOffline, haState = 'online', lrm, guest = service('started'), manager }: Pve2): Answers {
  const members = membersOf((name) => name !== 'pve2' || !isOffline)
  const active = { mode: 'active', state: 'active' }
  return {
    status: { cluster: { name: 'main', quorate: true }, members },
    manager: {
      nodes: { pve1: 'online', pve2: haState, pve3: 'online' },
      lrms: { pve1: active, pve2: lrm ?? active, pve3: active },
      services: { 'vm:100': guest },
      ...manager,
    },
  }
}
const lost = (more: Pve2 = {}) => pve2({ isOffline: true, haState: 'unknown', ...more })
const recoveredOnPve3 = service('started', 'pve3')
const startOnPve3 = (seconds: number) => task({ node: 'pve3', upid: `UPID:${seconds}`, endtime: t0 + seconds })

/** Watches a cluster that has been healthy until second 10. */
function watchHealthy(guests = 1) {
  const watched = watch(guests)
  expect(watched.poll({}, 5)).toEqual([])
  return watched
}

const find = (events: ClusterEvent[], kind: string) => events.find((event) => event.kind === kind)

describe('a node that fails', () => {
  test('is reported stage by stage, and the downtime of its guest lasts from the loss to the start', () => {
    const { poll } = watchHealthy()
    const common = { cluster: 'main', node: 'pve2' }
    expect(poll(pve2({ isOffline: true }), 30)).toEqual([
      { ...common, kind: 'node.lost', key: 'node.lost:pve2:1', severity: 'critical', at: at(12) },
    ])
    // What the HA manager does has the time of its round.
    expect(poll(lost({ haState: 'fence', guest: service('fence') }), 30)).toEqual([
      { ...common, kind: 'node.fencing', key: 'node.fencing:pve2:1', severity: 'critical', at: at(70) },
      expect.objectContaining({
        kind: 'quorum.margin',
        at: at(72),
        values: { margin: 0, present: 2, needed: 2, expected: 3 },
      }),
    ])
    expect(poll(lost({ guest: { ...recoveredOnPve3, running: false } }), 5)).toMatchObject([
      { ...common, kind: 'node.fenced', severity: 'warning', at: at(130) },
      { kind: 'guest.recovered', guest: 'vm:100', node: 'pve3', from: 'pve2', to: 'pve3', at: at(130) },
    ])
    // Neither an earlier start, a later one nor that of another guest ends the downtime.
    const tasks = [startOnPve3(141), startOnPve3(137), startOnPve3(5), { ...startOnPve3(133), id: '101' }]
    expect(poll({ ...lost({ guest: recoveredOnPve3 }), tasks }, 3)).toMatchObject([
      { kind: 'guest.running', guest: 'vm:100', node: 'pve3', at: at(137), downSeconds: 125, uncertaintySeconds: 12 },
    ])
    expect(poll(pve2({ guest: recoveredOnPve3 }), 3)).toMatchObject([
      { ...common, kind: 'node.back', at: at(148) },
      { kind: 'quorum.margin', severity: 'info' },
    ])
    expect(poll(lost({ guest: recoveredOnPve3 }))).toMatchObject([{ key: 'node.lost:pve2:2' }])
  })

  test.each([
    ['unknown', ['node.lost']],
    ['gone', ['node.lost']],
    ['fence', ['node.lost', 'node.fencing']],
    ['maintenance', ['maintenance.on']],
  ])('while corosync still lists it, the HA state "%s" gives %j', (haState, expected) => {
    expect(kinds(watchHealthy().poll(pve2({ haState }), 3)).sort()).toEqual(expected.toSorted())
  })

  test('is only back once HA accepts it, whatever an outdated status says, unless the HA manager is dead', () => {
    const { poll } = watchHealthy()
    poll(lost())
    expect(poll(pve2({ haState: 'unknown' }), 3)).toEqual([])
    expect(poll(pve2({ manager: { timestamp: t0 - 60 } }), 3)).toEqual([])
    expect(kinds(poll({ ...pve2({ haState: 'unknown' }), ha: deadMaster }))).toEqual(['node.back'])
  })

  test('is neither removed nor back while the list of members is missing', () => {
    const { poll } = watchHealthy()
    poll(lost())
    expect([...poll({ status: undefined }, 3), ...poll(lost())]).toEqual([])
  })

  test('has its fencing inferred from the recovery of its guests, once for each failure', () => {
    const { poll } = watchHealthy(2)
    const withBothOn = (node: string) => ({
      services: { 'vm:100': service('started', node), 'vm:101': service('started', node) },
    })
    for (let failure = 0; failure < 2; failure++) {
      poll(lost({ manager: withBothOn('pve2') }), 3)
      expect(poll(lost({ manager: withBothOn('pve3') }))).toMatchObject([
        { kind: 'node.fencing', node: 'pve2', values: { inferred: 1 } },
        { kind: 'node.fenced', node: 'pve2', values: { inferred: 1 } },
        { kind: 'guest.recovered', guest: 'vm:100' },
        { kind: 'guest.recovered', guest: 'vm:101' },
      ])
      poll(pve2({ manager: withBothOn('pve2') }), 3)
    }
  })

  test('returns after the recovery of its guest, even if one poll shows both', () => {
    const { poll } = watchHealthy()
    poll(lost({ haState: 'fence', guest: service('fence') }), 6)
    expect(kinds(poll(pve2({ guest: recoveredOnPve3 })))).toEqual(['node.fenced', 'guest.recovered', 'node.back'])
  })

  test('counts as booting until its guests have been started, or its boot has stalled for 15 minutes', () => {
    const { poll, readView } = watchHealthy()
    expect(readView()).toEqual({ state: 'fresh', since: at(2), lastSeen: at(10), clock: at(10), answeredBy: 'pve1' })
    poll(lost())
    const startAll = task({ type: 'startall', id: '', starttime: t0 + 13 })
    const { endtime: _, exit: __, ...runningStartAll } = startAll
    expect(kinds(poll({ tasks: [runningStartAll] }, 450))).toEqual(['node.back'])
    expect(readView()?.awaitedBoots).toEqual(['pve2'])
    expect(poll({ tasks: [runningStartAll] })).toMatchObject([{ kind: 'node.boot-stalled', cause: 'boot-guests' }])
    expect(readView()?.awaitedBoots).toBeUndefined()
    expect(poll({ tasks: [startAll] }, 3)).toMatchObject([{ kind: 'node.booted', node: 'pve2' }])
  })

  test('has no stalled boot if nothing shows that it has rebooted', () => {
    const { poll, readView } = watchHealthy()
    poll(lost())
    expect(kinds(poll({ tasks: [] }, 455))).toEqual(['node.back'])
    expect(readView()?.awaitedBoots).toBeUndefined()
  })

  test.each([
    [9000, 'active', undefined],
    [9000, 'old timestamp - dead?', ['pve2']],
    [20, 'active', ['pve2']],
  ])('that returns with an uptime of %i s and the LRM status "%s" leaves the boots %j', (uptime, status, awaited) => {
    const { poll, readView } = watchHealthy()
    poll(lost())
    const lrm = (node: string, state: string) => ({ type: 'lrm', node, status: `${node} (${state}, Sun)` }) as const
    const nodes = [{ name: 'pve2', status: 'online', uptime }] as const
    const ha = [...masterIs('active'), lrm('pve1', 'active'), lrm('pve2', status)]
    poll({ ha, resources: { guests: [], storages: [], nodes } }, 2)
    expect(readView()?.awaitedBoots).toEqual(awaited)
  })

  test('is reported after four seconds if it was already offline when watching began', () => {
    const { poll } = watch()
    expect(poll(lost(), 2)).toEqual([])
    expect(poll(lost())).toMatchObject([{ kind: 'node.lost', node: 'pve2', cause: 'found' }])
    expect(poll(lost(), 5)).toEqual([])
  })

  test.each([
    ['HA has given up on', pve2({ haState: 'unknown' }), ['node.back']],
    ['only a dead HA manager lists', { ...pve2({ isOffline: true, haState: 'unknown' }), ha: deadMaster }, []],
    ['HA lists as online', pve2({ isOffline: true }), []],
  ])('the first poll finds a node missing that %s, and its return gives %j', (_, first, expected) => {
    const { poll } = watch()
    expect(kinds([...poll(first), ...poll()])).toEqual(expected)
  })

  test('a node that is joining the cluster is neither lost nor back', () => {
    const { poll } = watchHealthy()
    const withPve4 = (online: boolean): Answers => {
      const members = [...membersOf(() => true), { name: 'pve4', online, local: false }]
      return { status: { cluster: { name: 'main', quorate: true }, members } }
    }
    expect([...poll(withPve4(false), 10), ...poll(withPve4(true), 3)]).toEqual([])
    expect(kinds([...poll(withPve4(false)), ...poll(withPve4(true))])).toEqual(['node.lost', 'node.back'])
  })
})

describe('a node that goes down on purpose', () => {
  test.each([
    ['shutdown', true, 'warning'],
    ['restart', true, 'warning'],
    ['maintenance', true, 'warning'],
    ['disarm', undefined, 'critical'],
  ])('in the mode "%s" is planned: %s', (mode, planned, severity) => {
    const [event] = watchHealthy().poll(lost({ lrm: { mode } }))
    expect([event?.planned, event?.severity, event?.values]).toEqual([planned, severity, { mode }])
  })

  test('has a planned failover too, whose downtime begins when the guest was stopped', () => {
    const { poll } = watchHealthy()
    const lrm = { mode: 'shutdown' }
    const stop = task({ type: 'qmshutdown', starttime: t0 + 5, endtime: t0 + 9 })
    const running = { vmid: 100, kind: 'qemu', node: 'pve2', status: 'running', uptime: 900 } as const
    const events = [
      ...poll({ resources: { guests: [running], storages: [] } }),
      ...poll({ ...pve2({ lrm }), tasks: [stop] }, 4),
      // The status of a node that is off may lack its mode.
      ...poll(lost({ lrm: {}, haState: 'fence', guest: service('fence') })),
      ...poll(lost({ guest: service('recovery') }), 2),
      ...poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [stop, startOnPve3(27)] }),
    ]
    expect(kinds(events.filter(({ planned }) => planned)).sort()).toEqual(
      ['node.lost', 'node.fencing', 'node.fenced', 'guest.no-target', 'guest.recovered', 'guest.running'].sort(),
    )
    expect(find(events, 'guest.running')).toMatchObject({ downSeconds: 18, uncertaintySeconds: 2 })
  })

  test.each([
    [13, undefined],
    [14, true],
  ])('and is back in second 14, with a mode from second %i, has a next loss that is planned: %s', (second, planned) => {
    const { poll } = watchHealthy()
    poll(lost({ lrm: { mode: 'shutdown' } }))
    const lrm = { mode: 'shutdown', timestamp: t0 + second }
    poll(pve2({ lrm }), 3)
    expect(poll(lost({ lrm })).map((event) => event.planned)).toEqual([planned])
  })

  test.each([
    ['online', ['maintenance.off']],
    ['unknown', ['node.lost']],
  ])('from maintenance mode to the HA state "%s" gives %j', (haState, expected) => {
    const { poll } = watchHealthy()
    poll(pve2({ haState: 'maintenance' }))
    expect(kinds(poll(pve2({ haState }), 3))).toEqual(expected)
  })
})

describe('an outage of the whole cluster', () => {
  test('is told apart from nodes that refuse the token, which is named', () => {
    const events = watchHealthy().poll({ ...silence, refusal: 'token-refused', token: 'bot@pve!read' }, 3)
    expect(events).toMatchObject([
      { kind: 'cluster.unseen', cause: 'token-refused', values: { token: 'bot@pve!read' } },
    ])
  })

  test.each([
    [{}, ['pve1', 'pve2']],
    [{ disarm }, []],
  ])('with the HA status %j resets the nodes %j', (more, fencing) => {
    const lrms = {
      pve1: { state: 'active' },
      pve2: { state: 'lost_agent_lock' },
      pve3: { state: 'wait_for_agent_lock' },
    }
    const events = watchHealthy().poll({ manager: { quorate: false, lrms, ...more } }, 2)
    expect(find(events, 'quorum.lost')?.fencing ?? []).toEqual(fencing)
  })

  const noQuorum: Answers = { manager: { quorate: false } }
  const noQuorumWithoutPve2 = pve2({ isOffline: true, manager: { quorate: false } })

  test.each([
    ['no answer', [silence, silence, silence], at(12)],
    ['no quorum', [noQuorumWithoutPve2, noQuorumWithoutPve2], at(12)],
    ['no quorum, in which it was seen at first', [noQuorum, noQuorum, noQuorumWithoutPve2], at(14)],
    ['no quorum, in which it was seen again', [noQuorumWithoutPve2, noQuorum, noQuorum], at(12)],
    ['no answer, then no quorum yet', [silence, silence, silence, noQuorum], at(12)],
    ['two failed polls', [silence, silence], undefined],
  ])('after %s, a node that is missing has been down since %s', (_, outage, since) => {
    const { poll } = watchHealthy()
    for (const answers of outage) poll(answers)
    expect(find(poll(lost()), 'node.lost')).toSatisfy((event: ClusterEvent) => event.since === since)
  })

  test('counts for the downtime of a guest, give or take the 70 s in which its node resets itself', () => {
    const { poll } = watchHealthy()
    poll(noQuorumWithoutPve2, 20)
    poll(lost())
    const events = poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [startOnPve3(53)] })
    expect(find(events, 'guest.running')).toMatchObject({ downSeconds: 41, uncertaintySeconds: 71 })
  })

  test('does not backdate the loss of a node that was seen again, or that was lost before it', () => {
    const { poll } = watchHealthy()
    poll(noQuorum, 3)
    poll()
    expect(poll(lost())[0]).not.toHaveProperty('since')
    poll(noQuorum, 3)
    const events = poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [startOnPve3(27)] })
    expect(find(events, 'guest.running')?.downSeconds).toBe(7)
  })

  test('names the nodes that will reset themselves, and nothing else is read from a node without quorum', () => {
    const { poll, readView } = watchHealthy()
    const lrms = {
      pve3: { state: 'lost_agent_lock' },
      pve2: { state: 'wait_for_agent_lock' },
      pve1: { state: 'active' },
    }
    const stale = lost({ guest: service('error'), manager: { quorate: false, lrms } })
    expect(poll(stale)).toEqual([])
    expect(poll(stale, 3)).toMatchObject([
      { kind: 'quorum.lost', cause: 'one-witness', node: 'pve1', since: at(12), fencing: ['pve1', 'pve3'] },
    ])
    expect(readView()).toMatchObject({ state: 'stale', since: at(12), lastSeen: at(10) })
  })

  test('is reported after 4 s without an answer, and after twice as long each time that it happens again', () => {
    const { poll } = watchHealthy()
    const measureSeconds = () => {
      let seconds = 0
      while (seconds < 200 && poll(silence).length === 0) seconds += 2
      poll()
      return seconds
    }
    expect(Array.from({ length: 6 }, measureSeconds)).toEqual([4, 8, 16, 32, 64, 64])
    poll({}, 300)
    expect(measureSeconds()).toBe(4)
  })
})

describe('the HA services', () => {
  test('a dead manager is reported after 150 s, not counting the time before quorum returned', () => {
    const { poll } = watchHealthy()
    poll({ ha: deadMaster }, 50)
    poll({ ha: deadMaster, manager: { quorate: false } }, 50)
    // Its node has not rebooted, which would make the wait longer.
    const withUptime = ({ watchedMs }: { watchedMs: number }): Answers => {
      const nodes = [{ name: 'pve1', status: 'online', uptime: 9000 + watchedMs / 1000 }] as const
      return { ha: deadMaster, resources: { guests: [], storages: [], nodes } }
    }
    expect(kinds(poll(withUptime, 75))).toEqual(['quorum.back'])
    expect(poll({ ha: deadMaster })).toMatchObject([{ kind: 'master.dead', node: 'pve1' }])
    expect(poll({ manager: { master: 'pve3' } }, 3)).toMatchObject([
      { kind: 'master.changed', from: 'pve1', to: 'pve3' },
    ])
  })

  test.each([
    ['works again', masterIs('active'), [{ kind: 'master.back', node: 'pve1' }]],
    ['has no guests left', [deadMaster[0]], [{ kind: 'master.back', cause: 'no-guests' }]],
    ['has a wrong clock', masterIs('detected time drift!'), []],
  ])('a manager that was reported dead and %s gives %j', (_, ha, expected) => {
    const { poll } = watchHealthy()
    expect(kinds(poll({ ha: deadMaster }, 76))).toEqual(['master.dead'])
    expect(poll({ ha }, 3)).toMatchObject(expected)
  })

  test.each([
    ['detected time drift!', []],
    ['unable to read lrm status', []],
    ['melted', ['unfamiliar']],
  ])('a manager or LRM with the status "%s" is reported with the causes %j', (status, causes) => {
    const lrm = { type: 'lrm', node: 'pve2', status: `pve2 (${status}, Sun)` } as const
    for (const ha of [masterIs(status), [...masterIs('active'), lrm]]) {
      const events = watchHealthy().poll({ ha }, 80)
      expect(events.map(({ cause }) => cause)).toEqual(causes)
    }
  })

  test('a dead LRM is reported after a minute, unless the manager is dead too', () => {
    const deadLrm = { type: 'lrm', node: 'pve2', status: 'pve2 (old timestamp - dead?, Sun)' } as const
    expect(watchHealthy().poll({ ha: [...deadMaster, deadLrm] }, 40)).toEqual([])
    const { poll } = watchHealthy()
    const ha = [...masterIs('active'), deadLrm]
    expect(poll({ ha }, 30)).toEqual([])
    expect(poll({ ha })).toMatchObject([{ kind: 'lrm.dead', node: 'pve2' }])
  })

  test('an older status of the manager is believed after 15 s, because its clock must have been set back', () => {
    const { poll } = watchHealthy()
    const older = pve2({ guest: service('error'), manager: { timestamp: t0 - 30 } })
    expect(poll(older, 8)).toEqual([])
    expect(kinds(poll(older))).toEqual(['guest.error'])
  })
})

describe('a guest under HA', () => {
  type Change = [string, Answers[], Partial<ClusterEvent>[]]
  const withFailedNodes = (state: string, node: string, failedNodes: string[]) =>
    pve2({ guest: { ...service(state, node), failedNodes } })
  const migrating = withGuest('migrate', 'pve2', 'pve3')
  const frozen = service('freeze')
  const gone: Answers = { manager: { services: {} } }
  const moved = { kind: 'guest.moved', from: 'pve2', to: 'pve3' } as const
  const unmanaged = { kind: 'guest.unmanaged', node: 'pve2' } as const
  const times = (count: number, answers: Answers): Answers[] => Array(count).fill(answers)
  const migratingFromLostNode = lost({ guest: service('migrate', 'pve2', 'pve3') })

  test.each<Change>([
    ['migrates', [migrating, withGuest('started', 'pve3')], [moved]],
    [
      'fails to migrate to its second target',
      [migrating, withGuest('migrate', 'pve2', 'pve1'), withGuest('started')],
      [{ kind: 'guest.move-failed', from: 'pve2', to: 'pve1' }],
    ],
    ['is started where it is after balancing', [withGuest('request_start_balance'), withGuest('started')], []],
    ['is moved because it did not start', [withFailedNodes('started', 'pve3', ['pve2'])], [{ cause: 'start-failed' }]],
    ['moves, having failed elsewhere', [withFailedNodes('started', 'pve3', ['pve1'])], [moved]],
    ['moves during a gap of 55 s', [{ ...withGuest('started', 'pve3'), gapMs: 55_000 }], [moved]],
    ['moves during a gap of 56 s', [{ ...withGuest('started', 'pve3'), gapMs: 56_000 }], [{ cause: 'unwatched' }]],
    ['is moved while stopped', [withGuest('stopped'), withGuest('stopped', 'pve3')], []],
    ['is moved while HA is disarmed', [{ manager: { disarm } }, withGuest('started', 'pve3')], []],
    [
      'arrives 34 s after its node was lost',
      [...times(17, migratingFromLostNode), lost({ guest: recoveredOnPve3 })],
      [moved],
    ],
    [
      'arrives 36 s after its node was lost',
      [...times(18, migratingFromLostNode), lost({ guest: recoveredOnPve3 })],
      [{ kind: 'guest.recovered' }],
    ],
    ['is to stay stopped after the fencing', [withGuest('fence'), withGuest('stopped', 'pve3')], []],
    [
      'starts on no node',
      [withFailedNodes('error', 'pve3', ['pve2', 'pve3'])],
      [{ kind: 'guest.error', node: 'pve3', cause: 'start-failed', values: { tried: 'pve2, pve3' } }],
    ],
    [
      'goes from an error to a state that is unknown',
      [withGuest('error'), withGuest('melted')],
      [{ kind: 'guest.error' }],
    ],
    ['is in recovery for one poll', [withGuest('recovery')], []],
    [
      'is in recovery for two polls',
      times(2, withGuest('recovery')),
      [{ kind: 'guest.no-target', severity: 'critical' }],
    ],
    ['is frozen by a reboot', times(2, pve2({ guest: frozen })), [{ kind: 'guest.frozen', severity: 'warning' }]],
    [
      'is frozen by an update',
      [pve2({ guest: frozen, lrm: { mode: 'restart' } })],
      [{ kind: 'guest.frozen', severity: 'info', cause: 'lrm-restart' }],
    ],
    ['is frozen for as long as HA is disarmed', times(310, pve2({ guest: frozen, manager: { disarm } })), []],
    ['is frozen as HA is armed again', [{ manager: { disarm } }, pve2({ guest: frozen })], []],
    ['leaves HA while frozen', [pve2({ guest: frozen }), gone], [{ kind: 'guest.frozen' }, unmanaged]],
    [
      'leaves HA without a target',
      [...times(2, withGuest('recovery')), gone],
      [{ kind: 'guest.no-target' }, unmanaged],
    ],
    ['leaves HA before its problem was reported', [withGuest('recovery'), gone], []],
    [
      'leaves HA before it runs after its recovery',
      [withGuest('fence'), withGuest('started', 'pve3'), gone],
      [{ kind: 'guest.recovered' }, { ...unmanaged, node: 'pve3' }],
    ],
    ['leaves HA while stuck', [...times(31, withGuest('melted')), gone], [{ cause: 'unfamiliar' }, unmanaged]],
    ['migrates for just under 10 minutes', times(300, migrating), []],
    [
      'migrates for 10 minutes, and is reported once although its target changes',
      [...times(150, migrating), ...times(151, withGuest('migrate', 'pve2', 'pve1')), migrating],
      [{ kind: 'guest.stuck', cause: 'moving', node: 'pve2', to: 'pve1', values: { state: 'migrate', minutes: 10 } }],
    ],
    ['changes its state after 5 of 10 minutes', [...times(150, migrating), ...times(160, withGuest('fence'))], []],
  ])('that %s', (_, polls, expected) => {
    const { poll } = watchHealthy()
    const events = polls.flatMap((answers) => poll(answers)).filter(({ guest }) => guest === 'vm:100')
    expect(events).toMatchObject(expected)
    expect(events.map(({ cause }) => cause)).toEqual(expected.map(({ cause }) => cause))
  })

  test.each(['qmstart', 'qmshutdown', 'qmstop', 'qmigrate', 'vzstart', 'vzshutdown', 'vzstop', 'vzmigrate'])(
    'whose task %s fails is reported if HA ran it',
    (type) => {
      const failBy = (more = {}) => kinds(watchHealthy().poll({ tasks: [task({ type, exit: 'no', ...more })] }))
      expect([failBy(), failBy({ user: 'ana@pve' }), failBy({ tokenid: 'bot' })]).toEqual([['task.failed'], [], []])
    },
  )

  test('that is in error when it is first seen is reported as found', () => {
    expect(watch().poll(withGuest('error'))).toMatchObject([{ kind: 'guest.error', node: 'pve2', cause: 'found' }])
  })

  test.each([
    ['request_start', ['guest.running']],
    ['migrate', ['guest.running']],
    ['request_stop', []],
  ])('that is recovered into the state "%s" and starts later gives %j', (state, expected) => {
    const { poll } = watchHealthy()
    poll(lost({ guest: service('fence') }))
    poll(lost({ guest: service(state, 'pve3') }))
    const events = poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [startOnPve3(15)], gapMs: 12_000 })
    expect(kinds(events)).toEqual(expected)
  })

  test.each(['error', 'stopped', 'request_stop', 'freeze'])(
    'that goes into the state "%s" after its recovery has no downtime from the failure when it starts later',
    (state) => {
      const { poll } = watchHealthy()
      poll(lost({ guest: service('fence') }))
      poll(lost({ guest: { ...recoveredOnPve3, running: false } }))
      poll(lost({ guest: service(state, 'pve3') }))
      const events = poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [startOnPve3(17)] })
      expect(events.filter(({ downSeconds }) => downSeconds !== undefined)).toEqual([])
    },
  )

  test.each([
    ['is halted', { status: 'internal-error' }],
    ['is on its old node', { node: 'pve2' }],
  ] as const)('that HA calls running is still down while the list says that it %s', (_, differences) => {
    const { poll } = watchHealthy()
    const row = { vmid: 100, kind: 'qemu', node: 'pve3', status: 'running', uptime: 5 } as const
    const listed = (more = {}) => ({
      ...lost({ guest: recoveredOnPve3 }),
      resources: { guests: [{ ...row, ...more }], storages: [] },
    })
    poll(lost({ guest: service('fence') }))
    const events = [...poll(listed(), 2), ...poll(listed(differences), 20), ...poll(listed(), 8)]
    expect(kinds(events)).not.toContain('guest.running')
    // Without a start task, the downtime ends when it was first listed as working for good.
    expect(find(poll(listed()), 'guest.running')).toMatchObject({ at: at(58), downSeconds: 46 })
  })

  test('that is recovered twice before it runs has been down since the first failure', () => {
    const { poll } = watchHealthy()
    poll(lost({ guest: service('fence') }))
    poll(lost({ guest: service('started', 'pve1') }))
    poll(lost({ guest: service('fence', 'pve1') }))
    const events = poll({ ...lost({ guest: recoveredOnPve3 }), tasks: [startOnPve3(19)] })
    expect(find(events, 'guest.running')?.downSeconds).toBe(7)
  })
})

describe('a storage', () => {
  const listed = (status: string, type = 'nfs'): Answers => ({
    resources: { guests: [], storages: [{ storage: 'nas', node: 'pve2', type, status } as ListedStorage] },
  })
  const asked = (isActive: boolean): Answers => ({ storageVerdicts: [{ storage: 'nas', node: 'pve2', isActive }] })
  const lostEvent = { kind: 'storage.lost', storage: 'nas', node: 'pve2' }

  function watchSettled(type?: string) {
    const watched = watch()
    watched.poll(listed('available', type), 40)
    return watched
  }

  test.each([
    ['nfs', 3, undefined],
    ['rbd', 6, 'on-ceph'],
    ['cephfs', 6, 'on-ceph'],
  ])('of the type %s is lost after %i lists', (type, lists, cause) => {
    const { poll } = watchSettled(type)
    expect(poll(listed('unknown', type), lists - 1)).toEqual([])
    expect(poll(listed('unknown', type))).toEqual([expect.objectContaining({ ...lostEvent, ...(cause && { cause }) })])
  })

  test.each([
    ['the list has shown the loss too', listed('unknown')],
    ['the node has it again', asked(true)],
  ])('that its node calls lost is reported at once, and is only back after %s', (_, answers) => {
    const { poll } = watchSettled()
    expect(poll(asked(false), 2)).toMatchObject([lostEvent])
    expect([...poll(listed('available'), 5), ...poll(answers)]).toEqual([])
    expect(poll(listed('available'), 2)).toMatchObject([{ ...lostEvent, kind: 'storage.back' }])
  })
})

describe("the times of events are on Proxmox's clock", () => {
  /** Answers with a manager that has just written its status, on a clock that is so far ahead of ours. */
  const ahead =
    (seconds: number, more: Pve2 = {}) =>
    ({ at: nowMs }: { at: number }) =>
      pve2({ ...more, manager: { timestamp: nowMs / 1000 + seconds, ...more.manager } })

  test.each([
    [7, 0],
    [8, 8],
    [-300, -300],
  ])('a difference of %i s shifts them by %i s', (seconds, shift) => {
    const { poll } = watch()
    poll(ahead(seconds), 2)
    expect(poll(ahead(seconds, { isOffline: true }))).toMatchObject([{ kind: 'node.lost', at: at(6 + shift) }])
  })

  test.each([
    [307, 300],
    [308, 308],
  ])('a difference that goes from 300 s to %i s shifts them by %i s', (seconds, shift) => {
    const { poll } = watch()
    poll(ahead(300), 2)
    expect(poll(ahead(seconds, { isOffline: true }))).toMatchObject([{ at: at(6 + shift) }])
  })

  test('a small difference is ignored again after a clock has been corrected', () => {
    const { poll } = watch()
    poll(ahead(-300), 2)
    expect(poll(ahead(3, { isOffline: true }))).toMatchObject([{ at: at(6) }])
  })

  test('a timestamp that stands still is not taken for the time', () => {
    const { poll } = watch()
    const manager = { timestamp: t0 - 500 }
    poll({ manager }, 3)
    expect(poll(lost({ manager, haState: 'fence' }))).toMatchObject([{ at: at(8) }, { at: at(8) }])
  })

  test('nor is one that was written before a loss of quorum', () => {
    const { poll } = watch()
    poll({ manager: { timestamp: t0 - 500 } })
    const manager = { timestamp: t0 - 490 }
    expect(poll({ manager: { ...manager, quorate: false }, confirmingNodes: ['pve1', 'pve3'] })).toMatchObject([
      { at: at(4) },
    ])
    expect(poll({ manager })).toMatchObject([{ kind: 'quorum.back', at: at(6) }])
  })
})

describe('the stored state', () => {
  const compare = (state: WatchState | undefined, name: string, online: Record<string, boolean>, earlierEvents = 0) => {
    const members = Object.entries(online).map(([node, isOnline]) => ({ name: node, online: isOnline, local: false }))
    const watchedMs = (state?.watchedMs ?? 0) + 2000
    const snapshot = { at: t0 * 1000, watchedMs, gapMs: 2000, status: { cluster: { name, quorate: true }, members } }
    return compareSnapshot('main', state, snapshot, earlierEvents)
  }
  const healthy = { pve1: true, pve2: true }
  const failed = { pve1: true, pve2: false }

  test('stays the same object while nothing changes, and otherwise records the time watched', () => {
    const { state } = compare(undefined, 'lab', healthy)
    expect(compare(state, 'lab', healthy).state).toBe(state)
    expect(compare(state, 'lab', failed).state.watchedMs).toBe(4000)
  })

  test('of another version is discarded, and new events get keys that the log does not have yet', () => {
    const old = { ...compare(undefined, 'lab', failed).state, version: 3 } as unknown as WatchState
    const { state } = compare(old, 'lab', healthy, 57)
    expect(compare(state, 'lab', failed, 60).events).toMatchObject([{ key: 'node.lost:pve2:57.1' }])
  })

  test('of another cluster is discarded without events, and no key is used twice', () => {
    let { state } = compare(undefined, 'lab', healthy, 57)
    state = compare(state, 'lab', failed).state
    const other = compare(state, 'other', { a: true, b: true })
    expect(other.events).toEqual([])
    state = compare(other.state, 'lab', healthy).state
    expect(compare(state, 'lab', failed).events).toMatchObject([{ key: 'node.lost:pve2:57.2' }])
  })

  test.each([
    ['a new name and one known node', 'other', { pve1: true, pve9: true }, ['node.removed']],
    ['the same name and new nodes', 'lab', { a: true, b: true }, ['node.removed', 'node.removed']],
  ])('is kept for a cluster with %s', (_, name, online, expected) => {
    expect(kinds(compare(compare(undefined, 'lab', healthy).state, name, online).events)).toEqual(expected)
  })
})
