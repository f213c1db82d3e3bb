/**
 * What Quorum knows of whether guests answer, and what follows from it.
 *
 * Proxmox calls a VM with a kernel panic `running`. Two "signals" look inside: the QEMU guest agent, which is asked
 * through Proxmox, and a probe, which is a TCP port or URL from quorum.yaml. Proxmox gives the same error for a hung
 * guest and for an agent that was never installed, so a signal counts only once it has answered for that guest.
 *
 * All times here are milliseconds on Proxmox's clock.
 */
import type { GuestSignal } from '../../../core/evidence/guest-condition.ts'

export const signalKinds = ['probe', 'agent'] as const
export type SignalKind = (typeof signalKinds)[number]

/** Why a question has shown nothing about the guest. */
export type SignalGap =
  | 'no-agent'
  | 'old-proxmox'
  | 'privilege'
  | 'api-error'
  | 'certificate'
  | 'forbidden-address'
  | 'ambiguous'
  | 'probe-error'

export type SignalOutcome = 'answer' | 'miss' | SignalGap

export interface SignalRecord {
  askedAtMs?: number
  /** The last question that ended with an answer or a miss. */
  readAtMs?: number
  answeredAtMs?: number
  /** The misses in a row that count, and the time of the first. */
  misses?: { count: number; sinceMs: number } | undefined
  /** Set while the last question has shown nothing. */
  gap?: SignalGap | undefined
}

export interface GuestSignals extends Partial<Record<SignalKind, SignalRecord | undefined>> {
  name: string
  firstSeenAtMs: number
}

/** Counts of running guests. One that has both signals is in both counts. */
export interface Coverage {
  runningCount: number
  watchedCounts: Record<SignalKind, number>
  /** The guests without any signal, by the reason. */
  unwatchedCounts: Partial<Record<UnwatchedReason, number>>
  /** How long it takes until each agent has had its turn. */
  agentRoundMs: number
}

export type UnwatchedReason = 'excluded' | 'no-signal' | 'not-asked' | 'old-proxmox' | 'privilege' | 'unread'

/** Every probe fails, which points to Quorum's own network and not to the guests. */
export interface ProbeOutage {
  sinceMs: number
  count: number
}

/** The stored record of one cluster. */
export interface StoredSignals {
  savedAtMs: number
  /** How far Proxmox's clock is ahead of that of the store. */
  clockOffsetMs: number
  /** By `vm:100`. */
  guests: Record<string, GuestSignals>
  probeOutage?: ProbeOutage | undefined
  coverage: Coverage
}

export type ClusterSignals = StoredSignals & { nowMs: number }

export const missesUntilSilent = 3
/** An older reading says nothing about now. */
export const staleAfterMs = 10 * 60_000

/** `unproven`: it has never answered. `missing`: it has missed, but not often enough yet. */
export type SignalState = 'unproven' | 'unknown' | 'answers' | 'missing' | 'silent'

/** @param notBeforeMs readings from before this time are not used */
export function judgeSignal(record: SignalRecord | undefined, notBeforeMs: number): SignalState {
  if (record?.answeredAtMs === undefined) return 'unproven'

  const { readAtMs = 0, answeredAtMs, misses, gap } = record
  if (readAtMs < notBeforeMs) return 'unknown'
  if (misses) return misses.count >= missesUntilSilent ? 'silent' : 'missing'
  return readAtMs === answeredAtMs && !gap ? 'answers' : 'unknown'
}

export interface SignalVerdict {
  signal: GuestSignal
  /** The first miss of a silent signal, or else the last answer. */
  atMs: number
  /** The signal that has decided. */
  by: SignalKind
  agent: SignalState
}

/** The first row that fits decides. A probe tests what users notice, so it comes first; an agent can also end on its own. */
const verdictRules: readonly { probe: SignalState[]; agent?: SignalState; signal: GuestSignal; by: SignalKind }[] = [
  { probe: ['silent'], signal: 'silent', by: 'probe' },
  { probe: ['answers'], signal: 'answers', by: 'probe' },
  { probe: ['unproven', 'unknown'], agent: 'silent', signal: 'agent-silent', by: 'agent' },
  { probe: ['unproven'], agent: 'answers', signal: 'answers', by: 'agent' },
]

/** There is no verdict while the signals show nothing, or too little. */
export function judgeSignals(guest: GuestSignals, notBeforeMs: number): SignalVerdict | undefined {
  const probe = judgeSignal(guest.probe, notBeforeMs)
  const agent = judgeSignal(guest.agent, notBeforeMs)
  const rule = verdictRules.find((row) => row.probe.includes(probe) && (row.agent ?? agent) === agent)
  if (!rule) return undefined

  const { misses, answeredAtMs = 0 } = guest[rule.by]!
  return { signal: rule.signal, by: rule.by, agent, atMs: misses?.sinceMs ?? answeredAtMs }
}

/**
 * The verdict on a guest, from readings that are not stale.
 * @param uptimeSeconds if it is given, readings of an earlier process are not used either
 */
export function findVerdict(
  signals: ClusterSignals | undefined,
  sid: string,
  uptimeSeconds = Number.POSITIVE_INFINITY,
): SignalVerdict | undefined {
  const guest = signals?.guests[sid]
  return guest && judgeSignals(guest, signals.nowMs - Math.min(staleAfterMs, uptimeSeconds * 1000))
}
