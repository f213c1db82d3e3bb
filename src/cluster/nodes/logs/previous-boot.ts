/**
 * Reads the log of an earlier boot. The Proxmox API can only select lines by time, not by boot.
 *
 * So we read the lines before the current boot and split them at the journal's boot markers. Since we don't know how
 * long the node was off, we widen the time window from an hour to a day and then to 30 days, until it contains the end
 * of the boot that we want.
 */
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { LogLine } from './parse-log.ts'
import { type LogSource, type NodeLog, readNodeLog } from './read-log.ts'
import { signs } from './signs.ts'

export interface BootTime {
  /** When the current boot began. Like `nowSeconds`, this is Unix time according to the node's clock. */
  bootedAtSeconds: number
  nowSeconds: number
}

interface BootQuery {
  /** When the current boot began. */
  bootedAtSeconds: number
  /** Selects the boot that was running at this time. If omitted, selects the one before the current boot. */
  runningAtSeconds?: number | undefined
  service?: string | undefined
}

const hourSeconds = 3600
/** The window sizes to try. We start small, because the node reads the entire window just to count its lines. */
const windowsSeconds = [hourSeconds, 24 * hourSeconds, 30 * 24 * hourSeconds]
/** How much of the log we want before the boot's last line. If the window covers less, we try a larger one. */
const minContextSeconds = 900
/** How early a boot's first lines may be dated. Their times come from the hardware clock, which can be behind. */
const bootToleranceSeconds = 60

export async function readBootTime(
  proxmox: Pick<Proxmox, 'hostStatus' | 'nodeTime'>,
  node: string,
  options?: CallOptions,
): Promise<BootTime> {
  const [{ uptime }, nowSeconds] = await Promise.all([
    proxmox.hostStatus(node, options),
    proxmox.nodeTime(node, options),
  ])
  return { bootedAtSeconds: nowSeconds - uptime, nowSeconds }
}

/** Returns the last log lines of an earlier boot, reading at most three time windows. */
export async function readEndedBoot(
  proxmox: LogSource,
  node: string,
  query: BootQuery,
  options?: CallOptions,
): Promise<NodeLog> {
  const { bootedAtSeconds, runningAtSeconds = bootedAtSeconds, service } = query
  let result: NodeLog = { outcome: 'empty' }

  for (const windowSeconds of windowsSeconds) {
    const sinceSeconds = Math.min(bootedAtSeconds, runningAtSeconds) - windowSeconds
    const log = await readNodeLog(proxmox, node, { sinceSeconds, untilSeconds: bootedAtSeconds, service }, options)
    if (log.outcome === 'empty') continue
    if (log.outcome !== 'read') return log

    const lines = chooseBoot(log.lines, bootedAtSeconds, runningAtSeconds)
    const lastLine = lines.at(-1)
    if (lastLine) result = { outcome: 'read', lines, isCut: log.isCut }

    const hasContext = lastLine !== undefined && lastLine.atSeconds - sinceSeconds >= minContextSeconds
    if (hasContext || log.isCut) break
  }

  return result
}

/** Returns the lines of the boot that was running at `runningAtSeconds`, leaving out the current boot. */
function chooseBoot(lines: readonly LogLine[], bootedAtSeconds: number, runningAtSeconds: number): LogLine[] {
  const boots = splitBoots(lines)

  const newestStart = boots.at(-1)?.[0]
  const isCurrentBoot =
    newestStart !== undefined &&
    beginsBoot(newestStart) &&
    newestStart.atSeconds >= bootedAtSeconds - bootToleranceSeconds
  if (isCurrentBoot) boots.pop()

  return boots.findLast(([first]) => first!.atSeconds <= runningAtSeconds) ?? boots[0] ?? []
}

/**
 * Returns whether a line is the first of a boot. The journal only prints boot markers between two lines, so a boot at
 * the very start of the window is recognized by the kernel's first message.
 */
const beginsBoot = (line: LogLine): boolean => line.startsBoot === true || signs.boot(line) !== null

function splitBoots(lines: readonly LogLine[]): LogLine[][] {
  const boots: LogLine[][] = []
  for (const line of lines) {
    if (boots.length === 0 || line.startsBoot) boots.push([])
    boots.at(-1)!.push(line)
  }
  return boots
}
