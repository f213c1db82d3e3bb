/**
 * Finds the person behind a node's shutdown or reboot in Quorum's audit trail. The node's own log shows at most that
 * the request came through Proxmox's API, not who sent it, so the call is matched by its node and its time.
 */
import type { AuditRecord, AuditTrail } from '../../../core/audit.ts'
import type { Identity } from '../../../core/roles.ts'

interface PowerRequest {
  cluster: string
  node: string
  /** When the shutdown or reboot began, on our clock. */
  atMs: number
}

/** The call is recorded seconds before the node begins to shut down. The rest of this time allows for differing clocks. */
const toleranceMs = 120_000

/** The person for whom Quorum itself told the node to shut down or reboot at that time, if it did. */
export async function findRequester(
  trail: Pick<AuditTrail, 'list'>,
  { cluster, node, atMs }: PowerRequest,
): Promise<Identity | undefined> {
  const isPowerCall = (record: AuditRecord): boolean =>
    record.cluster === cluster &&
    Math.abs(Date.parse(record.at) - atMs) <= toleranceMs &&
    record.effect?.types[0]?.split(' ', 2).join(' ') === `POST /nodes/${node}/status`

  // The trail is read from its end, and the first entry that is too old stops the search.
  const isTooOld = ({ at }: AuditRecord): boolean => Date.parse(at) < atMs - toleranceMs
  const [entry] = await trail.list((record) => isPowerCall(record) || isTooOld(record), 1)

  const record = entry?.record
  return record?.kind === 'effect' && isPowerCall(record) ? record.who?.identity : undefined
}
