/**
 * Tells users what is different after a drill (a node failure caused on purpose) and what they need to do about it, for
 * example "pve1 has not come back. Press its power button, or: node wake pve1".
 *
 * `listRemains` is for a drill that reached its report, and uses the results of its phases. `listDrillLeftovers` is for
 * a job that has failed, and reads the cluster instead. Both suggest a command such as `vm start 101` for each guest
 * that is down and that HA won't start.
 */
import { hasProcess, readGuests } from '../../../cluster/guests/guest-states.ts'
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { isWorking } from '../../../core/evidence/guest-condition.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { describeReason } from '../../../core/observed.ts'
import type { RunContext } from '../../../core/worker.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillResult } from '../report/report.ts'
import { type Drill, type DrillContext, guestsWithoutHa, type Prepared } from './prepare.ts'
import type { Restored } from './restore.ts'
import type { drillJobTexts } from './texts.ts'

type RestoredResult = DrillResult & { restored: Restored }

/** Returns what users need to know or do after a drill, as a list of sentences. Empty if everything is as before. */
export function listRemains(drill: Drill, guests: readonly DrillGuest[], result: DrillResult): string[] {
  const { restored, verification } = result
  // Without `restored`, the drill was stopped before the fault, so nothing has changed.
  if (!restored) return []

  const { translate, drills, job } = drill.context
  const { impact, managed, running } = drill.baseline
  const lines = [...(verification.failedStarts ?? [])]
  if (impact.storage === undefined) lines.push(...describeNodeRemains(drill, guests, { ...result, restored }))
  else lines.push(...describeStorageRemains(drill, impact.storage, { ...result, restored }))

  if (restored.by !== undefined) lines.push(translate('handled', { by: drills.nameOf(restored.by), node: impact.node }))

  if (verification.unread)
    lines.push(translate('unverified', { reason: describeReason(verification.unread, job.language) }))

  // `missing` may also name the node or storage, which is covered above. `ends` only has the guests that are running.
  const unsettledGuests = verification.missing.filter((id) => id !== nameFaultTarget(impact))
  if (unsettledGuests.length > 0) lines.push(translate('unsettled', { what: unsettledGuests.join(', ') }))

  for (const sid of unsettledGuests) {
    const needsManualStart = sid in running && !managed.includes(sid) && verification.ends[sid] === undefined
    if (needsManualStart) lines.push(suggestStart(sid, translate))
  }
  // These guests were off before, and the node's boot may have started them.
  for (const guest of drill.onbootGuests ?? []) {
    const isUnchecked = restored.node === 'still-down' || verification.unread !== undefined
    if (unsettledGuests.includes(guest.sid)) lines.push(suggestShutdown(guest, translate))
    else if (isUnchecked) lines.push(translate('onbootMayRun', { ...guest, node: impact.node }))
  }
  return lines
}

function describeNodeRemains(drill: Drill, guests: readonly DrillGuest[], result: RestoredResult): string[] {
  const { translate, strings } = drill.context
  const { node } = drill.baseline.impact

  const lines: string[] = []
  if (wasStoppedAfterFault(result)) {
    const wentDown = guests.filter(({ downAt }) => downAt !== undefined)
    lines.push(translate('undone', { node, guests: formatGuestNames(wentDown) || strings.ha.drill.labels.none }))
  }
  if (result.restored.node === 'never-down') lines.push(translate('neverDown', { node }))
  if (result.restored.node === 'still-down') lines.push(translate('stillDown', { node }))
  return lines
}

function describeStorageRemains(drill: Drill, storage: string, result: RestoredResult): string[] {
  const { translate } = drill.context
  const { impact } = drill.baseline
  const { measurements, restored, verification } = result

  const lines: string[] = []
  if (wasStoppedAfterFault(result)) {
    const hanging = impact.predictions.filter(({ outcome }) => outcome === 'stalls')
    const lostAt = measurements.lostAt ?? measurements.timeline[0]?.at ?? restored.at
    lines.push(
      translate('waited', { guests: formatGuestNames(hanging), storage, seconds: Math.round(restored.at - lostAt) }),
    )
  }

  const isStillCut = restored.node === 'still-down' || verification.missing.includes(nameFaultTarget(impact))
  if (isStillCut) lines.push(translate('stillCut', { node: impact.node, storage }))
  return lines
}

/** Returns whether the drill was stopped early after its fault had already taken effect. */
function wasStoppedAfterFault({ measurements: { stop }, restored }: RestoredResult): boolean {
  if (stop === undefined) return false
  // `not-gone` and `never-down` both mean that the node or storage didn't react to the fault.
  return stop.code !== 'not-gone' && restored.node !== 'never-down'
}

const formatGuestNames = (guests: readonly { name: string; sid: string }[]): string =>
  guests.map(({ name, sid }) => `${name} (${sid})`).join(', ')

/** Suggests the command that starts a guest, such as `vm start 101` for `vm:101`. */
const suggestStart = (sid: string, translate: DrillContext['translate']): string =>
  translate('startLine', { line: sid.replace(':', ' start ') })

const suggestShutdown = (guest: { sid: string; name: string }, translate: DrillContext['translate']): string =>
  translate('onbootRuns', { ...guest, line: guest.sid.replace(':', ' shutdown ') })

type EndedDrill = Pick<
  RunContext<DrillContext['payload'], typeof drillJobTexts.en>,
  'payload' | 'proxmox' | 'translate'
>

/**
 * Reads the cluster after a drill's job has failed, and describes the state that the drill has left it in.
 *
 * @param prepared What the first phase stored, or `undefined` if the job didn't get as far as the fault.
 */
export async function listDrillLeftovers(
  { payload: { node, storage }, proxmox, translate }: EndedDrill,
  prepared: Prepared | undefined,
): Promise<string[]> {
  if (storage !== undefined) {
    const active = await isStorageActive(proxmox, node, storage)
    return [translate(active ? 'storageReached' : 'storageLost', { node, storage })]
  }

  const { members } = await proxmox.clusterStatus({ avoid: [node] })
  const isOnline = listUpNodes(members).includes(node)
  const lines = [translate(isOnline ? 'nodeOnline' : 'stillDown', { node })]
  if (!prepared) return lines

  const { guests, onbootVmids = [], onbootGuests = [] } = prepared
  const current = await readGuests(proxmox, [...guests.map(({ vmid }) => vmid), ...onbootVmids])
  for (const { sid, vmid } of guestsWithoutHa(prepared)) {
    // Also suggest a start if the guest's state can't be read, which means that its node isn't back yet.
    const guest = current.get(vmid)
    if (guest && !isWorking(guest)) lines.push(suggestStart(sid, translate))
  }
  for (const guest of onbootGuests) {
    const isRunning = hasProcess(current.get(vmidOfSid(guest.sid)))
    lines.push(isRunning ? suggestShutdown(guest, translate) : translate('onbootMayRun', { ...guest, node }))
  }
  return lines
}
