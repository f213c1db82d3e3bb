import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ClusterEvent } from '../../src/core/cluster-events.ts'
import type { ExpectedChange } from '../../src/core/expected.ts'
import type { Message } from '../../src/core/message.ts'
import type { RunContext } from '../../src/core/worker.ts'
import { separateExpected } from '../../src/features/incidents/separate-expected.ts'
import type { SimEvent, SimNode } from '../../src/simulator/model/model.ts'
import { done, fieldOf, openHaHarness, runJob, warningsOf } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness
const host = (name: string): SimNode => harness.sim.cluster.nodes.find((one) => one.name === name)!

beforeAll(async () => {
  harness = await openHaHarness()
})
afterAll(() => harness.close())

const rowOf = ({ table }: Message, topic: string) => table?.rows.find(([name]) => name === topic)
const adviceOf = ({ fields }: Message, topic: string) => fields?.find(({ name }) => name === topic)?.value

test('node check compares each node with the requirements and says what to do', async () => {
  host('pve2').hardware.machine = 'ppc64le'
  host('pve3').hardware.iommu = false
  host('pve3').clockAhead = 300
  host('pve1').repositories = { 'no-subscription': true }
  const card = await harness.say('node check', 'viewer')
  expect(card).toMatchObject({ state: 'failed' })
  expect(rowOf(card, 'Architecture')).toEqual(['Architecture', 'FAIL', 'pve1, pve3: x86_64\npve2: ppc64le'])
  expect(adviceOf(card, 'Architecture')?.split('\n')).toEqual([
    'pve2: Use another server: Proxmox VE runs on 64-bit Intel and AMD only.',
    'Minimum / recommended: 64-bit (x86_64) / Intel EM64T or AMD64',
  ])
  expect(adviceOf(card, 'Virtualization')).toBeUndefined()
  expect([...new Set(card.table!.rows.map(([, result]) => result))]).toEqual(['FAIL', 'warning', 'pass'])
  expect(rowOf(card, 'Virtualization')).toMatchObject({ 1: 'pass', 2: 'all: Intel VT (vmx)' })
  expect(rowOf(card, 'PCI passthrough')).toMatchObject({
    1: 'warning',
    2: 'pve1, pve2: on\npve3: off or not available',
  })
  expect(rowOf(card, 'Clock')).toMatchObject({ 1: 'FAIL', 2: expect.stringMatching(/pve3: (299|300|301) s ahead/) })
  expect(rowOf(card, 'Memory')).toMatchObject({ 1: 'pass', 2: expect.stringContaining('pve1: 64 GiB, 192 MiB') })
  expect(rowOf(card, 'Boot disk')).toMatchObject({ 2: 'all: /dev/sda (ssd, 447.1 GiB)' })
  expect(rowOf(card, 'Updates')?.[2]).toContain('pve1: no subscription, no-subscription')
  expect(rowOf(card, 'Updates')?.[2]).toContain('pve2, pve3: enterprise without a subscription')
  expect(rowOf(card, 'Nodes and votes')).toMatchObject({ 1: 'pass', 2: 'all: 3 nodes, 3 votes' })
})

