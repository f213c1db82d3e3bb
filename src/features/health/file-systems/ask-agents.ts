/**
 * Queries the guest agents of VMs for the usage of their file systems, as part of each run of the health checks.
 *
 * Proxmox can't see inside a VM's disk. Only the QEMU guest agent, a service in the VM, can. These calls are expensive,
 * because an agent that isn't running blocks one of the node's few API processes for seconds. So:
 *
 * - each run only queries a limited number of VMs, which take turns,
 * - each node gets one call at a time,
 * - an agent that didn't respond is skipped for five minutes.
 *
 * If we get no figures for a VM, we record the reason in its `gap` field.
 */

import { guestAgentPermission } from '../../../cluster/guests/network.ts'
import { isTimeout } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import { BadReply, PveError } from '../../../proxmox/errors/errors.ts'
import { readAgentFault } from '../../../proxmox/errors/faults.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { CheckContext } from '../check.ts'
import { findFullFileSystems, selectWritable } from '../checks/file-systems.ts'
import type { FileSystemReading, Gap } from '../report.ts'

/** Limits how much one run may spend on querying agents. */
export interface AgentBudget {
  /** The most agents to query. Each costs one request. */
  maxCount: number
  /** Stops the queries when aborted. The agents that we didn't get to keep their place for the next run. */
  signal: AbortSignal
}

export interface GuestReading {
  guest: Guest
  reading: FileSystemReading
}

/**
 * How long to skip an agent that didn't respond. Proxmox waits 3 seconds for an agent that isn't running, and a user
 * who repeats the `health` command shouldn't have to wait for it again.
 */
const silentAgentPauseMs = 5 * 60_000

/** Queries the agents whose turn it is. Returns all of `vms`, with new readings for those that were queried. */
export async function askAgents(
  context: CheckContext,
  vms: readonly GuestReading[],
  { maxCount, signal }: AgentBudget,
  nowMs: number,
): Promise<GuestReading[]> {
  if (vms.length === 0) return []

  const gapByNode = await findUnaskableNodes(context)
  const askable = vms.filter(({ guest }) => !gapByNode.has(guest.node))
  const chosen = chooseAgents(askable, maxCount, nowMs)

  // Don't route requests through those nodes either. The node that receives a request also checks the privilege, using
  // the rules of its own version.
  const options = { signal, avoid: [...gapByNode.keys()] }
  const answerByVmid = new Map<number, FileSystemReading>()

  // Send each node one call at a time. It only has three processes for these calls and for all changes, and an
  // unresponsive agent blocks one of them.
  await requestEach(context.onlineNodes, async (node) => {
    for (const vm of chosen.filter(({ guest }) => guest.node === node)) {
      if (signal.aborted) return

      const answer = await askAgent(context, vm, options, nowMs)
      const wasInterrupted = signal.aborted || context.signal.aborted
      if (!wasInterrupted) answerByVmid.set(vm.guest.vmid, answer)
    }
  })

  return vms.map(({ guest, reading }) => {
    const gap = gapByNode.get(guest.node)
    if (gap) return { guest, reading: { ...reading, gap } }
    return { guest, reading: answerByVmid.get(guest.vmid) ?? reading }
  })
}

/**
 * Returns the nodes whose VMs we can't query, each with the reason: its Proxmox VE is too old, or it doesn't respond.
 * We check every node, because their versions can differ during an upgrade.
 */
async function findUnaskableNodes({ onlineNodes, readNodeVersion }: CheckContext): Promise<Map<string, Gap>> {
  const gapByNode = new Map<string, Gap>()
  await requestEach(onlineNodes, async (node) => {
    try {
      const majorVersion = Number.parseInt(await readNodeVersion(node), 10)
      if (majorVersion < guestAgentPermission.since) gapByNode.set(node, 'old-proxmox')
    } catch {
      gapByNode.set(node, 'unread-node')
    }
  })
  return gapByNode
}

/** Picks the VMs to query. Up to half are VMs with findings, and the rest are those that have waited longest. */
function chooseAgents(vms: readonly GuestReading[], maxCount: number, nowMs: number): GuestReading[] {
  const isSilent = ({ reading }: GuestReading): boolean => reading.gap === 'silent-agent' || reading.gap === 'late'
  const isPaused = (vm: GuestReading): boolean => isSilent(vm) && nowMs - vm.reading.triedAtMs < silentAgentPauseMs

  // Skip locked VMs. An agent serves one caller at a time, and a backup or snapshot needs it to freeze file systems.
  const due = vms.filter((vm) => vm.guest.lock === undefined && !isPaused(vm))
  const oldestFirst = due.toSorted((a, b) => a.reading.triedAtMs - b.reading.triedAtMs)
  const withFindings = oldestFirst.filter(({ reading }) => reading.findings.length > 0).slice(0, maxCount / 2)
  const chosen = [...new Set([...withFindings, ...oldestFirst])].slice(0, maxCount)

  // Query previously unresponsive agents last, so that they don't use up the others' time.
  return chosen.sort((a, b) => Number(isSilent(a)) - Number(isSilent(b)))
}

/** Queries one VM's agent. If that fails, returns the previous reading with the reason in `gap`. */
async function askAgent(
  { proxmox }: CheckContext,
  { guest, reading }: GuestReading,
  options: CallOptions,
  nowMs: number,
): Promise<FileSystemReading> {
  try {
    const reported = await proxmox.guestFileSystems(guest, options)
    const writable = selectWritable(reported)
    const findings = findFullFileSystems(guest, writable, reading.findings)
    const answer = { triedAtMs: nowMs, readAtMs: nowMs, findings, unknowns: [] }
    // The agent responded, but we have nothing to measure if it lists no file systems, or none that can fill up.
    if (reported.length === 0) return { ...answer, gap: 'no-figures', hasNothingToRead: true }
    return writable.length > 0 ? answer : { ...answer, gap: 'no-figures' }
  } catch (error) {
    const failed = { ...reading, triedAtMs: nowMs, gap: classifyFailure(error) }

    // Many VMs have the agent enabled in Proxmox but not installed. Proxmox returns the same error for an agent that
    // has stopped, so we assume that it isn't installed if it has never responded.
    const isNotRunning = readAgentFault(error) === 'agent-not-running'
    const isNotInstalled = isNotRunning && reading.readAtMs === 0
    return { ...failed, hasNothingToRead: isNotInstalled ? true : undefined }
  }
}

function classifyFailure(error: unknown): Gap {
  if (isTimeout(error)) return 'late'
  if (error instanceof BadReply) return 'no-figures'
  if (error instanceof PveError && error.nodeUnreachable) return 'unread-node'

  const fault = readAgentFault(error)
  if (fault === 'vm-not-running') return 'not-running'
  return fault === 'agent-not-running' || fault === 'other' ? 'silent-agent' : fault
}
