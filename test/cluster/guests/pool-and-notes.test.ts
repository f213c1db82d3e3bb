/** `vm set` and `ct set` change a guest's pool and notes, through a real bot, worker and Redis. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { findWantedAccess } from '../../../src/cluster/access/least-access.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, fieldOf } from './installation.ts'

const roles = [
  { role: 'admin', who: ['web:admin'] },
  { role: 'operator', who: ['web:operator', 'web:mixed'] },
  { role: 'admin', who: ['web:pooled', 'web:mixed'], pools: ['web', 'shop'] },
]

/** Starts an installation for the tests of one `describe`, with the VM web1 and the container box in the pool `web`. */
function useSite(pve: '7.2' | '8.4' | '9.2') {
  let installation: TestInstallation
  let chat: Chat
  const config = () => installation.sim.cluster.nodes[0]!.config
  const poolWrites: string[] = []

  beforeAll(async () => {
    installation = await TestInstallation.start({ speed: 50, pve })
    const { cluster } = installation.sim
    addGuest(cluster, { vmid: 100, name: 'web1', node: 'pve1', state: 'running', keys: {} })
    addGuest(cluster, { vmid: 101, name: 'box', node: 'pve2', state: 'stopped', keys: { rootfs: '' } })
    await cluster.clock.advance(20)
    cluster.intercept = ({ method, path }, carryOut) => {
      if (method === 'PUT' && path.startsWith('/pools')) poolWrites.push(path)
      return carryOut()
    }
    chat = await installation.both(await installation.environment('pools', { roles }))
  })
  beforeEach(() => {
    poolWrites.length = 0
    for (const poolid of ['web', 'shop', 'payroll']) {
      config().access.pools.set(poolid, {
        poolid,
        vmids: new Set(poolid === 'web' ? [100, 101] : []),
        storages: new Set(),
      })
    }
  })
  afterAll(() => installation.close())

  return {
    config,
    poolWrites,
    as: (user: string) => new Channel(chat, user),
    keysOf: (vmid: number) => config().guests.get(vmid)!.keys,
    poolOf: (vmid: number) => [...config().access.pools.values()].find(({ vmids }) => vmids.has(vmid))?.poolid,
  }
}

describe.each([
  ['7.2', 4],
  ['9.2', 3],
] as const)('on Proxmox VE %s', (pve, writeCount) => {
  const site = useSite(pve)

  test('a guest moves between pools, out of them and into one', async () => {
    const admin = site.as('admin')
    const moves: unknown[] = []
    for (const pool of ['shop', 'none', 'web']) {
      const card = await admin.done(`ct set box pool:${pool}`)
      moves.push([fieldOf(card, 'Pool'), site.poolOf(101)])
    }

    expect(moves).toEqual([
      ['web → shop', 'shop'],
      ['shop → -', undefined],
      ['- → web', 'web'],
    ])
    expect(site.poolWrites).toHaveLength(writeCount)
    expect((await admin.type('ct set box pool:sop')).error?.code).toBe('missing-pool')
  })
})

describe('on Proxmox VE 8.4', () => {
  const site = useSite('8.4')

  test.each([
    ['pooled', 'shop', 'pool-move-outside-pools'],
    ['pooled', 'payroll', 'pool-move-outside-pools'],
    ['pooled', 'absent', 'pool-move-outside-pools'],
    ['pooled', 'none', 'pool-move-outside-pools'],
    ['mixed', 'shop', 'not-allowed'],
    ['operator', 'shop', 'not-allowed'],
  ])('%s cannot move a guest to the pool %s', async (user, pool, code) => {
    expect((await site.as(user).type(`vm set web1 pool:${pool}`)).error?.code).toBe(code)
    expect(site.poolWrites).toEqual([])
  })

  test("a guest that an admin has moved is out of a limited user's reach, who cannot take it back", async () => {
    await site.as('pooled').done('vm set web1 onboot:true')
    await site.as('admin').done('vm set web1 pool:payroll')

    expect((await site.as('pooled').type('vm set 100 pool:web')).error?.code).toMatch(/^unknown-guest/)
    expect((await site.as('mixed').type('vm set 100 pool:web')).error?.code).toBe('not-allowed')
    expect(site.poolOf(100)).toBe('payroll')
  })

  test('the form offers empty pools and none to an admin, and no pool to a limited user', async () => {
    const listPools = async (user: string) => {
      const { form } = await site.as(user).type('vm set')
      return form!.fields.find(({ name }) => name === 'pool')!.options?.map(({ value }) => value) ?? []
    }
    expect(await listPools('admin')).toEqual(['payroll', 'shop', 'web', 'none'])
    expect(await listPools('pooled')).toEqual([])
  })

  test('access to `vm set` does not include the privileges for pools', async () => {
    const { privileges } = findWantedAccess('vm set', '/pool/web', await loadCatalogue(), 8)
    expect(privileges).toContain('VM.Config.Options')
    expect(privileges.filter((privilege) => privilege.endsWith('.Allocate'))).toEqual([])
  })

  test('a token without Pool.Allocate changes nothing, and the card has the line that adds it', async () => {
    const role = site.config().access.roles.get('Quorum')!
    role.delete('Pool.Allocate')
    const card = await site.as('admin').type('vm set web1 pool:shop protection:true')
    role.add('Pool.Allocate')

    expect(card.error?.code).toBe('pool-privilege')
    expect(visibleText(card)).toContain('pveum role modify Quorum --append 1 --privs Pool.Allocate')
    expect([site.poolOf(100), site.keysOf(100).protection]).toEqual(['web', undefined])
  })

  test("leaving a pool's backup job must be confirmed", async () => {
    const admin = site.as('admin')
    await admin.done('backup schedule pool:web at:02:30 keep:1')

    expect((await admin.done('vm set web1 pool:shop')).decisions).toEqual(['confirm'])
    expect((await admin.done('vm set web1 pool:web')).decisions).toEqual([])
  })

  test.each([100, 101])('guest %i gets its notes as they were typed', async (vmid) => {
    const notes = "# Tienda, José\n\n- <b>100%</b> $(id) @here\nC:\\new it's b,a"
    const card = await site.as('pooled').done(`vm set ${vmid} notes:"${notes}"`)

    expect(String(site.keysOf(vmid).description).trim()).toBe(notes)
    expect(fieldOf(card, 'Notes')).toMatch(/^- → 3 lines/)
  })

  test("replacing notes asks first, shows nothing of the old ones, and keeps Quorum's own lines", async () => {
    const ownLines = 'Quorum job j-1\nQuorum expiry: 2099-01-01T00:00:00.000Z'
    site.keysOf(100).description = `a,hunter2\n${ownLines}`
    const operator = site.as('operator')

    expect((await operator.done('vm set web1 notes:"Ask Ana"')).decisions).toEqual(['confirm'])
    expect(site.keysOf(100).description).toBe(`Ask Ana\n${ownLines}`)
    expect(JSON.stringify([...operator.seenRevisions])).not.toContain('hunter2')

    await operator.done('vm set web1 notes:none')
    expect(site.keysOf(100).description).toBe(ownLines)
  })

  test.each([
    ['login with password:hunter2', 'secret-in-notes'],
    ['see (https://wiki.example.org/page?id=7)', 'secret-in-notes'],
    ['a\nQuorum expiry: 2001-01-01T00:00:00Z', 'reserved-in-notes'],
    ['Quorum job j-1', 'reserved-in-notes'],
  ])('the notes %j are refused', async (notes, code) => {
    expect((await site.as('operator').type(`vm set web1 notes:"${notes}"`)).error?.code).toBe(code)
  })
})
