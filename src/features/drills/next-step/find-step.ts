/**
 * Finds the next step that an installation needs for a guest to survive the failure of its node, and the command for
 * that step. For example, three nodes with only `local-lvm` need shared storage, so we suggest `storage add`.
 *
 * HA can only restart a guest elsewhere if the other nodes keep quorum and can reach its drives, and only a drill (a
 * node failure caused on purpose) proves that it works. So we check, in this order, for a cluster, enough votes, shared
 * storage, an ISO image, a VM, a guest under HA, and a passed drill.
 *
 * We read this from the cluster every time, because users also make changes directly in Proxmox.
 */
import { diskContent } from '../../../cluster/guests/create/choose-storage.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { readPlacementFacts } from '../../../cluster/guests/prediction.ts'
import { findReplicationPool } from '../../../cluster/guests/site-advice.ts'
import { findStartBlockers, type StartBlocker } from '../../../cluster/guests/start-blockers.ts'
import { readStartFacts } from '../../../cluster/guests/start-facts.ts'
import { modelCluster } from '../../../cluster/ha/cluster-model.ts'
import { findFailoverGaps } from '../../../cluster/ha/failover/gaps.ts'
import { listOwnParts, locateQuorum } from '../../../cluster/hosts/own-place.ts'
import { survivesOneFailure } from '../../../cluster/hosts/quorum.ts'
import { readVotersOf } from '../../../cluster/hosts/voters.ts'
import { getFileName, isDriversIso, suggestPreset } from '../../../cluster/storage/iso.ts'
import type { CommonPlanContext } from '../../../core/command.ts'
import { requireWholeLists } from '../../../core/evidence/hidden-lists.ts'
import { hasQuorum, isUp } from '../../../core/evidence/node-liveness.ts'
import { readResources } from '../../../core/guests/find.ts'
import type { ClusterStatus, Guest, Resources, StorageConfig } from '../../../proxmox/port.ts'
import { maxGuestsToAccept } from '../arguments.ts'
import { isMoving } from '../downtime.ts'
import type { DrillReport } from '../report/report.ts'
import { type NextCommand, steps } from './steps.ts'

type Context = Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'services' | 'signal'>

/** The guest (by name or VMID) and the node that the user has just worked on, which we prefer in suggestions. */
export interface Focus {
  guest?: string | undefined
  node?: string | undefined
  /** The arguments of `vm create` for the file that the user has just downloaded, such as `iso`. */
  system?: Record<string, string> | undefined
}

/**
 * Why there is no step to suggest:
 * - `set-up`: a drill has passed, or HA already manages many guests.
 * - `lone-host`: a single host is already in use, and no other host is configured.
 * - `outage`: quorum, a node or a storage is unavailable right now, or an incident is open.
 * - `needs-person`: no single command helps, as with a passed-through device or a missing replication job.
 */
export type NoStep = 'set-up' | 'lone-host' | 'outage' | 'needs-person'

interface Site extends Resources, ClusterStatus {
  /**
   * The enabled storages, shared ones first. The configuration lists a new storage sooner than the resource list does.
   */
  sections: StorageConfig[]
  /** The requested state of each guest that HA manages, by its ID such as `vm:100`. */
  haStates: ReadonlyMap<string, string>
  reports: DrillReport[]
  hasOpenIncident: boolean
}

/**
 * The address of the NAS in the lab (the simulated cluster). We prefill it in the form, since users couldn't guess it.
 */
const labNas = { server: '172.16.1.20', export: '/volume1/NASAccess' }

/** We inspect only this many guests, because each costs a request. */
const maxInspectedGuests = 3

/** A site with more HA guests is doing real work, and its users don't need to be led to a drill. */
const maxHaGuestsOfNewSite = 3

/** With fewer nodes than this, the cluster needs a QDevice to survive the failure of one. */
const nodesForMajority = 3

/**
 * Returns the next command to suggest, or the reason why there is none.
 *
 * @throws if a request fails or the token can't see all guests and storages, since we then can't tell what is missing
 */
export async function findNextStep(context: Context, focus: Focus): Promise<NextCommand | NoStep> {
  const site = await readSite(context)
  // Look for a host in `quorum.yaml` that isn't a member of the cluster yet.
  const newHost = context.services.hosts.find((host) => site.members.every(({ name }) => name !== host.name))

  if (!site.cluster) return site.guests.length > 0 && !newHost ? 'lone-host' : steps.createCluster()

  // `probe` is only set if a node has reported the storage as inactive, or hasn't responded about it.
  const hasLostStorage = site.storages.some(({ probe }) => probe !== undefined)
  if (!hasQuorum(site) || !site.members.every(isUp) || hasLostStorage || site.hasOpenIncident) return 'outage'
  if (await lacksVotes(site, context)) return newHost ? steps.joinListedHost(newHost.name) : steps.joinHost()

  const guests = site.guests.filter(({ template }) => !template)
  const haGuestCount = guests.filter((guest) => site.haStates.has(sidOf(guest))).length
  if (haGuestCount > maxHaGuestsOfNewSite) return 'set-up'
  if (haGuestCount > 0 && site.reports.some(provesRecovery)) return 'set-up'

  // A ZFS pool that several nodes have will do too, because disks can be replicated between them.
  const storage = findSharedStorage(site, 'qemu') ?? findReplicationPool(site)
  if (storage === undefined) return chooseStorageStep(site, context)
  if (guests.length > 0) return findGuestStep(site, focus, context)
  return focus.system ? steps.createVm({ ...focus.system, storage }) : findVmStep(site, storage, context)
}

