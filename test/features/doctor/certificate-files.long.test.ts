import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generate } from 'selfsigned'
import { afterAll, expect, test } from 'vitest'
import type { DoctorCheck } from '../../../src/features/doctor/port.ts'
import { examine, findCheck, useCluster } from './fixture.ts'

useCluster()

const folder = mkdtempSync(join(tmpdir(), 'quorum-certificates-'))
chmodSync(folder, 0o755)
afterAll(() => rmSync(folder, { recursive: true }))

function write(name: string, text: string, mode = 0o644): string {
  const path = join(folder, name)
  writeFileSync(path, text)
  chmodSync(path, mode)
  return path
}

const makePair = () => generate([{ name: 'commonName', value: 'bot' }], { keyType: 'ec', algorithm: 'sha256' })
const pair = await makePair()
const cert = write('cert.pem', pair.cert)
const key = write('key.pem', pair.private, 0o600)
const otherKey = write('other-key.pem', (await makePair()).private)
const missing = join(folder, 'missing.pem')

const listFileRows = (checks: DoctorCheck[]): string[] =>
  checks.filter(({ what }) => what.includes('.tls.')).map(({ verdict, what }) => `${verdict} ${what}`)

test('files that can be used get no row', async () => {
  expect(listFileRows(await examine({ more: { http: { tls: { cert, key } } } }))).toEqual([])
})

test.each([
  ['http.tls.cert', 'cannot be read (ENOENT)', { cert: missing, key }],
  ['http.tls.cert', 'cannot be read (EISDIR)', { cert: folder, key }],
  ['http.tls.cert', 'holds no certificate', { cert: key, key }],
  ['http.tls.key', 'holds no private key', { cert, key: cert }],
  ['http.tls.key', 'is not the key of the certificate', { cert, key: otherKey }],
])('%s fails if its file %s', async (setting, says, tls) => {
  const checks = await examine({ more: { http: { tls } } })
  expect(listFileRows(checks)).toEqual([`fail ${setting}`])
  expect(findCheck(checks, setting).found).toContain(says)
})

test('every missing CA file is named, and a cluster without its CA is unknown', async () => {
  const tls = { ca: missing }
  const more = {
    hosts: [{ name: 'pve4', endpoint: 'https://127.0.0.1:1', tls }],
    power: { pve1: { redfish: { url: 'https://127.0.0.1:1', user: 'admin', tls } } },
    people: [{ name: 'ana', ids: ['web:ana'], ntfy: { tls } }],
  }
  const checks = await examine({ tls, more })

  expect(listFileRows(checks)).toEqual([
    'fail clusters[0].tls.ca',
    'fail hosts[0].tls.ca',
    'fail power.pve1.redfish.tls.ca',
    'fail people[0].ntfy.tls.ca',
  ])
  expect(checks.filter(({ cluster }) => cluster === 'main')).toMatchObject([{ verdict: 'unknown' }])
})

test('a missing REDIS_CA is named', async () => {
  const checks = await examine({ env: { REDIS_URL: 'rediss://127.0.0.1:1', REDIS_CA: missing } })
  expect(findCheck(checks, 'Configuration')).toMatchObject({
    verdict: 'fail',
    found: expect.stringContaining('REDIS_CA'),
  })
})

test.runIf(process.getuid?.() === 0)('root is told what the owner of the data folder may not read', async () => {
  const botUid = 54_321
  const dataDir = join(folder, 'data')
  mkdirSync(dataDir)
  chownSync(dataDir, botUid, botUid)
  const settings = { tls: { ca: cert }, env: { QUORUM_DATA: dataDir }, more: { http: { tls: { cert, key } } } }

  const checks = await examine(settings)
  expect(listFileRows(checks)).toEqual(['fail http.tls.key'])
  expect(findCheck(checks, 'http.tls.key').found).toBe(`Quorum runs as the user ${botUid}, who may not read ${key}`)

  chownSync(key, 0, botUid)
  chmodSync(key, 0o640)
  expect(listFileRows(await examine(settings))).toEqual([])

  write('data/key', 'ab'.repeat(32), 0o600)
  const withKeyFile = await examine({ ...settings, env: { QUORUM_DATA: dataDir, QUORUM_KEY: undefined } })
  expect(findCheck(withKeyFile, 'QUORUM_DATA/key').verdict).toBe('fail')
})
