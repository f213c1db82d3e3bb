/**
 * Reads how full the running guests' file systems are, for the health checks.
 *
 * Containers need no request, because Proxmox's guest list includes the usage of their root file system. Each VM's
 * guest agent has to be queried separately, so ask-agents.ts only reads some of the VMs in each run.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { CheckContext } from '../check.ts'
import { findFullFileSystems } from '../checks/file-systems.ts'
import { type FileSystemReading, type FileSystemReadings, neverRead } from '../report.ts'
import { type AgentBudget, askAgents, type GuestReading } from './ask-agents.ts'

const notAsked: FileSystemReading = { ...neverRead, gap: 'not-asked' }

const toReadingKey = ({ vmid, kind, name }: Guest): string => `${vmid} ${kind} ${name}`

/**
 * Returns a reading for each guest, except for templates and guests that are stopped or on an offline node. A VM that
 * isn't queried in this run keeps its reading from `previous`. A reading's `gap` says why we got no figures.
 */
export async function checkFileSystems(
  context: CheckContext,
  previous: FileSystemReadings,
  { checkedAtMs, agents }: { checkedAtMs: number; agents: AgentBudget },
): Promise<FileSystemReadings> {
  const onlineNodes = new Set(context.onlineNodes)
  const guests = context.resources.guests.filter(
    ({ template, status, lock, node }) => !template && !isSwitchedOff({ status, lock }) && onlineNodes.has(node),
  )

  const readings: FileSystemReadings = {}
  const vms: GuestReading[] = []
  for (const guest of guests) {
    const key = toReadingKey(guest)
    const earlier = previous[key] ?? notAsked
    const reading = hasStartedSince(guest, earlier, checkedAtMs) ? notAsked : earlier

    if (guest.status !== 'running') readings[key] = { ...reading, gap: 'not-running' }
    else if (guest.kind === 'lxc') readings[key] = readContainer(guest, reading, checkedAtMs)
    else if (context.services.isLeftOut?.(context.cluster, sidOf(guest)))
      readings[key] = { ...neverRead, gap: 'left-out' }
    else vms.push({ guest, reading })
  }

  for (const { guest, reading } of await askAgents(context, vms, agents, checkedAtMs)) {
    readings[toReadingKey(guest)] = reading
  }
  return readings
}

/**
 * Returns whether the guest has started since its last reading. That reading is then invalid, because the guest may
 * have been restored, or replaced by another with the same VMID and name.
 */
const hasStartedSince = ({ status, uptime }: Guest, { triedAtMs }: FileSystemReading, nowMs: number): boolean =>
  status === 'running' && nowMs - uptime * 1000 > triedAtMs

/**
 * Builds a container's reading from the guest list. Proxmox only measures its root file system, and the total includes
 * the blocks that are reserved for root.
 */
function readContainer(guest: Guest, earlier: FileSystemReading, nowMs: number): FileSystemReading {
  const { disk: usedBytes, maxDisk: totalBytes } = guest
  if (!usedBytes || !totalBytes) return { ...earlier, triedAtMs: nowMs, gap: 'no-figures' }

  const root = { mountPoint: '/', disk: 'rootfs', usedBytes, totalBytes }
  const findings = findFullFileSystems(guest, [root], earlier.findings)
  return { triedAtMs: nowMs, readAtMs: nowMs, findings, unknowns: [], isRootOnly: true }
}
