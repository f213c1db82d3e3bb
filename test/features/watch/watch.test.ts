/** Which events the watcher reports for faults that it finds, wrong or missing answers, tasks, guests and storages. */
import { describe, expect, test } from 'vitest'
import type { ClusterSnapshot } from '../../../src/features/watch/snapshot.ts'
import type { HaEntry, ManagerStatus, Task } from '../../../src/proxmox/port.ts'
import { type Answers, kinds, membersOf, names, service, t0, task, watch, withGuest } from './scripted-cluster.ts'

describe('faults that are there when watching begins', () => {
  test('a failing replication job is reported once, unless it is disabled', () => {
    const jobs = [
      { id: '100-0', guest: 100, failCount: 3 },
      { id: '101-0', guest: 101, failCount: 3, isDisabled: true as const },
    ]
    const events = watch().poll({ replication: { node: 'pve2', jobs } }, 5)
    expect(events).toMatchObject([{ kind: 'replication.failed', guest: 'vm:100' }])
  })

  test('a lost storage is reported once, and so is its return', () => {
    const { poll } = watch()
    expect(kinds(poll(withStorage('unknown'), 60))).toEqual(['storage.lost'])
    expect(kinds(poll(withStorage('available'), 3))).toEqual(['storage.back'])
  })

  test('that no more node may fail is reported', () => {
    const status = { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name !== 'pve3') }
    const votes = names.map((name) => ({ name, votes: 1 }))
    expect(kinds(watch().poll({ status, votes }, 60))).toEqual(['node.lost', 'quorum.margin'])
  })

  const withOnline = (online: string[], quorate: boolean): Answers => ({
    manager: { quorate },
    status: { cluster: { name: 'main', quorate }, members: membersOf((name) => online.includes(name)) },
  })

  test('lost quorum is reported once, and then the node that is still offline', () => {
    const { poll } = watch()
    expect(poll(withOnline(['pve1'], false), 6)).toMatchObject([{ kind: 'quorum.lost', cause: 'found' }])
    expect(poll(withOnline(['pve1', 'pve2'], true), 6)).toMatchObject([
      { kind: 'quorum.back' },
      { kind: 'node.lost', node: 'pve3', cause: 'found' },
    ])
    expect(poll()).toMatchObject([{ kind: 'node.back', node: 'pve3' }])
  })

  test.each([true, false])('a node that is just returning is not reported (quorum: %s)', (quorate) => {
    const { poll } = watch()
    expect([...poll(withOnline(['pve1', 'pve2'], quorate), 2), ...poll({}, 5)]).toEqual([])
  })

  test.each([
    ['error', 'guest.error'],
    ['recovery', 'guest.no-target'],
  ])('a guest in the HA state "%s" is reported once', (state, kind) => {
    expect(watch().poll(withGuest(state), 6)).toMatchObject([{ kind, guest: 'vm:100' }])
  })
})

test('on a fast clock a downtime is as uncertain as the simulated time between two polls', () => {
  const { poll } = watch()
  const status = { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name !== 'pve2') }
  poll({}, 3)
  poll({ status, simulatedGapMs: 25_000 })

  const startedByHa = { status, ...withGuest('started', 'pve3') }
  expect(kinds(poll(startedByHa, 30))).not.toContain('guest.running')

  const guest = { vmid: 100, kind: 'qemu', node: 'pve3', status: 'running', uptime: 60 } as const
  const recovered = poll({ ...startedByHa, resources: { guests: [guest], storages: [] } }).find(
    ({ kind }) => kind === 'guest.running',
  )
  expect(recovered?.uncertaintySeconds).toBeGreaterThanOrEqual(25)
})

test('a downtime allows for the timeouts of corosync, and for polls that got no answer before the loss was seen', () => {
  const status = { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name !== 'pve2') }
  const measureUncertainty = (unansweredPolls: number) => {
    const { poll } = watch()
    poll({}, 3)
    expect(poll({ manager: undefined, ha: undefined, status: undefined }, unansweredPolls)).toEqual([])
    poll({ status })
    const events = poll({ status, ...withGuest('started', 'pve3'), tasks: [task({ node: 'pve3' })] })
    return events.find(({ kind }) => kind === 'guest.running')?.uncertaintySeconds
  }
  // Corosync takes 3.65 s and 4.38 s, a poll 2 s, and the task's end is in whole seconds.
  expect([0, 1, 2].map(measureUncertainty)).toEqual([12, 14, 16])
})

