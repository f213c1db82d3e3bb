/**
 * Converts a pending order (a command that is waiting for a form, a confirmation or an approval) from format 1, the
 * first layout of Quorum's data. Format 1 stored the command and the state of the prompt in one flat object, while the
 * current format nests the command under `order`.
 */
import { z } from 'zod'
import type { Fields } from './fields.ts'

/** How long a prompt stayed open in format 1. We use it to derive `askedAt`, since only the expiry was stored. */
const openForMs = 15 * 60_000
/** Commands that require an installation-wide role. Since format 2, their orders must have the `everything` flag. */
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
