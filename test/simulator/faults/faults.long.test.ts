/** Guests that end or freeze without a task, caused through the control API. */

import { afterEach, beforeEach, expect, test } from 'vitest'
import { stallStatistics } from '../../../src/simulator/faults/stalled-statistics.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { StillLab } from '../still-lab.ts'

const VM = 100
const CONTAINER = 101

let lab: StillLab

beforeEach(async () => {
  lab = await StillLab.start()
  await lab.addRunningGuest('pve1', 'qemu', VM)
  await lab.addRunningGuest('pve1', 'lxc', CONTAINER)
})
afterEach(() => lab.close())

const cause = (fault: string, vmid = VM) => lab.control(`/guests/${vmid}/fault`, { fault })

async function resource(id: string): Promise<Record<string, unknown>> {
  const { data } = await lab.call('GET', '/cluster/resources')
  return (data as Record<string, unknown>[]).find((entry) => entry.id === id)!
}

async function reportedStatus(id = `qemu/${VM}`): Promise<unknown> {
  await lab.pass(10)
  return (await resource(id)).status
}

const currentStatus = async () => (await lab.call('GET', `/nodes/pve1/qemu/${VM}/status/current`)).data

test.each([
  ['crash', /kernel: kvm\[\d+\]: segfault at .*100.scope: Deactivated successfully.*Finished cleanup for 100$/s],
  ['out-of-memory', /task_memcg=\/qemu.slice\/100.scope.*Killed process \d+ \(kvm\).*Failed with result 'oom-kill'/s],
  ['poweroff', /^[^\n]*\(tap100i0\) entered disabled state.*Finished cleanup for 100$/s],
  ['vanish', /^$/],
])('after "%s" a VM is stopped without a task, from the next update of pvestatd', async (fault, lines) => {
  const taskCount = lab.place('pve1').node.tasks.length

  expect(await lab.logOf('pve1', () => cause(fault))).toMatch(lines)
  expect((await resource(`qemu/${VM}`)).status).toBe('running')
  expect(await reportedStatus()).toBe('stopped')
  expect(lab.place('pve1').node.tasks).toHaveLength(taskCount)
})

test('a container runs out of its own memory, not that of the node', async () => {
  const log = await lab.logOf('pve1', () => cause('out-of-memory', CONTAINER))

  expect(log).toMatch(/oom_memcg=\/lxc\/101,.*Memory cgroup out of memory/s)
  expect(await reportedStatus(`lxc/${CONTAINER}`)).toBe('stopped')
})

test('a reboot from inside stops a container for some seconds, and a VM not at all', async () => {
  await cause('reboot')
  await cause('reboot', CONTAINER)
  const { processes } = lab.place('pve1').node

  expect([...processes.keys()]).toEqual([VM])
  await lab.pass(5)
  expect([...processes.keys()]).toEqual([VM, CONTAINER])
})

test('a VM on a full storage shows io-error in the cluster and runs for its node', async () => {
  const { body } = await cause('full-storage')
  const storage = await resource('storage/pve1/local-lvm')

  expect(body).toMatchObject({ guests: expect.arrayContaining([expect.objectContaining({ status: 'io-error' })]) })
  expect(storage.disk).toBe(storage.maxdisk)
  expect(await reportedStatus()).toBe('io-error')
  expect(await currentStatus()).toMatchObject({ status: 'running', qmpstatus: 'io-error' })
})

test('a resumed VM freezes again until there is space', async () => {
  const resume = () => lab.run('POST', `/nodes/pve1/qemu/${VM}/status/resume`)
  await cause('full-storage')

  expect((await resume()).exitstatus).toBe('OK')
  // The VM runs until QEMU tries the write again, and pvestatd may see it in that second.
  await lab.pass(1)
  expect(await reportedStatus()).toBe('io-error')

  await lab.control('/nodes/pve1/storages/local-lvm', { action: 'free' })
  expect(await reportedStatus()).toBe('io-error')
  await resume()
  expect(await reportedStatus()).toBe('running')
})

test('a paused VM is paused in the list of the cluster', async () => {
  await lab.run('POST', `/nodes/pve1/qemu/${VM}/status/suspend`)

  expect(await reportedStatus()).toBe('paused')
})

