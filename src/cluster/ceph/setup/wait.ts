/**
 * Waits for Ceph to show the result of a job step. Proxmox's task often ends seconds before that, and Ceph does not
 * answer at all while its monitors elect a leader. Nothing here is stored, so after a crash a wait starts again from
 * zero.
 */
import { UserError } from '../../../core/errors.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'

/** The context of a worker that has at least these steps. */
export type StepContext<Step extends string> = Omit<
  RunContext<{ hasRoot: boolean }, Omit<WorkerStrings, 'steps'> & { steps: Record<Step, string> }>,
  'translate'
>

/** How long a daemon may take to join after its task has ended. */
export const startTimeoutMs = 180_000
/** Ceph is asked every second for this long, and less often afterwards. */
const quickPhaseMs = 60_000

/**
 * Waits until `probe` returns something, and returns false if it does not in time. Only a `UserError` ends the wait early: Ceph
 * does not answer during an election, and a wait of hours must outlast a restart of the API.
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

  const earlyResult = await pollUntil(tryProbe, { intervalMs: 1000, timeoutMs: quickPhaseMs })
  return earlyResult ?? (await pollUntil(tryProbe, { intervalMs: 5000, timeoutMs: timeoutMs - quickPhaseMs })) ?? false
}

/** Reads the status of Ceph. There is none while the monitors do not answer. */
export async function readStatus(proxmox: Proxmox, node: string): Promise<CephStatus | undefined> {
  const ceph = await proxmox.cephState(node)
  return ceph.state === 'running' ? ceph.status : undefined
}

/** Without a manager, or for a stale placement group, the state is only the last one known. */
export const areAllPgs = (status: CephStatus | undefined, state: 'active' | 'clean'): boolean =>
  status?.hasActiveManager === true &&
  status.pgStates.every(({ states }) => states.includes(state) && !states.includes('stale'))
