/**
 * Delays the reads over which a real node takes long. As in pvedaemon, the work goes on after the client has left.
 *
 * Proxmox tries every storage of the node to tell the state of any one (`storage_info` in Storage.pm), so one dead
 * server slows them all. A list of contents touches only its own storage.
 */
import { PveFault } from '../base/fault.ts'
import { isStorageOnNode } from '../model/storages.ts'
import type { Context } from './router.ts'

/** NFSPlugin.pm waits this long for a server. Other kinds of storage are given the same time. */
const SERVER_TIMEOUT_SECONDS = 10
/** After this time pveproxy stops waiting for pvedaemon. */
const PROXY_TIMEOUT_SECONDS = 30

/** @throws PveFault 596 if the read takes longer than pveproxy waits */
export async function delaySlowRead(ctx: Context, template: string): Promise<void> {
  const seconds = findWorkSeconds(ctx, template)
  if (seconds === 0) return

  await ctx.sim.clock.pause(Math.min(seconds, PROXY_TIMEOUT_SECONDS))
  if (seconds > PROXY_TIMEOUT_SECONDS) throw new PveFault(596, 'Connection timed out', { bare: true })
}

function findWorkSeconds(ctx: Context, template: string): number {
  switch (template) {
    case '/nodes/{node}/services':
      return ctx.node.serviceListSeconds ?? 0
    case '/nodes/{node}/storage':
    case '/nodes/{node}/storage/{storage}/status':
      return [...ctx.config.storages.keys()].reduce((sum, storage) => sum + findStorageSeconds(ctx, storage), 0)
    case '/nodes/{node}/storage/{storage}/content':
      return findStorageSeconds(ctx, ctx.str('storage'))
    default:
      return 0
  }
}

function findStorageSeconds({ config, node }: Context, storage: string): number {
  const entry = config.storages.get(storage)
  if (!entry || !isStorageOnNode(entry, node.name)) return 0
  return node.storageSeconds?.[storage] ?? (node.cutStorages?.has(storage) ? SERVER_TIMEOUT_SECONDS : 0)
}
