import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseConfigFile } from '../../../src/cluster/guests/config/file.ts'
import { readTaskWarnings } from '../../../src/proxmox/tasks/task-warnings.ts'
import { addOddBackups } from '../../../src/simulator/odd/backups.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { Caller } from '../../simulator/calls.ts'

const records = ['fault', 'backupjob'].flatMap((file) =>
  gunzipSync(readFileSync(`test/recordings/operations/${file}.jsonl.gz`))
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line)),
)
const recorded = (name: string) => records.find((record) => record.name === name).body.data
const recordedLog = (name: string): string[] => recorded(`${name}.task-log`).map(({ t }: { t: string }) => t)

let caller: Caller
beforeAll(async () => {
  caller = new Caller(await startSim({ port: 0, seed: 1, speed: 500 }))
  addOddBackups(caller.sim.cluster)
})
afterAll(() => caller.close())

const read = async (path: string, params = {}) => (await caller.call('GET', `/nodes/pve1/${path}`, params)).data
const guest = (vmid: number) => caller.sim.cluster.nodes[0]!.config.guests.get(vmid)!

/** Gives the backup of a guest more settings and returns its volume id. */
function backupWith(vmid: number, keys = {}) {
  const volume = caller.sim.cluster.shared.get('pbs:172.16.1.40:store1')!.volumes.find((one) => one.vmid === vmid)!
  Object.assign(volume.archived!, keys)
  return `pbs:${volume.name}`
}

const restoreContainer = (vmid: number, ostemplate: string) =>
  caller.run('POST', '/nodes/pve1/lxc', { vmid, ostemplate, restore: 1, force: 1, storage: 'Storage' })

test('a restore by token drops lxc.* lines with a warning', async () => {
  const { lxc } = recorded('fault.lxc-lines-before')
  guest(320).keys.lxc = lxc.map((pair: string[]) => pair.join(': ')).join('\n')
  expect(await read('lxc/320/config')).toMatchObject({ lxc })
  const { lines } = await restoreContainer(320, backupWith(320, guest(320).keys))
  expect(lines.slice(-6)).toEqual(recordedLog('fault.lxc-lines-overwrite').slice(-6))
  expect(await read('lxc/320/config')).not.toHaveProperty('lxc')
})

test('a bind mount shows in the backup, and fails a restore by token before anything is deleted', async () => {
  const file = recorded('fault.bind-extractconfig')
  const volume = backupWith(321, parseConfigFile(file))
  expect(await read('vzdump/extractconfig', { volume })).toBe(file)
  expect((await restoreContainer(311, volume)).lines.slice(1)).toEqual(recordedLog('fault.bind-restore').slice(1))
  const before = await read('lxc/321/config')
  await restoreContainer(321, volume)
  expect(await read('lxc/321/config')).toEqual(before)
})

test('storage puts every volume of a container there', async () => {
  await restoreContainer(322, backupWith(322, parseConfigFile(recorded('fault.two-storages-extractconfig'))))
  expect(guest(322).keys).toMatchObject({
    rootfs: expect.stringMatching(/^Storage:/),
    mp0: expect.stringMatching(/^Storage:/),
  })
})

test('a USB device fails a restore by token and leaves an empty VM', async () => {
  const { lines } = await caller.run('POST', '/nodes/pve1/qemu', { vmid: 312, archive: backupWith(324) })
  expect(lines).toEqual(recordedLog('fault.usb-restore'))
  expect(Object.keys((await read('qemu/312/config')) as object)).toEqual(Object.keys(recorded('fault.usb-leftover')))
})

test('a VM can have a snapshot and no parent', async () => {
  const path = '/nodes/pve1/qemu/324/snapshot'
  for (const snapname of ['sa', 'sb']) await caller.run('POST', path, { snapname })
  await caller.run('POST', `${path}/sa/rollback`)
  await caller.run('DELETE', `${path}/sa`)
  const keysOf = (rows: unknown) => (rows as object[]).map((row) => Object.keys(row).sort())
  expect(keysOf(await read('qemu/324/snapshot'))).toEqual(keysOf(recorded('fault.no-parent-snapshots')))
  expect(await read('qemu/324/config')).not.toHaveProperty('parent')
})

test('only the log of a backup of several guests names the one that failed', async () => {
  guest(323).lock = 'snapshot'
  const task = await caller.run('POST', '/nodes/pve1/vzdump', { vmid: '323,325', storage: 'NASAccess' })
  const { id, exitstatus } = recorded('backupjob.scheduled-one-fails.task-status-end')
  const firstGuest = (lines: string[]) => lines.slice(1, 6).join('\n').replace(/\d/g, '0')
  expect(task).toMatchObject({ id, exitstatus })
  expect(firstGuest(task.lines)).toBe(firstGuest(recordedLog('backupjob.scheduled-one-fails')))
  expect(task.lines.join()).toContain('INFO: Finished Backup of VM 325')
})

test('guests without a backup job include templates', async () => {
  const { data } = await caller.call('GET', '/cluster/backup-info/not-backed-up')
  expect(data).toContainEqual({ vmid: 9000, type: 'qemu', name: 'debian-12-template' })
})

test.for([
  ['fault.lxc-lines-overwrite', [/^WARN: skipping.*\nlxc.cgroup2.*\nlxc.mount.entry.*file$/]],
  ['fault.ct-resize-fs-failed', [/^Failed to update the container's filesystem/]],
  ['fault.template-disk-move', [/still in use by linked clones$/]],
  ['fault.two-storages-overwrite', []],
] as const)('the warnings of %s are found', async ([name, patterns]) => {
  const { upid, exitstatus: exit } = recorded(`${name}.task-status-end`)
  const lines = recordedLog(name)
  const proxmox = { taskLog: async () => ({ lines, total: lines.length }) }
  // The end of a task can be known before the last lines of its log.
  const warnings = await readTaskWarnings(proxmox, { upid, exit, logTail: lines.slice(0, 1) })
  expect(warnings).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)))
})
