/** Setups and replacements from the chat to the simulated cluster, with failures on the way. */
import { afterEach, expect, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmoxRoot } from '../../../src/proxmox/client.ts'
import { insertDisk, pullDisk, setMonitorBlocked } from '../../../src/simulator/ceph/controls.ts'
import { removeOsd } from '../../../src/simulator/ceph/create.ts'
import { installCeph } from '../../../src/simulator/ceph/install.ts'
import { addCeph, addCephGuests } from '../../../src/simulator/ceph-scenario.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { until } from '../../fixtures/test-installation.ts'
import { ProofInstallation } from '../../proof/proof-installation.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'

let proof: ProofInstallation
afterEach(async () => {
  await proof.close()
  expect(proof.faults).toEqual([])
})

const node = (i: number) => proof.installation.sim.cluster.nodes[i]!
const calls = () => proof.effects.map(({ call }) => call.replace(/\/nodes\/|\/ceph/g, ''))
const shown = (text: string) => until(async () => JSON.stringify(await proof.messages()).includes(text), text, 60_000)

async function open(disksPerNode: number) {
  proof = await ProofInstallation.open()
  proof.tempo = 20
  for (const { hardware } of proof.installation.sim.cluster.nodes) hardware.disks.length = 1 + disksPerNode
  return proof.installation.sim.cluster
}

async function openCeph(disksPerNode: number) {
  const sim = await open(disksPerNode)
  const ceph = addCeph(sim)
  addCephGuests(sim)
  await proof.settle()
  return { sim, ceph }
}

async function run(line: string) {
  await proof.stopWorker()
  return (await proof.runToEnd(await proof.order(line))).message
}

/** Disturbs the cluster when the job stores this step. */
function atStep(name: string, disturb: () => void) {
  proof.around = async (what, proceed) => {
    if (what === `step:${name}`) {
      disturb()
      await proof.settle()
    }
    return proceed()
  }
}

test('a monitor without quorum stops the setup before any disk is touched, and the same line continues it', async () => {
  const sim = await open(1)
  const line = 'ceph setup vms disks:sdb wipe:yes'
  // Let the job install Ceph on pve1 only, because each installation ends with a wait of four real seconds.
  for (const one of sim.nodes.slice(1)) installCeph(one, 'tentacle')
  node(1).hardware.disks[1]!.used = 'partitions'
  setMonitorBlocked(sim, node(2), true)
  expect(await run(line)).toMatchObject({ state: 'failed', error: { code: 'ceph-monitor-outside' } })
  expect(calls().at(-1)).toBe('POST pve3/mon/pve3')
  setMonitorBlocked(sim, node(2), false)
  await proof.settle()
  proof.effects.length = 0
  expect(await run(line)).toMatchObject({ state: 'ok', title: 'Ceph storage vms set up: 3 of 3 OSDs up' })
  expect(calls().join(', ')).toBe(
    'POST pve2/mgr/pve2, POST pve3/mgr/pve3, PUT pve2/disks/wipedisk, POST pve1/osd, POST pve2/osd, POST pve3/osd, POST pve1/pool',
  )
})

test('a disk that was swapped after the approval is not wiped', async () => {
  const { sim } = await openCeph(1)
  const disk = insertDisk(sim, node(0), '/dev/sdc')
  disk.used = 'partitions'
  atStep('check', () => {
    disk.serial = 'ANOTHER'
  })
  expect((await run('ceph setup disks:pve1:sdc wipe:yes')).error?.code).toBe('ceph-disk-changed')
  expect(calls()).toEqual([])
})

test('without a root worker the setup shows each line to paste and continues by itself', async () => {
  const sim = await open(1)
  await proof.redis.del(await proof.redis.keys('proof:rights*'))
  const { endpoints, ca, root } = proof.installation.sim
  const shell = createProxmoxRoot({
    cluster: 'main',
    endpoints,
    tls: { ca },
    auth: { root: { password: new Secret(root.password) } },
  })
  const asked = (name: string, line: string) =>
    until(
      async () =>
        (await proof.messages()).some(({ message }) => message.title.includes(name) && message.log?.includes(line)),
      line,
      60_000,
    )
  const end = run('ceph setup')
  for (const one of sim.nodes) {
    await asked(one.name, 'pveceph install --version tentacle --repository no-subscription')
    const request = (await proof.messages()).find(({ message }) => message.title.includes(one.name) && message.log)
    expect(request?.message.text).toContain('Quorum waits 60 minutes')
    installCeph(one, 'tentacle')
  }
  for (const { name } of sim.nodes) {
    await asked(name, 'pveceph osd create /dev/sdb')
    await shell.createOsd(name, { dev: '/dev/sdb' })
  }
  await shell.close()
  expect(await end).toMatchObject({ state: 'ok', title: 'Ceph storage ceph set up: 3 of 3 OSDs up' })
})