describe('wrong answers', () => {
  test('a clock that jumps, ours or that of Proxmox, causes no event', () => {
    const { poll } = watch()
    poll({}, 3)
    expect(poll(({ at }) => ({ at: at + 3_600_000 }))).toEqual([])
    expect(poll(({ at }) => ({ at: at - 3_600_000 }))).toEqual([])
    expect(poll({ manager: { timestamp: t0 - 86_400 } }, 12)).toEqual([])
    expect(poll({}, 3)).toEqual([])
  })

  test('a status of the HA manager that is older than the previous one is ignored', () => {
    const { poll } = watch()
    poll({}, 10)
    expect(poll({ manager: { timestamp: t0 - 60, services: { 'vm:100': service('started', 'pve3') } } })).toEqual([])
    expect(poll()).toEqual([])
  })

  test('a node without quorum calls the others offline: another node must confirm it', () => {
    const cutOff: Answers = {
      manager: { quorate: false, nodes: { pve1: 'online', pve2: 'fence', pve3: 'fence' } },
      status: { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name === 'pve1') },
    }
    const one = watch()
    one.poll({}, 3)
    expect(one.isDoubted(cutOff)).toBe(true)
    expect([...one.poll(cutOff), ...one.poll()]).toEqual([])
    const two = watch()
    two.poll({}, 3)
    expect(kinds(two.poll({ ...cutOff, confirmingNodes: ['pve1', 'pve2'] }))).toEqual(['quorum.lost'])
    expect(two.poll(cutOff, 5)).toEqual([])
    expect(kinds(two.poll())).toEqual(['quorum.back'])
  })

  test('a cluster that was renamed is the same cluster', () => {
    const { poll } = watch()
    poll({}, 3)
    const cluster = { name: 'other', quorate: true }
    expect(poll({ status: { cluster, members: membersOf(() => true) } }, 3)).toEqual([])
    const withoutPve3 = membersOf((name) => name !== 'pve3')
    expect(kinds(poll({ status: { cluster, members: withoutPve3 } }))).toEqual(['node.lost'])
  })

  test('forty guests that fail at once are reported once each', () => {
    const { poll } = watch(40)
    poll({}, 3)
    const failed = poll(
      ({ manager }) => ({
        manager: { services: Object.fromEntries(Object.keys(manager.services).map((sid) => [sid, service('error')])) },
      }),
      5,
    )
    expect(new Set(failed.map(({ guest }) => guest)).size).toBe(40)
    expect(failed).toHaveLength(40)
  })
})

