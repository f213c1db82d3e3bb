/**
 * Waits for a guest's storages to become available, right before `cluster start` starts that guest.
 *
 * We don't wait for all storages up front, because a guest earlier in the start order may be the one that provides
 * them, such as a VM that exports NFS. Each storage gets five minutes per node. If it doesn't appear, we report the
 * guest instead of starting it.
 */
import { isOnOwnCeph } from '../../../cluster/ceph/read.ts'
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import type { CephResult } from './ceph.ts'
import { type StartContext, waitUntil } from './context.ts'

/** Generous, because a NAS that also lost power may boot more slowly than the nodes. */
const waitForStorageMs = 5 * 60_000

/** Waits for a guest's storages. Resolves with the first that didn't become available, or `undefined` if all did. */
export type FindMissingStorage = (guest: GuestRef) => Promise<string | undefined>

/** Creates a `FindMissingStorage` that waits only once per node and storage, however many guests need it. */
export async function watchStorages(context: StartContext, ceph: CephResult): Promise<FindMissingStorage> {
  const { proxmox } = context
  const [configured, { storages: listed }] = await Promise.all([proxmox.storageConfig(), proxmox.resources()])
  const onOwnCeph = configured.filter(isOnOwnCeph).map(({ storage }) => storage)
  const listedKeys = new Set(listed.map(({ node, storage }) => `${node}/${storage}`))
  const waits = new Map<string, Promise<boolean>>()

  const isAvailable = async (node: string, storage: string): Promise<boolean> => {
    if (ceph.state === 'not-serving' && onOwnCeph.includes(storage)) return false

    // Don't wait for a storage that the node doesn't have. The start will fail with Proxmox's own error.
    const key = `${node}/${storage}`
    if (!listedKeys.has(key)) return true

    const isActive = async () =>
      (await bestEffort(proxmox.storageState(node, storage), 'only a storage that is seen active ends the wait'))
        ?.active === true
    const wait = waits.get(key) ?? waitUntil(context, isActive, waitForStorageMs)
    waits.set(key, wait)
    return wait
  }

  return async (guest) => {
    for (const { storage } of storagesInUse(await proxmox.guestConfig(guest))) {
      if (!(await isAvailable(guest.node, storage))) return storage
    }
    return undefined
  }
}
