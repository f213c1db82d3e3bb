/**
 * The last phase of a drill: judges it, stores its report and posts that in the chat.
 *
 * A drill has `passed` if every guest did what was predicted and the cluster is as before. It is `stopped` if it ended
 * early or its end could not be read, unless the node is still down. Otherwise it has `failed`.
 *
 * The report is saved under the job's id and is the result of a step, so a crash leaves one report. Posting is repeated
 * after a crash, which edits the same messages.
 */
import type { Prediction } from '../../../cluster/ha/prediction/impact.ts'
import type { Reply } from '../../../core/cards/replies.ts'
import type { ClusterEvent } from '../../../core/cluster-events.ts'
import type { GuestSignal } from '../../../core/evidence/guest-condition.ts'
import { interpolate } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import { wholeJobId } from '../../../core/worker.ts'
import { type ClusterSignals, findVerdict } from '../../watch/signals/signals.ts'
import { compareWithPrediction } from '../downtime.ts'
import type { Measurements, StopReason } from '../job/measure.ts'
import { type Drill, type DrillContext, guestsWithoutHa, type Prepared } from '../job/prepare.ts'
import { listRemains } from '../job/remains.ts'
import type { Restored } from '../job/restore.ts'
import { concludeDrill, type Verification } from '../job/verify.ts'
import { nameFaultTarget } from '../order.ts'
import { reportCard, reportFiles, reportHeading } from './report-card.ts'
import { describePicture, drillPicture } from './report-picture.ts'

/** One guest in a drill: what was predicted, and what was measured. Times are seconds on Proxmox's clock. */
export interface DrillGuest {
  sid: string
  name: string
  from: string
  predicted: {
    outcome: string
    to?: string | undefined
    /** In place of `to` where HA chooses by the load of the nodes. */
    possibleTargets?: readonly string[] | undefined
    home?: string | undefined
    within?: number
  }
  /** Where it ran before its node was back. */
  to?: string
  downAt?: number
  upAt?: number
  downSeconds?: number
  /** The downtime may be off by this. */
  uncertaintySeconds?: number
  /** For how long its probe got no answer: what its users noticed. */
  probeSeconds?: number
  /** Its probe did not answer before the drill either. */
  probeSilent?: true
  /** What its probe or guest agent has shown since it started again. Without it, only the start was seen. */
  signal?: GuestSignal
  /** Where it ran at the end. */
  end?: string | undefined
  /**
   * `untouched`: nothing was done. For a lost storage: `in-place`: not moved, and without a probe; `went-on`: it did not
   * hang; `hit`: it hung, which was not predicted.
   */
  verdict: 'as-predicted' | 'elsewhere' | 'late' | 'not-back' | 'untouched' | 'unknown' | 'in-place' | 'went-on' | 'hit'
}

/** The result of a drill. Stored, and attached to its card as JSON. */
export interface DrillReport {
  id: string
  cluster: string
  node: string
  kind: string
  /** The storage that the node lost. */
  storage?: string | undefined
  by: Identity
  startedAt: number
  endedAt: number
  verdict: 'passed' | 'failed' | 'stopped'
  /** Why it was ended early. */
  stop?: string | undefined
  /** An error has ended its job, so `backAt` may be missing although the node is back. `stop` has the error. */
  hasJobFailed?: true
  /** What is not as before, and what a person has to do. */
  left?: string[]
  guests: DrillGuest[]
  /** At the end everything was as before. */
  settled: boolean
  /** The guests that were off, were started by the boot of the node, and are off again. */
  stoppedAgain?: string[] | undefined
  timeline: { at: number; what: string }[]
  /** The incidents that it did not predict, and after how many seconds each was acknowledged. */
  answered?: { incident: string; ackSeconds?: number }[]
  /** Mean time to acknowledge them. */
  mttaSeconds?: number | undefined
  /** When the node was lost, and when it was back. */
  lostAt?: number | undefined
  backAt?: number | undefined
}

/** What the phases have found. */
export interface DrillResult {
  measurements: Measurements
  /** A drill that was ended before the fault had nothing to restore. */
  restored?: Restored | undefined
  verification: Verification
  /** The job has failed after the fault, perhaps before it could restore anything. */
  hasJobFailed?: true
}

/** What a report is made from. A failed job has no more than this. */
export interface ReportedDrill extends Prepared {
  context: Pick<DrillContext, 'payload' | 'job' | 'proxmox' | 'drills' | 'strings' | 'translate' | 'postInThread'>
}

