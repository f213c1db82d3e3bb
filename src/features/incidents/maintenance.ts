/**
 * Decides whether a maintenance window explains an incident, so that nobody is paged for announced work.
 *
 * A window for pve1 covers the loss of pve1, but not a storage that fails on pve2 at the same time. A window for a
 * guest (a "mute") covers that guest's failures, but not the loss of its node. If even one problem is unexplained, the
 * incident notifies users as usual.
 */
import type { Expectation } from '../../core/expected.ts'
import type { Locale } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { guestsStillDown } from './affected.ts'
import { type Incident, isActive } from './incidents.ts'
import { isOpenEnded, type OncallMaintenanceWindow } from './oncall/oncall.ts'
import { isPowerCut } from './power-cut.ts'

/** The events that maintenance on a node is expected to cause. Others notify users even during the window. */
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

/**
 * Matches the keys of the problems that muting a guest silences, such as `died vm:100`, and captures the guest. Its
 * failed backups and replications still alert.
 */
const guestProblemPattern = /^(?:fault|died|frozen|halted|silent|agent-silent|guest|task) (\S+)/

export const listOpenWindows = (
  windows: readonly OncallMaintenanceWindow[],
  cluster: string,
  at: number,
): OncallMaintenanceWindow[] =>
  windows.filter((window) => window.cluster === cluster && window.from <= at && at < window.until)

/**
 * Lists the open windows for work on a node or the whole cluster. It leaves out muted guests and nodes that stay off
 * indefinitely, which shouldn't hold back health reports or drills.
 */
export const listNodeWindows = (
  windows: readonly OncallMaintenanceWindow[],
  cluster: string,
  at: number,
): OncallMaintenanceWindow[] =>
  listOpenWindows(windows, cluster, at).filter((window) => !window.guest && !isOpenEnded(window))

/** Returns whether a window or a running job covers the guest or its node, so that it isn't expected to respond. */
export function isGuestAnnounced(
  { cluster, sid, node, firstSeenAtMs }: { cluster: string; sid: string; node: string; firstSeenAtMs: number },
  windows: readonly OncallMaintenanceWindow[],
  runningJobs: readonly Pick<Expectation, 'changes'>[],
  at: number,
): boolean {
  // A window without a node covers every node. Ignore a mute from before we first saw the guest, since it may be for an
  // earlier guest with the same VMID. That is checked later, for the incident (see mutes.ts). The `+ 1` allows for
  // `seenAtSeconds` being in whole seconds.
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

/** Formats the end of a window, for use after the word "until". */
export const describeWindowEnd = (window: { until: number }, locale: Locale, { hosts }: Strings): string =>
  isOpenEnded(window) ? hosts.spare.untilBack : timestampMarkup(window.until, locale)

/** Returns whether the incident amounts to no more than these nodes being off. */
export const isOnlyAboutNodes = (incident: Incident, nodes: readonly string[]): boolean =>
  guestsStillDown(incident).length === 0 &&
  listConcerns(incident).every(({ kind, node = '' }) => expectedKinds.has(kind) && nodes.includes(node))

/** Returns the windows that together explain all of an incident's open problems, or none if any is unexplained. */
export function listMaintenance(
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): OncallMaintenanceWindow[] {
  // Never silence a power cut. The UPS battery runs out no matter what work was announced.
  if (isPowerCut(incident)) return []

  const open = listOpenWindows(windows, incident.cluster, at)
  if (open.length === 0) return []

  const windowsByConcern = listConcerns(incident).map((concern) => open.filter((window) => explains(window, concern)))
  return windowsByConcern.every(({ length }) => length > 0) ? windowsByConcern.flat() : []
}

/** Returns the first of the windows that explain an incident. */
export const findMaintenance = (
  incident: Incident,
  windows: readonly OncallMaintenanceWindow[],
  at: number,
): OncallMaintenanceWindow | undefined => listMaintenance(incident, windows, at)[0]

/** One reason why an incident is open. */
interface Concern {
  kind: string
  node?: string | undefined
  /** Set if the concern is only about this guest. */
  guest?: string | undefined
}

function listConcerns(incident: Incident): Concern[] {
  const { kind, node, subject, problems } = incident
  const findGuest = (key: string): string | undefined => guestProblemPattern.exec(key)?.[1]
  const active = problems.filter(isActive).map((problem) => ({ ...problem, guest: findGuest(problem.key) }))
  if (active.length > 0) return active

  // Once its problems have ended, an incident stays open for the guests that aren't running yet.
  const down = guestsStillDown(incident).map(({ guest }) => ({ kind, node, guest }))
  return down.length > 0 ? down : [{ kind, node, guest: findGuest(subject) }]
}

function explains(window: OncallMaintenanceWindow, { kind, node, guest }: Concern): boolean {
  if (window.guest) return guest === window.guest.sid
  // A window with neither a guest nor a node covers the whole cluster.
  if (window.node === undefined) return true

  // It's fine for a cluster to have no spare votes while work is being done, but not indefinitely.
  if (kind === 'quorum.margin') return !isOpenEnded(window)
  return expectedKinds.has(kind) && node === window.node
}

/** Sets or clears an open incident's `announced` window. Returns the same object if nothing has changed. */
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

/** Returns the maintenance window that explains the incident, as `labelMaintenance` has stored it. */
export const getMaintenanceWindow = (incident: Incident): Incident['announced'] => incident.announced
