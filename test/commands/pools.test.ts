import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { checkPoolAudience } from '../../src/app/bot/pool-audience.ts'
import { autocomplete } from '../../src/dialog/autocomplete.ts'
import { hideOthersArguments } from '../../src/orders/request.ts'
import { findJobRefusal } from '../../src/orders/rights.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1')
  await harness.machine(200, 'db1')
  await harness.machine(300, 'lone')
  harness.grants.push(
    { role: 'operator', who: ['web:pat', 'web:pia'], pools: ['web'] },
    { role: 'operator', who: ['web:dan'], pools: ['db'], channels: ['web:general'] },
    { role: 'viewer', who: ['web:vic'], pools: ['web', 'db'] },
    { role: 'operator', who: ['web:far'], pools: ['web'], clusters: ['other'] },
  )
})

beforeEach(() => {
  pools().set('web', { poolid: 'web', vmids: new Set([100]), storages: new Set() })
  pools().set('db', { poolid: 'db', vmids: new Set([200]), storages: new Set() })
  harness.enqueued.splice(0)
})

afterAll(() => harness.close())

const pools = () => harness.sim.cluster.nodes[0]!.config.access.pools
const code = async (line: string, who: string) => (await harness.say(line, who)).error?.code

test('a role limited to pools acts on what lies in them, and other guests do not exist for it', async () => {
  expect((await harness.say('vm start web1', 'pat')).state).toBe('queued')
  expect(harness.enqueued[0]).toMatchObject({ within: { guests: [{ vmid: 100, pool: 'web' }], pools: [] } })
  for (const guest of ['db1', '200', 'vm:200', 'lone', '300', 'db']) {
    const { error } = await harness.say(`vm start ${guest}`, 'pat')
    expect(error?.code).toBe('unknown-guest')
    expect(JSON.stringify(error).replaceAll(guest, '')).not.toMatch(/db1|lone|pve/)
  }
  expect(await code('vm start web1', 'dan')).toBe('unknown-guest')
  expect(await code('vm start web1', 'vic')).toBe('not-allowed')
  expect(await code('vm start web1', 'far')).toBe('not-allowed')
  expect((await harness.say('vm show web1', 'vic')).error).toBeUndefined()
  // Whose role is not limited is not held back.
  expect((await harness.say('vm start lone', 'operator')).state).toBe('queued')
})

test('the pool asked for counts when something new is made, and must be named', async () => {
  expect(await harness.say('vm create web2', 'pat')).toMatchObject({
    error: { code: 'which-pool', hint: 'vm create web2 pool:web' },
  })
  expect(await code('vm create web2 pool:db', 'pat')).toBe('outside-pools')
  expect((await harness.say('vm create web2 pool:web', 'pat')).state).toBe('queued')
  expect(harness.enqueued.at(-1)).toMatchObject({ payload: { pool: 'web' }, within: { guests: [], pools: ['web'] } })
  expect(await code('vm clone web1 name:web3 pool:db', 'pat')).toBe('outside-pools')
  expect(await code('vm clone db1 name:web3 pool:web', 'pat')).toBe('unknown-guest')
  expect((await harness.say('vm clone web1 name:web3 pool:web', 'pat')).state).toBe('queued')
  expect(harness.enqueued.at(-1)).toMatchObject({ payload: { source: 100, pool: 'web' } })
})

test('lists show only what the pools hold; what concerns no guest is out of reach, and help says which', async () => {
  const listed = async (who: string) => (await harness.say('vm list', who)).table?.rows.map((row) => row[3])
  expect(await listed('pat')).toEqual(['100'])
  expect(await listed('vic')).toEqual(['100', '200'])
  expect((await listed('viewer'))?.length).toBeGreaterThan(3)
  for (const line of ['status', 'storage list', 'node list', 'audit list', 'doctor']) {
    expect(await code(line, 'pat')).toBe('not-allowed')
  }
  const help = await harness.say('help all', 'pat')
  expect(help.fields?.[0]?.value).toContain('web')
  expect(help.table?.rows.find(([group]) => group === 'vm')?.[1]).toContain('create')
  expect(help.table?.rows.map(([group]) => group)).not.toContain('storage')
  const about = async (command: string) =>
    (await harness.say(`help ${command}`, 'pat')).fields?.find(({ name }) => name.includes('pools'))?.value
  expect(await about('vm stop')).toContain('guest:')
  expect(await about('vm list')).toContain('see only')
  expect(await about('status')).toContain('cannot use it')
})

test('whoami names the pools, and only the admins who can give a role', async () => {
  harness.grants.push({ role: 'admin', who: ['web:local-admin'], clusters: ['main'] })
  const { fields = [] } = await harness.say('whoami', 'pat')
  harness.grants.pop()

  const values = fields.map(({ value }) => value)
  expect(values).toEqual(expect.arrayContaining(['only in some pools', 'operator: web']))
  expect(values.at(-1)).toMatch(/^Ask an admin: admin\. /)
})

