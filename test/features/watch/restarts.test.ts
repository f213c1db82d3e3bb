/** Which new processes of a guest under HA are announced as a crash, and what happened while nobody was watching. */
import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { ListedGuest } from '../../../src/features/watch/snapshot.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { type Answers, membersOf, service, t0, task, watch } from './scripted-cluster.ts'

describe('a guest under HA that gets a new process in second 200', () => {
  const by = (user: string, type: string, second: number, more: Partial<Task> = {}) =>
    task({ upid: `UPID:${type}:${second}`, user, type, starttime: t0 + second, endtime: t0 + second + 1, ...more })
  const ha = (type: string, second: number, more?: Partial<Task>) => by('root@pam', type, second, more)
  const ana = (type: string, second: number, more?: Partial<Task>) => by('ana@pve', type, second, more)

  function listRestarts(sid: string, tasks: Task[], newInSecond = 200): ClusterEvent[] {
    const kind = sid.startsWith('ct:') ? 'lxc' : 'qemu'
    const answers = ({ watchedMs }: { watchedMs: number }): Answers => {
      const second = watchedMs / 1000
      const uptime = second > newInSecond ? second - newInSecond : second + 9000
      return {
        manager: { services: { [sid]: service('started') } },
        resources: { guests: [{ vmid: 100, kind, node: 'pve2', status: 'running', uptime }], storages: [] },
        tasks: tasks.filter(({ endtime }) => endtime! <= t0 + second),
      }
    }
    return watch()
      .poll(answers, 120)
      .filter((event) => event.kind === 'guest.restarted')
  }

  test.each<[string, string, Task[]]>([
    ['vm:100', 'no task', []],
    ['vm:100', 'a reboot of another guest', [ana('qmreboot', 198, { id: '101' })]],
    ['vm:100', 'a reboot over ten minutes before', [ana('qmreboot', -405)]],
    ['vm:100', 'a start by HA soon after one by a user', [ana('qmstart', 100), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA soon after a reset', [ana('qmreset', 100), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA soon after a resume', [ana('qmresume', 100), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA after a migration', [ana('qmigrate', 100, { node: 'pve1' }), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA after a good backup', [ana('qmstart', 50), ana('vzdump', 100), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA after a clone', [ana('qmstart', 50), ana('qmclone', 100), ha('qmstart', 199)]],
    ['ct:100', 'a start by HA', [ha('vzstart', 199)]],
    ['ct:100', 'a start by HA soon after one by a user', [ana('vzstart', 100), ha('vzstart', 199)]],
  ])('%s has crashed if there is %s', (guest, _, tasks) => {
    const at = new Date((t0 + 200) * 1000).toISOString()
    expect(listRestarts(guest, tasks)).toMatchObject([{ guest, node: 'pve2', cause: 'died', at }])
  })

  test.each<[string, string, Task[]]>([
    ['vm:100', 'a reboot under ten minutes before', [ana('qmreboot', -395)]],
    ['vm:100', 'a start by HA after a shutdown', [ana('qmstart', 50), ana('qmshutdown', 190), ha('qmstart', 199)]],
    ['vm:100', 'a start by HA on another node', [ana('qmstart', 100, { node: 'pve1' }), ha('qmstart', 199)]],
    ['vm:100', 'a start within a migration', [ha('qmstart', 199), ana('qmigrate', 199, { node: 'pve1' })]],
    [
      'vm:100',
      'a start by HA after it was migrated while stopped',
      [ana('qmstop', 50), ana('qmigrate', 100), ha('qmstart', 199)],
    ],
    [
      'vm:100',
      'a start by HA after a failed backup',
      [ana('qmstart', 50), ana('vzdump', 100, { exit: 'job errors' }), ha('qmstart', 199)],
    ],
    ['vm:100', 'a reboot after a start by HA', [ana('qmstart', 50), ha('qmstart', 185), ana('qmreboot', 198)]],
    ['vm:100', 'a start by HA 40 s earlier', [ana('qmstart', 50), ha('qmstart', 160)]],
    ['ct:100', 'no task, as in a reboot from inside', []],
    ['ct:100', 'a failed start by HA', [ha('vzstart', 199, { exit: 'CT 100 already running' })]],
    ['ct:100', 'a start by HA over 150 s earlier', [ha('vzstart', 45)]],
  ])('%s has not crashed if there is %s', (guest, _, tasks) => {
    expect(listRestarts(guest, tasks)).toEqual([])
  })

  test.each([
    ...'start reboot reset stop shutdown suspend resume rollback restore create clone template'
      .split(' ')
      .map((verb) => `qm${verb}`),
    ...['qmigrate', 'vzmigrate', 'hastart', 'hastop', 'hamigrate', 'vzdump', 'vzreboot'],
  ])('the task %s explains it', (type) => {
    expect(listRestarts('vm:100', [ana(type, 198)])).toEqual([])
  })

  test.each([
    [148, 0],
    [154, 1],
  ])('in second %i, when HA may have taken 150 s to start it, %i crashes are announced', (second, count) => {
    expect(listRestarts('vm:100', [], second)).toHaveLength(count)
  })
})

describe('after an hour without a watcher', () => {
  const row = (vmid: number, node: string, uptime: number): ListedGuest => {
    return { vmid, name: `web${vmid}`, kind: 'qemu', node, status: uptime > 0 ? 'running' : 'stopped', uptime }
  }
  const listing = (uptimes: number[], guests: ListedGuest[]): Answers => {
    const nodes = uptimes.map((uptime, i) => {
      return { name: `pve${i + 1}`, status: uptime > 0 ? 'online' : 'unknown', uptime } as const
    })
    return { resources: { nodes, guests, storages: [] } }
  }

  /** The gap lasts from second 10 to second 3612. */
  function watchAfterGap() {
    const watched = watch(0)
    const guests = [row(1, 'pve1', 9000), row(2, 'pve2', 9000), row(3, 'pve1', 9000), row(4, 'pve1', 0)]
    watched.poll(listing([9000, 9000, 9000], guests), 5)
    watched.skip(3600)
    watched.poll({ followsMonitoringGap: true, gapMs: 3_602_000 })
    return { ...watched, readRestarts: () => watched.readState()?.unwatched?.restarts }
  }

  test('the uptimes show what has restarted, and a node that answers later is added', () => {
    const { poll, readRestarts } = watchAfterGap()
    const guests = [row(1, 'pve1', 3610), row(2, 'pve2', 3600), row(3, 'pve1', 0), row(4, 'pve1', 0), row(5, 'pve3', 9)]

    poll(listing([3610, 3600, 0], guests))
    const pve2 = { name: 'pve2', atMs: (t0 + 14) * 1000 }
    expect(readRestarts()).toMatchObject({
      unreadNodes: ['pve3'],
      bootedNodes: [pve2],
      runningCount: 2,
      startedGuests: { names: ['web2'], count: 1 },
      stoppedGuests: { names: ['web3'], count: 1 },
    })

    poll({}, 440)
    poll(listing([4492, 4482, 20], guests))
    expect(readRestarts()).toMatchObject({
      unreadNodes: [],
      bootedNodes: [pve2, { name: 'pve3' }],
      runningCount: 3,
      startedGuests: { names: ['web2', 'web5'], count: 2 },
    })
  })

  test('a node that answers over 15 minutes later is not added', () => {
    const { poll, readRestarts } = watchAfterGap()
    poll(listing([9000, 9000, 0], []))
    poll({}, 450)
    poll(listing([9900, 9900, 20], []))
    expect(readRestarts()).toMatchObject({ unreadNodes: ['pve3'], bootedNodes: [] })
  })

  test('users are told after 30 s that the restarts are unknown', () => {
    const { poll, readRestarts } = watchAfterGap()
    poll({}, 14)
    expect(readRestarts()).toBe('pending')
    poll()
    expect(readRestarts()).toBe('unknown')
  })

  test('a second gap before the first is announced extends it', () => {
    const { poll, readState } = watchAfterGap()
    poll({ followsMonitoringGap: true })
    expect(readState()?.unwatched).toMatchObject({ fromMs: (t0 + 10) * 1000, untilMs: (t0 + 3614) * 1000 })
  })

  test.each([
    [false, (t0 + 10) * 1000],
    [true, undefined],
  ])('a node that is lost after the first list (%s) may have been so since %s', (isListed, sinceMs) => {
    const { poll } = watchAfterGap()
    if (isListed) poll(listing([9000, 9000, 9000], []), 10)
    const status = { cluster: { name: 'main', quorate: true }, members: membersOf((name) => name !== 'pve2') }
    const [event] = poll({ status })
    expect([event?.kind, event?.values?.unwatchedSinceMs]).toEqual(['node.lost', sinceMs])
  })
})
