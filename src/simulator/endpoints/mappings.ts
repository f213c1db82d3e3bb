/** The lists of resource mappings. Not recorded. */

import type { Json } from '../base/reply.ts'
import type { Mapping } from '../model/mappings.ts'
import type { Context, Routes } from '../requests/router.ts'
import { MAPPING } from '../system/roles.ts'

export const routes: Routes = {
  'GET /cluster/mapping/dir': (ctx) => list(ctx, 'dir'),
  'GET /cluster/mapping/pci': (ctx) => list(ctx, 'pci'),
  'GET /cluster/mapping/usb': (ctx) => list(ctx, 'usb'),
}

const list = (ctx: Context, wanted: Mapping['type']): Json =>
  (ctx.config.mappings ?? [])
    .filter(
      ({ type, id }) => type === wanted && MAPPING.some((privilege) => ctx.can(`/mapping/${type}/${id}`, privilege)),
    )
    .map(({ id, map }) => ({ id, map }))