test('node check includes the configured hosts that are in no cluster', async () => {
  const lone = { name: 'pve4', online: true, standalone: 'measured', served: 0, promised: 0 }
  const status = { machine: 'x86_64', flags: ['lm', 'vmx'], memory: 64 * 1024 ** 3, version: '8.4.1', rootTotal: 90e9 }
  const alone = ['pve4', 'pve5'].map((name) => ({ name, endpoint: 'https://10.0.0.4:8006' }))
  harness.hosts.push(...alone)
  harness.lone = { hosts: [{ ...lone, status }], clocks: [{ pve1: 100, pve2: 100, pve3: 100, pve4: 190 }] }
  const card = await harness.say('node check', 'viewer')
  expect(card.text).toContain('In no cluster: pve4, pve5')
  expect(rowOf(card, 'Online')?.[2]).toContain('pve4: yes, in no cluster')
  expect(rowOf(card, 'Online')).toMatchObject({
    2: expect.stringContaining('pve5: not measured'),
  })
  expect(adviceOf(card, 'Online')).toContain('quorum worker --root')
  expect(rowOf(card, 'Version')).toMatchObject({ 1: 'FAIL', 2: expect.stringContaining('pve4: 8.4.1') })
  expect(rowOf(card, 'Clock')?.[2]).toContain('pve4: 90 s ahead')
  const one = await harness.say('node check pve4', 'viewer')
  expect(one.title).toContain('pve4')
  // If a host does not answer, the worker has no time left to read the clocks.
  harness.lone = { hosts: [], clocks: [{}, {}] }
  expect(rowOf(await harness.say('node check', 'viewer'), 'Clock')?.[2]).toMatch(/pve3: (299|300|301) s ahead/)
  harness.hosts.splice(-2)
  harness.lone = undefined
})

test('node check of one node in Spanish', async () => {
  const card = await harness.say('node check pve2', 'ana', 'es')
  expect(card.title).toMatch(/^Nodo pve2: \d+ fallas/)
  expect(rowOf(card, 'Arquitectura')).toMatchObject({ 2: 'ppc64le' })
})

/** `web` under HA, at home on pve1. */
async function underHa() {
  const { ha } = host('pve1').config
  ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started', comment: 'shop' } })
  const keys = { resources: 'vm:100', nodes: 'pve1:2,pve2:1' }
  ha.rules.set('home', { rule: 'home', type: 'node-affinity', order: 1, keys })
  await advanced(async () => (await harness.proxmox.haStatus()).some(({ state }) => state === 'started'))
}

async function advanced(isDone: () => Promise<boolean>) {
  for (let seconds = 0; !(await isDone()); seconds += 5) {
    if (seconds > 600) throw new Error('not within ten minutes of the simulated clock')
    await harness.sim.cluster.clock.advance(5)
  }
}

const placeOf = (vmid: number) => host('pve1').config.guests.get(vmid)?.node

test('node drain migrates the guests and lists those that stay; undrain enables failback again', async () => {
  await underHa()
  await harness.machine(103, 'own')
  const card = await harness.say('node drain pve1')
  expect(fieldOf(card, 'web (vm:100)')).toBe('→ pve2, live, by HA')
  expect(fieldOf(card, 'db (vm:101)')).toMatch(/^→ pve[23], live$/)
  expect(fieldOf(card, 'own (vm:103)')).toContain('scsi0 is on local storage')
  expect(fieldOf(card, 'Failback disabled')).toBe('vm:100. To enable it again: node undrain pve1')
  const { outcome } = await done(harness, 'node drain pve1')
  expect(outcome?.values).toMatchObject({ node: 'pve1', moved: 3 })
  expect(outcome?.warnings?.join()).toContain('"name":"own"')
  expect([100, 101, 102].map(placeOf)).not.toContain('pve1')
  const keys = () => host('pve1').config.ha.resources.get('vm:100')!.keys
  expect(keys()).toMatchObject({ failback: 0, comment: 'shop [quorum: failback off while pve1 is drained]' })
  await harness.sim.cluster.clock.advance(60)
  expect(placeOf(100)).toBe('pve2')

  expect((await done(harness, 'node undrain pve1')).outcome?.values).toEqual({ node: 'pve1' })
  expect(keys()).toMatchObject({ failback: 1, comment: 'shop' })
  await advanced(async () =>
    (await harness.proxmox.haStatus()).some(({ node, state }) => node === 'pve1' && state === 'started'),
  )
  expect((await harness.say('node undrain pve1')).error?.code).toBe('not-drained')
})

