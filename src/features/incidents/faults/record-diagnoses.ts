/**
 * Adds the cause to incidents about guests that died or froze. The incident is opened without it, because reading a
 * node's log can take seconds.
 *
 * Every worker process looks for faults that have no diagnosis. It claims them by storing the current time in the
 * incident, which only succeeds for one worker. That worker then diagnoses them and stores the result. If it crashes in
 * between, the claim expires and another worker repeats the diagnosis, which is safe because it only reads.
 */

import { waitLimitsMs } from '../../../proxmox/http/time-limits.ts'
import { alertAgain } from '../alerts.ts'
import type { Incident, Problem } from '../incidents.ts'
import { raiseVersion } from '../timeline.ts'
import { activeFaultsOf, type FaultDiagnosis, type FaultProblem, type GuestFault } from './guest-fault.ts'
import { escalationSeverity, isMeantToRun } from './urgency.ts'

/** We assume that a claim older than this belongs to a worker that has crashed. */
const claimTimeoutMs = 2 * waitLimitsMs.usual

/** Returns the diagnosis of each fault, by the key of its problem. */
export type Diagnose = (
  faults: readonly FaultProblem[],
  signal: AbortSignal,
) => Promise<ReadonlyMap<string, FaultDiagnosis>>

interface Options {
  diagnose(faults: readonly FaultProblem[]): ReturnType<Diagnose>
  readIncidents(): Promise<Incident[]>
  commit(before: Incident, after: Incident): Promise<'stored' | 'conflict'>
  /** The clock that incidents use, in milliseconds. */
  now(): number
}

/** Diagnoses the faults of all open incidents that no other worker is diagnosing. */
export async function diagnoseIncidents(options: Options): Promise<void> {
  const incidents = await options.readIncidents()
  await Promise.all(incidents.map((incident) => diagnoseIncident(incident, options)))
}

async function diagnoseIncident(incident: Incident, { diagnose, readIncidents, commit, now }: Options): Promise<void> {
  const faults = listUndiagnosed(incident, now())
  if (faults.length === 0) return
  if ((await commit(incident, claimFaults(incident, faults, now()))) !== 'stored') return

  const diagnoses = await diagnose(faults)

  // Users and events may have changed the incident in the meantime, so retry with its latest version until it's stored.
  for (;;) {
    const current = (await readIncidents()).find(({ id }) => id === incident.id)
    if (!current || (await commit(current, recordDiagnoses(current, diagnoses, now()))) === 'stored') return
  }
}

export function listUndiagnosed(incident: Incident, now: number): FaultProblem[] {
  if (incident.state === 'resolved') return []

  const isUnclaimed = ({ claimedAtMs }: GuestFault): boolean =>
    claimedAtMs === undefined || Math.abs(now - claimedAtMs) > claimTimeoutMs
  return activeFaultsOf(incident).filter(({ fault }) => !fault.diagnosis && isUnclaimed(fault))
}

function claimFaults(incident: Incident, faults: readonly FaultProblem[], now: number): Incident {
  const claimed = new Map<Problem, Problem>(
    faults.map((problem) => [problem, { ...problem, fault: { ...problem.fault, claimedAtMs: now } }]),
  )
  return raiseVersion({ ...incident, problems: incident.problems.map((problem) => claimed.get(problem) ?? problem) })
}

/**
 * Adds the diagnoses to the incident, and starts the escalation if they show that a guest that is meant to run is down.
 *
 * @param diagnoses Keyed by the key of their problem.
 */
function recordDiagnoses(incident: Incident, diagnoses: ReadonlyMap<string, FaultDiagnosis>, now: number): Incident {
  const diagnosed: FaultProblem[] = []
  const problems = incident.problems.map((problem) => {
    const { key, fault } = problem
    // Only fill in claimed faults. A guest that has failed again since has a second, unclaimed problem with this key.
    if (fault?.claimedAtMs === undefined || !diagnoses.has(key)) return problem

    diagnosed.push({ ...problem, fault: { ...fault, claimedAtMs: undefined, diagnosis: diagnoses.get(key) } })
    return diagnosed.at(-1)!
  })

  const next = raiseVersion({ ...incident, problems })
  const hasUrgentDeath = diagnosed.some((problem) => problem.over === undefined && isMeantToRun(problem))
  if (!hasUrgentDeath || incident.state === 'resolved') return next

  if (incident.state === 'acknowledged')
    return isKnownToAcknowledger(incident, diagnosed) ? next : alertAgain(next, now)

  // If the incident only becomes critical with this diagnosis, time its escalation from now.
  const isEscalating = escalationSeverity(incident) === 'critical'
  return isEscalating ? next : { ...next, alertedAt: new Date(now).toISOString() }
}

/**
 * Returns whether all the urgent guests were already part of the incident when it was acknowledged. That user has seen
 * them, and expects that they may fail again.
 */
function isKnownToAcknowledger({ timeline }: Incident, diagnosed: readonly FaultProblem[]): boolean {
  const ackIndex = timeline.findLastIndex(({ act }) => act?.kind === 'ack')
  const knownGuests = new Set(timeline.slice(0, ackIndex).map(({ event }) => event?.guest))
  return diagnosed.filter(isMeantToRun).every(({ fault }) => knownGuests.has(fault.guest))
}
