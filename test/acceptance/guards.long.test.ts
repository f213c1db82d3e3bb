import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { PveFault } from '../../src/simulator/base/fault.ts'
import { Reply } from '../../src/simulator/base/reply.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { addAnswer, type CallShapes, compareShapes } from './call-shapes.ts'
import { cleanCluster } from './clean.ts'
import { anyMark, tag } from './marks.ts'
import { describePlan, planRun, requireFullView, type Wishes } from './plan.ts'
import { decideOutcome } from './report.ts'
import { readSite } from './site.ts'
import { comparePredictions } from './steps/impact.ts'
import { openTerminal } from './terminal.ts'
import { openTestCluster } from './test-cluster.ts'
import { judge } from './verdict.ts'
import { Witness } from './witness.ts'

const terminal = openTerminal('en')
let used: Awaited<ReturnType<typeof openTestCluster>>
let close = async () => {}

beforeAll(async () => {
  used = await openTestCluster((onEnd) => (close = onEnd), { speed: 100 })
})
afterAll(() => close())

const planFor = (folder: string, wishes: Wishes) =>
  planRun(readSite({ folder }, { PVE_ROOT_PASSWORD: 'x' }, terminal), wishes, terminal)

test.each([
  ['pve1', /No drill on pve1.*payroll/],
  ['pve3', /No drill on pve3.*intranet/],
  ['pve9', /no node "pve9".*pve1, pve2, pve3/],
])('a drill on %s is refused', async (drill, reason) => {
  await expect(planFor(used.folder, { drill })).rejects.toThrow(reason)
})

