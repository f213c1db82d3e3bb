import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { planOrder } from '../../../src/orders/planning.ts'
import { readOrder } from '../../../src/orders/read-order.ts'
import { addOddBackups } from '../../../src/simulator/odd/backups.ts'
import { assignArguments, tokenize } from '../../../src/syntax/parse.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import { fieldOf } from './installation.ts'

let harness: CommandHarness

const toSeconds = (time: string): number => Date.parse(time) / 1000

/** In Guayaquil, where Ana is, `late` was taken on the 20th. */
const snapshotTimes = {
  old: '2026-01-15T12:00:00Z',
  noon: '2026-01-20T17:00:00Z',
  early: '2026-01-20T12:00:00Z',
  late: '2026-01-21T03:00:00Z',
}
const backupTimes = ['2026-01-15T12:00:00Z', '2026-01-20T12:00:00Z', '2026-01-20T17:00:00Z', '2026-01-23T12:00:00Z']

beforeAll(async () => {
  harness = await CommandHarness.open()
  const { cluster } = harness.sim
  addOddBackups(cluster)

  const ledger = cluster.nodes[0]!.config.guests.get(325)!
  ledger.snapshots = Object.entries(snapshotTimes).map(([name, time]) => ({
    ...ledger.snapshots[0]!,
    name,
    snaptime: toSeconds(time),
  }))

  const { volumes } = cluster.shared.get('pbs:172.16.1.40:store1')!
  const sound = volumes.find(({ verification }) => verification === 'ok')!
  for (const time of backupTimes) volumes.push({ ...sound, name: `backup/vm/325/${time}`, ctime: toSeconds(time) })
  volumes.push({
    ...sound,
    name: 'backup/vm/325/2026-01-15T18:00:00Z',
    ctime: toSeconds('2026-01-15T18:00:00Z'),
    verification: 'failed',
  })
})
afterEach(() => void vi.restoreAllMocks())
afterAll(() => harness.close())

test('a rollback takes the newest snapshot of the day, and its plan has the name and the date', async () => {
  const card = await harness.say('vm rollback ledger day:2026-01-20')
  expect(card.title).toContain('to noon')
  expect(fieldOf(card, 'Lost')).toContain('20 Jan, 17:00')
})

test("the day is that of the person's time zone", async () => {
  expect((await harness.say('vm revertir ledger dia:20 de enero de 2026', 'ana')).title).toContain('a late')
})

test('yesterday is the day before the message, also when the order is planned days later', async () => {
  const at = Date.parse('2026-01-21T23:59:00Z')
  const typed = { event: 'e', at, identity: 'web:admin', target: 'web:general', locales: [] }
  const text = 'vm rollback ledger day:yesterday'
  const order = await readOrder({ ...typed, text }, { language: 'en', tz: 'UTC' }, harness.services)
  expect(await planOrder(order, harness.services)).toMatchObject({ job: { payload: { snapshot: 'noon' } } })
})

test('a job with a time keeps the day that was meant', async () => {
  vi.spyOn(harness.services, 'now').mockReturnValue(Date.parse('2026-01-21T10:00:00Z'))
  await harness.say('backup restore ledger day:yesterday at:in 3d')

  const job = harness.enqueued.at(-1)!
  expect(job.values.day).toBe('2026-01-20')
  expect(await planOrder(job, harness.services)).toMatchObject({ job: { payload: job.payload } })
})

test('a text that is no day is refused with examples', async () => {
  expect((await harness.say('vm rollback ledger day:tomorrow')).error?.says).toContain('yesterday, monday, 3d')
})

test('a day without a snapshot is refused with commands for the nearest ones', async () => {
  const { error } = await harness.say('vm rollback ledger day:2026-01-17 start:false')
  expect(error).toMatchObject({
    says: 'The guest has no snapshot of 2026-01-17 (UTC).',
    hint: expect.stringContaining('(2026-01-15 12:00)'),
    commands: ['vm rollback 325 old start:false', 'vm rollback 325 early start:false'],
  })
})

test('the nearest ones keep the time of the command', async () => {
  const { error } = await harness.say('vm rollback ledger day:2026-01-01 at:in 2h')
  expect(error?.commands).toEqual(['vm rollback 325 old at:"in 2h"'])
})

test('a name is taken only if it is of that day', async () => {
  expect((await harness.say('vm rollback ledger early day:2026-01-20')).title).toContain('to early')
  expect((await harness.say('vm rollback ledger old day:2026-01-20')).error).toMatchObject({
    says: 'old is from 2026-01-15 12:00, not from 2026-01-20 (UTC).',
    commands: ['vm rollback 325 old', 'vm rollback 325 day:2026-01-20'],
  })
})

test.for([
  ['vm rollback ledger day:tomorrow', 'bad-argument'],
  ['vm rollback ledger day:3/4', 'bad-argument'],
  ['vm rollback sensors day:today', 'no-snapshots'],
  ['ct rollback tunnel day:today', 'no-snapshots'],
  ['backup restore proxy day:today', 'no-backup'],
  ['backup restore ledger 2026-01-23 day:2026-01-20', 'not-of-day'],
])('%j is refused as %s', async ([line, code]) => {
  expect((await harness.say(line!)).error?.code).toBe(code)
})

test.for(['restore', 'verify'])('backup %s takes the newest backup of the day', async (verb) => {
  const card = await harness.say(`backup ${verb} ledger day:2026-01-20 --explain`)
  expect(visibleText(card)).toContain('qmrestore pbs:backup/vm/325/2026-01-20T17:00:00Z')
  expect(fieldOf(card, 'Backup')).toContain('20 Jan, 17:00')
  expect(fieldOf(card, 'Warning') ?? '').not.toContain('verification')
})

test('a backup of that day which failed its verification is skipped, with a warning', async () => {
  const card = await harness.say('backup restore ledger day:2026-01-15 --explain')
  expect(fieldOf(card, 'Backup')).toContain('15 Jan, 12:00')
  expect(fieldOf(card, 'Warning')).toContain('2026-01-15T18:00:00 failed its verification')
})

test('a day without a backup is refused with commands for the nearest sound ones', async () => {
  expect((await harness.say('backup restore ledger day:2026-01-17 name:ledger-test')).error?.commands).toEqual([
    'backup restore 325 2026-01-15T12:00:00 name:ledger-test',
    'backup restore 325 2026-01-20T12:00:00 name:ledger-test',
  ])
})

test('a day is not said to have no backup while a storage does not answer', async () => {
  const nas = harness.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
  nas.unreachable = true
  const card = await harness.say('backup restore ledger day:2026-01-17')
  nas.unreachable = false
  expect(card.error?.code).toBe('storages-unread')
})

test.for(['day', 'dia', 'days', 'data'])('a storage that is called %s is no argument', (storage) => {
  const backup = `${storage}:backup/vzdump-qemu-100-2026_12_17-07_26_12.vma.zst`
  const { values } = assignArguments(tokenize(`web1 ${backup}`), catalogue.commandAt('backup restore'))
  expect(values).toEqual({ guest: 'web1', backup })
})