const lastTimelineLines = { clear: 'as before', problems: 'not as before', unknown: 'state unknown' }

/** Whatever is not as before opens an incident within this time. */
const incidentWindowMs = 5000

/** The last phase: ends the expectation of events, stores the report, and posts it with its picture in the thread. */
export async function reportDrill(
  drill: Drill,
  result: DrillResult,
): Promise<{ report: DrillReport; image: Message['image'] }> {
  const { context } = drill
  const { runStep, drills, job, payload, pollUntil, postInThread, strings } = context
  const { verification } = result

  const report = await runStep('report', async () => {
    const isAsBefore = concludeDrill(verification).verdict === 'clear'
    await context.endExpectation({ succeeded: isAsBefore })
    if (result.restored) await reportGuestsLeftOff(drill, verification)
    const hasIncident = async () => ((await drills.incidentsOf(job.cluster, job.id)).length > 0 ? true : undefined)
    if (!isAsBefore) await pollUntil(hasIncident, { intervalMs: 250, timeoutMs: incidentWindowMs })

    const measurements = drill.probes.addTo(result.measurements)
    const newReport = buildReport(drill, { ...result, measurements }, await drills.incidentsOf(job.cluster, job.id))
    newReport.left = listRemains(drill, newReport.guests, result)
    const signals = await drills.readSignals?.(job.cluster)
    newReport.guests = newReport.guests.map((guest) => addWatchedSignal(guest, signals))
    await drills.saveReport(newReport)
    await drills.postEvent({ kind: 'drill.ended', node: payload.node, drill: job.id, at: verification.at })
    return newReport
  })

  const image = await postReport({ postInThread, strings, job, drills }, report, await drills.list(job.cluster))
  return { report, image }
}

/**
 * Opens an incident for the guests without HA that the drill has not seen running again. To Proxmox they look like guests that
 * were stopped on purpose, so nothing else would miss them.
 */
export async function reportGuestsLeftOff(drill: ReportedDrill, { at, ends }: Verification): Promise<void> {
  const { payload, job, proxmox, drills } = drill.context
  const leftOff = guestsWithoutHa(drill).filter(({ sid }) => ends[sid] === undefined)
  if (payload.kind === 'storage' || leftOff.length === 0) return

  const events = leftOff.map(
    ({ sid }): ClusterEvent => ({
      kind: 'guest.left-off',
      cluster: job.cluster,
      key: `guest.left-off ${sid} ${job.id}`,
      severity: 'critical',
      at: new Date(at * 1000).toISOString(),
      node: payload.node,
      guest: sid,
      values: { name: drill.baseline.impact.predictions.find((guest) => guest.sid === sid)?.name ?? sid },
      beyond: { job: wholeJobId(job.id), why: 'late' },
    }),
  )
  await drills.reportEvents(job.cluster, proxmox, events)
}

/** A guest without a probe of the drill may still have answered the watcher since its start. */
function addWatchedSignal(guest: DrillGuest, signals: ClusterSignals | undefined): DrillGuest {
  if (guest.signal || guest.upAt === undefined || !signals) return guest

  const signal = findVerdict(signals, guest.sid, signals.nowMs / 1000 - guest.upAt)?.signal
  return signal ? { ...guest, signal } : guest
}

/**
 * Posts a report in the thread of its card: as a card, as Markdown, as JSON and as a picture. If the job's own card will show
 * the result, these replies are only for programs, and the picture is returned for that card.
 */
export async function postReport(
  { postInThread, strings, job, drills }: Pick<Drill['context'], 'postInThread' | 'strings' | 'job' | 'drills'>,
  report: DrillReport,
  history: readonly DrillReport[] = [],
): Promise<Message['image']> {
  const context = { strings, language: job.language, tz: drills.tz }
  const card: Reply = { ...reportCard(report, context, history), files: reportFiles(report, context, history) }

  // The job's own card tells the result, unless the job fails, as it does while the node or storage is still down.
  const isStillDown = report.verdict === 'failed' && report.backAt === undefined
  const hasOutcome = !isStillDown && !report.hasJobFailed
  if (hasOutcome) card.title = reportHeading('report', report, strings)

  // A drill that is a part of another job has no card of its own.
  const isOnJobCard = hasOutcome && wholeJobId(report.id) === report.id
  const audience: Pick<Reply, 'isForPrograms'> = isOnJobCard ? { isForPrograms: true } : {}
  await postInThread('report', { ...card, ...audience })

  if (report.guests.every(({ verdict }) => verdict === 'untouched')) return undefined
  const url = await drills.draw(drillPicture(report, strings))
  if (url === undefined) return undefined

  const image = { alt: describePicture(report), url }
  await postInThread('picture', {
    title: reportHeading('timeline', report, strings),
    state: 'info',
    image,
    ...audience,
  })
  return isOnJobCard ? image : undefined
}

