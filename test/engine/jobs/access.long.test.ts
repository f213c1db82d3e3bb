/** Rights and realms, killed at every step: real Redis, the simulated cluster, the token that is for this alone. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { simInstallation } from '../../fixtures/sim-installation.ts'

let harness: CommandHarness
let installation: Awaited<ReturnType<typeof simInstallation>>
const access = () => harness.sim.cluster.nodes[0]!.config.access
const password = 'read-only-1'

beforeAll(async () => {
  harness = await CommandHarness.open()
  access().groups.set('helpdesk', { groupid: 'helpdesk' })
  const user = { enable: true, expire: 0, groups: ['helpdesk'], tokens: new Map() }
  access().users.set('ana@pve', { userid: 'ana@pve', ...user })
  access().acl.push({ path: '/', type: 'user', ugid: 'ana@pve', roleid: 'PVEAuditor', propagate: true })
  await harness.machine(100, 'web1')
  installation = await simInstallation(harness, { secret: password })
})
afterAll(async () => {
  await installation?.close()
  await harness?.close()
})

const field = (card: { fields?: { name: string; value: string }[] }, name: string) =>
  card.fields?.find((one) => one.name === name)?.value
const entries = (ugid: string) => access().acl.filter((entry) => entry.ugid === ugid)

test('a wish becomes the smallest role; the card says before and after, and what no longer holds', async () => {
  const card = await harness.say('access grant ana@pve may:power path:/vms/100', 'admin')
  expect(field(card, 'Smallest role')).toBe('PVEVMUser is the smallest role with VM.Audit, VM.PowerMgmt')
  expect(field(card, 'Roles on this path')).toBe('PVEAuditor (from /) → PVEVMUser (from /vms/100)')
  expect(field(card, 'Loses')).toContain('Sys.Audit')
  const warnings = card.fields?.filter(({ name }) => name === 'Warning').map(({ value }) => value)
  expect(warnings?.join()).toContain('PVEAuditor (from /) will no longer apply on /vms/100')
  expect(warnings?.join()).toContain('pveum role add Power --privs "VM.Audit,VM.PowerMgmt"')
})

test('access grant: one entry, one call, one card', async () => {
  const end = await installation.carryOut('access grant ana@pve may:power path:/vms/100')
  expect(end).toMatchObject({
    calls: ['updateAccess'],
    card: { state: 'ok', title: 'Roles of ana@pve on /vms/100: PVEVMUser' },
  })
  expect(end.processCount).toBeGreaterThan(4)
  expect(entries('ana@pve').map(({ path, roleid }) => `${roleid} ${path}`)).toEqual([
    'PVEAuditor /',
    'PVEVMUser /vms/100',
  ])
  expect((await harness.say('access grant ana@pve role:PVEVMUser path:/vms/100', 'admin')).title).toContain('already')
})

test('access revoke: one call, and what comes from above holds again', async () => {
  const end = await installation.carryOut('access revoke ana@pve path:/vms/100')
  expect(end).toMatchObject({
    calls: ['updateAccess'],
    card: { state: 'ok', title: 'Roles of ana@pve on /vms/100: PVEAuditor (from /)' },
  })
})

test('Quorum itself is changed by nobody unsaid, also where the bot knew nothing of a token', async () => {
  expect((await harness.say('access revoke quorum-access@pve path:/', 'admin')).error?.code).toBe('access-ours')
  const said = await harness.say('access grant quorum@pve!read role:PVEAdmin path:/pool/x ours:yes', 'admin')
  expect(said.fields?.some(({ value }) => value.includes('Quorum'))).toBe(true)
  harness.own = []
  const entriesBefore = structuredClone(entries('quorum@pve!read'))
  const end = await installation.carryOut('access grant quorum@pve!read role:PVEAdmin path:/pool/x')
  expect(end).toMatchObject({ calls: [], card: { state: 'failed', error: { code: 'access-ours' } } })
  expect(entries('quorum@pve!read')).toEqual(entriesBefore)
})

test('realm add, test and sync: the password reaches Proxmox alone, and only what was seen is done', async () => {
  const line = 'access realm add school type:ad server:dc1.lab.test domain:lab.test bind:cn=reader,dc=lab,dc=test'
  const added = await installation.carryOut(line)
  expect(added).toMatchObject({ calls: ['createRealm'], card: { state: 'ok' } })
  expect(access().realms.get('school')).toMatchObject({ password, options: { mode: 'ldaps', verify: 1 } })
  const tested = await installation.carryOut('access realm test school')
  expect(tested.calls).toEqual(['syncRealm'])
  expect(field(tested.card, 'Added')).toContain('user maria@school')
  expect(await installation.cards.get(harness.enqueued.at(-1)!.card)).toMatchObject({ onlyTo: 'web:admin' })
  const tasks = harness.sim.cluster.nodes.flatMap((node) => [...node.tasks])
  const taskLog = `task log ${tasks.find(({ upid }) => upid.includes('sync-test'))!.upid}`
  expect((await harness.say(taskLog, 'viewer')).error?.code).toBe('not-allowed')
  expect((await harness.say(taskLog, 'admin')).log?.join()).toContain('maria')
  expect(access().users.has('maria@school')).toBe(false)
  const next = field(tested.card, 'To synchronize')!
  expect(next).toMatch(/^access realm sync school seen:\w+$/)

  const directory = harness.sim.cluster.directories.get('dc1.lab.test')!
  const pablo = directory.users.pop()!
  const stale = await installation.carryOut(next)
  expect(stale).toMatchObject({ calls: ['syncRealm'], card: { state: 'failed', error: { code: 'realm-changed' } } })
  directory.users.push(pablo)
  const synced = await installation.carryOut(next)
  expect(synced).toMatchObject({ calls: ['syncRealm', 'syncRealm'], card: { state: 'ok' } })
  expect(access().users.has('maria@school')).toBe(true)

  directory.unreachable = true
  const silent = await installation.carryOut('access realm test school')
  expect(silent.card.error).toMatchObject({ code: 'realm-silent', says: expect.stringContaining('dc1.lab.test') })
  directory.unreachable = false
  await installation.redis.config('SET', 'rdbcompression', 'no')
  const keys = await installation.redis.keys('*')
  const dumps = await Promise.all(keys.map((key) => installation.redis.dumpBuffer(key)))
  const all = dumps.map((bytes) => bytes?.toString('latin1')).join()
  expect(all).toContain('dc1.lab.test')
  expect(all).not.toContain(password)
  expect(installation.faults).toEqual([])
})

test('a sync shows who joined and who left a group, and names the groups that it skipped', async () => {
  const directory = harness.sim.cluster.directories.get('dc1.lab.test')!
  directory.groups.push('Domain Admins')
  const tested = await installation.carryOut('access realm test school')
  expect(field(tested.card, 'Skipped groups')).toMatch(/: Domain Admins$/)
  expect(field(tested.card, 'Warning')).toContain('follow the directory')

  directory.users.find(({ name }) => name === 'lucia')!.groups.push('teachers')
  directory.users = directory.users.filter(({ name }) => name !== 'maria')
  const { card } = await installation.carryOut(field(tested.card, 'To synchronize')!)
  expect(card.title).toMatch(/0 added, 0 removed.* groups changed: 2$/)
  expect(field(card, 'Joined a group')).toBe('teachers-school: lucia@school')
  expect(field(card, 'Left a group')).toBe('teachers-school: maria@school')
  expect(field(card, 'Skipped groups')).toMatch(/: Domain Admins$/)
})

test.each([
  ['mode:ldaps', 'realm-certificate'],
  ['mode:ldap', 'realm-encryption'],
  ['verify:false', 'realm-login'],
])('a controller that refuses a realm with %s gets its real cause', async (option, code) => {
  const binds = new Map([['reader@lab.test', 'another password']])
  const directory = { binds, users: [], groups: [], hasOwnAuthority: true, requiresEncryption: true }
  harness.sim.cluster.directories.set('dc2.lab.test', directory)

  const line = `access realm add strict type:ad server:dc2.lab.test domain:lab.test bind:reader@lab.test ${option}`
  expect((await installation.carryOut(line)).card.error?.code).toBe(code)
})

test('without a token for access nothing is changed, and the card says where it goes', async () => {
  const bare = await simInstallation(harness, { access: { get: () => undefined, own: () => [] } })
  const end = await bare.carryOut('access grant ana@pve role:PVEVMUser path:/vms/100')
  await bare.close()
  expect(end).toMatchObject({ calls: [], card: { state: 'failed', error: { code: 'no-access-token' } } })
})
