import { afterAll, beforeAll, expect, test } from 'vitest'
import { done } from './fixtures/ha-harness.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})
afterAll(() => harness.close())

const sum = '0123456789abcdef'.repeat(4)
const nas = () => [...harness.sim.cluster.shared].find(([key]) => key.startsWith('nfs:'))![1]
const files = () => nas().volumes.map(({ name }) => name)

test('an ISO image with its checksum goes to the first shared storage that takes it', async () => {
  const { outcome } = await done(harness, `storage download https://example.com/a.iso checksum:${sum}`)
  expect(outcome).toMatchObject({ values: { volid: 'NASAccess:iso/a.iso' }, warnings: [] })
  expect(files()).toContain('iso/a.iso')
  expect((await harness.say('storage download https://example.com/a.iso')).error?.code).toBe('file-there')
})

test('without a checksum that is said before and after', async () => {
  const card = await done(harness, 'storage download http://example.com/b.iso')
  expect(card.fields?.filter(({ name }) => name === 'Warning')).toHaveLength(2)
  expect(card.outcome?.warnings).toHaveLength(1)
})

test.each([
  ['a page that calls itself an image', 'https://example.com/page/c.iso', 'is-html'],
  ['a checksum that does not fit', `https://example.com/c.iso checksum:${'0'.repeat(64)}`, 'checksum-mismatch'],
])('%s is refused, and nothing is kept', async (_, rest, code) => {
  await expect(done(harness, `storage download ${rest}`)).rejects.toMatchObject({ code })
  expect(files()).not.toContain('iso/c.iso')
})

test('a storage that has no room is told before the download', async () => {
  const before = nas().baseUsed
  nas().baseUsed = nas().total
  await expect(done(harness, 'storage download https://example.com/d.iso')).rejects.toMatchObject({ code: 'too-big' })
  nas().baseUsed = before
})

test.each([
  ['https://user:word@example.com/e.iso', 'url-secret'],
  ['http://127.0.0.1/e.iso', 'url-local'],
  ['http://[fe80::1]/e.iso', 'url-local'],
])('%s: %s', async (url, code) => {
  expect((await harness.say(`storage download ${url}`)).error?.code).toBe(code)
})

test('a container template by its name, listed with where it is', async () => {
  const name = 'debian-13-standard_13.6-1_amd64.tar.zst'
  await done(harness, `storage download ${name}`)
  const { table } = await harness.say('storage templates debian-13', 'viewer')
  expect(table?.rows).toEqual([[name, expect.any(String), 'NASAccess']])
})
