/**
 * Asks QEMU guest agents whether they run, with at most one open request for each node.
 *
 * An agent that is silent blocks one of its node's three API workers for 3 s. Before Proxmox VE 9 the question needs
 * `VM.Monitor`, which Quorum does without, so the VMs of such a node are not asked.
 */
import { guestAgentPermission } from '../../../cluster/guests/network.ts'
import { observe } from '../../../core/observed.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import type { SignalOutcome } from './signals.ts'

/** A node that is upgraded is noticed within this time. */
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

  /** It is `unread` until `readVersion` has been called, and again when that is too long ago. */
  getSupport(node: string, nowMs: number): NodeSupport['verdict'] | 'unread' {
    const support = this.#supportByNode.get(node)
    return support && nowMs < support.validUntilMs ? support.verdict : 'unread'
  }

  async readVersion(node: string, nowMs: number): Promise<void> {
    const version = await this.#occupy(node, () => observe(this.#proxmox.nodeVersion(node, { wait: 'routine' })))
    if (!version.isKnown) {
      this.#supportByNode.set(node, { verdict: 'api-error', validUntilMs: nowMs + versionRetryMs })
      return
    }

    const verdict = Number.parseInt(version.value, 10) >= guestAgentPermission.since ? 'supported' : 'old-proxmox'
    this.#supportByNode.set(node, { verdict, validUntilMs: nowMs + versionMaxAgeMs })
  }

  async ask(vm: GuestRef): Promise<SignalOutcome> {
    // The node that takes a request checks the privilege too, by the rules of its own version.
    const avoid = [...this.#supportByNode].flatMap(([node, { verdict }]) => (verdict === 'old-proxmox' ? node : []))
    try {
      await this.#occupy(vm.node, () => this.#proxmox.pingAgent(vm, { wait: 'routine', avoid }))
      return 'answer'
    } catch (error) {
      return classifyFailure(error)
    }
  }

  async #occupy<T>(node: string, request: () => Promise<T>): Promise<T> {
    this.#busyNodes.add(node)
    try {
      return await request()
    } finally {
      this.#busyNodes.delete(node)
    }
  }
}

/** Only Proxmox's own word for a silent agent is a miss. A timeout may as well be the node's or the network's. */
function classifyFailure(error: unknown): SignalOutcome {
  if (!(error instanceof PveError)) return 'api-error'
  if (error.status === 403) return error.text.includes('VM.Monitor') ? 'old-proxmox' : 'privilege'
  if (error.text.startsWith('No QEMU guest agent configured')) return 'no-agent'
  return error.text.startsWith('QEMU guest agent is not running') ? 'miss' : 'api-error'
}
