/**
 * Finds the first thing that a site lacks for a guest to survive the loss of its node, and the command that adds it.
 *
 * High availability (HA) restarts a guest elsewhere only if the other nodes keep quorum and reach its drives, and only
 * a drill proves that. The answer is read from the cluster each time, because people also work in Proxmox itself. For
 * example, three nodes with nothing but `local-lvm` lack `storage`, which `storage add` supplies.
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

/** The guest (by name or VMID) and the node that the person has just worked on. They are preferred to others. */
export interface Focus {
  guest?: string | undefined
  node?: string | undefined
}

/** `needs-person`: no single command helps, as for a passed-through device or a missing replication job. */
export type NoStep = 'lacks-nothing' | 'lone-host' | 'outage' | 'needs-person'

interface Site extends Resources, ClusterStatus {
  /** Shared ones come first. Unlike the list of resources, the configuration has a new storage at once. */
  sections: StorageConfig[]
  /** The requested state of each guest that HA manages, by its ID such as `vm:100`. */
  haStates: ReadonlyMap<string, string>
  reports: DrillReport[]
}

/** Nobody could guess where the lab has its NAS, so the form comes with it. */
const labNas = { server: '172.16.1.20', export: '/volume1/NASAccess' }

/** Each guest that is inspected costs a request. */
const maxInspectedGuests = 3

/** With fewer nodes, it depends on a QDevice whether one may fail. */
const nodesForMajority = 3

/** @throws if a read fails or the token sees only a part, since nothing is then known to be missing */
export async function findNextStep(context: Context, focus: Focus): Promise<NextCommand | NoStep> {
  const site = await readSite(context)
  const newHost = context.services.hosts.find((host) => site.members.every(({ name }) => name !== host.name))

  if (!site.cluster) return site.guests.length > 0 && !newHost ? 'lone-host' : steps.createCluster()

  const hasLostStorage = site.storages.some(({ probe }) => probe !== undefined)
  if (!hasQuorum(site) || !site.members.every(isUp) || hasLostStorage) return 'outage'
  if (await lacksVotes(site, context)) return newHost ? steps.joinListedHost(newHost.name) : steps.joinHost()

  const guests = site.guests.filter(({ template }) => !template)
  const hasHaGuest = guests.some((guest) => site.haStates.has(sidOf(guest)))
  if (hasHaGuest && site.reports.some(provesRecovery)) return 'lacks-nothing'

  const storage = findSharedStorage(site, 'qemu') ?? findReplicationPool(site)
  if (storage === undefined) return chooseStorageStep(site, context)
  return guests.length === 0 ? findVmStep(site, storage, context) : findGuestStep(site, focus, context)
}

async function readSite({ proxmox, cluster, services, signal }: Context): Promise<Site> {
  const [status, resources, sections, managed, reports] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    readResources(proxmox, signal),
    proxmox.storageConfig({ signal }),
    proxmox.haResources({ signal }),
    services.drills.list(cluster),
    requireWholeLists(proxmox, ['guests', 'storages'], signal),
  ])

  return {
    ...status,
    ...resources,
    sections: sections.filter(({ disabled }) => !disabled).sort((a, b) => Number(b.shared) - Number(a.shared)),
    haStates: new Map(managed.map(({ sid, state }) => [sid, state])),
    reports,
  }
}

async function lacksVotes(site: Site, { proxmox, signal }: Context): Promise<boolean> {
  if (site.members.length >= nodesForMajority) return false

  // A QDevice that has lost its connection needs a repair, not a further node.
  const voters = await readVotersOf(site, proxmox, { signal })
  if (voters.unread) throw new Error('the votes could not be read')
  return !voters.qdevice && !survivesOneFailure(voters)
}

const provesRecovery = ({ verdict, guests }: DrillReport): boolean =>
  verdict === 'passed' && guests.some(({ predicted }) => isMoving(predicted))

const servesSeveralNodes = ({ shared, nodes }: StorageConfig): boolean => shared && nodes?.length !== 1

/** Proxmox cannot create a disk on an iSCSI target itself, only in a volume group on one of its LUNs. */
function findSharedStorage({ sections }: Site, kind: Guest['kind']): string | undefined {
  return sections
    .filter(servesSeveralNodes)
    .find(({ type, content }) => type !== 'iscsi' && content.includes(diskContent(kind)))?.storage
}

