/** A worker gets root's connection, or the token for managing access, only if it declares that it needs it. */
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

/** Stands in for rights that a worker does not have. Any use of it is a bug and throws. */
function unavailablePort<T extends object>(reason: string): T {
  const refuse = () => {
    throw new Error(reason)
  }
  return new Proxy({} as T, { get: refuse })
}
