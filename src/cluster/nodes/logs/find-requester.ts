/**
 * Searches Quorum's audit trail for the user who shut down or rebooted a node. At best, the node's own log shows that
 * the request came through the Proxmox API, but not who sent it. So we match the audit record by node and time.
 */
import type { AuditRecord, AuditTrail } from '../../../core/audit.ts'
import type { Identity } from '../../../core/roles.ts'

interface PowerRequest {
  cluster: string
  node: string
  /** When the shutdown or reboot began, on Quorum's clock. */
  atMs: number
}

/**
 * How far the record's time may be from the start of the shutdown. The real gap is a few seconds, and the rest allows
 * for clock skew.
 */
const toleranceMs = 120_000

/** Returns the user on whose behalf Quorum stopped the node at that time, or `undefined` if there is no such record. */
export async function findRequester(
  trail: Pick<AuditTrail, 'list'>,
  { cluster, node, atMs }: PowerRequest,
): Promise<Identity | undefined> {
  const isPowerCall = (record: AuditRecord): boolean =>
    record.cluster === cluster &&
    Math.abs(Date.parse(record.at) - atMs) <= toleranceMs &&
    // `types[0]` is the request that Quorum sent. Only compare its first two words, the method and the path.
    record.effect?.types[0]?.split(' ', 2).join(' ') === `POST /nodes/${node}/status`

  // The trail is read newest first. Also match records that are too old, so that the search stops at the first one.
  const isTooOld = ({ at }: AuditRecord): boolean => Date.parse(at) < atMs - toleranceMs
  const [entry] = await trail.list((record) => isPowerCall(record) || isTooOld(record), 1)

  const record = entry?.record
  return record?.kind === 'effect' && isPowerCall(record) ? record.who?.identity : undefined
}
