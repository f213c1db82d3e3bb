/**
 * The model of a "fault": something that happens to one guest while its node works.
 *
 * A guest has died if it stopped although nobody asked for it, or if its start has failed.
 * A VM is frozen if QEMU has paused it after an I/O error,
 * and halted if it stays in another state in which it does not run. A guest is silent if it runs and its probe, or only its
 * guest agent, no longer answers. A halt and a silent agent have their cause from the start; the others get a `diagnosis` later.
 */
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import { judgeGuest } from '../../../core/evidence/guest-condition.ts'
import type { Incident, Problem } from '../incidents.ts'

export interface GuestFault {
  /** As HA names it: `vm:100`. */
  guest: string
  name?: string | undefined
  /** Milliseconds on Proxmox's clock: the earliest time at which a guest can have died. */
  notBeforeMs?: number | undefined
  /** The error of the start that has left it off. */
  startError?: string | undefined
  /** Of a guest whose probe fails: what else was known of it then. */
  silence?: { cause: SilenceCause; isManagedByHa: boolean } | undefined
  /** Milliseconds on the clock of incidents: when a worker began to look for the cause. */
  claimedAtMs?: number | undefined
  /** Absent until the cause has been looked for. */
  diagnosis?: FaultDiagnosis | undefined
}

export interface FaultDiagnosis {
  cause: FaultCause
  /** Whether a guest that died or is silent is set to start at boot. `ha`: HA keeps it running, whatever that option says. */
  onboot?: 'yes' | 'no' | 'unknown' | 'ha'
}

export type FaultCause = DeathCause | FreezeCause | HaltCause | SilenceCause

/** Which signals are silent. With `only-probe` the agent answers, and with `probe` nothing is known of it. */
export type SilenceCause = { code: 'probe' | 'only-probe' | 'probe-and-agent' | 'agent' }

/** `status` is QEMU's word for the state of the VM. */
type HaltCause = { code: 'halted' | 'odd-state'; status: string }

export type DeathCause =
  /** `lines`: what the node's log says, redacted. */
  | { code: 'node-out-of-memory' | 'memory-limit' | 'segfault' | 'abort' | 'init-crash'; lines: string[] }
  | { code: 'no-evidence' | 'no-privilege' | 'log-unread' }
  | { code: 'failed-start'; error: string }

export type FreezeCause =
  | { code: 'storage-full'; storage: string; usedBytes: number; totalBytes: number }
  | { code: 'storage-unavailable'; storage: string }
  | { code: 'storages-fine' | 'storages-unread' }

export type FaultProblem = Problem & { fault: GuestFault }

export const beginsFault = ({ kind }: { kind: string }): boolean =>
  isDeath({ kind }) || isFreeze({ kind }) || isHalt({ kind }) || isSilenceEvent({ kind })

export const endsFault = ({ kind }: { kind: string }): boolean =>
  kind === 'guest.back' || kind === 'guest.answers' || kind === 'guest.off' || kind === 'guest.deleted'

export const isFaultEvent = (event: { kind: string }): boolean => beginsFault(event) || endsFault(event)

export const isDeath = ({ kind }: { kind: string }): boolean => kind === 'guest.died'

export const isFreeze = ({ kind }: { kind: string }): boolean => kind === 'guest.io-error'

export const isHalt = ({ kind }: { kind: string }): boolean => kind === 'guest.halted'

export const isProbeSilent = ({ kind }: { kind: string }): boolean => kind === 'guest.silent'

export const isAgentSilent = ({ kind }: { kind: string }): boolean => kind === 'guest.agent-silent'

export const isSilenceEvent = (event: { kind: string }): boolean => isProbeSilent(event) || isAgentSilent(event)

/** @param agent the state of the guest's agent while its probe fails */
export function toProbeCause(agent: unknown): SilenceCause {
  if (agent === 'answers') return { code: 'only-probe' }
  return { code: agent === 'silent' || agent === 'missing' ? 'probe-and-agent' : 'probe' }
}

/** The cause, if the event itself has named it. */
export const getReportedCause = ({ startError, silence }: GuestFault): FaultCause | undefined =>
  startError === undefined ? silence?.cause : { code: 'failed-start', error: startError }

export const faultsOf = ({ problems }: Pick<Incident, 'problems'>): FaultProblem[] =>
  problems.filter((problem): problem is FaultProblem => problem.fault !== undefined)

export const activeFaultsOf = (incident: Pick<Incident, 'problems'>): FaultProblem[] =>
  faultsOf(incident).filter(({ over }) => over === undefined)

export function readFault({ kind, guest, cause, raw, values = {} }: ClusterEvent): GuestFault | undefined {
  if (!beginsFault({ kind }) || guest === undefined) return undefined

  const name = values.name?.toString()
  if (isHalt({ kind })) {
    const status = String(values.status)
    const code = judgeGuest({ status }) === 'halted' ? 'halted' : 'odd-state'
    return { guest, name, diagnosis: { cause: { code, status } } }
  }

  if (isAgentSilent({ kind })) return { guest, name, diagnosis: { cause: { code: 'agent' } } }
  if (isProbeSilent({ kind })) {
    return { guest, name, silence: { cause: toProbeCause(values.agent), isManagedByHa: values.isManagedByHa === 1 } }
  }

  if (cause === 'failed-start') return { guest, name, startError: raw ?? '' }

  const notBeforeMs = typeof values.notBeforeMs === 'number' ? values.notBeforeMs : undefined
  return { guest, name, notBeforeMs }
}

/** Guests that die within this time of each other are assumed to have one cause. */
const dieTogetherMs = 60_000
/** A VM on a full storage freezes only when it writes to a new block, so they follow each other more slowly. */
const freezeTogetherMs = 5 * 60_000
/** Guests are asked in turns, so those that hang at once are noticed one after the other. */
const silentTogetherMs = 2 * 60_000

/** Whether the event is one more of the faults that the incident has had lately. */
export function isAmongFaults(incident: Incident, event: Pick<ClusterEvent, 'kind' | 'at'>): boolean {
  const newest = incident.problems.findLast(({ kind }) => kind === event.kind)
  if (!newest) return false

  let windowMs = isFreeze(event) ? freezeTogetherMs : dieTogetherMs
  if (isSilenceEvent(event)) windowMs = silentTogetherMs
  return Math.abs(Date.parse(event.at) - Date.parse(newest.at)) <= windowMs
}
