/** The situations and short forms of rows that create-cases.ts and clone-cases.ts share. */
import { GIB } from '../../src/simulator/base/sizes.ts'
import type { StorageEntry } from '../../src/simulator/model/storages.ts'
import { type Change, inTurn } from '../guards/guard-case.ts'
import type { Refusal } from './refusal.ts'

export const unreachable = (rule: string, because: string): Refusal => ({ rule, verdict: 'unreachable', because })

/** A refusal that Quorum explains, in a state that the simulator doesn't have. */
export const recognized = (rule: string, message: string, code: string): Refusal => ({
  rule,
  verdict: 'explained',
  message,
  code,
})

/** Changes a storage's settings, and waits until the cluster's list shows that. */
export const changeStorage =
  (name: string, settings: Partial<StorageEntry>): Change =>
  ({ config, wait }) => {
    Object.assign(config.storages.get(name)!, settings)
    return wait(30)
  }

/** Adds the disk array's iSCSI target as the storage `luns`. */
export const addLuns: Change = ({ config, wait }) => {
  const options = { portal: '172.16.1.30', target: 'iqn.2001-05.com.example:array.lun0' }
  config.storages.set('luns', {
    storage: 'luns',
    type: 'iscsi',
    content: ['images'],
    shared: true,
    disable: false,
    options,
  })
  return wait(30)
}

/** Lets the NAS hold disks, and then makes it unreachable. */
export const loseNas = inTurn(
  ({ cluster }) => {
    cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!.unreachable = true
  },
  changeStorage('NASAccess', { content: ['images', 'rootdir'] }),
)

/** Leaves less than 1 GiB free on `Storage`, which is thick LVM. */
export const fillArray: Change = ({ cluster }) => {
  const array = cluster.shared.get('lvm:vg_array')!
  array.baseUsed = array.total - 1.5 * GIB
}

export const loseQuorum: Change = (site) => site.powerOff(2, 3)
