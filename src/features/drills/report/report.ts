/**
 * The last phase of a drill (a node failure caused on purpose to test HA), which decides the verdict, stores the report
 * and posts it in the chat. The verdict is:
 * - `passed` if every guest did what we predicted and the cluster is as before.
 * - `stopped` if the drill ended early or its final state couldn't be read, unless the node is still down.
 * - `failed` otherwise.
 *
 * The report is saved under the job's ID, in a job step that isn't repeated once it has finished, so a crash never
 * leaves two reports. Posting is repeated after a crash, but edits the same messages.
 */
import type { Prediction } from '../../../cluster/ha/prediction/impact.ts'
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

/** What was predicted and what was measured for one guest. Times are in seconds on Proxmox's clock. */
export interface DrillGuest {
  /** The guest's ID in HA, such as `vm:100`. */
  sid: string
  name: string
  /** The node on which the guest ran before the drill. */
  from: string
  predicted: {
    outcome: string
    to?: string | undefined
    /** Set instead of `to` if HA's choice depends on the load of the nodes. */
    possibleTargets?: readonly string[] | undefined
    /** The node to which HA should later move the guest back. */
    home?: string | undefined
    /** The longest acceptable downtime. */
    within?: number
  }
  /** The node that the guest moved to while its own node was down. */
  to?: string
  downAt?: number
  upAt?: number
  downSeconds?: number
  /** The margin of error of `downSeconds`. */
  uncertaintySeconds?: number
  /** How long the guest's probe (a check of its service) failed, which is the downtime that its users noticed. */
  probeSeconds?: number
  /** Set if the probe was already failing before the drill. */
  probeSilent?: true
  /** Whether its probe or guest agent has responded since it restarted. If undefined, we have only seen it start. */
  signal?: GuestSignal
  /** The node on which the guest ran at the end of the drill. */
  end?: string | undefined
  /**
   * How the guest compares with the prediction. `untouched` means that no fault was injected. Three verdicts only occur
   * in storage drills:
   * - `in-place`: the guest didn't move, and there is no probe result to show whether it hung.
   * - `went-on`: it didn't hang, although we predicted that it would.
   * - `hit`: it hung, although we didn't predict that.
   */
  verdict: 'as-predicted' | 'elsewhere' | 'late' | 'not-back' | 'untouched' | 'unknown' | 'in-place' | 'went-on' | 'hit'
}

/** The result of a drill, which is stored and also attached to its chat message as JSON. */
export interface DrillReport {
  id: string
  cluster: string
  node: string
  kind: string
  /** The storage that the node lost, in a storage drill. */
  storage?: string | undefined
  by: Identity
  startedAt: number
  endedAt: number
  verdict: 'passed' | 'failed' | 'stopped'
  /** Why the drill was stopped early. */
  stop?: string | undefined
  /**
   * Set if the job ended with an error, which is in `stop`. `backAt` may then be missing even though the node is back.
   */
  hasJobFailed?: true
  /** Sentences about what isn't as before, and what users need to do about it. */
  left?: string[]
  guests: DrillGuest[]
  /** Whether everything was as before at the end. */
  settled: boolean
  /** The guests that were off before, were started by the node's boot, and have been shut down again. */
  stoppedAgain?: string[] | undefined
  timeline: { at: number; what: string }[]
  /** The incidents that the drill didn't predict, and how many seconds it took until each was acknowledged. */
  answered?: { incident: string; ackSeconds?: number }[]
  /** The mean time to acknowledge (MTTA) those incidents. */
  mttaSeconds?: number | undefined
  /** When the node went down, and when it came back. */
  lostAt?: number | undefined
  backAt?: number | undefined
}

/** The results of the drill's earlier phases. */
export interface DrillResult {
  measurements: Measurements
  /** Undefined if there was nothing to restore because the drill was stopped before the fault. */
  restored?: Restored | undefined
  verification: Verification
  /** Set if the job failed after the fault, possibly before it could restore anything. */
  hasJobFailed?: true
}

/** The data that a report is built from. It is a subset of `Drill`, because a failed job has no more than this. */
export interface ReportedDrill extends Prepared {
  context: Pick<DrillContext, 'payload' | 'job' | 'proxmox' | 'drills' | 'strings' | 'translate' | 'postInThread'>
}

const lastTimelineLines = { clear: 'as before', problems: 'not as before', unknown: 'state unknown' }

/** How long we wait for an incident to open if something isn't as before. */
const incidentWindowMs = 5000

/**
 * Stops suppressing alerts for the drill's events, and stores the report. If the job's own chat message (its card) is
 * going to show the result, `image` is the timeline picture for that card. Otherwise the report is posted in the job's
 * thread.
 */
