/** What memory and a typed yes must never do. */

import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { conversationLifetimeMs } from '../../../src/core/conversation.ts'
import { listOfferedLines } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { alertAbout } from './office.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1', { running: true })
  await harness.machine(101, 'test1')
})
afterAll(() => harness.close())
beforeEach(() => {
  harness.enqueued.length = 0
  harness.conversations.forget()
  Object.assign(harness.services, { now: Date.now, approvals: () => 0, isSoloByName: false, clusterNames: ['main'] })
})

async function talk(...lines: string[]) {
  for (const line of lines.slice(0, -1)) await harness.say(line, 'admin')
  return harness.say(lines.at(-1)!, 'admin')
}

const asksWhich = { title: 'Which guest or node do you mean?', state: 'waiting', kind: 'question' }

test('an offer shows the plan with its warnings, and one click confirms it', async () => {
  const exact = await talk('vm delete test1')
  const offer = await talk('no', 'get rid of test1')
  expect(offer.fields).toEqual(exact.fields)
  expect(offer.fields!.some(({ tone }) => tone === 'warning')).toBe(true)
  expect(offer.actions!.map(({ id }) => id)).toEqual(['confirm', 'cancel', 'run.form.vm.delete.test1'])

  await harness.click(offer.key, 'confirm', 'admin')
  expect(harness.enqueued).toMatchObject([{ path: 'vm delete', isConfirmed: true }])
})

test('a confirmed offer asks for its approval, and never shows the confirmation again', async () => {
  harness.services.approvals = () => 1
  const offer = await talk('get rid of test1')
  const put = vi.spyOn(harness.outbox, 'put')
  onTestFinished(() => put.mockRestore())

  await harness.click(offer.key, 'confirm', 'admin')
  const buttons = put.mock.calls.flatMap(([{ message }]) => message.actions ?? []).map(({ id }) => id)
  expect([buttons, harness.enqueued]).toEqual([['approve', 'reject', 'cancel'], []])
})

test('an offer waits, names its command, and has Confirm as the only button that runs it', async () => {
  const offer = await talk('restart web1')
  expect([offer.state, offer.error, listOfferedLines(offer)]).toEqual(['waiting', undefined, ['vm reboot web1']])
  expect(offer.actions!.map(({ id }) => id)).toEqual(['confirm', 'cancel', 'run.form.vm.reboot.web1'])

  const { reply } = await harness.click(offer.key, 'confirm', 'operator')
  expect([reply?.error?.code, harness.enqueued]).toEqual(['not-yours', []])

  await harness.click(offer.key, 'confirm', 'admin')
  expect(harness.enqueued).toMatchObject([{ path: 'vm reboot' }])
})

test('a yes does not send the form of an offer', async () => {
  expect(await talk('create a vm')).toMatchObject({ kind: 'offer', form: expect.anything() })
  expect((await talk('yes')).error?.says).toContain('A yes does not answer this question')
  expect(harness.enqueued).toEqual([])
})

test('"the second one" of a list is that row\'s guest, even if another has its name', async () => {
  await harness.machine(120, 'twin')
  await harness.machine(121, 'twin')
  const { rows, columns } = (await talk('vm list')).table!
  const place = rows.findIndex((row) => row[columns.indexOf('VMID')] === '121')

  expect(listOfferedLines(await talk(`start the ${['first', 'second', 'third', 'fourth'][place]} one`))).toEqual([
    'vm start 121',
  ])
})

test('a plan that has changed since its offer is asked about again', async () => {
  const offer = await talk('move test1')
  const button = harness.outbox.cards.get(offer.key)!.message.actions!.find(({ id }) => id === 'confirm')!
  button.plan = 'of-another-plan'

  expect(await talk('yes')).toMatchObject({ state: 'waiting', text: expect.stringContaining('changed') })
  expect(harness.enqueued).toEqual([])
})

test('a risky offer that is as old as an expired confirmation asks again', async () => {
  const offer = await talk('restart web1')
  harness.services.now = () => Date.now() + harness.services.decisionTimeoutMs + 1
  const { reply } = await harness.click(offer.key, 'confirm', 'admin')

  expect([reply?.state, harness.enqueued]).toEqual(['waiting', []])
})

