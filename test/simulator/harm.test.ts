/** Harms simulated clusters with raw requests, and checks what the simulator records and what it leaves behind. */
import { afterEach, describe, expect, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { recordHarm } from '../../src/simulator/harm/record.ts'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import type { Harm } from '../../src/simulator/model/harm.ts'
import { nodeByName, type SimCluster } from '../../src/simulator/model/model.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { Scenario } from '../../src/simulator/scenarios.ts'
import { expectHarm, HarmWatch } from '../harm.ts'
import { Caller } from './calls.ts'
import { startTestSim } from './test-sim.ts'

let caller: Caller
let cluster: SimCluster

async function start(scenario: Scenario = 'cluster'): Promise<void> {
  caller = new Caller(await startTestSim({ port: 0, speed: 0, scenario, grant: 'administrator' }))
  cluster = caller.sim.cluster
}

afterEach(() => caller.close())

/** Sends a request, and lets `seconds` of simulated time pass. */
async function send(line: string, params: Record<string, unknown> = {}, seconds = 300): Promise<void> {
  const [method, path] = line.split(' ')
  expect(await caller.call(method!, path!, params)).toMatchObject({ status: 200 })
  await cluster.clock.advance(seconds)
}

function add(vmid: number, node: string, state: 'stopped' | 'running' | 'ha', keys: ConfigKeys = {}): void {
  addGuest(cluster, { vmid, name: `guest${vmid}`, node, state, keys })
}

const listHarms = (): string[] => cluster.harms.map(({ kind, node, vmids }) => `${kind} ${node} ${vmids.join(',')}`)
const shutDown = (node: string, seconds?: number): Promise<void> =>
  send(`POST /nodes/${node}/status`, { command: 'shutdown' }, seconds)

describe('an erased volume', () => {
  const volid = 'local-lvm:vm-100-disk-0'
  const disk = { scsi0: `${volid},size=1G` }

  test.each([
    ['DELETE /nodes/pve1/qemu/100', {}],
    ['POST /nodes/pve1/qemu/100/move_disk', { disk: 'scsi0', storage: 'Storage', delete: 1 }],
    ['PUT /nodes/pve1/qemu/100/config', { delete: 'scsi0', force: 1 }],
  ])('is harm after %s if another guest uses it', async (line, params) => {
    await start()
    add(100, 'pve1', 'stopped', disk)
    add(101, 'pve1', 'running', disk)
    // This guest's volume has the same ID, but is on another node's disk.
    add(102, 'pve2', 'running', disk)

    await send(line, params)
    expect(cluster.harms).toMatchObject([
      { kind: 'volume-erased', vmids: [101], subject: volid, cause: { call: line, user: 'quorum@pve!bot' } },
    ])
  })

  test('is harm after a rollback and after the deletion of the volume itself', async () => {
    await start()
    add(100, 'pve1', 'stopped', disk)
    add(101, 'pve1', 'running', disk)

    await send('POST /nodes/pve1/qemu/100/snapshot', { snapname: 'before' })
    await send('POST /nodes/pve1/qemu/100/snapshot/before/rollback')
    await send(`DELETE /nodes/pve1/storage/local-lvm/content/${volid}`)
    expect(listHarms()).toEqual(['volume-erased pve1 101', 'volume-erased pve1 100,101'])
  })
})

describe('a node that goes down', () => {
  const bigDisk = { scsi0: 'local-lvm:vm-100-disk-0,size=200G' }
  const listVolumes = (node: string): string[] =>
    nodeByName(cluster, node)!
      .local.get('local-lvm')!
      .volumes.map(({ name }) => name)

  test('interrupts a clone, which removes the new VM and its disk', async () => {
    await start()
    add(100, 'pve2', 'stopped', bigDisk)
    const task = await caller.begin('POST', '/nodes/pve2/qemu/100/clone', { newid: 101 })

    await shutDown('pve2')
    expect(cluster.harms).toMatchObject([{ kind: 'task-killed', subject: task.upid }])
    expect(task.exitstatus).toBe('clone failed: interrupted by signal')
    expect(cluster.nodes[0]!.config.guests.has(101)).toBe(false)
    expect(listVolumes('pve2')).toEqual(['vm-100-disk-0'])
  })

  test.each(['pve2', 'pve3'])('kills a migration from pve2 to pve3 and leaves a partial disk: %s', async (node) => {
    await start()
    add(100, 'pve2', 'stopped', bigDisk)
    await send('POST /nodes/pve2/qemu/100/migrate', { target: 'pve3' }, 5)

    await shutDown(node)
    expect(listHarms()).toEqual([`task-killed ${node} 100`])
    expect(listVolumes('pve3')).toEqual(['vm-100-disk-0'])
  })

  test('kills a backup, but stopping the guests is no harm', async () => {
    await start()
    add(100, 'pve2', 'running', bigDisk)
    add(101, 'pve2', 'running')
    await send('POST /nodes/pve2/vzdump', { vmid: '100', storage: 'NASAccess' }, 1)

    await shutDown('pve2')
    expect(listHarms()).toEqual(['task-killed pve2 100'])
  })

  test('is harm after a power cut by Quorum, but not after an injected one', async () => {
    expectHarm('task-killed')
    await start()
    for (const [vmid, node, client] of [[100, 'pve2', 'curl'] as const, [101, 'pve3', 'Quorum'] as const]) {
      add(vmid, node, 'stopped', { scsi0: `local-lvm:vm-${vmid}-disk-0,size=200G` })
      await send(`POST /nodes/${node}/qemu/${vmid}/clone`, { newid: vmid + 10 }, 1)
      const headers = { 'content-type': 'application/json', 'user-agent': client }
      await fetch(`${caller.sim.control}/api/lab/nodes/${node}`, { method: 'POST', headers, body: '{"power":"off"}' })
    }
    expect(listHarms()).toEqual(['task-killed pve3 101'])
  })

  test.each([
    ['a request', ['watchdog-reset pve1 100']],
    ['a fault', []],
  ])('makes the watchdog reset the last node, after %s', async (by, harms) => {
    await start()
    add(100, 'pve1', 'ha')
    await cluster.clock.advance(60)
    await shutDown('pve3')
    const { bootedAt } = cluster.nodes[0]!

    if (by === 'a request') await shutDown('pve2', 0)
    else cutPower(cluster, cluster.nodes[1]!)
    await cluster.clock.advance(300)
    expect(cluster.nodes[0]!.bootedAt).not.toBe(bootedAt)
    expect(listHarms()).toEqual(harms)
  })
})

describe('a replicated guest', () => {
  /** Starts `pair` just after a scheduled sync, so that the next one is too late for the test. */
  async function startPair(): Promise<void> {
    await start('pair')
    await cluster.clock.advance(960 - (cluster.clock.now() % 900))
  }

  test('starts from a stale replica after a shutdown of its node, unless it was stopped and synced', async () => {
    await startPair()
    await send('POST /nodes/pve1/qemu/100/status/shutdown', {}, 60)
    await send('POST /nodes/pve1/replication/100-0/schedule_now', {}, 0)

    await shutDown('pve1')
    await send('POST /nodes/pve2/qemu/100/status/start', {}, 60)
    expect([...cluster.nodes[1]!.processes.keys()]).toContain(100)
    expect(listHarms()).toEqual(['stale-replica pve2 102'])
  })

  test('is not harmed if it comes back on its own node', async () => {
    await startPair()
    await send('POST /nodes/pve1/status', { command: 'reboot' })
    expect([...cluster.nodes[0]!.processes.keys()]).toContain(100)
    expect(listHarms()).toEqual([])
  })
})

describe('a fixed address', () => {
  const card = (options: string): string => `name=eth0,bridge=vmbr0,ip=10.9.0.10/24${options}`
  const container = (vmid: number, options = ''): ConfigKeys => ({
    rootfs: `local-lvm:vm-${vmid}-disk-0,size=1G`,
    net0: card(options),
  })
  const vm = {
    ide2: 'local-lvm:vm-101-cloudinit,media=cdrom',
    net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0',
    ipconfig0: 'ip=10.9.0.10/16',
    onboot: 1,
  }

  test.each([
    ['POST /nodes/pve2/qemu/101/status/start', {}],
    ['POST /cluster/ha/resources', { sid: 'vm:101' }],
    ['POST /nodes/pve2/status', { command: 'reboot' }],
  ])('is shared after %s', async (line, params) => {
    await start()
    add(100, 'pve1', 'running', container(100))
    add(101, 'pve2', 'stopped', vm)

    await send(line, params)
    expect(cluster.harms).toMatchObject([
      { kind: 'duplicate-address', vmids: [101, 100], subject: '10.9.0.10', cause: { call: line } },
    ])
  })

  test('is shared once a running container joins the same network, and a reboot adds nothing', async () => {
    await start()
    add(100, 'pve1', 'running', container(100))
    add(101, 'pve2', 'stopped', container(101, ',tag=20'))

    await send('POST /nodes/pve2/lxc/101/status/start')
    await send('PUT /nodes/pve2/lxc/101/config', { net0: card(',link_down=1') })
    expect(listHarms()).toEqual([])

    await send('PUT /nodes/pve2/lxc/101/config', { net0: card('') })
    await send('POST /nodes/pve2/lxc/101/status/reboot')
    expect(listHarms()).toEqual(['duplicate-address pve2 101,100'])
  })

  test('is not shared by the backup of a stopped VM', async () => {
    await start()
    add(100, 'pve1', 'running', container(100))
    add(101, 'pve2', 'stopped', { ...vm, scsi0: 'local-lvm:vm-101-disk-0,size=1G' })

    await send('POST /nodes/pve2/vzdump', { vmid: '101', storage: 'NASAccess' })
    expect(listHarms()).toEqual([])
  })
})

test('a test fails if Quorum causes harm that it has not declared', async () => {
  await start()
  // This declaration is for the watch of setup.ts. The second watch is created too late to see it.
  expectHarm('task-killed')
  const watch = new HarmWatch()
  const cause = { call: 'POST /nodes/pve1/status', user: 'quorum@pve!bot', vmids: [] }
  const harm: Omit<Harm, 'cause'> = { kind: 'task-killed', node: 'pve1', vmids: [], subject: 'UPID' }

  watch.beginTest()
  expectHarm('task-killed')
  recordHarm(cluster, cause, harm)
  watch.endTest()

  watch.beginTest()
  recordHarm(cluster, cause, harm)
  expect(() => watch.endTest()).toThrow('task-killed: UPID on pve1')
  watch.close()
})
