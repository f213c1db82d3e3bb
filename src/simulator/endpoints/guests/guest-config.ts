/**
 * Simulates the endpoints that read the configuration of a VM or container.
 *
 * A change that can't be applied to a running guest stays pending until its next start. As in Proxmox, `config` returns
 * the values with the pending changes applied, unless the request has `current=1`. `pending` lists both values.
 *
 * Responses include a `digest`, a hash of the configuration. A client can send it along with an update, so that the
 * update fails if someone else has changed the configuration first.
 */

import type { Json } from '../../base/reply.ts'
import type { GuestConfig, GuestSnapshot, GuestType } from '../../model/guests.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findGuest, findSnapshot, guestDigest } from './guest-configs.ts'
import { withPending } from './guest-update.ts'
import { toApiKeys } from './guest-values.ts'

export const routes: Routes = {
  'GET /nodes/{node}/qemu/{vmid}/config': (ctx) => showConfig(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/config': (ctx) => showConfig(ctx, 'lxc'),
  'GET /nodes/{node}/qemu/{vmid}/pending': (ctx) => listPending(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/pending': (ctx) => listPending(ctx, 'lxc'),
}

function showConfig(ctx: Context, type: GuestType): Json {
  const guest = findGuest(ctx, ctx.vmid, type)
  const snapname = ctx.optStr('snapshot')
  if (snapname !== undefined) {
    return { ...showSnapshot(ctx, findSnapshot(guest, snapname)), digest: guestDigest(guest) }
  }

  const keys = ctx.flag('current') ? guest.keys : withPending(guest)
  return { ...toApiKeys(ctx.sim, keys), ...getExtraFields(guest) }
}

export const showSnapshot = ({ sim }: Context, { keys, description, snaptime, parent }: GuestSnapshot) => ({
  ...toApiKeys(sim, keys),
  description,
  snaptime,
  parent,
})

/** Returns the response fields that aren't copied directly from `GuestConfig.keys`. */
const getExtraFields = (guest: GuestConfig) => ({
  digest: guestDigest(guest),
  lock: guest.lock,
  template: guest.template ? 1 : undefined,
  parent: guest.parent,
  // We store a container's raw LXC lines as one string, but the API returns them as `[key, value]` pairs.
  lxc: guest.keys.lxc
    ?.toString()
    .split('\n')
    .map((line) => line.split(/: (.*)/, 2)),
})

function listPending(ctx: Context, type: GuestType): Json {
  const guest = findGuest(ctx, ctx.vmid, type)
  const values: Record<string, Json | undefined> = { ...toApiKeys(ctx.sim, guest.keys), ...getExtraFields(guest) }

  return Object.keys({ ...values, ...guest.pending })
    .filter((key) => values[key] !== undefined || guest.pending[key] !== undefined)
    .map((key) => {
      const pending = guest.pending[key]
      // `null` means that the key is going to be deleted.
      if (pending === null) return { key, value: values[key], delete: 1 }
      return { key, value: values[key], pending }
    })
}
