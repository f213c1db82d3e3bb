/**
 * Classifies the reason codes of failure predictions, such as `strict` (a rule allows no other node) or `bridge` (the
 * target lacks a network bridge).
 *
 * Callers use this to distinguish a guest for which HA finds no node from a guest that can't run on the node HA picks.
 */
import type { StartBlocker } from '../../guests/start-blockers.ts'
import type { Prediction, PredictionCode } from './impact.ts'

/** Maps each start blocker (something that prevents a guest from starting on another node) to its prediction code. */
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
  'ha-content': 'content',
  'ha-threads': 'threads',
  'ha-machine': 'machine',
  'ha-start-unknown': 'start-unknown',
}

/** Returns whether HA finds no node at all for the guest, as opposed to picking one on which it can't run. */
export const hasNoTarget = ({ code }: Pick<Prediction, 'code'>): boolean =>
  // A strict rule or an apart rule excludes the nodes, none is left, or the suitable ones are in maintenance mode.
  ['strict', 'apart', 'apart-on-preferred', 'no-node', 'in-maintenance'].includes(code)

/** Returns whether a drive or device prevents, or may prevent, the guest from moving to the node that HA picks. */
export function isBlockedByHardware({ code }: Pick<Prediction, 'code'>): boolean {
  // `codeByBlocker` includes these two, but they stand for the HA state `error` and for details that we couldn't read.
  if (code === 'in-error' || code === 'start-unknown') return false
  // These mean that something prevents a migration, that HA may pick a node where the guest can't start, and that HA
  // has to copy a local disk first.
  const otherCodes = ['mapped-live', 'cannot-migrate', 'may-not-start', 'copies-disk']
  return [...otherCodes, ...Object.values(codeByBlocker)].includes(code)
}
