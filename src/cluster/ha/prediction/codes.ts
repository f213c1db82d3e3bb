/** Classifies the codes of predictions, for the callers that act on the kind of a reason. */
import type { StartBlocker } from '../../guests/start-blockers.ts'
import type { Prediction, PredictionCode } from './impact.ts'

export const codeByBlocker: Record<StartBlocker['code'], PredictionCode> = {
  'ha-template': 'in-error',
  'ha-local-disk': 'local-disk',
  'ha-cdrom': 'cdrom',
  'ha-storage': 'storage',
  'ha-snippet': 'snippet',
  'ha-host-file': 'local-disk',
  'ha-passthrough': 'passthrough',
  'ha-no-replica': 'no-replica',
  'ha-bridge': 'bridge',
  'ha-mapping': 'mapping',
  'ha-start-unknown': 'start-unknown',
}

/** Returns whether HA finds no node at all for the guest, as opposed to choosing one on which it cannot run. */
export const hasNoTarget = ({ code }: Pick<Prediction, 'code'>): boolean =>
  ['strict', 'apart', 'apart-on-preferred', 'no-node', 'in-maintenance'].includes(code)

/** Whether a drive or device keeps the guest from getting to the node that HA chooses, or may do so. */
export function isBlockedByHardware({ code }: Pick<Prediction, 'code'>): boolean {
  if (code === 'in-error' || code === 'start-unknown') return false
  return ['mapped-live', 'may-not-start', 'copies-disk', ...Object.values(codeByBlocker)].includes(code)
}
