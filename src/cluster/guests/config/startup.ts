/** Parses a guest's `startup` option, such as `order=1,up=30,down=60`, and groups guests by their start order. */

import { parseOptions } from './grammar.ts'

export interface Startup {
  /** Lower numbers start earlier and stop later. Guests without a number start last and stop first. */
  order?: number
  /** How long to wait after starting this guest before starting the next one. */
  upSeconds?: number
  /** How long this guest may take to shut down. */
  downSeconds?: number
}

export function parseStartup(value?: string): Startup {
  const { order, up, down } = parseOptions(value, 'order')

  const startup: Startup = {}
  if (order !== undefined) startup.order = Number(order)
  if (up !== undefined) startup.upSeconds = Number(up)
  if (down !== undefined) startup.downSeconds = Number(down)
  return startup
}

/** Groups guests that have the same `order`, and returns the groups in the order in which they start. */
export function groupByStartOrder<T extends { startup: Startup }>(guests: readonly T[]): T[][] {
  const groupsByOrder = Map.groupBy(guests, ({ startup }) => startup.order ?? Number.MAX_SAFE_INTEGER)

  return [...groupsByOrder].sort(([a], [b]) => a - b).map(([, group]) => group)
}