test('node network refuses to change the management interface, and changes the nodes one after another', async () => {
  const list = await harness.say('node network pve2', 'admin')
  expect(list.table?.rows).toContainEqual(['pve2', 'vmbr0', expect.stringContaining('bridge-ports eno1'), 'yes'])
  const refused = async (line: string) => (await harness.say(line, 'admin')).error?.code
  expect(await refused('node network pve2 vmbr0 mtu:9000')).toBe('network-carries')
  expect(await refused('node network pve2 vmbr1 type:bridge ports:eno1')).toBe('network-carries')
  expect(await refused('node network pve2 vmbr1 type:bridge ports:eno9')).toBe('network-no-port')
  expect(await refused('node network pve2,pve3 vmbr1 type:bridge address:10.0.0.1/24')).toBe('network-one-address')
  expect(await refused('node network pve1 vmbr1 type:bridge')).toBe('network-drain-first')
  const { error } = await harness.say('node network pve2 vmbr0 mtu:9000', 'admin')
  expect(error?.hint).toContain('`node network pve2 vmbr0 mtu:9000 console:true`')
  const consoled = await harness.say('node network pve2 vmbr0 mtu:9000 console:true', 'admin')
  expect(warningsOf(consoled).join()).toContain('carries the management or corosync address of pve2')
  await done(harness, 'node network pve2 vmbr0 mtu:9000 console:true', 'admin')
  // Proxmox drops the address of an interface if an update does not repeat it.
  const bridge = host('pve2').interfaces.find(({ iface }) => iface === 'vmbr0')
  expect(bridge).toMatchObject({ method: 'static', cidr: expect.stringContaining('172.16.1.'), mtu: '9000' })

  const card = await harness.say('node network pve2,pve3 vmbr1 type:bridge ports:eno2', 'admin')
  expect(fieldOf(card, 'pve2')).toBe('– → bridge, bridge-ports eno2')
  const { outcome } = await done(harness, 'node network pve2,pve3 vmbr1 type:bridge ports:eno2', 'admin')
  expect(outcome?.values).toEqual({ iface: 'vmbr1', nodes: 'pve2, pve3' })
  for (const name of ['pve2', 'pve3']) {
    expect(host(name).interfaces).toContainEqual(expect.objectContaining({ iface: 'vmbr1', bridge_ports: 'eno2' }))
    expect(host(name).pendingInterfaces).toBeUndefined()
  }
  expect(await refused('node network pve2,pve3 vmbr1 ports:eno2')).toBe('network-so-already')
  expect(await refused('node network pve2 vmbr2 type:bridge ports:eno2')).toBe('network-port-taken')

  host('pve2').pendingInterfaces = [...host('pve2').interfaces]
  expect(await refused('node network pve2 vmbr3 type:bridge')).toBe('network-pending')
  delete host('pve2').pendingInterfaces
  await done(harness, 'node network pve3 vmbr1 remove:true', 'admin')
  expect(host('pve3').interfaces.map(({ iface }) => iface)).not.toContain('vmbr1')
})

test('node network changes nothing if somebody else has created the interface in the meantime', async () => {
  const before = harness.enqueued.length
  const card = await harness.say('node network pve2,pve3 vmbr5 type:bridge', 'admin')
  expect(card.error).toBeUndefined()
  await harness.click(card.key, 'confirm', 'admin')
  host('pve2').interfaces.push({ iface: 'vmbr5', type: 'bond', method: 'manual', slaves: 'eno2', priority: 9 })
  await expect(runJob(harness, harness.enqueued[before]!)).rejects.toMatchObject({ code: 'network-changed' })
  expect(host('pve3').interfaces.map(({ iface }) => iface)).not.toContain('vmbr5')
  expect([host('pve2').pendingInterfaces, host('pve3').pendingInterfaces]).toEqual([undefined, undefined])
  host('pve2').interfaces = host('pve2').interfaces.filter(({ iface }) => iface !== 'vmbr5')
})

