import { describe, expect, onTestFinished, test } from 'vitest'
import { fieldOf } from '../guests/installation.ts'
import {
  base,
  byBlueprint,
  byCommand,
  channel,
  connectLun,
  connectLunInUse,
  installation,
  sections,
  testLvmOnLun,
  useLunSite,
} from './lun-site.ts'

useLunSite()

describe('LVM on a LUN, by command', () => testLvmOnLun(byCommand))

test('without wipe, a blueprint does not erase a LUN either', async () => {
  const lun = connectLun({ filesystem: 'ext4' })
  expect((await byBlueprint('vg_data', false)).error?.says).toContain('may contain data')
  expect(lun.isOverwritten).toBeUndefined()
})

test('a LUN in use is not called missing, nor its array empty', async () => {
  connectLunInUse('vg_other')
  expect((await byCommand('vg_data', true)).error?.says).toContain('another volume group uses it')

  const { text, table } = await channel.type('storage contents array')
  expect([text, table]).toEqual([
    expect.stringMatching(/^Proxmox does not list the LUNs of array .* in use\.$/),
    undefined,
  ])
})

function attachToTemplate(volid: string): void {
  const { keys } = installation.sim.cluster.nodes[0]!.config.guests.get(9000)!
  keys.scsi1 = `${volid},size=60G`
  onTestFinished(() => void delete keys.scsi1)
}

test.each([byCommand, byBlueprint])('a LUN that is the disk of a VM is not erased (%o)', async (add) => {
  const lun = connectLun({ partitionTable: 'dos' })
  sections().get('array')!.content = ['images']
  attachToTemplate(base)
  expect((await add('vg_data', true)).error?.code).toBe('volume-of-guest')
  expect(lun.isOverwritten).toBeUndefined()
})

test('a group that was added without its LUN is named before the array is taken away', async () => {
  connectLun({ vg: 'vg_data' })
  await byCommand('vg_data', false)
  attachToTemplate('data:vm-9000-disk-1')

  for (const line of [
    'storage remove array',
    'storage update array disabled:true',
    'storage update array nodes:pve2',
  ]) {
    const card = await channel.type(`${line} --explain`)
    expect(JSON.stringify(card)).toMatch(/group of data may be on a LUN of array[^"]*debian-12-template \(9000\)/)
  }
  expect(fieldOf(await channel.type('impact storage:array'), 'Assumed to fail with it (LUN unknown)')).toContain('data')
})
