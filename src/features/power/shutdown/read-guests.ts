/**
 * Reads which guests are running, for a cluster shutdown.
 *
 * Proxmox's cluster-wide guest list shows a start or stop up to 10 seconds late, which would delay every group of
 * guests. So we get their state from each node's own list instead. A guest's start order is only in its configuration,
 * which we read once per job.
 */
import { parseStartup } from '../../../cluster/guests/config/startup.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { readBackupProgress } from '../../../cluster/guests/lock-task.ts'
import { findBackupTask, isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestConfig, GuestRef, Proxmox } from '../../../proxmox/port.ts'
import type { RecordedGuest } from '../shutdown-record.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** A guest's current state. `unknown` means that its node didn't respond, and `gone` that the node no longer has it. */
export interface GuestObservation {
  state: 'running' | 'stopped' | 'gone' | 'unknown'
  lock?: string | undefined
}

export interface RunningGuest extends RecordedGuest {
  /**
   * The guest's `onboot` option. Undefined if we already knew its start order and skipped reading its configuration.
   */
  startsOnBoot?: boolean
  /** The requested state of the guest's HA resource, if it has one. */
  haRequest?: string | undefined
  isInHaError: boolean
  sighting: GuestObservation
  /** Whether the cluster-wide list shows a status other than `running`, such as `paused`. */
  mayBeHalted: boolean
}

export interface GuestSurvey {
  atSeconds: number
  running: RunningGuest[]
  offVmids: number[]
}

/**
 * Returns whether the guest is running and unlocked. Proxmox refuses to stop a guest that is locked, for example by a
 * backup or migration.
 */
export const takesRequests = ({ sighting }: { sighting: GuestObservation }): boolean =>
  sighting.state === 'running' && sighting.lock === undefined

/** Returns the current state of the guests by VMID. Sends one request per node and kind of guest (VM or container). */
export async function readGuestObservations(
  proxmox: Proxmox,
  guests: readonly GuestRef[],
): Promise<Map<number, GuestObservation>> {
  const guestsByList = Map.groupBy(guests, ({ node, kind }) => `${node}/${kind}`)

  const observations = new Map<number, GuestObservation>()
  await requestEach([...guestsByList.values()], async (expected) => {
    const { node, kind } = expected[0]!
    const rows = await observe(proxmox.nodeGuests(node, kind, { wait: 'routine' }))

    // Start with `gone` or `unknown` for every guest, and overwrite that for those that the node lists.
    for (const { vmid } of expected) observations.set(vmid, { state: rows.isKnown ? 'gone' : 'unknown' })
    if (!rows.isKnown) return

    const expectedVmids = new Set(expected.map(({ vmid }) => vmid))
    for (const { vmid, status, lock } of rows.value) {
      if (expectedVmids.has(vmid)) observations.set(vmid, { state: status === 'stopped' ? 'stopped' : 'running', lock })
    }
  })
  return observations
}

/**
 * Reads which guests are running on `nodes`, along with their start order.
 * @param knownGuests guests whose start order this job has already read
 */
export async function surveyGuests(
  context: ShutdownContext,
  nodes: readonly string[],
  knownGuests: readonly RecordedGuest[] = [],
): Promise<GuestSurvey> {
  const { proxmox } = context
  const [atSeconds, resources, haResources] = await Promise.all([
    proxmox.nodeTime('localhost'),
    proxmox.resources(),
    proxmox.haResources(),
  ])
  const guests = resources.guests.filter(({ node, template }) => !template && nodes.includes(node))
  const observations = await readGuestObservations(proxmox, guests)
  const statesBeforeBackup = await readStatesBeforeBackup(proxmox, guests, observations)
  const haRequests = new Map(haResources.map(({ sid, state }) => [sid, state]))
  const knownStartups = new Map(knownGuests.map(({ vmid, startup }) => [vmid, startup]))

  const runningGuests: Guest[] = []
  const offVmids: number[] = []
  for (const guest of guests) {
    const { state } = observations.get(guest.vmid)!
    // Fall back to the cluster-wide list if the guest's node didn't report it.
    const isSeen = state === 'running' || state === 'stopped'
    const listedState = isSeen ? state : guest.status
    if ((statesBeforeBackup.get(guest.vmid) ?? listedState) === 'stopped') offVmids.push(guest.vmid)
    else runningGuests.push(guest)
  }

  const running = await requestEach(runningGuests, async (guest) => {
    const { vmid, kind, name, node, haState } = guest
    const haRequest = haRequests.get(sidOf(guest))
    const isHaManaged = haRequest === 'started' || haRequest === 'enabled'
    const sighting = observations.get(vmid)!
    const mayBeHalted = guest.status !== 'running'
    const runningGuest = {
      vmid,
      kind,
      name,
      node,
      isHaManaged,
      haRequest,
      sighting,
      mayBeHalted,
      isInHaError: haState === 'error',
    }

    const startup = knownStartups.get(vmid)
    if (startup) return { ...runningGuest, startup }

    const config = await readConfig(context, guest, sighting)
    return { ...runningGuest, startup: parseStartup(config.startup), startsOnBoot: config.onboot === '1' }
  })
  return { atSeconds, running, offVmids }
}

/**
 * Returns, by VMID, whether each guest that is being backed up was running before. Its node's list doesn't show that:
 * a backup starts a process to read the disks of a stopped VM, and may stop a running guest for a while.
 */
async function readStatesBeforeBackup(
  proxmox: Proxmox,
  guests: readonly Guest[],
  observations: ReadonlyMap<number, GuestObservation>,
): Promise<Map<number, 'running' | 'stopped'>> {
  const options = { wait: 'routine' } as const
  const states = new Map<number, 'running' | 'stopped'>()

  const locked = guests.filter(({ vmid }) => observations.get(vmid)?.lock === 'backup')
  await requestEach(locked, async (guest) => {
    const tasks = await observe(proxmox.tasks(guest.node, { source: 'active', typefilter: 'vzdump' }, options))
    const backup = tasks.isKnown ? findBackupTask(guest, tasks.value) : undefined
    const progress = backup ? await readBackupProgress(proxmox, guest, backup, options) : 'unknown'
    if (progress === 'was-off') return states.set(guest.vmid, 'stopped')
    if (progress === 'interrupted' || progress === 'left-running') return states.set(guest.vmid, 'running')

    // Without the backup's log, QEMU's own status still shows a process that only serves the backup.
    const state = await observe(proxmox.guestState(guest, options))
    const status = state.isKnown ? state.value.status : guest.status
    return states.set(guest.vmid, isSwitchedOff({ status, lock: 'backup' }) ? 'stopped' : 'running')
  })
  return states
}

/**
 * Reads a guest's configuration. An automatic shutdown on battery can't wait for a slow node, so it uses an empty
 * configuration if the request fails. A guest without a known start order stops in the first group.
 */
async function readConfig(
  { proxmox, payload }: ShutdownContext,
  guest: GuestRef,
  { state }: GuestObservation,
): Promise<GuestConfig> {
  if (state === 'unknown') return {}
  if (payload.orderedBy === 'person') return proxmox.guestConfig(guest)
  return (await bestEffort(proxmox.guestConfig(guest, { wait: 'routine' }), 'it only decides the order')) ?? {}
}
