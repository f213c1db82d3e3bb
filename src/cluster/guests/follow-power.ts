/**
 * The waits around a power task: for HA to finish moving a guest before it is stopped, for HA to carry out a request,
 * and for a rebooted guest to start again. These waits only read, so they are safe to repeat after a crash.
 */
import { isHaMoving, mayHaStart } from '../../core/evidence/ha-protection.ts'
import { bestEffort } from '../../core/observed.ts'
import type { RunContext } from '../../core/worker.ts'
import type { Guest, GuestRef, ManagerStatus, Proxmox } from '../../proxmox/port.ts'
import { readStartError } from '../../proxmox/tasks/task-error.ts'
import { disarmedState, sidOf } from './ha-state.ts'
import { type PowerAction, stateAfter } from './power-actions.ts'
import { type ConditionReading, isInTransition, judgeState, readCondition } from './read-condition.ts'
import { MoveRetries } from './stranded/move-retries.ts'

/** How long to wait for HA to act. The HA manager and the node's HA service each work in 10-second rounds. */
const haTimeoutMs = 180_000
/** How long to wait for the node to start the guest again after the reboot task has finished. */
const rebootTimeoutMs = 60_000

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'pollUntil'>

interface HaRequest {
  vmid: number
  action: PowerAction
  /** How long the guest may take to shut down. */
  timeoutSeconds?: number | undefined
}

/**
 * How the wait for HA ended. A `reading` is the guest's last known state. `late` means that our wait timed out, but HA
 * may still act. `dropped` means that HA will not act on a stop, because it began to move the guest first.
 * `disarmed` means that HA has stored a start, and won't carry it out until it is armed. `move-fails` means that
 * HA wants to start the guest on another node, and keeps failing to move it there.
 */
type HaRequestEnd =
  | { kind: 'settled'; reading: ConditionReading; node: string }
  | { kind: 'dropped' }
  | { kind: 'move-fails'; node: string }
  | { kind: 'disarmed'; reading: ConditionReading }
  | { kind: 'given-up'; startError: string }
  | { kind: 'late'; reading: ConditionReading | undefined; startError: string | undefined }

/** `left-to-ha` means that the guest has shut down, and that HA is responsible for starting it. */
type RebootEnd =
  | { kind: 'started'; reading: ConditionReading }
  | { kind: 'left-to-ha' }
  | { kind: 'start-failed'; startError: string }
  | { kind: 'timed-out' }

/** Reads the HA manager's status, which needs a privilege that a token for power commands may not have. */
const readManager = (proxmox: Pick<Proxmox, 'managerStatus'>): Promise<ManagerStatus | undefined> =>
  bestEffort(proxmox.managerStatus(), 'a move that keeps failing then ends with the timeout')

/**
 * Waits until HA is no longer moving the guest, or until the timeout. The HA manager accepts a stop during a move, but
 * forgets it when the move ends, and leaves the guest running on its new node. Returns `fails` if HA keeps repeating
 * the move, which then never ends.
 */
export async function waitForHaMove(
  { proxmox, pollUntil }: Context,
  vmid: number,
): Promise<'ended' | 'fails' | 'late'> {
  const retries = new MoveRetries()
  const findEnd = async () => {
    const guest = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
    if (!guest || !isHaMoving(guest.haState)) return 'ended'
    return retries.isRetrying(sidOf(guest), await readManager(proxmox)) ? 'fails' : undefined
  }
  return (await pollUntil(findEnd, { intervalMs: 2000, timeoutMs: haTimeoutMs })) ?? 'late'
}

/**
 * Waits until HA has carried out a request, or until it is clear that HA won't do so for now.
 * @param sinceSeconds when the job's task started. Earlier failed starts are ignored.
 */
export async function followHaRequest(
  { proxmox, pollUntil }: Context,
  request: HaRequest,
  sinceSeconds: number,
): Promise<HaRequestEnd> {
  const watch = new HaRequestWatch(proxmox, request, sinceSeconds)
  const timeoutMs = haTimeoutMs + (request.timeoutSeconds ?? 0) * 1000

  const end = await pollUntil(() => watch.findEnd(), { intervalMs: 2000, timeoutMs })
  return end ?? { kind: 'late', reading: watch.latestReading, startError: watch.startError }
}

/** Checks HA's progress with a request, and remembers what it has seen in case the wait times out. */
class HaRequestWatch {
  readonly #proxmox: Proxmox
  readonly #request: HaRequest
  readonly #sinceSeconds: number
  readonly #retries = new MoveRetries()
  latestReading: ConditionReading | undefined
  /** The latest error of a failed start. It is kept if HA moves the guest to a node where no start has failed. */
  startError: string | undefined

