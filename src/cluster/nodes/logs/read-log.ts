/**
 * Reads a time window of a node's system log. A node that is down and a missing privilege are outcomes, not errors.
 *
 * It uses Proxmox's `syslog` call and not `journal`, which takes a window or a number of lines but not both, so that
 * its answer could have any size. `syslog` pages from the oldest line while the newest ones matter: for 5,000 lines and
 * a limit of 2,000, the first request learns the total, and a second one starts at line 3,000.
 */
import { BadReply, PveError, Unreachable } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { LocalTime } from './local-time.ts'
import { type LogLine, parseLog } from './parse-log.ts'

/** Seconds on the node's clock. A window without an end reaches to the present. */
type LogWindow = { sinceSeconds: number; untilSeconds?: number } | { lastSeconds: number }

export type LogQuery = LogWindow & {
  /** A systemd unit, such as `corosync`. The kernel is not a unit. */
  service?: string | undefined
  /** @default maxLogLines, which is also the limit */
  maxLines?: number
}

export type NodeLog =
  /** Oldest first. `isCut`: the window has earlier lines than these. */
  | { outcome: 'read'; lines: LogLine[]; isCut: boolean }
  | { outcome: 'empty' }
  /** The token lacks `Sys.Syslog` on the node. */
  | { outcome: 'no-privilege' }
  /** The node is down, too slow, or answers with an error. */
  | { outcome: 'no-answer' }

export type LogSource = Pick<Proxmox, 'nodeClock' | 'syslog'>

export const maxLogLines = 2_000

/** The last lines of the window, in at most three requests whatever the size of the log. */
export async function readNodeLog(
  proxmox: LogSource,
  node: string,
  query: LogQuery,
  options?: CallOptions,
): Promise<NodeLog> {
  try {
    return await readWindow(proxmox, node, query, options)
  } catch (error) {
    if (error instanceof PveError && error.status === 403) return { outcome: 'no-privilege' }
    if (isProxmoxFailure(error)) return { outcome: 'no-answer' }
    throw error
  }
}

export const isProxmoxFailure = (error: unknown): boolean =>
  error instanceof PveError || error instanceof Unreachable || error instanceof BadReply

async function readWindow(proxmox: LogSource, node: string, query: LogQuery, options?: CallOptions): Promise<NodeLog> {
  const clock = await proxmox.nodeClock(node, options)
  const { sinceSeconds, untilSeconds } = resolveWindow(query, clock.nowSeconds)
  // journalctl fails on a window that ends before it begins.
  if (sinceSeconds > untilSeconds) return { outcome: 'empty' }

  const limit = Math.min(query.maxLines ?? maxLogLines, maxLogLines)
  // journalctl stops at the beginning of the last second.
  const request = {
    ...new LocalTime(clock).formatWindow(sinceSeconds, untilSeconds + 1),
    service: query.service,
    limit,
  }

  // Pages count from the oldest line, and only an answer tells how many lines there are.
  const firstPage = await proxmox.syslog(node, { ...request, start: 0 }, options)
  const isCut = firstPage.total > limit
  const lastPage = isCut
    ? await proxmox.syslog(node, { ...request, start: firstPage.total - limit }, options)
    : firstPage

  const lines = parseLog(lastPage.lines.slice(-limit), clock, untilSeconds).filter(
    ({ atSeconds }) => atSeconds >= sinceSeconds && atSeconds <= untilSeconds,
  )
  return lines.length === 0 && !isCut ? { outcome: 'empty' } : { outcome: 'read', lines, isCut }
}

function resolveWindow(window: LogWindow, nowSeconds: number): { sinceSeconds: number; untilSeconds: number } {
  if ('lastSeconds' in window) return { sinceSeconds: nowSeconds - window.lastSeconds, untilSeconds: nowSeconds }

  return {
    sinceSeconds: Math.floor(window.sinceSeconds),
    untilSeconds: Math.min(Math.ceil(window.untilSeconds ?? nowSeconds), nowSeconds),
  }
}
