/** Consoles push other tasks out of the 25 that each node lists. */
import { describe, expect, test } from 'vitest'
import { markOpenStarts } from '../../../src/core/evidence/guest-condition.ts'
import { ClusterPoller } from '../../../src/features/watch/cluster-poller.ts'
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import { maxHistoryTasks, RecentTasks } from '../../../src/proxmox/calls/recent-tasks.ts'
import { TasksReply } from '../../../src/proxmox/replies/task.ts'
import { TaskPoller, type TrackedTasks } from '../../../src/proxmox/tasks/task-poller.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { crashGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { directClient } from '../incidents/direct-client.ts'
import { OutageLab } from '../incidents/outage-lab.ts'

const web = 100
const haGuest = 101
const hungStart = "start failed: command '/usr/bin/kvm -id 100' failed: got timeout"

class ConsoleLab {
  readonly lab: OutageLab
  historyReads = 0
  isHistoryBroken = false

  static async start(): Promise<ConsoleLab> {
    const guests = [
      { vmid: web, name: 'web', node: 'pve1', start: 'by hand' },
      { vmid: haGuest, name: 'db', node: 'pve1', start: 'ha' },
    ] as const
    return new ConsoleLab(await OutageLab.start({ nodeCount: 3, guests }))
  }

  private constructor(lab: OutageLab) {
    this.lab = lab
    lab.events.length = 0
    this.restart()
  }

  /** Nobody connects, so each console fails after 10 s. The watcher does not poll in that time. */
  async openConsoles(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.lab.call('POST', `/nodes/pve1/qemu/${web}/vncproxy`)
    await this.lab.sim.clock.advance(11)
  }

  async failTask(type: string, vmid: number, error: string, seconds = 0): Promise<void> {
    const { sim } = this.lab
    startTask(sim, sim.nodes[0]!, { type, id: String(vmid), user: 'root@pam' }, async (task) => {
      await task.sleep(seconds)
      throw fail(error)
    })
    await sim.clock.advance(1)
  }

  /** A new process has a client that remembers no task. */
  restart(): void {
    const recentTasks = new RecentTasks({
      readList: async () => TasksReply.parse((await this.lab.call('GET', '/cluster/tasks')).data),
      readHistory: (node, since) => {
        this.historyReads += 1
        if (this.isHistoryBroken) return Promise.reject(new Error('no answer'))
        return this.lab.proxmox.tasks(node, { since, limit: maxHistoryTasks })
      },
    })
    this.lab.proxmox.clusterTasks = (options) => recentTasks.read(options)
    this.lab.restartWorker()
  }

  listEvents = (): string[] => this.lab.events.map(({ kind, guest, node }) => `${kind} ${guest ?? node}`)
}

describe.each([30, 200])('with %i consoles between two polls', (count) => {
  test('a failed backup, migration and start are each reported once, with one more request', async () => {
    const site = await ConsoleLab.start()
    await site.failTask('vzdump', web, 'no space left on device')
    await site.failTask('qmigrate', haGuest, 'migration aborted')
    await site.failTask('qmstart', haGuest, 'cannot allocate memory')
    await site.openConsoles(count)
    await site.lab.pass(30)

    const expected = ['backup.failed vm:100', 'task.failed vm:101', 'task.failed vm:101']
    expect(site.listEvents()).toEqual(expected)
    expect(site.historyReads).toBe(1)

    await site.openConsoles(count)
    site.restart()
    await site.lab.pass(30)
    expect(site.listEvents()).toEqual(expected)
  })

  test('a stop by a person is no crash, and a crash is reported', async () => {
    const site = await ConsoleLab.start()
    await site.lab.call('POST', `/nodes/pve1/qemu/${web}/status/stop`)
    await site.openConsoles(count)
    await site.lab.pass(120)
    expect(site.listEvents()).toEqual([])

    await site.lab.startGuest(web)
    await site.lab.pass(60)
    await site.openConsoles(count)
    crashGuest(site.lab.sim, web)
    await site.openConsoles(count)
    await site.lab.pass(120)
    expect(site.listEvents()).toEqual(['guest.died vm:100'])
  })
})

describe.each([
  { count: 30, when: 'while the watcher polls', pollSeconds: 2 },
  { count: 300, when: 'between two polls', pollSeconds: 0 },
])('with $count tasks $when', ({ count, pollSeconds }) => {
  async function runTasks({ lab }: ConsoleLab): Promise<void> {
    for (let i = 0; i < count; i++) {
      startTask(lab.sim, lab.sim.nodes[0]!, { type: 'qmstop', id: String(200 + i), user: 'ana@pve' }, async () => {})
      await lab.sim.clock.advance(0.01)
      if (i % 10 === 0) await lab.pass(pollSeconds)
    }
  }

  test('a stop by a person is no crash, and a crash is reported, also across a restart', async () => {
    const site = await ConsoleLab.start()
    await site.lab.call('POST', `/nodes/pve1/qemu/${web}/status/stop`)
    await runTasks(site)
    await site.lab.pass(6)
    site.restart()
    await site.lab.pass(120)
    expect(site.listEvents()).toEqual([])

    await site.lab.startGuest(web)
    await site.lab.pass(90)
    await runTasks(site)
    await site.lab.pass(10)
    crashGuest(site.lab.sim, web)
    await site.lab.pass(70)
    expect(site.listEvents()).toEqual(['guest.died vm:100'])
  })
})

