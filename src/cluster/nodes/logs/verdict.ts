/**
 * Types for a verdict, which is our conclusion from the logs about why a node went down, such as "pve3 was reset by the
 * HA watchdog". Verdicts are stored as JSON with each incident, so the fields must not be renamed.
 */
import type { Identity } from '../../../core/roles.ts'

export type OutageCause =
  /** The node lost its corosync links and quorum, and the HA watchdog then reset it. */
  | 'self-fenced'
  /** The HA watchdog reset the node, but the log shows no lost links. */
  | 'watchdog'
  | 'hung-nic'
  | 'out-of-memory'
  | 'kernel-panic'
  | 'shutdown'
  | 'reboot'
  /** The node didn't reboot, but was disconnected from the cluster. */
  | 'cut-off'
  /** The node didn't reboot during an outage of the whole cluster. */
  | 'kept-running'
  // The remaining values mean that the cause is unknown.
  | 'log-ends'
  | 'ambiguous'
  | 'no-log'
  | 'no-privilege'
  /** The node responds, but we couldn't get its log. This is never stored with an incident, since a retry may work. */
  | 'unread'

/** Who requested a shutdown or reboot. Proxmox doesn't log the user, so only requests via Quorum have a `person`. */
export type PowerRequester =
  | { via: 'power-key' }
  | { via: 'proxmox' }
  | { via: 'shell'; user?: string | undefined }
  /** The log doesn't identify the caller, but this user was logged in at the time. */
  | { via: 'open-shell'; user: string }
  | { via: 'service'; unit: string }
  | { via: 'quorum'; person: Identity }

/** A line from the log of `node` that supports a verdict. */
export interface EvidenceLine {
  node: string
  atSeconds: number
  program: string
  text: string
}

export interface LogFinding {
  cause: OutageCause
  /**
   * Set if the HA watchdog reset the node. `likely` means that the watchdog was active and the timing fits, but its own
   * log line didn't reach the disk.
   */
  fencing?: 'proven' | 'likely' | undefined
  /** The network card that hung. */
  nic?: string | undefined
  requester?: PowerRequester | undefined
  /** When the shutdown or reboot began, on the node's clock. */
  requestedAtSeconds?: number | undefined
  /** Set if the node had already lost quorum when it was shut down or rebooted. */
  wasCutOff?: true | undefined
  /**
   * The time of the last log line, if the cause is unknown. We don't keep the line itself, because it could contain
   * anything and users with only the viewer role can see verdicts.
   */
  endedAtSeconds?: number | undefined
  /** The supporting lines, oldest first. Only includes lines that match a known pattern (see signs.ts). */
  evidence: EvidenceLine[]
}

export interface LogVerdict extends LogFinding {
  node: string
  /** When the node had last booted at the time of the verdict, on the node's clock. */
  bootedAtSeconds: number
  /** The ID of the API token, set only if it is missing the privilege to read the log. */
  token?: string | undefined
}

const isOrderly = ({ cause }: LogFinding): boolean => cause === 'shutdown' || cause === 'reboot'

export const hasRebooted = ({ cause }: LogFinding): boolean => cause !== 'cut-off' && cause !== 'kept-running'

/** Returns whether the node was shut down or rebooted, but we don't know by whom. */
export const lacksRequester = (finding: LogFinding): boolean =>
  isOrderly(finding) && (finding.requester === undefined || finding.requester.via === 'open-shell')
