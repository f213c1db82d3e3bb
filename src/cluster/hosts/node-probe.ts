/**
 * Asks a node itself whether it is still on.
 *
 * A node that shuts down answers some calls with 500, then resets and refuses connections, and only then stops
 * answering. So an error or a refused connection shows that the machine runs. A timeout proves nothing, since it may
 * only have lost its network: only its BMC, the management controller of a server, can say that a node is off.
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

/** A node loses its network before it has written everything and switched off. */
const powerOffTimeoutMs = 60_000

export const isCertificateError = (error: unknown): boolean =>
  error instanceof CertificateMismatch || error instanceof CertificateUntrusted

/** What a failed read shows of the node that it was meant for. @throws the error, if it is no failed read */
export function interpretFailure(error: unknown): LivenessFacts['api'] {
  if (error instanceof Unreachable) return error.attempts.some(({ cause }) => isRefusal(cause)) ? 'refuses' : 'silent'

  if (error instanceof PveError && error.nodeUnreachable) {
    return /connection refused|certificate verify failed/i.test(error.reason) ? 'refuses' : 'silent'
  }
  if (error instanceof PveError || error instanceof BadReply) return 'answers'
  if (isCertificateError(error)) return 'refuses'
  throw error
}

/** A name with several addresses gives an error for each. */
function isRefusal(cause: unknown): boolean {
  if (cause instanceof AggregateError) return cause.errors.some(isRefusal)
  return cause instanceof Error && 'code' in cause && cause.code === 'ECONNREFUSED'
}

export interface ProbeOptions extends RequestOptions {
  /** A battery is running down, and a node that hangs would cost 10 s more for each probe. */
  isHurried?: boolean
}

/** With `onlyNode`, silence is taken as a sign that the node is off, so a slow one is waited for. */
export const sendProbe = <T>(
  read: (options: RequestOptions) => Promise<T>,
  { isHurried, ...options }: ProbeOptions = {},
): Promise<T> => (isHurried || options.onlyNode === undefined ? read(options) : askAgainIfSlow(read, options))

/** The uptime, in seconds, is there if the read has succeeded. */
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

/** Waits for the BMC of a silent node to report it off. Without a BMC that answers, its power is unknown. */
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

/** Whether no other node answers Quorum: without this one nobody could see the cluster. */
export async function isOnlyWayIn(proxmox: ProxmoxPort, node: string, signal: AbortSignal): Promise<boolean> {
  const { members } = await proxmox.clusterStatus({ avoid: [node], signal })
  if (members.some(({ name, local }) => local && name !== node)) return false

  // This is slow, since it waits for every node, so it is only asked when no other node answered the first question.
  const reachable = await proxmox.reachableNodes({ signal })
  return reachable.every((name) => name === node)
}
