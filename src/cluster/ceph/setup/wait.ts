/** Waits for Ceph to show the result of a step of a job. */
import { Refused } from '../../../core/errors.ts'
import type { RunContext, WorkerWords } from '../../../core/worker.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'

/** The context of a worker that has at least these steps. */
export type StepContext<Step extends string> = Omit<
  RunContext<{ hasRoot: boolean }, Omit<WorkerWords, 'steps'> & { steps: Record<Step, string> }>,
  'say'
>

/** How long a daemon may take to join after its task has ended. */
export const startsWithinMs = 180_000
/** Ceph is asked every second for this long, and less often afterwards. */
const quickPhaseMs = 60_000

/**
 * Waits until `probe` returns something, and returns false if it does not in time. Only a refusal ends the wait early: Ceph
 * does not answer during an election, and a wait of hours must outlast a restart of the API.
 */
export async function waitFor<T>(
  { until }: Pick<StepContext<never>, 'until'>,
  withinMs: number,
  probe: () => Promise<T | false | undefined>,
): Promise<T | false> {
  async function tryProbe(): Promise<T | undefined> {
    try {
      return (await probe()) || undefined
    } catch (error) {
      if (error instanceof Refused) throw error
      return undefined
    }
  }

  const earlyResult = await until(tryProbe, { everyMs: 1000, withinMs: quickPhaseMs })
  return earlyResult ?? (await until(tryProbe, { everyMs: 5000, withinMs: withinMs - quickPhaseMs })) ?? false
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