test('a form offers only the guests of the pools, and its answer is held to them', async () => {
  const asks = await harness.say('vm start', 'pat')
  const options = asks.form?.fields.find(({ name }) => name === 'guest')?.options?.map(({ value }) => value)
  expect(options).toEqual(['100'])
  expect((await harness.click(asks.key, 'form.submit', 'pat', { guest: '200' })).message.error?.code).toBe(
    'unknown-guest',
  )
  await harness.click(asks.key, 'form.submit', 'pat', { guest: '100' })
  expect(harness.enqueued).toHaveLength(1)
})

test('it is decided anew at the click: by whom, and where the guest lies then', async () => {
  const ask = async () => {
    const { key } = await harness.say('vm delete web1', 'pat')
    await harness.click(key, 'confirm', 'pat')
    return key
  }
  const card = await ask()
  expect((await harness.click(card, 'approve', 'dan')).reply?.error?.code).toBe('not-allowed')
  expect((await harness.click(card, 'approve', 'vic')).reply?.error?.code).toBe('not-allowed')
  expect((await harness.click(card, 'approve', 'pat')).reply?.error).toMatchObject({
    code: 'own-approval',
    hint: expect.stringContaining('pia'),
  })
  pools().get('web')!.vmids.clear()
  pools().get('db')!.vmids.add(100)
  expect((await harness.click(card, 'approve', 'pia')).reply?.error?.code).toBe('not-allowed')
  expect((await harness.click(card, 'approve', 'operator')).reply?.error?.code).toBe('unknown-guest')
  pools().get('db')!.vmids.delete(100)
  pools().get('web')!.vmids.add(100)
  await harness.click(card, 'approve', 'pia')
  expect(harness.enqueued).toHaveLength(1)
  expect(harness.enqueued[0]).toMatchObject({ requester: 'web:pat', approvedBy: ['web:pia'] })
})

test('and once more when the job runs', async () => {
  await harness.say('vm start web1', 'pat')
  const [job] = harness.enqueued
  const parts = { catalogue, access: harness.access, clusters: harness.services.clusters }
  expect(await findJobRefusal(parts, job!)).toBeUndefined()
  pools().get('web')!.vmids.clear()
  expect((await findJobRefusal(parts, job!))?.code).toBe('not-allowed')
  // A guest that is gone, as after its deletion: where it lay counts.
  expect(
    await findJobRefusal(parts, { ...job!, within: { guests: [{ vmid: 999, pool: 'web' }], pools: [] } }),
  ).toBeUndefined()
  expect((await findJobRefusal(parts, { ...job!, within: { guests: [], pools: [] } }))?.code).toBe('not-allowed')
  expect((await findJobRefusal(parts, { ...job!, approvedBy: ['web:dan'] }))?.code).toBe('not-allowed')
})

test('jobs are seen and changed by the pools in which they work', async () => {
  const job = {
    worker: 'guest-power',
    title: 'Start',
    cluster: 'main',
    requester: 'web:operator',
    state: 'running' as const,
  }
  const rest = { locks: [], createdAt: 0, upids: [] }
  const at = (vmid: number, pool?: string) => ({ guests: [{ vmid, ...(pool ? { pool } : {}) }], pools: [] })
  harness.jobs.views = [
    { ...job, ...rest, id: 'j-web', within: at(100, 'web') },
    { ...job, ...rest, id: 'j-db', within: at(200, 'db') },
    { ...job, ...rest, id: 'j-lone', within: at(300) },
    { ...job, ...rest, id: 'j-none' },
  ]
  // More newer jobs than the list has rows, none of which pat may see.
  harness.jobs.views.unshift(...Array.from({ length: 120 }, (_, i) => ({ ...job, ...rest, id: `j-none${i}` })))
  const seen = JSON.stringify((await harness.say('job list', 'pat')).table?.rows)
  expect(seen).toContain('j-web')
  expect(seen).not.toMatch(/j-db|j-lone|j-none/)
  expect(await code('job cancel j-db', 'pat')).toBe('unknown-job')
  await harness.say('job cancel j-web', 'pat')
  expect(harness.jobs.asked).toEqual(['cancel j-web by web:pat'])
  expect(await code('job cancel j-web', 'vic')).toBe('not-allowed')
})

const rightsOf = (who: string, path: string) =>
  harness.access.rightsOf(`web:${who}`, catalogue.commandAt(path), { cluster: 'main', channel: 'web:general' })

