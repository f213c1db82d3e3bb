/**
 * Decides whether a maintenance window explains an incident, so that nobody is paged for announced work.
 *
 * A window for pve1 covers the loss of pve1, but not a storage that fails on pve2 at the same time. One unexplained
 * problem is enough for the incident to notify people as usual.
 */
import { type Incident, isActive } from './incidents.ts'
import type { OncallMaintenanceWindow } from './oncall/oncall.ts'
import { isPowerCut } from './power-cut.ts'

/** What maintenance of a node is expected to cause. Other events notify people even during the window. */
const expectedKinds = new Set([
  'node.lost',
  'node.fencing',
  'node.fenced',
  'guest.frozen',
  'guest.recovered',
  'guest.died',
  'lrm.dead',
  'storage.lost',
  'quorum.margin',
])

/** The maintenance window that explains all open problems of an incident; a window for a whole cluster explains all. */
export function findMaintenance(
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): OncallMaintenanceWindow | undefined {
  // The battery runs out whatever work was announced.
  if (isPowerCut(incident)) return undefined

  return windows.find((window) => {
    if (window.cluster !== incident.cluster || at < window.from || at >= window.until) return false
    if (window.node === undefined) return true

    const isExpected = ({ kind, node }: Pick<Incident, 'kind' | 'node'>) =>
      expectedKinds.has(kind) && (kind === 'quorum.margin' || node === window.node)
    const active = incident.problems.filter(isActive)
    return active.length > 0 ? active.every(isExpected) : isExpected(incident)
  })
}

/** Notes the current maintenance window in an open incident, or removes it. Returns the same object if nothing changed. */
export function labelMaintenance(
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): Incident {
  if (incident.state === 'resolved') return incident

  const window = findMaintenance(incident, windows, at)
  const announced = window && { id: window.id, until: new Date(window.until).toISOString(), why: window.why }
  const isUnchanged = incident.announced?.id === announced?.id && incident.announced?.until === announced?.until
  return isUnchanged ? incident : { ...incident, announced }
}
