/** The cases of a guest that HA has recovered to a node without its disk, or keeps failing to move. */
import { expect } from 'vitest'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import { visibleText } from '../card-text.ts'
import type { AdviceCase } from './follow.ts'
import type { AdviceSite } from './site.ts'

const container = { rootfs: 'Storage:vm-100-disk-0,size=8G' }
const localDisk = { scsi0: 'local-lvm:vm-100-disk-0,size=8G' }
const localContainer = { rootfs: 'local-lvm:vm-100-disk-0,size=8G' }

/** Lets pve2 fail, so that HA recovers the guest to pve1, where it ends in `error`. pve2 then returns. */
async function recoverToFirstNode(site: AdviceSite, { isBack = true } = {}): Promise<void> {
  await site.setHa({ max_relocate: '0' })
  await site.cut('pve2', 0)
  await site.passUntil(() => site.service?.state === 'error')
  expect(site.guest.node).toBe('pve1')
  if (isBack) await site.restore('pve2')
}

const withLocalDisk = (keys: ConfigKeys, options?: { isBack: boolean }) => async (site: AdviceSite) => {
  await site.add('ha', keys)
  await recoverToFirstNode(site, options)
}

/** Strands the guest on pve1, which its group prefers although that node lacks the shared storage. */
export async function strandWithoutStorage(site: AdviceSite, keys: ConfigKeys = {}): Promise<void> {
  await site.add('ha', keys)
  await site.limitStorage('Storage', 'pve2,pve3')
  await recoverToFirstNode(site)
}

/** Adds what makes HA try forever to move the stranded guest away: a group that prefers pve2, and a start. */
export async function startMoveLoop(site: AdviceSite): Promise<void> {
  await strandWithoutStorage(site)
  await site.setHa({ state: 'disabled' })
  await site.pass(30)
  await site.prefer('pve2:2,pve3:1')
  await site.setHa({ state: 'started' })
  await site.pass(60)
}

async function strandInWrongGroup(site: AdviceSite): Promise<void> {
  await strandWithoutStorage(site)
  await site.setHa({ state: 'disabled' })
  await site.pass(30)
  await site.prefer('pve1')
}

const namesHome: AdviceCase['check'] = (card) => {
  expect(visibleText(card)).toContain('Move its configuration to pve2')
  expect(visibleText(card)).not.toMatch(/disk move|pve2.* cannot reach/)
}

export const strandedCases = {
  'stranded-disk': [
    { name: 'a container', arrange: withLocalDisk(localContainer), check: namesHome, ends: 'runs' },
    { name: 'a VM', arrange: withLocalDisk(localDisk), check: namesHome, ends: 'runs' },
    {
      name: 'while its node is still off',
      arrange: withLocalDisk(localDisk, { isBack: false }),
      byHand: { says: /The disk may be on pve2/, act: (site) => site.restore('pve2') },
      asksAgain: true,
      ends: 'runs',
    },
    {
      name: 'a replicated disk',
      options: { scenario: 'odd' },
      async arrange(site) {
        await site.add('ha', { scsi0: 'tank:vm-100-disk-0,size=8G' })
        site.config.replication!.set('100-0', { guest: 100, target: 'pve3' })
        await site.prefer('pve2:2,pve1:1')
        await recoverToFirstNode(site)
      },
      check: (card) => expect(visibleText(card)).toContain('pve2, pve3 have a copy'),
      fills: { NODE: 'pve2' },
      ends: 'runs',
    },
    {
      name: 'a VM that has left HA',
      async arrange(site) {
        await withLocalDisk(localDisk)(site)
        await site.call('DELETE', '/cluster/ha/resources/100')
        await site.pass(30)
      },
      ends: 'runs',
    },
  ],
  'stranded-storage': [
    { name: 'allowing the storage', arrange: strandWithoutStorage, ends: 'runs' },
    { name: 'moving a VM back', arrange: strandWithoutStorage, field: 'Otherwise', ends: 'runs' },
    {
      name: 'moving a container back',
      arrange: (site) => strandWithoutStorage(site, container),
      field: 'Otherwise',
      ends: 'runs',
    },
    { name: 'against its rule', arrange: strandInWrongGroup, field: 'Otherwise', ends: 'runs' },
    {
      name: 'against its group',
      options: { pve: '8.4' },
      arrange: strandInWrongGroup,
      field: 'Otherwise',
      ends: 'runs',
    },
    {
      name: 'a local storage',
      async arrange(site) {
        await site.add('ha', localDisk)
        await site.limitStorage('local-lvm', 'pve2,pve3')
        await recoverToFirstNode(site)
      },
      check: namesHome,
      ends: 'runs',
    },
    {
      name: 'a CD image',
      async arrange(site) {
        await site.add('ha', { ide2: 'NASAccess:iso/debian-12.iso,media=cdrom' })
        await site.limitStorage('NASAccess', 'pve2')
        await recoverToFirstNode(site)
      },
      ends: 'runs',
    },
    {
      name: 'a disabled storage',
      async arrange(site) {
        await site.add('stopped')
        await site.call('PUT', '/storage/Storage', { disable: '1' })
      },
      ends: 'runs',
    },
  ],
  'move-fails': [
    { name: 'allowing the storage', arrange: startMoveLoop, ends: 'runs' },
    { name: 'moving it back', arrange: startMoveLoop, field: 'Otherwise', ends: 'runs' },
    {
      name: 'the target lacks the storage',
      async arrange(site) {
        await site.add('ha')
        await site.limitStorage('Storage', 'pve2,pve3')
        await site.prefer('pve1')
        await site.pass(60)
      },
      ends: 'runs',
    },
    {
      name: 'a stale lock',
      async arrange(site) {
        await site.add('ha')
        site.guest.lock = 'snapshot'
        await site.prefer('pve1')
        await site.pass(60)
      },
      ends: 'runs',
    },
  ],
} satisfies Record<string, AdviceCase[]>