test.each(['create a vm called app1 with a 1G disk', 'move test1'])(
  'the yes to "%s" keeps the node that was shown',
  async (line) => {
    const [shown] = /pve\d/.exec((await talk(line)).title)!
    await talk('yes')

    expect(harness.enqueued).toMatchObject([{ defaults: { node: shown } }])
  },
)

test('an answered offer names its successor, and the note of a typed decision names the confirmation', async () => {
  for (const reply of ['yes', 'no']) {
    const offer = await talk('restart web1')
    const answer = await talk(reply)
    expect([harness.outbox.cards.get(offer.key)!.message.replacedBy, answer.replacedBy]).toEqual([
      answer.key,
      undefined,
    ])

    const confirmation = await talk('vm reboot web1')
    expect((await talk(reply)).replacedBy).toBe(confirmation.key)
  }

  const { message } = await harness.click((await talk('restart web1')).key, 'cancel', 'admin')
  expect(message).toEqual({ title: 'Cancelled: Reboot VM 100 (web1)', state: 'info' })
})

test('a click on a Spanish offer is answered in Spanish, also if it fails', async () => {
  await harness.click((await talk('reinicia la web1 por favor')).key, 'confirm', 'admin')
  expect(harness.enqueued).toMatchObject([{ language: 'es', isConfirmed: true }])

  const { key } = await talk('reinicia la web1 en 2 horas')
  harness.services.now = () => Date.now() + 3 * 3600_000
  for (const [who, language, code] of [
    ['operator', 'en', 'not-yours'],
    ['admin', 'es', 'expired'],
  ]) {
    await harness.click(key, 'confirm', who)
    expect(harness.outbox.cards.get(harness.outbox.keys.at(-1)!)).toMatchObject({
      language,
      message: { error: { code } },
    })
  }
})

test('two taps at once order one job', async () => {
  const offer = await talk('restart web1')
  await Promise.all([harness.click(offer.key, 'confirm', 'admin'), harness.click(offer.key, 'confirm', 'admin')])

  expect(harness.enqueued).toHaveLength(1)
})

test.each(['no', 'sorry, I meant test1', "wait, don't reboot it"])('"%s" withdraws the offer', async (line) => {
  const offer = await talk('restart web1')
  await talk(line)
  const { message } = await harness.click(offer.key, 'confirm', 'admin')

  expect([message.title, message.actions, harness.enqueued]).toEqual(['Cancelled: Reboot VM 100 (web1)', undefined, []])
})

test.each(['delete test1', 'vm delete test1', 'reboot pve2', 'shut down pve3', 'turn test1 into a template'])(
  '"ok" does not confirm "%s", and "yes" still does',
  async (line) => {
    expect((await talk(line, 'ok')).error?.says).toContain('a clear "yes"')
    await talk('dale')
    expect(harness.enqueued).toEqual([])

    await talk('yes')
    expect(harness.enqueued).toHaveLength(1)
  },
)

test('"ok" counts only directly under the question', async () => {
  await talk('restart web1', 'blargh', 'ok')
  await talk('no', 'restart web1')
  await harness.say('status', 'operator')
  await talk('ok')
  expect(harness.enqueued).toEqual([])

  await talk('no', 'restart web1', 'ok')
  expect(harness.enqueued).toHaveLength(1)
})

test('a yes counts neither from a colleague, nor in another channel or thread', async () => {
  const offer = await talk('restart web1')
  await harness.say('yes', 'operator')
  await harness.click(offer.key, 'confirm', 'operator')
  await harness.say('yes', 'admin', 'en', { target: 'web:other' })
  await harness.say('yes', 'admin', 'en', { thread: 'c-another' })
  expect(harness.enqueued).toEqual([])

  await harness.say('yes', 'admin', 'en', { thread: offer.key })
  expect(harness.enqueued).toHaveLength(1)
})

test('a yes is no approval', async () => {
  harness.services.approvals = () => 1
  const card = await talk('delete test1', 'yes')
  await talk('yes')

  expect(card.actions!.map(({ id }) => id)).toContain('approve')
  expect(harness.enqueued).toEqual([])
})

