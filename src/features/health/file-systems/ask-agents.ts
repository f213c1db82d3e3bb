/**
 * Asks the guest agents of VMs for the usage of their file systems, a limited number in each round of the health
 * checks.
 *
 * Proxmox cannot see inside a VM's disk; only the QEMU guest agent, a service in the VM, can. These calls are costly:
 * an agent that does not run blocks one of the node's few API processes for seconds. So VMs take turns, each node gets
 * one call at a time, and an agent that did not answer is left alone for five minutes. The reason why a VM has no
 * figures is recorded as its `gap`.
 */
import { guestAgentPermission } from '../../../cluster/guests/network.ts'
import { isTimeout } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import { BadReply, PveError } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { CheckContext } from '../check.ts'
import { findFullFileSystems, selectWritable } from '../checks/file-systems.ts'
import type { FileSystemReading, Gap } from '../report.ts'

export interface AgentBudget {
  /** Each costs one request. */
  maxCount: number
  /** Ends the asking. Agents that were not reached are first in the next round. */
  signal: AbortSignal
}

export interface GuestReading {
  guest: Guest
  reading: FileSystemReading
}

/** Proxmox waits 3 s for an agent that does not run, which somebody who repeats `health` should not have to. */
const silentAgentPauseMs = 5 * 60_000

/** Returns all the VMs, with new readings for those that were asked. */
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

  // The node that takes a request checks the privilege too, by the rules of its own version.
  const options = { signal, avoid: [...gapByNode.keys()] }
  const answerByVmid = new Map<number, FileSystemReading>()

  // A node has three processes for such calls and for all changes, and a silent agent blocks one. So it gets one call at a time.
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

/** Nodes can differ in their version during an upgrade. */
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

/** Up to half of a round goes to VMs with findings, and the rest to those that have waited longest. */
function chooseAgents(vms: readonly GuestReading[], maxCount: number, nowMs: number): GuestReading[] {
  const isSilent = ({ reading }: GuestReading): boolean => reading.gap === 'silent-agent' || reading.gap === 'late'
  const isPaused = (vm: GuestReading): boolean => isSilent(vm) && nowMs - vm.reading.triedAtMs < silentAgentPauseMs

  // An agent serves one caller at a time, and a backup or snapshot needs it to freeze the file systems.
  const due = vms.filter((vm) => vm.guest.lock === undefined && !isPaused(vm))
  const oldestFirst = due.toSorted((a, b) => a.reading.triedAtMs - b.reading.triedAtMs)
  const withFindings = oldestFirst.filter(({ reading }) => reading.findings.length > 0).slice(0, maxCount / 2)
  const chosen = [...new Set([...withFindings, ...oldestFirst])].slice(0, maxCount)

  // Silent agents come last, so that they do not use up the time of the others.
  return chosen.sort((a, b) => Number(isSilent(a)) - Number(isSilent(b)))
}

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
    if (reported.length === 0) return { ...answer, gap: 'no-figures', hasNothingToRead: true }
    return writable.length > 0 ? answer : { ...answer, gap: 'no-figures' }
  } catch (error) {
    const failed = { ...reading, triedAtMs: nowMs, gap: classifyFailure(error) }

    // Many VMs have the option without the agent. Proxmox says the same of an agent that has stopped, so only an earlier answer tells them apart.
    const isNotRunning = error instanceof PveError && error.text.startsWith('QEMU guest agent is not running')
    const isNotInstalled = isNotRunning && reading.readAtMs === 0
    return { ...failed, hasNothingToRead: isNotInstalled ? true : undefined }
  }
}

function classifyFailure(error: unknown): Gap {
  if (isTimeout(error)) return 'late'
  if (error instanceof BadReply) return 'no-figures'
  if (!(error instanceof PveError)) return 'silent-agent'

  if (error.nodeUnreachable) return 'unread-node'
  if (error.status === 403) return error.text.includes('VM.Monitor') ? 'old-proxmox' : 'privilege'
  if (error.text.startsWith('No QEMU guest agent configured')) return 'no-agent'
  return /^VM \d+ is not running/.test(error.text) ? 'not-running' : 'silent-agent'
}
