import type { RunContext } from '../../../core/worker.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillResult } from '../report/report.ts'
import { type Drill, type DrillContext, guestsWithoutHa, type Prepared } from './prepare.ts'
import type { drillJobTexts } from './texts.ts'

/** What a person has to know or do after a drill. Empty: everything is as before. */
export function listRemains(
  { context: { say, words, drills }, baseline: { impact, managed } }: Drill,
  guests: readonly DrillGuest[],
  { measurements, restored, verification }: DrillResult,
): string[] {
  if (!restored) return []
  const { node, storage, predictions } = impact
  const { stop, lostAt, timeline } = measurements
  const target = nameFaultTarget(impact)
  const others = verification.missing.filter((one) => one !== target)
  const isHarmless = stop === undefined || restored.node === 'never-down' || stop.code === 'not-gone'
  const lines = [...(verification.failedStarts ?? [])]
  if (storage === undefined) {
    const wentDown = guests.filter(({ downAt }) => downAt !== undefined)
    const names = nameGuests(wentDown) || words.ha.drill.labels.none
    if (!isHarmless) lines.push(say('undone', { node, guests: names }))
    if (restored.node === 'never-down') lines.push(say('neverDown', { node }))
    if (restored.node === 'still-down') lines.push(say('stillDown', { node }))
  } else {
    const hanging = predictions.filter(({ outcome }) => outcome === 'stalls')
    const seconds = Math.round(restored.at - (lostAt ?? timeline[0]?.at ?? restored.at))
    if (!isHarmless) lines.push(say('waited', { guests: nameGuests(hanging), storage, seconds }))
    if (restored.node === 'still-down' || verification.missing.includes(target)) {
      lines.push(say('stillCut', { node, storage }))
    }
  }
  if (restored.by !== undefined) lines.push(say('handled', { by: drills.nameOf(restored.by), node }))
  if (others.length > 0) lines.push(say('unsettled', { what: others.join(', ') }))
  const isStopped = (sid: string) => !managed.includes(sid) && verification.ends[sid] === undefined
  return [...lines, ...others.filter(isStopped).map((sid) => startLine(sid, say))]
}

const nameGuests = (guests: readonly { name: string; sid: string }[]): string =>
  guests.map(({ name, sid }) => `${name} (${sid})`).join(', ')

/** `vm:101` → `vm start 101`. */
const startLine = (sid: string, say: DrillContext['say']): string =>
  say('startLine', { line: sid.replace(':', ' start ') })

type EndedDrill = Pick<RunContext<DrillContext['payload'], typeof drillJobTexts.en>, 'payload' | 'proxmox' | 'say'>

/** How a drill whose job has failed has left the cluster. `prepared`: what its first phase has stored. */
export async function listLeftovers(
  { payload: { node, storage }, proxmox, say }: EndedDrill,
  prepared: Prepared | undefined,
): Promise<string[]> {
  if (storage !== undefined) {
    const { active } = await proxmox.storageState(node, storage, { avoid: [node] })
    return [say(active ? 'storageReached' : 'storageLost', { node, storage })]
  }
  const { members } = await proxmox.clusterStatus({ avoid: [node] })
  const isOnline = members.some(({ name, online }) => name === node && online)
  const lines = [say(isOnline ? 'nodeOnline' : 'stillDown', { node })]
  for (const { sid, vmid, kind } of prepared ? guestsWithoutHa(prepared) : []) {
    // A guest whose state cannot be read is on a node that is not back.
    const state = await proxmox.guestState({ node, kind, vmid }, { avoid: [node] }).catch(() => undefined)
    if (state?.status !== 'running') lines.push(startLine(sid, say))
  }
  return lines
}
