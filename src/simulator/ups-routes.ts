/**
 * The route of the simulator's control API for the UPS. It switches mains power on or off, sets the remaining runtime,
 * and makes the UPS report stale data or stop responding.
 */
import { Hono } from 'hono'
import { z } from 'zod'
import { type ApiError, readBody } from './control-input.ts'
import { labState } from './lab-state.ts'
import type { SimCluster } from './model/model.ts'
import { changeUps } from './ups/battery.ts'

const UpsChange = z
  .strictObject({
    mains: z.enum(['on', 'off']).optional(),
    replies: z.enum(['fresh', 'stale', 'silent']).optional(),
    runtimeSeconds: z.number().min(0).optional(),
  })
  .refine((change) => Object.keys(change).length > 0, 'mains, replies or runtimeSeconds is needed')
  .describe('{"mains":"on|off"}, {"replies":"fresh|stale|silent"} or {"runtimeSeconds":90}')

const noUps: ApiError = {
  error: { code: 'no-ups', says: 'This simulated cluster has no UPS.', hint: 'The cluster of `quorum lab` has one.' },
}

export function upsRoutes(sim: SimCluster): Hono {
  return new Hono().post('/ups', async (c) => {
    const change = await readBody(c, UpsChange)
    if ('error' in change) return c.json(change, 400)
    if (!sim.ups) return c.json(noUps, 404)

    changeUps(sim, change.body)
    return c.json(labState(sim))
  })
}
