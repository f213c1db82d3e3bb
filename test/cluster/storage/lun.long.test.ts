/** The rules of lun.test.ts for blueprints, and further cases of adding a storage. */
import { describe, expect, test } from 'vitest'
import { fieldOf } from '../guests/installation.ts'
import {
  byBlueprint,
  byCommand,
  channel,
  connectLun,
  installation,
  sections,
  size,
  testLvmOnLun,
  useLunSite,
} from './lun-site.ts'

useLunSite()

function byBlueprintWithArray(vg: string, wipe: boolean) {
  sections().delete('array')
  return byBlueprint(vg, wipe)
}

describe('LVM on a LUN, by blueprint', () => testLvmOnLun(byBlueprint))
describe('LVM on a LUN, by a blueprint that also adds the array', () => testLvmOnLun(byBlueprintWithArray))

test('an export with root_squash is named as the cause, and so is the mount that stays', async () => {
  const squashed = { total: size, baseUsed: 0, volumes: [], squashesRoot: true }
  installation.sim.cluster.shared.set('nfs:172.16.1.20:/squashed', squashed)
  const card = await channel.type('storage add sq type:nfs server:172.16.1.20 export:/squashed')
  expect(card.error?.hint).toContain('no_root_squash')
  expect(fieldOf(card, 'Left on the cluster')).toContain('/mnt/pve/sq')
})

test('adding an existing group a second time changes nothing', async () => {
  connectLun({ vg: 'vg_data' })
  await byCommand('vg_data', false)
  expect((await byCommand('vg_data', false)).title).toContain('already exists with these settings')
  expect((await byBlueprint('vg_data', false)).title).toContain('nothing to do')
})
