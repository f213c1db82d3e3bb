/** Acknowledging, resolving and taking over an incident, with its buttons and with typed commands. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
})
afterAll(() => harness.close())

/** Presses a button on the card of an incident, and returns what the person is told. */
async function press(id: string, action: Parameters<CommandHarness['click']>[1], who = 'operator') {
  const key = `${id}.web.general`
  await harness.outbox.put({ key, target: 'web:general', message: { title: id, state: 'failed' }, stage: 1 })
  return (await harness.click(key, action, who)).reply
}

const stateOf = async (id: string) => (await harness.incidents.get(id))!.state

test('Resolve on a failure that goes on asks first, and says what it means', async () => {
  harness.incidents.begin('i-broken1', { kind: 'node.lost', node: 'pve1' })
  const reply = await press('i-broken1', 'resolve')
  expect(reply).toMatchObject({ state: 'waiting', actions: [{ id: 'confirm' }, { id: 'cancel' }] })
  expect(visibleText(reply!)).toContain('nobody is alerted about it any more')
  expect(await stateOf('i-broken1')).toBe('open')
  const question = [...harness.outbox.cards.values()].find(({ message }) => message === reply)!
  await harness.click(question.key, 'confirm')
  expect(await stateOf('i-broken1')).toBe('resolved')
})

test('the second click of a double click lands on another button: it does nothing but say so', async () => {
  harness.incidents.begin('i-double1', { kind: 'guest.restarted', guest: 'vm:100', node: 'pve1' })
  harness.incidents.begin('i-double2', { kind: 'node.lost', node: 'pve2' })
  await press('i-double2', 'ack')
  const reply = await press('i-double2', 'resolve')
  expect(reply).toMatchObject({ state: 'refused', error: { code: 'card-changed' } })
  expect(await stateOf('i-double2')).toBe('acknowledged')
})

test('seconds later another button counts, also in the lab, whose clock may run ahead', async () => {
  harness.incidents.begin('i-later1', { kind: 'guest.restarted', guest: 'vm:100', node: 'pve1' })
  harness.incidents.begin('i-later2', { kind: 'guest.error', guest: 'vm:100', node: 'pve2' })
  let now = Date.now() + 3_600_000
  harness.incidents.now = () => now
  harness.oncall.now = () => now
  await press('i-later2', 'ack')
  now += 3000
  expect(await press('i-later2', 'resolve')).toMatchObject({ state: 'waiting' })
  harness.incidents.now = Date.now
  harness.oncall.now = Date.now
})

test('a suggested command runs only while the card suggests it', async () => {
  harness.incidents.begin('i-suggest', { kind: 'node.lost', node: 'pve1' })
  const reply = await press('i-suggest', 'run.vm.delete.100')
  expect(reply).toMatchObject({ state: 'refused', error: { code: 'card-changed' } })
})

test('a note needs no id while one incident alone is open', async () => {
  for (const { id } of await harness.incidents.list({ live: true, limit: 50 })) {
    await harness.incidents.act(id, { kind: 'resolve', by: 'web:operator' })
  }
  harness.incidents.begin('i-only1', { kind: 'node.lost', node: 'pve1' })
  expect(await harness.say('incident note the switch in rack 2 was off')).toMatchObject({ state: 'ok' })
  expect((await harness.incidents.get('i-only1'))!.timeline.at(-1)!.act!.text).toBe('the switch in rack 2 was off')
})

test('after a typed ack neither the answer nor the incident looks as if all were well', async () => {
  harness.incidents.begin('i-ack001', { kind: 'node.lost', node: 'pve3' })

  expect(await harness.say('incident ack i-ack001', 'admin')).toMatchObject({
    state: 'info',
    title: 'Acknowledged, not resolved: Node pve3 offline',
    request: { by: 'admin', line: 'incident ack i-ack001' },
  })
  expect((await harness.say('incident show i-ack001')).state).toBe('failed')
})

test('the list offers the resolved incidents, and its short ids are accepted', async () => {
  harness.incidents.begin('i-zq7a11', { kind: 'node.lost', node: 'pve1' })
  const { table, actions } = await harness.say('incident list')
  const { columns, rows, marks } = table!
  const row = marks![rows.findIndex((cells) => cells.includes('i-zq7a11'))]!

  expect([columns[0], row[0]?.tone]).toEqual(['Incident', 'bad'])
  expect(actions?.map(({ line }) => line)).toEqual(['incident list all:true'])
  expect((await harness.say(`incident show ${row[columns.indexOf('Id')]?.short}`)).incident).toBe('i-zq7a11')
})

