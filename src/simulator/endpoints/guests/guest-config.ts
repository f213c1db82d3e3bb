/** Reads the configuration of VMs and containers. */
import type { GuestConfig, GuestSnapshot, GuestType } from '../../model/guests.ts'
import type { Context, Json, Routes } from '../../router.ts'
import { findGuest, findSnapshot, guestDigest } from './guest-configs.ts'
import { withPending } from './guest-update.ts'
import { shownKeys } from './guest-values.ts'

export const routes: Routes = {
  'GET /nodes/{node}/qemu/{vmid}/config': (ctx) => config(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/config': (ctx) => config(ctx, 'lxc'),
  'GET /nodes/{node}/qemu/{vmid}/pending': (ctx) => pending(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/pending': (ctx) => pending(ctx, 'lxc'),
}

function config(ctx: Context, type: GuestType): Json {
  const guest = findGuest(ctx, ctx.vmid, type)
  const snapname = ctx.optStr('snapshot')
  if (snapname !== undefined) {
    return { ...showSnapshot(ctx, findSnapshot(guest, snapname)), digest: guestDigest(guest) }
  }
  return { ...shownKeys(ctx.sim, ctx.flag('current') ? guest.keys : withPending(guest)), ...otherKeys(guest) }
}

export const showSnapshot = ({ sim }: Context, { keys, description, snaptime, parent }: GuestSnapshot) => ({
  ...shownKeys(sim, keys),
  ...{ description, snaptime, parent },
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

function pending(ctx: Context, type: GuestType): Json {
  const guest = findGuest(ctx, ctx.vmid, type)
  const values: Record<string, Json | undefined> = { ...shownKeys(ctx.sim, guest.keys), ...otherKeys(guest) }
  return Object.keys({ ...values, ...guest.pending })
    .filter((key) => values[key] !== undefined || guest.pending[key] !== undefined)
    .map((key) => {
      const next = guest.pending[key]
      return { key, value: values[key], ...(next === null ? { delete: 1 } : { pending: next }) }
    })
}