export function buildReport(
  drill: ReportedDrill,
  result: DrillResult,
  answered: NonNullable<DrillReport['answered']>,
): DrillReport {
  const { context, baseline } = drill
  const { measurements, restored, verification } = result
  const { node, kind, storage } = baseline.impact

  const guests = buildGuests(drill, result, measurements.guests)
  const { verdict } = concludeDrill(verification)
  const backAt = restored?.node === 'back' ? restored.at : undefined

  const timeline = [...measurements.timeline]
  if (backAt !== undefined) {
    const what = storage === undefined ? `${node} online` : `${nameFaultTarget(baseline.impact)} active`
    timeline.push({ at: backAt, what })
  }
  timeline.push({ at: verification.at, what: lastTimelineLines[verdict] })

  return {
    id: context.job.id,
    cluster: context.job.cluster,
    by: context.job.requester,
    node,
    kind,
    storage,
    startedAt: baseline.at,
    endedAt: verification.at,
    verdict: judgeDrill(result, guests),
    stop: measurements.stop && describeStop(measurements.stop, context),
    guests,
    settled: verdict === 'clear',
    stoppedAgain: verification.stoppedAgain,
    timeline,
    answered,
    mttaSeconds: meanSeconds(answered.flatMap(({ ackSeconds }) => ackSeconds ?? [])),
    lostAt: measurements.lostAt,
    backAt,
  }
}

function describeStop({ code, about }: StopReason, { strings, drills }: ReportedDrill['context']): string {
  const subject = code === 'aborted' ? drills.nameOf(about) : about
  return interpolate(strings.ha.drill.stops[code], { about: subject })
}

function meanSeconds(durations: readonly number[]): number | undefined {
  if (durations.length === 0) return undefined
  const total = durations.reduce((sum, seconds) => sum + seconds, 0)
  return Math.round(total / durations.length)
}

function judgeDrill({ measurements, restored, verification }: DrillResult, guests: readonly DrillGuest[]) {
  if (restored?.node === 'still-down') return 'failed'
  if (measurements.stop) return 'stopped'

  const end = concludeDrill(verification).verdict
  if (end === 'unknown') return 'stopped'

  const wentAsPredicted = guests.every(({ verdict }) => verdict === 'as-predicted' || verdict === 'in-place')
  return wentAsPredicted && end === 'clear' ? 'passed' : 'failed'
}

function buildGuests(drill: ReportedDrill, result: DrillResult, measurements: Measurements['guests']): DrillGuest[] {
  const { baseline, withinSeconds } = drill
  const ranBefore = baseline.impact.predictions.filter(({ sid }) => baseline.running[sid] !== undefined)

  return ranBefore.map((prediction): DrillGuest => {
    const { sid, name, from, outcome, to, possibleTargets, home } = prediction
    const { downUncertainty: _, ...measured } = measurements[sid] ?? {}
    const verdict = judgeGuestAtEnd(prediction, measured, result, withinSeconds)
    // Its start task may have succeeded, but its downtime has not ended.
    if (verdict === 'not-back') {
      delete measured.upAt
      delete measured.downSeconds
    }

    return {
      sid,
      name,
      from,
      predicted: { outcome, within: withinSeconds, to, possibleTargets, home },
      ...measured,
      end: result.verification.ends[sid]?.node,
      verdict,
    }
  })
}

function judgeGuestAtEnd(
  prediction: Prediction,
  measured: Partial<DrillGuest>,
  { measurements, restored, verification, hasJobFailed }: DrillResult,
  withinSeconds: number,
): DrillGuest['verdict'] {
  if (!restored && !hasJobFailed) return 'untouched'

  const isStillDown = verification.missing.includes(prediction.sid) && !verification.ends[prediction.sid]
  if (restored?.node === 'back' && isStillDown) return 'not-back'

  // In a drill that was ended early, a guest that had not moved yet is not judged. Nor is one that could not be read.
  const isIncomplete = hasJobFailed || measurements.stop !== undefined || verification.unread !== undefined
  if (isIncomplete && measured.to === undefined) return 'unknown'
  return compareWithPrediction(prediction, measured, withinSeconds)
}
