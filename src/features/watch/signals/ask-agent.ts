/**
 * Pings QEMU guest agents to see whether their VMs are responding. It tracks which nodes have a request in flight, so
 * that the caller can keep to one per node.
 *
 * That limit matters because an unresponsive agent blocks one of its node's three API workers for 3 s. Before Proxmox
 * VE 9, a ping needs the `VM.Monitor` privilege, which Quorum doesn't have, so we don't ping the VMs on such nodes.
 */

import { guestAgentPermission } from '../../../cluster/guests/network.ts'
import { observe } from '../../../core/observed.ts'
import { readAgentFault } from '../../../proxmox/errors/faults.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import type { SignalOutcome } from './signals.ts'

/** How long we cache a node's version, and thus how long it can take us to notice an upgrade. */
const versionMaxAgeMs = 3600_000
const versionRetryMs = 60_000

interface NodeSupport {
  verdict: 'supported' | 'old-proxmox' | 'api-error'
  validUntilMs: number
}

export class AgentAsker {
  readonly #proxmox: Pick<Proxmox, 'nodeVersion' | 'pingAgent'>
  readonly #supportByNode = new Map<string, NodeSupport>()
  readonly #busyNodes = new Set<string>()

  constructor(proxmox: Pick<Proxmox, 'nodeVersion' | 'pingAgent'>) {
    this.#proxmox = proxmox
  }

  isBusy = (node: string): boolean => this.#busyNodes.has(node)

  /** Returns whether the node supports pings, or `unread` if `readVersion` wasn't called for it recently enough. */
  getSupport(node: string, nowMs: number): NodeSupport['verdict'] | 'unread' {
    const support = this.#supportByNode.get(node)
    return support && nowMs < support.validUntilMs ? support.verdict : 'unread'
  }

  async readVersion(node: string, nowMs: number): Promise<void> {
    const version = await this.#runAsBusy(node, () => observe(this.#proxmox.nodeVersion(node, { wait: 'routine' })))
    if (!version.isKnown) {
      this.#supportByNode.set(node, { verdict: 'api-error', validUntilMs: nowMs + versionRetryMs })
      return
    }

    // `since` is the first major version of Proxmox VE (9) in which our token may ping agents.
    const verdict = Number.parseInt(version.value, 10) >= guestAgentPermission.since ? 'supported' : 'old-proxmox'
    this.#supportByNode.set(node, { verdict, validUntilMs: nowMs + versionMaxAgeMs })
  }

  async ask(vm: GuestRef): Promise<SignalOutcome> {
    // Don't send the request through an old node, which would check the privilege by the rules of its own version.
    const avoid = [...this.#supportByNode].flatMap(([node, { verdict }]) => (verdict === 'old-proxmox' ? node : []))
    try {
      await this.#runAsBusy(vm.node, () => this.#proxmox.pingAgent(vm, { wait: 'routine', avoid }))
      return 'answer'
    } catch (error) {
      return classifyFailure(error)
    }
  }

  async #runAsBusy<T>(node: string, request: () => Promise<T>): Promise<T> {
    this.#busyNodes.add(node)
    try {
      return await request()
    } finally {
      this.#busyNodes.delete(node)
    }
  }
}

/**
 * Classifies a failed ping. It only counts as a `miss` if Proxmox says that the agent isn't running, because a timeout
 * could just as well be caused by the node or the network.
 */
function classifyFailure(error: unknown): SignalOutcome {
  const fault = readAgentFault(error)
  if (fault === 'agent-not-running') return 'miss'
  return fault === 'vm-not-running' || fault === 'other' ? 'api-error' : fault
}
