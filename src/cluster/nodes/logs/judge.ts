/**
 * Determines why a node went down, from the log of the boot that ended and from what the other nodes logged when it
 * left the cluster.
 *
 * The last seconds of a log often never reach the disk, so we infer the cause from known messages (see signs.ts) and
 * their timing. The main case is fencing: a node with HA guests loses quorum, stops updating its watchdog and is reset
 * a minute later. Fencing is `proven` if the watchdog logged it, and `likely` if only the timing fits.
 *
 * If the log just stops, as it does in a power cut, the cause is `log-ends`. If there are two independent explanations,
 * we report `ambiguous` instead of picking one.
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
  /** The last lines of the boot's log, oldest first. */
  lines: readonly LogLine[]
  /** When the node booted again. */
  nextBootSeconds: number
  /** How and when the node left the cluster, according to the other nodes' logs. */
  departure: Departure | undefined
}

interface Facts {
  lastLine: LogLine
  shutdown: Shutdown | undefined
  /** The HA watchdog's log lines, if it reset the node. */
  watchdogLines: LogLine[]
  fencing: LogFinding['fencing']
  isolation: Isolation | undefined
  /** A network card hang that made the node drop out of the cluster. */
  nicHang: NicHang | undefined
  /** A network card hang shortly before the end of the log, which may have been harmless. */
  lateHang: LogLine | undefined
  memoryKill: LogLine | undefined
  panic: LogLine | undefined
}

type Conclusion = Omit<LogFinding, 'evidence'> & { lines: LogLine[] }

/** If a node keeps running for longer than this after a problem, that problem didn't bring it down. */
const survivedAfterSeconds = 60
/** How far back from the end of the log we collect kernel problems as evidence. */
const kernelTroubleSeconds = 3600
/** How long after its last update the HA watchdog expires. */
const watchdogSeconds = 60
/**
 * The shortest plausible time from losing quorum to the next boot after fencing. It is under a minute because the last
 * watchdog update can precede the loss by one HA cycle plus corosync's timeouts.
 */
const minResetSeconds = 40
/** The longest plausible time to that next boot. A fenced node restarts immediately, but servers boot slowly. */
const maxResetSeconds = 900
/** The processes that a node needs in order to keep quorum and to update its watchdog. */
const clusterServices = ['corosync', 'pmxcfs', 'pve-ha-lrm', 'pve-ha-crm', 'watchdog-mux']

/** Returns the reason why a boot ended, with the supporting log lines in chronological order. */
export function judgeEndedBoot(boot: EndedBoot): LogFinding {
  const lastLine = boot.lines.at(-1)
  const seenByOthers = boot.departure?.evidence.slice(-1) ?? []
  if (!lastLine) return { cause: 'no-log', evidence: seenByOthers }

  const { lines, ...conclusion } = conclude(collectFacts(boot, lastLine), boot.departure)
  const trouble = findKernelTrouble(boot.lines)
  const mayHaveCrashed = trouble.some((line) => signs.kernelFault(line) || killsClusterService(line))
  if (conclusion.cause === 'log-ends' && mayHaveCrashed) conclusion.cause = 'ambiguous'

  const selectedLines = [...lines, ...trouble]
  const nodeEvidence = boot.lines
    .filter((line) => selectedLines.includes(line))
    .map((line) => toEvidence(boot.node, line))
  const evidence = [...nodeEvidence, ...seenByOthers].toSorted((a, b) => a.atSeconds - b.atSeconds)
  return { ...conclusion, evidence }
}

/**
 * Returns a sample of the kernel's recent error lines, since a fault often repeats for pages: the first, the last and
 * the most serious ones in between.
 */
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