describe('missing answers', () => {
  const silence: Answers = { ha: undefined, manager: undefined, status: undefined }
  /** The HA status of a host that is in no cluster, or whose pve-cluster service is just starting. */
  const empty = { master: undefined, timestamp: undefined, nodes: {}, services: {}, lrms: {} }

  test('an endpoint that fails every other second causes no event', () => {
    const { poll } = watch()
    poll({}, 3)
    for (let i = 0; i < 50; i++) expect([...poll(silence), ...poll()]).toEqual([])
    expect(kinds([...poll(silence, 5), ...poll()])).toEqual(['cluster.unseen', 'cluster.seen'])
  })

  test('an empty status of the HA manager ends no problem', () => {
    const { poll } = watch()
    poll({}, 3)
    expect(kinds(poll(withGuest('error')))).toEqual(['guest.error'])
    expect(poll({ manager: empty }, 20)).toEqual([])
    expect(kinds(poll())).toEqual(['guest.error-cleared'])
  })

  test('a node that answers as if it were in no cluster is not believed: another node must confirm it', () => {
    const { poll, isDoubted } = watch()
    poll({}, 3)
    const alone: Answers = { manager: empty, status: { members: [{ name: 'pve1', online: true, local: true }] } }
    expect(isDoubted(alone)).toBe(true)
    expect([...poll(alone), ...poll()]).toEqual([])
  })

  test('an LRM without its lock does not count as repaired while its state is missing', () => {
    const { poll } = watch()
    const withLrm =
      (lrms: ManagerStatus['lrms']) =>
      ({ ha }: { ha: ClusterSnapshot['ha'] }): Answers => ({
        ha: [...ha!, { type: 'lrm', node: 'pve2', status: 'pve2 (active, watchdog active, Sun)' }],
        manager: { lrms },
      })
    expect(kinds([...poll(), ...poll(withLrm({ pve2: { state: 'lost_agent_lock' } }), 40)])).toEqual(['lrm.dead'])
    expect(poll(withLrm({}), 3)).toEqual([])
    expect(kinds(poll(withLrm({ pve2: { state: 'active' } }), 3))).toEqual(['lrm.back'])
  })

  test('the return of a lost storage is reported, also after a list without it', () => {
    const { poll } = watch()
    expect(kinds([...poll(withStorage('available'), 40), ...poll(withStorage('unknown'), 5)])).toEqual(['storage.lost'])
    expect(poll(withStorage(), 3)).toEqual([])
    expect(kinds(poll(withStorage('available'), 3))).toEqual(['storage.back'])
  })

  test('HA that is disarmed when watching begins is not reported, but that it is armed again', () => {
    const { poll } = watch()
    expect(poll({ manager: { disarm: { state: 'disarmed', mode: 'freeze' } } }, 3)).toEqual([])
    expect(kinds(poll())).toEqual(['ha.armed'])
  })
})

const withStorage = (...statuses: ('available' | 'unknown')[]): Answers => ({
  resources: { guests: [], storages: statuses.map((status) => ({ storage: 'nas', node: 'pve2', status })) },
})

describe('tasks', () => {
  test('a start by HA that fails is reported once, with the error of Proxmox and a likely cause', () => {
    const { poll } = watch()
    poll({ tasks: [] }, 3)
    const exit = "storage 'NASAccess' does not exist"
    expect(poll({ tasks: [task({ exit })] })).toMatchObject([
      { kind: 'task.failed', guest: 'vm:100', raw: exit, cause: 'storage-missing' },
    ])
    expect([...poll({ tasks: [task({ exit })] }), ...poll({ tasks: [task({ upid: 'UPID:2', exit })] })]).toEqual([])
    const old = [task({ upid: 'UPID:0', endtime: t0 + 40 }), task({ upid: 'UPID:2', exit })]
    expect(poll({ tasks: old })).toEqual([])
    // It counts as solved, whoever started the guest.
    const good = task({ upid: 'UPID:3', user: 'ana@pve', node: 'pve3', endtime: t0 + 60 })
    expect(poll({ tasks: [...old, good] })).toMatchObject([{ kind: 'task.done', guest: 'vm:100', node: 'pve3' }])
    expect(poll({ tasks: [...old, good] })).toEqual([])
    const again = task({ upid: 'UPID:4', exit, endtime: t0 + 70 })
    expect(kinds(poll({ tasks: [...old, good, again] }))).toEqual(['task.failed'])
  })

  test('a failed backup of one guest is over after a good one; for a backup of a whole node nothing shows that', () => {
    const { poll } = watch()
    const backup = (id: string, upid: string, exit: string, endtime: number) =>
      task({ type: 'vzdump', user: 'backup@pve', id, upid, exit, endtime: t0 + endtime })
    poll({ tasks: [] })
    const bad = [backup('100', 'UPID:1', 'job errors', 20), backup('', 'UPID:2', 'job errors', 21)]
    expect(poll({ tasks: bad })).toMatchObject([{ kind: 'backup.failed', guest: 'vm:100' }, { kind: 'backup.failed' }])
    const good = [backup('100', 'UPID:3', 'OK', 30), backup('', 'UPID:4', 'OK', 31)]
    expect(poll({ tasks: [...bad, ...good] })).toMatchObject([{ kind: 'backup.done', guest: 'vm:100' }])
  })

  test('failed tasks of people, and those that ended before watching began, are not reported', () => {
    const { poll } = watch()
    poll()
    const byPerson = task({ upid: 'UPID:1', user: 'ana@pve', exit: 'no' })
    expect(poll({ tasks: [byPerson, task({ upid: 'UPID:2', endtime: t0 - 100, exit: 'no' })] })).toEqual([])
  })

  test("root's failed start is not reported once the guest is added to HA", () => {
    const { poll } = watch()
    poll({ tasks: [] }, 3)
    const tasks = [task({ id: '101', exit: 'no' })]
    const services = { 'vm:100': service('started', 'pve2'), 'vm:101': service('started', 'pve2') }
    expect([...poll({ tasks }), ...poll({ tasks, manager: { services } }, 2)]).toEqual([])
  })

  test('a backup that Quorum has stopped is not reported, but the failure beside it is', () => {
    const { poll } = watch()
    poll({ tasks: [] })
    const tasks = ['100', '101'].map((id) => task({ type: 'vzdump', id, upid: id, exit: 'interrupted by signal' }))
    expect([...poll({ tasks, stoppedBackups: ['100'] }), ...poll({ tasks })]).toMatchObject([{ guest: 'vm:101' }])
  })

  test.each([
    [{ gapMs: 2000 }, ['guest.move-failed']],
    [{ gapMs: 10_000 }, ['guest.move-failed']],
    [{ gapMs: 12_000 }, []],
    [{ gapMs: 2000, simulatedGapMs: 12_000 }, []],
  ])('a move that ends on its first node has failed, unless a failback fits between the polls: %o', (gap, expected) => {
    const { poll } = watch()
    poll(withGuest('relocate', 'pve2', 'pve3'), 3)
    expect(kinds(poll({ ...withGuest('started', 'pve2'), ...gap }))).toEqual(expected)
  })

  test('a migration is not stuck while a task works on it; its failure is reported', () => {
    const { poll } = watch()
    poll({}, 3)
    const migrating = withGuest('migrate', 'pve2', 'pve3')
    const { endtime: _, exit: __, ...running } = task({ type: 'qmigrate' })
    expect(poll({ ...migrating, tasks: [running] }, 400)).toEqual([])
    const failed = task({ type: 'qmigrate', upid: 'UPID:2', exit: 'migration aborted' })
    expect(poll({ ...migrating, tasks: [failed] })).toMatchObject([
      { kind: 'task.failed', values: { type: 'qmigrate' } },
    ])
  })
})

