import { expect, test } from 'vitest'
import { strings } from '../../../src/app/runtime.ts'
import type { PredictedOutcome, Prediction } from '../../../src/cluster/ha/prediction/impact.ts'
import { draw } from '../../../src/features/charts/draw.ts'
import type { CheckCode } from '../../../src/features/drills/check.ts'
import { findProvenGroups, overdueCard } from '../../../src/features/drills/overdue.ts'
import type { DrillPlan } from '../../../src/features/drills/predict.ts'
import type { DrillGuest, DrillReport } from '../../../src/features/drills/report/report.ts'
import { reportCard, reportJson, reportMarkdown } from '../../../src/features/drills/report/report-card.ts'
import { describeTrend, drillTrend } from '../../../src/features/drills/report/report-picture.ts'
import {
  extractApprovedEffects,
  findNewEffects,
  listSkipReasons,
} from '../../../src/features/drills/schedules/schedule-approval.ts'
import { listNodeWindows } from '../../../src/features/incidents/maintenance.ts'
import { canWaitFor } from '../../../src/features/schedules/schedule.ts'

const day = 24 * 3600
const now = 1_800_000_000

const guest = (sid: string, more: Partial<DrillGuest> = {}): DrillGuest => ({
  sid,
  name: `m${sid.slice(3)}`,
  from: 'pve1',
  to: 'pve2',
  predicted: { outcome: 'moves', to: 'pve2' },
  downAt: 1020,
  upAt: 1090,
  downSeconds: 70,
  uncertaintySeconds: 2,
  verdict: 'as-predicted',
  ...more,
})
const drill = (more: Partial<DrillReport> = {}): DrillReport => ({
  id: 'j-1',
  cluster: 'main',
  node: 'pve1',
  kind: 'shutdown',
  by: 'web:ana',
  startedAt: 1000,
  endedAt: 1240,
  verdict: 'passed',
  settled: true,
  lostAt: 1070,
  backAt: 1180,
  guests: [guest('vm:100')],
  timeline: [
    { at: 1070, what: 'pve1 offline' },
    { at: 1080, what: 'vm:100 starting @ pve2' },
    { at: 1092, what: 'vm:100 started @ pve2' },
  ],
  ...more,
})

const rule = (name: string, sids: string[]) => ({
  rule: name,
  type: 'node-affinity' as const,
  resources: sids,
  nodes: [],
  strict: false,
  disabled: false,
  unknownKeys: [],
})
const site = {
  rules: [rule('grupoHA', ['vm:100', 'vm:101']), rule('web', ['vm:102'])],
  managed: [100, 101, 102, 103].map((vmid) => ({ sid: `vm:${vmid}`, state: 'started' })),
  guests: [100, 101, 102, 103].map((vmid) => ({ vmid, name: `m${vmid}`, node: 'pve1' })),
}
const within = { nowSeconds: now, withinSeconds: 90 * day }

test('a HA group was last tested when its oldest guest was; a guest that only stayed in place was not tested', () => {
  const reports = [
    drill({ id: 'j-2', startedAt: now - 10 * day, guests: [guest('vm:100'), guest('vm:102')] }),
    drill({ id: 'j-1', startedAt: now - 100 * day, guests: [guest('vm:100'), guest('vm:101')] }),
    drill({ startedAt: now - day, guests: [guest('vm:103', { predicted: { outcome: 'waits' } })] }),
    drill({ startedAt: now - day, guests: [guest('vm:101', { verdict: 'late' })] }),
  ]
  const groups = findProvenGroups(site, reports, within)
  expect(groups.map(({ name, overdue, proof }) => [name, overdue, proof?.drill])).toEqual([
    ['grupoHA', true, 'j-1'],
    ['web', false, 'j-2'],
    [undefined, true, undefined],
  ])
  const en = overdueCard(groups, 90 * day * 1000, { strings: strings.en, language: 'en', tz: 'UTC' })
  expect(en).toMatchObject({ state: 'warning', title: '2 HA groups were not tested in the last 90 days' })
  expect(en.table?.rows.map(([name, , proven]) => [name, proven])).toEqual([
    ['grupoHA', expect.stringContaining('graceful shutdown (j-1)')],
    ['in no group', 'never: m103'],
  ])
  const es = overdueCard(findProvenGroups(site, [], within), 90 * day * 1000, {
    strings: strings.es,
    language: 'es',
    tz: 'UTC',
  })
  expect(es.title).toBe('3 grupos de HA no se probaron en los últimos 90 días')
  expect(overdueCard([groups[1]!], 90 * day * 1000, { strings: strings.en, language: 'en', tz: 'UTC' }).state).toBe(
    'ok',
  )
})

