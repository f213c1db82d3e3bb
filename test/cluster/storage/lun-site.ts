/**
 * Shared tests for adding an LVM storage on an iSCSI LUN, which can destroy the data that is already on the LUN.
 *
 * A user can add the storage with a command or with a blueprint (a YAML description of the cluster). `testLvmOnLun`
 * checks the same safety rules for either way, using a bot, a worker and simulated disk arrays.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Volume } from '../../../src/simulator/model/storages.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel, fieldOf } from '../guests/installation.ts'

export const size = 60 * 1024 ** 3
const portal = '172.16.1.30'
const target = 'iqn.2001-05.com.example:new'
export const base = 'array:0.0.1.scsi-36001'

export let installation: TestInstallation
export let channel: Channel

export const sections = () => installation.sim.cluster.nodes[0]!.config.storages

/**
 * Sets up two arrays with one equally sized LUN each. Returns the LUN of `array`, which contains `holds`. The other
 * array's LUN has the volume group `vg_old`.
 */
export function connectLun(holds: Volume['holds']): Volume {
  const { shared } = installation.sim.cluster
  const connect = (storage: string, iqn: string, held: Volume['holds'] = {}) => {
    const lun: Volume = { name: '0.0.1.scsi-36001', content: 'images', format: 'raw', size, ctime: 0, holds: held }
    shared.set(`iscsi:${portal}:${iqn}`, { total: size, baseUsed: 0, volumes: [lun] })
    if (held.vg) shared.set(`lvm:${held.vg}`, { total: size, baseUsed: 0, volumes: [] })
    const options = { portal, target: iqn }
    sections().set(storage, { storage, type: 'iscsi', content: ['none'], shared: true, disable: false, options })
    return lun
  }

  sections().delete('data')
  shared.delete('lvm:vg_data')
  connect('old', 'iqn.2001-05.com.example:old', { vg: 'vg_old' })
  return connect('array', target, holds)
}

export function connectLunInUse(vg: string): Volume {
  const lun = connectLun({ vg })
  const disk: Volume = { name: 'vm-700-disk-0', content: 'images', format: 'raw', size: 1024, ctime: 0 }
  installation.sim.cluster.shared.get(`lvm:${vg}`)!.volumes.push({ ...disk, isAutoactivated: true })
  return lun
}

export const byCommand = (vg: string, wipe: boolean) =>
  channel.type(`storage add data type:lvm vg:${vg} base:${base} wipe:${wipe}`)

export async function byBlueprint(vg: string, wipe: boolean) {
  const storage = [
    { id: 'array', type: 'iscsi', portal, target },
    { id: 'data', type: 'lvm', base, vg, wipe },
  ]
  await writeFile(join(installation.folder, 'site.yaml'), JSON.stringify({ storage }))
  return channel.type('blueprint apply site')
}

const foreignContents: [string, Volume['holds']][] = [
  ['nothing', {}],
  ['a partition table', { partitionTable: 'dos' }],
  ['a file system', { filesystem: 'ext4' }],
  ['another group', { vg: 'vg_other' }],
]

/** Defines the tests that must pass for each way of adding the storage. */
export function testLvmOnLun(add: typeof byCommand): void {
  test.each(foreignContents)('without wipe, a new group on a LUN with %s is refused', async (_, holds) => {
    const lun = connectLun(holds)
    const card = await add('vg_data', false)
    expect(card.error?.says).toContain('may contain data')
    expect(lun.isOverwritten).toBeUndefined()
    expect(sections().has('data')).toBe(false)
  })

  test.each(foreignContents)('a group that exists elsewhere leaves a LUN with %s untouched', async (_, holds) => {
    const lun = connectLun(holds)
    const card = await add('vg_old', false)
    expect(card.error).toBeUndefined()
    expect(lun.isOverwritten).toBeUndefined()
    expect(sections().get('data')?.options).toEqual({ vgname: 'vg_old' })
  })

  test.each([false, true])('a LUN with this group keeps it (wipe: %s)', async (wipe) => {
    const lun = connectLun({ vg: 'vg_data' })
    expect(await add('vg_data', wipe)).toMatchObject({ state: 'ok' })
    expect(lun.isOverwritten).toBeUndefined()
    expect(sections().get('data')).toMatchObject({ shared: true })
  })

  test('a group in use is added, although Proxmox does not list its LUN', async () => {
    const lun = connectLunInUse('vg_data')
    expect(await add('vg_data', false)).toMatchObject({ state: 'ok' })
    expect(lun.isOverwritten).toBeUndefined()
    expect(sections().get('data')).toMatchObject({ shared: true })
  })

  test('with wipe, an empty LUN gets the group although another group has its size', async () => {
    const lun = connectLun({})
    expect((await add('vg_data', true)).error).toBeUndefined()
    expect(lun).toMatchObject({ isOverwritten: true, holds: { vg: 'vg_data' } })
  })

  test('with wipe, a LUN of another group is still refused', async () => {
    const lun = connectLun({ vg: 'vg_other' })
    const card = await add('vg_data', true)
    expect(card.error?.says).toContain('vg_other')
    expect(fieldOf(card, 'Left on the cluster')).not.toContain('overwritten')
    expect(lun.isOverwritten).toBeUndefined()
  })

  test('with wipe, a failure on a file system says what was written, and names wipefs', async () => {
    const lun = connectLun({ filesystem: 'ext4' })
    const card = await add('vg_data', true)
    expect(lun.isOverwritten).toBe(true)
    expect(card.fields?.map(({ value }) => value)).not.toContain('running')
    expect(card.error?.hint).toContain('wipefs --all /dev/disk/by-id/scsi-36001')
    expect(fieldOf(card, 'Left on the cluster')).toContain(`The first sector of the LUN ${base} is overwritten`)
  })
}

/** Registers the hooks that set `installation` and `channel`, and clean up. Call it at the top of a test file. */
export function useLunSite(): void {
  beforeAll(async () => {
    installation = await TestInstallation.start({ speed: 200 })
    const settings = { blueprints: installation.folder, roles: [{ role: 'admin', who: ['web:admin', 'web:operator'] }] }
    await installation.localWorker('lun', settings, { tempo: 20 })
    channel = new Channel(await installation.bot('lun', settings))
  })
  afterAll(() => installation.close())
}
