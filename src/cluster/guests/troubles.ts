/**
 * Identifies guests that don't work although Proxmox may list them as running, so that all commands report them
 * consistently.
 *
 * For example, a VM whose storage is full still has a process. Only its QEMU state, `io-error`, shows that it is
 * frozen.
 */
import { type ConditionFacts, type GuestCondition, judgeGuest } from '../../core/evidence/guest-condition.ts'
import type { Guest } from '../../proxmox/port.ts'

const brokenConditions: readonly GuestCondition[] = ['frozen', 'halted', 'start-failed', 'storage-unavailable']

export const isGuestBroken = (condition: GuestCondition): boolean => brokenConditions.includes(condition)

/**
 * Returns whether the guest needs attention. A paused guest does even if it has a lock, because the task that holds the
 * lock may have died without resuming it.
 */
export function isTroubled(guest: ConditionFacts): boolean {
  const condition = judgeGuest(guest)
  return isGuestBroken(condition) || condition === 'paused' || condition === 'unfamiliar'
}

/**
 * Merges a guest from the cluster-wide list with its entry in the node's own list (`live`), which is undefined if the
 * node didn't respond. The node's list is more recent, but shows every process as `running`. Only the cluster-wide list
 * has QEMU's state, such as `paused`, so we keep that if both lists agree that a process exists.
 */
export function withLiveStatus(guest: Guest, live: Pick<Guest, 'status'> | undefined): Guest {
  const hasQemuState = guest.status !== 'stopped' && guest.status !== 'unknown'
  return live?.status === 'running' && hasQemuState ? guest : { ...guest, status: live?.status ?? 'unknown' }
}
