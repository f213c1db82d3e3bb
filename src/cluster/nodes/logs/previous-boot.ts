/**
 * Finds the log of a boot that has ended. Proxmox's API selects lines only by time, not by boot.
 *
 * So the lines before the present boot are read and split at the journal's boot markers. Nothing tells how long the
 * node was off, so the window grows from an hour to a day and then to 30 days, until it holds the end of the wanted
 * boot.
 */
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { LogLine } from './parse-log.ts'
import { type LogSource, type NodeLog, readNodeLog } from './read-log.ts'
import { signs } from './signs.ts'

export interface BootTime {
  /** Both on the node's clock. */
  bootedAtSeconds: number
  nowSeconds: number
}

interface BootQuery {
  /** The present boot. */
  bootedAtSeconds: number
  /** The boot that was running at this time is wanted. Without it, the last one before the present one. */
  runningAtSeconds?: number | undefined
  service?: string | undefined
}

const hourSeconds = 3600
/** Nothing tells for how long the node was off. The node reads all of a window to count its lines, so a short one is tried first. */
const windowsSeconds = [hourSeconds, 24 * hourSeconds, 30 * 24 * hourSeconds]
/** A window must reach this far back from the last line of the boot. */
const minContextSeconds = 900
/** The first lines of a boot are dated by the hardware clock, which can be behind. */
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

/** The last lines of an earlier boot. It reads at most three windows. */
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

function chooseBoot(lines: readonly LogLine[], bootedAtSeconds: number, runningAtSeconds: number): LogLine[] {
  const boots = splitBoots(lines)

  const newestStart = boots.at(-1)?.[0]
  const isPresentBoot =
    newestStart !== undefined &&
    beginsBoot(newestStart) &&
    newestStart.atSeconds >= bootedAtSeconds - bootToleranceSeconds
  if (isPresentBoot) boots.pop()

  return boots.findLast(([first]) => first!.atSeconds <= runningAtSeconds) ?? boots[0] ?? []
}

/** The journal marks a boot only between two lines, so one that begins with the window is known by the kernel's first line. */
const beginsBoot = (line: LogLine): boolean => line.startsBoot === true || signs.boot(line) !== null

function splitBoots(lines: readonly LogLine[]): LogLine[][] {
  const boots: LogLine[][] = []
  for (const line of lines) {
    if (boots.length === 0 || line.startsBoot) boots.push([])
    boots.at(-1)!.push(line)
  }
  return boots
}
