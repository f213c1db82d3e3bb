/**
 * Hands privileged Proxmox clients to workers. A worker gets the `root@pam` client, or the client for managing access,
 * only if it declares that it needs it. Otherwise it gets a placeholder that throws on use.
 */
import { isForAccess, isForRoot } from '../../core/permissions.ts'
import type { ProxmoxAccessPort, ProxmoxRootPort } from '../../core/ports.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { RunOptions } from './run-options.ts'

export function grantRoot(request: JobRequest, { record, ports }: RunOptions): ProxmoxRootPort {
  if (isForRoot(request) && ports.root) return ports.root
  return unavailablePort(`${record.worker} does not declare that it needs root`)
}

export function grantAccess(request: JobRequest, { record, ports }: RunOptions): ProxmoxAccessPort {
  if (!isForAccess(request.worker)) return unavailablePort(`${record.worker} does not declare that it changes rights`)
  return ports.access ?? unavailablePort('this process has no token for managing access')
}

/** Returns a placeholder for a client that the worker may not use. Using it is a bug, so any property access throws. */
function unavailablePort<T extends object>(reason: string): T {
  const throwUnavailable = () => {
    throw new Error(reason)
  }
  return new Proxy({} as T, { get: throwUnavailable })
}
