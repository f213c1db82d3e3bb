/** Shutdowns that meet the limits of HA: four workers, 32 stops in a round, and a watchdog that needs quorum. */
import { expect, test } from 'vitest'
import { cutNetwork, powerOn, shutDown as shutDownNode } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import { inWholeRun, isWholeRun } from '../../../sample.ts'
import { until } from '../../../until.ts'
import { onBattery, onMains, openSimulator, openSite, textOf } from './site.ts'

const wholeRunTest = test.runIf(isWholeRun)

type Site = Awaited<ReturnType<typeof openSite>>

async function boot({ harness, cluster, waitUntilOff }: Site): Promise<void> {
  await waitUntilOff()
  harness.power.ups = onMains
  for (const node of cluster.nodes) powerOn(cluster, node)
  await cluster.clock.advance(300)
  await until(async () => (await harness.proxmox.reachableNodes().catch(() => [])).length === 3, 'the nodes')
}

const start = ({ installation }: Site) => installation.carryOut('cluster start', { crashes: false })

/** @returns a function that ends the refusals */
function refuseHaWrites({ harness: { proxmox } }: Site): () => void {
  const { updateHaResource } = proxmox
  proxmox.updateHaResource = (sid, params) => updateHaResource(sid, { ...params, digest: '0'.repeat(40) })
  return () => Object.assign(proxmox, { updateHaResource })
}

test.each(['8.4', ...inWholeRun('9.2')] as const)(
  'on %s, 70 HA guests on one node and a paused VM go down and come back',
  async (pve) => {
    const opened = await openSite(pve)
    const { harness, site, shutDown } = opened
    await harness.proxmox.updateHaResource('vm:101', { state: 'ignored' })
    await harness.proxmox.updateHaResource('vm:102', { state: 'stopped' })
    await harness.proxmox.updateHaResource('vm:105', { state: 'disabled' })
    await site.crowd('pve1', { count: 70, shutdownSeconds: 45 })
    const before = site.describe()
    site.halt('build', 'paused')
    harness.power.ups = onBattery()

    const { card } = await shutDown('ups')
    expect(card, textOf(card)).toMatchObject({ state: 'ok', title: 'Cluster main is shut down' })

    await boot(opened)
    expect(textOf(await harness.say('status', 'admin'))).toContain('is not undone yet')
    const started = await start(opened)

    expect(started.card.state, textOf(started.card)).toBe('ok')
    expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
    expect(site.describe()).toEqual(before)
  },
)

wholeRunTest('the start keeps what a person has set in HA since, and owes what it could not put back', async () => {
  const opened = await openSite('8.4')
  const { harness, site, shutDown, afterShutdownOf, readRecord } = opened
  harness.power.ups = onBattery()
  afterShutdownOf(105, () => {
    harness.power.ups = onMains
  })
  await shutDown('ups')
  await shutDown()
  await boot(opened)
  await harness.proxmox.updateHaResource('vm:101', { state: 'disabled' })

  const allowWrites = refuseHaWrites(opened)
  const first = await start(opened)
  expect(textOf(first.card)).toContain('disabled in HA since): ldap')
  expect(textOf(first.card)).toContain('would not recover them: ct:106, vm:102, vm:105.')

  allowWrites()
  await start(opened)
  expect(await readRecord()).toMatchObject({ phase: 'started', ignoredSids: [] })
  expect(site.describe().ha).toMatchObject({ 'vm:101': { requested: 'disabled' }, 'vm:102': { state: 'started' } })
  expect(site.describe().running).not.toHaveProperty('ldap')
})

test('an HA that refuses to ignore its guests is waited for while it stops them four at a time', async () => {
  const opened = await openSite('8.4')
  const { harness, site, shutDown, waitUntilOff, readRecord } = opened
  await site.crowd('pve1', { count: 32, shutdownSeconds: 45 })
  refuseHaWrites(opened)
  harness.power.ups = onBattery()

  const { card } = await shutDown('ups')
  await waitUntilOff()

  expect(card.state, textOf(card)).toBe('ok')
  expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
  expect(await readRecord()).toMatchObject({ haChange: 'guests-stopped', ignoredSids: [] })
})

async function openDisarmedCrowd(): Promise<Site> {
  const opened = await openSite()
  opened.cluster.secondsOnWithoutProxy = 0
  await opened.harness.proxmox.updateClusterOptions({ max_workers: 1 })
  await opened.site.crowd('pve2', { count: 70, shutdownSeconds: 1 })
  await opened.harness.proxmox.disarmHa('ignore')
  await opened.cluster.clock.advance(40)
  return opened
}

test('a disarmed node with many HA guests resets if all nodes get their command together', async () => {
  const { cluster, site } = await openDisarmedCrowd()
  for (const node of cluster.nodes) node.processes.clear()

  for (const node of cluster.nodes) shutDownNode(cluster, node, 'shutdown')
  await cluster.clock.advance(600)

  expect(site.resetNodes).toEqual(['pve2'])
})

test('such a node goes first, and the others keep its quorum', async () => {
  const { site, shutDown, waitUntilOff } = await openDisarmedCrowd()

  const { card } = await shutDown()
  await waitUntilOff()

  expect(card.state, textOf(card)).toBe('ok')
  expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
})

test('with a stuck manager, the card names the nodes that could not go first', async () => {
  const { harness, cluster, site, shutDown } = await openSite('8.4')
  for (const node of cluster.nodes) await cluster.ha!.control(node, 'pve-ha-crm', 'stop')
  harness.power.ups = onBattery()

  const { card } = await shutDown('ups')

  expect(card.title).toBe('Cluster main is not safely off: a node may reset itself. Check: pve2, pve3')
  expect(textOf(card)).toMatch(/pve1: no longer answers\npve2: .*watchdog may reset it/)
  expect(site.listKilled()).toEqual([])
})

test('on battery nothing waits for a VM that is halted, or for a lock that no task holds', async () => {
  const { harness, cluster, site, shutDown } = await openSite()
  const dayMs = 24 * 3600_000
  harness.power.findUpsRule = () => ({
    forceAfterMs: dayMs,
    runtimeLeftMs: 2 * dayMs,
    countdownMs: 0,
    stableForMs: 0,
  })
  harness.power.ups = onBattery({ runtimeSeconds: 500_000 })
  site.halt('build', 'io-error')
  site.halt('metrics', 'suspended')
  cluster.nodes[0]!.config.guests.get(104)!.lock = 'snapshot'
  await cluster.clock.advance(20)

  const { card } = await shutDown('ups')

  expect(textOf(card)).toContain('unsaved data is lost: build.')
  expect(textOf(card)).toContain('go down with their node: app.')
  expect(site.listNames('shut-down')).toContain('metrics')
})

test('on battery a person shuts down the nodes that answer, although they have no quorum', async () => {
  const { harness, cluster, shutDown } = await openSimulator({})
  for (const name of ['pve2', 'pve3']) cutNetwork(cluster, nodeByName(cluster, name)!)
  await cluster.clock.advance(30)
  harness.power.ups = onBattery()
  expect(textOf(await harness.say('cluster shutdown', 'admin'))).toContain('has no quorum, but the battery cannot wait')

  const { card } = await shutDown()

  expect(
    cluster.nodes.map(({ power }) => power),
    textOf(card),
  ).toEqual(['off', 'off', 'off'])
})
