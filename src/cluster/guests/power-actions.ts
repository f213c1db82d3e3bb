/**
 * Lists the power actions of a guest, such as `start` and `stop`, and checks whether one can work in the guest's
 * current state. If it can't, the error suggests an action that would, such as `vm resume` for a paused VM.
 */
import { UserError } from '../../core/errors.ts'
import type { GuestCondition } from '../../core/evidence/guest-condition.ts'
import { isHaMoving, mayHaStart } from '../../core/evidence/ha-protection.ts'
import { type GuestFacts, refuseLocked } from './guest.ts'
import { powerError } from './power-texts.ts'

/** The state that a guest should be in after each action. */
export const stateAfter = {
  start: 'running',
  stop: 'stopped',
  shutdown: 'stopped',
  reboot: 'running',
  reset: 'running',
  suspend: 'paused',
  resume: 'running',
} as const
export type PowerAction = keyof typeof stateAfter

/**
 * Actions that we only allow for VMs. Proxmox can't reset containers, and its support for pausing them is experimental.
 */
const vmOnlyActions: readonly PowerAction[] = ['reset', 'suspend', 'resume']

/**
 * Throws a `UserError` if Proxmox would reject the action, or would return OK and do nothing. `withAlreadyDone` marks
 * the errors where the guest is already in the requested state, so that a batch of commands treats them as done.
 */
export function refuseImpossible(action: PowerAction, facts: GuestFacts, condition: GuestCondition): void {
  const { guest, state, config, called } = facts
  const { name, vmid } = guest
  const { status } = state
  const isPaused = condition === 'paused'
  const isFrozen = condition === 'frozen'

  if (guest.kind === 'lxc' && vmOnlyActions.includes(action)) throw powerError('is-container', { name, vmid })
  if (guest.template) throw powerError('is-template', { name, called })
  // Reject every action except `start` if the guest is stopped. A stop is still needed if HA is about to start it.
  const isStop = stateAfter[action] === 'stopped'
  if (status === 'stopped' && action !== 'start') {
    if (guest.backup) throw new UserError('guest-in-backup', { vmid })

    const refusal = new UserError('not-running', { vmid })
    if (!isStop) throw refusal
    // Mark a stop or shutdown as already done, so that a batch of commands continues.
    if (!mayHaStart(guest.haState)) throw refusal.withAlreadyDone()
    if (!state.haManaged) throw refusal
  }
  // Reject every action except `stop`, `reset` and `resume` if the guest is paused, or frozen by an I/O error.
  // Pausing a guest that is already paused counts as done.
  if (isPaused && action === 'suspend') throw powerError('is-paused', { name, vmid }).withAlreadyDone()
  if (isPaused && !['stop', 'reset', 'resume'].includes(action)) throw powerError('is-paused', { name, vmid })
  if (isFrozen && !['stop', 'reset', 'resume'].includes(action)) throw powerError('is-frozen', { name, vmid })
  if (action === 'start' || action === 'resume') refuseSecondStart(action, facts, condition)

  // Allow three locks: a VM suspended to disk stays locked until it is started, Proxmox can resume a VM during its
  // backup, and the job of a stop waits for HA's migration.
  const startsFromDisk = action === 'start' && config.lock === 'suspended'
  const resumesInBackup = action === 'resume' && config.lock === 'backup' && (isPaused || isFrozen)
  const awaitsHaMove = isStop && config.lock === 'migrate' && isHaMoving(guest.haState)
  if (!startsFromDisk && !resumesInBackup && !awaitsHaMove) refuseLocked(facts)
  if (action === 'start' && guest.haState === 'error') throw new UserError('ha-error-first', { name, guest: vmid })
}

/**
 * Throws a specific error if the guest has a process that can't be started or resumed. Proxmox would just say "already
 * running" for all of these. If the guest's condition is unknown, we let the action proceed.
 */
function refuseSecondStart(action: 'start' | 'resume', { guest, state }: GuestFacts, condition: GuestCondition): void {
  const { name, vmid } = guest
  const { status } = state
  if (condition === 'stopped' || condition === 'unknown') return

  if (condition === 'works') throw new UserError('already-running', { vmid }).withAlreadyDone()
  if (condition === 'halted') throw powerError('is-halted', { name, vmid, status })
  if (condition === 'start-failed') throw powerError('start-left-process', { name, vmid })
  if (condition === 'starting' && action === 'start') throw powerError('is-starting', { name, vmid })

  // `starting` is included because a paused VM that was reset waits in `prelaunch` until it is resumed.
  const canResume = action === 'resume' && ['paused', 'frozen', 'starting'].includes(condition)
  if (!canResume) throw powerError('in-other-state', { name, vmid, status })
}