test.each([
  ['nobody', 'vm list'],
  ['far', 'vm list'],
  ['pat', 'node list'],
  ['vic', 'vm start'],
])('%s gets no Proxmox client for %s', async (who, path) => {
  expect(harness.services.clusters.open(await rightsOf(who, path))).toBeUndefined()
})

test('the client for a change lists the other guests, but neither list names them', async () => {
  const proxmox = harness.services.clusters.open(await rightsOf('pat', 'vm start'), 'nameless')!
  const lists = [(await proxmox.resources()).guests, await proxmox.nodeGuests('pve1', 'qemu')]

  for (const guests of lists) {
    expect(guests.map(({ vmid }) => vmid).sort()).toEqual([100, 200, 300, 9000])
    expect(guests.map(({ name }) => name)).toContain('web1')
    expect(JSON.stringify(guests)).not.toMatch(/db|lone/)
  }
})

test.each([
  ['operator', 'vm start ', ['web1', 'db1', 'lone', 'debian-12-template']],
  ['pat', 'vm start ', ['web1']],
  ['vic', 'vm show ', ['web1', 'db1']],
  ['vic', 'vm start ', []],
  ['far', 'vm start ', []],
  ['nobody', 'vm start ', []],
  ['nobody', 'vm show cluster:main ', []],
  ['pat', 'vm migrate ', []],
])('completion offers %s after "%s" the guests %j', async (who, text, guests) => {
  const request = { identity: `web:${who}`, channel: 'web:general', text, locales: [] }
  const offered = await autocomplete(request, harness.services)
  expect(offered.map(({ value }) => value.slice(text.length).trim()).filter((word) => !word.endsWith(':'))).toEqual(
    guests,
  )
})

test('completion offers a job only to those whose role covers its guest', async () => {
  const within = { guests: [{ vmid: 200, pool: 'db' }], pools: [] }
  harness.jobs.views = [{ id: 'j-db', title: 'Start db1', cluster: 'main', state: 'running', within } as never]
  const countJobs = async (who: string) => {
    const request = { identity: `web:${who}`, channel: 'web:general', text: 'job show ', locales: [] }
    return (await autocomplete(request, harness.services)).filter(({ label }) => label.includes('db1')).length
  }

  expect(await Promise.all(['dan', 'viewer', 'pat', 'far', 'nobody'].map(countJobs))).toEqual([1, 1, 0, 0, 0])
})

test.each([
  ['VM 100 (web1) is at 200 MB and 300 %', ['web']],
  ['db1-copy is a new name', ['web']],
  ['web1 would take the address of DB1.', undefined],
  ['`backup run 200` was refused.', undefined],
  ['Used by:\nlone', undefined],
  ["volume 'Storage:vm-200-disk-0' is busy", undefined],
])('the card "%s" about a guest in the pool web is for the pools %j', async (value, pools) => {
  const message = { title: 'Start', state: 'ok' as const, fields: [{ name: 'Warning', value }] }
  const audience = await checkPoolAudience({ cluster: 'main', pools: ['web'] }, message, harness.proxmox)
  expect(audience).toEqual({ cluster: 'main', pools })
})

test('a card is kept from pool roles if the guests cannot be listed', async () => {
  const proxmox = { ...harness.proxmox, resources: () => Promise.reject(new Error('no route to host')) }
  const audience = await checkPoolAudience(
    { cluster: 'main', pools: ['web'] },
    { title: 'Start', state: 'ok' },
    proxmox,
  )
  expect(audience).toEqual({ cluster: 'main' })
})

test('a pool role is not shown the arguments of a line that it waits for, unless the line is its own', async () => {
  await harness.say('vm start web1', 'pat')
  const order = harness.enqueued[0]!
  const outcomes = [
    { requester: 'web:operator', path: 'vm stop', line: 'vm stop guests:web1,db1' },
    { requester: 'web:pat', path: 'vm stop', line: 'vm stop web1' },
  ]
  const linesFor = async (requester: string) =>
    (await hideOthersArguments(outcomes, { ...order, requester }, harness.services)).map(({ line }) => line)

  expect(await linesFor('web:pat')).toEqual(['vm stop', 'vm stop web1'])
  expect(await linesFor('web:admin')).toEqual(['vm stop guests:web1,db1', 'vm stop web1'])
})

test("the log of a realm's test, which lists the directory's users, is only for the admin who asks", async () => {
  const upids = ['UPID:pve1:00000001:00000001:00000001:auth-realm-sync-test:school:quorum@pve!access:']
  harness.jobs.views = [{ id: 'j-realm', title: 'Test school', cluster: 'main', state: 'ok', upids } as never]

  expect(await code('job log j-realm', 'viewer')).toBe('not-allowed')
  expect(await code('job log j-realm', 'admin')).toBeUndefined()
  expect([...harness.outbox.cards.values()].at(-1)).toMatchObject({ onlyTo: 'web:admin' })
})