test('a HA group is not tested as long as one of its guests was never tested', () => {
  const reports = [drill({ startedAt: now - day, guests: [guest('vm:100')] })]
  const [group] = findProvenGroups(site, reports, within)
  expect(group).toMatchObject({ name: 'grupoHA', proof: undefined, overdue: true })
  const card = overdueCard([group!], 90 * day * 1000, { strings: strings.en, language: 'en', tz: 'UTC' })
  expect(card.table?.rows[0]?.[2]).toBe('never: m101')
})

test.each(['en', 'es'] as const)('the trend is a picture that begins with the oldest drill: %s', async (language) => {
  const renderContext = { strings: strings[language], language, tz: 'UTC' }
  const reports = Array.from({ length: 12 }, (_, i) =>
    drill({ startedAt: now - i * day, verdict: i ? 'passed' : 'failed' }),
  )
  const trend = drillTrend([...reports, drill({ guests: [] })], renderContext)!
  expect(trend.bars).toHaveLength(6)
  expect(trend.bars.map(({ ok }) => ok)).toEqual([...Array(5).fill(true), false])
  expect(trend.bars.at(-1)?.label).toContain(language === 'en' ? 'graceful shutdown' : 'apagado ordenado')
  expect(describeTrend(trend)).not.toContain('\n')
  const png = await draw({ kind: 'trend', trend })
  expect(png.subarray(1, 4).toString()).toBe('PNG')
  expect(png.readUInt32BE(16)).toBe(960)
  expect(await draw({ kind: 'trend', trend: structuredClone(trend) }), 'it is drawn once').toBe(png)
  expect(png.equals(await draw({ kind: 'trend', trend: { ...trend, bars: trend.bars.slice(1) } }))).toBe(false)
  expect(drillTrend([], renderContext)).toBeUndefined()
})

test('the report says when incidents were acknowledged, and what HA did', () => {
  const answered = [{ incident: 'i-1', ackSeconds: 42 }, { incident: 'i-2' }]
  const report = drill({ answered, mttaSeconds: 42 })
  const reader = { strings: strings.en, language: 'en', tz: 'UTC' } as const
  const fields = Object.fromEntries(reportCard(report, reader).fields!.map(({ name, value }) => [name, value]))
  expect(fields['Incidents that were not predicted']).toBe('i-1: acknowledged after 42 s; i-2: not acknowledged')
  expect(fields['HA states']).toBe('m100: +80 s starting @ pve2 → +92 s started @ pve2')
  const markdown = reportMarkdown(report, reader)
  for (const text of ['This was a graceful shutdown.', '| m100 (vm:100) |']) expect(markdown).toContain(text)
  expect(JSON.parse(reportJson(report))).toMatchObject({
    mttaSeconds: 42,
    answered,
  })
  const crash = reportCard(drill({ kind: 'power' }), { strings: strings.es, language: 'es', tz: 'UTC' })
  expect(crash.text).toContain('cuando vence el bloqueo de su nodo, a los 120 s')
  expect(crash.fields).toContainEqual({ name: 'Incidentes no previstos', value: 'ninguno', weight: 'detail' })
})

const english = { strings: strings.en, language: 'en', tz: 'UTC' } as const
const downFor = (downSeconds: number, daysAgo: number, more: Partial<DrillReport> = {}): DrillReport =>
  drill({ id: `j-${downSeconds}`, startedAt: now - daysAgo * day, guests: [guest('vm:100', { downSeconds })], ...more })

