import { expect, test } from 'vitest'
import type { ClusterModel, ModelGuest } from '../../../src/cluster/ha/cluster-model.ts'
import type { Prediction } from '../../../src/cluster/ha/prediction/impact.ts'
import { predictStorageLoss, storageImpact } from '../../../src/cluster/ha/prediction/storage-cut.ts'
import { listStoragesLostWith } from '../../../src/cluster/storage/storage-cut.ts'
import { judgeHa } from '../../../src/core/evidence/ha-protection.ts'
import { known } from '../../../src/core/observed.ts'
import { checkStorageFault } from '../../../src/features/drills/check.ts'
import { compareWithPrediction, measureGuest } from '../../../src/features/drills/downtime.ts'
import { findStopReason } from '../../../src/features/drills/job/measure.ts'
import type { Snapshot } from '../../../src/features/drills/job/observe.ts'
import type { Baseline } from '../../../src/features/drills/job/prepare.ts'
import { findProvenGroups } from '../../../src/features/drills/overdue.ts'
import type { DrillGuest, DrillReport } from '../../../src/features/drills/report/report.ts'
import { extractApprovedEffects, findNewEffects } from '../../../src/features/drills/schedules/schedule-approval.ts'

const drive = (storage: string, key = 'scsi0', cdrom = false) => ({ key, storage, cdrom })
const guest = (sid: string, more: Partial<ModelGuest> = {}): ModelGuest => ({
  sid,
  name: sid,
  node: 'pve1',
  running: true,
  memory: 0,
  onBoot: false,
  startBlockers: [],
  drives: [],
  ...more,
})
const managed = (sid: string) => ({
  sid,
  wanted: 'started',
  failback: true,
  maxRelocate: 1,
  node: 'pve1',
  state: 'started',
})
const site = (guests: ModelGuest[], more: Partial<ClusterModel> = {}): ClusterModel => ({
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, online: true, memory: 0, maxMemory: 0 })),
  quorate: true,
  votes: [],
  disarmed: false,
  policy: 'conditional' as const,
  affinities: { nodeAffinities: [], resourceAffinities: [] },
  guests,
  managed: [managed('vm:100')],
  ...more,
})
const cut = { storage: 'Storage', gone: ['Storage', 'Twin'], node: 'pve1' }

test.each<[string, Partial<ModelGuest>, Partial<Prediction>]>([
  ['a disk on it', { drives: [drive('Storage')] }, { outcome: 'stalls', code: 'disk-gone' }],
  ['one of two', { drives: [drive('local-lvm'), drive('Storage', 'scsi1')] }, { outcome: 'stalls' }],
  ['the same bytes by another name', { drives: [drive('Twin')] }, { outcome: 'stalls' }],
  [
    'a disk and an ISO: the disk decides',
    { drives: [drive('Storage', 'ide2', true), drive('Storage')] },
    { outcome: 'stalls' },
  ],
  ['an ISO alone', { drives: [drive('Storage', 'ide2', true)] }, { outcome: 'stays', code: 'iso-gone' }],
  ['nothing on it', { drives: [drive('local-lvm')] }, { outcome: 'stays', code: 'elsewhere' }],
  ['off', { running: false, drives: [drive('Storage')] }, { outcome: 'off', code: 'off-disk' }],
  ['off, elsewhere', { running: false, drives: [drive('local-lvm')] }, { outcome: 'off', code: 'is-off' }],
])('predicted: %s', (_, more, prediction) => {
  const [found] = predictStorageLoss(site([guest('vm:100', more)]), cut)
  expect(found).toMatchObject(prediction)
  expect(found).not.toHaveProperty('to')
})

test('what could not be read is not known, and is never guessed to be well', () => {
  const { drives: _, ...unread } = guest('vm:7')
  expect(predictStorageLoss(site([unread]), cut)).toMatchObject([{ outcome: 'unknown', code: 'unread' }])
})

