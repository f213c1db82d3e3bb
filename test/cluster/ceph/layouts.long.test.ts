/** Whether a node or an OSD may stop, on layouts other than the one that `ceph setup` creates. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { insertDisk, pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { addPool } from '../../../src/simulator/ceph/create.ts'
import type { Bucket, Ceph, CephPool, CrushRule, Osd } from '../../../src/simulator/model/ceph.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
let ceph: Ceph
beforeEach(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph', speed: 0 })
  const { clock } = harness.sim.cluster
  clock.pause = clock.advance
  ceph = node(1).config.ceph!
  ceph.recoveryBytesPerSecond = 1024 ** 4
})
afterEach(() => harness.close())

const node = (number: number) => harness.sim.cluster.nodes[number - 1]!
const settle = () => harness.sim.cluster.clock.advance(60)
const say = (line: string, language = 'en') => harness.say(line, 'admin', language)
const textOf = async (line: string) => JSON.stringify(await say(line))
const refusalOf = async (line: string, language = 'en') => (await say(line, language)).error?.says

/** The first OSD of each node is an SSD, the second a hard disk. */
const classOf = ({ id }: Osd) => (id % 2 === 0 ? 'ssd' : 'hdd')
const bucket = (type: string, name: string): Bucket => ({ type, name })
const rule = (name: string, more: Partial<CrushRule>): CrushRule => ({
  name,
  root: 'default',
  failureDomain: 'host',
  ...more,
})

function addPoolWith(name: string, settings: Partial<CephPool>) {
  Object.assign(addPool(harness.sim.cluster, ceph, name, 32), settings)
}

function useShelves() {
  for (const osd of ceph.osds)
    osd.buckets = [bucket('root', 'default'), bucket('host', osd.node), bucket('shelf', `${osd.node}-shelf`)]
}

function useRootPerClass() {
  for (const osd of ceph.osds)
    osd.buckets = [bucket('root', classOf(osd)), bucket('host', `${osd.node}-${classOf(osd)}`)]
  for (const pool of ceph.pools) pool.rule = rule('fast', { root: 'ssd' })
  addPoolWith('slow', { rule: rule('slow', { root: 'hdd' }) })
}

function useDeviceClasses() {
  for (const osd of ceph.osds) osd.deviceClass = classOf(osd)
  for (const pool of ceph.pools) pool.rule = rule('fast', { deviceClass: 'ssd' })
}

describe.each([
  ['shelves below the hosts', useShelves],
  ['a root for each kind of disk', useRootPerClass],
])('with %s', (_, useTree) => {
  beforeEach(async () => {
    useTree()
    await settle()
  })

  test('a node may reboot while Ceph is healthy', async () => {
    expect(await textOf('node reboot pve1')).toContain('2 of 3 copies would remain')
  })

  test('after a disk has failed, the status names its node and no other node may stop', async () => {
    pullDisk(harness.sim.cluster, node(2), '/dev/sdb')
    await settle()
    expect(fieldOf(await say('ceph status'), 'OSDs down')).toContain('osd.2 (pve2)')
    expect(await refusalOf('node shutdown pve1')).toContain('degraded already')
  })

  test('a replacement is planned on the machine of the OSD, with the lines that Proxmox has no call for', async () => {
    expect(await textOf('ceph osd replace 0')).toMatch(/Replace osd.0 on pve1.*can neither destroy nor create/)
  })
})

describe('a pool with k=2 and m=1', () => {
  const addErasurePool = (more: Partial<CrushRule> = {}) => {
    addPoolWith('bulk', { dataChunkCount: 2, rule: rule('bulk', more) })
    return settle()
  }

  test('lets no node stop, and is named', async () => {
    await addErasurePool()
    expect(await refusalOf('node reboot pve1')).toContain('pool bulk would have 2 of 3 chunks and no redundancy')
    expect(await refusalOf('node reboot pve1', 'es')).toContain('2 de 3 fragmentos y ninguna redundancia')
    expect((await say('impact pve1')).state).toBe('failed')
  })

  test('keeps an OSD whose chunks have nowhere to go, but does not concern one of another class', async () => {
    useDeviceClasses()
    await addErasurePool({ deviceClass: 'hdd' })
    expect((await say('ceph osd replace 1')).error?.code).toBe('ceph-few-chunks')
    expect(await textOf('ceph osd replace 0')).toContain('one copy is missing')
  })

  test('is not promised three copies by `ceph plan`', async () => {
    await addErasurePool()
    expect(fieldOf(await say('ceph plan'), 'If a node fails')).toContain('depends on the pools')
  })
})

test('a pool with k=1 and m=2 lets a node stop, and the card counts chunks', async () => {
  addPoolWith('bulk', { dataChunkCount: 1, rule: rule('bulk', {}) })
  await settle()
  expect(await textOf('node reboot pve1')).toContain('pool bulk would have 2 of 3 chunks, 1 more than its data needs')
})

describe('with a pool on the one SSD of each node', () => {
  beforeEach(async () => {
    useDeviceClasses()
    await settle()
  })

  test('a replacement does not wait for the hard disk to take the data', async () => {
    expect(await textOf('ceph osd replace 0')).toContain('No other OSD can take the data')
  })

  test('a spare SSD is added first', async () => {
    insertDisk(harness.sim.cluster, node(1), '/dev/sdd')
    expect(await textOf('ceph osd replace 0')).toContain('first copies it to the new disk')
  })

  test('a spare hard disk does not replace the SSD', async () => {
    insertDisk(harness.sim.cluster, node(1), '/dev/sdd').type = 'hdd'
    expect(await textOf('ceph osd replace 0')).not.toContain('/dev/sdd')
    expect((await say('ceph osd replace 0 disk:sdd')).error?.code).toBe('ceph-disk-other-class')
  })
})

test('a rule that can put two copies on one node refuses a reboot and a replacement', async () => {
  addPoolWith('any', { rule: rule('by-osd', { failureDomain: 'osd' }) })
  await settle()
  for (const line of ['node reboot pve1', 'ceph osd replace 0'])
    expect(await refusalOf(line)).toContain('rule by-osd can put several copies or chunks of the Ceph pool any on pve1')
})

test('two host buckets of one machine below the same root refuse a reboot', async () => {
  for (const osd of ceph.osds) osd.buckets = [bucket('root', 'default'), bucket('host', `${osd.node}-${classOf(osd)}`)]
  await settle()
  expect(await refusalOf('node reboot pve1')).toContain('can put several copies')
})

test('an OSD whose host name is no node of the cluster refuses a reboot', async () => {
  ceph.osds[3]!.reportedHostname = 'localhost'
  await settle()
  expect(await refusalOf('node reboot pve1')).toContain('unknown on which node of the cluster osd.3 runs')
})

test('if the node that answers has no Ceph, the nodes of the OSDs are read from their disks', async () => {
  ceph.osds = ceph.osds.filter((osd) => osd.node !== 'pve1')
  ceph.monitors.shift()
  ceph.managers.shift()
  delete node(1).cephPackages
  ceph.osds[0]!.latencyMs = 400
  await settle()
  expect(fieldOf(await say('ceph status'), 'Slow OSDs')).toContain('osd.2 (pve2)')
})
