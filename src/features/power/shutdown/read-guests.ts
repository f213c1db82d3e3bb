/** Reads guests from their nodes, because the list of the cluster shows a start or stop up to 10 s late. */
import { parseStartup } from '../../../cluster/guests/config/startup.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import type { RecordedGuest } from '../shutdown-record.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** `unknown`: its node does not answer. `gone`: its node does not have it any more. */
export interface Sighting {
  state: 'running' | 'stopped' | 'gone' | 'unknown'
  lock?: string | undefined
}

export interface RunningGuest extends RecordedGuest {
  startsOnBoot: boolean
  /** What its HA resource asks for, if it has one. */
  haRequest?: string | undefined
  isInHaError: boolean
}

export interface GuestSurvey {
  atSeconds: number
  running: RunningGuest[]
  offVmids: number[]
}

const timeoutMs = 5000

/** Sends one request for each node and kind of guest. */
export async function lookAtGuests(proxmox: Proxmox, guests: readonly GuestRef[]): Promise<Map<number, Sighting>> {
  const guestsByList = new Map<string, GuestRef[]>()
  for (const guest of guests) {
    const key = `${guest.node}/${guest.kind}`
    const listed = guestsByList.get(key) ?? []
    listed.push(guest)
    guestsByList.set(key, listed)
  }

  const sightings = new Map<number, Sighting>()
  await requestEach([...guestsByList.values()], async (expected) => {
    const { node, kind } = expected[0]!
    const rows = await proxmox.nodeGuests(node, kind, { timeoutMs }).catch(() => undefined)

    for (const { vmid } of expected) sightings.set(vmid, { state: rows ? 'gone' : 'unknown' })
    const expectedVmids = new Set(expected.map(({ vmid }) => vmid))
    for (const { vmid, status, lock } of rows ?? []) {
      if (expectedVmids.has(vmid)) sightings.set(vmid, { state: status === 'stopped' ? 'stopped' : 'running', lock })
    }
  })
  return sightings
}

/** Reads what runs on these nodes, with the start order of each guest. */
export async function surveyGuests(context: ShutdownContext, nodes: readonly string[]): Promise<GuestSurvey> {
  const { proxmox, payload } = context
  const [atSeconds, resources, haResources] = await Promise.all([
    proxmox.nodeTime('localhost'),
    proxmox.resources(),
    proxmox.haResources(),
  ])
  const guests = resources.guests.filter(({ node, template }) => !template && nodes.includes(node))
  const sightings = await lookAtGuests(proxmox, guests)
  const haRequests = new Map(haResources.map(({ sid, state }) => [sid, state]))

  const runningGuests = []
  const offVmids: number[] = []
  for (const guest of guests) {
    const { state } = sightings.get(guest.vmid)!
    const isSeen = state === 'running' || state === 'stopped'
    if ((isSeen ? state : guest.status) === 'stopped') offVmids.push(guest.vmid)
    else runningGuests.push(guest)
  }

  const running = await requestEach(runningGuests, async (guest): Promise<RunningGuest> => {
    const { vmid, kind, name, node } = guest
    const isNodeSilent = sightings.get(vmid)?.state === 'unknown'
    const config = await readConfig(guest, { isNodeSilent })
    const haRequest = haRequests.get(sidOf(guest))
    const isHaManaged = haRequest === 'started' || haRequest === 'enabled'
    const startsOnBoot = config.onboot === '1'
    const startup = parseStartup(config.startup)
    return {
      vmid,
      kind,
      name,
      node,
      startup,
      isHaManaged,
      haRequest,
      startsOnBoot,
      isInHaError: guest.haState === 'error',
    }
  })
  return { atSeconds, running, offVmids }

  /** A battery cannot wait for a node. A guest without its order stops in the first group. */
  async function readConfig(
    guest: GuestRef,
    { isNodeSilent }: { isNodeSilent: boolean },
  ): Promise<Record<string, string>> {
    if (payload.orderedBy === 'person') return proxmox.guestConfig(guest)
    return isNodeSilent ? {} : proxmox.guestConfig(guest, { timeoutMs }).catch(() => ({}))
  }
}