async function readSite({ proxmox, cluster, services, signal }: Context): Promise<Site> {
  const [status, resources, sections, managed, reports, incidents] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    readResources(proxmox, signal),
    proxmox.storageConfig({ signal }),
    proxmox.haResources({ signal }),
    services.drills.list(cluster),
    services.incidents.list({ cluster, live: true, limit: 1 }),
    // Throws if the token can't see everything. Proxmox would just leave those guests and storages out.
    requireWholeLists(proxmox, ['guests', 'storages'], signal),
  ])

  return {
    ...status,
    ...resources,
    sections: sections.filter(({ disabled }) => !disabled).sort((a, b) => Number(b.shared) - Number(a.shared)),
    haStates: new Map(managed.map(({ sid, state }) => [sid, state])),
    reports,
    hasOpenIncident: incidents.length > 0,
  }
}

async function lacksVotes(site: Site, { proxmox, signal }: Context): Promise<boolean> {
  if (site.members.length >= nodesForMajority) return false

  // Don't suggest another node if there is a QDevice. If it has lost its connection, it needs a repair instead.
  const voters = await readVotersOf(site, proxmox, { signal })
  if (voters.unread) throw new Error('the votes could not be read')
  return !voters.qdevice && !survivesOneFailure(voters)
}

const provesRecovery = ({ verdict, guests }: DrillReport): boolean =>
  verdict === 'passed' && guests.some(({ predicted }) => isMoving(predicted))

/** `nodes` limits a storage to those nodes, and is undefined if all nodes can use it. */
const servesSeveralNodes = ({ shared, nodes }: StorageConfig): boolean => shared && nodes?.length !== 1

/**
 * Returns a shared storage that can hold the disks of this kind of guest. Skips iSCSI targets, because Proxmox can only
 * create disks in a volume group on one of their LUNs.
 */
function findSharedStorage({ sections }: Site, kind: Guest['kind']): string | undefined {
  return sections
    .filter(servesSeveralNodes)
    .find(({ type, content }) => type !== 'iscsi' && content.includes(diskContent(kind)))?.storage
}

/**
 * Suggests how to get shared storage for disks, preferably from an existing iSCSI target or NAS. A NAS may only need
 * disks to be allowed on it, which `storage add` doesn't do by default.
 */
function chooseStorageStep({ sections }: Site, { services }: Context): NextCommand {
  const iscsiTarget = sections.find(({ type }) => type === 'iscsi')
  if (iscsiTarget) return steps.chooseLun(iscsiTarget.storage)

  const nas = sections.filter(servesSeveralNodes).find(({ type }) => type === 'nfs' || type === 'cifs')
  if (nas) return steps.allowDisks(nas)
  return services.isSimulated ? steps.addStorage(labNas) : steps.addStorage()
}

/**
 * Suggests creating a VM from an ISO image or else from a template. If there is neither, suggests downloading an ISO.
 */
async function findVmStep(site: Site, storage: string, { proxmox, signal }: Context): Promise<NextCommand> {
  const isoRequests = site.sections
    .filter(({ content }) => content.includes('iso'))
    .flatMap((section) => {
      const nodes = site.members.filter(({ name }) => section.nodes?.includes(name) ?? true)
      const nodesToQuery = section.shared ? nodes.slice(0, 1) : nodes
      return nodesToQuery.map(({ name }) => proxmox.storageContents(name, section.storage, 'iso', { signal }))
    })
  const images = (await Promise.all(isoRequests)).flat().filter(({ volid }) => !isDriversIso(volid))

  // Prefer a system other than Windows (which has a preset), because Windows also needs drivers and takes longer.
  const names = images.map(getFileName)
  const iso = names.find((name) => suggestPreset(name) === undefined) ?? names[0]
  if (iso !== undefined) {
    const preset = suggestPreset(iso)
    return steps.createVm(preset ? { iso, preset, storage } : { iso, storage })
  }

  // We only get here if all guests are templates.
  const template = site.guests.find(({ kind }) => kind === 'qemu')
  return template ? steps.createVm({ template: String(template.vmid), storage }) : steps.downloadImage()
}

