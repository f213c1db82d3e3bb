/** The request that each of the client's methods for guests sends, as Proxmox's API documents it. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { ProxmoxWriter } from '../../../src/proxmox/port.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
let requests: string[] = []

const vm = { node: 'pve2', kind: 'qemu', vmid: 101 } as const
const ct = { node: 'pve3', kind: 'lxc', vmid: 102 } as const
const [atVm, atCt] = ['/nodes/pve2/qemu/101', '/nodes/pve3/lxc/102']

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 0 })
  harness.sim.cluster.intercept = async ({ method, path, params }, carryOut) => {
    if (!/\/(?:qemu|lxc|nextid)/.test(path)) return carryOut()
    requests.push(`${method} ${path} ${new URLSearchParams(params as Record<string, string>)}`.trim())
    throw fail('refused by the test')
  }
})
afterAll(() => harness.close())

test.each<[string, (proxmox: ProxmoxWriter) => Promise<unknown>]>([
  ['GET /nodes/pve3/lxc', (proxmox) => proxmox.nodeGuests('pve3', 'lxc')],
  ['GET /nodes/pve2/qemu full=1', (proxmox) => proxmox.nodeVmStates('pve2')],
  [`GET ${atVm}/pending`, (proxmox) => proxmox.pendingChanges(vm)],
  [`GET ${atCt}/snapshot/old/config`, (proxmox) => proxmox.snapshotConfig(ct, 'old')],
  [`GET ${atVm}/feature feature=snapshot`, (proxmox) => proxmox.canSnapshot(vm)],
  [`GET ${atCt}/interfaces`, (proxmox) => proxmox.guestAddresses(ct)],
  [`GET ${atVm}/agent/network-get-interfaces`, (proxmox) => proxmox.guestAddresses(vm)],
  [`GET ${atVm}/agent/info`, (proxmox) => proxmox.pingAgent(vm)],
  ['GET /cluster/nextid vmid=150', (proxmox) => proxmox.nextId(150)],
  ['POST /nodes/pve3/lxc vmid=102', (proxmox) => proxmox.createGuest('pve3', 'lxc', { vmid: 102 })],
  [`POST ${atVm}/status/shutdown timeout=90`, (proxmox) => proxmox.guestPower(vm, 'shutdown', { timeout: 90 })],
  [`POST ${atVm}/migrate target=pve1`, (proxmox) => proxmox.migrateGuest(vm, { target: 'pve1' })],
  [`POST ${atVm}/move_disk disk=scsi1&storage=nas`, (proxmox) => proxmox.moveDisk(vm, 'scsi1', { storage: 'nas' })],
  [`POST ${atCt}/move_volume volume=mp0&storage=nas`, (proxmox) => proxmox.moveDisk(ct, 'mp0', { storage: 'nas' })],
  [`POST ${atCt}/template`, (proxmox) => proxmox.convertToTemplate(ct)],
  [`POST ${atVm}/snapshot snapname=new`, (proxmox) => proxmox.createSnapshot(vm, { snapname: 'new' })],
  [`PUT ${atVm}/snapshot/old/config description=kept`, (proxmox) => proxmox.describeSnapshot(vm, 'old', 'kept')],
  [`POST ${atVm}/snapshot/old/rollback start=1`, (proxmox) => proxmox.rollBack(vm, 'old', { start: true })],
  [`DELETE ${atVm}/snapshot/old`, (proxmox) => proxmox.deleteSnapshot(vm, 'old')],
  [`DELETE ${atCt} purge=1`, (proxmox) => proxmox.deleteGuest(ct, { purge: true })],
])('%s is sent, and its error reaches the caller', async (request, call) => {
  requests = []
  await expect(call(harness.proxmox)).rejects.toThrow('refused by the test')
  expect(requests).toEqual([request])
})

test.each<[string, (proxmox: ProxmoxWriter) => Promise<unknown>]>([
  ['guests', (proxmox) => proxmox.nodeGuests('pve1', 'qemu')],
  ['VM states', (proxmox) => proxmox.nodeVmStates('pve1')],
])("a node's list of %s is read once more if a VM leaves the node meanwhile", async (_list, readList) => {
  const { cluster } = harness.sim
  const refuseAll = cluster.intercept!
  onTestFinished(() => {
    cluster.intercept = refuseAll
  })
  const failReads = (count: number) => {
    cluster.intercept = async (_call, carryOut) => {
      if (count-- > 0) throw fail("Configuration file 'nodes/pve1/qemu-server/907.conf' does not exist")
      return carryOut()
    }
  }

  failReads(1)
  expect(await readList(harness.proxmox)).toMatchObject([{ vmid: 9000 }])

  failReads(2)
  await expect(readList(harness.proxmox)).rejects.toThrow('907.conf')
})