test('node network does not apply a change that somebody else has left pending in the meantime', async () => {
  const before = harness.enqueued.length
  const card = await harness.say('node network pve2 vmbr5 type:bridge', 'admin')
  await harness.click(card.key, 'confirm', 'admin')
  const theirs = host('pve2').interfaces.filter(({ iface }) => iface !== 'vmbr0')
  host('pve2').pendingInterfaces = theirs
  await expect(runJob(harness, harness.enqueued[before]!)).rejects.toMatchObject({ code: 'network-changed' })
  expect(host('pve2').pendingInterfaces).toEqual(theirs)
  delete host('pve2').pendingInterfaces
})

test('node network alerts nobody about a node that is offline while its network restarts', async () => {
  const before = harness.enqueued.length
  const card = await harness.say('node network pve2,pve3 vmbr6 type:bridge', 'admin')
  await harness.click(card.key, 'confirm', 'admin')
  let changes: readonly ExpectedChange[] = []
  const isExpected = (node: string) => {
    const shown = { card: 'c-1', target: 'web:ops', thread: 'c-1', language: 'en' } as const
    const expectation = { job: 'j-1', cluster: 'main', changes, shown, from: 0, until: 9, overBy: 9 }
    const about = { kind: 'node.lost', severity: 'critical' } as const
    const event: ClusterEvent = { ...about, node, cluster: 'main', key: node, at: '', seenAt: 1 }
    return (
      separateExpected([event], [expectation], { expectedProblems: [], problems: [], now: 1 }).unexpected.length === 0
    )
  }
  const whenApplied: boolean[][] = []
  const note = (event: SimEvent) => {
    const isApplied = event.kind === 'task' && event.task.type === 'srvreload' && event.task.endtime === undefined
    if (isApplied) whenApplied.push(['pve1', 'pve2', 'pve3'].map(isExpected))
  }
  harness.sim.cluster.listeners.add(note)
  const expectChanges = async (expected: readonly ExpectedChange[]) => {
    changes = expected
  }
  await runJob(harness, harness.enqueued[before]!, undefined, { expectChanges })
  harness.sim.cluster.listeners.delete(note)
  expect(whenApplied).toEqual([
    [false, true, false],
    [false, false, true],
  ])
})

test('node shutdown warns if the node cannot be powered on again', async () => {
  const told = async () => (await harness.say('node shutdown pve3', 'admin')).text
  expect(await told()).toContain('no Wake-on-LAN address')
  const { powerControl } = harness.powerDevices
  harness.powerDevices.powerControl = () => ({
    canCutPower: true,
    canCutNetwork: false,
    canCutStorage: false,
    restore: 'webhook',
  })
  expect(await told()).not.toContain('Wake-on-LAN')
  harness.powerDevices.powerControl = powerControl
})

test('node shutdown shows its effect on quorum, and node wake powers the node on again', async () => {
  const card = await harness.say('node shutdown pve3', 'admin')
  expect(card).toMatchObject({ state: 'waiting', title: 'Shut down node pve3' })
  const explained = await harness.say('node shutdown pve3 --explain', 'admin')
  expect(fieldOf(explained, 'Votes')).toContain('2 of 3 votes')
  expect(fieldOf(card, 'Shutdown policy')).toMatch(/^conditional: /)
  expect(card.text).toContain('One more failure then loses quorum.')
  expect(card.text).toContain('no Wake-on-LAN address')
  const down = await done(harness, 'node shutdown pve3', 'admin')
  expect(down.outcome?.values).toMatchObject({ node: 'pve3', now: 'left' })
  expect(host('pve3').power).toBe('off')
  const shutdown = harness.enqueued.at(-1)!

  const { powerControl } = harness.powerDevices
  harness.powerDevices.powerControl = () => ({
    canCutPower: false,
    canCutNetwork: false,
    canCutStorage: false,
    restore: 'wake',
  })
  await expect(done(harness, 'node wake pve3', 'operator')).rejects.toMatchObject({ code: 'no-wake-address' })
  harness.powerDevices.powerControl = powerControl
  host('pve3').wakeonlan = 'BC:24:11:00:00:03'
  const woken = await done(harness, 'node wake pve3', 'operator')
  expect(woken.outcome?.values).toEqual({ node: 'pve3', votes: 3, expected: 3 })

  // As after a crash, if Redis has lost everything that the job had stored.
  await expect(runAgain(harness, shutdown)).rejects.toMatchObject({ code: 'booted-since' })
  expect(host('pve3').power).toBe('on')
})

