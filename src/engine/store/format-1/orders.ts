/**
 * Converts a pending order from format 1, the first layout of Quorum's data. A pending order is a command that waits
 * for a form, a confirmation or an approval. Format 1 stored the command and the state of the question in one flat
 * object; the current format nests the command under `order`.
 */
import { z } from 'zod'
import type { Fields } from './fields.ts'

/** How long a question stayed open in format 1, which stored only when it expires. */
const openForMs = 15 * 60_000
/** These need a role for the whole installation, which an order has to say since format 2. */
const installationWidePaths = ['node prepare', 'oncall set', 'oncall swap', 'audit verify', 'doctor']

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
    ...orderFields
  } = oldPendingOrder.parse(value)
  const path = upgradePath(orderFields.path)
  const order: Fields = { ...orderFields, card, path, askedAt: expiresAt - openForMs }
  if (installationWidePaths.includes(path)) order.everything = true
  return { kind, order, plan, approvedBy, approvedIn, solo, expiresAt, version }
}
