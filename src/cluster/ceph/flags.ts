/** Sets and clears Ceph's cluster-wide flags, such as `noout`, from within a job. */
import type { ChangeRequest } from '../../core/step-runner.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { ProxmoxWriter } from '../../proxmox/port.ts'

/** Builds the change that sets or clears a Ceph flag, for a worker to pass to `step.change`. */
export function buildFlagChange(
  proxmox: ProxmoxWriter,
  flag: string,
  action: 'set' | 'unset',
  options?: CallOptions,
): ChangeRequest {
  const value = action === 'set'
  return {
    call: `PUT /cluster/ceph/flags/${flag}`,
    id: `${flag}=${Number(value)}`,
    isDone: async () => (await proxmox.cephFlags(options)).includes(flag) === value,
    send: () => proxmox.setCephFlag(flag, value, options),
  }
}
