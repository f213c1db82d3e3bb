/**
 * Defines the results of the checks that detect hung guests, and the rules that turn them into a verdict.
 *
 * Proxmox reports a VM with a kernel panic as `running`, so we check two "signals" from inside the guest: the QEMU
 * guest agent, which is pinged through Proxmox, and a probe, which is a TCP port or URL from quorum.yaml. A check ends
 * in an answer, a miss or a "gap" (it was inconclusive). After three misses in a row, the signal is "silent".
 *
 * Proxmox returns the same error for a hung guest as for an agent that was never installed, so a signal is only used
 * once it has answered for that guest. All times here are in milliseconds on Proxmox's clock.
 */
import type { GuestSignal } from '../../../core/evidence/guest-condition.ts'

export const signalKinds = ['probe', 'agent'] as const
export type SignalKind = (typeof signalKinds)[number]

/** The reason why a check told us nothing about the guest. */
export type SignalGap =
  // Agent pings: the VM has no agent configured, its node predates Proxmox VE 9, our token may not ask, or the request
  // failed in some other way.
  | 'no-agent'
  | 'old-proxmox'
  | 'privilege'
  | 'api-error'
  // Probes: the TLS certificate isn't trusted, the address is loopback or link-local, the probe may be meant for
  // another cluster's guest, or it failed in some other way, such as a DNS error.
  | 'certificate'
  | 'forbidden-address'
  | 'ambiguous'
  | 'probe-error'

export type SignalOutcome = 'answer' | 'miss' | SignalGap

/** The recent history of one signal of one guest. */
export interface SignalRecord {
  /** When the last check started. */
  askedAtMs?: number
  /** When a check last ended in an answer or a miss. */
  readAtMs?: number
  answeredAtMs?: number
  /** The number of consecutive misses that were counted, and the time of the first. */
  misses?: { count: number; sinceMs: number } | undefined
  /** Set if the last check was inconclusive. */
  gap?: SignalGap | undefined
}

export interface GuestSignals extends Partial<Record<SignalKind, SignalRecord | undefined>> {
  name: string
  firstSeenAtMs: number
}

/** How many running guests are monitored. A guest with both signals appears in both of `watchedCounts`. */
export interface Coverage {
  runningCount: number
  watchedCounts: Record<SignalKind, number>
  /** The number of guests without a working signal, by reason. */
  unwatchedCounts: Partial<Record<UnwatchedReason, number>>
  /** How long it takes to ping every agent once. */
  agentRoundMs: number
}

export type UnwatchedReason = 'excluded' | 'no-signal' | 'not-asked' | 'old-proxmox' | 'privilege' | 'unread'

/** A period in which no probe answers, which points to a problem with Quorum's network rather than with the guests. */
export interface ProbeOutage {
  sinceMs: number
  /** The number of probes that failed together. */
  count: number
}

/** The stored record of one cluster. */
export interface StoredSignals {
  savedAtMs: number
  /** How far Proxmox's clock is ahead of the store's clock. */
  clockOffsetMs: number
  /** Keyed by `sid`, such as `vm:100`. */
  guests: Record<string, GuestSignals>
  probeOutage?: ProbeOutage | undefined
  coverage: Coverage
}

/** The stored record, plus the time at which it was read. */
export type ClusterSignals = StoredSignals & { nowMs: number }

export const missesUntilSilent = 3
/** Results older than this are ignored. */
export const staleAfterMs = 10 * 60_000

/**
 * The state of one signal:
 * - `unproven`: it has never answered.
 * - `unknown`: its last result is too old, was inconclusive, or was a miss that wasn't counted.
 * - `answers`: its last check succeeded.
 * - `missing`: it has missed, but fewer than `missesUntilSilent` times.
 * - `silent`: it has missed at least that many times in a row.
 */
export type SignalState = 'unproven' | 'unknown' | 'answers' | 'missing' | 'silent'

/**
 * Returns the state of one signal.
 * @param notBeforeMs results from before this time count as `unknown`. Pass 0 to accept any age.
 */
export function judgeSignal(record: SignalRecord | undefined, notBeforeMs: number): SignalState {
  if (record?.answeredAtMs === undefined) return 'unproven'

  const { readAtMs = 0, answeredAtMs, misses, gap } = record
  if (readAtMs < notBeforeMs) return 'unknown'
  if (misses) return misses.count >= missesUntilSilent ? 'silent' : 'missing'
  return readAtMs === answeredAtMs && !gap ? 'answers' : 'unknown'
}

/** The conclusion from both signals of a guest. */
export interface SignalVerdict {
  signal: GuestSignal
  /** The time of the first miss if the signal is silent, and otherwise of the last answer. */
  atMs: number
  /** The signal that the verdict is based on. */
  by: SignalKind
  agent: SignalState
}

/**
 * The rules that combine the two signals. The first match wins, and a rule without `agent` matches any agent state. The
 * probe takes precedence because it tests what users notice, whereas an agent can exit while the guest is fine.
 */
const verdictRules: readonly { probe: SignalState[]; agent?: SignalState; signal: GuestSignal; by: SignalKind }[] = [
  { probe: ['silent'], signal: 'silent', by: 'probe' },
  { probe: ['answers'], signal: 'answers', by: 'probe' },
  { probe: ['unproven', 'unknown'], agent: 'silent', signal: 'agent-silent', by: 'agent' },
  { probe: ['unproven'], agent: 'answers', signal: 'answers', by: 'agent' },
]

/** Combines a guest's probe and agent into a verdict. Returns `undefined` if the results are inconclusive. */
export function judgeSignals(guest: GuestSignals, notBeforeMs: number): SignalVerdict | undefined {
  const probe = judgeSignal(guest.probe, notBeforeMs)
  const agent = judgeSignal(guest.agent, notBeforeMs)
  const rule = verdictRules.find((candidate) => candidate.probe.includes(probe) && (candidate.agent ?? agent) === agent)
  if (!rule) return undefined

  const { misses, answeredAtMs = 0 } = guest[rule.by]!
  return { signal: rule.signal, by: rule.by, agent, atMs: misses?.sinceMs ?? answeredAtMs }
}

/**
 * Returns the verdict for a guest based on recent results, or `undefined` if there is none.
 * @param uptimeSeconds if set, results from before the guest's last start are ignored too
 */
export function findVerdict(
  signals: ClusterSignals | undefined,
  sid: string,
  uptimeSeconds = Number.POSITIVE_INFINITY,
): SignalVerdict | undefined {
  const guest = signals?.guests[sid]
  return guest && judgeSignals(guest, signals.nowMs - Math.min(staleAfterMs, uptimeSeconds * 1000))
}
