import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { predictLoss } from '../../../src/cluster/ceph/loss.ts'
import { listProblems } from '../../../src/cluster/ceph/problems.ts'
import { describeRedundancy, judgeRedundancy } from '../../../src/cluster/ceph/redundancy.ts'
import { checkTexts } from '../../../src/cluster/ceph/status/texts.ts'
import { languages } from '../../../src/core/language.ts'
import { CephOsdsReply, CephPoolsReply } from '../../../src/proxmox/replies/ceph.ts'
import { CrushMapReply } from '../../../src/proxmox/replies/ceph-crush.ts'
import { CephStatusReply } from '../../../src/proxmox/replies/ceph-status.ts'

const calls = gunzipSync(readFileSync('test/recordings/ceph.jsonl.gz'))
  .toString()
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))
const answerTo = (name: string) => calls.find((call) => call.name === name).body.data
const statusOf = (name: string) => CephStatusReply.parse(answerTo(name))
const healthy = statusOf('flag.noout.status')

test.each(languages)('each recorded health check has a cause and a next step of its own (%s)', (language) => {
  const statuses = calls
    .filter(({ body }) => body?.data?.health?.checks)
    .map(({ body }) => CephStatusReply.parse(body.data))
  const problems = statuses.flatMap((status) => listProblems({ state: 'running', status }, language))
  expect(new Set(problems.map(({ code }) => code)).size).toBe(24)
  for (const { code, cause, next } of problems) {
    expect(checkTexts[language]).toHaveProperty(code)
    expect(`${cause} ${next}`).not.toMatch(/[{}]|health detail/)
  }
})

test('a check of a newer Ceph is shown in its own words, unless it is muted', () => {
  const check = { code: 'PG_DAMAGED', severity: 'HEALTH_ERR' as const, message: 'Possible data damage', details: [] }
  const list = (isMuted: boolean) =>
    listProblems({ state: 'running', status: { ...healthy, checks: [{ ...check, isMuted }] } }, 'en')
  expect(list(false)).toMatchObject([{ severity: 'critical', cause: 'Ceph reports: Possible data damage' }])
  expect(list(true)).toEqual([])
})

test.each([
  ['flag.noout.status', 'whole'],
  ['osd.stop.status.01-after-0s', 'degraded'],
  ['node-lost.status.04-after-44s', 'degraded'],
  ['osd.stop-second.status.03-after-20s', 'unavailable'],
])('the redundancy in %s is %s', (name, redundancy) => {
  expect(judgeRedundancy(statusOf(name))).toBe(redundancy)
})

test('a recovery has a time left only while data is being copied', () => {
  const status = statusOf('node-lost.status.04-after-44s')
  expect(describeRedundancy(status, 'en')).toContain('66 % of the copies are in place. Nothing is being copied now.')
  expect(describeRedundancy({ ...status, recoveryObjectsPerSecond: 5 }, 'en')).toContain('about 5 s left')
  expect(describeRedundancy(statusOf('node-back.status.04-after-10s'), 'en')).toMatch(/Recovery: 93 %.*unknown/)
})

describe('stopping pve1', () => {
  const osds = CephOsdsReply.parse(answerTo('golden.14-osd')).map((osd) => ({ ...osd, node: osd.bucket.name }))
  const pools = (size: number, minSize: number) =>
    CephPoolsReply.parse([
      { pool_name: 'vms', size, min_size: minSize, pg_num: 32, crush_rule_name: 'replicated_rule' },
    ])
  const monitors = healthy.monitors.map((monitor) => ({
    ...monitor,
    node: monitor.name,
    state: 'running',
    hasDirectory: true,
  }))
  const withOsd = (node: string, isUp: boolean) => [...osds, { ...osds[0]!, id: 3, node, isUp }]
  const withPgs = (states: string) => ({ ...healthy, pgStates: [{ states: states.split('+'), count: 32 }] })
  const degraded = withPgs('active+undersized+degraded')

  test.each([
    ['three nodes', {}, 'stays-degraded'],
    ['four nodes', { osds: withOsd('pve4', true) }, 'recovers'],
    ['no OSD on it', { osds: osds.slice(1) }, 'no-data'],
    ['a pool of size 2 that needs 2', { pools: pools(2, 2) }, 'below-min-size'],
    ['a pool of size 2 that needs 1', { pools: pools(2, 1) }, 'last-copy'],
    ['a second pool of size 1', { pools: [...pools(3, 2), ...pools(1, 1)] }, 'below-min-size'],
    ['a monitor whose failure Ceph has not noticed', { offlineNodes: ['pve2'] }, 'no-quorum'],
    ['an OSD whose failure Ceph has not noticed', { osds: withOsd('pve4', true), offlineNodes: ['pve4'] }, 'degraded'],
    ['a failed disk elsewhere', { osds: withOsd('pve2', false), status: degraded }, 'degraded'],
    ['a failed disk of its own', { osds: withOsd('pve1', false), status: degraded }, 'stays-degraded'],
    [
      'that and a recovery',
      { osds: withOsd('pve1', false), status: withPgs('active+recovering+degraded') },
      'degraded',
    ],
    ['no manager', { status: { ...healthy, hasActiveManager: false } }, 'unknown'],
  ])('with %s', (_, facts, verdict) => {
    const usual = { status: healthy, osds, pools: pools(3, 2), monitors, offlineNodes: [] }
    const all = { ...usual, ...facts }
    expect(predictLoss({ ...all, crush: crushWith(all.osds) }, { node: 'pve1' }).verdict).toBe(verdict)
  })

  test.each([
    ['step choose firstn 2 type rack\nstep chooseleaf firstn 2 type host', 'unknown-rule'],
    [
      'step chooseleaf firstn 1 type host\nstep emit\nstep take default\nstep chooseleaf firstn -1 type host',
      'unknown-rule',
    ],
    ['step chooseleaf firstn 2 type host', 'unknown-rule'],
    ['step choosemsr 3 type host', 'unknown-rule'],
    ['step choose firstn 0 type osd', 'stays-degraded'],
  ])('with one OSD in each node and a rule with %j', (steps, verdict) => {
    const crush = CrushMapReply.parse(answerTo('ready.node-crush').replace('step chooseleaf firstn 0 type host', steps))
    const facts = { status: healthy, osds, pools: pools(3, 2), crush, monitors, offlineNodes: [] }
    expect(predictLoss(facts, { node: 'pve1' }).verdict).toBe(verdict)
  })

  test('an erasure-coded pool whose k is not reported does not count as safe', () => {
    const erasure = pools(3, 2).map((pool) => ({ ...pool, type: 'erasure' }))
    const facts = { status: healthy, osds, pools: erasure, crush: crushWith(osds), monitors, offlineNodes: [] }
    expect(predictLoss(facts, { node: 'pve1' }).verdict).toBe('unknown-coding')
  })

  /** The recorded rules, with a host for each node. */
  function crushWith(all: typeof osds) {
    const names = [...new Set(all.map(({ node }) => node))]
    const itemsOf = (name: string) => all.filter(({ node }) => node === name).map(({ id }) => `osd.${id}`)
    const hosts = names.map((name) => ({ type: 'host', name, items: itemsOf(name) }))
    const { rules } = CrushMapReply.parse(answerTo('ready.node-crush'))
    return { rules, buckets: [...hosts, { type: 'root', name: 'default', items: names }] }
  }
})