test('a colleague takes over an acknowledged incident, by command or by button', async () => {
  harness.incidents.begin('i-take1', { kind: 'node.lost', node: 'pve2' })
  await harness.say('incident ack i-take1', 'ana')
  expect((await harness.say('incident ack i-take1', 'admin')).error?.hint).toContain('incident take i-take1')
  expect((await harness.say('incident take i-take1', 'viewer')).state).toBe('refused')
  expect((await harness.say('incident take i-take1', 'admin')).text).toMatch(/^acknowledged by admin/)
  await press('i-take1', 'run.incident.take')
  const { table } = await harness.say('incident show i-take1')
  expect(table!.rows.at(-1)![1]).toMatch(/^Taken over from admin by operator/)
  await harness.incidents.act('i-take1', { kind: 'resolve', by: 'web:operator' })
  expect((await harness.say('incident show i-take1')).text).toMatch(/Acknowledged after .* by ana\./)
})

test.each([
  ['token-refused', 'API Tokens'],
  ['certificate-refused', 'fingerprint'],
])('the advice for %s is not about the network', async (cause, advice) => {
  harness.incidents.begin('i-refused', { kind: 'cluster.unseen', cause })
  const card = visibleText(await harness.say('incident show i-refused'))
  expect(card).toContain(advice)
  expect(card).not.toContain('network')
})

test.each(['ack', 'resolve', 'run.incident.take'] as const)('a viewer cannot press %s', async (action) => {
  harness.incidents.begin('i-viewer', { kind: 'node.lost', node: 'pve1' })
  expect(await press('i-viewer', action, 'viewer')).toMatchObject({ error: { code: 'not-allowed' } })
  expect(await stateOf('i-viewer')).toBe('open')
})

test("the button Acknowledge does not take over a colleague's incident", async () => {
  harness.incidents.begin('i-first1', { kind: 'node.lost', node: 'pve1' })
  await press('i-first1', 'ack')
  expect(await press('i-first1', 'ack', 'admin')).toMatchObject({ error: { code: 'already-acknowledged' } })
  expect((await harness.incidents.get('i-first1'))!.ack?.by).toBe('web:operator')
})

test('cancelling the question leaves the incident open', async () => {
  harness.incidents.begin('i-cancel', { kind: 'node.lost', node: 'pve1' })
  const reply = await press('i-cancel', 'resolve')
  const question = [...harness.outbox.cards.values()].find(({ message }) => message === reply)!
  await harness.click(question.key, 'cancel')
  expect(await stateOf('i-cancel')).toBe('open')
  expect(await press('i-cancel', 'resolve')).toMatchObject({ state: 'waiting' })
})

test.each([
  ['', 60],
  ['for:15m', 15],
  ['for:4h', 240],
  ['for:8h', 480],
  ['for:24h', 1440],
])('`incident ack %s` stops the alerts for %i minutes', async (option, minutes) => {
  harness.incidents.begin('i-timed1', { kind: 'node.lost', node: 'pve1' })
  await harness.say(`incident ack i-timed1 ${option}`)
  const { at, until } = (await harness.incidents.get('i-timed1'))!.ack!
  expect(Date.parse(until) - Date.parse(at)).toBe(minutes * 60_000)
})

test('`incident resolve` on a failure that goes on asks first, and records who and why', async () => {
  harness.incidents.begin('i-typed1', { kind: 'node.lost', node: 'pve1' })
  const question = await harness.say('incident resolve i-typed1 it was scrapped')
  expect([question.state, await stateOf('i-typed1')]).toEqual(['waiting', 'open'])

  await harness.click(question.key, 'confirm')
  const { resolved, timeline } = (await harness.incidents.get('i-typed1'))!
  expect([resolved?.by, timeline.at(-1)?.act?.text]).toEqual(['web:operator', 'it was scrapped'])
  expect((await harness.say('incident ack i-typed1')).error?.code).toBe('already-resolved')
})

test.each([
  ['see ```log', 'see ```log'],
  ['```log', '```log'],
  ["'tis the switch", "'tis the switch"],
])('the note %s with an unclosed quote goes to the incident that it names', async (typed, stored) => {
  for (const id of ['i-aaa111', 'i-bbb222']) harness.incidents.begin(id, { kind: 'node.lost', node: 'pve1' })
  const reply = await harness.say(`incident note i-bbb222 ${typed}`)
  if (reply.kind === 'offer') await harness.click(reply.key, reply.actions![0]!.id)
  expect((await harness.incidents.get('i-bbb222'))!.timeline.at(-1)!.act?.text).toBe(stored)
})

test('the buttons of `incident show` work, and follow who has the incident', async () => {
  harness.incidents.begin('i-shown1', { kind: 'ha.disarmed' })
  const listLabels = async (who: string) =>
    (await harness.say('incident show i-shown1', who)).actions?.map(({ label }) => label)
  const shown = await harness.say('incident show i-shown1')
  await harness.click(shown.key, shown.actions![0]!.id)

  expect(await stateOf('i-shown1')).toBe('acknowledged')
  expect(await listLabels('operator')).toEqual(['Note', 'Resolve', 'Hand over'])
  expect(await listLabels('admin')).toEqual(['Note', 'Resolve', 'Take over'])
})
