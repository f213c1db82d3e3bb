/** What `ceph plan`, `ceph setup` and `ceph osd replace` say before anything is changed. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterEach, describe, expect, onTestFinished, test } from 'vitest'
import { judgeCardSpeed, usableBytes } from '../../../src/cluster/ceph/setup/sizing.ts'
import type { SurveyedNode } from '../../../src/cluster/ceph/setup/survey.ts'
import { fillPool, insertDisk, pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { installCeph } from '../../../src/simulator/ceph/install.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { sixNodes } from '../hosts/six-nodes.ts'

let harness: CommandHarness
const node = (i: number) => harness.sim.cluster.nodes[i]!
const say = (line: string, language = 'en') => harness.say(line, 'admin', language)
const textOf = async (line: string, language = 'en') => JSON.stringify(await say(line, language))
const codeOf = async (line: string) => (await say(line)).error?.code

async function open(disksPerNode: number, options: SimOptions = {}) {
  harness = await CommandHarness.open(options)
  for (const { hardware } of harness.sim.cluster.nodes) hardware.disks.length = 1 + disksPerNode
  return harness.sim.cluster
}

test('a node holds one copy, so a large node cannot make up for small ones', () => {
  const usable = (...sizes: number[]) => usableBytes(sizes.map((sizeBytes, i) => ({ node: `pve${i}`, sizeBytes })))
  expect([usable(6, 6), usable(6, 6, 6), usable(2, 6, 60), usable(6, 6, 6, 6), usable(6, 6, 6, 60)]).toEqual([
    0, 6, 2, 8, 9,
  ])
})

test.each([
  ['NetXtreme BCM5720 Gigabit Ethernet PCIe', 'slow'],
  ['RTL8125 2.5GbE Controller', 'slow'],
  ['82599ES 10-Gigabit SFI/SFP+ Network Connection', 'fast'],
  ['MT27800 Family [ConnectX-5]', 'fast'],
  ['Virtio network device', 'unknown'],
])('the card %s counts as %s', (name, speed) => {
  expect(judgeCardSpeed({ cardNames: [name] } as SurveyedNode)).toBe(speed)
})

describe('on a cluster', () => {
  afterEach(() => harness.close())

  test('the plan gives space, losses and memory, and recommends what fits', async () => {
    await open(1)
    const card = await say('ceph plan')
    expect(card).toMatchObject({ title: 'Recommended: Ceph', actions: [{ line: 'ceph setup' }] })
    expect(JSON.stringify(card)).toMatch(
      /Corosync also uses.*894.3 GiB with 3 copies \(2.62 TiB raw\).*only 2 copies.*needs 4.87 GiB/,
    )
    node(1).hardware.memory = 6 * 1024 ** 3
    expect(await textOf('ceph plan')).toMatch(/shared storage that you have.*Too little memory.* on pve2/)
    for (const name of [...node(0).config.storages.keys()]) node(0).config.storages.delete(name)
    expect(await textOf('ceph plan nodes:pve1,pve3', 'es')).toMatch(/ZFS con replicación.*al menos 3 nodos, no 2/)
  })

  test('with a node off the plan lists the disks of the others and recommends nothing', async () => {
    const cluster = await open(1)
    cutPower(cluster, node(2))
    await cluster.clock.advance(60)
    const card = await say('ceph plan')
    expect(card.title).toBe('No recommendation while pve3 is offline')
    expect(card.table?.rows.map(([name]) => name)).toEqual(['pve1', 'pve1', 'pve2', 'pve2'])
    expect(card.actions).toMatchObject([{ line: 'why pve3' }])
    expect((await say('ceph plan', 'es')).text).toContain('Se desconocen los de pve3.')
  })

  test('with a node off, a plan for the others is offered if they are enough for three copies', async () => {
    const cluster = await open(0, { scenario: sixNodes() })
    cutPower(cluster, node(5))
    await cluster.clock.advance(60)
    const { actions } = await say('ceph plan')
    expect(actions).toMatchObject([{ line: 'why pve6' }, { line: 'ceph plan nodes:pve1,pve2,pve3,pve4,pve5' }])
  })

  test('a disk with partitions is used only if it is named and another person approves', async () => {
    await open(1)
    node(1).hardware.disks[1]!.used = 'partitions'
    expect(await codeOf('ceph setup disks:sdb')).toBe('ceph-disk-has-data')
    expect(await codeOf('ceph setup disks:sda wipe:yes')).toBe('ceph-disk-in-use')
    const card = await say('ceph setup disks:pve1:sdb,PVE2:/dev/sdb,pve3:sdb wipe:yes')
    expect(JSON.stringify(card)).toContain(
      `will be lost:\\npve2: /dev/sdb (894.3 GiB, S/N ${node(1).hardware.disks[1]!.serial})`,
    )
    const { message } = await harness.click(card.key, 'confirm', 'admin')
    expect(message.actions?.map(({ id }) => id)).toContain('approve')
    expect(harness.enqueued).toEqual([])
  })

  test('unsuited disks and wrong arguments are refused', async () => {
    await open(2)
    node(0).hardware.disks[2]!.serial = node(1).hardware.disks[2]!.serial
    node(2).hardware.disks[2]!.health = 'FAILED'
    expect(await textOf('ceph plan')).toMatch(/several nodes see it.*failing/)
    expect(await textOf('ceph setup')).not.toContain('sdc')
    const errors = {
      'disks:sdc': 'ceph-disk-unsuited',
      'disks:,': 'ceph-unknown-disk',
      'nodes:pve1,pve2,pve2': 'ceph-few-nodes',
      'nodes:pve9': 'unknown-node',
      'network:10.9.9.0/24': 'ceph-no-address',
      'network:fast': 'ceph-bad-network',
      '1pool': 'ceph-bad-name',
    }
    for (const [given, code] of Object.entries(errors)) expect(await codeOf(`ceph setup ${given}`), given).toBe(code)
  })

  test('a disk past its rated life is not chosen', async () => {
    await open(2)
    node(2).hardware.disks[2]!.wearout = -12
    expect(await codeOf('ceph setup disks:sdc')).toBe('ceph-disk-unsuited')
    expect(await textOf('ceph setup')).not.toContain('pve3: /dev/sdc')
  })

  test.each([
    ['9.2', '', 'tentacle'],
    ['9.2', 'release:Squid', 'squid'],
    ['8.4', '', 'squid'],
    ['8.4', 'release:18', 'reef'],
    ['7.2', '', 'pacific'],
  ] as const)('on Proxmox %s, `ceph setup %s` installs %s', async (version, given, release) => {
    await open(1, { pve: version })
    expect(await textOf(`ceph setup ${given}`)).toContain(`pveceph install --version ${release}`)
  })

  test('a release that Proxmox does not offer is refused with those that it does', async () => {
    await open(1)
    expect((await say('ceph setup release:reef')).error?.says).toContain('It offers: squid, tentacle.')
  })

  test('an interrupted setup continues with the release that is installed', async () => {
    await open(1)
    installCeph(node(0), 'squid')
    expect(await textOf('ceph setup')).toContain('pve2, pve3: pveceph install --version squid')
    expect(await codeOf('ceph setup release:tentacle')).toBe('ceph-other-release')
  })

  test('a node that the root worker does not trust is refused in the plan of a setup and of a replacement', async () => {
    const sim = await open(1)
    harness.hasRootWorker = true
    harness.rootProblems = [{ node: 'pve2', code: 'root-untrusted' }]
    expect(await codeOf('ceph setup')).toBe('root-untrusted')
    addCeph(sim)
    expect(await codeOf('ceph osd replace 1')).toBe('root-untrusted')
  })

  test('on a running Ceph a setup only adds new disks, and never changes the network', async () => {
    const sim = await open(1)
    addCeph(sim)
    expect((await say('ceph setup disks:sdb')).title).toContain('vms is already set up')
    expect(await codeOf('ceph setup network:0.0.0.0/0')).toBe('ceph-other-network')
    insertDisk(sim, node(0), '/dev/sdc')
    expect((await textOf('ceph setup --explain')).match(/pveceph \w+/g)).toEqual(['pveceph osd'])
  })

  test("a new disk on a node outside of Ceph's cluster network is refused", async () => {
    const sim = await open(1)
    addCeph(sim).clusterNetwork = '10.77.0.0/24'
    insertDisk(sim, node(1), '/dev/sdc')
    expect((await say('ceph setup')).error?.says).toBe('Node pve2 has no IPv4 address in 10.77.0.0/24.')
  })

  test('a blueprint is checked for its release and for the access of the root worker', async () => {
    await open(1)
    const folder = mkdtempSync(`${tmpdir()}/blueprints-`)
    onTestFinished(() => rmSync(folder, { recursive: true }))
    harness.blueprints = folder
    writeFileSync(`${folder}/old.yaml`, 'storage: [{ id: vms, type: ceph, release: reef }]')
    writeFileSync(`${folder}/new.yaml`, 'storage: [{ id: vms, type: ceph }]')
    harness.hasRootWorker = true
    harness.rootProblems = [{ node: 'pve2', code: 'root-untrusted' }]

    expect((await say('blueprint apply old')).error?.says).toContain('It offers: squid, tentacle.')
    expect((await say('blueprint apply new')).error?.says).toMatch(/certificate.*pve2|pve2.*certificate/)
  })

  test('the plan warns of a repository that a node cannot read', async () => {
    await open(1)
    node(1).repositories = { enterprise: true }
    expect(await textOf('ceph setup')).toContain('pve2 has no active subscription')
  })

  test('a blueprint is refused before any join if it has two nodes or keys of another storage type', async () => {
    await open(1, { scenario: 'azuay' })
    expect((await say('ceph plan')).title).toBe('Recommended: create the cluster first')
    const folder = mkdtempSync(`${tmpdir()}/blueprints-`)
    onTestFinished(() => rmSync(folder, { recursive: true }))
    harness.blueprints = folder
    writeFileSync(
      `${folder}/two.yaml`,
      'cluster: { name: c, first: pve1, join: [pve2] }\nstorage: [{ id: vms, type: ceph, disks: [pve1:sdb] }]',
    )
    writeFileSync(
      `${folder}/keys.yaml`,
      'storage: [{ id: vms, type: ceph, wipe: true }, { id: dir, type: dir, path: /x, disks: [sdb] }]',
    )
    expect((await say('blueprint apply two')).error?.says).toContain('at least 3 nodes, not 2')
    expect(await textOf('blueprint check keys')).toMatch(/storage\[0\].wipe.*storage\[1\].disks/)
  })

  test('with three OSDs a replacement warns of the missing copy, and refuses when fewer would remain', async () => {
    const sim = await open(1)
    addCeph(sim)
    expect(await textOf('ceph osd replace osd.2')).toContain('one copy is missing')
    expect(await codeOf('ceph osd replace 9')).toBe('ceph-unknown-osd')
    pullDisk(sim, node(0), '/dev/sdb')
    await sim.clock.sleep(30)
    expect(await codeOf('ceph osd replace 2')).toBe('ceph-last-copy')
    expect(await textOf('ceph osd replace 0')).toContain('not detected')
    expect(await textOf('ceph plan')).not.toContain('No data is lost')
    pullDisk(sim, node(1), '/dev/sdb')
    await sim.clock.sleep(30)
    for (const id of [0, 1, 2]) expect(await codeOf(`ceph osd replace ${id}`)).toBe('ceph-last-copy')
  })

  test.each([0.6, 1])('a pool that is %d full keeps its OSD until a new disk can take the data', async (usedRatio) => {
    const sim = await open(2)
    addCeph(sim)
    fillPool(sim, 'vms', usedRatio)
    expect(await codeOf('ceph osd replace 0')).toBe('ceph-no-room')
    const disk = insertDisk(sim, node(0), '/dev/sdd')
    expect(await textOf('ceph osd replace 0')).toContain('first copies it to the new disk')
    disk.size /= 2
    expect(await codeOf('ceph osd replace 0 disk:sdd')).toBe('ceph-disk-too-small')
  })
})