/** Inspects the most promising guests, and returns the first useful step for one of them. */
async function findGuestStep(site: Site, focus: Focus, context: Context): Promise<NextCommand | NoStep> {
  const { proxmox, cluster, services, signal } = context
  const botLocation = await locateQuorum(services.power, cluster, site)
  // A drill can't run on a node that hosts Quorum's bot or its Redis.
  const isTestable = ({ node }: Guest): boolean => listOwnParts(botLocation, node).length === 0

  // Pick the candidates, work out what keeps each from starting on another node, and turn that into a step.
  const guests = rankGuests(site, focus)
    .filter((guest) => !site.haStates.has(sidOf(guest)) || isTestable(guest))
    .slice(0, maxInspectedGuests)
  const [configs, unreadyNodes] = await Promise.all([
    Promise.all(guests.map((guest) => proxmox.guestConfig(guest, { signal }))),
    findNodesWithGaps(site, guests, context),
  ])
  const facts = await readStartFacts(proxmox, configs, signal)

  const nodes = site.members.map(({ name }) => name)
  const candidates = guests.map((guest, index) =>
    chooseGuestStep(site, guest, findStartBlockers(guest, configs[index]!, facts, nodes)),
  )
  // Don't suggest a drill on a node where it would leave an HA guest down.
  const isUseful = (step: NextCommand | 'needs-person', index: number): boolean =>
    step !== 'needs-person' && (step.supplies !== 'drill' || !unreadyNodes.has(guests[index]!.node))
  return candidates.find(isUseful) ?? 'needs-person'
}

/** Returns the nodes of the HA-managed `guests` on which a drill would leave some HA guest down. */
async function findNodesWithGaps(site: Site, guests: readonly Guest[], context: Context): Promise<Set<string>> {
  const nodes = new Set(guests.filter((guest) => site.haStates.has(sidOf(guest))).map(({ node }) => node))
  if (nodes.size === 0) return new Set()

  const isInspected = ({ vmid }: Guest): boolean => guests.some((guest) => guest.vmid === vmid)
  const model = modelCluster(await readPlacementFacts(context.proxmox, isInspected, context.signal))
  const haIds = new Set(site.guests.filter(({ node }) => nodes.has(node)).map(sidOf))
  // Ignore the cause `other`, which is a temporary state or something that we couldn't read.
  const gaps = findFailoverGaps(model, haIds).filter(({ cause }) => cause !== 'other')
  return new Set(gaps.map(({ from }) => from))
}

/**
 * Sorts the guests by `preferences`, with the focused guest first and then those that are closest to being ready for a
 * drill. Ties go to the highest VMID. Omits templates, and HA guests whose requested state isn't `started`.
 */
function rankGuests(site: Site, focus: Focus): Guest[] {
  const preferences: ((guest: Guest) => boolean)[] = [
    ({ name, vmid }) => focus.guest === name || focus.guest === String(vmid),
    (guest) => site.haStates.has(sidOf(guest)),
    ({ node }) => node === focus.node,
    ({ status }) => status === 'running',
  ]
  const compare = (a: Guest, b: Guest): number => {
    const isPreferred = preferences.find((matches) => matches(a) !== matches(b))
    if (!isPreferred) return b.vmid - a.vmid
    return isPreferred(a) ? -1 : 1
  }

  return site.guests
    .filter((guest) => !guest.template && (site.haStates.get(sidOf(guest)) ?? 'started') === 'started')
    .sort(compare)
}

/** Returns the next step for one guest: move a local disk, eject an ISO, add it to HA, or run a drill on its node. */
function chooseGuestStep(site: Site, guest: Guest, blockers: readonly StartBlocker[]): NextCommand | 'needs-person' {
  // We only have a command for a local disk or a local ISO image.
  if (blockers.some(({ code }) => code !== 'ha-local-disk' && code !== 'ha-cdrom')) return 'needs-person'

  // Move disks before ejecting the ISO, which an installation may still need.
  const localDisk = blockers.find(({ code }) => code === 'ha-local-disk')
  if (localDisk) {
    const storage = findSharedStorage(site, guest.kind)
    return storage === undefined ? 'needs-person' : steps.moveDisk(guest, localDisk.values.key, storage)
  }

  const [cdromBlocker] = blockers
  if (cdromBlocker) return steps.ejectDisc(guest, cdromBlocker.values.key)
  if (!site.haStates.has(sidOf(guest))) return steps.addToHa(guest)

  // The node's non-HA guests stay down during the drill. Its confirmation lists them, so there mustn't be too many.
  const stayingDown = site.guests.filter(
    (other) => other.node === guest.node && other.status === 'running' && !site.haStates.has(sidOf(other)),
  )
  return stayingDown.length > maxGuestsToAccept ? 'needs-person' : steps.runDrill(guest.node, stayingDown)
}