test('one node that loses it: its own machines alone, no vote and no memory; for all nodes: every machine', () => {
  const guests = [
    guest('vm:100', { drives: [drive('Storage')] }),
    guest('vm:7', { node: 'pve2', drives: [drive('Storage')] }),
  ]
  const impact = storageImpact(site(guests), cut)
  expect(impact.predictions.map(({ sid }) => sid)).toEqual(['vm:100'])
  expect([impact.after, impact.memory]).toEqual([impact.before, []])
  const all = predictStorageLoss(site(guests), { storage: 'Storage', gone: ['Storage'] })
  expect(all.map(({ sid, outcome }) => [sid, outcome])).toEqual([
    ['vm:100', 'stalls'],
    ['vm:7', 'stalls'],
  ])
})

test('what goes with a storage: the same bytes by other names, and what lies on its LUNs', () => {
  const section = (storage: string, type: string, options: Record<string, string>) => ({
    storage,
    type,
    content: [],
    shared: true,
    disabled: false,
    options,
  })
  const sections = [
    section('nas', 'nfs', { server: '10.0.0.1', export: '/a' }),
    section('nas2', 'nfs', { server: '10.0.0.1', export: '/a' }),
    section('other', 'nfs', { server: '10.0.0.1', export: '/b' }),
    section('array', 'iscsi', { portal: '10.0.0.2', target: 'iqn.a' }),
    section('Storage', 'lvm', { vgname: 'vg', base: 'array:0.0.0.scsi-1' }),
  ]
  expect(listStoragesLostWith(sections, 'nas')).toEqual(['nas', 'nas2'])
  expect(listStoragesLostWith(sections, 'array')).toEqual(['array', 'Storage'])
  expect(listStoragesLostWith(sections, 'Storage')).toEqual(['Storage'])
})

function checks(guests: ModelGuest[], more: object = {}) {
  const of = site(guests)
  const about = { storage: 'Storage', gone: ['Storage'], shared: true, reachedBy: ['pve1', 'pve2'] }
  const facts = {
    model: of,
    impact: storageImpact(of, { ...about, node: 'pve1' }),
    cut: about,
    lrm: 'active',
    haVerdict: judgeHa([]),
    hasServices: true,
    cephLoss: { verdict: 'no-ceph', isDegraded: false, values: {} } as const,
    tasks: known([]),
    replicated: [],
    jobs: [],
    accepted: [],
    own: { kind: 'not-found' as const, redisNodes: [] },
    isOnlyWay: false,
    incidents: [],
    powerControl: { canCutStorage: true },
    ...more,
  }
  return checkStorageFault(facts).flatMap(({ code, result }) => (result === 'pass' ? [] : [`${result} ${code}`]))
}
const still = guest('vm:100', { drives: [drive('Storage')] })

test.each<[string, ModelGuest[], object, string[]]>([
  ['all is well; the margin is a warning as ever', [still], {}, []],
  ['beside it, a machine that nothing happens to', [still, guest('vm:7', { drives: [drive('local')] })], {}, []],
  ['a machine not under HA', [still, guest('vm:7', { drives: [drive('Storage')] })], {}, ['fail stalls']],
  ['accepted by name', [still, guest('vm:7', { drives: [drive('Storage')] })], { accepted: ['7'] }, []],
  ['nothing on it', [guest('vm:100')], {}, ['fail used']],
  ['no lab', [still], { powerControl: { canCutStorage: false } }, ['fail lab']],
  ['a backup', [still], { tasks: known(['vzdump 100 (pve1)']) }, ['fail busy']],
  ['the bot lives there', [still], { own: { kind: 'node', node: 'pve1', redisNodes: [] } }, ['fail lives']],
  ['no other node answers us', [still], { isOnlyWay: true }, ['fail only-way']],
  [
    'the node reaches it no more',
    [still],
    { cut: { ...cut, gone: ['Storage'], shared: true, reachedBy: ['pve2'] } },
    ['fail reached'],
  ],
  [
    'a disk of its own',
    [still],
    { cut: { ...cut, gone: ['Storage'], shared: false, reachedBy: ['pve1'] } },
    ['fail shared', 'warn seen'],
  ],
  ['others go with it', [still], { cut: { ...cut, shared: true, reachedBy: ['pve1', 'pve2'] } }, ['warn goes-with']],
])('checks before a storage is cut off: %s', (_, guests, more, codes) => {
  expect(checks(guests, more).filter((one) => one !== 'warn margin')).toEqual(codes)
})

