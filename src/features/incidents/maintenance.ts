/**
 * Decides whether a maintenance window explains an incident, so that nobody is paged for announced work.
 *
 * A window for pve1 covers the loss of pve1, but not a storage that fails on pve2 at the same time. A window for
 * a guest covers its own failures, but not the loss of its node. One unexplained problem is enough for
 * the incident to notify people as usual.
 */
import type { Expectation } from '../../core/expected.ts'
import type { Locale } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { guestsStillDown } from './affected.ts'
import { type Incident, isActive } from './incidents.ts'
import { isOpenEnded, type OncallMaintenanceWindow } from './oncall/oncall.ts'
import { isPowerCut } from './power-cut.ts'

/** What maintenance of a node is expected to cause. Other events notify people even during the window. */
const expectedKinds = new Set([
  'node.lost',
  'node.boot-stalled',
  'node.fencing',
  'node.fenced',
  'guest.frozen',
  'guest.recovered',
  'guest.died',
  'guest.silent',
  'guest.agent-silent',
  'lrm.dead',
  'storage.lost',
])

/** The keys of the problems that muting a guest silences. Its failed backups and replications still alert. */
const guestProblemPattern = /^(?:fault|died|frozen|halted|silent|agent-silent|guest|task) (\S+)/

export const listOpenWindows = (
  windows: readonly OncallMaintenanceWindow[],
  cluster: string,
  at: number,
): OncallMaintenanceWindow[] =>
  windows.filter((window) => window.cluster === cluster && window.from <= at && at < window.until)

/** The open windows that announce work on the cluster itself. A muted guest or a node that stays off holds back no health report and no drill. */
export const listNodeWindows = (
  windows: readonly OncallMaintenanceWindow[],
  cluster: string,
  at: number,
): OncallMaintenanceWindow[] =>
  listOpenWindows(windows, cluster, at).filter((window) => !window.guest && !isOpenEnded(window))

/** Whether a window, or a job that is running, covers a guest or its node, so that the guest need not answer now. */
export function isGuestAnnounced(
  { cluster, sid, node, firstSeenAtMs }: { cluster: string; sid: string; node: string; firstSeenAtMs: number },
  windows: readonly OncallMaintenanceWindow[],
  runningJobs: readonly Pick<Expectation, 'changes'>[],
  at: number,
): boolean {
  // A mute from before the guest was first seen may be that of an earlier guest, which its incident finds out.
  const isInWindow = listOpenWindows(windows, cluster, at).some(({ guest, node: windowNode = node }) =>
    guest ? guest.sid === sid && (guest.seenAtSeconds + 1) * 1000 >= firstSeenAtMs : windowNode === node,
  )
  const changes = runningJobs.flatMap((job) => job.changes)
  return (
    isInWindow ||
    changes.some(({ wholeCluster, nodes, guests }) => wholeCluster || nodes?.includes(node) || guests?.includes(sid))
  )
}

export const nameWindowSubject = ({ guest, node, cluster }: OncallMaintenanceWindow): string =>
  guest?.title ?? node ?? cluster

/** What follows "until" on a card. */
export const describeWindowEnd = (window: { until: number }, locale: Locale, { hosts }: Strings): string =>
  isOpenEnded(window) ? hosts.spare.untilBack : timestampMarkup(window.until, locale)

/** Whether an incident says no more than that these nodes are off. */
export const isOnlyAboutNodes = (incident: Incident, nodes: readonly string[]): boolean =>
  guestsStillDown(incident).length === 0 &&
  listConcerns(incident).every(({ kind, node = '' }) => expectedKinds.has(kind) && nodes.includes(node))

/** The windows that together explain all open problems of an incident, or none if a problem remains. */
export function listMaintenance(
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): OncallMaintenanceWindow[] {
  // The battery runs out whatever work was announced.
  if (isPowerCut(incident)) return []

  const open = listOpenWindows(windows, incident.cluster, at)
  if (open.length === 0) return []

  const windowsByConcern = listConcerns(incident).map((concern) => open.filter((window) => explains(window, concern)))
  return windowsByConcern.every(({ length }) => length > 0) ? windowsByConcern.flat() : []
}

/** The first of the windows that explain an incident. */
export const findMaintenance = (
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): OncallMaintenanceWindow | undefined => listMaintenance(incident, windows, at)[0]

/** One reason for which an incident is open. */
interface Concern {
  kind: string
  node?: string | undefined
  /** Set if it is about this guest alone. */
  guest?: string | undefined
}

function listConcerns(incident: Incident): Concern[] {
  const { kind, node, subject, problems } = incident
  const findGuest = (key: string): string | undefined => guestProblemPattern.exec(key)?.[1]
  const active = problems.filter(isActive).map((problem) => ({ ...problem, guest: findGuest(problem.key) }))
  if (active.length > 0) return active

  // After its problems have ended, an incident stays open for the guests that do not run yet.
  const down = guestsStillDown(incident).map(({ guest }) => ({ kind, node, guest }))
  return down.length > 0 ? down : [{ kind, node, guest: findGuest(subject) }]
}

function explains(window: OncallMaintenanceWindow, { kind, node, guest }: Concern): boolean {
  if (window.guest) return guest === window.guest.sid
  if (window.node === undefined) return true

  // A cluster may be without reserves for the time of some work, but not for good.
  if (kind === 'quorum.margin') return !isOpenEnded(window)
  return expectedKinds.has(kind) && node === window.node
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
