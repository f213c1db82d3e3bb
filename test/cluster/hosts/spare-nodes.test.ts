import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { ClusterOverviews } from '../../../src/app/bot/cluster-overviews.ts'
import { oncallFeature } from '../../../src/app/features/oncall/feature.ts'
import { readSpareNodes } from '../../../src/cluster/hosts/spare-nodes.ts'
import { postBrief } from '../../../src/features/health/brief.ts'
import { incidentCardState } from '../../../src/features/incidents/cards/incident-card.ts'
import { followWindows } from '../../../src/features/incidents/follow-windows.ts'
import { findMaintenance, labelMaintenance, listNodeWindows } from '../../../src/features/incidents/maintenance.ts'
import { isOpenEnded } from '../../../src/features/incidents/oncall/oncall.ts'
import { requireHealthy } from '../../../src/features/updates/cluster-checks.ts'
import { powerOn, shutDown } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { publishUpdates } from '../../../src/simulator/model/packages.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { until } from '../../until.ts'
import { sixNodes } from './six-nodes.ts'

let harness: CommandHarness
const say = (line: string) => harness.say(line, 'admin')
const config = () => harness.sim.cluster.nodes[0]!.config
const overviewLines = [
  'status',
  'down',
  'why pve5',
  'node list',
  'node status pve5',
  'ha status',
  'capacity',
  'impact',
  'recap',
  'storage list',
  'storage contents',
  'storage show Storage',
]

function addGuest(vmid: number, node: string): void {
  const keys = { name: `vm${vmid}`, memory: '512' }
  config().guests.set(vmid, { vmid, type: 'qemu', node, template: false, pending: {}, snapshots: [], keys })
}

async function listCalmLines(): Promise<string[]> {
  const calm: string[] = []
  for (const line of overviewLines) {
    if (['ok', 'info'].includes((await say(line)).state)) calm.push(line)
  }
  return calm
}

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: sixNodes(), speed: 0 })
  const { cluster } = harness.sim
  addGuest(100, 'pve1')
  config().ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
  await cluster.clock.advance(60)
  for (const node of cluster.nodes.slice(4)) shutDown(cluster, node, 'shutdown')
  await cluster.clock.advance(400)

  harness.incidents.begin('i-1', { kind: 'node.lost', node: 'pve5' })
  await say('oncall maintenance pve5 for:until-back')
  await say('oncall maintenance pve6 for:7d')
})
afterAll(() => harness.close())

test('no card warns of nodes that are off on purpose', async () => {
  expect(await listCalmLines()).toEqual(overviewLines)
  expect((await say('status')).fields).toContainEqual({ name: 'Off on purpose', value: 'pve5, pve6', tone: 'off' })
  expect(visibleText(await say('node check'))).not.toContain('OFFLINE')
  for (const line of ['task list', 'backup list', 'top'])
    expect(visibleText(await say(line)), line).not.toMatch(/Warning|offline|could not/)
  for (const line of ['oncall who', 'oncall maintenance'])
    expect(visibleText(await say(line))).toContain('the node is back')

  const checks = await harness.services.doctor.examine({ language: 'en', signal: new AbortController().signal })
  expect(checks.filter(({ found }) => found.includes('off on purpose')).map(({ verdict }) => verdict)).toEqual([
    'pass',
    'pass',
    'pass',
  ])

  const panel = new ClusterOverviews({
    ...harness.services,
    clusters: { names: ['main'], get: () => harness.reader },
    clusterOf: () => undefined,
  })
  expect(JSON.stringify(await panel.list('web:admin', 'web:general')).match(/isOffOnPurpose/g)).toHaveLength(2)
})

test('a window counts only in its own cluster', async () => {
  expect(await readSpareNodes({ proxmox: harness.reader, services: harness.services, cluster: 'other' })).toEqual([])
})

test('every card warns once a guest needs such a node', async () => {
  addGuest(105, 'pve5')
  onTestFinished(() => void config().guests.delete(105))
  expect(await listCalmLines()).toEqual([])
})

test('without a margin every card warns, and an update is refused', async () => {
  const qdevice = config().corosync!.qdevice!
  qdevice.isConnected = false
  onTestFinished(() => {
    qdevice.isConnected = true
  })
  expect(await listCalmLines()).toEqual([])
  expect((await say('node update pve3')).error?.code).toBe('update-node-offline')
})

// Its other findings make `status` warn from here on.
test('health misses no check of such a node', async () => {
  expect(visibleText(await say('health'))).not.toMatch(/pve[56]/)

  const cardCount = harness.outbox.keys.length
  await postBrief(
    harness.services,
    harness.reader,
    { cluster: 'main', target: 'web:general', language: 'en', tz: 'UTC' } as never,
    'run',
  )
  const { title } = harness.outbox.findCardAfter(cardCount)!.message
  expect(title).toContain('finding')
  expect(title).not.toMatch(/node|incident/)
})

test('an update skips the offline nodes, and stops if another one fails', async () => {
  const { cluster } = harness.sim
  for (const node of cluster.nodes) publishUpdates(cluster, node)

  expect((await say('node update pve3')).state).toBe('waiting')
  expect(visibleText(await say('node update'))).toContain('not updated: pve5, pve6')
  expect((await say('node update pve5')).error?.code).toBe('update-node-offline')
  await expect(requireHealthy(harness.proxmox, ['pve3'], 'en', ['pve5'])).rejects.toMatchObject({
    code: 'update-node-offline',
  })
})

test('a window covers a lost margin only if it has an end, and never a problem of Ceph', async () => {
  const incident = (await harness.incidents.get('i-1'))!
  const endless = harness.oncall.kept.windows[0]!
  const now = Date.now()
  const listMuted = (until: number): string[] =>
    ['ceph.degraded', 'quorum.margin', 'ceph.unavailable'].filter((kind) => {
      const problems = [...incident.problems, { key: kind, kind, at: incident.lastAt }]
      return findMaintenance({ ...incident, problems }, [{ ...endless, until }], now)
    })

  expect(listMuted(now + 1000)).toEqual(['quorum.margin'])
  expect(listMuted(endless.until)).toEqual([])
  expect(incidentCardState(labelMaintenance(incident, [endless], now))).toBe('info')
  expect(listNodeWindows([endless], 'main', now)).toEqual([])

  const list = vi.spyOn(harness.incidents, 'list').mockResolvedValue([labelMaintenance(incident, [endless], now)])
  onTestFinished(() => list.mockRestore())
  expect((await say('incident list')).state).toBe('info')
})

test('a window that was opened before the shutdown lasts until the node is back', async () => {
  const { cluster } = harness.sim
  const readEnd = async (): Promise<string | undefined> => {
    await cluster.clock.advance(300)
    await followWindows(harness.reader, harness.services, 'main')
    return (await say('oncall maintenance')).table?.rows.find((row) => row[1] === 'pve4')?.[2]
  }

  await say('oncall maintenance pve4 for:until-back')
  expect(await readEnd()).toMatch(/\d/)
  shutDown(cluster, cluster.nodes[3]!, 'shutdown')
  await cluster.clock.advance(300)
  const loops = createLoops()
  oncallFeature.startInWorker({
    runtime: { loops },
    services: harness.services,
    clusters: { get: () => harness.reader },
  } as never)
  await until(() => isOpenEnded(harness.oncall.kept.windows.at(-1)!), 'the worker to see the node off').finally(() =>
    loops.abort(),
  )
  expect(await readEnd()).toBe('the node is back')
  powerOn(cluster, cluster.nodes[3]!)
  expect(await readEnd()).toBeUndefined()
})
