import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { type AuditRecord, readTrail } from '../../src/core/audit.ts'
import { Unavailable } from '../../src/core/errors.ts'
import { Access, noGroups } from '../../src/core/roles.ts'
import { CommandHarness, catalogue, strings } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1', { running: true })
  await harness.machine(101, 'db1')
})

beforeEach(() => {
  harness.audit.kept.length = 0
})

afterAll(() => harness.close())

const written = (): AuditRecord[] => harness.audit.kept.map((one) => harness.chain.open(one)!)
const kinds = () =>
  written().map(({ kind, who, action, result }) => [kind, who?.person ?? who?.identity, action ?? result])

test('a plan that somebody drops or rejects leaves who asked, and who decided', async () => {
  const first = await harness.say('vm delete db1')
  await harness.click(first.key, 'cancel')
  const second = await harness.say('vm delete db1')
  await harness.click(second.key, 'confirm')
  await harness.click(second.key, 'reject', 'ana')
  await harness.click(second.key, 'approve', 'admin')
  expect(kinds()).toEqual([
    ['asked', 'web:operator', undefined],
    ['dropped', 'web:operator', 'cancel'],
    ['asked', 'web:operator', undefined],
    ['confirmed', 'web:operator', 'confirm'],
    ['rejected', 'ana', 'reject'],
    ['refused', 'web:admin', 'approve'],
  ])
  expect(written()[5]).toMatchObject({ result: 'already-decided', card: second.key })
  expect(written()[4]).toMatchObject({ card: second.key, line: 'vm delete db1', path: 'vm delete' })
  expect(harness.enqueued).toEqual([])
})

test('a job is ordered after it was written down with its plan, its hash and who approved', async () => {
  const card = await harness.say('vm delete db1')
  await harness.click(card.key, 'confirm')
  await harness.click(card.key, 'approve', 'ana')
  const job = harness.enqueued.at(-1)!
  expect(written().at(-1)).toMatchObject({
    kind: 'ordered',
    job: job.id,
    cluster: 'main',
    approvals: [{ identity: 'web:ana', person: 'ana' }],
    plan: { title: 'Delete VM 101 (db1) and its disks', fields: job.shows.slice(0, 2) },
  })
})

test('nothing is ordered while it cannot be written down, and the inbox keeps the message for later', async () => {
  const before = harness.enqueued.length
  harness.audit.refuses = new Unavailable('audit-gone', { service: 'Redis' })
  await expect(harness.say('vm start db1')).rejects.toMatchObject({ code: 'audit-gone' })
  harness.audit.refuses = undefined
  expect(harness.enqueued.length).toBe(before)
  expect(written()).toEqual([])
})

test('what only reads leaves nothing; what is refused leaves the line and the code', async () => {
  await harness.say('vm list', 'viewer')
  await harness.say('vm stop web1 --explain')
  expect(written()).toEqual([])
  await harness.say('vm stop web1', 'viewer')
  await harness.say('vm rebot web1', 'ana')
  // No command at all: perhaps a password that the bot has asked for elsewhere.
  await harness.say('hunter2', 'ana')
  expect(written().map(({ kind, line, result }) => [kind, line, result])).toEqual([
    ['refused', 'vm stop web1', 'not-allowed'],
    ['refused', 'vm rebot web1', 'unknown-command-near'],
    ['refused', '[secret]', 'unknown-command'],
  ])
})

test('a form leaves what was asked when it is sent', async () => {
  const card = await harness.say('vm create')
  expect(written()).toEqual([])
  await harness.click(card.key, 'form.submit', 'operator', { name: 'web7' })
  expect(kinds()).toEqual([
    ['asked', 'web:operator', 'form.submit'],
    ['ordered', 'web:operator', undefined],
  ])
  expect(written()[0]?.plan?.title).toContain('web7')
})

test.each([
  ['vm start db1', [{ vmid: 101, name: 'db1' }]],
  ['ha add web1 anyway:true', [{ vmid: 100, name: 'web1' }]],
  ['vm clone db1 name:db2', [{ vmid: 101, name: 'db1' }]],
  ['vm create web8 vmid:180', [{ vmid: 180, name: 'web8' }]],
])('the order `%s` is stored with the guests that it is about', async (line, guests) => {
  const card = await harness.say(line)
  if (card.state === 'waiting') await harness.click(card.key, 'confirm')
  expect(written().find(({ kind }) => kind === 'ordered')?.guests).toEqual(guests)
})

test('the list shows what somebody has changed, in the place where it stands', async () => {
  await harness.say('vm start db1')
  await harness.say('vm start db1')
  const second = harness.audit.kept[1]!
  second.entry = Buffer.from(Buffer.from(second.entry).toString().replace('db1', 'db2'))
  const card = await harness.say('audit list', 'admin')
  expect(card.state).toBe('failed')
  expect(card.table?.rows.map(([kind, , , , seq]) => [seq, kind])[1]).toEqual([
    expect.stringMatching(/^\d+$/),
    'MODIFIED',
  ])
  const json = await harness.say('audit export json', 'admin')
  expect(JSON.parse(json.log![1]!)).toMatchObject({ changed: true })
  const markdown = await harness.say('audit export', 'admin')
  expect(markdown.log?.every((line) => line.split(/(?<!\\)\|/).length === 13)).toBe(true)
  const verified = await harness.say('audit verify', 'admin')
  expect(verified).toMatchObject({ state: 'failed', title: 'Entries of the audit trail were lost or changed.' })
})

test('an admin of one cluster reads the trail of that cluster alone', async () => {
  for (const cluster of ['main', 'other', 'gone', undefined]) {
    await harness.audit.append({ kind: 'asked', who: 'web:x', cluster, line: String(cluster), job: 'j-1' })
  }
  const grants = [
    { role: 'admin' as const, who: ['web:all'] },
    { role: 'admin' as const, who: ['web:some'], clusters: ['main'] },
    { role: 'viewer' as const, who: ['web:some'] },
  ]
  const access = new Access(grants, [], { groupsOf: async () => noGroups })
  const read = async (who: string, filter: Partial<Parameters<typeof readTrail>[1]> = {}) => {
    const caller = { identity: `web:${who}`, role: 'admin' as const, language: 'en' as const, tz: 'UTC' }
    const services = { catalogue, access, strings, trail: harness.trail, clusterNames: ['main', 'other'] } as never
    const found = await readTrail({ services, caller, channel: 'web:general' }, { cluster: '', limit: 10, ...filter })
    return found.map(({ record }) => record?.line)
  }
  expect(await read('all')).toEqual(['main', 'other', 'gone', 'undefined'])
  expect(await read('some')).toEqual(['main'])
  expect(await read('nobody')).toEqual([])
  expect(await read('all', { cluster: 'other' })).toEqual(['other', 'undefined'])
  expect(await read('all', { limit: 1 })).toEqual(['undefined'])
  expect(await read('all', { who: 'WEB:X', job: '1' })).toHaveLength(4)
  expect(await read('all', { who: 'web:y' })).toEqual([])
})