/** Runs a job again, as after a crash. */
function runAgain(harness: CommandHarness, order: CommandHarness['enqueued'][number]) {
  const job = { id: order.id, cluster: 'main', ordered: { node: order.node, at: order.since }, mayHaveSentWrite: true }
  return runJob(harness, order, undefined, { job } as unknown as Partial<RunContext<unknown, never>>)
}

test('node reboot lists the guests that will stop, and ends when the node is back', async () => {
  const before = host('pve1').bootedAt
  await harness.ended(await harness.proxmox.guestPower({ node: 'pve1', kind: 'qemu', vmid: 103 }, 'start'))
  const card = await harness.say('node reboot pve1', 'admin')
  expect(card.text).toContain('Not managed by HA, will stop: db, mail, own')
  const back = await done(harness, 'node reboot pve1', 'admin')
  expect(back.outcome?.values).toMatchObject({ now: 'back {"votes":3,"expected":3}' })
  const { bootedAt } = host('pve1')
  expect(bootedAt).toBeGreaterThan(before)

  // As after a crash, if Redis has lost everything that the job had stored.
  const again = await runAgain(harness, harness.enqueued.at(-1)!)
  expect(again.values).toEqual(back.outcome?.values)
  expect(host('pve1').bootedAt).toBe(bootedAt)
})

test('node reboot says that the node is back if only its certificate is not accepted', async () => {
  const before = harness.enqueued.length
  const card = await harness.say('node reboot pve3', 'admin')
  await harness.click(card.key, 'confirm', 'admin')
  const { clock, listeners } = harness.sim.cluster
  const replaceCertificate = ({ kind, node }: SimEvent) => {
    if (kind === 'power' && node.power === 'booting') node.lacksCertificate = true
  }
  listeners.add(replaceCertificate)
  const waitTwoMinutes = async (look: () => Promise<unknown>) => {
    for (let seconds = 0; seconds < 120; seconds += 10) {
      const value = await look()
      if (value !== undefined) return value
      await clock.advance(10)
    }
    return undefined
  }
  const pollUntil = waitTwoMinutes as RunContext<unknown, never>['pollUntil']
  const end = runJob(harness, harness.enqueued[before]!, undefined, { pollUntil })
  await expect(end).rejects.toMatchObject({ code: 'node-without-api' })
  listeners.delete(replaceCertificate)
  delete host('pve3').lacksCertificate
})

test('node update-check lists the updates and the nodes that could not refresh their lists', async () => {
  host('pve1').repositories = { 'no-subscription': true }
  host('pve2').repositories = { 'no-subscription': true }
  delete host('pve3').repositories
  host('pve1').updates = [
    { name: 'vim', old: '9.0', version: '9.1', origin: 'Debian' },
    { name: 'proxmox-kernel-6.17', old: '6.17.4', version: '6.17.9', origin: 'Proxmox' },
  ]
  const { outcome } = await done(harness, 'node update-check')
  expect(outcome?.values).toEqual({ count: 'atLeast {"updates":2}' })
  expect(outcome?.fields?.map(({ value }) => value)).toEqual([
    'some {"count":2,"names":"proxmox-kernel-6.17 6.17.4 → 6.17.9, vim 9.0 → 9.1"}',
    'none',
    'unknown',
  ])
  expect(outcome?.warnings).toEqual([expect.stringMatching(/^failed .*pve3.*401/), 'kernel {"node":"pve1"}'])
})
