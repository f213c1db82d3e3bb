/**
 * Reads a time window of a node's system log. An unreachable node or a missing privilege is returned as an outcome
 * instead of being thrown.
 *
 * We use Proxmox's `syslog` endpoint, because `journal` accepts either a time window or a line limit but not both, so
 * its response could be arbitrarily large. `syslog` paginates from the oldest line, whereas we want the newest. With
 * 5,000 lines and a limit of 2,000, the first request tells us the total and a second one starts at line 3,000.
 */
import { BadReply, PveError, Unreachable } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { LocalTime } from './local-time.ts'
import { type LogLine, parseLog } from './parse-log.ts'

/** A time range in seconds on the node's clock. Without `untilSeconds` it extends to the present. */
type LogWindow = { sinceSeconds: number; untilSeconds?: number } | { lastSeconds: number }

export type LogQuery = LogWindow & {
  /** A systemd unit, such as `corosync`. The kernel is not a unit. */
  service?: string | undefined
  /** The maximum number of lines to return. Defaults to `maxLogLines`, and can't exceed it. */
  maxLines?: number
}

export type NodeLog =
  /** The lines, oldest first. `isCut` means that earlier lines in the window were dropped because of the limit. */
  | { outcome: 'read'; lines: LogLine[]; isCut: boolean }
  | { outcome: 'empty' }
  /** The API token is missing the `Sys.Syslog` privilege on the node. */
  | { outcome: 'no-privilege' }
  /** The node is down, timed out or responded with an error. */
  | { outcome: 'no-answer' }

export type LogSource = Pick<Proxmox, 'nodeClock' | 'syslog'>

export const maxLogLines = 2_000

/** Returns the last lines in the time window, using at most three requests however large the log is. */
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
  // `journalctl` fails if the window ends before it begins.
  if (sinceSeconds > untilSeconds) return { outcome: 'empty' }

  const limit = Math.min(query.maxLines ?? maxLogLines, maxLogLines)
  // Add one second to the end, because `journalctl` stops at the beginning of the last second.
  const request = {
    ...new LocalTime(clock).formatWindow(sinceSeconds, untilSeconds + 1),
    service: query.service,
    limit,
  }

  // Fetch the first page to learn the total. If there are more lines than the limit, fetch the last page instead.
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
