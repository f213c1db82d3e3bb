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
const quickPhaseMs = 60_000

/**
 * Waits until `look` returns something, and returns false if it does not in time. Only a refusal ends the wait early: Ceph
 * does not answer during an election, and a wait of hours must outlast a restart of the API.
 */
export async function waitFor<T>(
  { until }: Pick<StepContext<never>, 'until'>,
  withinMs: number,
  look: () => Promise<T | false | undefined>,
): Promise<T | false> {
  async function tryLook(): Promise<T | undefined> {
    try {
      return (await look()) || undefined
    } catch (error) {
      if (error instanceof Refused) throw error
      return undefined
    }
  }
  const early = await until(tryLook, { everyMs: 1000, withinMs: quickPhaseMs })
  return early ?? (await until(tryLook, { everyMs: 5000, withinMs: withinMs - quickPhaseMs })) ?? false
}

/** Undefined while the monitors do not answer. */
export async function readStatus(proxmox: Proxmox, node: string): Promise<CephStatus | undefined> {
  const ceph = await proxmox.cephState(node)
  return ceph.state === 'running' ? ceph.status : undefined
}

/** Without a manager, or for a stale placement group, the state is only the last one known. */
export const areAllPgs = (status: CephStatus | undefined, state: 'active' | 'clean'): boolean =>
  status?.hasActiveManager === true &&
  status.pgStates.every(({ states }) => states.includes(state) && !states.includes('stale'))
