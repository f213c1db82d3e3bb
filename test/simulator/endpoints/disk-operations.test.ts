/** Sends recorded calls about disks to the simulator, and compares its answers with those of Proxmox VE 9.2. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { findTask } from '../../../src/simulator/system/tasks.ts'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

const records = ['image', 'ct', 'unused', 'fault'].flatMap((name) =>
  gunzipSync(readFileSync(new URL(`../../recordings/operations/${name}.jsonl.gz`, import.meta.url)))
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line)),
)
const recorded = (name: string) => records.find((record) => record.name === name).body.data
const drivesIn = (config: unknown) =>
  Object.entries(config as object)
    .filter(([key]) => /^(scsi\d|ide|unused|mp|rootfs|boot)/.test(key))
    .sort()

let caller: Caller

beforeAll(async () => {
  caller = new Caller(await startTestSim({ port: 0, seed: 1, speed: 200 }))
  const { cluster } = caller.sim
  for (const storage of ['fast', 'nas']) {
    const options = { path: `/mnt/${storage}` }
    cluster.shared.set(`dir:${options.path}`, { total: 2 ** 40, baseUsed: 0, volumes: [] })
    cluster.nodes[0]!.config.storages.set(storage, {
      storage,
      type: 'dir',
      content: ['images', 'rootdir'],
      shared: true,
      disable: false,
      options,
    })
  }
})
afterAll(() => caller.close())

const add = (
  vmid: number,
  node: string,
  keys: Record<string, string>,
  state: 'stopped' | 'running' | 'template' = 'stopped',
) => addGuest(caller.sim.cluster, { vmid, name: `guest${vmid}`, node, state, keys })

async function replay(names: RegExp) {
  const calls = records.filter(({ name }) => names.test(name) && !name.includes('.task-'))
  for (const { name, node, method, path, params, status, body } of calls) {
    const answer = await caller.call(method, path, params)
    expect(answer.status, `${name}: ${answer.reason}`).toBe(status)
    if (status !== 200) expect([answer.reason, answer.errors], name).toEqual([body.message.trim(), body.errors])
    else if (typeof body.data === 'string') {
      const upid = String(answer.data)
      await caller.end(findTask(caller.sim.cluster.nodes.find((one) => one.name === upid.split(':')[1])!, upid)!)
      const { type, exitstatus } = recorded(`${name}.task-status-end`)
      expect((await caller.call('GET', `/nodes/${node}/tasks/${upid}/status`)).data, name).toMatchObject({
        type,
        exitstatus,
      })
    } else if (body.data?.digest) expect(drivesIn(answer.data), name).toEqual(drivesIn(body.data))
    else expect(answer.data, name).toEqual(body.data)
  }
  return calls.length
}

async function logOf(method: string, path: string, params: Record<string, unknown>) {
  const { upid } = await caller.run(method, path, params)
  return linesOf((await caller.call('GET', `/nodes/pve1/tasks/${upid}/log`, { limit: 0 })).data)
}
const linesOf = (log: unknown) => (log as { t: string }[]).map(({ t }) => t).filter(Boolean)

test('a VM moves its cloud-init drive, and attaches, moves and deletes unused disks', async () => {
  add(300, 'pve2', {
    boot: 'order=scsi0;ide2',
    scsi0: 'fast:300/vm-300-disk-0.qcow2,size=1G',
    ide2: 'fast:300/vm-300-cloudinit.qcow2,media=cdrom,size=4M',
  })
  expect(await replay(/^image\..*move|^unused\.(?!ct-)/)).toBe(22)
})

test('a container moves its volumes, and attaches and deletes an unused one', async () => {
  add(120, 'pve2', { rootfs: 'nas:120/vm-120-disk-0.raw,size=1G' }, 'running')
  add(301, 'pve2', { rootfs: 'fast:301/vm-301-disk-0.raw,size=1G', mp0: 'fast:301/vm-301-disk-1.raw,mp=/data,size=1G' })
  expect(await replay(/^ct\..*move|^unused\.ct-/)).toBe(13)
})

test('a bind mount cannot be cloned, and leaves no unused disk', async () => {
  add(121, 'pve1', { rootfs: 'nas:121/vm-121-disk-0.raw,size=1G', mp0: '/srv/data,mp=/data' })
  expect(await replay(/^fault\.bind-(clone|detach|after)$/)).toBe(3)
})

test('a resize ends with OK although the file system did not grow', async () => {
  add(102, 'pve1', { rootfs: 'nas:102/vm-102-disk-0.raw,size=1G' }, 'running')
  caller.sim.cluster.shared.get('dir:/mnt/nas')!.volumes.at(-1)!.failsFilesystemResize = true
  const log = await logOf('PUT', '/nodes/pve1/lxc/102/resize', { disk: 'rootfs', size: '9G' })
  expect(log.slice(-3)).toEqual(linesOf(recorded('fault.ct-resize-fs-failed.task-log')).slice(-3))
})

test('a move ends with OK although linked clones keep the source', async () => {
  add(201, 'pve1', { scsi0: 'nas:201/base-201-disk-0.qcow2,size=64M' }, 'template')
  await caller.run('POST', '/nodes/pve1/qemu/201/clone', { newid: 202 })
  const log = await logOf('POST', '/nodes/pve1/qemu/201/move_disk', { disk: 'scsi0', storage: 'fast', delete: 1 })
  expect(log.slice(-3)).toEqual(linesOf(recorded('fault.template-disk-move.task-log')).slice(-3))
})
