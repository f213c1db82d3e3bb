import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { listOfferedLines } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph' })
})
afterAll(() => harness.close())
beforeEach(() => {
  harness.enqueued.length = 0
  harness.conversations.forget()
})

const linesOf = (card: { actions?: { line?: string }[] }) => card.actions?.flatMap(({ line }) => line ?? []) ?? []

test('a read is answered at once, with its exact line', async () => {
  const exact = await harness.say('vm snapshots db')
  const card = await harness.say('does db have snapshots?')

  expect(card.title).toBe(exact.title)
  expect(card.text).toContain('`/pve vm snapshots db`')
})

test.each([
  ['create app from debian-12-template with ip 172.16.1.53', '172.16.1.53'],
  ['clona debian-12-template como app7 con la ip fd00::15/64', 'fd00::15/64'],
])('"%s" gets a form with the address, and the rule that it breaks', async (typed, address) => {
  const card = await harness.say(typed)

  expect(card.form?.fields.find(({ name }) => name === 'ip')?.value).toBe(address)
  expect(card.text).toContain('192.168.1.50/24')
})

test.each(['24.04', '22.04'])('the version %s is not reported as a missing name', async (version) => {
  const card = await harness.say(`download the ubuntu ${version} iso`)

  expect(card.text).toContain(`Not used: “ubuntu ${version}”`)
  expect(`${card.title} ${card.text}`).not.toContain('There is no')
})

test('an offer without a plan is titled with its act and subject', async () => {
  const card = await harness.say('please add 192.0.2.4', 'admin')

  expect(card.title).toBe('Join 192.0.2.4?')
})

test('a change is shown as its line, and runs only after a click', async () => {
  const card = await harness.say('give web 3gb of ram')
  expect(listOfferedLines(card)).toEqual(['vm set web memory:3G'])
  expect(harness.enqueued).toEqual([])

  await harness.click(card.key, card.actions![0]!.id)
  expect(harness.enqueued).toMatchObject([{ path: 'vm set', values: { guest: 'web', memory: '3G' } }])
})

test('a second tap on an offer does not add the space again', async () => {
  const card = await harness.say('grow the disk of web by 10gb')
  await harness.click(card.key, card.actions![0]!.id)
  const { reply } = await harness.click(card.key, card.actions![0]!.id)

  expect(harness.enqueued).toHaveLength(1)
  expect(reply?.state).toBe('refused')
})

test('--explain works after a sentence, and changes nothing', async () => {
  const exact = await harness.say('vm set web cores:3 --explain')
  const card = await harness.say('give web 3 cores --explain')

  expect([card.title, card.fields]).toEqual([exact.title, exact.fields])
  expect(harness.enqueued).toEqual([])
})

test.each([
  ['start web', 'operator', 'already-running'],
  ['restart web', 'viewer', 'not-allowed'],
  ['restart vm wiki', 'operator', 'unknown-guest'],
])('"%s" of the %s is not offered, since it would fail: %s', async (typed, who, code) => {
  const card = await harness.say(typed, who)

  expect(card.error?.code).toBe(code)
  // The button that asks a colleague carries the line, but does not run it.
  const runners = card.actions?.filter(({ id }) => !id.startsWith('run.ask.')) ?? []
  expect(runners.map(({ line }) => line)).not.toContain(card.title)
})

test('somebody without a role learns no name of the cluster', async () => {
  const cards = [await harness.say('web', 'stranger'), await harness.say('nothere', 'stranger')]

  expect(cards.map(({ error }) => error?.code)).toEqual(['unknown-command', 'unknown-command'])
  expect((await harness.say('restart wbe', 'stranger')).request?.line).toBe('vm reboot wbe')
})

test('two commands that fit equally are both offered', async () => {
  expect(linesOf(await harness.say('stop web'))).toEqual(['vm shutdown web', 'vm stop web'])
})

test('a negation is answered with the state of its guest', async () => {
  const card = await harness.say('dont stop db')

  expect(card.text).toContain('Not used: “dont stop”\nCommand: `/pve vm show db`')
  expect(harness.enqueued).toEqual([])
})

test('a group alone shows its help, with a button for its list', async () => {
  const card = await harness.say('storage')

  expect(card.title).toBe((await harness.say('help storage')).title)
  expect(linesOf(card)).toContain('storage list')
})

test('an exact command with a wrong name keeps its own refusal', async () => {
  expect((await harness.say('vm reboot wbe')).error?.code).toBe('unknown-guest-near')
})

test('"sí" confirms the plan of an offer', async () => {
  await harness.say('reinicia web')
  expect(harness.enqueued).toEqual([])

  await harness.say('sí')
  expect(harness.enqueued).toMatchObject([{ path: 'vm reboot', isConfirmed: true }])
})

test('"no" cancels the plan that waits', async () => {
  const question = await harness.say('vm reboot web')
  await harness.say('no')

  expect(await harness.services.pendingOrders.find(question.key)).toBeUndefined()
  expect(harness.enqueued).toEqual([])
})

test('"yes" confirms neither the plan of a colleague nor an earlier one', async () => {
  await harness.say('vm reboot web', 'admin')
  await harness.say('vm reboot db')
  await harness.say('status')
  await harness.say('yes')

  expect(harness.enqueued).toEqual([])
})

test('when nothing fits, the card names the open incident to those who may see it', async () => {
  harness.incidents.begin('i-night1', { kind: 'node.lost', node: 'pve3' })
  const card = await harness.say('blargh flargh glorp')

  expect(card.error).toMatchObject({ code: 'unknown-command', says: expect.stringContaining('No command fits') })
  expect(card.text).toContain('pve3')
  expect(linesOf(card)).toEqual(['incident show i-night1', 'help'])
  expect(JSON.stringify(await harness.say('blargh flargh glorp', 'stranger'))).not.toContain('pve3')
})