test('failed consoles are no event, and cost no request while the lists overlap', async () => {
  const site = await ConsoleLab.start()
  for (let round = 0; round < 8; round++) {
    await site.openConsoles(10)
    await site.lab.pass(8)
  }
  expect(site.listEvents()).toEqual([])
  expect(site.lab.allCards).toEqual([])
  expect(site.historyReads).toBe(0)
})

test('a backup that failed while no watcher ran is found behind other tasks too', async () => {
  const site = await ConsoleLab.start()
  await site.failTask('vzdump', web, 'no space left on device')
  for (let i = 0; i < 40; i++) await site.failTask('imgdel', web, 'no such volume')
  site.restart()
  await site.lab.pass(30)
  expect(site.listEvents()).toEqual(['backup.failed vm:100'])
})

test('a long backup that leaves the list right after its end is reported', async () => {
  const site = await ConsoleLab.start()
  await site.failTask('vzdump', web, 'no space left on device', 100)
  await site.openConsoles(30)
  await site.lab.pass(20)
  await site.lab.sim.clock.advance(100)
  await site.openConsoles(1)
  await site.lab.pass(20)
  expect(site.listEvents()).toEqual(['backup.failed vm:100'])
})

test('a gap that cannot be read stays open, also across a restart', async () => {
  const site = await ConsoleLab.start()
  await site.failTask('vzdump', haGuest, 'reported before the gap')
  await site.lab.pass(60)
  site.isHistoryBroken = true
  await site.failTask('vzdump', web, 'in the gap')
  crashGuest(site.lab.sim, web)
  await site.openConsoles(30)
  await site.failTask('qmigrate', haGuest, 'after the gap')
  await site.lab.pass(60)
  expect(site.listEvents()).toEqual(['backup.failed vm:101', 'task.failed vm:101'])

  site.restart()
  site.isHistoryBroken = false
  await site.lab.pass(120)
  expect(site.listEvents().slice(2)).toEqual(['backup.failed vm:100', 'guest.died vm:100'])
})

test('a start that has hung stays open for a command that has never seen it', async () => {
  const site = await ConsoleLab.start()
  await site.failTask('qmstart', web, hungStart)
  await site.openConsoles(200)

  const tasks = await directClient(site.lab.sim, () => true).clusterTasks()
  expect(tasks.map(({ type }) => type)).not.toContain('vncproxy')
  expect(markOpenStarts([{ vmid: web, node: 'pve1', status: 'running' }], tasks)).toMatchObject([
    { openStart: 'failed' },
  ])
})

test('the ends of the tasks that jobs wait for are found behind 200 consoles within two rounds', async () => {
  const site = await ConsoleLab.start()
  const { sim, proxmox, now } = site.lab
  const spec = { type: 'qmclone', user: 'root@pam' }
  const upids = Array.from({ length: 10 }, () => startTask(sim, sim.nodes[0]!, spec, () => {}).upid)
  await site.openConsoles(200)

  const ended = new Set<string>()
  const trackedTasks: TrackedTasks = {
    acquireLease: async () => true,
    tracked: async () => upids.map((upid) => ({ upid, wantsLog: false })),
    publish: async (upid, { exit }) => void (exit === 'OK' && ended.add(upid)),
    onTracked: () => () => {},
  }
  const poller = new TaskPoller({ proxmox, trackedTasks, clock: { now, wait: async () => {} } })
  await poller.round()
  await poller.round()
  expect(ended.size).toBe(upids.length)
})

describe('the stored state', () => {
  async function watch(lab: OutageLab, before: WatchState | undefined) {
    const poller = new ClusterPoller({ proxmox: directClient(lab.sim, () => true), onError: () => {} })
    const kinds: string[] = []
    let state = before
    for (let poll = 0; poll < 10; poll++) {
      await lab.pass(2)
      const time = { at: lab.now(), watchedMs: lab.now(), gapMs: 2000 }
      const comparison = compareSnapshot('main', state, await poller.poll(state, time))
      state = JSON.parse(JSON.stringify(comparison.state))
      kinds.push(...comparison.events.map(({ kind }) => kind))
    }
    return { state: state!, kinds }
  }

  test('that has read no task list yet does not report what the history brings back', async () => {
    const site = await ConsoleLab.start()
    const { state } = await watch(site.lab, undefined)
    await site.failTask('vzdump', web, 'failed before the first list')
    await site.openConsoles(30)

    const { readUntil: _, ...tasks } = state.tasks
    expect((await watch(site.lab, { ...state, tasks })).kinds).toEqual([])
  })

  test('keeps a failed start that other tasks push out, until the next task of its guest', async () => {
    const site = await ConsoleLab.start()
    await site.failTask('qmstart', web, hungStart)
    const first = await watch(site.lab, undefined)
    for (let i = 0; i < 30; i++) await site.failTask('imgdel', 999, 'no such volume')
    // The watcher keeps the tasks of the last half hour.
    await site.lab.sim.clock.advance(3600)

    const second = await watch(site.lab, first.state)
    expect(second.state.openStarts).toMatchObject([{ id: String(web) }])

    await site.lab.call('POST', `/nodes/pve1/qemu/${web}/status/stop`)
    for (let i = 0; i < 30; i++) await site.failTask('imgdel', 999, 'no such volume')
    expect((await watch(site.lab, second.state)).state.openStarts).toEqual([])
  })
})
