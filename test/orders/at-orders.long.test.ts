import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { writeDueMoment } from '../../src/core/values/due-moment.ts'
import { withHintButtons } from '../../src/dialog/buttons/hint-buttons.ts'
import type { TypedLine } from '../../src/orders/events.ts'
import { readOrder } from '../../src/orders/read-order.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { prepareExamples } from '../commands/fixtures/example-cluster.ts'
import { CommandHarness, catalogue, strings } from '../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await prepareExamples(harness.sim.cluster, harness.proxmox)
})
beforeEach(() => {
  harness.enqueued.length = 0
  harness.hasRootWorker = false
})
afterAll(() => harness.close())

const typedAt = (time: string, text: string): TypedLine => ({
  event: 'e',
  at: Date.parse(time),
  identity: 'web:admin',
  target: 'web:general',
  text,
  locales: [],
})

test('the time is read in the zone of the person who types it', async () => {
  await harness.say('vm snapshot web1 hora:sáb 22:00 antes', 'ana')

  const [job] = harness.enqueued
  expect(job?.values).toEqual({ guest: 'web1', name: 'antes' })
  expect(new Date(job!.dueAtMs!).toUTCString()).toMatch(/^Sun, .* 03:00:00 GMT$/)
})

test('a message that is delivered late means the time that it meant when it was sent', async () => {
  const typed = typedAt('2026-01-10T20:00:00Z', 'vm reboot web1 at:in 2h')
  const order = await readOrder(typed, { language: 'en', tz: 'UTC' }, harness.services)
  expect(order.dueAtMs).toBe(Date.parse('2026-01-10T22:00:00Z'))
})

test('a time in a daylight-saving gap is refused with the first one after it', async () => {
  const typed = typedAt('2027-03-27T20:00:00Z', 'vm reboot web1 at:02:30')
  await expect(readOrder(typed, { language: 'en', tz: 'Europe/Madrid' }, harness.services)).rejects.toMatchObject({
    code: 'at-skipped',
    values: { bare: 'vm reboot web1', next: '2027-03-28 03:00' },
  })
})

test('a form keeps the time, and the line of its card shows it', async () => {
  const form = await harness.say('vm clone at:tomorrow 06:00', 'admin')
  await harness.click(form.key, 'form.submit', 'admin', { source: 'db1', name: 'copy' })

  const [job] = harness.enqueued
  expect(job?.formLine).toContain(`at:"${writeDueMoment(job!.dueAtMs!, 'UTC')}"`)
  expect(job?.formLine).toMatch(/ 06:00"$/)
})

test.each([
  ['vm reboot web1 at:2020-01-01 02:00', 'at-past', undefined],
  ['vm reboot web1 at:in 60 weeks', 'at-too-far', undefined],
  ['vm reboot web1 at:next week', 'at-unreadable', undefined],
  ['vm reboot web1 at:tomorrow', 'at-day-alone', undefined],
  ['reboot web1 tomorrow', 'at-day-alone', undefined],
  [`vm reboot web1 at:${'9'.repeat(100)}`, 'long-argument', undefined],
  ['vm list at:02:00', 'at-only-answers', 'vm list'],
  ['language es at:02:00', 'at-only-answers', 'language es'],
  ['oncall maintenance pve2 at:sat 22:00 for:2h', 'at-acts-at-once', 'oncall maintenance pve2 for:2h'],
  ['ha policy at:02:00', 'at-nothing-to-do', 'ha policy'],
  ['cluster expect at:02:00', 'at-needs-person', 'cluster expect'],
  ['node rescue pve3 pve1 at:02:00', 'at-needs-person', 'node rescue pve3 pve1'],
  ['node update pve3 at:02:00', 'at-needs-person', 'node update pve3'],
  ['ceph setup at:02:00', 'at-needs-person', 'ceph setup'],
  ['vm device remove app1 serial0 at:02:00', 'at-needs-person', 'vm device remove app1 serial0'],
  ['drill schedule pve1 at:02:00', 'at-has-schedule', 'help drill schedule'],
])('%j is refused as %s', async (line, code, offered) => {
  for (const language of ['en', 'es'] as const) {
    harness.forgetLanguages()
    const card = await harness.say(line, 'admin', language)

    expect(card.error?.code).toBe(code)
    expect(card.error?.commands?.[0]).toBe(offered)
    expect(card.error?.says).not.toMatch(/\{\w+\}/)
  }
  expect(harness.enqueued).toEqual([])
})

test.each([
  'storage add smb type:cifs server:172.16.1.20 share:backups username:ana',
  'access realm add school type:ad server:dc1.lab.test domain:lab.test bind:cn=reader,dc=lab,dc=test',
])('%j asks for a password, so it takes no time', async (line) => {
  expect((await harness.say(`${line} at:02:00`, 'admin')).error?.code).toBe('at-needs-person')
})

test('with a root worker, an update needs nobody and can be ordered for later', async () => {
  harness.hasRootWorker = true
  const card = await harness.say('node update pve3 at:02:00', 'admin')
  expect([card.error, card.state]).toEqual([undefined, 'waiting'])
})

test('the button that corrects a refused line keeps its time', async () => {
  const error = { code: 'example', says: '', hint: '`ha add 100 anyway:true`, or see `vm show 100`' }
  const parsed = parseLine('ha add web1 at:sat 22:00', catalogue)
  const conversation = { identity: 'web:admin', target: 'web:general' }
  const refusal = { conversation, parsed, strings: strings.en, own: undefined }

  const { message } = await withHintButtons({ title: '', state: 'refused', error }, refusal, harness.services)
  expect(message.actions?.map(({ line }) => line)).toEqual(['ha add 100 at:"sat 22:00" anyway:true', 'vm show 100'])
})

test('a sentence with a time is offered for that time, and its button schedules it', async () => {
  const offer = await harness.say('back up web1 tonight', 'admin')
  expect(offer.text).toMatch(/for \w+day, .* 02:00 UTC/)
  expect(harness.enqueued).toEqual([])

  await harness.click(offer.key, offer.actions![0]!.id, 'admin')
  expect(writeDueMoment(harness.enqueued[0]!.dueAtMs!, 'UTC')).toMatch(/ 02:00$/)
})

test('help names at: only for commands that take it', async () => {
  const findLater = async (command: string) =>
    (await harness.say(`help ${command}`, 'admin')).fields?.find(({ name }) => name === 'Later')?.value

  expect(await findLater('vm reboot')).toBe('at:02:00, at:in 2h')
  expect(await findLater('cluster expect')).toBeUndefined()
})

test('a setting that waits for a reboot offers one for the next 02:00', async () => {
  await harness.proxmox.updateGuest({ kind: 'qemu', node: 'pve1', vmid: 100 }, { memory: 3072 })
  const card = await harness.say('vm set web1 memory:3G', 'ana')
  const tonight = card.actions!.find(({ label }) => label === 'Reiniciar esta noche')!

  const { reply } = await harness.click(card.key, tonight.id, 'ana')
  expect(reply?.state).toBe('waiting')
  expect(JSON.stringify(reply?.fields)).toContain('02:00 GMT-5')
})
