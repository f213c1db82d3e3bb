import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import type { ClusterSnapshot, ListedGuest } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import type { Task } from '../../../src/proxmox/port.ts'

const beganSeconds = 1_800_000_000
const pollSeconds = 6

/** A cluster whose only guest, VM 100, runs on pve2 without HA. It has been watched for an hour. */
class Cluster {
  state: WatchState | undefined
  guest: ListedGuest | undefined
  tasks: Task[] = []
  isNodeOnline = true
  nodeStatus: 'online' | 'unknown' = 'online'
  bootedAtSeconds = beganSeconds - 86_400
  /** When pvestatd began to hang. */
  hangsSinceSeconds: number | undefined
  nowSeconds = beganSeconds

  constructor(guest: Partial<ListedGuest> = {}) {
    this.guest = { vmid: 100, kind: 'qemu', name: 'db1', node: 'pve2', status: 'running', uptime: 1, cpu: 0, ...guest }
    this.pass(2 * pollSeconds)
    this.nowSeconds += 3600
  }

  list(change: Partial<Omit<ListedGuest, 'status'>> & { status?: string }): this {
    this.guest = { ...this.guest!, ...change } as ListedGuest
    return this
  }

  /** Adds a task that has just ended well, unless `more` says otherwise. */
  task(type: string, more: Partial<Task> = {}): this {
    const times = { starttime: this.nowSeconds - 2, endtime: this.nowSeconds }
    const upid = `UPID:${this.tasks.length}`
    this.tasks.push({ upid, type, id: '100', node: 'pve2', user: 'ana@pve', exit: 'OK', ...times, ...more })
    return this
  }

  runningTask(type: string, id: string): this {
    this.tasks.push({ upid: `UPID:${type}`, type, id, node: 'pve2', user: 'root@pam', starttime: this.nowSeconds })
    return this
  }

  endTasks(): this {
    this.tasks = this.tasks.map((task) => ({ endtime: this.nowSeconds, exit: 'OK', ...task }))
    return this
  }

  /** The kinds of the events about guests in this time. */
  pass(seconds: number): string[] {
    const events = Array.from({ length: Math.ceil(seconds / pollSeconds) }, () => this.poll(pollSeconds)).flat()
    return events.map(({ kind }) => kind).filter((kind) => kind.startsWith('guest.'))
  }

  poll(afterSeconds: number): ClusterEvent[] {
    this.nowSeconds += afterSeconds
    const uptime = (this.hangsSinceSeconds ?? this.nowSeconds) - this.bootedAtSeconds
    const members = [
      { name: 'pve1', online: true, local: true },
      { name: 'pve2', online: this.isNodeOnline, local: false },
    ]
    const snapshot: ClusterSnapshot = {
      at: this.nowSeconds * 1000,
      watchedMs: (this.nowSeconds - beganSeconds) * 1000,
      gapMs: afterSeconds * 1000,
      status: { cluster: { name: 'main', quorate: true }, members },
      resources: {
        guests: this.guest ? [this.guest] : [],
        storages: [],
        nodes: [
          { name: 'pve1', status: 'online', uptime },
          { name: 'pve2', status: this.nodeStatus, uptime },
        ],
      },
      tasks: this.tasks,
    }

    const { state, events } = compareSnapshot('main', this.state, snapshot)
    this.state = state
    return events
  }
}

const stopped = { status: 'stopped', uptime: 0 } as const
const running = { status: 'running', uptime: 1 } as const

