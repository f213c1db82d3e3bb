/** What the job of a group change does if Proxmox, HA or another admin doesn't do what the plan expects. */
import { describe, expect, test, vi } from 'vitest'
import create from '../../../../commands/ha/group/create.ts'
import set from '../../../../commands/ha/group/set.ts'
import type { Command } from '../../../../src/core/command.ts'
import { ReadBackFailed } from '../../../../src/core/observed.ts'
import type { ChangeRequest } from '../../../../src/core/step-runner.ts'
import { listLineSubjects } from '../../../../src/core/work/subjects.ts'
import type { Worker } from '../../../../src/core/worker.ts'
import { PveFault } from '../../../../src/simulator/base/fault.ts'
import { Reply } from '../../../../src/simulator/base/reply.ts'
import { migrateGroups } from '../../../../src/simulator/ha/group-migration.ts'
import { RELEASES } from '../../../../src/simulator/model/model.ts'
import { warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { catalogue, type Enqueued } from '../../../commands/fixtures/harness.ts'
import { type GroupSite, openSite, type SiteSetup, translate, versions } from './group-site.ts'

const worker = catalogue.worker('ha-config') as Worker
const shop: SiteSetup = { groups: { shop: { nodes: 'pve1:2,pve2:1', guests: ['web'] } }, managed: ['db'] }

/** Returns what the card of a failed job lists as changed, and whether a retry would keep its plan. */
async function inspect({ harness: { proxmox } }: GroupSite, { payload }: Enqueued) {
  const context = { payload, proxmox, translate } as never
  return { left: await worker.leftovers!(context), canResume: await worker.canResume!(context) }
}

/** Makes Proxmox refuse all writes after the next `count`. */
function allowWrites(site: GroupSite, count: number): void {
  let left = count
  site.intercept = async ({ method }, carryOut) => {
    if (method !== 'GET' && left-- <= 0) throw new PveFault(400, 'refused')
    return carryOut()
  }
}

describe.each(versions)('on Proxmox VE %s', (pve) => {
  test("another admin's change since the plan is not overwritten", async () => {
    const site = await openSite(pve, shop)
    const [changes, joins, creates] = [
      await site.plan('ha group set shop pve1:2,pve3:1'),
      await site.plan('ha group create calm pve1 guests:db nofailback:true'),
      await site.plan('ha group create data pve1 guests:db'),
    ]
    site.group('shop')!.nodes = 'pve1:3,pve2:1'
    await site.run('ha group create data pve1,pve2 guests:mail')
    site.resource('db')!.max_restart = 5

    for (const job of [changes, joins, creates])
      await expect(site.runJob(job)).rejects.toMatchObject({ code: 'ha-changed-meanwhile' })
    expect([site.group('shop')?.nodes, site.group('data')?.nodes]).toEqual(['pve1:3,pve2:1', 'pve1,pve2'])
    expect(site.resource('db')).toEqual({ state: 'started', max_restart: 5 })
    expect((await site.harness.drafts.list()).map(({ name }) => name)).not.toContain('calm')
  })

  test('the job fails if Proxmox accepts one of its writes and does not store it', async () => {
    const site = await openSite(pve, shop)
    const job = await site.plan('ha group set shop pve1:2,pve3:1 guests:db nofailback:true')
    site.intercept = async ({ method, path }, carryOut) =>
      method === 'PUT' && path.endsWith('/shop') ? new Reply(null) : carryOut()

    await expect(site.runJob(job)).rejects.toMatchObject({ code: 'ha-not-saved' })
  })

  test('a change that cannot be read back is reported as unknown, and not as done', async () => {
    const site = await openSite(pve, shop)
    const job = await site.plan('ha group set shop pve1:2,pve3:1')
    site.intercept = async ({ method }, carryOut) => {
      if (method === 'GET' && site.writes.length > 0) throw new PveFault(500, 'ipcc_send_rec failed')
      return carryOut()
    }

    await expect(site.runJob(job)).rejects.toThrow(ReadBackFailed)
  })

  test('a job that runs again writes nothing twice', async () => {
    const site = await openSite(pve, shop)
    const job = await site.plan('ha group create data pve3 guests:web,old nofailback:true')
    await site.runJob(job)
    const writes = [...site.writes]

    await expect(site.runJob(job)).resolves.toHaveProperty('values')
    expect(site.writes).toEqual(writes)
  })
})

test('a guest that is added with a group is ignored by HA until its rule exists, and a retry finishes it', async () => {
  const site = await openSite('9.2')
  const job = await site.plan('ha group create front pve1,pve3 restricted:true guests:web')
  const staged =
    'vm:100 still has the HA state "ignored", so HA does not run it. To finish: ha set 100 state:started group:front'
  expect(await inspect(site, job)).toEqual({ left: [], canResume: false })

  for (const left of [[staged], ['rule front is changed', staged]]) {
    allowWrites(site, 1)
    await expect(site.runJob(job)).rejects.toThrow('refused')
    expect([await inspect(site, job), site.resource('web')?.state]).toEqual([{ left, canResume: true }, 'ignored'])
  }

  allowWrites(site, 1)
  await site.runJob(job)
  expect([(await inspect(site, job)).canResume, site.resource('web')?.state]).toEqual([false, 'started'])
})

test('the result says so if the failover of the guests could not be checked', async () => {
  const site = await openSite('8.4', shop)
  const job = await site.plan('ha group set shop pve1:2,pve3:1')
  site.intercept = async ({ path }, carryOut) => {
    if (path === '/storage') throw new PveFault(500, 'ipcc_send_rec failed')
    return carryOut()
  }

  const { warnings } = await site.runJob(job)
  expect(warnings).toEqual([expect.stringMatching(/^Whether HA could restart web on another node is unknown/)])
})

test('other changes of HA wait for the job, which interrupts no guest', async () => {
  const site = await openSite('9.2', shop)
  const { payload } = await site.plan('ha group set shop pve1,pve2 guests:mail')
  expect([worker.locks?.(payload as never), worker.interrupts?.(payload as never)]).toEqual([['ha'], []])
})

test('the audit trail gets each write as a step of its own, and the migrations raise no alert', async () => {
  const site = await openSite('9.2', shop)
  const steps: string[] = []
  const expectChanges = vi.fn()
  async function change(name: string, { call, id, send }: ChangeRequest, key: number) {
    steps.push(`${name} ${key}: ${call} ${id}`)
    await send()
  }

  await site.run('ha group create data pve3 guests:web,old', { stepMethods: { change }, expectChanges })
  expect(steps).toEqual([
    'change 1: POST /cluster/ha/resources vm:103',
    'change 2: DELETE /cluster/ha/rules shop',
    'change 3: POST /cluster/ha/rules data',
    'change 4: PUT /cluster/ha/resources vm:103',
  ])
  expect(expectChanges).toHaveBeenCalledWith([{ kinds: ['guest.moved'], guests: ['vm:100'] }], { forMs: 30 * 60_000 })
})

test.each(['stopped', 'disabled'])('a change to the state %s asks first, and names the guest', async (state) => {
  const site = await openSite('8.4', { managed: ['web', 'old'] })
  const card = await site.say(`ha set web state:${state}`)
  expect([card.state, warningsOf(card)]).toEqual(['waiting', ['HA shuts down web.']])

  await site.harness.click(card.key, 'confirm')
  expect(worker.interrupts?.(site.harness.enqueued[0]!.payload as never)).toEqual([{ vmid: 100, effect: 'stops' }])
  expect((await site.say('ha set old state:disabled')).state).toBe('queued')
})

test.each([
  ['create', create, { changes: ['group:shop'], uses: ['ha', 'guests-on:*'] }],
  ['set', set, { changes: ['group:shop', 'ha'], uses: ['guests-on:*'] }],
])('`ha group %s` keeps its place among other lines about the group, HA and the nodes', (_, command, subjects) => {
  expect(listLineSubjects(command as Command, { name: 'shop' })).toMatchObject({
    changes: expect.arrayContaining(subjects.changes),
    uses: expect.arrayContaining(subjects.uses),
  })
})

describe('while the job waits for HA', () => {
  /** Runs a line, and also returns for how many simulated seconds its job has waited. */
  async function runTimed(site: GroupSite, line: string, overrides = {}) {
    const startedAt = site.cluster.clock.now()
    const card = await site.run(line, overrides)
    return { card, outcome: card.outcome!, waitedSeconds: site.cluster.clock.now() - startedAt }
  }

  /** Stops HA's rounds, while the simulated time goes on. */
  function stallManager(site: GroupSite): void {
    site.cluster.clock.stop()
  }

  test('a migration that takes minutes is followed to its end', async () => {
    const site = await openSite('8.4', shop)
    site.guest('web').keys.memory = 32_768
    site.cluster.nodes[0]!.processes.get(100)!.keys.memory = 32_768

    const { outcome, waitedSeconds } = await runTimed(site, 'ha group set shop pve2')
    expect(outcome.title).toBe('web is in HA group shop and runs on pve2 (migrated from pve1)')
    expect(waitedSeconds).toBeGreaterThan(90)
  })

  test('a container that HA has moved is waited for until it runs again', async () => {
    const site = await openSite('8.4', { groups: { names: { nodes: 'pve1', guests: ['dns'] } } })
    await site.run('ha group set names pve2')

    const status = (await site.harness.proxmox.haStatus()).find(({ sid }) => sid === 'ct:200')
    expect([status?.node, status?.state, site.cluster.nodes[1]!.processes.has(200)]).toEqual(['pve2', 'started', true])
  })

  test('a migration that fails is not waited for again, and the guest is named', async () => {
    const site = await openSite('9.2', shop)
    site.guest('web').keys.hostpci0 = '0000:01:00.0'
    expect((await site.say('ha group set shop pve2')).state).toBe('waiting')

    const { outcome, waitedSeconds } = await runTimed(site, 'ha group set shop pve2')
    expect(outcome.title).toBe('web is in HA group shop and is still on pve1')
    expect(outcome.warnings?.[0]).toBe('HA keeps failing to migrate web, which is still on pve1. See: why 100')
    expect(outcome.fields).toEqual([])
    expect(waitedSeconds).toBeLessThan(60)

    // That failure is older than the next job, which therefore waits for its own migration.
    delete site.guest('web').keys.hostpci0
    site.group('shop')!.nodes = 'pve1'
    await site.pass(60)
    expect((await site.run('ha group set shop pve3')).outcome?.title).toContain('runs on pve3 (migrated from pve1)')
  })

  test('a migration that does not begin within a minute is given up', async () => {
    const site = await openSite('8.4', shop)
    stallManager(site)

    const { outcome, waitedSeconds } = await runTimed(site, 'ha group set shop pve2 guests:old,mail')
    expect(outcome.warnings?.[0]).toBe('HA is to migrate web, which is still on pve1. See: why 100')
    expect(waitedSeconds).toBe(60)
  })

  test.each([
    ['before it knows the migrations', 0, 'ha group set shop pve2'],
    ['while it follows a migration', 2, 'ha group set shop pve2'],
    ['when it begins to wait for a new guest', 1, 'ha group set shop pve1,pve2 guests:mail'],
    ['while it waits for a new guest', 2, 'ha group set shop pve1,pve2 guests:mail'],
    ['before it has looked where the guests are', 1, 'ha group set shop pve1'],
  ])('the result is unknown if the HA status cannot be read %s', async (_, failingRead, line) => {
    const site = await openSite('8.4', shop)
    const job = await site.plan(line)
    let failsAt = failingRead
    site.intercept = async ({ path }, carryOut) => {
      if (path.endsWith('/status/current') && failsAt-- <= 0) throw new PveFault(500, 'ipcc_send_rec failed')
      return carryOut()
    }

    await expect(site.runJob(job)).rejects.toThrow(ReadBackFailed)
  })

  test('the result is unknown if the HA status cannot be read after the wait has timed out', async () => {
    const site = await openSite('8.4', shop)
    const job = await site.plan('ha group set shop pve1,pve2 guests:mail')
    async function pollUntil(check: () => Promise<unknown>) {
      const value = await check()
      if (value === undefined) site.intercept = () => Promise.reject(new PveFault(500, 'ipcc_send_rec failed'))
      return value
    }

    await expect(site.runJob(job, { pollUntil } as never)).rejects.toThrow(ReadBackFailed)
  })

  test('a request to stop ends the wait', async () => {
    const site = await openSite('8.4', shop)
    const { waitedSeconds } = await runTimed(site, 'ha group set shop pve2', { readStopRequest: async () => ({}) })
    expect(waitedSeconds).toBe(0)
  })

  test('a new guest that HA has not taken over after three minutes gets a warning', async () => {
    const site = await openSite('8.4', shop)
    stallManager(site)

    const { outcome, waitedSeconds } = await runTimed(site, 'ha group set shop pve1,pve2 guests:mail')
    expect(outcome.warnings?.[0]).toBe('HA has not applied it yet (state: queued). See: why 102')
    expect([outcome.values?.now, waitedSeconds]).toEqual(['saved in the HA configuration', 180])
  })

  test('the job waits for each new guest, and not only for the first', async () => {
    const site = await openSite('8.4', { groups: shop.groups! })
    const job = await site.plan('ha group set shop pve1,pve2 guests:db,mail')
    const { clock } = site.cluster
    const startedAt = clock.now()
    site.intercept = async ({ path }, carryOut) => {
      const reply = await carryOut()
      if (!path.endsWith('/ha/status/current') || clock.now() >= startedAt + 120) return reply

      const rows = reply.data as { sid?: string }[]
      return new Reply(rows.map((row) => (row.sid === 'vm:102' ? { ...row, state: 'queued' } : row)))
    }

    const { warnings } = await site.runJob(job)

    expect(warnings).toEqual([])
    expect(clock.now() - startedAt).toBeGreaterThanOrEqual(120)
  })

  test('a new guest that ends in the state "error" fails the job', async () => {
    const site = await openSite('8.4', shop)
    const job = await site.plan('ha group set shop pve1,pve2 guests:mail')
    site.cluster.clock.after(1, () => {
      site.ha.manager.service_status!['vm:102'] = { state: 'error', node: 'pve2', uid: 'failed' }
    })

    await expect(site.runJob(job)).rejects.toMatchObject({ code: 'in-error', values: { name: 'mail', guest: 102 } })
  })

  test('a disarmed HA is named, and not waited for', async () => {
    const site = await openSite('9.2', shop)
    await site.harness.proxmox.disarmHa('freeze')
    await site.pass(60)

    const { card, outcome, waitedSeconds } = await runTimed(site, 'ha group set shop pve3 guests:mail')
    const disarmed = 'HA is disarmed and does nothing with it until: ha arm'
    expect(warningsOf(card).filter((warning) => /disarmed|^HA migrates/.test(warning))).toEqual([disarmed])
    expect([outcome.warnings, waitedSeconds]).toEqual([[disarmed], 0])
  })
})

describe('if Proxmox turns the groups into rules between the plan and the job', () => {
  /** Plans a line while pve3 still runs version 8, and then finishes the upgrade. */
  async function planBeforeUpgrade(line: string) {
    const site = await openSite('9.2')
    const { ha } = site
    const pve3 = site.cluster.nodes[2]!
    pve3.olderRelease = RELEASES['8.4']
    ha.groups.set('shop', { nodes: 'pve1:2,pve2:1', restricted: 1 })
    ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { group: 'shop' } })
    ha.resources.set('vm:101', { sid: 'vm:101', type: 'vm', keys: {} })
    await site.pass(60)

    const job = await site.plan(line)
    delete pve3.olderRelease
    migrateGroups(ha)
    return { site, job }
  }

  test.each([
    [
      'ha group set shop pve1:3,pve3 nofailback:true guests:db',
      [['ha-group-shop', 'pve1:3 pve3', 'yes', 'no', 'web (vm:100), db (vm:101)']],
    ],
    [
      'ha group create calm pve3 nofailback:true guests:db,old',
      [
        ['calm', 'pve3', 'no', 'no', 'db (vm:101), old (vm:103)'],
        ['ha-group-shop', 'pve1:2 pve2:1', 'yes', 'yes', 'web (vm:100)'],
      ],
    ],
  ])('`%s` is written as rules', async (line, groups) => {
    const { site, job } = await planBeforeUpgrade(line)
    await expect(site.runJob(job)).resolves.toHaveProperty('values')
    expect([await site.listGroups(), site.resource('db')?.failback]).toEqual([groups, 0])
  })

  test('a write whose response is lost is not repeated as a rule', async () => {
    const { site, job } = await planBeforeUpgrade('ha group create calm pve3 guests:db')
    // The job finds the groups as planned, and they are converted while its first write is underway.
    site.intercept = async ({ method, path }, carryOut) => {
      if (method !== 'GET') throw new PveFault(596, 'Connection timed out')
      return path.endsWith('/ha/groups') ? new Reply([]) : carryOut()
    }
    const { proxmox } = site.harness
    const createGroup = proxmox.createHaGroup.bind(proxmox)
    vi.spyOn(proxmox, 'createHaGroup').mockImplementation((params) =>
      createGroup(params).finally(() => {
        site.intercept = (_call, carryOut) => carryOut()
      }),
    )

    await expect(site.runJob(job)).rejects.toMatchObject({ mayHaveTakenEffect: true })
    expect([site.writes.length, await site.harness.drafts.list()]).toEqual([1, []])
  })

  test.each([
    ['its nodes', (site: GroupSite) => Object.assign(site.group('ha-group-shop')!, { nodes: 'pve1' })],
    ['its restriction', (site: GroupSite) => Object.assign(site.group('ha-group-shop')!, { strict: 0 })],
    ['a guest', (site: GroupSite) => Object.assign(site.resource('db')!, { max_restart: 5 })],
  ])("another admin's change of %s is not overwritten", async (_, edit) => {
    const { site, job } = await planBeforeUpgrade('ha group set shop pve1:3,pve3 guests:db')
    edit(site)
    await expect(site.runJob(job)).rejects.toMatchObject({ code: 'ha-changed-meanwhile' })
  })
})
