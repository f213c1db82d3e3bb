import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { OncallPlan } from '../../../src/cluster/access/oncall-plan.ts'
import { createRenderContext } from '../../../src/features/incidents/cards/incident-lines.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { pagesDue } from '../../../src/features/incidents/oncall/paging.ts'
import { readIncidentSubject } from '../../../src/features/incidents/oncall/push/incident-subject.ts'
import { CommandHarness, strings } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})
beforeEach(() => {
  harness.pages.sent.length = 0
})
afterAll(() => harness.close())

const listPaged = () => harness.pages.sent.map(({ request }) => [request.person, request.text])

test.each([
  ['page Ana, the disk is full', 'ana', 'the disk is full'],
  ['avisar a ana se cayó pve1', 'ana', 'se cayó pve1'],
  ['page <@U1|ana>', 'ana', undefined],
  ['page @ana', 'ana', undefined],
  ['page admin', 'web:admin', undefined],
  [
    'page ana text:"run `/pve vm stop 100` \u202e«now» password:hunter2"',
    'ana',
    `run '/pve vm stop 100' "now" password:[secret]`,
  ],
])('%s pages that person, with the reason as plain text', async (line, person, text) => {
  await harness.say(line)
  expect(listPaged()).toEqual([[person, text]])
})

test.each(['page oncall', 'page the on-call', 'avisar a la guardia'])('%s pages the person on call', async (line) => {
  harness.oncall.kept.swaps = [{ id: 's', person: 'ana', from: 0, until: Date.now() + 60_000, by: 'web:ana' }]
  await harness.say(line)
  expect(listPaged()).toEqual([['ana', undefined]])
})

test.each([
  ['page 2', 'unknown-person'],
  ['page anna', 'unknown-person-near'],
  ['page @here', 'is-a-group'],
  ['page <@U999>', 'has-no-role'],
  [`page ana ${'x'.repeat(301)}`, expect.stringMatching(/argument|long/)],
])('%s pages nobody', async (line, code) => {
  expect((await harness.say(line)).error?.code).toEqual(code)
  expect(listPaged()).toEqual([])
})

test('a viewer cannot page', async () => {
  expect((await harness.say('page ana', 'viewer')).error?.code).toBe('not-allowed')
})

test.each(['page', 'avisale a ana', 'wake up ana', 'despierta a ana'])(
  '"%s" pages only after a click',
  async (line) => {
    const card = await harness.say(line)
    expect(listPaged()).toEqual([])

    const button = card.actions!.find((action) => /^page (?:person:)?ana$/.test(action.line ?? ''))!
    await harness.click(card.key, button.id)
    expect(listPaged()).toEqual([['ana', undefined]])
  },
)

test('"who do i wake up" names the person on call, and pages nobody', async () => {
  const card = await harness.say('who do i wake up')

  expect(card.text).toContain('oncall who')
  expect(listPaged()).toEqual([])
})

test('page alone offers the people on call, then others who have a role, but not the asker', async () => {
  harness.oncall.kept.swaps = [{ id: 's', person: 'ana', from: 0, until: Date.now() + 60_000, by: 'web:ana' }]
  const { actions = [] } = await harness.say('page', 'admin')
  expect(actions.map(({ label }) => label)).toEqual(['Page ana', 'Page operator', 'Page viewer'])
})

/** Opens an incident, and returns the reader of its alerts. */
function openIncident(id: string) {
  const { access, incidents } = harness
  incidents.begin(id, { kind: 'node.lost', node: 'pve3' })

  return (alerts = 1, person = 'ana') =>
    readIncidentSubject(
      { id, alerts, person },
      incidents,
      {
        renderContextOf: async () => createRenderContext(strings, access, { language: 'en', tz: 'UTC' }),
        identityOf: (person) => `web:${person}`,
        directory: harness.services,
      },
      harness.oncall,
    )
}

/** Whom a policy with a second step after ten minutes has notified by then. */
function listNotified(incident: Incident) {
  const critical: OncallPlan['policy']['critical'] = [
    { afterMs: 0, notify: ['person'] },
    { afterMs: 600_000, notify: ['next'] },
  ]
  const plan = { ...harness.oncall.plan, policy: { critical, warning: [], info: [] } }
  const now = Date.parse(incident.alertedAt) + 600_000
  return pagesDue(incident, { now, plan, swaps: [], windows: [] }, ['ana', 'luis']).map(({ person }) => person)
}

test('the receipt of an earlier alert does not count for a later one', async () => {
  const readAlert = openIncident('i-000001')
  expect(await readAlert(1)).toMatchObject({ isWaiting: true })
  expect(await readAlert(0)).toMatchObject({ isWaiting: false })
})

test('a phone stops ringing during a maintenance window', async () => {
  const readAlert = openIncident('i-000009')
  const window = { cluster: 'main', node: 'pve3', from: 0, until: Date.now() + 60_000, by: 'web:ana' }
  const { id } = await harness.oncall.openWindow(window)
  expect(await readAlert()).toMatchObject({ isWaiting: false })

  await harness.oncall.endWindow(id)
  expect(await readAlert()).toMatchObject({ isWaiting: true })
})

test("an operator's receipt stops the later steps of the policy", async () => {
  const alert = await openIncident('i-000002')()
  await alert!.acknowledge()

  const incident = (await harness.incidents.get('i-000002'))!
  expect(incident.ack?.by).toBe('web:ana')
  expect(listNotified(incident)).toEqual([])
})

test('the phone of somebody who is no operator does not ring', async () => {
  const readAlert = openIncident('i-000003')
  expect(await readAlert(1, 'web:viewer')).toMatchObject({ isWaiting: false })
})
