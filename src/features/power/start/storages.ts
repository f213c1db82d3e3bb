/**
 * Waits for the storages of a guest right before `cluster start` starts it.
 *
 * The storages are not awaited all at once, because a guest earlier in the start order may be their server, such as a
 * VM that exports NFS. Each storage gets five minutes on each node. A guest whose storage does not come is reported
 * instead of started.
 */
import { isOnOwnCeph } from '../../../cluster/ceph/read.ts'
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import type { CephResult } from './ceph.ts'
import { type StartContext, waitUntil } from './context.ts'

/** A NAS that has lost power too may boot more slowly than the nodes. */
const waitForStorageMs = 5 * 60_000

/** Resolves with a storage of the guest that has not become available, if there is one. */
export type FindMissingStorage = (guest: GuestRef) => Promise<string | undefined>

/** Each storage of a node is waited for once, however many guests need it. */
export async function watchStorages(context: StartContext, ceph: CephResult): Promise<FindMissingStorage> {
  const { proxmox } = context
  const [configured, { storages: listed }] = await Promise.all([proxmox.storageConfig(), proxmox.resources()])
  const onOwnCeph = configured.filter(isOnOwnCeph).map(({ storage }) => storage)
  const listedKeys = new Set(listed.map(({ node, storage }) => `${node}/${storage}`))
  const waits = new Map<string, Promise<boolean>>()

  const isAvailable = async (node: string, storage: string): Promise<boolean> => {
    if (ceph.state === 'not-serving' && onOwnCeph.includes(storage)) return false

    // Waiting does not bring a storage that the node does not have. The start then fails with Proxmox's reason.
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
