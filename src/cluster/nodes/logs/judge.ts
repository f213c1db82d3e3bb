/**
 * Decides why a node went down, from the log of the boot that ended and from what the other nodes logged when it left.
 *
 * The last seconds of a log often never reach the disk, so the cause is inferred from signs and their times. The main
 * case is fencing: a node with guests under high availability (HA) that loses quorum, the majority of the cluster's
 * votes, stops updating its watchdog and is reset a minute later. That is `proven` by the watchdog's own line, and
 * `likely` if only the times fit.
 *
 * A log that simply stops, as in a power cut, gives `log-ends`. Two independent explanations give `ambiguous`, not a
 * choice.
 */
import {
  compactLines,
  findIsolation,
  findNicHang,
  findShutdown,
  findWatchdog,
  hasNicRecovered,
  type Isolation,
  type NicHang,
  type Shutdown,
} from './find-signs.ts'
import type { LogLine } from './parse-log.ts'
import { kernelTrouble, signs } from './signs.ts'
import { type Departure, toEvidence } from './survivors.ts'
import type { LogFinding } from './verdict.ts'

interface EndedBoot {
  node: string
  /** The end of its log, oldest first. */
  lines: readonly LogLine[]
  /** When the node booted again. */
  nextBootSeconds: number
  departure: Departure | undefined
}

interface Facts {
  lastLine: LogLine
  shutdown: Shutdown | undefined
  /** The lines of HA's watchdog, if it reset the node. */
  watchdogLines: LogLine[]
  fencing: LogFinding['fencing']
  isolation: Isolation | undefined
  /** A hang that cost the node its place in the cluster. */
  nicHang: NicHang | undefined
  /** A hang shortly before the end that may have had no effect. */
  lateHang: LogLine | undefined
  memoryKill: LogLine | undefined
  panic: LogLine | undefined
}

type Conclusion = Omit<LogFinding, 'evidence'> & { lines: LogLine[] }

/** A node that runs for longer than this after a sign was not brought down by it. */
const survivedAfterSeconds = 60
/** What the kernel has reported this long before the end of a log is still shown. */
const kernelTroubleSeconds = 3600
/** HA's watchdog expires this long after its last update. */
const watchdogSeconds = 60
/** The last update of the watchdog can precede the loss of quorum by a round of HA and corosync's timeouts. */
const minResetSeconds = 40
/** A node that resets itself boots at once, and servers need minutes for that. */
const maxResetSeconds = 900
/** Without one of these the node loses quorum, or its watchdog gets no update. */
const clusterServices = ['corosync', 'pmxcfs', 'pve-ha-lrm', 'pve-ha-crm', 'watchdog-mux']

export function judgeEndedBoot(boot: EndedBoot): LogFinding {
  const lastLine = boot.lines.at(-1)
  const seenByOthers = boot.departure?.evidence.slice(-1) ?? []
  if (!lastLine) return { cause: 'no-log', evidence: seenByOthers }

  const { lines, ...conclusion } = conclude(collectFacts(boot, lastLine), boot.departure)
  const trouble = findKernelTrouble(boot.lines)
  const mayHaveCrashed = trouble.some((line) => signs.kernelFault(line) || killsClusterService(line))
  if (conclusion.cause === 'log-ends' && mayHaveCrashed) conclusion.cause = 'ambiguous'

  const selectedLines = [...lines, ...trouble]
  const ownEvidence = boot.lines
    .filter((line) => selectedLines.includes(line))
    .map((line) => toEvidence(boot.node, line))
  const evidence = [...ownEvidence, ...seenByOthers].toSorted((a, b) => a.atSeconds - b.atSeconds)
  return { ...conclusion, evidence }
}

/** A fault often repeats for pages, so this gives the first and the last line, and the worst ones between them. */
function findKernelTrouble(lines: readonly LogLine[]): LogLine[] {
  const sinceSeconds = (lines.at(-1)?.atSeconds ?? 0) - kernelTroubleSeconds
  const troubleLines = lines.filter((line) => line.atSeconds >= sinceSeconds && kernelTrouble(line))
  const selectedLines = [
    troubleLines[0],
    troubleLines.find(signs.kernelFault),
    troubleLines.find(killsClusterService),
    troubleLines.at(-1),
  ]
  return troubleLines.filter((line) => selectedLines.includes(line))
}

/** For a node that did not reboot: what its log shows of the time when it was away. */
export function judgeAbsence(node: string, lines: readonly LogLine[]): Pick<LogFinding, 'nic' | 'evidence'> {
  const isolation = findIsolation(lines.slice(0, lines.findLastIndex(signs.quorumLost) + 1))

  // A card that hangs fills the log within minutes, so that the loss of quorum is no longer among the lines that were read.
  const lostAtSeconds = isolation?.atSeconds ?? lines[0]?.atSeconds ?? 0
  const nicHang = findNicHang(lines, lostAtSeconds)
  const trouble = findKernelTrouble(lines)
  if (!isolation && !nicHang) return { evidence: trouble.map((line) => toEvidence(node, line)) }

  const quorumBack = lines.find((line) => line.atSeconds >= lostAtSeconds && signs.quorumBack(line))
  const selectedLines = compactLines(...(nicHang?.lines ?? []), ...(isolation?.lines ?? []), ...trouble, quorumBack)
  selectedLines.sort((a, b) => a.atSeconds - b.atSeconds)
  return { nic: nicHang?.nic, evidence: selectedLines.map((line) => toEvidence(node, line)) }
}

