/** The node and the storage that `vm create` chooses or refuses. `site.ts` has the sizes of the nodes. */
import { describe, expect, test } from 'vitest'
import { GiB, MiB } from '../../../../src/core/values/args.ts'
import type { OwnJob } from '../../../../src/core/work/own-work.ts'
import { fail } from '../../../../src/simulator/base/fault.ts'
import { fieldOf, warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { useSite } from './site.ts'

const site = useSite()

/** Returns the value of a field of the plan, or the code of the refusal. */
async function planned(field: string, args = '') {
  const card = await site.explain(args)
  return card.error?.code ?? fieldOf(card, field)
}
const nodeFor = (args = '') => planned('Node', args)
const warningsFor = async (args = '') => warningsOf(await site.explain(args)).join('\n')
const drain = (node: string) => site.harness.drains.save('main', { node, drainedAtMs: 0, guests: [] })
const enterMaintenance = (node: string) => Object.assign(site.config.ha.manager.node_status, { [node]: 'maintenance' })

describe.each([
  ['an empty VM', ''],
  ['a VM from a template', 'template:cloud'],
])('the node of %s', (_kind, source) => {
  test.each([
    ['', 'pve2'],
    ['cores:8', 'pve2'],
    ['cores:9', 'pve3'],
    ['cores:24', 'pve1'],
    ['cores:25', 'no-node-large-enough'],
    ['memory:32G', 'pve2'],
    ['memory:32769M', 'pve3'],
    ['cores:17 memory:65G', 'no-node-large-enough'],
    ['node:pve1', 'pve1'],
    ['node:pve2 cores:8 memory:32G', 'pve2'],
    ['node:pve2 cores:9', 'node-too-small'],
    ['node:pve2 memory:129G', 'no-node-large-enough'],
  ])('with "%s" is %s', async (args, result) => {
    expect(await nodeFor(`${source} ${args}`)).toBe(result)
  })

  test('is not one that is offline', async () => {
    site.setRow('node/pve2', { status: 'offline' })
    expect([await nodeFor(source), await nodeFor(`${source} node:pve2`)]).toEqual(['pve3', 'node-offline'])
  })

  test('is not one in maintenance mode, unless the user names it', async () => {
    enterMaintenance('pve2')
    expect(await nodeFor(source)).toBe('pve3')
    expect(await warningsFor(`${source} node:pve2`)).toContain('pve2 is in maintenance mode')
    enterMaintenance('pve1')
    expect(await nodeFor(`${source} cores:24`)).toBe('only-closed-node')
  })

  test('is a drained one only if no other is open', async () => {
    await drain('pve2')
    expect(await nodeFor(source)).toBe('pve3')
    await drain('pve1')
    enterMaintenance('pve3')
    expect(await nodeFor(`${source} cores:9`)).toBe('pve1')
    expect(await warningsFor(`${source} cores:9`)).toMatch(/pve1 .*drained/)
  })

  test('has the bridge that was typed', async () => {
    for (const node of ['pve1', 'pve3']) site.node(node).vnets = [{ name: 'dmz', zone: 'lab', isVlanAware: true }]
    expect(await nodeFor(`${source} bridge:dmz`)).toBe('pve3')
  })

  test('is not the one that another job is about to fill', async () => {
    const { order } = await site.queue(`${source} memory:6G`)
    expect(order.placement).toMatchObject({ name: 'app', memoryBytes: 6 * GiB, storages: ['NASAccess'] })
    addJob({ placement: order.placement! })
    expect(await nodeFor(source)).toBe('pve3')
  })

  test('stays the same while the user is asked to confirm', async () => {
    site.addGuest(100, { name: 'app' })
    const question = await site.say(source)
    site.setRow('node/pve3', { mem: 0 })
    const { message } = await site.harness.click(question.key, 'confirm')
    expect([question.state, message.state]).toEqual(['waiting', 'queued'])
    expect(site.harness.enqueued.at(-1)!.payload).toMatchObject({ node: 'pve2' })
  })

  test('stays if it has become full while the user was asked, and a second question says so', async () => {
    site.addGuest(100, { name: 'app' })
    const question = await site.say(source)
    site.setRow('node/pve2', { mem: 32 * GiB })
    const { message } = await site.harness.click(question.key, 'confirm')
    expect([message.state, fieldOf(message, 'Node')]).toEqual(['waiting', 'pve2'])
    expect(message.text).toContain('New warning: Node pve2 has less free memory')
  })
})

test('a refusal compares the sizes, and suggests the largest open node that fits', async () => {
  expect((await site.say('node:pve2 cores:9 memory:3G')).error).toMatchObject({
    says: expect.stringContaining('pve2. It needs: memory 3 GiB, cores 9. The node has: memory 32 GiB, cores 8.'),
    hint: 'Choose a larger node: node:pve3',
  })
  expect((await site.say('memory:1T')).error?.says).toMatch(/1 TiB.* pve3, has: memory 128 GiB, cores 16\.$/)
  await drain('pve3')
  expect((await site.say('node:pve2 cores:9')).error?.hint).toBe('Choose a larger node: node:pve1')
})

test('a node whose size is unknown, since it has just started, is neither too small nor short of memory', async () => {
  site.setRow('node/pve2', { maxcpu: 0, maxmem: 0, mem: 0 })
  expect(await nodeFor('node:pve2')).toBe('pve2')
  expect(await warningsFor('node:pve2')).toBe('')
})

test("a VM that may use more than the node's free memory gets a warning", async () => {
  expect(await warningsFor('node:pve1 memory:20G')).toBe('')
  expect(await warningsFor('node:pve1 memory:20481M')).toBe('Node pve1 has less free memory than this guest may use.')
})

test.each([
  [4, 'pve2'],
  [6, 'pve3'],
])('a ZFS cache of %i GiB on pve3 counts as free memory, so the VM goes to %s', async (cacheGiB, node) => {
  site.setRow('storage/pve3/local-lvm', { plugintype: 'zfspool' })
  // The newest sample is still empty, and the oldest is out of date.
  const samples = [{ time: 60, arcsize: 90 * GiB }, { time: 120, arcsize: cacheGiB * GiB }, { time: 180 }]
  site.beforeCall = ({ path }) => (path === '/nodes/pve3/rrddata' ? samples : undefined)
  expect(await nodeFor()).toBe(node)
})

test('a node that has just booted is chosen once its API responds', async () => {
  site.setRow('node/pve2', { uptime: 20 })
  expect(await nodeFor()).toBe('pve2')
  site.beforeCall = ({ path }) => {
    if (path === '/nodes/pve2/time') throw fail('Connection refused')
  }
  expect(await nodeFor()).toBe('pve3')
  site.setRow('node/pve2', { maxcpu: 48 })
  expect(await nodeFor('cores:48')).toBe('only-closed-node')
})

test('a node is avoided as soon as it enters maintenance mode, before the HA manager notices', async () => {
  const status = { quorum: { node: 'pve1', quorate: 1 }, lrm_status: { pve2: { mode: 'maintenance', timestamp: 1 } } }
  site.beforeCall = ({ path }) => (path.endsWith('/manager_status') ? status : undefined)
  expect(await nodeFor()).toBe('pve3')
})

test('a node that HA is still fencing is not chosen, unless HA has no guests and so never looks again', async () => {
  const { manager } = site.config.ha
  manager.node_status.pve2 = 'fence'
  expect(await nodeFor()).toBe('pve2')
  manager.service_status = { 'vm:500': { node: 'pve1', state: 'started', uid: 'a' } }
  expect(await nodeFor()).toBe('pve3')
})

test('the node can read the ISO image', async () => {
  for (const node of ['pve1', 'pve3']) site.addIso(node, 'rare.iso')
  expect(await nodeFor('iso:RARE.iso')).toBe('pve3')
  expect(await warningsFor('iso:rare.iso')).toContain('The ISO image is on local, which only pve3 has.')
  expect((await site.say('iso:rare.iso node:pve2')).error).toMatchObject({
    code: 'iso-elsewhere',
    hint: 'Choose that node: node:pve1',
  })
  expect(await nodeFor('iso:nothing-like-it.iso')).toBe('no-such-iso')
})

test('an ISO image on shared storage is preferred to a local copy', async () => {
  site.addIso('pve2', 'debian-12.iso')
  expect(await planned('ISO image', 'iso:debian-12.iso')).toBe('NASAccess:iso/debian-12.iso')
  expect(await planned('ISO image', 'iso:local:iso/debian-12.iso')).toBe('local:iso/debian-12.iso')
  expect(await warningsFor('iso:debian-12.iso')).toBe('')
})

test.each(['storage:Storage', 'disk:storage:8G'])('the node can use the storage in %s', async (args) => {
  site.setRow('storage/pve2/Storage', { status: 'unknown' })
  expect(await nodeFor(args)).toBe('pve3')
  site.storage('Storage').nodes = ['pve1']
  expect(await nodeFor(args)).toBe('pve1')
})

test('the node has a storage for disks', async () => {
  for (const name of ['NASAccess', 'Storage', 'local-lvm']) site.storage(name).nodes = ['pve1']
  expect([await nodeFor(), await nodeFor('node:pve2')]).toEqual(['pve1', 'no-images-storage'])
})

test('the node has a bridge that takes the typed VLAN', async () => {
  site.node('pve2').interfaces = []
  site.node('pve2').vnets = [{ name: 'plain', zone: 'lab', isVlanAware: false }]
  expect([await nodeFor(), await nodeFor('vlan:20')]).toEqual(['pve2', 'pve3'])
})

function addJob(job: Partial<OwnJob>): void {
  site.harness.jobs.views.unshift({ id: 'j-other', cluster: 'main', state: 'running', upids: [], ...job } as never)
}

describe('with other work on pve2, which has 5 GiB more free memory than pve3', () => {
  const placing = (memoryBytes: number, nodes = ['pve2']) => ({
    placement: { name: 'other', memoryBytes, nodes, prefers: 'emptiest' as const },
  })
  const changing = (subject: string) => ({ subjects: { changes: [subject], uses: [] } })
  const move = { sid: 'vm:501', target: 'pve2' }

  test.each<[string, string, Partial<OwnJob>]>([
    ['leaves it 256 MiB behind', 'pve2', placing(5 * GiB + 256 * MiB)],
    ['leaves it 257 MiB behind', 'pve3', placing(5 * GiB + 257 * MiB)],
    ['has just created a guest', 'pve3', { ...placing(8 * GiB), state: 'ok', endedAt: 1 }],
    ['failed to create a guest', 'pve2', { ...placing(8 * GiB), state: 'failed', endedAt: 1 }],
    ['was cancelled', 'pve2', { ...placing(8 * GiB), state: 'cancelled', endedAt: 1 }],
    ['will choose it when it is planned again', 'pve3', placing(8 * GiB, ['pve1', 'pve2'])],
    ['drains it', 'pve3', changing('guests-on:pve2')],
    ['has finished rebooting it', 'pve2', { ...changing('guests-on:pve2'), state: 'ok', endedAt: 1 }],
    ['starts a guest', 'pve3', { path: 'vm start', payload: { vmid: 500 } }],
    ['starts several guests', 'pve3', { path: 'vm start', payload: { guests: [{ vmid: 499 }, { vmid: 500 }] } }],
    ['changes a stopped guest', 'pve2', { path: 'vm set', payload: { vmid: 500 } }],
    ['moves a guest there', 'pve3', { worker: 'ha-move', payload: move }],
    ['drains another node onto it', 'pve3', { worker: 'node-drain', payload: { moves: [move] } }],
    ['moves a stopped guest there', 'pve2', { worker: 'ha-move', payload: { ...move, sid: 'vm:502' } }],
  ])('a job that %s sends the VM to %s', async (_what, node, job) => {
    site.addGuest(500, { name: 'stopped', memory: '8192' }, { node: 'pve2' })
    site.addGuest(501, { name: 'running', memory: '8192' })
    site.addGuest(502, { name: 'parked', memory: '8192' })
    site.setRow('qemu/501', { status: 'running', uptime: 900, mem: 7 * GiB, memhost: 7 * GiB })
    addJob(job)
    expect(await nodeFor()).toBe(node)
  })

  test.each([
    [59, 1, 'pve3'],
    [60, 1, 'pve2'],
    [59, 3, 'pve2'],
  ])('a guest of 8 GiB that has run for %i s and uses %i GiB sends the VM to %s', async (uptime, usedGiB, node) => {
    site.addGuest(500, { name: 'booting', memory: '8192' }, { node: 'pve2' })
    site.setRow('qemu/500', { status: 'running', uptime, mem: 0, memhost: usedGiB * GiB })
    expect(await nodeFor()).toBe(node)
  })

  test.each([
    ['pve2', 'pve3'],
    ['pve1', 'pve2'],
  ])("a finished job's guest that is now on %s sends the VM to %s", async (guestNode, node) => {
    site.addGuest(500, { name: 'other', memory: '8192' }, { node: guestNode })
    addJob({ ...placing(8 * GiB), state: 'ok', endedAt: 1 })
    expect(await nodeFor()).toBe(node)
  })
})

describe('the storage of a new disk', () => {
  const setFree = (storage: string, gib: number) =>
    site.setRow(`storage/pve2/${storage}`, { maxdisk: 500 * GiB, disk: (500 - gib) * GiB })

  test.each([
    ['', 'NASAccess, 32 GiB'],
    ['disk:40G', 'NASAccess, 40 GiB'],
    ['disk:41G', 'Storage, 41 GiB'],
    ['disk:50G', 'Storage, 50 GiB'],
    ['disk:51G', 'NASAccess, 51 GiB'],
    ['disk:501G', 'too-little-space'],
    ['disk:1025M', 'NASAccess, 2 GiB'],
    ['storage:LOCAL-LVM', 'local-lvm, 32 GiB'],
    ['disk:Storage:8G storage:Storage', 'Storage, 8 GiB'],
    ['disk:Storage:8G storage:local-lvm', 'two-storages'],
    ['disk:Storage:51G', 'too-little-space'],
    ['storage:local', 'not-for-images'],
    ['storage:nowhere', 'unknown-storage'],
  ])('with "%s" is %s', async (args, result) => {
    setFree('NASAccess', 40)
    setFree('Storage', 50)
    expect(await planned('Disk', args)).toBe(result)
  })

  test('is one with snapshots, although another comes first by name', async () => {
    site.setRow('storage/pve2/NASAccess', { plugintype: 'lvm' })
    expect(await planned('Disk')).toMatch(/^NASAccess/)
    site.setRow('storage/pve2/Storage', { plugintype: 'rbd' })
    expect(await planned('Disk')).toMatch(/^Storage/)
    site.setRow('storage/pve2/Storage', { plugintype: 'nfs' })
    expect(await planned('Disk')).toMatch(/^Storage/)
  })

  test('is a local one, with a warning, only if no shared one is available', async () => {
    site.setRow('storage/pve2/NASAccess', { status: 'unknown' })
    expect(await planned('Disk')).toMatch(/^Storage/)
    site.setRow('storage/pve2/Storage', { status: 'unknown' })
    expect(await warningsFor()).toContain('local-lvm')
    expect((await site.queue()).order.placement?.storages).toEqual(['pve2/local-lvm'])
  })

  test('is refused with the free and the needed space', async () => {
    setFree('Storage', 50)
    expect((await site.say('disk:Storage:60G')).error?.says).toBe(
      'Storage Storage has 50 GiB free, and 60 GiB is needed.',
    )
  })
})
