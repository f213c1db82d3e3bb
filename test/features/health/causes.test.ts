import { expect, test } from 'vitest'
import { surveyCluster } from '../../../src/app/check/read-cluster.ts'
import { judgeCluster } from '../../../src/app/check/result.ts'
import { showCauses } from '../../../src/features/health/cause-lines.ts'
import { kindsById } from '../../../src/features/health/checks.ts'
import type { ListedFinding } from '../../../src/features/health/report.ts'
import { addBareVm, addSoundVm, linesOf, uncheckedOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

const context = { language: 'en', tz: 'UTC', checkedAtMs: 1 } as const

async function openWithTwoCauses() {
  const opened = await open()
  for (const vmid of [100, 101]) addBareVm(opened.sim, vmid, { state: 'running' })
  for (const node of opened.sim.nodes) node.repositories = { enterprise: true }
  return opened
}

function findingOf(kindId: string, name: string, more: object = {}): ListedFinding {
  const { kind, check } = kindsById.get(kindId)!
  const values = { guest: name, name, node: name, atSeconds: 0, ...more }
  const finding = { kind: kindId, subject: name, values, ...(kind.en.button && { fix: `fix ${name}` }) }
  return { id: name, kind, check, finding, readAtMs: 1 }
}

test('two causes are two findings with a button each', async () => {
  const card = await (await openWithTwoCauses()).health()

  expect([card.title, card.text]).toEqual(['Health of main: 2 findings', undefined])
  expect(linesOf(card)).toEqual([
    'app100 and app101 have no backup.',
    'Updates fail on pve1, pve2, and pve3: enterprise repository without a subscription.',
  ])
  expect(uncheckedOf(card)).toBe('File systems of guests: 2 without a guest agent.')
  expect(card.actions).toMatchObject([
    { line: 'backup run vmids:100,101' },
    { line: 'node set pve1,pve2,pve3 repository:no-subscription' },
  ])
})

test('quorum check merges them only for a terminal', async () => {
  const { harness, health } = await openWithTwoCauses()
  await health()
  const reading = await surveyCluster(harness.proxmox, () => {})
  const terminal = judgeCluster(reading, '9', context, 'by-cause')
  const piped = judgeCluster(reading, '9', context, 'none')

  expect([terminal.findings.length, piped.findings.length]).toEqual([2, 5])
  expect(terminal.findings[0]!.text).toBe('app100 and app101 have no backup. `/pve backup run vmids:100,101`')
  expect(terminal.impact[0]!.text).toBe('app100 and app101 would stay down')
  expect(piped.impact).toEqual(terminal.impact)
})

test('a healthy cluster gets a green title and no more', async () => {
  const { sim, health } = await open()
  addSoundVm(sim, 100)
  const card = await health()
  expect(card).toMatchObject({ state: 'ok', fields: [], actions: [] })
  expect(card.text).toBeUndefined()
})

test.each([...kindsById.keys()])('%s of two subjects is one line with at most one button', (id) => {
  const { fields, actions } = showCauses([findingOf(id, 'a1'), findingOf(id, 'b2')], 'all-checks', context)
  expect(fields).toMatchObject([{ value: expect.stringContaining('b2') }])
  expect(actions).toHaveLength(kindsById.get(id)!.kind.en.button ? 1 : 0)
})

test('another error is another cause, and an older finding stays apart without a button', () => {
  const failed = (name: string, error: string) => findingOf('backup-failed', name, { error })
  const findings = [
    failed('1', 'full'),
    failed('2', 'locked'),
    failed('3', 'full'),
    { ...failed('4', 'full'), readAtMs: 0 },
  ]
  const { fields, actions } = showCauses(findings, 'all-checks', context)
  expect(fields).toHaveLength(3)
  expect(actions).toMatchObject([{ line: 'backup run vmids:1,3' }, { line: 'fix 2' }])
})

test('without a command for all, the button leads to a button for each', () => {
  const findings = [findingOf('lock-stale', 'a'), findingOf('lock-stale', 'b')]
  expect(showCauses(findings, 'all-checks', context).actions).toMatchObject([{ line: 'health locks' }])
  expect(showCauses(findings, 'one-check', context).actions).toMatchObject([{ line: 'fix a' }, { line: 'fix b' }])
})
