/**
 * Finds events in the log of one boot that can explain its end: a shutdown and who asked for it, the expiry of the
 * watchdog, a loss of quorum, and a hung network card. signs.ts recognizes single lines; this file relates them in
 * time.
 *
 * A node with guests under high availability (HA) must keep updating a watchdog. When it loses quorum, the majority of
 * the cluster's votes, it stops doing so and is reset about a minute later.
 *
 * Trouble from which the node recovered is left out. For example, a watchdog warning counts only if no update followed
 * it.
 */
import type { LogLine } from './parse-log.ts'
import { signs } from './signs.ts'
import type { PowerRequester } from './verdict.ts'

/** Something that happened, with the lines that show it. */
interface LogEvent {
  atSeconds: number
  lines: LogLine[]
}

export interface Shutdown extends LogEvent {
  action: 'shutdown' | 'reboot'
  requester: PowerRequester | undefined
}

interface ShutdownRequest {
  requester: PowerRequester
  lines: LogLine[]
}

export interface Isolation extends LogEvent {
  hasLostLinks: boolean
  /** The line with which HA's service lost its lock. From then on it does not update its watchdog. */
  lostLock: LogLine | undefined
}

export interface NicHang extends LogEvent {
  nic: string
}

/** The hardware watchdog resets the node 10 s after the last update, and the warning comes 10 s before that. */
const resetWithinSeconds = 60
/** Guests can delay a shutdown for long. One that began earlier than this is not taken for the cause of the end. */
const maxShutdownSeconds = 3600
/** Proxmox waits 2 s before it runs `reboot`. */
const requestWithinSeconds = 10
/** A lost link costs quorum within this time, also with the long token timeout of a large cluster. */
const quorumLossWithinSeconds = 60
/** The kernel reports a transmit queue only after it has stood still for 5 to 15 s, which can be after corosync did. */
const hangReportSeconds = 15

const filterByTime = (lines: readonly LogLine[], fromSeconds: number, toSeconds: number): LogLine[] =>
  lines.filter(({ atSeconds }) => atSeconds >= fromSeconds && atSeconds <= toSeconds)

export const compactLines = (...lines: (LogLine | undefined)[]): LogLine[] => lines.filter((line) => line !== undefined)

/** The expiry of HA's watchdog, or its warning if no update followed. */
export function findWatchdog(lines: readonly LogLine[], endSeconds: number): LogEvent | undefined {
  const lastLines = filterByTime(lines, endSeconds - resetWithinSeconds, endSeconds)
  const sinceAverted = lastLines.slice(lastLines.findLastIndex(signs.watchdogAverted) + 1)

  const watchdogLines = compactLines(
    sinceAverted.findLast(signs.watchdogWarning),
    lastLines.findLast(signs.watchdogExpired),
  )
  return watchdogLines[0] && { atSeconds: watchdogLines[0].atSeconds, lines: watchdogLines }
}

export function findShutdown(lines: readonly LogLine[], endSeconds: number): Shutdown | undefined {
  const lastLines = filterByTime(lines, endSeconds - maxShutdownSeconds, endSeconds)
  const begin = lastLines.find(signs.shutdownBegins)
  const end = lastLines.findLast(signs.shutdownEnds)
  const first = begin ?? end
  if (!first) return undefined

  const request = findRequest(lines, first.atSeconds)
  return {
    atSeconds: first.atSeconds,
    action: lastLines.some(signs.isReboot) ? 'reboot' : 'shutdown',
    requester: request?.requester,
    lines: compactLines(...(request?.lines ?? []), begin, end),
  }
}

function findRequest(lines: readonly LogLine[], atSeconds: number): ShutdownRequest | undefined {
  const justBefore = filterByTime(lines, atSeconds - requestWithinSeconds, atSeconds)

  const powerKeyLine = justBefore.findLast(signs.powerKey)
  if (powerKeyLine) return { requester: { via: 'power-key' }, lines: [powerKeyLine] }

  const sudo = justBefore.findLast(signs.sudoShutdown)
  if (sudo) return { requester: { via: 'shell', user: signs.sudoShutdown(sudo)?.[1] }, lines: [sudo] }

  const caller = justBefore.findLast(signs.shutdownCaller)
  if (!caller) return findOpenShell(lines, atSeconds)

  const unit = signs.shutdownCaller(caller)![1]!
  if (unit === 'pvedaemon.service') return { requester: { via: 'proxmox' }, lines: [caller] }

  const isShell = /^(?:session-|ssh|getty@|serial-getty@|user@)/.test(unit)
  if (!isShell) return { requester: { via: 'service', unit }, lines: [caller] }

  const login = lines.findLast((line) => `session-${signs.session(line)?.[1]}.scope` === unit)
  const user = login && signs.session(login)?.[2]
  return { requester: { via: 'shell', user }, lines: compactLines(login, caller) }
}

/** The newest login that had not ended before the shutdown, which ends them all. */
function findOpenShell(lines: readonly LogLine[], atSeconds: number): ShutdownRequest | undefined {
  const endedSessions = new Set(filterByTime(lines, 0, atSeconds - 1).map((line) => signs.sessionEnd(line)?.[1]))
  const logins = filterByTime(lines, 0, atSeconds).filter(signs.session)

  const login = logins.findLast((line) => !endedSessions.has(signs.session(line)![1]))
  return login && { requester: { via: 'open-shell', user: signs.session(login)![2]! }, lines: [login] }
}

/** The loss of quorum that lasted to the end of these lines, or was over only after `stillAtSeconds`. */
export function findIsolation(lines: readonly LogLine[], stillAtSeconds = Infinity): Isolation | undefined {
  const lastReturn = lines.findLastIndex((line) => signs.quorumBack(line) && line.atSeconds < stillAtSeconds)
  const sinceReturn = lines.slice(lastReturn + 1)
  const loss = sinceReturn.find(signs.quorumLost)
  if (!loss) return undefined

  const justBefore = filterByTime(lines, loss.atSeconds - quorumLossWithinSeconds, loss.atSeconds)
  const link = justBefore.findLast(signs.linkDown) ?? justBefore.findLast(signs.peersLost)
  return {
    atSeconds: loss.atSeconds,
    hasLostLinks: link !== undefined,
    lostLock: sinceReturn.find(signs.haLockLost),
    lines: compactLines(link, loss),
  }
}

/** A hang of a network card that began just before the cluster lost the node. A log that is cut may begin later than that. */
export function findNicHang(lines: readonly LogLine[], lostAtSeconds: number): NicHang | undefined {
  const latestSeconds = Math.max(lostAtSeconds, lines[0]?.atSeconds ?? 0) + hangReportSeconds
  const hang = filterByTime(lines, lostAtSeconds - quorumLossWithinSeconds, latestSeconds).find(signs.nicHang)
  return hang && { atSeconds: hang.atSeconds, nic: signs.nicHang(hang)![1]!, lines: [hang] }
}

/** Whether the driver has reset the card after its last hang. */
export function hasNicRecovered(lines: readonly LogLine[], nic: string): boolean {
  const sinceHang = lines.slice(lines.findLastIndex(signs.nicHang))
  return sinceHang.some((line) => signs.nicUp(line)?.[1] === nic)
}
