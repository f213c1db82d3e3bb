/**
 * The data model of a "fault", which is something that happens to a single guest while its node is working:
 *
 * - A guest has died if it stopped although nobody asked it to, or if its start failed.
 * - A VM is frozen if QEMU has paused it after an I/O error.
 * - A VM is halted if it stays in some other state in which it doesn't run.
 * - A guest is silent if it is running, but its network probe or just its guest agent no longer responds.
 *
 * For a halt or a silent agent, we know the cause from the start. The other faults get their `diagnosis` later.
 */
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import { judgeGuest } from '../../../core/evidence/guest-condition.ts'
import type { Incident, Problem } from '../incidents.ts'

export interface GuestFault {
  /** The guest's HA service ID, such as `vm:100`. */
  guest: string
  name?: string | undefined
  /** The earliest time at which the guest can have died, in milliseconds on Proxmox's clock. */
  notBeforeMs?: number | undefined
  /** If the guest is off because its start failed, the error. */
  startError?: string | undefined
  /** If the guest's probe fails, what else we knew about it at the time. */
  silence?: { cause: SilenceCause; isManagedByHa: boolean } | undefined
  /** Set if a dead guest is under HA, which won't restart it. */
  isManagedByHa?: true | undefined
  /** When a worker began to look for the cause, in milliseconds on the clock that incidents use. */
  claimedAtMs?: number | undefined
  /** Not set until we have looked for the cause. */
  diagnosis?: FaultDiagnosis | undefined
}

export interface FaultDiagnosis {
  cause: FaultCause
  /** Whether a dead or silent guest is set to start at boot. `ha` means that HA keeps it running regardless of that. */
  onboot?: 'yes' | 'no' | 'unknown' | 'ha'
}

export type FaultCause = DeathCause | FreezeCause | HaltCause | SilenceCause

/**
 * What isn't responding. With `only-probe` the agent still responds, and with `probe` we know nothing about the agent.
 */
export type SilenceCause = { code: 'probe' | 'only-probe' | 'probe-and-agent' | 'agent' }

/** `status` is QEMU's name for the VM's state. */
type HaltCause = { code: 'halted' | 'odd-state'; status: string }

export type DeathCause =
  /** `lines` are the relevant lines of the node's log, with secrets redacted. */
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

/** Returns the cause for a failing probe, given the state of the guest's agent at the time. */
export function toProbeCause(agent: unknown): SilenceCause {
  if (agent === 'answers') return { code: 'only-probe' }
  return { code: agent === 'silent' || agent === 'missing' ? 'probe-and-agent' : 'probe' }
}

/** Returns the cause if the event itself reported it, so that we don't have to search for it. */
export const getReportedCause = ({ startError, silence }: GuestFault): FaultCause | undefined =>
  startError === undefined ? silence?.cause : { code: 'failed-start', error: startError }

export const faultsOf = ({ problems }: Pick<Incident, 'problems'>): FaultProblem[] =>
  problems.filter((problem): problem is FaultProblem => problem.fault !== undefined)

export const activeFaultsOf = (incident: Pick<Incident, 'problems'>): FaultProblem[] =>
  faultsOf(incident).filter(({ over }) => over === undefined)

/** Extracts the fault from an event, or returns `undefined` if the event doesn't begin one. */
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

  const isManagedByHa = values.isManagedByHa === 1 || undefined
  if (cause === 'failed-start') return { guest, name, isManagedByHa, startError: raw ?? '' }

  const notBeforeMs = typeof values.notBeforeMs === 'number' ? values.notBeforeMs : undefined
  return { guest, name, isManagedByHa, notBeforeMs }
}

/** We assume that guests that die within this time of each other have a common cause. */
const dieTogetherMs = 60_000
/** The same for freezes. It is longer because a VM on a full storage only freezes when it writes to a new block. */
const freezeTogetherMs = 5 * 60_000
/** The same for silent guests. They are checked in turns, so we notice simultaneous hangs one after the other. */
const silentTogetherMs = 2 * 60_000

/**
 * Returns whether the event is close enough in time to the incident's latest fault of the same kind to belong with it.
 */
export function isAmongFaults(incident: Incident, event: Pick<ClusterEvent, 'kind' | 'at'>): boolean {
  const newest = incident.problems.findLast(({ kind }) => kind === event.kind)
  if (!newest) return false

  let windowMs = isFreeze(event) ? freezeTogetherMs : dieTogetherMs
  if (isSilenceEvent(event)) windowMs = silentTogetherMs
  return Math.abs(Date.parse(event.at) - Date.parse(newest.at)) <= windowMs
}
