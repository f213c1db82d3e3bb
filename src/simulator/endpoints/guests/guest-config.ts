/**
 * Reads the configuration of VMs and containers.
 *
 * A change that cannot be applied to a running guest stays pending until its next start. As in Proxmox, `config`
 * returns the values with these changes applied, unless `current=1` is given; `pending` lists both. The `digest` is a
 * hash that a client can send with a change, so that it fails if somebody else was faster.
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
  return { ...toApiKeys(ctx.sim, keys), ...otherKeys(guest) }
}

export const showSnapshot = ({ sim }: Context, { keys, description, snaptime, parent }: GuestSnapshot) => ({
  ...toApiKeys(sim, keys),
  description,
  snaptime,
  parent,
})

/** Keys of the answer that are not in `GuestConfig.keys`. */
const otherKeys = (guest: GuestConfig) => ({
  digest: guestDigest(guest),
  lock: guest.lock,
  template: guest.template ? 1 : undefined,
  parent: guest.parent,
  // `keys.lxc` has the raw LXC lines of a container as one text. The API lists them as pairs.
  lxc: guest.keys.lxc
    ?.toString()
    .split('\n')
    .map((line) => line.split(/: (.*)/, 2)),
})

function listPending(ctx: Context, type: GuestType): Json {
  const guest = findGuest(ctx, ctx.vmid, type)
  const values: Record<string, Json | undefined> = { ...toApiKeys(ctx.sim, guest.keys), ...otherKeys(guest) }

  return Object.keys({ ...values, ...guest.pending })
    .filter((key) => values[key] !== undefined || guest.pending[key] !== undefined)
    .map((key) => {
      const pending = guest.pending[key]
      if (pending === null) return { key, value: values[key], delete: 1 }
      return { key, value: values[key], pending }
    })
}
