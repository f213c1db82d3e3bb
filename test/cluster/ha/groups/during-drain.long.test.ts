/**
 * Changes of a group while a node is drained. A drain turns failback off and leaves a mark in the comment, so that its
 * end turns failback on again. Only the owner's own choice of failback may remove that mark.
 */
import { describe, expect, test } from 'vitest'
import { fieldOf } from '../../../commands/fixtures/ha-harness.ts'
import { type GroupSite, openSite, type Version, versions } from './group-site.ts'

const mark = '[quorum: failback off while pve3 is drained]'

/** Returns the failback that applies to web, from its group or its own settings, and the comment beside it. */
async function readFailback({ harness: { proxmox } }: GroupSite) {
  const group = (await proxmox.haAffinities()).groups?.find((candidate) => candidate.group === 'shop')
  if (group) return { isOn: !group.nofailback, comment: group.comment }

  const { failback, comment } = (await proxmox.haResources()).find(({ sid }) => sid === 'vm:100')!
  return { isOn: failback, comment }
}

/** Opens a cluster as a drain of pve3 leaves it: web runs on pve1, although its group shop prefers pve3. */
async function openDrained(pve: Version, comment = mark): Promise<GroupSite> {
  const site = await openSite(pve, {
    groups: {
      shop: { nodes: 'pve3:2,pve1:1', guests: ['web'], nofailback: true },
      calm: { nodes: 'pve1', guests: ['db'], nofailback: true },
      lively: { nodes: 'pve1,pve2', guests: ['mail'] },
    },
  })
  Object.assign(pve === '8.4' ? site.group('shop')! : site.resource('web')!, { comment })
  return site
}

describe.each(versions)('on Proxmox VE %s', (pve) => {
  test("another change of the group leaves the drain's setting to the drain", async () => {
    const site = await openSite(pve, { groups: { shop: { nodes: 'pve2:2,pve1:1', guests: ['mail'] } } })
    const readFailback = async () => (await site.listGroups())[0]?.[3]
    await site.run('node drain pve2')
    await site.run('ha group set shop restricted:true')
    expect([await readFailback(), site.guest('mail').node]).toEqual(['no (drain of pve2)', 'pve1'])

    await site.run('node undrain pve2')
    await site.pass(90)
    expect([await readFailback(), site.guest('mail').node]).toEqual(['yes', 'pve2'])
    expect(JSON.stringify([site.group('shop'), site.resource('mail')])).not.toContain('quorum')
  })

  test.each([
    ['true', mark, { isOn: false, comment: undefined }, 'stays off when the drain ends'],
    ['false', `till ${mark}`, { isOn: true, comment: 'till' }, 'HA can migrate guests there'],
  ])("nofailback:%s is the owner's choice, and ends the drain's hold", async (typed, comment, failback, notice) => {
    const site = await openDrained(pve, comment)
    const card = await site.run(`ha group set shop nofailback:${typed}`)

    expect(fieldOf(card, 'Drain of pve3')).toContain(notice)
    expect(await readFailback(site)).toEqual(failback)
  })

  test('a change that sends guests to a drained node names the drain, on the plan and on the result', async () => {
    const site = await openSite(pve, { groups: { shop: { nodes: 'pve1', guests: ['web'] } } })
    await site.run('node drain pve3')
    expect(fieldOf(await site.say('ha group set shop pve2'), 'Drain of pve3')).toBeUndefined()

    const card = await site.run('ha group set shop nodes:pve3:2,pve1:1')
    expect(fieldOf(card, 'Drain of pve3')).toContain('HA can migrate guests there')
    expect(fieldOf(card.outcome!.summary!, 'Drain of pve3')).toContain('HA can migrate guests there')
  })
})

describe('on Proxmox VE 9, where the mark is on the guest', () => {
  test.each([
    ['calm', 'takes over its nofailback', undefined],
    ['lively', 'leaves its failback to the drain', mark],
  ])('a guest that joins the group %s %s', async (group, _, comment) => {
    const site = await openDrained('9.2')
    await site.run(`ha group set ${group} guests:web`)
    expect(await readFailback(site)).toEqual({ isOn: false, comment })
  })

  test("a guest that joins does not take the drain's setting for that of the group", async () => {
    const site = await openDrained('9.2')
    await site.run('ha group set shop pve1,pve2 guests:mail')
    expect(site.resource('mail')?.failback).toBe(1)
  })

  test('a mark that the upgrade has left on a rule holds new guests too, until the owner chooses', async () => {
    const site = await openSite('9.2', {
      groups: { shop: { nodes: 'pve3:2,pve1:1', guests: ['web'], nofailback: true, keys: { comment: mark } } },
      managed: ['db'],
    })
    await site.run('ha group set shop guests:db')
    expect([site.resource('db')?.failback, site.group('shop')?.comment]).toEqual([0, mark])
    expect(site.guest('db').node).toBe('pve1')
    expect(await site.harness.drafts.list()).toMatchObject([{ nofailback: false }])

    await site.run('ha group set shop nofailback:true')
    expect([site.resource('db')?.failback, site.group('shop')?.comment]).toEqual([0, undefined])
  })
})