/** By default, `storage add` gives a NAS no disks of guests. */
function chooseStorageStep({ sections }: Site, { services }: Context): NextCommand {
  const array = sections.find(({ type }) => type === 'iscsi')
  if (array) return steps.chooseLun(array.storage)

  const nas = sections.filter(servesSeveralNodes).find(({ type }) => type === 'nfs' || type === 'cifs')
  if (nas) return steps.allowDisks(nas)
  return services.isSimulated ? steps.addStorage(labNas) : steps.addStorage()
}

async function findVmStep(site: Site, storage: string, { proxmox, signal }: Context): Promise<NextCommand> {
  const lists = site.sections
    .filter(({ content }) => content.includes('iso'))
    .flatMap((section) => {
      const nodes = site.members.filter(({ name }) => section.nodes?.includes(name) ?? true)
      const askedNodes = section.shared ? nodes.slice(0, 1) : nodes
      return askedNodes.map(({ name }) => proxmox.storageContents(name, section.storage, 'iso', { signal }))
    })
  const images = (await Promise.all(lists)).flat().filter(({ volid }) => !isDriversIso(volid))

  // Windows also needs its drivers, so any other system is the shorter way.
  const names = images.map(getFileName)
  const iso = names.find((name) => suggestPreset(name) === undefined) ?? names[0]
  if (iso !== undefined) {
    const preset = suggestPreset(iso)
    return steps.createVm(preset ? { iso, preset, storage } : { iso, storage })
  }

  const template = site.guests.find(({ kind }) => kind === 'qemu')
  return template ? steps.createVm({ template: String(template.vmid), storage }) : steps.downloadImage()
}

async function findGuestStep(site: Site, focus: Focus, context: Context): Promise<NextCommand | NoStep> {
  const { proxmox, cluster, services, signal } = context
  const own = await locateQuorum(services.power, cluster, site)
  const isTestable = ({ node }: Guest): boolean => listOwnParts(own, node).length === 0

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
  const isUseful = (step: NextCommand | 'needs-person', index: number): boolean =>
    step !== 'needs-person' && (step.supplies !== 'drill' || !unreadyNodes.has(guests[index]!.node))
  return candidates.find(isUseful) ?? 'needs-person'
}

/** Returns those nodes of these guests on which a drill would leave an HA guest down. */
async function findNodesWithGaps(site: Site, guests: readonly Guest[], context: Context): Promise<Set<string>> {
  const nodes = new Set(guests.filter((guest) => site.haStates.has(sidOf(guest))).map(({ node }) => node))
  if (nodes.size === 0) return new Set()

  const isInspected = ({ vmid }: Guest): boolean => guests.some((guest) => guest.vmid === vmid)
  const model = modelCluster(await readPlacementFacts(context.proxmox, isInspected, context.signal))
  const sids = new Set(site.guests.filter(({ node }) => nodes.has(node)).map(sidOf))
  const gaps = findFailoverGaps(model, sids).filter(({ cause }) => cause !== 'other')
  return new Set(gaps.map(({ from }) => from))
}

/** The guest in focus comes first, then those that are nearest to a drill. One that HA is to keep off is left alone. */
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

function chooseGuestStep(site: Site, guest: Guest, blockers: readonly StartBlocker[]): NextCommand | 'needs-person' {
  if (blockers.some(({ code }) => code !== 'ha-local-disk' && code !== 'ha-cdrom')) return 'needs-person'

  // The disc is ejected last, because an installation may still need it.
  const localDisk = blockers.find(({ code }) => code === 'ha-local-disk')
  if (localDisk) {
    const storage = findSharedStorage(site, guest.kind)
    return storage === undefined ? 'needs-person' : steps.moveDisk(guest, localDisk.values.key, storage)
  }

  const [localDisc] = blockers
  if (localDisc) return steps.ejectDisc(guest, localDisc.values.key)
  if (!site.haStates.has(sidOf(guest))) return steps.addToHa(guest)

  // The confirmation of the drill names the guests that stay down.
  const stayingDown = site.guests.filter(
    (other) => other.node === guest.node && other.status === 'running' && !site.haStates.has(sidOf(other)),
  )
  return stayingDown.length > maxGuestsToAccept ? 'needs-person' : steps.runDrill(guest.node, stayingDown)
}
