import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { RecentTasks } from '../../../src/proxmox/calls/recent-tasks.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
const say = async (line: string): Promise<string> => JSON.stringify(await harness.say(line, 'viewer'))

beforeAll(async () => {
  harness = await CommandHarness.open()
  const { cluster } = harness.sim
  await harness.ended(await harness.proxmox.createGuest('pve1', 'qemu', { vmid: 100, name: 'spare' }))
  cluster.clock.setSpeed(0)
  await cluster.clock.advance(5)

  const pve1 = cluster.nodes[0]!
  startTask(cluster, pve1, { type: 'qmstop', id: '100', user: 'ana@pve' }, () => {})
  await cluster.clock.advance(5)
  const vncproxy = { type: 'vncproxy', id: '100', user: 'quorum@pve!act' }
  for (let i = 0; i < 200; i++)
    startTask(cluster, pve1, vncproxy, () => Promise.reject(new Error('Failed to run vncproxy.')))
  startTask(cluster, pve1, vncproxy, (task) => task.sleep(3600))
  await cluster.clock.advance(20)
})
afterAll(() => harness.close())

test('`why` names who stopped a guest before 200 consoles', async () => {
  expect(await say('why spare')).toContain('ana@pve stopped it')
})

test.each(['why spare', 'status', 'recap', 'task list', 'task list failed:true', 'task log spare'])(
  '`%s` shows no console',
  async (line) => {
    const answer = await say(line)
    expect(answer).not.toMatch(/vncproxy|Console/)
    expect(answer).not.toContain('"error"')
  },
)

test('`task list` reaches behind the consoles, and shows them when asked for their type', async () => {
  expect(await say('task list')).toContain('Stop spare (100)')
  expect(await say('task list type:vncproxy')).toContain('Failed to run vncproxy.')
})

test('`task list` still shows the console of a person', async () => {
  const { cluster } = harness.sim
  startTask(cluster, cluster.nodes[0]!, { type: 'vncproxy', id: '100', user: 'luis@pve' }, () => {})
  await cluster.clock.advance(5)
  expect(await say('task list')).toContain('luis@pve')
})

test('`why` still names who stopped a guest after a SPICE console', async () => {
  const { cluster } = harness.sim
  startTask(cluster, cluster.nodes[0]!, { type: 'spiceproxy', id: '100', user: 'luis@pve' }, () => {})
  await cluster.clock.advance(20)
  expect(await say('why spare')).toContain('ana@pve stopped it')
})

test('a few consoles cost a command no request for a history, and bring back no task from before a gap', async () => {
  const tasks = Array.from({ length: 25 }, (_, i) => {
    const type = i < 8 ? 'vncproxy' : 'qmstart'
    return { upid: `UPID:${i}`, node: 'pve1', type, id: '100', user: 'root@pam', starttime: i, endtime: i, exit: 'OK' }
  })
  const readHistory = vi.fn(async () => [])

  const lists = [[{ ...tasks[24]!, upid: 'UPID:old', starttime: -9, endtime: -9, exit: 'failed' }], tasks]
  const recentTasks = new RecentTasks({ readList: async () => lists.shift()!, readHistory })

  await recentTasks.read()
  expect(await recentTasks.read()).toHaveLength(17)
  expect(readHistory).not.toHaveBeenCalled()
})
