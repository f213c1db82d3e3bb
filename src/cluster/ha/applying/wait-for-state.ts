/**
 * Waits until high availability (HA) has brought guests into the state that a job has requested for them.
 *
 * Proxmox returns no task for such a request. The HA manager acts on it in its next round, so we poll the HA status.
 */
import { isHaMoving } from '../../../core/evidence/ha-protection.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { MoveRetries } from '../../guests/stranded/move-retries.ts'

/** The HA manager runs every 10 s, and a guest may take a minute to stop. */
const polling = { intervalMs: 1000, timeoutMs: 180_000 }

/** The states that a job can wait for. `gone` means that HA no longer lists the guest. */
export const wantedStates = ['started', 'stopped', 'enabled', 'disabled', 'ignored', 'gone'] as const
export type WantedState = (typeof wantedStates)[number]

export interface NamedGuest {
  /** The guest's HA ID, such as `vm:100`. */
  sid: string
  name: string
}

/** A guest's entry in the HA status. If HA doesn't list the guest, its `state` is `gone` and it has no `node`. */
interface GuestStatus extends NamedGuest {
  vmid: number
  state: string
  node: string | undefined
}

export interface GuestProgress extends GuestStatus {
  /**
   * - `applied`: the guest is in the wanted state.
   * - `pending`: HA is still working on it.
   * - `failed`: HA has given up, and put the guest into its `error` state.
   * - `cannot-migrate`: HA wants to move the guest to a preferred node before starting it, and that keeps failing.
   */
  progress: 'applied' | 'pending' | 'failed' | 'cannot-migrate'
}

/** Polls until no guest is `pending` or the time is up, and returns how far each guest has got. */
export async function waitForHaState(
  { proxmox, pollUntil }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'pollUntil'>,
  guests: readonly NamedGuest[],
  wanted: WantedState,
): Promise<GuestProgress[]> {
  const tracker = new ProgressTracker(proxmox, wanted, await readStatuses(proxmox, guests))

  async function readIfSettled(): Promise<GuestProgress[] | undefined> {
    const latest = await tracker.read()
    return latest.some((guest) => guest.progress === 'pending') ? undefined : latest
  }
  return (await pollUntil(readIfSettled, polling)) ?? tracker.read()
}

/** Judges the guests' progress by comparing the HA status with what it showed earlier. */
class ProgressTracker {
  readonly #proxmox: ProxmoxPort
  readonly #wanted: WantedState
  readonly #initial: readonly GuestStatus[]
  readonly #retries = new MoveRetries()
  /** The guests whose migration HA has had to repeat. It does so forever, so there is no point in waiting for them. */
  readonly #unmovableSids = new Set<string>()

  constructor(proxmox: ProxmoxPort, wanted: WantedState, initial: readonly GuestStatus[]) {
    this.#proxmox = proxmox
    this.#wanted = wanted
    this.#initial = initial
  }

  async read(): Promise<GuestProgress[]> {
    const entries = await this.#proxmox.haStatus()
    const guests = this.#initial.map((initial): GuestProgress => {
      const current = findStatus(entries, initial)
      return { ...current, progress: classifyProgress(this.#wanted, initial.state, current.state) }
    })

    const pending = guests.filter((guest) => guest.progress === 'pending')
    await this.#noteFailedMigrations(pending)
    for (const guest of pending) {
      if (this.#unmovableSids.has(guest.sid)) guest.progress = 'cannot-migrate'
    }
    return guests
  }

  async #noteFailedMigrations(pending: readonly GuestStatus[]): Promise<void> {
    const isMigratingBeforeStart = this.#wanted === 'started' && pending.some((guest) => isHaMoving(guest.state))
    if (!isMigratingBeforeStart) return

    const manager = await this.#proxmox.managerStatus()
    for (const { sid } of pending) {
      if (this.#retries.isRetrying(sid, manager)) this.#unmovableSids.add(sid)
    }
  }
}

/** Returns whether HA has applied the wanted state, given the guest's HA state at the start of the wait and now. */
export function classifyProgress(
  wanted: WantedState,
  initialState: string,
  currentState: string,
): 'applied' | 'pending' | 'failed' {
  // Proxmox treats `enabled` as an alias for `started`.
  if (currentState === (wanted === 'enabled' ? 'started' : wanted)) return 'applied'
  // Only a new `error` is a failure. A guest that is being disabled to clear an earlier error stays in `error` until
  // the HA manager's next run.
  return currentState === 'error' && initialState !== 'error' ? 'failed' : 'pending'
}

async function readStatuses(proxmox: ProxmoxPort, guests: readonly NamedGuest[]): Promise<GuestStatus[]> {
  const entries = await proxmox.haStatus()
  return guests.map((guest) => findStatus(entries, guest))
}

function findStatus(entries: Awaited<ReturnType<ProxmoxPort['haStatus']>>, { sid, name }: NamedGuest): GuestStatus {
  // Proxmox calls a guest in the HA status a service.
  const service = entries.find((entry) => entry.type === 'service' && entry.sid === sid)
  return { sid, name, vmid: vmidOfSid(sid), state: service?.state ?? 'gone', node: service?.node }
}
