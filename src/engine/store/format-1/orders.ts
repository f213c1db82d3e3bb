import { z } from 'zod'
import type { Fields } from './fields.ts'

/** How long a question stayed open in format 1, which stored only when it expires. */
const openForMs = 15 * 60_000
/** These need a role for the whole installation, which an order has to say since format 2. */
const installationWide = ['node prepare', 'oncall set', 'oncall swap', 'audit verify', 'doctor']

const oldPendingOrder = z.looseObject({ path: z.string(), cluster: z.string().default(''), expiresAt: z.number() })

export const upgradePath = (path: string): string => path.replace(/^host /, 'node ')

export function upgradePendingOrder(value: unknown, card: string): Fields {
  const {
    kind,
    plan,
    approvedBy,
    approvedIn,
    solo,
    expiresAt,
    version,
    pools: _pools,
    ...asked
  } = oldPendingOrder.parse(value)
  const path = upgradePath(asked.path)
  const order: Fields = { ...asked, card, path, askedAt: expiresAt - openForMs }
  if (installationWide.includes(path)) order.everything = true
  return { kind, order, plan, approvedBy, approvedIn, solo, expiresAt, version }
}