test('while pvestatd hangs, the list of the cluster keeps its last figures', async () => {
  const { uptime } = await resource('node/pve1')
  stallStatistics(lab.cluster, lab.place('pve1').node, 25)
  await cause('crash')

  expect([await reportedStatus(), await reportedStatus()]).toEqual(['running', 'running'])
  expect((await resource('node/pve1')).uptime).toBe(uptime)
  expect(await reportedStatus()).toBe('stopped')
})

test('a backup in stop mode keeps a container off, and one of a VM that is off starts a paused process', async () => {
  const { processes, tasks } = lab.place('pve1').node
  await cause('poweroff')
  const taskCount = tasks.length
  const backup = await lab.begin('POST', '/nodes/pve1/vzdump', { vmid: `${VM},${CONTAINER}`, mode: 'stop' })

  const seen = new Set<string>()
  while (backup.endtime === undefined) {
    await lab.pass(0.5)
    seen.add(`${processes.get(VM)?.qmpstatus ?? 'off'} ${processes.get(CONTAINER)?.qmpstatus ?? 'off'}`)
  }

  expect([...seen]).toEqual(['prelaunch running', 'off running', 'off off'])
  expect([...processes.keys()]).toEqual([CONTAINER])
  expect(tasks).toHaveLength(taskCount + 1)
})

test('the cluster lists a long task behind 25 newer ones, until a task starts after its end', async () => {
  const { node } = lab.place('pve1')
  const long = startTask(lab.cluster, node, { type: 'vzdump', user: 'root@pam' }, (task) => task.sleep(60))
  for (let count = 0; count < 25; count++)
    startTask(lab.cluster, node, { type: 'vncproxy', user: 'root@pam' }, () => {})
  const listTasks = async () => JSON.stringify((await lab.call('GET', '/cluster/tasks')).data)

  expect(await listTasks()).toContain(long.upid)
  await lab.pass(61)
  expect(await listTasks()).toContain(long.upid)
  startTask(lab.cluster, node, { type: 'vncproxy', user: 'root@pam' }, () => {})
  expect(await listTasks()).not.toContain(long.upid)
})

test('a guest can be made busy', async () => {
  await lab.control(`/guests/${VM}/load`, { cpu: 0.9 })
  await lab.pass(20)

  expect((await resource(`qemu/${VM}`)).cpu).toBeGreaterThan(0.8)
})

test('the file system of a container can be filled', async () => {
  await lab.control(`/guests/${CONTAINER}/filesystem`, { usedRatio: 0.95 })

  await lab.pass(10)
  const { disk, maxdisk } = await resource(`lxc/${CONTAINER}`)
  expect(Number(disk) / Number(maxdisk)).toBeCloseTo(0.95, 1)
})

test('a node can be shut down by its power key', async () => {
  await lab.control('/nodes/pve2/fault', { fault: 'power-key' })
  await lab.pass(30)

  expect(lab.place('pve2').node.offBy).toBe('shutdown')
  expect(await lab.control('/nodes/pve2/fault', { fault: 'hung-card' })).toMatchObject({ status: 409 })
})

test('what cannot be done is refused with the reason', async () => {
  const errors = [
    await cause('melt'),
    await cause('crash', 999),
    await cause('io-error', CONTAINER),
    await lab.control(`/guests/${VM}/load`, { cpu: 2 }),
    await lab.control('/nodes/pve9/fault', { fault: 'reboot' }),
    await lab.control('/nodes/pve1/storages/none', { action: 'fill' }),
  ]

  expect(errors).toMatchObject([
    { status: 400, body: { error: { hint: expect.stringContaining('crash|out-of-memory') } } },
    { status: 409, body: { error: { says: 'No guest 999 is running.' } } },
    { status: 409, body: { error: { says: expect.stringContaining('is a container') } } },
    { status: 400, body: { error: { code: 'malformed' } } },
    { status: 404, body: { error: { code: 'unknown-node' } } },
    { status: 409, body: { error: { says: 'pve1 reaches no storage none.' } } },
  ])
})
