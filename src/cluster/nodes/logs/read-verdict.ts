/**
 * Finds out why a node was away, once it is back. It reads the node's log and those of two other nodes, in a bounded
 * number of requests, and lets judge.ts give the verdict.
 *
 * The first question is whether the node rebooted. If it booted after the cluster lost it, the end of the previous boot
 * is judged. Otherwise it probably kept running while cut off, and its present log is read. But a loss can be noticed
 * late, so a node that booted shortly before is checked for having had quorum (the cluster's majority) since.
 *
 * The absence is dated by another clock than the log, so its times are first shifted to the node's.
 */
import type { AuditTrail } from '../../../core/audit.ts'
import { isTimeout } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { ClusterMember, Proxmox } from '../../../proxmox/port.ts'
import { tokenIdOf } from '../../access/rights.ts'
import { findRequester } from './find-requester.ts'
import { judgeAbsence, judgeEndedBoot } from './judge.ts'
import type { LogLine } from './parse-log.ts'
import { type BootTime, readBootTime, readEndedBoot } from './previous-boot.ts'
import { isProxmoxFailure, readNodeLog } from './read-log.ts'
import { kernelTrouble, signs } from './signs.ts'
import { findDeparture, readSurvivorLogs } from './survivors.ts'
import { type LogVerdict, lacksRequester } from './verdict.ts'

export interface VerdictSources {
  proxmox: Proxmox
  members: readonly ClusterMember[]
  trail: Pick<AuditTrail, 'list'>
  options?: CallOptions
}

/** A time in which the cluster was without a node, or had no quorum. */
export interface Absence {
  of: 'node' | 'cluster'
  lostAtSeconds: number
  backAtSeconds: number
}

/** The clock that dated an absence need not agree with that of the node, so it comes with that clock's present time. */
type DatedAbsence = Absence & { nowSeconds: number }

type VerdictReading =
  | { outcome: 'judged'; verdict: LogVerdict; boot: BootTime }
  | { outcome: 'no-answer'; isLate?: true }

interface VerdictContext extends VerdictSources {
  node: string
  boot: BootTime
}

/** The cluster and the watcher notice a loss at most this late, unless the watcher was stopped. */
const lateNoticeSeconds = 120
/** A node can stay away for long before it is reset, and after that before it joins again. */
const maxAbsenceSeconds = 86_400
/** Without its log, a node that booted this shortly before it was missed is not said to have kept running. */
const recentBootSeconds = 1800
/** A node whose hardware clock has lost its time boots with a date that is far off, until NTP sets it. */
const unsetClock = { offBySeconds: 3600, forSeconds: 600 }

/** Why the node was away during `absence`. Without one, why it last rebooted. */
export async function readVerdict(
  sources: VerdictSources,
  node: string,
  absence?: DatedAbsence,
): Promise<VerdictReading> {
  try {
    const boot = await readBootTime(sources.proxmox, node, sources.options)
    const context = { ...sources, node, boot }

    const verdict = absence ? await explainAbsence(context, absence) : await explainReboot(context)
    return { outcome: 'judged', verdict, boot }
  } catch (error) {
    if (isProxmoxFailure(error) && isTimeout(error)) return { outcome: 'no-answer', isLate: true }
    if (isProxmoxFailure(error)) return { outcome: 'no-answer' }
    throw error
  }
}

async function explainAbsence(context: VerdictContext, datedAbsence: DatedAbsence): Promise<LogVerdict> {
  const { proxmox, node, boot, options } = context

  const aheadSeconds = boot.nowSeconds - datedAbsence.nowSeconds
  const isStarting = boot.nowSeconds - boot.bootedAtSeconds < unsetClock.forSeconds
  if (isStarting && Math.abs(aheadSeconds) > unsetClock.offBySeconds) return describeUnread(context)

  // From here on all times are on the node's clock.
  const lostAtSeconds = datedAbsence.lostAtSeconds + aheadSeconds
  const backAtSeconds = datedAbsence.backAtSeconds + aheadSeconds
  const absence = { of: datedAbsence.of, lostAtSeconds, backAtSeconds }
  if (boot.bootedAtSeconds > lostAtSeconds) return explainReboot(context, absence)

  const sinceSeconds = Math.max(boot.bootedAtSeconds, lostAtSeconds - 2 * lateNoticeSeconds)
  const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds: backAtSeconds }, options)
  if (log.outcome === 'no-answer') return describeUnread(context)

  const withoutReboot = describeAbsence(context, absence, log.outcome === 'read' ? log.lines : [])
  const showsOwnLoss = withoutReboot.evidence.some((line) => !kernelTrouble(line))
  if (!showsOwnLoss && (await mayHaveBootedWhileAway(context, absence))) return explainReboot(context, absence)

  if (log.outcome === 'no-privilege' && absence.of === 'node') withoutReboot.token = tokenIdOf(proxmox)
  return withoutReboot
}

