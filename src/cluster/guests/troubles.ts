/**
 * Finds the guests that Proxmox may call running although they do not work, in the same way for every card. For
 * example, a VM on a full storage has a process, and only the state that QEMU reports for it, `io-error`, shows that it
 * is frozen.
 */
import { type ConditionFacts, type GuestCondition, judgeGuest } from '../../core/evidence/guest-condition.ts'
import type { Guest } from '../../proxmox/port.ts'

const brokenConditions: readonly GuestCondition[] = ['frozen', 'halted', 'start-failed', 'storage-unavailable']

export const isGuestBroken = (condition: GuestCondition): boolean => brokenConditions.includes(condition)

/** Whether somebody should look at it. A lock alone excuses no pause, because its task may have died without resuming the VM. */
export function isTroubled(guest: ConditionFacts): boolean {
  const condition = judgeGuest(guest)
  return isGuestBroken(condition) || condition === 'paused' || condition === 'unfamiliar'
}

/**
 * Joins a row of the cluster's list with that of its node's list, which is missing if the node did not answer. The node's list is
 * newer, but calls every process `running`; only the cluster's list has QEMU's own state, such as `paused`.
 */
export function withLiveStatus(guest: Guest, live: Pick<Guest, 'status'> | undefined): Guest {
  const hasQemuState = guest.status !== 'stopped' && guest.status !== 'unknown'
  return live?.status === 'running' && hasQemuState ? guest : { ...guest, status: live?.status ?? 'unknown' }
}
