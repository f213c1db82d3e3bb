/**
 * Adds the cause to incidents about guests that died or froze. The incident opens first, because reading a node's log
 * can take seconds.
 *
 * Every worker looks for faults without a diagnosis. One claims them by storing the time in the incident, which
 * succeeds for only one worker; then it diagnoses them and stores the result. If it crashes in between, the claim
 * expires and another worker repeats the diagnosis, which only reads.
 */

import { waitLimitsMs } from '../../../proxmox/http/time-limits.ts'
import { alertAgain } from '../alerts.ts'
import type { Incident, Problem } from '../incidents.ts'
import { raiseVersion } from '../timeline.ts'
import { activeFaultsOf, type FaultDiagnosis, type FaultProblem, type GuestFault } from './guest-fault.ts'
import { escalationSeverity, isMeantToRun } from './urgency.ts'

/** A claim that is older than this is taken to belong to a crashed worker. */
const claimTimeoutMs = 2 * waitLimitsMs.usual

/** Resolves to the diagnosis of each fault, by the key of its problem. */
export type Diagnose = (
  faults: readonly FaultProblem[],
  signal: AbortSignal,
) => Promise<ReadonlyMap<string, FaultDiagnosis>>

interface Options {
  diagnose(faults: readonly FaultProblem[]): ReturnType<Diagnose>
  readIncidents(): Promise<Incident[]>
  commit(before: Incident, after: Incident): Promise<'stored' | 'conflict'>
  /** Milliseconds, the clock of incidents. */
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

  // People and events change the incident in the meantime, so the result goes into its newest version.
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
 * Adds the diagnoses, and begins the escalation if they show that a guest which is meant to run has died.
 * @param diagnoses by the key of their problem
 */
function recordDiagnoses(incident: Incident, diagnoses: ReadonlyMap<string, FaultDiagnosis>, now: number): Incident {
  const diagnosed: FaultProblem[] = []
  const problems = incident.problems.map((problem) => {
    const { key, fault } = problem
    // A guest that has failed again in the meantime has a second problem with this key, which nobody has claimed yet.
    if (fault?.claimedAtMs === undefined || !diagnoses.has(key)) return problem

    diagnosed.push({ ...problem, fault: { ...fault, claimedAtMs: undefined, diagnosis: diagnoses.get(key) } })
    return diagnosed.at(-1)!
  })

  const next = raiseVersion({ ...incident, problems })
  const hasUrgentDeath = diagnosed.some((problem) => problem.over === undefined && isMeantToRun(problem))
  if (!hasUrgentDeath || incident.state === 'resolved') return next

  if (incident.state === 'acknowledged')
    return isKnownToAcknowledger(incident, diagnosed) ? next : alertAgain(next, now)

  const isEscalating = escalationSeverity(incident) === 'critical'
  return isEscalating ? next : { ...next, alertedAt: new Date(now).toISOString() }
}

/** The person has seen the guests that were on the card when they acknowledged it, and expects these to fail again. */
function isKnownToAcknowledger({ timeline }: Incident, diagnosed: readonly FaultProblem[]): boolean {
  const ackIndex = timeline.findLastIndex(({ act }) => act?.kind === 'ack')
  const knownGuests = new Set(timeline.slice(0, ackIndex).map(({ event }) => event?.guest))
  return diagnosed.filter(isMeantToRun).every(({ fault }) => knownGuests.has(fault.guest))
}
