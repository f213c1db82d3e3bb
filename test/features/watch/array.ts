/** Adds an iSCSI disk array to the simulated cluster, for tests in which several storages fail together. */
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import type { Backing } from '../../../src/simulator/model/storages.ts'

/**
 * Adds the iSCSI storage `array` with two LVM volume groups on it: the existing `Storage` and a new one, `grp`. Returns
 * the simulated array.
 * @param groups Whether the groups' configuration refers to the array through the `base` option.
 */
export function addArray({ nodes, shared }: SimCluster, groups: 'with base' | 'without base'): Backing {
  const { storages } = nodes[0]!.config
  const options = { portal: '172.16.1.30', target: 'iqn.2001-05.com.example:array.lun0' }
  const array = shared.get(`iscsi:${options.portal}:${options.target}`)!
  storages.set('array', { storage: 'array', type: 'iscsi', content: ['none'], shared: true, disable: false, options })

  array.volumes[1]!.holds = { vg: 'vg_two' }
  shared.set('lvm:vg_two', { total: 2 ** 40, baseUsed: 0, volumes: [] })
  for (const [lun, storage] of ['Storage', 'grp'].entries()) {
    const { name, holds } = array.volumes[lun]!
    const groupOptions: Record<string, string> = { vgname: holds!.vg! }
    if (groups === 'with base') groupOptions.base = `array:${name}`
    storages.set(storage, { ...storages.get('Storage')!, storage, options: groupOptions })
  }
  return array
}
