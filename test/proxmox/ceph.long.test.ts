/** What a real Proxmox answered about Ceph, given out again by a server to the real client. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { UserError } from '../../src/core/errors.ts'
import { createProxmox } from '../../src/proxmox/client.ts'
import type { Method } from '../../src/proxmox/errors/errors.ts'
import { explain, explainLine } from '../../src/proxmox/explain.ts'
import { readAnswer } from '../../src/proxmox/http/answer.ts'
import { toMessageError } from '../../src/syntax/error-message.ts'
import { en } from '../../src/text/en.ts'
import { es } from '../../src/text/es.ts'
import { dataOf, type Recording, readRecordings } from '../simulator/replay.ts'
import { createAuthority, startNode, type TestNode } from './server.ts'

const recordings = readRecordings('ceph.jsonl.gz')
const named = (name: string) => recordings.find((one) => one.name === name)!

let node: TestNode
let pve: ReturnType<typeof createProxmox>
beforeAll(async () => {
  const authority = await createAuthority()
  node = await startNode(authority)
  pve = createProxmox({
    cluster: 'main',
    endpoints: [node.url],
    auth: { token: { id: 'quorum@pve!bot', secret: 'x' } },
    tls: { ca: authority.ca },
  })
})
afterAll(() => Promise.all([pve.close(), node.close()]))

/** The list of OSDs comes with a second request, for their nodes. */
function given(name: string) {
  node.answer((request, response) => {
    const { status, reason, body } = named(
      request.url?.endsWith('/cluster/ceph/metadata') ? 'node-lost.metadata' : name,
    )
    response.writeHead(status, reason).end(JSON.stringify(body))
  })
  return pve
}

test.each([
  ['status', 'cephState'],
  ['osd', 'cephOsds'],
  ['mon', 'cephMonitors'],
  ['mgr', 'cephManagers'],
  ['pool', 'cephPools'],
  ['cfg/raw', 'cephConfig'],
] as const)('every recorded answer of ceph/%s can be read', async (end, call) => {
  const answers = recordings.filter(
    ({ method, path, status }) => method === 'GET' && status === 200 && path.endsWith(`/ceph/${end}`),
  )
  expect(answers.length).toBeGreaterThan(5)
  for (const { name } of answers) await expect(given(name)[call]('pve1'), name).resolves.toBeDefined()
})

test.each([
  ['before-install', 'not-installed'],
  ['installed-not-inited', 'not-initialized'],
  ['inited-no-mon', 'no-monitor'],
  ['no-quorum', 'no-quorum'],
])('the error of the status %s means %s', async (name, state) => {
  expect(await given(`${name}.node-status`).cephState('pve1')).toEqual({ state })
})

test('a missing privilege is not taken for a state of Ceph', async () => {
  await expect(given('perm.running.status.none').cephState('pve1')).rejects.toMatchObject({ status: 403 })
})

test('the answers keep their meaning', async () => {
  expect(await given('node-lost.status.04-after-44s').cephState('pve1')).toMatchObject({
    status: {
      checks: [{ code: 'MON_DOWN' }, { code: 'PG_DEGRADED' }],
      monitors: [{ isInQuorum: true }, { isInQuorum: true }, { isInQuorum: false }],
      upOsdCount: 2,
      degradedRatio: expect.closeTo(1 / 3),
    },
  })
  expect(await given('osd.stop.osd-list').cephOsds('pve1')).toMatchObject([
    { id: 0, totalBytes: 12 * 2 ** 30 },
    { isUp: true },
    { node: 'pve3', isUp: false, isIn: true, totalBytes: 0 },
  ])
  expect(await given('flags.put.flags').cephFlags()).toEqual(['noout', 'norebalance'])
  expect(await given('golden.01-versions').cephVersions()).toMatchObject({ pve1: '16.2.15' })
  expect(await given('golden.16-cfg-raw').cephConfig('pve1')).toMatchObject({ public_network: '10.99.0.0/24' })
  expect(
    await given('osd.stop.safety-second').cephSafety('pve1', { service: 'osd', id: 1, action: 'stop' }),
  ).toMatchObject({ isSafe: false })
})

/** The error that people get for a call or a task; undefined if it succeeded. */
function explanationOf(one: Recording) {
  try {
    const answer = { ...one, endpoint: 'pve1', contentType: '', body: JSON.stringify(one.body), isSimulated: false }
    readAnswer({ method: one.method as Method, path: one.path }, answer, (text) => text)
  } catch (error) {
    return explain(error, { cluster: 'main', user: 'quorum@pve!bot' })
  }
  const exit = (dataOf(one) as { exitstatus?: string } | null)?.exitstatus ?? 'OK'
  if (exit === 'OK') return undefined
  const cause = explainLine(exit)
  return UserError.unchecked(cause?.code ?? 'proxmox-refused', cause?.values)
}

test('every recorded refusal and failed task has its cause and a next step in both languages', () => {
  const failures = recordings.filter(explanationOf)
  expect(failures).toHaveLength(154)
  for (const one of failures) {
    const error = explanationOf(one)!
    expect(error.code, one.name).not.toMatch(/-refused$/)
    expect(en.errors, one.name).toHaveProperty(error.code)
    const cards = [en, es].map((strings) =>
      toMessageError(strings, undefined, error, { command: 'ceph setup', storage: 'vms' }),
    )
    expect(cards[0]!.says, one.name).not.toBe(cards[1]!.says)
    for (const { says, hint } of cards) {
      expect(hint, one.name).toBeTruthy()
      expect(`${says} ${hint}`, one.name).not.toMatch(/\{\w+\}|undefined/)
    }
  }
})

test.each([
  ['no-quorum.cluster-flags', 'pve-ceph-no-answer'],
  ['osd.stop-second.image-list', 'storage-timeout'],
  ['osd.destroy.token', 'root-only'],
  ['osd.bad.no-address-in-network', 'pve-ceph-no-address'],
])('%s is explained as %s', (name, code) => {
  expect(explanationOf(named(name))?.code).toBe(code)
})
