/** The plan of `cluster join ADDRESS`, and who can make Quorum connect to an address. */

import { promises as dns, type LookupAddress } from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { parseAddress, resolveAddress } from '../../../src/cluster/nodes/membership/join-address.ts'
import { UserError } from '../../../src/core/errors.ts'
import type { NodeCertificate } from '../../../src/simulator/model/model.ts'
import { makeAuthority } from '../../../src/simulator/system/pki.ts'
import { complete } from '../../../src/syntax/complete.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import { makeHostCertificate, RecordingHost } from './recording-host.ts'

let harness: CommandHarness
let certificate: NodeCertificate
let host: RecordingHost

beforeAll(async () => {
  harness = await CommandHarness.open()
  harness.grants.push({ role: 'admin', who: ['web:second'] })
  harness.services.approvals = (of) => (of === 'access' ? 1 : 0)
  certificate = await makeHostCertificate('pve4')
})
afterAll(() => harness.close())

beforeEach(async () => {
  harness.services.isSimulated = false
  harness.enqueued.length = 0
  host = await RecordingHost.start(certificate)
})
afterEach(() => host.close())

const join = (rest = '', who = 'admin', locale = 'en') =>
  harness.say(`cluster join ${host.address} ${rest}`, who, locale)

test('the plan shows the fingerprint, and the job waits for the approval of another admin', async () => {
  const card = await join()
  expect(fieldOf(card, 'Its fingerprint')).toBe(certificate.fingerprint)

  await harness.click(card.key, 'confirm', 'admin')
  expect(harness.enqueued).toEqual([])

  await harness.click(card.key, 'approve', 'second')
  expect(harness.enqueued).toMatchObject([
    { worker: 'cluster-join-address', payload: { fingerprint: certificate.fingerprint } },
  ])
  expect(host.requests).toEqual([])
})

test('the question has the outcome first, then the warnings about the password, and the fingerprint to compare', async () => {
  const { text, fields } = await join()

  expect(text).toMatch(/^The cluster will have 4 nodes\./)
  const warnings = (await join('--explain')).fields!.filter(({ name }) => name === 'Warning')
  expect(warnings).toHaveLength(3)
  expect(warnings.map(({ value }) => text!.includes(value))).toEqual([true, true, false])
  expect(fields?.map(({ name }) => name)).toEqual(['Its fingerprint'])
})

test('with lose:yes the question begins with what will be lost', async () => {
  expect((await join('lose:yes')).text).toMatch(/^Users, tokens and storages that only .+ will be lost\./)
  expect((await join('lose:yes', 'admin', 'es')).text).toMatch(/^Se perderán los usuarios/)
})

test('another certificate at the approval has to be confirmed again', async () => {
  const card = await join()
  await harness.click(card.key, 'confirm', 'admin')
  const other = await makeHostCertificate('pve4')
  host.showCertificate(other)

  const { message } = await harness.click(card.key, 'approve', 'second')

  expect(harness.enqueued).toEqual([])
  expect(fieldOf(message, 'Its fingerprint')).toBe(other.fingerprint)
  expect(message.actions?.map(({ id }) => id)).toContain('confirm')
})

test.each([
  ['operator', ''],
  ['operator', '--explain'],
  ['viewer', '--explain'],
  ['stranger', ''],
])('a line of %s with "%s" makes no connection', async (who, rest) => {
  expect((await join(rest, who)).error?.code).toBe('not-allowed')
  expect(host.connectionCount).toBe(0)
})

test("an operator who sends an admin's form makes no connection", async () => {
  const { key } = await harness.say('cluster join', 'admin')

  await harness.click(key, 'form.submit', 'operator', { host: host.address })

  expect(host.connectionCount).toBe(0)
})

test('a form that is sent after its requester has lost the role makes no connection', async () => {
  harness.grants.push({ role: 'admin', who: ['web:operator'] })
  const { key } = await harness.say('cluster join', 'operator')
  harness.grants.pop()

  const { reply } = await harness.click(key, 'form.submit', 'operator', { host: host.address })

  expect(reply?.error?.code).toBe('not-allowed')
  expect(host.connectionCount).toBe(0)
})

test('completion makes no connection', async () => {
  const ask = {
    language: 'en',
    sourcesFor: async () => ({ proxmox: harness.proxmox }),
    may: async () => true,
    limit: 20,
  } as const

  await complete(`cluster join ${host.address} fingerprint:`, catalogue, ask)

  expect(host.connectionCount).toBe(0)
})

test('the admin of a simulated cluster reaches only its simulated hosts', async () => {
  harness.services.isSimulated = true

  expect((await join()).error?.code).toBe('join-not-simulated')
  expect(host.connectionCount).toBe(0)
})

