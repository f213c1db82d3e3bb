/**
 * Works out which events still need to be reported to a power cut's incident. It compares the stored outage with the
 * stored incident and keeps no state of its own, so any worker can catch up after another was killed.
 *
 * A long power cut produces `ups.on-battery` immediately, `ups.still-on-battery` after 30 seconds, then
 * `ups.countdown`, and finally `ups.back`.
 */
import type { EventKind } from '../../../core/cluster-events.ts'
import type { Incident } from '../../incidents/incidents.ts'
import { hasProblem } from '../../incidents/outage.ts'
import { coversOutage, listEventsSinceCut } from '../../incidents/power-cut.ts'
import { hasEnded, type Outage, type OutageStage } from './outage.ts'

export interface OutageFacts {
  outage: Outage
  /** When mains power last failed. */
  failedAtMs: number
  isSilent: boolean
  /** Whether the cluster was shut down during this incident and hasn't been started yet. */
  isClusterOff: boolean
}

interface OutageEvent {
  kind: EventKind
  atMs: number
}

/** When a power cut counts as lasting. Automatic reclosers and generators restore power sooner than this. */
const lastingAfterMs = 30_000
/** The same for a low battery, which may not last 30 seconds. */
const lastingWhenLowAfterMs = 6000
/** How long mains power must be back before the power cut counts as over. */
const backAfterMs = 10_000

const shutdownStages: readonly OutageStage[] = ['counting', 'shutting-down', 'shutdown-retry', 'shutdown-failed']

export function listMissingEvents(incident: Incident | undefined, facts: OutageFacts): OutageEvent[] {
  const { beganAtMs, mainsBackAtMs, readAtMs } = facts.outage
  // `isKnown`: the incident already has this outage. `isActive`: it still considers the power to be out.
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

/** Returns the event that describes how serious the ongoing power cut is, or `undefined` if none is due. */
function findAlarm({ outage, failedAtMs, isSilent }: OutageFacts, reported: readonly string[]): EventKind | undefined {
  const { stage, status, readAtMs, owesStart } = outage
  if (hasEnded(outage)) return undefined
  if (shutdownStages.includes(stage) || (stage === 'down' && owesStart)) return 'ups.countdown'

  // Don't report the silence. It will start the countdown on the next poll, and one alert is enough.
  if (isSilent && stage === 'watching' && !outage.isStatusOutdated) return undefined

  // NUT's server, which we read the UPS through, often goes down with the cluster.
  const isSilenceExpected = stage === 'down' || stage === 'person-shuts-down'
  if (isSilent && !isSilenceExpected) return 'ups.silent'

  const hasLasted = Math.abs(readAtMs - failedAtMs) >= (status.isBatteryLow ? lastingWhenLowAfterMs : lastingAfterMs)
  return hasLasted && reported.length === 0 ? 'ups.still-on-battery' : undefined
}

/** Returns whether the power cut is over. Only time between actual readings counts, so silence can't end it. */
function isOver({ outage, isClusterOff }: OutageFacts): boolean {
  const { stage, readAtMs, stableSinceMs = readAtMs } = outage
  if (isClusterOff) return false
  return hasEnded(outage) || (stage === 'mains-back' && readAtMs - stableSinceMs >= backAfterMs)
}
