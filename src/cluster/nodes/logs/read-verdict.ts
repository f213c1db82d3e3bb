/** Reads what a verdict needs from a node that is back and from two survivors, in a fixed number of requests. */
import type { AuditTrail } from '../../../core/audit.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { ClusterMember, Proxmox } from '../../../proxmox/port.ts'
import { findRequester } from './find-requester.ts'
import { judgeAbsence, judgeEndedBoot } from './judge.ts'
import type { LogLine } from './parse-log.ts'
import { type BootTime, readBootTime, readEndedBoot } from './previous-boot.ts'
import { isProxmoxFailure, readNodeLog } from './read-log.ts'
import { formatTokenId } from './show-log.ts'
import { kernelTrouble, signs } from './signs.ts'
import { findDeparture, readSurvivorLogs } from './survivors.ts'
import { lacksRequester, type Verdict } from './verdict.ts'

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

type VerdictReading = { outcome: 'judged'; verdict: Verdict; boot: BootTime } | { outcome: 'no-answer' }

interface Subject extends VerdictSources {
  node: string
  boot: BootTime
}

/** The cluster and the watcher notice a loss at most this late, unless the watcher was stopped. */
const lateNoticeSeconds = 120
/** A node can stay away for long before it is reset, and after that before it joins again. */
const longestAbsenceSeconds = 86_400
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
    const subject = { ...sources, node, boot }

    const verdict = absence ? await explainAbsence(subject, absence) : await explainReboot(subject)
    return { outcome: 'judged', verdict, boot }
  } catch (error) {
    if (isProxmoxFailure(error)) return { outcome: 'no-answer' }
    throw error
  }
}

async function explainAbsence(subject: Subject, dated: DatedAbsence): Promise<Verdict> {
  const { proxmox, node, boot, options } = subject

  const aheadSeconds = boot.nowSeconds - dated.nowSeconds
  const isStarting = boot.nowSeconds - boot.bootedAtSeconds < unsetClock.forSeconds
  if (isStarting && Math.abs(aheadSeconds) > unsetClock.offBySeconds) return describeUnread(subject)

  // From here on all times are on the node's clock.
  const lostAtSeconds = dated.lostAtSeconds + aheadSeconds
  const backAtSeconds = dated.backAtSeconds + aheadSeconds
  const absence = { of: dated.of, lostAtSeconds, backAtSeconds }
  if (boot.bootedAtSeconds > lostAtSeconds) return explainReboot(subject, absence)

  const sinceSeconds = Math.max(boot.bootedAtSeconds, lostAtSeconds - 2 * lateNoticeSeconds)
  const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds: backAtSeconds }, options)
  if (log.outcome === 'no-answer') return describeUnread(subject)

  const withoutReboot = describeAbsence(subject, absence, log.outcome === 'read' ? log.lines : [])
  const showsOwnLoss = withoutReboot.evidence.some((line) => !kernelTrouble(line))
  if (!showsOwnLoss && (await mayHaveBootedWhileAway(subject, absence))) return explainReboot(subject, absence)

  if (log.outcome === 'no-privilege' && absence.of === 'node') withoutReboot.token = formatTokenId(proxmox.identity)
  return withoutReboot
}

/**
 * A loss can be noticed after the node has booted again, and minutes after that if Quorum itself ran on the node. Then its
 * present boot had not been in the cluster yet.
 */
async function mayHaveBootedWhileAway({ proxmox, node, boot, options }: Subject, absence: Absence): Promise<boolean> {
  const sinceSeconds = boot.bootedAtSeconds
  const untilSeconds = absence.lostAtSeconds - lateNoticeSeconds
  if (untilSeconds <= sinceSeconds) return true
  if (absence.of === 'cluster' || untilSeconds - sinceSeconds > longestAbsenceSeconds) return false

  const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds, service: 'corosync' }, options)
  if (log.outcome === 'empty') return true
  if (log.outcome === 'no-privilege') return untilSeconds - sinceSeconds < recentBootSeconds
  return log.outcome === 'read' && !log.isCut && !log.lines.some(signs.quorumBack)
}

function describeUnread({ node, boot }: Subject): Verdict {
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause: 'unread', evidence: [] }
}

function describeAbsence({ node, boot }: Subject, absence: Absence, lines: readonly LogLine[]): Verdict {
  const cause = absence.of === 'node' ? 'cut-off' : 'kept-running'
  return { node, bootedAtSeconds: boot.bootedAtSeconds, cause, ...judgeAbsence(node, lines) }
}

async function explainReboot(subject: Subject, absence?: Absence): Promise<Verdict> {
  const { proxmox, node, members, options } = subject
  const { bootedAtSeconds } = subject.boot

  const log = await readEndedBoot(proxmox, node, { bootedAtSeconds, runningAtSeconds: absence?.lostAtSeconds }, options)
  if (log.outcome === 'no-answer') return describeUnread(subject)
  if (log.outcome === 'no-privilege') {
    return { node, bootedAtSeconds, cause: 'no-privilege', token: formatTokenId(proxmox.identity), evidence: [] }
  }

  const lines = log.outcome === 'read' ? log.lines : []
  const lastLineSeconds = lines.at(-1)?.atSeconds
  if (absence?.of === 'node' && hasOutlived(lines, absence)) return describeAbsence(subject, absence, lines)

  // If the node has booted more than once, a later departure belongs to a later boot.
  const noticedBySeconds = absence && Math.max(absence.lostAtSeconds, lastLineSeconds ?? 0) + lateNoticeSeconds
  const window = {
    sinceSeconds: (lastLineSeconds ?? bootedAtSeconds) - longestAbsenceSeconds,
    untilSeconds: Math.min(bootedAtSeconds, noticedBySeconds ?? bootedAtSeconds),
  }
  const survivors = await readSurvivorLogs(proxmox, { node, members }, window, options)
  const nodeId = members.find(({ name }) => name === node)?.nodeid ?? 0

  const departure = findDeparture(survivors, nodeId)
  const finding = judgeEndedBoot({ node, lines, nextBootSeconds: bootedAtSeconds, departure })
  return addPerson(subject, { ...finding, node, bootedAtSeconds })
}

/** Whether an ended boot shows the node's return, so that the reboot came later and is not what the absence was. */
function hasOutlived(lines: readonly LogLine[], { lostAtSeconds, backAtSeconds }: Absence): boolean {
  const hasReturned = lines.some((line) => line.atSeconds > lostAtSeconds && signs.quorumBack(line))
  return hasReturned && lines.at(-1)!.atSeconds > backAtSeconds
}

async function addPerson({ proxmox, trail, node, boot }: Subject, verdict: Verdict): Promise<Verdict> {
  const { requester, requestedAtSeconds } = verdict
  const mayBeByQuorum = lacksRequester(verdict) || requester?.via === 'proxmox'
  if (requestedAtSeconds === undefined || !mayBeByQuorum) return verdict

  const atMs = Date.now() - (boot.nowSeconds - requestedAtSeconds) * 1000
  const person = await findRequester(trail, { cluster: proxmox.cluster, node, atMs })
  return person === undefined ? verdict : { ...verdict, requester: { via: 'quorum', person } }
}