function collectFacts({ lines, nextBootSeconds, departure }: EndedBoot, lastLine: LogLine): Facts {
  // A quiet log can end long before its node does. The survivors know until when it was a member.
  const endSeconds = Math.max(lastLine.atSeconds, departure?.atSeconds ?? 0)
  const shutdown = findShutdown(lines, endSeconds)
  const watchdog = findWatchdog(lines, endSeconds)

  // Every shutdown stops corosync. Quorum that returns in the last minute can come too late for the watchdog.
  const linesBeforeShutdown = lines.filter(({ atSeconds }) => !shutdown || atSeconds < shutdown.atSeconds)
  const isolation = findIsolation(linesBeforeShutdown, watchdog && watchdog.atSeconds - watchdogSeconds)

  let fencing: LogFinding['fencing']
  if (watchdog) fencing = 'proven'
  else if (!shutdown && isolation && fitsFencing(isolation, endSeconds, nextBootSeconds)) fencing = 'likely'

  // A watchdog expires a minute after the trouble began.
  const troubleSeconds = shutdown?.atSeconds ?? (fencing ? endSeconds - watchdogSeconds : endSeconds)
  const lastLines = lines.filter(({ atSeconds }) => atSeconds >= troubleSeconds - survivedAfterSeconds)

  return {
    lastLine,
    shutdown,
    watchdogLines: watchdog?.lines ?? [],
    fencing,
    isolation,
    nicHang: findFatalHang(linesBeforeShutdown, isolation, departure),
    lateHang: shutdown ? undefined : lastLines.findLast(signs.nicHang),
    memoryKill: lastLines.findLast(killsClusterService) ?? lastLines.findLast(signs.outOfMemory),
    panic: lastLines.findLast((line) => signs.panic(line) && !signs.outOfMemory(line)),
  }
}

/** Before version 9 the watchdog gives no warning, and its last line is often lost in the reset. */
function fitsFencing({ atSeconds, lostLock }: Isolation, endSeconds: number, nextBootSeconds: number): boolean {
  const hasEndedInTime = endSeconds - atSeconds <= watchdogSeconds + survivedAfterSeconds
  const secondsToBoot = nextBootSeconds - atSeconds
  return (
    lostLock !== undefined && hasEndedInTime && secondsToBoot >= minResetSeconds && secondsToBoot <= maxResetSeconds
  )
}

function findFatalHang(
  lines: readonly LogLine[],
  isolation: Isolation | undefined,
  departure: Departure | undefined,
): NicHang | undefined {
  if (isolation) return findNicHang(lines, isolation.atSeconds)
  if (departure?.manner !== 'vanished') return undefined

  // The node must have gone on logging after the others lost it. Otherwise it may have lost power just after a harmless hang.
  const hang = findNicHang(lines, departure.atSeconds)
  const hangsLater = lines.some((line) => line.atSeconds > departure.atSeconds && signs.nicHang(line))
  return hang && hangsLater && !hasNicRecovered(lines, hang.nic) ? hang : undefined
}

const killsClusterService = (line: LogLine): boolean => clusterServices.includes(signs.outOfMemory(line)?.[1] ?? '')

function conclude(facts: Facts, departure: Departure | undefined): Conclusion {
  const { lastLine, shutdown, watchdogLines, fencing, isolation, nicHang, lateHang, memoryKill, panic } = facts
  const endedAtSeconds = lastLine.atSeconds
  const lostLock = fencing === 'likely' ? isolation?.lostLock : undefined
  const lines = compactLines(
    ...(shutdown?.lines ?? []),
    ...(isolation?.lines ?? []),
    ...watchdogLines,
    lostLock,
    nicHang?.lines[0] ?? lateHang,
    memoryKill,
    panic,
  )

  if (hasContradiction(facts)) return { cause: 'ambiguous', endedAtSeconds, lines }
  if (shutdown) {
    const { action, requester, atSeconds } = shutdown
    const conclusion: Conclusion = { cause: action, requester, requestedAtSeconds: atSeconds, nic: nicHang?.nic, lines }
    if (isolation ?? nicHang) conclusion.wasCutOff = true
    return conclusion
  }
  if (panic) return { cause: 'kernel-panic', lines }
  if (memoryKill) return { cause: 'out-of-memory', fencing, lines }
  if (nicHang) return { cause: 'hung-nic', nic: nicHang.nic, fencing, lines }
  if (fencing && isolation?.hasLostLinks) return { cause: 'self-fenced', fencing, lines }
  if (fencing === 'proven') return { cause: 'watchdog', fencing, lines }

  // Neither lost quorum nor a hang takes a node down, and a node that announces its departure has not simply lost power.
  const hasUnexplainedSign = lines.length > 0 || departure?.manner === 'announced'
  return { cause: hasUnexplainedSign ? 'ambiguous' : 'log-ends', endedAtSeconds, lines }
}

/** Whether the log shows two things that can each explain the end, and neither follows from the other. */
function hasContradiction({ shutdown, fencing, isolation, nicHang, lateHang, memoryKill, panic }: Facts): boolean {
  // People reboot a node whose card has hung, so that shutdown follows from the hang.
  const causes = [shutdown ?? nicHang ?? lateHang, memoryKill, panic].filter((cause) => cause !== undefined)
  if (causes.length > 1) return true
  if (fencing && (shutdown || panic)) return true

  return memoryKill !== undefined && isolation?.hasLostLinks === true && !killsClusterService(memoryKill)
}