describe('guests', () => {
  /** As `/cluster/resources` shows a guest that was started at `bootedAt` (seconds). */
  const startedAt =
    (bootedAt: number, { node = 'pve2', tasks = [] as Task[], lateSeconds = 0 } = {}) =>
    ({ watchedMs }: { watchedMs: number }): Answers => {
      const uptime = watchedMs / 1000 - bootedAt - lateSeconds
      const guest = { vmid: 100, kind: 'qemu' as const, node, status: 'running' as const, uptime }
      const resources = { watchedMs: watchedMs - lateSeconds * 1000, storages: [], guests: [guest] }
      return { ...withGuest('started', node), tasks, resources }
    }

  test('a guest that crashed and was started again by HA is reported once, one that a person rebooted is not', () => {
    const reboot = task({ type: 'qmreboot', user: 'ana@pve', endtime: t0 + 300 })
    for (const tasks of [[], [reboot]]) {
      const { poll } = watch()
      expect(poll(startedAt(-1000), 150)).toEqual([])
      expect(kinds(poll(startedAt(300, { tasks }), 30))).toEqual(tasks.length > 0 ? [] : ['guest.restarted'])
    }
  })

  test('a start after an outage is no restart, also if the first node that answers again has no quorum yet', () => {
    const { poll } = watch()
    poll(startedAt(-1000), 150)
    expect(kinds(poll({ ha: undefined, manager: undefined, status: undefined }, 30))).toEqual(['cluster.unseen'])
    expect(kinds(poll({ manager: { quorate: false } }))).toEqual(['cluster.seen'])
    expect(poll(startedAt(360), 30)).toEqual([])
  })

  test('the new process after a migration is no restart, however long the migration takes; a later crash is one', () => {
    const { poll } = watch()
    const tasks = [task({ type: 'qmigrate', starttime: t0 + 280, endtime: t0 + 2400, node: 'pve2' })]
    const onPve3 = { node: 'pve3', tasks }
    expect(poll(startedAt(-1000), 150)).toEqual([])
    expect(kinds(poll(startedAt(-1000, { node: 'pve3' }), 3))).toEqual(['guest.moved'])
    expect(poll(startedAt(290, onPve3), 100)).toEqual([])
    expect(poll(startedAt(490, onPve3), 1530)).toEqual([])
    expect(kinds(poll(startedAt(3540, onPve3), 30))).toEqual(['guest.restarted'])
  })

  test('a list of guests that arrives a minute late shows no restart', () => {
    const { poll } = watch()
    const late = startedAt(-1000, { lateSeconds: 60 })
    expect([...poll(startedAt(-1000), 150), ...poll(late, 30), ...poll(startedAt(-1000), 30)]).toEqual([])
  })

  test('the removal of a guest from HA is reported if it had a problem', () => {
    for (const state of ['error', 'started']) {
      const { poll } = watch()
      poll({}, 3)
      poll(withGuest(state), 3)
      const events = poll({ manager: { services: {} } })
      expect(events.map(({ kind, guest }) => `${kind} ${guest}`)).toEqual(
        state === 'error' ? ['guest.unmanaged vm:100'] : [],
      )
    }
  })
})