export async function reportDrill(
  drill: Drill,
  result: DrillResult,
): Promise<{ report: DrillReport; image: Message['image'] }> {
  const { context } = drill
  const { step, drills, job, payload, pollUntil } = context
  const { verification } = result

  const report = await step.run('report', async () => {
    const isAsBefore = concludeDrill(verification).verdict === 'clear'
    // If something isn't as before, ending the expectation opens an incident. We wait for that below, so that it's in
    // the report.
    await context.endExpectation({ succeeded: isAsBefore })
    if (result.restored) await reportGuestsLeftOff(drill, verification)
    const hasIncident = async () => ((await drills.incidentsOf(job.cluster, job.id)).length > 0 ? true : undefined)
    if (!isAsBefore) await pollUntil(hasIncident, { intervalMs: 250, timeoutMs: incidentWindowMs })

    // Build the report, then add what is left to do and what the watcher knows about the restarted guests.
    const measurements = drill.probes.addTo(result.measurements)
    const newReport = buildReport(drill, { ...result, measurements }, await drills.incidentsOf(job.cluster, job.id))
    newReport.left = listRemains(drill, newReport.guests, result)
    const signals = await drills.readSignals?.(job.cluster)
    newReport.guests = newReport.guests.map((guest) => addWatchedSignal(guest, signals))
    await drills.saveReport(newReport)
    await drills.postEvent({ kind: 'drill.ended', node: payload.node, drill: job.id, at: verification.at })
    return newReport
  })

  // A drill that runs as part of another job has no card of its own.
  const hasOwnCard = wholeJobId(report.id) === report.id
  if (hasOwnCard && hasOutcome(report)) return { report, image: await drawTimeline(context, report) }

  await postReport(context, report)
  return { report, image: undefined }
}

/**
 * Opens an incident for the non-HA guests that the drill hasn't seen running again. To Proxmox they look as if they had
 * been stopped on purpose, so nothing else would notice.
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
      // Says that this job caused the problem on purpose, but that it has lasted longer than predicted.
      beyond: { job: wholeJobId(job.id), why: 'late' },
    }),
  )
  await drills.reportEvents(job.cluster, proxmox, events)
}

/**
 * Fills in whether the guest has responded to the cluster watcher since its start, if the drill's probes don't show it.
 */
function addWatchedSignal(guest: DrillGuest, signals: ClusterSignals | undefined): DrillGuest {
  if (guest.signal || guest.upAt === undefined || !signals) return guest

  const signal = findVerdict(signals, guest.sid, signals.nowMs / 1000 - guest.upAt)?.signal
  return signal ? { ...guest, signal } : guest
}

/** Returns whether the drill's job ends with a result. The job fails instead if the node or storage is still down. */
function hasOutcome({ verdict, backAt, hasJobFailed }: DrillReport): boolean {
  const isStillDown = verdict === 'failed' && backAt === undefined
  return !isStillDown && !hasJobFailed
}

/** Posts a report in the job's thread: a message with Markdown and JSON attachments, and a picture. */
export async function postReport(context: ReportedDrill['context'], report: DrillReport): Promise<void> {
  const { postInThread, strings, job, drills } = context
  const history = await drills.list(job.cluster)

  const reader = { strings, language: job.language, tz: drills.tz }
  const card: Message = { ...reportCard(report, reader, history), files: reportFiles(report, reader, history) }
  // If the job's card is going to show the result, use a neutral heading instead of repeating it.
  if (hasOutcome(report)) card.title = reportHeading('report', report, strings)
  await postInThread('report', card)

  const image = await drawTimeline(context, report)
  if (image) await postInThread('picture', { title: reportHeading('timeline', report, strings), state: 'info', image })
}

/** Returns the picture of the drill's timeline, or `undefined` if no guest was affected or it couldn't be drawn. */
async function drawTimeline(
  { drills, strings }: ReportedDrill['context'],
  report: DrillReport,
): Promise<Message['image']> {
  if (report.guests.every(({ verdict }) => verdict === 'untouched')) return undefined

  const url = await drills.draw(drillPicture(report, strings))
  return url === undefined ? undefined : { alt: describePicture(report), url }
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
  const named = about || strings.common.unknown
  const subject = code === 'aborted' ? drills.nameOf(named) : named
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
    // The guest's start task may have succeeded, but it isn't running, so its downtime hasn't ended.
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

  // If the drill ended early or the cluster couldn't be read, give no verdict on a guest that we haven't seen move.
  const isIncomplete = hasJobFailed || measurements.stop !== undefined || verification.unread !== undefined
  if (isIncomplete && measured.to === undefined) return 'unknown'
  return compareWithPrediction(prediction, measured, withinSeconds)
}