test('neither a yes nor "it" stands for the name that a team of one must type', async () => {
  Object.assign(harness.services, { approvals: () => 1, isSoloByName: true })
  const colleagues = harness.grants.splice(1)
  onTestFinished(() => void harness.grants.push(...colleagues))

  await talk('is test1 running?', 'delete it', 'yes', 'yes', 'it', 'that one', 'web1')
  expect(harness.enqueued).toEqual([])

  await talk('test1')
  expect(harness.enqueued).toMatchObject([{ path: 'vm delete' }])
})

test('"it" never comes from a colleague, and gives no rights', async () => {
  await harness.say('is web1 up?', 'viewer')

  expect(await talk('reboot it')).toMatchObject(asksWhich)
  expect((await harness.say('reboot it', 'viewer')).error?.code).toBe('not-allowed')
})

test('"it" expires', async () => {
  await talk('is web1 up?')
  harness.services.now = () => Date.now() + conversationLifetimeMs

  expect(await talk('reboot it')).toMatchObject(asksWhich)
})

test('"it" stays in its cluster', async () => {
  Object.assign(harness.services, {
    clusterNames: ['main', 'lab'],
    channels: { ...harness.services.channels, clusterOf: () => 'main' },
  })

  expect(listOfferedLines(await talk('is web1 up? cluster:lab', 'reboot it'))).toEqual(['vm reboot web1 cluster:lab'])
  expect(listOfferedLines(await talk('no', 'reboot web1'))).toEqual(['vm reboot web1'])
  expect(await talk('no', 'reboot it cluster:lab', 'no')).toMatchObject({ title: expect.stringContaining('Cancelled') })
  harness.conversations.forget()
  expect(await talk('is web1 up?', 'reboot it cluster:lab')).toMatchObject(asksWhich)
})

test.each(['old1', 'new1'])('"it" is not the guest %s that has got the VMID of a deleted one', async (name) => {
  const guest = { node: 'pve1', kind: 'qemu', vmid: name === 'old1' ? 110 : 111 } as const
  await harness.machine(guest.vmid, name === 'old1' ? name : 'first1')
  await talk(`is ${guest.vmid} running?`)
  await harness.sim.cluster.clock.advance(5)
  await harness.ended(await harness.proxmox.deleteGuest(guest))
  await harness.machine(guest.vmid, name)

  const card = await talk('start it')
  expect(card).toMatchObject(asksWhich)
  expect(card.text).toContain('VMID belongs to another one')
})

test('in a direct message, "it" is the guest of an alert that has come since the last line', async () => {
  const place = { target: 'slack:D1' }
  await harness.say('is web1 up?', 'admin', 'en', place)
  alertAbout(harness, 101)
  onTestFinished(() => void delete harness.services.alerts)

  expect(listOfferedLines(await harness.say('start it', 'admin', 'en', place))).toEqual(['vm start test1'])
  expect(await harness.say('start it', 'operator', 'en', { target: 'slack:D2' })).toMatchObject(asksWhich)
})

test('in a channel, "it" may be the own subject or that of a new alert, and "why?" is about the alert', async () => {
  const { channels } = harness.services
  harness.services.channels = { ...channels, posts: () => ['web:general'] }
  onTestFinished(() => {
    harness.services.channels = channels
    delete harness.services.alerts
  })

  await talk('is web1 up?')
  alertAbout(harness, 101)
  expect((await talk('snapshot it')).title).toBe('Which one do you mean: test1 or web1?')
  expect((await talk('why?')).title).toContain('test1')
})

test.each(['node reboot pve9', 'vm migrate web9', 'vm set memory:lots'])(
  '`%s` gets the same answer after any subject',
  async (line) => {
    const { title, error } = await talk(line)

    expect(await talk('is web1 up?', line)).toMatchObject({ title, error })
  },
)

test('`why` alone opens its form, and "why?" asks about the subject', async () => {
  expect((await talk('is test1 running?', 'why')).form).toBeDefined()
  expect((await talk('is test1 running?', 'why?')).title).toContain('test1')
})
