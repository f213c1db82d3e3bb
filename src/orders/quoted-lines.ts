/** Limits what an order's card says about other users' commands, such as those that it waits for. */
import type { Order } from '../core/order.ts'
import type { Services } from '../core/services.ts'
import { readPoolLimit } from './rights.ts'

interface QuotedLine {
  line: string
  /** The command, such as `vm stop`, if known. */
  path: string | undefined
  /** Empty if unknown. */
  requester: string
}

/**
 * Returns the lines as the card of `order` may quote them. If its requester is limited to pools, another user's line
 * is reduced to its command, because the line can also name guests outside those pools.
 */
export async function hideOthersArguments<Line extends QuotedLine>(
  lines: readonly Line[],
  order: Order,
  services: Services,
): Promise<readonly Line[]> {
  const isFromOther = ({ requester }: Line): boolean =>
    requester !== '' && !services.access.samePerson(requester, order.requester)
  if (!lines.some(isFromOther) || (await readPoolLimit(order, services)) === undefined) return lines

  return lines.map((quoted) => (isFromOther(quoted) ? { ...quoted, line: quoted.path ?? '…' } : quoted))
}