  constructor(proxmox: Proxmox, request: HaRequest, sinceSeconds: number) {
    this.#proxmox = proxmox
    this.#request = request
    this.#sinceSeconds = sinceSeconds
  }

  /** Reads the guest once. Returns `undefined` if HA hasn't finished yet. */
  async findEnd(): Promise<HaRequestEnd | undefined> {
    const { vmid, action } = this.#request
    // Look up the guest's node each time, because HA may start it on a different one.
    const guest = (await this.#proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
    if (!guest) return undefined

    return stateAfter[action] === 'running' ? this.#findStartEnd(guest) : this.#findStopEnd(guest)
  }

  async #findStartEnd(guest: Guest): Promise<HaRequestEnd | undefined> {
    // Use `readCondition`, which checks the guest's start task as well as its status. The status alone isn't enough,
    // because a VM that hangs while starting reports `running`.
    const reading = await readCondition(this.#proxmox, guest)
    this.latestReading = reading
    if (hasStartEnded(reading)) return { kind: 'settled', reading, node: guest.node }
    if (reading.condition !== 'stopped') return undefined

    this.startError = (await readStartError(this.#proxmox, guest, this.#sinceSeconds)) ?? this.startError
    // Only report a failed start once HA has put the guest in the `error` state. Until then, HA retries the start,
    // possibly on another node.
    if (this.startError !== undefined && guest.haState === 'error')
      return { kind: 'given-up', startError: this.startError }

    if (isHaMoving(guest.haState) && this.#retries.isRetrying(sidOf(guest), await readManager(this.#proxmox)))
      return { kind: 'move-fails', node: guest.node }

    // Stop waiting if HA is disarmed, because it only starts the guest after `ha arm`. That command is queued behind
    // this job, so waiting would just delay it. A guest is also in `freeze` while its node reboots, but that
    // ends by itself.
    if (guest.haState === 'freeze' && (await this.#isDisarmed())) return { kind: 'disarmed', reading }
    return undefined
  }

  async #findStopEnd(guest: Guest): Promise<HaRequestEnd | undefined> {
    const reading = judgeState(await this.#proxmox.guestState(guest))
    this.latestReading = reading
    if (reading.condition !== 'stopped') return isHaMoving(guest.haState) ? { kind: 'dropped' } : undefined

    // The guest is off, but keep waiting until the HA manager has finished with the stop too. Until then it may start
    // the guest again, or, in the state `request_stop`, drop the user's next request for it.
    if (mayHaStart(guest.haState) || guest.haState === 'request_stop') return undefined
    return { kind: 'settled', reading, node: guest.node }
  }

  async #isDisarmed(): Promise<boolean> {
    const entries = await bestEffort(this.#proxmox.haStatus(), 'the job then keeps waiting for HA', [])
    return disarmedState({ entries }) !== undefined
  }
}

/**
 * Waits for the guest to start again after its reboot task.
 * @param sinceSeconds when the reboot task started
 */
export async function followReboot(
  { proxmox, pollUntil }: Context,
  guest: GuestRef,
  sinceSeconds: number,
): Promise<RebootEnd> {
  const polling = { intervalMs: 1000, timeoutMs: rebootTimeoutMs }
  const end = await pollUntil(() => findRebootEnd(proxmox, guest, sinceSeconds), polling)
  return end ?? { kind: 'timed-out' }
}

/** Reads the guest once. Returns `undefined` if it is still rebooting. */
async function findRebootEnd(proxmox: Proxmox, guest: GuestRef, sinceSeconds: number): Promise<RebootEnd | undefined> {
  const { uptime, haManaged } = await proxmox.guestState(guest)
  // An uptime that reaches back to before the task means that the guest hasn't restarted yet.
  const isOldProcess = uptime > (await proxmox.nodeTime(guest.node)) - sinceSeconds
  if (isOldProcess) return undefined

  const reading = await readCondition(proxmox, guest)
  if (reading.condition !== 'stopped') return hasStartEnded(reading) ? { kind: 'started', reading } : undefined
  if (haManaged) return { kind: 'left-to-ha' }

  const startError = await readStartError(proxmox, guest, sinceSeconds)
  return startError === undefined ? undefined : { kind: 'start-failed', startError }
}

/** Returns whether a guest has finished starting, whether or not it now works. */
const hasStartEnded = (reading: ConditionReading): boolean =>
  reading.condition !== 'stopped' && reading.condition !== 'unknown' && !isInTransition(reading)
