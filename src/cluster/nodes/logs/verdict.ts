/**
 * The types of a verdict: what the logs say about why a node went down. Incidents store it as JSON, so the fields must
 * keep their names. "Fencing" is the reset of a node by the watchdog of high availability (HA), usually after it has
 * lost quorum.
 */
import type { Identity } from '../../../core/roles.ts'

export type OutageCause =
  /** It lost its corosync links and quorum, and HA's watchdog reset it. */
  | 'self-fenced'
  /** HA's watchdog reset it, and the log shows no lost links. */
  | 'watchdog'
  | 'hung-nic'
  | 'out-of-memory'
  | 'kernel-panic'
  | 'shutdown'
  | 'reboot'
  /** It did not reboot, and was away from the cluster. */
  | 'cut-off'
  /** It did not reboot during an outage of the whole cluster. */
  | 'kept-running'
  // The remaining values mean that the cause is unknown.
  | 'log-ends'
  | 'ambiguous'
  | 'no-log'
  | 'no-privilege'
  /** The node answers, but did not deliver its log. A later attempt may work, so no incident stores this. */
  | 'unread'

/** Who asked for a shutdown or reboot. Proxmox logs no user for its own, so only those by Quorum have a person. */
export type PowerRequester =
  | { via: 'power-key' }
  | { via: 'proxmox' }
  | { via: 'shell'; user?: string | undefined }
  /** Nothing names the caller, and this user was logged in. */
  | { via: 'open-shell'; user: string }
  | { via: 'service'; unit: string }
  | { via: 'quorum'; person: Identity }

/** A line that a verdict rests on, from the log of `node`. */
export interface EvidenceLine {
  node: string
  atSeconds: number
  program: string
  text: string
}

export interface LogFinding {
  cause: OutageCause
  /** `likely`: its watchdog was active and the times fit, but the watchdog's own line did not reach the disk. */
  fencing?: 'proven' | 'likely' | undefined
  /** The network card that hung. */
  nic?: string | undefined
  requester?: PowerRequester | undefined
  /** When the shutdown or reboot began, on the node's clock. */
  requestedAtSeconds?: number | undefined
  /** It had lost quorum before it was shut down or rebooted. */
  wasCutOff?: true | undefined
  /** With an unknown cause: the time of the last line. That line can say anything, and viewers see verdicts. */
  endedAtSeconds?: number | undefined
  /** Only lines that are signs, oldest first. */
  evidence: EvidenceLine[]
}

export interface LogVerdict extends LogFinding {
  node: string
  /** The node's newest boot when the verdict was made, on its own clock. */
  bootedAtSeconds: number
  /** The token, if it lacks the privilege to read the log. */
  token?: string | undefined
}

const isOrderly = ({ cause }: LogFinding): boolean => cause === 'shutdown' || cause === 'reboot'

export const hasRebooted = ({ cause }: LogFinding): boolean => cause !== 'cut-off' && cause !== 'kept-running'

/** Whether it was shut down or rebooted, and nothing says by whom. */
export const lacksRequester = (finding: LogFinding): boolean =>
  isOrderly(finding) && (finding.requester === undefined || finding.requester.via === 'open-shell')
