/**
 * Simulates the endpoints that list resource mappings: cluster-wide names for equivalent directories, PCI devices or
 * USB devices on different nodes. The responses aren't based on recordings of a real cluster.
 */

import type { Json } from '../base/reply.ts'
import type { Mapping } from '../model/mappings.ts'
import type { Context, Routes } from '../requests/router.ts'
import { MAPPING } from '../system/roles.ts'

export const routes: Routes = {
  'GET /cluster/mapping/dir': (ctx) => listMappings(ctx, 'dir'),
  'GET /cluster/mapping/pci': (ctx) => listMappings(ctx, 'pci'),
  'GET /cluster/mapping/usb': (ctx) => listMappings(ctx, 'usb'),
}

/** Lists the mappings of one type on which the caller has any `Mapping.*` privilege. */
const listMappings = (ctx: Context, requestedType: Mapping['type']): Json =>
  (ctx.config.mappings ?? [])
    .filter(
      ({ type, id }) =>
        type === requestedType && MAPPING.some((privilege) => ctx.can(`/mapping/${type}/${id}`, privilege)),
    )
    .map(({ id, map }) => ({ id, map }))
