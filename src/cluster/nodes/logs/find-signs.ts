/**
 * Finds the events in one boot's log that could explain why it ended: a shutdown and who requested it, a watchdog
 * expiry, a loss of quorum or a hung network card. signs.ts recognizes individual lines, and this file correlates them
 * by time.
 *
 * A node with HA guests has to keep updating a watchdog. When the node loses quorum it stops doing so, and the watchdog
 * resets it about a minute later.
 *
 * Problems that the node recovered from are ignored. For example, a watchdog warning only matters if no update followed
 * it.
 */
import type { LogLine } from './parse-log.ts'
import { signs } from './signs.ts'
import type { PowerRequester } from './verdict.ts'

/** An event, with the log lines that are evidence of it. */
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

/** A loss of quorum. */
export interface Isolation extends LogEvent {
  hasLostLinks: boolean
  /** The line in which the HA service reported losing its lock. From then on it no longer updates the watchdog. */
  lostLock: LogLine | undefined
}

export interface NicHang extends LogEvent {
  nic: string
}

/**
 * How far before the end of the log we look for watchdog lines. The hardware watchdog resets the node 10 s after its
 * last update, and the warning is logged 10 s before that.
 */
const resetWithinSeconds = 60
/** The longest shutdown that we accept as the reason for the log's end. Guests can delay one for a long time. */
const maxShutdownSeconds = 3600
/** How long before a shutdown we look for its request. Proxmox waits 2 s before it runs `reboot`. */
const requestWithinSeconds = 10
/** The longest time from a lost link to the loss of quorum, even with a large cluster's long corosync token timeout. */
const quorumLossWithinSeconds = 60
/**
 * How late the kernel may report a hung network card. It waits until the transmit queue has been stuck for 5 to 15 s,
 * so corosync can notice first.
 */
const hangReportSeconds = 15

const filterByTime = (lines: readonly LogLine[], fromSeconds: number, toSeconds: number): LogLine[] =>
  lines.filter(({ atSeconds }) => atSeconds >= fromSeconds && atSeconds <= toSeconds)

export const compactLines = (...lines: (LogLine | undefined)[]): LogLine[] => lines.filter((line) => line !== undefined)

/** Finds the expiry of the HA watchdog at the end of the log, or a warning about it that no update followed. */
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

/** Works out who requested the shutdown that began at `atSeconds`, falling back to a user who was logged in. */
function findRequest(lines: readonly LogLine[], atSeconds: number): ShutdownRequest | undefined {
  const justBefore = filterByTime(lines, atSeconds - requestWithinSeconds, atSeconds)

  const powerKeyLine = justBefore.findLast(signs.powerKey)
  if (powerKeyLine) return { requester: { via: 'power-key' }, lines: [powerKeyLine] }

  const sudo = justBefore.findLast(signs.sudoShutdown)
  if (sudo) return { requester: { via: 'shell', user: signs.sudoShutdown(sudo)?.[1] }, lines: [sudo] }

  const caller = justBefore.findLast(signs.shutdownCaller)
  if (!caller) return findOpenShell(lines, atSeconds)

  // The log names the caller's systemd unit, such as `pvedaemon.service` (Proxmox's API) or `session-12.scope` (a
  // login).
  const unit = signs.shutdownCaller(caller)![1]!
  if (unit === 'pvedaemon.service') return { requester: { via: 'proxmox' }, lines: [caller] }

  const isShell = /^(?:session-|ssh|getty@|serial-getty@|user@)/.test(unit)
  if (!isShell) return { requester: { via: 'service', unit }, lines: [caller] }

  // Find the user in the line that opened the session, such as `New session 12 of user root.`
  const login = lines.findLast((line) => `session-${signs.session(line)?.[1]}.scope` === unit)
  const user = login && signs.session(login)?.[2]
  return { requester: { via: 'shell', user }, lines: compactLines(login, caller) }
}

/** Finds the latest login that was still open just before the shutdown, which itself closes all sessions. */
function findOpenShell(lines: readonly LogLine[], atSeconds: number): ShutdownRequest | undefined {
  const endedSessions = new Set(filterByTime(lines, 0, atSeconds - 1).map((line) => signs.sessionEnd(line)?.[1]))
  const logins = filterByTime(lines, 0, atSeconds).filter(signs.session)

  const login = logins.findLast((line) => !endedSessions.has(signs.session(line)![1]))
  return login && { requester: { via: 'open-shell', user: signs.session(login)![2]! }, lines: [login] }
}

/** Finds a loss of quorum that lasted until the end of `lines`, or at least until `stillAtSeconds`. */
export function findIsolation(lines: readonly LogLine[], stillAtSeconds = Infinity): Isolation | undefined {
  const lastRecoveryIndex = lines.findLastIndex((line) => signs.quorumBack(line) && line.atSeconds < stillAtSeconds)
  const sinceRecovery = lines.slice(lastRecoveryIndex + 1)
  const loss = sinceRecovery.find(signs.quorumLost)
  if (!loss) return undefined

  const justBefore = filterByTime(lines, loss.atSeconds - quorumLossWithinSeconds, loss.atSeconds)
  const link = justBefore.findLast(signs.linkDown) ?? justBefore.findLast(signs.peersLost)
  return {
    atSeconds: loss.atSeconds,
    hasLostLinks: link !== undefined,
    lostLock: sinceRecovery.find(signs.haLockLost),
    lines: compactLines(link, loss),
  }
}

/**
 * Finds a network card hang around the time when the cluster lost the node. If the log was truncated and starts after
 * that time, a hang in its first seconds is accepted too.
 */
export function findNicHang(lines: readonly LogLine[], lostAtSeconds: number): NicHang | undefined {
  const latestSeconds = Math.max(lostAtSeconds, lines[0]?.atSeconds ?? 0) + hangReportSeconds
  const hang = filterByTime(lines, lostAtSeconds - quorumLossWithinSeconds, latestSeconds).find(signs.nicHang)
  return hang && { atSeconds: hang.atSeconds, nic: signs.nicHang(hang)![1]!, lines: [hang] }
}

/** Returns whether the card's link came back up after the last hang, which means that the driver has reset it. */
export function hasNicRecovered(lines: readonly LogLine[], nic: string): boolean {
  const sinceHang = lines.slice(lines.findLastIndex(signs.nicHang))
  return sinceHang.some((line) => signs.nicUp(line)?.[1] === nic)
}