test('a missing privilege is named at each step that needs it', async () => {
  const role = used.config.access.roles.get('Quorum')!
  used.withhold('Sys.Console')
  onTestFinished(() => void role.add('Sys.Console'))

  const plan = describePlan(await planFor(used.folder, { drill: 'pve2' }), terminal)

  expect(plan.match(/\(skipped.*/g)).toEqual(Array(4).fill('(skipped. Missing: Sys.Console.)'))
  expect(plan).not.toContain('WILL BE SHUT DOWN')
})

test('a host joins only with its fingerprint, and two votes get no HA', async () => {
  const { sim, folder } = await openTestCluster(onTestFinished, { scenario: 'empty' })
  const planJoin = (fingerprint: string) =>
    planFor(folder, { join: true, host: [sim.endpoints[1]!], fingerprint: [fingerprint] })

  await expect(planJoin(sim.fingerprints[2]!)).rejects.toThrow('--fingerprint')
  expect(describePlan(await planJoin(sim.fingerprints[1]!), terminal)).toMatch(/HA group.*skipped.*a third vote/)
})

test('a QDevice is the third vote only while it casts it', async () => {
  const { sim, folder } = await openTestCluster(onTestFinished, { scenario: 'pair' })
  const lacksThirdVote = async () => (await planFor(folder, {})).survey.lacks.has('thirdVote')
  expect(await lacksThirdVote()).toBe(false)

  const withoutVote = new Reply({ State: 'Connected', 'Last poll call': '2026-12-31T17:04:41' })
  sim.cluster.intercept = async ({ path }, carryOut) => (path.endsWith('/qdevice') ? withoutVote : carryOut())

  expect(await lacksThirdVote()).toBe(true)
})

test('a run removes only its own guests, and --clean those of every run, but none without the tag', async () => {
  const witness = new Witness(readSite(used, {}, terminal))
  const clean = async (mark: string) =>
    (await cleanCluster(witness, { mark }, (error) => expect.fail(String(error)))).marked.map(({ name }) => name)
  const add = (vmid: number, name: string, tags: string) =>
    addGuest(used.sim.cluster, { vmid, name, node: 'pve1', state: 'running', keys: { tags } })
  add(202, `${tag}-cccccc-iso`, 'mine')
  const before = used.readState()
  add(200, `${tag}-aaaaaa-iso`, tag)
  add(201, `${tag}-bbbbbb-iso`, tag)

  expect(await clean(`${tag}-aaaaaa`)).toEqual([])
  expect([200, 201].filter((vmid) => used.config.guests.has(vmid))).toEqual([201])

  expect(await clean(anyMark)).toEqual([`202 (${tag}-cccccc-iso)`])
  expect(used.readState()).toEqual(before)
})

test('a storage that cannot be read is reported and keeps its VM, and the others are removed', async () => {
  const { cluster } = used.sim
  const mark = `${tag}-dddddd`
  for (const [vmid, storage] of [
    [300, 'Storage'],
    [301, 'local-lvm'],
  ] as const) {
    addGuest(cluster, {
      vmid,
      name: `${mark}-${vmid}`,
      node: 'pve1',
      state: 'stopped',
      keys: { tags: tag, scsi0: `${storage}:vm-${vmid}-disk-0` },
    })
  }
  cluster.intercept = ({ path }, carryOut) =>
    path.endsWith('/Storage/content') ? Promise.reject(new PveFault(500, 'not online')) : carryOut()
  onTestFinished(() => void delete cluster.intercept)

  const { marked } = await cleanCluster(new Witness(readSite(used, {}, terminal)), { mark }, () => {})

  expect(marked.map(({ name }) => name)).toEqual([`300 (${mark}-300)`, 'pve1/Storage'])
})

test("a read of the suite's own is repeated once", async () => {
  const witness = new Witness(readSite({ folder: used.folder }, {}, terminal))
  const failRequests = (count: number) => {
    used.sim.cluster.intercept = async (_call, carryOut) => {
      if (count-- > 0) throw new PveFault(596, 'Connection timed out')
      return carryOut()
    }
  }
  onTestFinished(() => void delete used.sim.cluster.intercept)
  const endpointCount = witness.site.endpoints.length

  failRequests(endpointCount)
  expect(await witness.readVersion()).toMatch(/^9\.2/)

  failRequests(2 * endpointCount)
  await expect(witness.readVersion()).rejects.toThrow('got 596')
})

test.each([
  { seen: 'one VM on its node and one in recovery', ranOn: { 100: ['pve2'] }, inRecovery: ['vm:101'], wrong: 0 },
  { seen: 'a VM on another node', ranOn: { 100: ['pve1'] }, inRecovery: ['vm:101'], wrong: 1 },
  { seen: 'a VM on two nodes', ranOn: { 100: ['pve2', 'pve1'] }, inRecovery: ['vm:101'], wrong: 1 },
  { seen: 'a VM run that was to stay down', ranOn: { 100: ['pve2'], 101: ['pve1'] }, inRecovery: ['vm:101'], wrong: 1 },
  { seen: 'no attempt to recover anything', ranOn: {}, inRecovery: [], wrong: 2 },
])('a drill that saw $seen finds $wrong wrong predictions', ({ ranOn, inRecovery, wrong }) => {
  const predictions = [{ vmid: 100, outcome: 'moves', node: 'pve2' } as const, { vmid: 101, outcome: 'down' } as const]
  const nodesByVmid = new Map(Object.entries(ranOn).map(([vmid, nodes]) => [Number(vmid), new Set(nodes)]))
  const outage = { wasSeen: true, nodesByVmid, sidsInRecovery: new Set(inRecovery) }
  const compare = () => comparePredictions({ predictions, note: () => {} }, outage)

  if (wrong === 0) expect(compare).not.toThrow()
  else expect(compare).toThrow(`does not confirm ${wrong} of 2`)
})

test('a read token that cannot see every guest is refused', async () => {
  const site = readSite(used, {}, terminal)
  await requireFullView(site, terminal)

  used.sim.cluster.intercept = async () => new Reply({ '/vms': { 'VM.Audit': 0 } })
  onTestFinished(() => void delete used.sim.cluster.intercept)

  await expect(requireFullView(site, terminal)).rejects.toThrow('PVEAuditor')
})

test.each<[Message, boolean, string]>([
  [{ state: 'ok', title: 'Moved to pve2' }, false, 'The card claims success, but Proxmox does not show that it runs.'],
  [{ state: 'failed', title: 'Not moved to pve2' }, true, 'Proxmox shows the result, but the card says: failed.'],
  [
    { state: 'warning', title: 'Cancelled: move to pve2' },
    true,
    'Proxmox shows the result, but the card says: warning.',
  ],
  [{ state: 'ok', title: 'Moved to pve21' }, true, 'The card does not name the node.'],
])('the card %j fails its step', (card, isRunning, reason) => {
  expect(() => judge(card, { 'it runs': isRunning }, { 'the node': 'pve2' })).toThrow(reason)
})

test('a run with a skipped step has not passed', () => {
  const step = { name: 'iso', seconds: 0, note: '' } as const

  expect(
    decideOutcome([
      { ...step, verdict: 'passed' },
      { ...step, verdict: 'skipped' },
    ]),
  ).toBe('incomplete')
})

function shapeOf(path: string, data: unknown, status = 200) {
  const shapes: CallShapes = new Map()
  addAnswer(shapes, { method: 'GET', path, status, body: JSON.stringify({ data }) })
  return shapes
}

test.each([
  ['/access/permissions?path=/pool/sales', { '/pool/sales': { 'VM.Audit': 1 } }],
  [
    '/cluster/ha/status/manager_status',
    { manager_status: { node_status: { sales: 'online' }, node_request: { sales: {} } } },
  ],
  ['/nodes/sales/qemu/100/migrate', { not_allowed_nodes: { sales: {} }, allowed_nodes: ['sales'] }],
  ['/nodes/sales/storage/sales/content/sales:iso/sales.iso', { path: '/mnt/sales' }],
  ['/sales', null],
])('the shape of %s has no name', (path, data) => {
  expect([...shapeOf(path, data)].flatMap(([call, features]) => [call, ...features]).join()).not.toContain('sales')
})

test('another status, field or type is a difference, and another value is none', () => {
  const compare = (data: unknown, status?: number) =>
    compareShapes(shapeOf('/nodes/a/status', data, status), shapeOf('/nodes/b/status', { uptime: 1 })).differences

  expect(compare({ uptime: 2 })).toEqual([])
  expect(compare(null, 595)).toMatchObject([{ call: 'GET /nodes/{node}/status', onlyHere: ['status 595'] }])
  expect(compare({ uptime: '1', idle: 0 })).toMatchObject([
    { onlyHere: ['idle: number', 'uptime: string'], onlySimulated: ['uptime: number'] },
  ])
})