describe('a guest without HA that stops', () => {
  test('is reported once after half a minute, and again when it runs', () => {
    const cluster = new Cluster().list(stopped)
    expect(cluster.pass(30)).toEqual([])
    expect(cluster.pass(600)).toEqual(['guest.died'])
    expect(cluster.list(running).pass(60)).toEqual(['guest.back'])
  })

  test('is reported as deleted only when a task says so, since the token may no longer see it', () => {
    const cluster = new Cluster().list(stopped)
    cluster.pass(60)
    cluster.guest = undefined
    expect(cluster.pass(600)).toEqual([])
    expect(cluster.task('qmdestroy').pass(60)).toEqual(['guest.deleted'])
  })

  test.each(['qmstop', 'qmshutdown', 'qmreboot', 'qmsuspend', 'qmrollback', 'qmdestroy', 'qmrestore', 'hastop'])(
    'is not reported after the task %s',
    (type) => expect(new Cluster().task(type).list(stopped).pass(120)).toEqual([]),
  )

  test.each(['stopall', 'migrateall', 'suspendall', 'bulk-shutdown'])('is reported during a %s of others', (type) => {
    const cluster = new Cluster().runningTask(type, '').task('qmshutdown', { id: '200' })
    expect(cluster.list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test.each([
    ['qmstart', 'start failed: QEMU exited with code 1', ['guest.died']],
    ['qmrollback', 'start failed: QEMU exited with code 1', ['guest.died']],
    ['vzreboot', "startup for container '100' failed", ['guest.died']],
    ['vzreboot', 'container did not stop', []],
    ['qmstart', 'VM is locked (backup)', []],
    ['qmstart', 'received interrupt', []],
  ])('after %s has ended with "%s" causes %j', (type, exit, events) => {
    const cluster = new Cluster({ kind: type.startsWith('vz') ? 'lxc' : 'qemu' }).task('hastop')
    cluster.pass(12)
    expect(cluster.task(type, { exit }).list(stopped).pass(120)).toEqual(events)
  })

  test('is not reported if somebody stops it after its start has failed', () => {
    const cluster = new Cluster(stopped).task('qmstart', { exit: 'no' })
    expect([...cluster.pass(12), ...cluster.task('qmstop').pass(120)]).toEqual([])
  })

  test('is not reported if its task is listed late', () => {
    const cluster = new Cluster().list(stopped)
    expect([...cluster.pass(18), ...cluster.task('qmstop').pass(120)]).toEqual([])
  })

  test('is not reported if it goes down ten minutes after its shutdown timed out', () => {
    const cluster = new Cluster().task('qmshutdown', { exit: 'VM quit/powerdown failed - got timeout' })
    cluster.pass(600)
    expect(cluster.list(stopped).pass(120)).toEqual([])
  })

  test('is reported if it was started again after its stop task', () => {
    const cluster = new Cluster().task('qmstop')
    cluster.pass(12)
    expect(cluster.task('qmstart').list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test('is not reported during a migration, or after one that failed', () => {
    expect(new Cluster().runningTask('vzmigrate', '100').list(stopped).pass(120)).toEqual([])
    expect(new Cluster().task('vzmigrate', { exit: 'migration aborted' }).list(stopped).pass(120)).toEqual([])
  })

  test('is reported right after a migration, unless a task stopped it before', () => {
    const moved = { ...stopped, node: 'pve1' }
    expect(new Cluster().task('qmigrate').list(moved).pass(60)).toEqual(['guest.died'])
    expect(new Cluster().task('qmstop').task('qmigrate').list(moved).pass(120)).toEqual([])
  })

  test('is reported although another guest, or another node, has a stop task', () => {
    const cluster = new Cluster().task('qmstop', { id: '101' }).task('stopall', { id: '', node: 'pve1' })
    expect(cluster.list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test('is reported however many tasks its node has just run', () => {
    const cluster = new Cluster()
    for (let vmid = 200; vmid < 260; vmid++) cluster.task('qmstop', { id: String(vmid) })
    expect(cluster.list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test.each<Partial<ListedGuest>>([{ haState: 'started' }, { lock: 'suspended' }])(
    'is not reported if it is listed with %o',
    (change) => expect(new Cluster().list(stopped).list(change).pass(120)).toEqual([]),
  )

  test.each(['migrate', 'rollback', 'suspending', 'destroyed', 'create'])(
    'is not reported under the lock %s',
    (lock) => {
      expect(new Cluster().list({ ...stopped, lock }).pass(120)).toEqual([])
    },
  )

  test('is reported if HA ignores it', () => {
    expect(new Cluster({ haState: 'ignored' }).list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test('is not reported if it only reboots, even while pvestatd hangs', () => {
    const cluster = new Cluster().list(stopped)
    cluster.hangsSinceSeconds = cluster.nowSeconds
    expect(cluster.pass(240)).toEqual([])

    cluster.hangsSinceSeconds = undefined
    expect(cluster.list(running).pass(60)).toEqual([])
  })

  test('is not reported if a task stopped it while its node sent no statistics', () => {
    const cluster = new Cluster().list({ status: 'unknown' })
    cluster.nodeStatus = 'unknown'
    cluster.pass(60)
    cluster.task('qmstop').pass(900)

    cluster.nodeStatus = 'online'
    expect(cluster.list(stopped).pass(120)).toEqual([])
  })
})

describe('a guest that a task has started and that no list shows as running', () => {
  test('is reported once', () => {
    expect(new Cluster(stopped).task('qmstart').pass(600)).toEqual(['guest.died'])
  })

  test('is reported if it is a container', () => {
    const cluster = new Cluster({ ...stopped, kind: 'lxc' }).task('vzstart')
    const events = Array.from({ length: 20 }, () => cluster.poll(pollSeconds)).flat()
    expect(events).toMatchObject([{ kind: 'guest.died', guest: 'ct:100' }])
  })

  test('is not reported if the start ran on another node, or was followed by a stop', () => {
    expect(new Cluster(stopped).task('qmstart', { exit: 'start failed', node: 'pve1' }).pass(600)).toEqual([])
    expect(new Cluster(stopped).task('qmstart', { node: 'pve1' }).pass(600)).toEqual([])
    expect(new Cluster(stopped).task('qmstart').task('qmstop').pass(600)).toEqual([])
  })

  test('is not reported while pvestatd hangs, even if it has sent the uptime of its node once more', () => {
    const cluster = new Cluster(stopped).task('qmstart')
    cluster.hangsSinceSeconds = cluster.nowSeconds
    const kinds = cluster.pass(120)

    cluster.hangsSinceSeconds = cluster.nowSeconds
    expect([...kinds, ...cluster.pass(120), ...cluster.list(running).pass(60)]).toEqual([])
  })
})

describe('a backup job', () => {
  test('in stop mode may keep a guest stopped for as long as it locks it', () => {
    const cluster = new Cluster().runningTask('vzdump', '').list({ ...stopped, lock: 'backup' })
    expect(cluster.pass(600)).toEqual([])

    delete cluster.guest!.lock
    expect([...cluster.pass(18), ...cluster.list(running).pass(60)]).toEqual([])
  })

  test.each(['stopped', 'prelaunch'])('explains the state %s only while its task runs', (status) => {
    const cluster = new Cluster().runningTask('vzdump', '')
    cluster.pass(60)
    expect(cluster.list({ status, lock: 'backup' }).pass(1200)).toEqual([])
    expect(new Cluster().list({ status, lock: 'backup' }).pass(60)).toEqual(['guest.died'])
  })

  test('may start and end a process for a VM that is off', () => {
    const cluster = new Cluster(stopped).runningTask('vzdump', '')
    cluster.list({ status: 'prelaunch', uptime: 1 }).pass(120)
    expect(cluster.endTasks().list(stopped).pass(120)).toEqual([])
  })

  test('explains the end of that process also if it leaves the task list as it ends', () => {
    const cluster = new Cluster(stopped).runningTask('vzdump', '')
    cluster.list({ status: 'prelaunch', uptime: 1 }).pass(120)
    cluster.tasks = []
    expect(cluster.list(stopped).pass(120)).toEqual([])
  })

  test.each([
    ['was off', stopped, []],
    ['ran', running, ['guest.died']],
  ])('counts also after the VM that %s has moved to another node', (_, before, events) => {
    const cluster = new Cluster(before).runningTask('vzdump', '100')
    cluster.list(running).pass(120)
    cluster.endTasks().task('qmigrate')
    expect(cluster.list({ ...stopped, node: 'pve1' }).pass(120)).toEqual(events)
  })

  test('does not hide the death of a VM that a person started while it ran', () => {
    const cluster = new Cluster(stopped).runningTask('vzdump', '')
    cluster.task('qmstart').list(running).pass(120)
    expect(cluster.list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test('does not hide the death of a container that it has started again', () => {
    const cluster = new Cluster({ kind: 'lxc' }).runningTask('vzdump', '')
    cluster.list({ ...stopped, lock: 'backup' }).pass(60)
    delete cluster.guest!.lock
    cluster.list(running).pass(120)
    expect(cluster.list(stopped).pass(60)).toEqual(['guest.died'])
  })

  test('does not hide the death of a guest that it is not backing up', () => {
    expect(new Cluster().runningTask('vzdump', '').list(stopped).pass(60)).toEqual(['guest.died'])
  })
})

describe('the guests of a node', () => {
  test('that failed are not reported when it returns', () => {
    const cluster = new Cluster()
    cluster.isNodeOnline = false
    cluster.pass(300)

    cluster.isNodeOnline = true
    expect(cluster.list(stopped).pass(300)).toEqual([])
  })

  test('that failed are not reported when somebody moves them to another', () => {
    const cluster = new Cluster()
    cluster.isNodeOnline = false
    cluster.pass(300)
    expect(cluster.list({ ...stopped, node: 'pve1' }).pass(300)).toEqual([])
  })

  test('that rebooted while nobody watched are not reported', () => {
    const cluster = new Cluster().list(stopped)
    cluster.bootedAtSeconds = cluster.nowSeconds + 60
    cluster.poll(1800)
    expect(cluster.pass(120)).toEqual([])
  })

  test('that was offline when the watcher began are not reported when it returns', () => {
    const cluster = new Cluster()
    cluster.state = undefined
    cluster.isNodeOnline = false
    cluster.pass(300)

    cluster.isNodeOnline = true
    expect([...cluster.pass(6), ...cluster.list(stopped).pass(300)]).toEqual([])
  })

  test('that kept running are reported if they died while nobody watched', () => {
    const cluster = new Cluster().list(stopped)
    cluster.poll(1800)
    expect(cluster.pass(60)).toEqual(['guest.died'])
  })
})

describe('a VM with a process', () => {
  test.each(['internal-error', 'guest-panicked', 'watchdog', 'made-up'])(
    'is reported once in the state %s',
    (status) => {
      const cluster = new Cluster({ haState: 'started' }).list({ status })
      expect(cluster.pass(120)).toEqual(['guest.halted'])
      expect(cluster.list({ status: 'paused' }).pass(60)).toEqual([])
      expect(cluster.list(running).pass(60)).toEqual(['guest.back'])
    },
  )

  test.each([
    ['inmigrate', 'migrate'],
    ['postmigrate', 'migrate'],
    ['save-vm', 'snapshot'],
    ['paused', 'backup'],
  ])('is not reported in the state %s under the lock %s', (status, lock) => {
    expect(new Cluster().list({ status, lock }).pass(1200)).toEqual([])
  })

  test('is reported after ten minutes in an unknown state under a lock', () => {
    const cluster = new Cluster().list({ status: 'made-up', lock: 'snapshot' })
    expect(cluster.pass(600)).toEqual([])
    expect(cluster.pass(6)).toEqual(['guest.halted'])
  })

  test('is reported if a passing state stays without a lock', () => {
    const cluster = new Cluster().list({ status: 'postmigrate' })
    expect(cluster.pass(300)).toEqual([])
    expect(cluster.pass(400)).toEqual(['guest.halted'])
  })

  test('is not back while its start runs or has failed', () => {
    const cluster = new Cluster().list(stopped)
    cluster.pass(60)
    expect(cluster.runningTask('qmstart', '100').list(running).pass(60)).toEqual([])
    expect(cluster.task('qmstart', { exit: 'start failed: got timeout' }).pass(60)).toEqual(['guest.died'])
    expect(cluster.task('qmstart').pass(60)).toEqual(['guest.back'])
  })
})

describe('a VM with an I/O error', () => {
  test('is reported at once, also under HA, and again when it has run for a while', () => {
    const cluster = new Cluster({ haState: 'started' }).list({ status: 'io-error' })
    expect(cluster.pass(6)).toEqual(['guest.io-error'])
    expect(cluster.list(running).pass(60)).toEqual(['guest.back'])
  })

  test('stays frozen while only its node lists it, which never shows the error', () => {
    const cluster = new Cluster().list({ status: 'io-error' })
    cluster.pass(12)
    const { cpu: _, ...withoutStatistics } = cluster.list(running).guest!
    cluster.guest = withoutStatistics
    expect(cluster.pass(120)).toEqual([])
  })

  test('stays frozen if it is listed as running for one round', () => {
    const cluster = new Cluster().list({ status: 'io-error' })
    cluster.pass(6)
    expect([...cluster.list(running).pass(12), ...cluster.list({ status: 'io-error' }).pass(60)]).toEqual([])
  })

  test('is over when a task stops it, and has died when nothing does', () => {
    const [requested, crashed] = [new Cluster(), new Cluster()]
    for (const cluster of [requested, crashed]) cluster.list({ status: 'io-error' }).pass(6)

    expect(requested.task('qmstop').list(stopped).pass(60)).toEqual(['guest.off'])
    expect(crashed.list(stopped).pass(60)).toEqual(['guest.died'])
  })
})

test.each([
  ['stopped', []],
  ['io-error', ['guest.io-error']],
] as const)('a guest that is %s at the first poll after an upgrade gives the events %o', (status, kinds) => {
  const cluster = new Cluster().task('qmstart').list({ status })
  const { faults: _, ...ofRelease } = cluster.state!
  cluster.state = ofRelease
  expect(cluster.pass(120)).toEqual(kinds)
})

test('a guest that stays off is no event, and leaves the stored state as it is', () => {
  const cluster = new Cluster(stopped)
  const { state } = cluster
  expect(cluster.pass(120)).toEqual([])
  expect(cluster.state).toBe(state)
})
