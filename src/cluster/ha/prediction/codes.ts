/**
 * Sorts the reasons of a prediction into kinds. A prediction gives its reason as a code, such as `strict` or `bridge`.
 * Callers use these functions to tell a guest that HA finds no node for from one that cannot run on the chosen node.
 */
import type { StartBlocker } from '../../guests/start-blockers.ts'
import type { Prediction, PredictionCode } from './impact.ts'

/** The code to report when a start blocker, such as a local disk, keeps a guest from starting on another node. */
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

/** Returns whether a drive or device keeps the guest from getting to the node that HA chooses, or may do so. */
export function isBlockedByHardware({ code }: Pick<Prediction, 'code'>): boolean {
  if (code === 'in-error' || code === 'start-unknown') return false
  return ['mapped-live', 'may-not-start', 'copies-disk', ...Object.values(codeByBlocker)].includes(code)
}