describe('nodes, storages and votes', () => {
  test('a storage that a node can no longer use is reported, and its return', () => {
    const { poll } = watch()
    expect(poll(withStorage('available'), 40)).toEqual([])
    expect(poll(withStorage('unknown'), 2)).toEqual([])
    expect(kinds(poll(withStorage('unknown'), 10))).toEqual(['storage.lost'])
    expect(kinds(poll(withStorage('available'), 3))).toEqual(['storage.back'])
  })

  test('a QDevice that stays disconnected is reported, and a replication that begins to fail', () => {
    const { poll } = watch()
    poll({ qdevice: { state: 'Connected' } }, 3)
    expect(kinds(poll({ qdevice: { state: 'Connecting' } }, 30))).toEqual(['qdevice.lost'])
    expect(kinds(poll({ qdevice: { state: 'Connected' } }, 2))).toEqual(['qdevice.back'])
    const failing = (failCount: number): Answers => ({
      replication: { node: 'pve2', jobs: [{ id: '100-0', guest: 100, failCount, error: 'no route to host' }] },
    })
    poll(failing(0), 2)
    expect(kinds([...poll(failing(1), 3), ...poll(failing(2), 3)])).toEqual(['replication.failed'])
    expect(kinds(poll(failing(0), 3))).toEqual(['replication.done'])
  })

  test('a node that was removed from the cluster is reported once', () => {
    const { poll } = watch()
    poll({}, 2)
    const members = membersOf(() => true).filter(({ name }) => name !== 'pve3')
    const removed: Answers = {
      manager: { nodes: { pve1: 'online', pve2: 'online' } },
      status: { cluster: { name: 'main', quorate: true }, members },
    }
    expect(poll(removed, 3)).toMatchObject([{ kind: 'node.removed', node: 'pve3', severity: 'info' }])
  })

  test('an endless migration, a dead HA manager and a dead LRM are reported once, after a time', () => {
    const { poll } = watch()
    poll({}, 3)
    const migrating = withGuest('migrate', 'pve2', 'pve3')
    const withEntry =
      (type: 'master' | 'lrm', status: string) =>
      ({ ha }: { ha: readonly (Partial<HaEntry> & Pick<HaEntry, 'type' | 'node' | 'status'>)[] }): Answers => ({
        ...migrating,
        ha: [...ha.filter((entry) => entry.type !== type), { type, node: 'pve2', status: `pve2 (${status})` }],
      })
    expect(kinds(poll(migrating, 400))).toEqual(['guest.stuck'])
    expect(kinds(poll(withEntry('lrm', 'old timestamp - dead?, Sun'), 100))).toEqual(['lrm.dead'])
    expect(poll(withEntry('lrm', 'unable to read lrm status'), 3)).toEqual([])
    expect(kinds(poll(withEntry('lrm', 'active, watchdog active, Sun'), 3))).toEqual(['lrm.back'])
    expect(kinds(poll(withEntry('master', 'old timestamp - dead?, Sun'), 200))).toEqual(['master.dead'])
  })
})