test.each([
  ['http://HOST', 'join-bad-address'],
  ['https://HOST/api2/json', 'join-bad-address'],
  ['HOST/?a', 'join-bad-address'],
  ['https://root:hunter22@HOST', 'join-bad-address'],
  ['root:hunter22@HOST', 'typed-secret'],
  ['root@HOST', 'join-bad-address'],
  ['HOST0000', 'join-bad-address'],
])('%s is refused without a connection, and no password is repeated', async (pattern, code) => {
  const card = await harness.say(`cluster join ${pattern.replace('HOST', host.address)}`, 'admin')

  expect(card.error?.code).toBe(code)
  expect(JSON.stringify(card)).not.toContain('hunter22')
  expect(host.connectionCount).toBe(0)
})

test.each([
  ['10.0.0.4', 'https://10.0.0.4:8006'],
  ['https://10.0.0.4:443/', 'https://10.0.0.4:443'],
  ['fd00::4', 'https://[fd00::4]:8006'],
  ['[fd00::4]:8007', 'https://[fd00::4]:8007'],
])('%s means %s', async (typed, endpoint) => {
  expect(await resolveAddress(parseAddress(typed), 'https://10.0.0.1:8006')).toBe(endpoint)
})

describe('a name in the DNS', () => {
  function resolveWith(lookup: () => Promise<LookupAddress[]>): Promise<string> {
    const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
    syncBuiltinESMExports()
    onTestFinished(() => {
      spy.mockRestore()
      syncBuiltinESMExports()
    })
    return resolveAddress('https://pve4.lab.test:8007', 'https://10.0.0.1:8006')
  }

  test.each([
    [['2001:db8::4', '203.0.113.5', '203.0.113.4'], 'https://203.0.113.4:8007'],
    [['203.0.113.4', '203.0.113.5', '2001:db8::4'], 'https://203.0.113.4:8007'],
    [['2001:db8::5', '2001:db8::4'], 'https://[2001:db8::4]:8007'],
  ])('with the addresses %j always means %s', async (addresses, endpoint) => {
    expect(await resolveWith(async () => addresses.map((address) => ({ address, family: isIP(address) })))).toBe(
      endpoint,
    )
  })

  test.each([
    ['does not exist', () => Promise.reject(new Error('ENOTFOUND'))],
    ['has no address', async () => []],
  ])('that %s is refused', async (_, lookup) => {
    const refusal = { code: 'join-unknown-name', values: { address: 'pve4.lab.test:8007' } }
    await expect(resolveWith(lookup)).rejects.toMatchObject(refusal)
  })
})

test.each(['127.0.0.1', '127.1', '0x7f.0.0.1', 'localhost:8006', '::1', '::ffff:127.0.0.1', '169.254.7.7', 'fe80::4'])(
  '%s cannot join a cluster in another network',
  async (typed) => {
    const resolving = resolveAddress(parseAddress(typed), 'https://10.0.0.1:8006')

    await expect(resolving).rejects.toEqual(expect.any(UserError))
    await expect(resolving).rejects.toMatchObject({ code: 'join-local-address' })
  },
)

test.each(['0.0.0.0', '::', '224.0.0.1', '169.254.7.7'])('%s cannot join a cluster on loopback', async (typed) => {
  const resolving = resolveAddress(parseAddress(typed), 'https://127.0.0.1:8006')

  await expect(resolving).rejects.toMatchObject({ code: 'join-local-address' })
})

test('an address where nothing answers is refused', async () => {
  const { address } = host
  host.close()

  expect((await harness.say(`cluster join ${address}`, 'admin')).error?.code).toBe('join-no-answer')
})

test('a certificate that Proxmox VE has not generated needs its fingerprint', async () => {
  const own = await makeAuthority('own', Date.now())
  host.showCertificate(own)

  expect((await join()).error?.code).toBe('join-foreign-certificate')
  expect((await join(`fingerprint:${certificate.fingerprint}`)).error?.code).toBe('join-other-fingerprint')
  expect((await join(`fingerprint:${own.fingerprint.toLowerCase()}`)).state).toBe('waiting')
  expect(host.requests).toEqual([])
})

test('a member is recognised by its certificate', async () => {
  const { error } = await harness.say(`cluster join ${harness.sim.endpoints[1]}`, 'admin')

  expect(error).toMatchObject({ code: 'join-already-member', hint: 'node status pve2' })
})

test('an unknown name points to the address, also without any host in the configuration', async () => {
  const hosts = harness.hosts.splice(0)
  const { error } = await harness.say('cluster join pve4', 'admin')
  const member = await harness.say('cluster join pve2', 'admin')
  harness.hosts.push(...hosts)

  expect(error).toMatchObject({ code: 'unknown-host', hint: 'cluster join ADDRESS' })
  expect(error?.says).toContain('Hosts in quorum.yaml: none.')
  expect(member.title).toBe('pve2 is already a member of pvecluster')
})
