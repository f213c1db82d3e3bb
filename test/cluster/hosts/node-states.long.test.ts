import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { readNodeState } from '../../../src/cluster/hosts/node-state.ts'
import type { Message } from '../../../src/core/message.ts'
import { cutNetwork, cutPower, powerOn, shutDown } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { removeMember } from '../../../src/simulator/system/join.ts'
import { pasteLine } from '../../../src/simulator/system/paste.ts'
import { done, fieldOf, openHaHarness, runJob, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
beforeEach(async () => {
  harness = await openHaHarness()
})
afterEach(() => harness.close())

const node = (name: string) => harness.sim.cluster.nodes.find((one) => one.name === name)!
const guest = (vmid: number) => node('pve2').config.guests.get(vmid)!
const advance = (seconds: number) => harness.sim.cluster.clock.advance(seconds)

async function quickly(work: () => Promise<unknown>) {
  harness.sim.cluster.clock.setSpeed(200)
  await work()
  harness.sim.cluster.clock.setSpeed(1)
  await advance(15)
}

async function powerOff(...names: string[]) {
  for (const name of names) cutPower(harness.sim.cluster, node(name))
  await advance(15)
}

describe('a drained node', () => {
  test('is shown, gets no guests, and gets its own back with and without HA', async () => {
    await done(harness, 'ha add web')
    await done(harness, 'node drain pve3')
    await done(harness, 'node drain pve1')
    expect([100, 101, 102].map((vmid) => guest(vmid).node)).toEqual(['pve2', 'pve2', 'pve2'])
    for (const line of ['status', 'node list', 'node status']) {
      const { table } = await harness.say(line)
      expect(table?.rows.map(([, state]) => state)).toEqual(['online, drained', 'online', 'online, drained'])
    }
    expect(fieldOf(await harness.say('vm create new1 --explain'), 'Node')).toContain('pve2')
    await advance(20)
    expect((await done(harness, 'node undrain PVE1')).outcome?.warnings).toEqual([])
    expect([...node('pve1').processes.keys()].sort()).toEqual([100, 101, 102])
    expect((await harness.say('node status pve1')).title).toBe('Node pve1: online, 3 of 3 guests running')
    expect((await harness.say('node undrain pve1')).error?.code).toBe('not-drained')
  })

  test('does not get a new guest that has the VMID and name of one that left', async () => {
    await done(harness, 'node drain pve1')
    const old = { node: guest(101).node, kind: 'qemu', vmid: 101 } as const
    await quickly(async () => {
      await harness.ended(await harness.proxmox.guestPower(old, 'stop'))
      await harness.ended(await harness.proxmox.deleteGuest(old, {}))
      await harness.machine(101, 'db', { node: old.node, config: { scsi0: 'Storage:1' } })
    })
    await done(harness, 'node undrain pve1')
    expect([100, 101].map((vmid) => guest(vmid).node)).toEqual(['pve1', old.node])
  })

  test('is used again without its guests if that is asked for', async () => {
    await done(harness, 'node drain pve1')
    await done(harness, 'node undrain pve1 migrate:false')
    expect(node('pve1').processes.size).toBe(0)
    expect(await harness.drains.list()).toEqual([])
  })
})

test.each([
  ['power', cutPower, [0, 15]],
  // Until corosync notices the cut, the node itself still tells Quorum that its guest runs.
  ['network', cutNetwork, [15]],
])('no card says running on a node that has lost its %s', async (_, fail, waits) => {
  await done(harness, 'ha add web')
  await done(harness, 'ha migrate web pve3')
  fail(harness.sim.cluster, node('pve3'))
  for (const seconds of waits) {
    await advance(seconds)
    const card = await harness.say('ha status')
    expect(card.state).not.toBe('ok')
    // While the cluster lists the node as online, nothing tells a dead node from a slow one.
    const reason = seconds === 0 ? 'did not answer in time' : 'does not answer'
    expect(card.table?.rows[0]?.[1]).toBe(`unknown: pve3 ${reason}`)
  }
  const nodeStatus = await harness.say('node status pve3')
  expect([fieldOf(nodeStatus, 'Guests'), nodeStatus.table]).toEqual(['web', undefined])
  expect(fieldOf(await harness.say('status'), 'Guests')).toBe('2 of 3 running, 1 unknown')
})

test('two nodes with a QDevice have three votes, while it is connected', async () => {
  await powerOff('pve3')
  removeMember(harness.sim.cluster, node('pve1'), 'pve3')
  await advance(15)
  const qdevice = { isConnected: true }
  node('pve1').config.corosync!.qdevice = qdevice
  const warnings = async () => warningsOf(await harness.say('ha add web --explain')).join()
  const check = async () => (await harness.say('node check')).table?.rows.find(([name]) => name === 'Nodes and votes')
  expect(await warnings()).not.toContain('needs three')
  expect(await check()).toMatchObject({ 1: 'pass', 2: expect.stringContaining('2 nodes, 3 votes') })
  expect(await readNodeState(harness.proxmox, 'pve2')).toMatchObject({ votes: 3, expected: 3 })
  expect((await harness.say('cluster info')).table?.rows.at(-1)).toEqual(['QDevice', 'connected', '1', '', '', '', ''])
  qdevice.isConnected = false
  expect(await warnings()).toContain('needs three')
  expect(await check()).toMatchObject({ 1: 'warning' })
})

test('HA is not asked to move a guest to a node that lacks its device', async () => {
  await done(harness, 'ha add web')
  guest(100).keys.usb0 = 'host=10c4:ea60'
  expect((await harness.say('ha relocate web pve2')).error).toMatchObject({
    code: 'ha-cannot-move',
    says: expect.stringContaining('usb0'),
  })
})

describe('the check for updates', () => {
  test('says up to date only of a node whose refresh worked', async () => {
    node('pve1').repositories = { 'no-subscription': true }
    await powerOff('pve3')
    const { outcome } = await done(harness, 'node update-check')
    expect(outcome).toMatchObject({
      values: { count: 'unknown' },
      fields: [
        { name: 'pve1', value: 'none' },
        { name: 'pve2', value: 'unknown' },
      ],
      warnings: [expect.stringContaining('401 Unauthorized'), expect.stringContaining('pve3')],
    })
  })

  test('does not trust a task that ends OK after apt could not reach its servers', async () => {
    node('pve1').repositories = { 'no-subscription': true }
    const lines = [
      "W: Failed to fetch http://deb.example/InRelease  Temporary failure resolving 'deb.example'",
      'TASK OK',
    ]
    vi.spyOn(harness.proxmox, 'taskLog').mockResolvedValue({ lines, total: 2 })
    expect((await done(harness, 'node update-check pve1')).outcome?.fields).toEqual([
      { name: 'pve1', value: 'unknown' },
    ])
  })
})

describe('hardware that stays dead', () => {
  /** Confirms a line and runs its job; `paste` gets each shell line that the job shows. */
  async function follow(line: string, paste: (line: string) => void) {
    const card = await harness.say(line, 'admin')
    expect(warningsOf(card).join()).toContain('destroys their data')
    await harness.click(card.key, 'confirm', 'admin')
    const postInThread = async (_: string, { log = [] }: Message) => log.forEach(paste)
    return runJob(harness, harness.enqueued.at(-1)!, undefined, { postInThread })
  }

  const paste = (line: string) => pasteLine(harness.sim.cluster, node('pve2'), line)

  test('quorum comes first, then the guests whose disks the last node has', async () => {
    await quickly(async () => {
      await harness.machine(103, 'local')
      await harness.machine(104, 'mixed', { config: { scsi1: 'Storage:1' } })
    })
    await powerOff('pve1', 'pve3')
    await advance(600)
    const nextLines = async () => (await harness.say('node recover pve1', 'viewer')).actions?.map(({ line }) => line)
    expect(await nextLines()).toEqual(['cluster expect'])
    expect((await harness.say('node rescue pve1', 'admin')).error?.code).toBe('rescue-no-quorum')
    await follow('cluster expect', (line) => {
      expect(line).toBe('pvecm expected 1')
      paste(line)
    })
    expect(await nextLines()).toEqual(['node rescue pve1'])
    expect((await harness.say('quorum')).title).toMatch(/^Quorate with 1 of 3 votes/)
    const outcome = await follow('node rescue pve1', paste)
    expect(guest(103).node).toBe('pve1')
    expect((await harness.say('backup list 103')).error).toBeUndefined()
    expect(outcome.warnings).toEqual([expect.stringMatching(/mixed.*scsi0/)])
    expect(outcome.actions?.map(({ line }) => line)).toEqual(expect.arrayContaining(['vm start 100', 'vm start 102']))
    expect((await done(harness, 'vm start 100')).error).toBeUndefined()
    expect(node('pve2').processes.has(100)).toBe(true)
  })

  /** Types the steps that `node recover` lists for VM 100, and then the line on the card of the rescue. */
  async function freeAndRescue(heading: string, firstStep: string) {
    const { fields = [] } = await harness.say('node recover pve1')
    expect(fields.map(({ name }) => name).join()).not.toContain('Let HA recover')
    const steps = fields.find(({ name }) => name.includes(heading))?.value ?? ''
    expect((await harness.say('node rescue pve1 guests:100', 'admin')).error).toMatchObject({
      code: 'rescue-held-by-ha',
      hint: firstStep,
    })

    for (const [line] of steps.matchAll(/ha set 100 state:\w+/g)) {
      expect((await done(harness, line)).outcome?.warnings ?? []).toEqual([])
    }
    const { actions = [] } = await follow('node rescue pve1 pve2 guests:100', paste)
    expect(actions.map(({ line }) => line)).toEqual(['ha set 100 state:started'])
    await done(harness, 'ha set 100 state:started')
    await advance(60)
    expect(node('pve2').processes.has(100)).toBe(true)
  }

  test('a guest that HA froze for a reboot comes back by the listed steps', async () => {
    await done(harness, 'ha add web')
    await advance(30)
    shutDown(harness.sim.cluster, node('pve1'), 'reboot')
    while (node('pve1').power !== 'booting') await advance(1)
    await powerOff('pve1')
    await advance(300)
    await freeAndRescue('frozen', 'ha set 100 state:ignored')
  })

  test('a guest in the HA state error comes back by the listed steps', async () => {
    await done(harness, 'ha add web')
    await advance(30)
    await powerOff('pve1')
    node('pve2').config.ha.manager.service_status!['vm:100']!.state = 'error'
    await advance(300)
    await freeAndRescue('error', 'ha set 100 state:disabled')
  })

  test('a guest that is disabled in HA comes back by the listed steps', async () => {
    await done(harness, 'ha add web')
    await done(harness, 'ha set 100 state:disabled')
    await powerOff('pve1')
    await advance(300)
    await freeAndRescue('disabled', 'ha set 100 state:ignored')
  })

  test('nothing is offered for a node that has left the cluster but still answers', async () => {
    await quickly(() => harness.machine(103, 'alive', { node: 'pve3', config: { scsi0: 'Storage:1' } }))
    for (const [name, line] of [
      ['pve3', 'node rescue pve3'],
      ['pve2', 'cluster expect'],
    ] as const) {
      Object.assign(node(name), { member: false, isolated: true })
      expect((await harness.say(line, 'admin')).error?.code).toBe('node-still-answers')
      const { fields, actions = [] } = await harness.say('node recover pve3')
      expect(fields?.[0]?.name).toBe('1. Repair the network first')
      expect(actions).toEqual([])
    }
  })

  test('the job ends when the node returns', async () => {
    await powerOff('pve1')
    const job = follow('node rescue pve1 guests:100', () => powerOn(harness.sim.cluster, node('pve1')))
    await expect(job).rejects.toMatchObject({ code: 'node-returned' })
  })
})
