/**
 * Delays the reads over which a real node takes long. As in pvedaemon, the work goes on after the client has left.
 *
 * Proxmox tries every storage of the node to tell the state of any one (`storage_info` in Storage.pm), so one dead
 * server slows them all. A list of contents touches only its own storage.
 *
 * pvedaemon has three workers. Each read that waits for LVM on a lost array holds one, and with all three held the node
 * answers only what pveproxy serves by itself.
 */
import { PveFault } from '../base/fault.ts'
import { isStorageOnNode, runsLvm, type StorageEntry } from '../model/storages.ts'
import type { Context } from './router.ts'

/** NFSPlugin.pm waits this long for a server. Other file servers are given the same time. */
const SERVER_TIMEOUT_SECONDS = 10
/** After this time pveproxy stops waiting for pvedaemon. */
const PROXY_TIMEOUT_SECONDS = 30
/** ISCSIPlugin.pm waits this long for a portal, and the search for a missing volume group takes about as long. */
const PORTAL_TIMEOUT_SECONDS = 2
const WORKER_COUNT = 3

const DISK_READS_WITH_LVM = ['/nodes/{node}/disks/list', '/nodes/{node}/disks/lvm', '/nodes/{node}/disks/lvmthin']

const proxyTimeout = (): PveFault => new PveFault(596, 'Connection timed out', { bare: true })
const isLvmHanging = ({ sim, node }: Context): boolean => sim.clock.now() < (node.lvmHang?.until ?? 0)

export const areWorkersHeld = (ctx: Context): boolean =>
  isLvmHanging(ctx) && ctx.node.lvmHang!.heldWorkerCount >= WORKER_COUNT

/** @throws PveFault 596 if LVM hangs for longer than pveproxy waits */
export async function waitForLvm(ctx: Context): Promise<void> {
  for (let seconds = 0; isLvmHanging(ctx); seconds++) {
    if (seconds === PROXY_TIMEOUT_SECONDS) throw proxyTimeout()
    await ctx.sim.clock.pause(1)
  }
}

/** @throws PveFault 596 if the read takes longer than pveproxy waits */
export async function delaySlowRead(ctx: Context, template: string): Promise<void> {
  const storages = listTriedStorages(ctx, template).filter((entry) => isStorageOnNode(entry, ctx.node.name))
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

function listTriedStorages(ctx: Context, template: string): StorageEntry[] {
  const { storages } = ctx.config
  switch (template) {
    case '/nodes/{node}/storage': {
      const wanted = ctx.list('content')
      return [...storages.values()].filter(
        ({ content }) => wanted.length === 0 || wanted.some((type) => content.includes(type)),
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

function findStorageSeconds({ node }: Context, { storage, type }: StorageEntry): number {
  const timeoutSeconds = type === 'iscsi' || type === 'lvm' ? PORTAL_TIMEOUT_SECONDS : SERVER_TIMEOUT_SECONDS
  return node.storageSeconds?.[storage] ?? (node.cutStorages?.has(storage) ? timeoutSeconds : 0)
}