test('a power cut is compared neither with the thesis nor with the shutdown of a real cluster', () => {
  const report = downFor(170, 1, { kind: 'power' })
  const { files: _files, ...card } = reportCard(report, english, [report])

  expect(JSON.stringify([card, reportMarkdown(report, english, [report])])).not.toMatch(/thesis|real cluster|\b64 s/i)
})

test('the JSON has the earlier drills', () => {
  expect(JSON.parse(reportJson(downFor(70, 1), [downFor(81, 5)])).compared).toEqual({
    earlier: [{ id: 'j-81', node: 'pve1', startedAt: now - 5 * day, downSeconds: 81 }],
  })
})

const prediction = (sid: string, outcome: PredictedOutcome): Prediction =>
  ({ sid, name: `m${sid.slice(3)}`, from: 'pve1', outcome, code: 'recovered', values: {} }) as unknown as Prediction
const plan = (predictions: Prediction[], checks: [CheckCode, 'warn' | 'fail', string?][] = []): DrillPlan =>
  ({
    impact: { node: 'pve1', predictions },
    checks: checks.map(([code, result, about = '']) => ({ code, result, about })),
    withinSeconds: 180,
  }) as never
test('a scheduled drill must not do more than was approved', () => {
  const approved = extractApprovedEffects(
    plan(
      [prediction('vm:100', 'moves'), prediction('vm:101', 'down'), prediction('vm:9', 'off')],
      [
        ['margin', 'warn'],
        ['master', 'warn'],
      ],
    ),
  )
  const same = [prediction('vm:100', 'moves')]
  expect(listSkipReasons(plan(same), approved, strings.en)).toEqual([])
  const newEffects = (sid: string) => findNewEffects(approved, plan([prediction(sid, 'down')]), (name) => name)
  expect(newEffects('vm:105')).toEqual(['m105 (vm:105): down'])
  expect(newEffects('vm:100')).toEqual(['m100 (vm:100): moves → down'])
  // It was stopped when the schedule was approved.
  expect(newEffects('vm:9')).toEqual(['m9 (vm:9): down'])
  const against = (...checks: [CheckCode, 'warn' | 'fail', string?][]) =>
    listSkipReasons(plan(same, checks), approved, strings.en)
  // These two warnings were approved: a cluster of three nodes cannot lose another one during a drill.
  expect(against(['margin', 'warn'], ['master', 'warn'])).toEqual([])
  expect(against(['quorum', 'fail'], ['busy', 'fail', 'vzdump 100'], ['incidents', 'warn', 'i-1'])).toEqual([
    { code: 'quorum', about: '' },
    { code: 'task', about: 'vzdump 100' },
    { code: 'incident', about: 'i-1' },
  ])
  expect(against(['acpi', 'warn', 'mute'])).toEqual([
    {
      code: 'check',
      about:
        'mute may ignore the shutdown, and would then be stopped hard. By default, that takes one minute under HA and three otherwise.',
    },
  ])
  expect(canWaitFor(against(['busy', 'fail']))).toBe(true)
  expect(canWaitFor(against(['busy', 'fail'], ['acpi', 'warn']))).toBe(false)
  const window = { id: 'w', cluster: 'main', from: 10, until: 20, by: 'web:ana' }
  expect(listNodeWindows([window], 'main', 15)).toEqual([window])
  expect([listNodeWindows([window], 'main', 20), listNodeWindows([window], 'lab', 15)]).toEqual([[], []])
  const guest = { sid: 'vm:100', title: 'VM 100 (web1)', seenAtSeconds: 0 }
  expect(listNodeWindows([{ ...window, guest }], 'main', 15)).toEqual([])
})

test.each([
  [{}, 'm100 started; downtime 70 s', 'ok'],
  [{ signal: 'answers' }, 'm100 answers again; downtime 70 s', 'ok'],
  [{ signal: 'silent' }, 'm100 started after 70 s but has not answered', 'warning'],
] as const)('a report says what was seen of a guest with %o', (seen, ending, state) => {
  const card = reportCard(drill({ guests: [guest('vm:100', seen)] }), english)
  expect([card.title.split(', ').at(-1), card.state]).toEqual([ending, state])
})
