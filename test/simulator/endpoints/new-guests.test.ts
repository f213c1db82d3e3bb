/** The expected answers are those in test/recordings/operations: fault, image and all. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

let caller: Caller
beforeAll(async () => {
  caller = new Caller(await startTestSim({ port: 0, seed: 1, speed: 500 }))
  node().config.storages.get('NASAccess')!.content.push('images', 'rootdir')
})
afterAll(() => caller.close())

const node = () => caller.sim.cluster.nodes[0]!
const guest = (vmid: number) => node().config.guests.get(vmid)!
const call = (path: string, params: Record<string, unknown>) => caller.call('POST', `/nodes/pve1/${path}`, params)
const run = (path: string, params: Record<string, unknown>) => caller.run('POST', `/nodes/pve1/${path}`, params)

test('by default a VM has raw images and boots only from its first CD-ROM drive', async () => {
  await run('qemu', {
    vmid: 310,
    scsi0: 'NASAccess:1',
    efidisk0: 'NASAccess:1',
    tpmstate0: 'NASAccess:1',
    ide0: 'none,media=cdrom',
    ide2: 'none,media=cdrom',
    net0: 'virtio',
  })
  const raw = expect.stringContaining('.raw')
  expect(guest(310).keys).toMatchObject({ boot: 'order=scsi0;ide0;net0', scsi0: raw, efidisk0: raw, tpmstate0: raw })
})

test('downloads and imports of images fail in the call or in the task, and a qcow2 image stays one', async () => {
  const path = 'storage/local/download-url'
  const image = { content: 'import', url: 'https://images.lab.test/tiny.qcow2', filename: 'tiny.qcow2' }
  expect(await call(path, { ...image, filename: 'tiny.img' })).toMatchObject({
    status: 400,
    errors: { filename: 'invalid filename or wrong extension' },
  })
  expect(await call('storage/NASAccess/download-url', image)).toMatchObject({
    status: 500,
    reason: "storage 'NASAccess' is not configured for content-type 'import'",
  })
  expect((await run(path, { ...image, url: 'https://images.lab.test/notimage' })).exitstatus).toContain(
    'Image is not in qcow2 format',
  )
  const vm = { vmid: 300, scsi0: 'NASAccess:0,import-from=local:import/tiny.qcow2' }
  expect((await run('qemu', vm)).exitstatus).toBe(
    "unable to create VM 300 - failed to stat '/var/lib/vz/import/tiny.qcow2'",
  )
  await run(path, image)
  expect((await run(path, image)).exitstatus).toContain('refusing to override existing file')
  expect((await call('qemu', { ...vm, scsi0: vm.scsi0.replace(':0', ':8') })).errors?.scsi0).toContain(
    'requires special syntax',
  )
  expect(
    (await call('qemu', { ...vm, scsi0: 'NASAccess:0,import-from=NASAccess:iso/Win11.iso' })).errors?.scsi0,
  ).toContain("has wrong type 'iso'")
  await run('qemu', vm)
  expect(guest(300).keys.scsi0).toContain('.qcow2')
})

test('a container template on file storage has no linked clones', async () => {
  await run('lxc', {
    vmid: 109,
    storage: 'NASAccess',
    ostemplate: 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst',
  })
  await call('lxc/109/template', {})
  await caller.end(node().tasks.at(-1)!)
  expect(await call('lxc/109/clone', { newid: 314, full: 0 })).toMatchObject({
    status: 500,
    reason: "Linked clone feature for 'NASAccess:109/base-109-disk-0.raw' is not available",
  })
})

test('startall and stopall end with OK although a guest fails', async () => {
  for (const vmid of [203, 204]) await run('qemu', { vmid })
  guest(204).lock = 'snapshot'
  expect(await run('startall', { force: 1, vms: '203,204' })).toMatchObject({
    exitstatus: 'OK',
    lines: expect.arrayContaining(['Starting VM 204 failed: VM is locked (snapshot)']),
  })
  node().processes.get(203)!.shutdownSeconds = undefined
  expect((await run('stopall', { timeout: 4, 'force-stop': 0, vms: '203' })).exitstatus).toBe('OK')
  expect(node().processes.has(203)).toBe(true)
  await run('stopall', { timeout: 4, vms: '203' })
  expect(node().processes.has(203)).toBe(false)
})

test('a clone has the creation time of its source, and another UUID', async () => {
  await run('qemu/9000/clone', { newid: 390 })
  expect(guest(390).keys.meta).toBe(guest(9000).keys.meta)
  expect(guest(390).keys.smbios1).not.toBe(guest(9000).keys.smbios1)
})

test('a Windows VM gets a fixed machine version, and is not cloned while it runs with a TPM', async () => {
  await run('qemu', { vmid: 391, ostype: 'win11', machine: 'q35', tpmstate0: 'local-lvm:1' })
  expect(guest(391).keys.machine).toBe('pc-q35-10.0')

  await run('qemu/391/status/start', {})
  expect((await call('qemu/391/clone', { newid: 392 })).reason).toBe('cannot clone TPM state while VM is running')
})

test('a change of a bridge keeps the ports that it does not name, and a second gateway is refused', async () => {
  await call('network', { iface: 'vmbr5', type: 'bridge', bridge_ports: 'eno9' })
  await caller.call('PUT', '/nodes/pve1/network/vmbr5', { type: 'bridge', mtu: 9000 })
  expect(node().pendingInterfaces?.at(-1)).toMatchObject({ bridge_ports: 'eno9', mtu: '9000' })

  const second = await call('network', { iface: 'vmbr6', type: 'bridge', cidr: '10.6.0.1/24', gateway: '10.6.0.254' })
  expect(second.errors).toEqual({ gateway: "Default gateway already exists on interface 'vmbr0'." })
})

test('a snapshot saves the memory of a VM that the list of resources still shows as stopped', async () => {
  await run('qemu', { vmid: 777, memory: 512, scsi0: 'NASAccess:1,format=qcow2' })
  await run('qemu/777/status/start', {})
  // This keeps pvestatd's next update away, however slowly the test runs.
  guest(777).reported!.at += 86_400

  const { lines } = await run('qemu/777/snapshot', { snapname: 'early', vmstate: 1 })

  expect(lines.join('\n')).toMatch(/saved [\d.]+ MiB/)
})
