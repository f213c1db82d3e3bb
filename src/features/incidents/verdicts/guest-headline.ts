/**
 * Chooses the title and the severity of the normal reply to `why GUEST`. For example, a VM that a user has paused gets
 * the title "VM 100 (web1) is paused on pve1" and the severity `warning`.
 */
import type { OutlookNode } from '../../../cluster/ha/prediction/forecast.ts'
import type { ReasonCode } from '../../../cluster/ha/why/reason.ts'
import { type GuestCondition, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import type { State } from '../../../core/message.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { normalReasons } from './guest-advice.ts'

/**
 * Reasons that count as a failure even if Proxmox lists the guest as running. The last three come from HA: the guest is
 * in its `error` state, HA gave up starting it, or it was moved behind HA's back.
 */
export const severeReasons: readonly ReasonCode[] = [
  'disk-lost',
  'stranded-storage',
  'stranded-disk',
  'no-quorum',
  'error',
  'gave-up',
  'wrong-node',
]

type TitleKey =
  'running' | 'notRunning' | 'notWorking' | 'diskLost' | 'paused' | 'busy' | 'inBackup' | 'isTemplate' | 'unclear'

/** Returns the key of the title in the texts of `guest-card.ts`. */
export function chooseTitleKey(
  guest: Guest,
  node: OutlookNode,
  { isDown, hasLostDisk }: { isDown: boolean; hasLostDisk: boolean },
): TitleKey {
  if (guest.template) return 'isTemplate'
  // The state is unclear unless the node is known to be off, since a node without network may still run its guests.
  if (node.state !== 'online') return isDown && !node.isOff ? 'unclear' : 'notRunning'

  const condition = judgeGuest({ ...guest, isStorageUnavailable: hasLostDisk })
  return titleByCondition[condition]
}

const titleByCondition: Record<GuestCondition, TitleKey> = {
  works: 'running',
  stopped: 'notRunning',
  paused: 'paused',
  frozen: 'notWorking',
  halted: 'notWorking',
  'start-failed': 'notWorking',
  'storage-unavailable': 'diskLost',
  starting: 'busy',
  busy: 'busy',
  'in-backup': 'inBackup',
  unfamiliar: 'unclear',
  unknown: 'unclear',
}

/**
 * Returns the severity of the reply, based on its main reason and whether the guest is down. `needsAttention` means
 * that the reply has advice or a warning about Ceph.
 */
export function rateGuestCard(
  reason: ReasonCode | undefined,
  { isDown, needsAttention }: { isDown: boolean; needsAttention: boolean },
): State {
  if (reason === undefined && isDown) return 'failed'
  // Nothing is wrong with the guest itself, so only warn if it isn't down and there is still something to look at.
  if (reason === undefined || normalReasons.includes(reason)) return needsAttention && !isDown ? 'warning' : 'info'
  if (reason === 'paused' || reason === 'paused-by') return 'warning'
  return isDown || severeReasons.includes(reason) ? 'failed' : 'warning'
}