/**
 * A loss can be noticed after the node has booted again, and minutes after that if Quorum itself ran on the node. Then its
 * present boot had not been in the cluster yet.
 */
async function mayHaveBootedWhileAway(
  { proxmox, node, boot, options }: VerdictContext,
  absence: Absence,
): Promise<boolean> {
  const sinceSeconds = boot.bootedAtSeconds
  const untilSeconds = absence.lostAtSeconds - lateNoticeSeconds
  if (untilSeconds <= sinceSeconds) return true
  if (absence.of === 'cluster' || untilSeconds - sinceSeconds > maxAbsenceSeconds) return false

  const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds, service: 'corosync' }, options)
  if (log.outcome === 'empty') return true
  if (log.outcome === 'no-privilege') return untilSeconds - sinceSeconds < recentBootSeconds
  return log.outcome === 'read' && !log.isCut && !log.lines.some(signs.quorumBack)
}

function describeUnread({ node, boot }: VerdictContext): LogVerdict {
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause: 'unread', evidence: [] }
}

function describeAbsence({ node, boot }: VerdictContext, absence: Absence, lines: readonly LogLine[]): LogVerdict {
  const cause = absence.of === 'node' ? 'cut-off' : 'kept-running'
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause, ...judgeAbsence(node, lines) }
}

async function explainReboot(context: VerdictContext, absence?: Absence): Promise<LogVerdict> {
  const { proxmox, node, members, options } = context
  const { bootedAtSeconds } = context.boot

  const log = await readEndedBoot(proxmox, node, { bootedAtSeconds, runningAtSeconds: absence?.lostAtSeconds }, options)
  if (log.outcome === 'no-answer') return describeUnread(context)
  if (log.outcome === 'no-privilege') {
    return { node, bootedAtSeconds, cause: 'no-privilege', token: tokenIdOf(proxmox), evidence: [] }
  }

  const lines = log.outcome === 'read' ? log.lines : []
  const lastLineSeconds = lines.at(-1)?.atSeconds
  if (absence?.of === 'node' && hasReturnedInSameBoot(lines, absence)) return describeAbsence(context, absence, lines)

  // If the node has booted more than once, a later departure belongs to a later boot.
  const noticedBySeconds = absence && Math.max(absence.lostAtSeconds, lastLineSeconds ?? 0) + lateNoticeSeconds
  const window = {
    sinceSeconds: (lastLineSeconds ?? bootedAtSeconds) - maxAbsenceSeconds,
    untilSeconds: Math.min(bootedAtSeconds, noticedBySeconds ?? bootedAtSeconds),
  }
  const survivors = await readSurvivorLogs(proxmox, { node, members }, window, options)
  const nodeId = members.find(({ name }) => name === node)?.nodeid ?? 0

  const departure = findDeparture(survivors, nodeId)
  const finding = judgeEndedBoot({ node, lines, nextBootSeconds: bootedAtSeconds, departure })
  return addPerson(context, { ...finding, node, bootedAtSeconds })
}

/** Whether an ended boot shows the node's return, so that the reboot came later and is not what the absence was. */
function hasReturnedInSameBoot(lines: readonly LogLine[], { lostAtSeconds, backAtSeconds }: Absence): boolean {
  const hasReturned = lines.some((line) => line.atSeconds > lostAtSeconds && signs.quorumBack(line))
  return hasReturned && lines.at(-1)!.atSeconds > backAtSeconds
}

async function addPerson({ proxmox, trail, node, boot }: VerdictContext, verdict: LogVerdict): Promise<LogVerdict> {
  const { requester, requestedAtSeconds } = verdict
  const mayBeByQuorum = lacksRequester(verdict) || requester?.via === 'proxmox'
  if (requestedAtSeconds === undefined || !mayBeByQuorum) return verdict

  const atMs = Date.now() - (boot.nowSeconds - requestedAtSeconds) * 1000
  const person = await findRequester(trail, { cluster: proxmox.cluster, node, atMs })
  return person === undefined ? verdict : { ...verdict, requester: { via: 'quorum', person } }
}
