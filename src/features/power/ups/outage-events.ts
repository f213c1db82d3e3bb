/**
 * Finds the events that the incident of an outage still lacks. It compares two stored states and needs no memory, so
 * whichever worker comes next makes up for one that was killed.
 *
 * A long cut gives: `ups.on-battery` at once, `ups.still-on-battery` after 30 s, `ups.countdown`, and `ups.back`.
 */
import type { EventKind } from '../../../core/cluster-events.ts'
import type { Incident } from '../../incidents/incidents.ts'
import { hasProblem } from '../../incidents/outage.ts'
import { coversOutage, listEventsSinceCut } from '../../incidents/power-cut.ts'
import { hasEnded, type Outage, type OutageStage } from './outage.ts'

export interface OutageFacts {
  outage: Outage
  /** When the mains last failed. */
  failedAtMs: number
  isSilent: boolean
  /** It was shut down in this incident, and has not been started. */
  isClusterOff: boolean
}

interface OutageEvent {
  kind: EventKind
  atMs: number
}

/** Reclosers and generators bring the power back sooner than this. */
const lastingAfterMs = 30_000
/** A low battery may not last that long. */
const lastingWhenLowAfterMs = 6000
/** A shorter return of the mains ends nothing. */
const backAfterMs = 10_000

const shutdownStages: readonly OutageStage[] = ['counting', 'shutting-down', 'shutdown-retry', 'shutdown-failed']

export function listMissingEvents(incident: Incident | undefined, facts: OutageFacts): OutageEvent[] {
  const { beganAtMs, mainsBackAtMs, readAtMs } = facts.outage
  const isKnown = incident !== undefined && coversOutage(incident, beganAtMs)
  const isActive = isKnown && hasProblem(incident, 'power')
  if (isKnown && !isActive && mainsBackAtMs !== undefined) return []

  const events: OutageEvent[] = []
  if (!isActive) events.push({ kind: 'ups.on-battery', atMs: isKnown ? facts.failedAtMs : beganAtMs })

  if (mainsBackAtMs === undefined) {
    const reported = isActive ? listEventsSinceCut(incident).map(({ kind }) => kind) : []
    const alarm = findAlarm(facts, reported)
    if (alarm && !reported.includes(alarm)) events.push({ kind: alarm, atMs: readAtMs })
  } else if (isOver(facts)) {
    events.push({ kind: 'ups.back', atMs: mainsBackAtMs })
  }
  return events
}

function findAlarm({ outage, failedAtMs, isSilent }: OutageFacts, reported: readonly string[]): EventKind | undefined {
  const { stage, status, readAtMs, owesStart } = outage
  if (hasEnded(outage)) return undefined
  if (shutdownStages.includes(stage) || (stage === 'down' && owesStart)) return 'ups.countdown'

  // The silence begins the countdown with the next poll, and one page is enough.
  if (isSilent && stage === 'watching' && !outage.isStatusOutdated) return undefined

  // The server of NUT often goes down with the cluster.
  const isSilenceExpected = stage === 'down' || stage === 'person-shuts-down'
  if (isSilent && !isSilenceExpected) return 'ups.silent'

  const hasLasted = Math.abs(readAtMs - failedAtMs) >= (status.isBatteryLow ? lastingWhenLowAfterMs : lastingAfterMs)
  return hasLasted && reported.length === 0 ? 'ups.still-on-battery' : undefined
}

/** Only the time between readings of the mains counts, so silence ends nothing. */
function isOver({ outage, isClusterOff }: OutageFacts): boolean {
  const { stage, readAtMs, stableSinceMs = readAtMs } = outage
  if (isClusterOff) return false
  return hasEnded(outage) || (stage === 'mains-back' && readAtMs - stableSinceMs >= backAfterMs)
}