const removal = ['POST pve1/osd/0/out', 'POST pve1/stop', 'DELETE pve1/osd/0']

test.each([
  { osdCount: 6, disk: 'working' },
  { osdCount: 3, disk: 'dead' },
  ...inWholeRun({ osdCount: 6, disk: 'dead' }, { osdCount: 3, disk: 'working' }),
])(
  'of $osdCount OSDs, one with a $disk disk is replaced by the next disk that is inserted',
  async ({ osdCount, disk }) => {
    const { sim } = await openCeph(osdCount / 3)
    if (disk === 'dead') pullDisk(sim, node(0), '/dev/sdb')
    await proof.settle()
    const end = run('ceph osd replace 0')
    await shown('Swap the disk of osd.0')
    const { serial } = insertDisk(sim, node(0), '/dev/sdd')
    expect(await end).toMatchObject({ state: 'ok', title: 'osd.0 on pve1 replaced: all data has all its copies' })
    expect(JSON.stringify(await end)).toContain(serial)
    expect(calls().slice(-3)).toEqual([...removal.slice(1), 'POST pve1/osd'])
  },
)

test('with three OSDs and a spare disk, the new OSD is filled before the old one stops', async () => {
  const { sim } = await openCeph(1)
  insertDisk(sim, node(0), '/dev/sdc')
  expect((await run('ceph osd replace 0')).state).toBe('ok')
  expect(calls()).toEqual(['POST pve1/osd', ...removal])
})

test('an OSD in a custom bucket is destroyed by a pasted line, and the new one gets its class and bucket', async () => {
  const { sim, ceph } = await openCeph(1)
  for (const osd of ceph.osds) {
    osd.deviceClass = 'fast'
    osd.buckets = [
      { type: 'root', name: 'default' },
      { type: 'host', name: `${osd.node}-fast` },
    ]
  }
  for (const pool of ceph.pools)
    pool.rule = { name: 'fast', root: 'default', deviceClass: 'fast', failureDomain: 'host' }
  const old = ceph.osds[0]!
  insertDisk(sim, node(0), '/dev/sdc')

  const end = run('ceph osd replace 0')
  await shown('ceph osd crush set osd.3 0.87329 host=pve1-fast')
  expect(ceph.osds[3]).toMatchObject({ node: 'pve1', deviceClass: 'fast' })
  ceph.osds[3]!.buckets = old.buckets!
  await shown('ceph osd purge 0 ')
  removeOsd(ceph, old)

  expect((await end).state).toBe('ok')
  expect(calls()).toEqual(['POST pve1/osd', 'POST pve1/osd/0/out', 'POST pve1/stop'])
})

// Each request to the dead node waits for its real timeout.
test.runIf(isWholeRun)(
  'a setup that fails before Ceph is initialized names the nodes on which it is installed',
  async () => {
    const sim = await open(1)
    atStep('install', () => cutPower(sim, node(1)))
    const end = await run('ceph setup')
    expect(end.state).toBe('failed')
    expect(JSON.stringify(end)).toMatch(/Ceph is installed on pve1\..*unknown whether Ceph is installed on pve2/)
  },
)

test('when a second disk fails just before the OSD is destroyed, the OSD is put back into service', async () => {
  const { sim } = await openCeph(1)
  atStep('stop', () => pullDisk(sim, node(1), '/dev/sdb'))
  const end = await run('ceph osd replace 0')
  expect(end.error?.code).toBe('ceph-last-copy')
  expect(JSON.stringify(end)).toContain('osd.0 was not destroyed. It is up and in.')
  expect(calls()).not.toContain('DELETE pve1/osd/0')
})

test('a replacement that is cancelled during the recovery marks the OSD in again', async () => {
  const { ceph } = await openCeph(2)
  ceph.recoveryBytesPerSecond = 1024 ** 2
  const card = await proof.order('ceph osd replace 0')
  const end = proof.runToEnd(card)
  await shown('Wait until its data is on other OSDs')
  await proof.bot.say('admin', `job cancel ${card.message.job}`, 'general')
  expect(JSON.stringify(await end)).toContain('osd.0 was not destroyed. It is up and in.')
})