const impact = storageImpact(site([still, guest('vm:7')]), cut)
const [stalls, stays] = [
  impact.predictions.find(({ sid }) => sid === 'vm:100')!,
  impact.predictions.find(({ sid }) => sid === 'vm:7')!,
]
const baseline: Baseline = {
  at: 1000,
  online: ['pve1', 'pve2', 'pve3'],
  running: { 'vm:100': 'pve1', 'vm:7': 'pve1' },
  errors: [],
  impact,
  managed: ['vm:100'],
}
const snapshot = (more: Partial<Snapshot> = {}): Snapshot => ({
  now: 1100,
  seenAt: 1100,
  quorate: true,
  online: ['pve1', 'pve2', 'pve3'],
  tasks: [],
  services: { 'vm:100': { node: 'pve1', state: 'started' } },
  running: { 'vm:100': { node: 'pve1', uptime: 5000 } },
  ...more,
})

test('nothing dates a machine that stands still but its own probe', () => {
  const found = measureGuest(stalls, baseline, snapshot(), { at: 1000, uncertainty: 0 }, 1)
  expect(found).toEqual({})
  const verdicts = (prediction: Prediction, seen: Partial<DrillGuest>[]) =>
    seen.map((one) => compareWithPrediction(prediction, one, 150))
  const seen = [{}, { probeSeconds: 95 }, { probeSeconds: 0 }, { to: 'pve2', probeSeconds: 95 }]
  expect(verdicts(stalls, seen)).toEqual(['in-place', 'as-predicted', 'went-on', 'elsewhere'])
  expect(verdicts(stays, seen)).toEqual(['in-place', 'hit', 'as-predicted', 'elsewhere'])
})

test('what speaks for stopping: here the node itself is to stay, and HA to leave all alone', () => {
  expect(findStopReason(baseline, snapshot())).toBeUndefined()
  expect(findStopReason(baseline, snapshot({ online: ['pve2', 'pve3'] }))).toEqual({
    code: 'unpredicted',
    about: 'pve1',
  })
  const recovering = { 'vm:100': { node: 'pve1', state: 'recovery' } }
  expect(findStopReason(baseline, snapshot({ services: recovering }))).toEqual({ code: 'unpredicted', about: 'vm:100' })
})

test('a machine beside it that came meanwhile is no more harm; one that would stand still is', () => {
  const plan = (guests: ModelGuest[]) => ({ impact: storageImpact(site(guests), cut), checks: [], withinSeconds: 0 })
  const approved = extractApprovedEffects(plan([still]))
  expect(findNewEffects(approved, plan([still, guest('vm:7')]), (name) => name)).toEqual([])
  expect(
    findNewEffects(approved, plan([still, guest('vm:7', { drives: [drive('Storage')] })]), (name) => name),
  ).toEqual(['vm:7 (vm:7): stalls'])
})

test('it proves no group, whatever came of it', () => {
  const predicted = { outcome: 'stalls', within: 150 }
  const seen = { sid: 'vm:100', name: 'vm:100', from: 'pve1', predicted, verdict: 'as-predicted' as const }
  const report = { id: 'j-1', kind: 'storage', startedAt: 1000, guests: [seen] } as unknown as DrillReport
  const of = {
    rules: [],
    managed: [{ sid: 'vm:100', state: 'started' }],
    guests: [{ vmid: 100, name: 'web', node: 'pve1' }],
  }
  const [group] = findProvenGroups(of, [report], { nowSeconds: 2000, withinSeconds: 9000 })
  expect(group).toMatchObject({ overdue: true })
})
