/**
 * Polling helpers for jobs that wait for Ceph to show the result of a step.
 *
 * Proxmox's task often finishes seconds before the result appears, and Ceph doesn't respond at all while its monitors
 * elect a leader. Nothing here is stored, so after a crash a wait restarts with its full timeout.
 */
import { UserError } from '../../../core/errors.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'

/** The job context of any worker that has at least these steps. */
export type StepContext<Step extends string> = Omit<
  RunContext<{ hasRoot: boolean }, Omit<WorkerStrings, 'steps'> & { steps: Record<Step, string> }>,
  'translate'
>

/** The timeout for short Ceph waits, such as for a daemon to join the cluster after its task has finished. */
export const startTimeoutMs = 180_000
const fastPollingMs = 60_000

/**
 * Polls `probe` until it returns a truthy value, and returns that value, or `false` on timeout. Polls every second for
 * the first minute, then every 5 seconds.
 *
 * Ignores all errors except `UserError`, because Ceph doesn't respond during an election and an hours-long wait must
 * survive API restarts.
 */
export async function waitForCeph<T>(
  { pollUntil }: Pick<StepContext<never>, 'pollUntil'>,
  timeoutMs: number,
  probe: () => Promise<T | false | undefined>,
): Promise<T | false> {
  async function tryProbe(): Promise<T | undefined> {
    try {
      return (await probe()) || undefined
    } catch (error) {
      if (error instanceof UserError) throw error
      return undefined
    }
  }

  const earlyResult = await pollUntil(tryProbe, { intervalMs: 1000, timeoutMs: fastPollingMs })
  return earlyResult ?? (await pollUntil(tryProbe, { intervalMs: 5000, timeoutMs: timeoutMs - fastPollingMs })) ?? false
}

/** Reads Ceph's status. Returns `undefined` if Ceph isn't running, for example while the monitors don't respond. */
export async function readStatus(proxmox: Proxmox, node: string): Promise<CephStatus | undefined> {
  const ceph = await proxmox.cephState(node)
  return ceph.state === 'running' ? ceph.status : undefined
}

/**
 * Returns whether all placement groups are in `state`. Returns false if there is no manager or a group is stale,
 * because Ceph then only reports the last known state.
 */
export const areAllPgs = (status: CephStatus | undefined, state: 'active' | 'clean'): boolean =>
  status?.hasActiveManager === true &&
  status.pgStates.every(({ states }) => states.includes(state) && !states.includes('stale'))
