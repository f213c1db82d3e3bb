/**
 * Works out why a node was out of the cluster, once it is back. This reads the logs of the node and of up to two
 * others, in a bounded number of requests, and passes them to judge.ts for the verdict.
 *
 * The first question is whether the node rebooted. If it booted after the cluster lost it, we analyze the end of the
 * previous boot. Otherwise it probably kept running while cut off, and we read its current log. A loss can be noticed
 * late, however, so if the node booted shortly before, we also check whether it has had quorum since that boot.
 *
 * The absence was timed by a different clock than the node's log, so we first convert its times to the node's clock.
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

/** A period during which a node was missing from the cluster (`node`), or the cluster had no quorum (`cluster`). */
export interface Absence {
  of: 'node' | 'cluster'
  lostAtSeconds: number
  backAtSeconds: number
}

/** An absence plus the current time on the clock that recorded it, which may differ from the node's clock. */
type DatedAbsence = Absence & { nowSeconds: number }

type VerdictReading =
  { outcome: 'judged'; verdict: LogVerdict; boot: BootTime } | { outcome: 'no-answer'; isLate?: true }

interface VerdictContext extends VerdictSources {
  node: string
  boot: BootTime
}

/** The longest that the cluster and Quorum's watcher take to notice a lost node, unless the watcher was stopped. */
const lateNoticeSeconds = 120
/** The longest absence that we search for. A node can be gone long before it is reset, and long after that too. */
const maxAbsenceSeconds = 86_400
/** If we may not read its log and a node booted less than this long before it was lost, we assume that it rebooted. */
const recentBootSeconds = 1800
/**
 * Thresholds for detecting a node whose hardware clock was reset, so that its date is far off until NTP corrects it: a
 * difference of more than `offBySeconds` within `forSeconds` of the boot.
 */
const unsetClock = { offBySeconds: 3600, forSeconds: 600 }

/** Explains why the node was gone during `absence` or, if that is omitted, why it last rebooted. */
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
  const hasJustBooted = boot.nowSeconds - boot.bootedAtSeconds < unsetClock.forSeconds
  if (hasJustBooted && Math.abs(aheadSeconds) > unsetClock.offBySeconds) return describeUnread(context)

  // Convert the times to the node's clock, which is used from here on.
  const lostAtSeconds = datedAbsence.lostAtSeconds + aheadSeconds
  const backAtSeconds = datedAbsence.backAtSeconds + aheadSeconds
  const absence = { of: datedAbsence.of, lostAtSeconds, backAtSeconds }
  if (boot.bootedAtSeconds > lostAtSeconds) return explainReboot(context, absence)

  // The node booted before it was reported lost, so look for the disconnection in its current log.
  const sinceSeconds = Math.max(boot.bootedAtSeconds, lostAtSeconds - 2 * lateNoticeSeconds)
  const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds: backAtSeconds }, options)
  if (log.outcome === 'no-answer') return describeUnread(context)

  const withoutReboot = describeAbsence(context, absence, log.outcome === 'read' ? log.lines : [])
  const logShowsDisconnect = withoutReboot.evidence.some((line) => !kernelTrouble(line))
  if (!logShowsDisconnect && (await mayHaveBootedWhileAway(context, absence))) return explainReboot(context, absence)

  if (log.outcome === 'no-privilege' && absence.of === 'node') withoutReboot.token = tokenIdOf(proxmox)
  return withoutReboot
}

/**
 * Returns whether the current boot may not have joined the cluster yet when the node was reported lost. That happens
 * because a loss can be noticed after the node has already booted again, even minutes later if Quorum itself was
 * running on the node.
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

/** Returns a provisional verdict for a node whose log we can't read or date yet. */
function describeUnread({ node, boot }: VerdictContext): LogVerdict {
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause: 'unread', evidence: [] }
}

/** Returns the verdict for an absence during which the node didn't reboot. */
function describeAbsence({ node, boot }: VerdictContext, absence: Absence, lines: readonly LogLine[]): LogVerdict {
  const cause = absence.of === 'node' ? 'cut-off' : 'kept-running'
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause, ...judgeAbsence(node, lines) }
}

/** Explains why an earlier boot ended: the one during which `absence` began, or else the previous one. */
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

  // Ignore departures after this absence. If the node has booted more than once, they belong to a later boot.
  const noticedBySeconds = absence && Math.max(absence.lostAtSeconds, lastLineSeconds ?? 0) + lateNoticeSeconds
  const window = {
    sinceSeconds: (lastLineSeconds ?? bootedAtSeconds) - maxAbsenceSeconds,
    untilSeconds: Math.min(bootedAtSeconds, noticedBySeconds ?? bootedAtSeconds),
  }
  const survivors = await readSurvivorLogs(proxmox, { node, members }, window, options)
  const nodeId = members.find(({ name }) => name === node)?.nodeid ?? 0

  const departure = findDeparture(survivors, nodeId)
  const finding = judgeEndedBoot({ node, lines, nextBootSeconds: bootedAtSeconds, departure })
  return addRequestingUser(context, { ...finding, node, bootedAtSeconds })
}

/** Returns whether the node rejoined the cluster within this boot, so that the reboot didn't cause the absence. */
function hasReturnedInSameBoot(lines: readonly LogLine[], { lostAtSeconds, backAtSeconds }: Absence): boolean {
  const hasReturned = lines.some((line) => line.atSeconds > lostAtSeconds && signs.quorumBack(line))
  return hasReturned && lines.at(-1)!.atSeconds > backAtSeconds
}

/** Adds the user who requested the shutdown or reboot, if the audit trail shows that it was done through Quorum. */
async function addRequestingUser(
  { proxmox, trail, node, boot }: VerdictContext,
  verdict: LogVerdict,
): Promise<LogVerdict> {
  const { requester, requestedAtSeconds } = verdict
  const mayBeByQuorum = lacksRequester(verdict) || requester?.via === 'proxmox'
  if (requestedAtSeconds === undefined || !mayBeByQuorum) return verdict

  // Convert the time from the node's clock to ours, which the audit trail uses.
  const atMs = Date.now() - (boot.nowSeconds - requestedAtSeconds) * 1000
  const person = await findRequester(trail, { cluster: proxmox.cluster, node, atMs })
  return person === undefined ? verdict : { ...verdict, requester: { via: 'quorum', person } }
}
