/**
 * Checks whether a node is still powered on, by sending a request to the node itself.
 *
 * A node that is shutting down first answers some requests with 500, then resets and refuses connections, and only then
 * stops responding. So an error or a refused connection proves that the machine is still running. A timeout proves
 * nothing, since the node may only have lost its network. Only its BMC (a server's management controller) can confirm
 * that it's off.
 */
import { judgeLiveness, type Liveness, type LivenessFacts } from '../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'
import {
  BadReply,
  CertificateMismatch,
  CertificateUntrusted,
  PveError,
  Unreachable,
} from '../../proxmox/errors/errors.ts'
import { askAgainIfSlow } from '../../proxmox/http/ask-again.ts'
import type { RequestOptions } from '../../proxmox/http/engine.ts'

/**
 * How long to wait for a silent node to power off. It loses its network before it has finished writing to its disks.
 */
const powerOffTimeoutMs = 60_000

export const isCertificateError = (error: unknown): boolean =>
  error instanceof CertificateMismatch || error instanceof CertificateUntrusted

/**
 * Returns what a failed request says about its node: it `answers` with an error, `refuses` connections, or is `silent`.
 * @throws the error itself if it isn't a request failure
 */
export function interpretFailure(error: unknown): LivenessFacts['api'] {
  if (error instanceof Unreachable) return error.attempts.some(({ cause }) => isRefusal(cause)) ? 'refuses' : 'silent'

  // Another node tried to forward the request, and its message tells us how the connection failed.
  if (error instanceof PveError && error.nodeUnreachable) {
    return /connection refused|certificate verify failed/i.test(error.reason) ? 'refuses' : 'silent'
  }
  if (error instanceof PveError || error instanceof BadReply) return 'answers'
  if (isCertificateError(error)) return 'refuses'
  throw error
}

/** Returns whether the connection was refused. A host name with several addresses yields one error per address. */
function isRefusal(cause: unknown): boolean {
  if (cause instanceof AggregateError) return cause.errors.some(isRefusal)
  return cause instanceof Error && 'code' in cause && cause.code === 'ECONNREFUSED'
}

export interface ProbeOptions extends RequestOptions {
  /**
   * Don't retry after a timeout. Used when a UPS battery is draining, as a hanging node would add 10 s to each probe.
   */
  isHurried?: boolean
}

/**
 * Runs `read`. If it's aimed at one specific node (`onlyNode`) and times out, retries once with a longer timeout,
 * because callers take silence as a sign that the node is off.
 */
export const sendProbe = <T>(
  read: (options: RequestOptions) => Promise<T>,
  { isHurried, ...options }: ProbeOptions = {},
): Promise<T> => (isHurried || options.onlyNode === undefined ? read(options) : askAgainIfSlow(read, options))

/** Requests the node's status and returns how it responded. Includes the uptime in seconds if the request succeeded. */
export async function askNode(
  proxmox: ProxmoxPort,
  node: string,
  options?: ProbeOptions,
): Promise<Pick<LivenessFacts, 'api'> & { uptime?: number }> {
  try {
    const { uptime } = await sendProbe((request) => proxmox.hostStatus(node, request), options)
    return { api: 'answers', uptime }
  } catch (error) {
    return { api: interpretFailure(error) }
  }
}

/**
 * Waits for the BMC of an unresponsive node to report that it's off. Returns `has-power` if it's still on after the
 * timeout, and `unknown` if the node has no Redfish BMC or the BMC doesn't respond.
 */
export async function waitForPowerOff(
  { powerDevices, pollUntil }: Pick<RunContext<unknown, WorkerStrings>, 'powerDevices' | 'pollUntil'>,
  node: string,
  timeoutMs = powerOffTimeoutMs,
): Promise<Liveness | 'has-power'> {
  if (powerDevices.powerControl(node).restore !== 'redfish') return 'unknown'

  const readSettledPower = async () => {
    const power = await powerDevices.readPower(node)
    return power === 'off' || power === 'unknown' ? judgeLiveness({ api: 'silent', power }) : undefined
  }
  return (await pollUntil(readSettledPower, { intervalMs: 1000, timeoutMs })) ?? 'has-power'
}

/** Returns whether no other node responds to us, so that we would lose access to the cluster without this one. */
export async function isOnlyWayIn(proxmox: ProxmoxPort, node: string, signal: AbortSignal): Promise<boolean> {
  // `avoid` tries this node last, and `local` marks the member that handled the request.
  const { members } = await proxmox.clusterStatus({ avoid: [node], signal })
  if (members.some(({ name, local }) => local && name !== node)) return false

  // This waits for every node and is slow, so we only do it if no other node answered the first request.
  const reachable = await proxmox.reachableNodes({ signal })
  return reachable.every((name) => name === node)
}
