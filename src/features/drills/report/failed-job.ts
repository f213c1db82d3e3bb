/**
 * Writes the report of a drill (a node failure caused on purpose) whose job has failed after injecting the fault.
 *
 * By then the failover may have been measured in full, and without a report, the latest one would still be that of the
 * previous drill. So we build the report from the job's stored steps and a final look at the guests. We save a first
 * version before querying Proxmox, because an unresponsive cluster can use up all the time allowed for the cleanup.
 *
 * After a crash, all of this runs again, which overwrites the same report and edits the same messages.
 */
import { readConditions } from '../../../cluster/guests/guest-states.ts'
import type { MessageError } from '../../../core/message.ts'
import { bestEffort, describeReason, observe, quote, unobserved } from '../../../core/observed.ts'
import { defineStep, type StoredSteps } from '../../../core/steps.ts'
import { lossStep, type Measurements, recoveryStep } from '../job/measure.ts'
import { checkStep } from '../job/prepare.ts'
import { listDrillLeftovers } from '../job/remains.ts'
import { returnStep } from '../job/restore.ts'
import type { Verification } from '../job/verify.ts'
import { buildReport, type DrillReport, postReport, type ReportedDrill, reportGuestsLeftOff } from './report.ts'

/** The step that stores the measurements, including the probes' results, when a later phase throws. */
export const probedStep = defineStep('verify', 'probes').returning<Measurements>()

/** Saves and posts the report. Does nothing if the drill didn't get as far as its fault or already has a report. */
export async function reportFailedJob(
  context: ReportedDrill['context'],
  results: StoredSteps,
  failure: MessageError | undefined,
): Promise<void> {
  const prepared = results.get(checkStep)
  // `results` has the stored result of each job step that finished. `inject` is the step that causes the fault.
  if (!prepared || !results.has('inject') || results.has('report')) return

  const { payload, job, drills, translate } = context
  const drill: ReportedDrill = { ...prepared, context }
  // Use the most complete measurements that were stored.
  const measurements = results.get(probedStep) ??
    results.get(recoveryStep) ??
    results.get(lossStep) ?? { guests: {}, timeline: [] }
  const restored = results.get(returnStep)
  const stop = failure?.raw === undefined ? failure?.says : `${failure.says} (${quote(failure.raw)})`

  async function saveReport(verification: Verification, left: string[]): Promise<DrillReport> {
    const incidents = await drills.incidentsOf(job.cluster, job.id)
    const measured = buildReport(drill, { measurements, restored, verification, hasJobFailed: true }, incidents)
    const report: DrillReport = { ...measured, verdict: 'failed', hasJobFailed: true, stop, left }
    await drills.saveReport(report)
    return report
  }

  // Save the first version. This drill hasn't verified the whole cluster, so set `unread` to keep it from counting as
  // settled.
  const lastSeenAt = Math.max(prepared.baseline.at, restored?.at ?? 0, measurements.timeline.at(-1)?.at ?? 0)
  const unverified: Verification = { at: lastSeenAt, missing: [], ends: {}, unread: unobserved('no-answer').reason }
  await saveReport(unverified, [])

  // Now query Proxmox, and save the report again with what the drill has left behind.
  const [verification, leftovers] = await Promise.all([
    readFinalGuestStates(drill, unverified),
    observe(listDrillLeftovers(context, prepared)),
  ])
  await reportGuestsLeftOff(drill, verification)

  const left = leftovers.isKnown
    ? leftovers.value
    : [translate('unverified', { reason: describeReason(leftovers.reason, job.language) })]
  const report = await saveReport(verification, left)
  await drills.postEvent({ kind: 'drill.ended', node: payload.node, drill: job.id, at: verification.at })
  await postReport(context, report)
}

/** Reads which of the drill's guests are running, and on which nodes. */
async function readFinalGuestStates(
  { context: { proxmox }, guests, clockNode }: ReportedDrill,
  unverified: Verification,
): Promise<Verification> {
  const vmids = guests.map(({ vmid }) => vmid)
  const [at, current] = await Promise.all([
    bestEffort(proxmox.nodeTime(clockNode), 'the report then ends with its last reading', unverified.at),
    observe(readConditions(proxmox, vmids)),
  ])
  if (!current.isKnown) return { ...unverified, at, unread: current.reason }

  const verification: Verification = { ...unverified, at, missing: [], ends: {} }
  for (const { sid, vmid } of guests) {
    const guest = current.value.get(vmid)
    if (guest?.condition === 'works') verification.ends[sid] = { node: guest.node, since: at - guest.uptime }
    else if (guest?.condition !== 'unknown') verification.missing.push(sid)
  }
  return verification
}
