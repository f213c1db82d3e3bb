/**
 * Delays the GET requests that are slow on a real node when a storage is down. As in Proxmox, the work continues even
 * if the client has disconnected.
 *
 * To report the status of any one storage, Proxmox checks all storages of the node (`storage_info` in `Storage.pm`), so
 * one dead server slows down all these requests. Listing a storage's content touches only that storage.
 *
 * Proxmox's privileged API daemon, pvedaemon, has three workers. Each request that waits for LVM on a lost disk array
 * occupies one. Once all three are occupied, the node only responds to calls that the web server (pveproxy) handles by
 * itself.
 */
import { PveFault } from '../base/fault.ts'
import { isStorageOnNode, runsLvm, type StorageEntry } from '../model/storages.ts'
import type { Context } from './router.ts'

/** How long Proxmox's `NFSPlugin.pm` waits for a server. We use the same timeout for other file servers. */
const SERVER_TIMEOUT_SECONDS = 10
/** How long pveproxy waits for pvedaemon before it gives up. */
const PROXY_TIMEOUT_SECONDS = 30
/** How long `ISCSIPlugin.pm` waits for a portal. Searching for a missing volume group takes about as long. */
const PORTAL_TIMEOUT_SECONDS = 2
const WORKER_COUNT = 3

const DISK_READS_WITH_LVM = ['/nodes/{node}/disks/list', '/nodes/{node}/disks/lvm', '/nodes/{node}/disks/lvmthin']

const proxyTimeout = (): PveFault => new PveFault(596, 'Connection timed out', { bare: true })
const isLvmHanging = ({ sim, node }: Context): boolean => sim.clock.now() < (node.lvmHang?.until ?? 0)

/** Returns whether all of pvedaemon's workers are stuck in LVM commands. */
export const areWorkersHeld = (ctx: Context): boolean =>
  isLvmHanging(ctx) && ctx.node.lvmHang!.heldWorkerCount >= WORKER_COUNT

/** Waits until LVM no longer hangs. Throws a 596 if that takes longer than pveproxy's timeout. */
export async function waitForLvm(ctx: Context): Promise<void> {
  for (let seconds = 0; isLvmHanging(ctx); seconds++) {
    if (seconds === PROXY_TIMEOUT_SECONDS) throw proxyTimeout()
    await ctx.sim.clock.pause(1)
  }
}

/** Waits as long as a GET of this path template would take. Throws a 596 if that exceeds pveproxy's timeout. */
export async function delaySlowRead(ctx: Context, template: string): Promise<void> {
  const storages = listTriedStorages(ctx, template).filter((entry) => isStorageOnNode(entry, ctx.node.name))
  // A request that runs LVM occupies a worker until the hang ends, even if the request itself times out first.
  if (isLvmHanging(ctx) && (DISK_READS_WITH_LVM.includes(template) || storages.some((entry) => runsLvm(ctx, entry)))) {
    ctx.node.lvmHang!.heldWorkerCount++
    await waitForLvm(ctx)
  }

  const seconds =
    template === '/nodes/{node}/services'
      ? (ctx.node.serviceListSeconds ?? 0)
      : storages.reduce((sum, entry) => sum + findStorageSeconds(ctx, entry), 0)
  if (seconds === 0) return

  await ctx.sim.clock.pause(Math.min(seconds, PROXY_TIMEOUT_SECONDS))
  if (seconds > PROXY_TIMEOUT_SECONDS) throw proxyTimeout()
}

/** Returns the storages that Proxmox contacts in order to respond to this request. */
function listTriedStorages(ctx: Context, template: string): StorageEntry[] {
  const { storages } = ctx.config
  switch (template) {
    case '/nodes/{node}/storage': {
      const contentFilter = ctx.list('content')
      return [...storages.values()].filter(
        ({ content }) => contentFilter.length === 0 || contentFilter.some((type) => content.includes(type)),
      )
    }
    case '/nodes/{node}/storage/{storage}/status':
      return [...storages.values()]
    case '/nodes/{node}/storage/{storage}/content':
      return [...storages.values()].filter(({ storage }) => storage === ctx.str('storage'))
    default:
      return []
  }
}

/** Returns how long it takes to check a storage: its configured delay, a timeout if its network is cut, or else 0. */
function findStorageSeconds({ node }: Context, { storage, type }: StorageEntry): number {
  const timeoutSeconds = type === 'iscsi' || type === 'lvm' ? PORTAL_TIMEOUT_SECONDS : SERVER_TIMEOUT_SECONDS
  return node.storageSeconds?.[storage] ?? (node.cutStorages?.has(storage) ? timeoutSeconds : 0)
}