/** Collects the evidence about a node that was out of the cluster for a while but didn't reboot. */
export function judgeAbsence(node: string, lines: readonly LogLine[]): Pick<LogFinding, 'nic' | 'evidence'> {
  // Cut the log after its last loss of quorum, because `findIsolation` ignores a loss from which the node recovered.
  const isolation = findIsolation(lines.slice(0, lines.findLastIndex(signs.quorumLost) + 1))

  // A hung network card floods the log within minutes, so the lines that we read may not include the loss of quorum. In
  // that case, use the time of the first line.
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
  // A quiet log can end long before the node goes down, so also use the time when the other nodes saw it leave.
  const endSeconds = Math.max(lastLine.atSeconds, departure?.atSeconds ?? 0)
  const shutdown = findShutdown(lines, endSeconds)
  const watchdog = findWatchdog(lines, endSeconds)

  // Ignore a loss of quorum during a shutdown, because every shutdown stops corosync. Also ignore a recovery in the
  // minute before the watchdog fired, because it can come too late to prevent the reset.
  const linesBeforeShutdown = lines.filter(({ atSeconds }) => !shutdown || atSeconds < shutdown.atSeconds)
  const isolation = findIsolation(linesBeforeShutdown, watchdog && watchdog.atSeconds - watchdogSeconds)

  let fencing: LogFinding['fencing']
  if (watchdog) fencing = 'proven'
  else if (!shutdown && isolation && fitsFencing(isolation, endSeconds, nextBootSeconds)) fencing = 'likely'

  // Estimate when the problem began. If the node was fenced, that was a minute before the end.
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

/**
 * Returns whether the timing suggests that the node was fenced. We need this because the watchdog logs no warning
 * before Proxmox VE 9, and its last line is often lost in the reset.
 */
function fitsFencing({ atSeconds, lostLock }: Isolation, endSeconds: number, nextBootSeconds: number): boolean {
  const hasEndedInTime = endSeconds - atSeconds <= watchdogSeconds + survivedAfterSeconds
  const secondsToBoot = nextBootSeconds - atSeconds
  return (
    lostLock !== undefined && hasEndedInTime && secondsToBoot >= minResetSeconds && secondsToBoot <= maxResetSeconds
  )
}

/** Finds a network card hang that cut the node off from the cluster. */
function findFatalHang(
  lines: readonly LogLine[],
  isolation: Isolation | undefined,
  departure: Departure | undefined,
): NicHang | undefined {
  if (isolation) return findNicHang(lines, isolation.atSeconds)
  if (departure?.manner !== 'vanished') return undefined

  // Require that the node still logged hangs after the others lost it. Otherwise it may have lost power just after a
  // harmless hang.
  const hang = findNicHang(lines, departure.atSeconds)
  const hangsLater = lines.some((line) => line.atSeconds > departure.atSeconds && signs.nicHang(line))
  return hang && hangsLater && !hasNicRecovered(lines, hang.nic) ? hang : undefined
}

const killsClusterService = (line: LogLine): boolean => clusterServices.includes(signs.outOfMemory(line)?.[1] ?? '')

/** Picks the cause from the collected facts, checking the possible causes in order of precedence. */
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

  // Report `log-ends` only if nothing else is suspicious. A loss of quorum or a hang alone doesn't take a node down,
  // and a node that announced that it was leaving didn't simply lose power.
  const hasUnexplainedSign = lines.length > 0 || departure?.manner === 'announced'
  return { cause: hasUnexplainedSign ? 'ambiguous' : 'log-ends', endedAtSeconds, lines }
}

/** Returns whether the log shows two possible causes, neither of which follows from the other. */
function hasContradiction({ shutdown, fencing, isolation, nicHang, lateHang, memoryKill, panic }: Facts): boolean {
  // Treat a hang and a shutdown as one cause, because admins reboot a node whose network card has hung.
  const causes = [shutdown ?? nicHang ?? lateHang, memoryKill, panic].filter((cause) => cause !== undefined)
  if (causes.length > 1) return true
  if (fencing && (shutdown || panic)) return true

  // Running out of memory only explains lost links if it killed one of the cluster services.
  return memoryKill !== undefined && isolation?.hasLostLinks === true && !killsClusterService(memoryKill)
}
