/**
 * Inspects a cluster before the acceptance test runs. Chooses the nodes, storages and bridge to use, and finds out
 * which of the steps' requirements the cluster doesn't meet. Nothing here changes the cluster.
 */
import { tag } from './marks.ts'
import type { Witness } from './witness.ts'

/** An entry of `GET /nodes/{node}/storage`. `active` and `shared` are 0 or 1, and `avail` is in bytes. */
export interface StorageRow {
  storage: string
  type: string
  content: string
  active?: number
  shared?: number
  avail?: number
}

export interface Survey {
  version: string
  nodes: string[]
  /** The node on which the VMs are created. */
  home: string
  /** The node that the VMs migrate to and that a drill shuts down. Same as `home` if there is only one node. */
  away: string
  isoStorage: StorageRow | undefined
  diskStorage: StorageRow | undefined
  bridge: string
  hasCeph: boolean
  shutdownPolicy: string
  /** The requirements that aren't met. Steps that need one of them are skipped. */
  lacks: ReadonlySet<Need>
}

/** The privileges that the steps and the cleanup need, grouped by the ACL path on which Proxmox checks them. */
const privileges = {
  root: ['Sys.Console', 'Sys.Modify'],
  away: ['Sys.PowerMgmt'],
  bridges: ['SDN.Use'],
  isoStorage: ['Datastore.AllocateTemplate', 'Datastore.Allocate'],
  diskStorage: ['Datastore.AllocateSpace'],
  vms: [
    'VM.Allocate',
    'VM.Audit',
    'VM.Clone',
    'VM.Config.CDROM',
    'VM.Config.CPU',
    'VM.Config.Disk',
    'VM.Config.HWType',
    'VM.Config.Memory',
    'VM.Config.Network',
    'VM.Config.Options',
    'VM.Migrate',
    'VM.PowerMgmt',
  ],
} as const

type PrivilegeScope = keyof typeof privileges

/** A requirement of a step: either a Proxmox privilege or a feature of the cluster. */
export type Need =
  | (typeof privileges)[PrivilegeScope][number]
  | 'isoStorage'
  | 'diskStorage'
  | 'sharedStorage'
  | 'secondNode'
  | 'thirdVote'
  | 'failoverPolicy'

export const needsOfNewVm: Need[] = [
  'diskStorage',
  ...privileges.diskStorage,
  ...privileges.bridges,
  ...privileges.vms.filter((privilege) => privilege !== 'VM.Clone' && privilege !== 'VM.Migrate'),
]

/** The free space needed, by content type. `images` allows for eight 1 GiB disks plus some headroom. */
const neededBytes = { images: 10 * 2 ** 30, iso: 2 ** 20 }

/**
 * Inspects the cluster and chooses what the test will use.
 * @param joining hosts that the run will add to the cluster. They count as members, but we can't query them yet.
 */
export async function surveyCluster(witness: Witness, joining: string[], drillNode?: string): Promise<Survey> {
  const { online } = await witness.readMembers()
  const nodes = [...new Set([...online, ...joining])]
  const home = nodes.find((node) => node !== drillNode) ?? nodes[0]!
  const away = drillNode ?? nodes[1] ?? home

  const queriedNode = online.includes(home) ? home : online[0]!
  const bridge = await chooseBridge(witness, queriedNode)
  const hasCeph = (await witness.readNoout()) !== 'no-answer'
  const storages = await listStorages(witness, queriedNode)
  const isoStorage = chooseStorage(storages, 'iso')
  const diskStorage = chooseStorage(storages, 'images')
  const version = await witness.readVersion()
  const { ha } = await witness.get<{ ha?: { shutdown_policy?: string } }>('/cluster/options')
  const shutdownPolicy = ha?.shutdown_policy ?? 'conditional'

  const lacks = await findMissingPrivileges(witness, {
    root: '/',
    away: `/nodes/${away}`,
    bridges: `/sdn/zones/localnetwork/${bridge}`,
    isoStorage: `/storage/${isoStorage?.storage ?? tag}`,
    diskStorage: `/storage/${diskStorage?.storage ?? tag}`,
    vms: '/vms',
  })
  // `SDN.Use` was introduced in Proxmox VE 8.
  if (version.startsWith('7.')) lacks.delete('SDN.Use')
  // A drill only needs `Sys.Modify` to set Ceph's `noout` flag.
  if (!hasCeph) lacks.delete('Sys.Modify')
  if (!isoStorage) lacks.add('isoStorage')
  if (!diskStorage) lacks.add('diskStorage')
  if (!diskStorage?.shared) lacks.add('sharedStorage')
  if (nodes.length < 2) lacks.add('secondNode')
  if (nodes.length < 3 && !(await hasQdeviceVote(witness))) lacks.add('thirdVote')
  if (shutdownPolicy === 'freeze') lacks.add('failoverPolicy')

  return { version, nodes, home, away, isoStorage, diskStorage, bridge, hasCeph, shutdownPolicy, lacks }
}

/**
 * Checks again whether the chosen storages are shared, since we can't know that for a new node until it has joined. The
 * user has already confirmed the plan, so this can cause steps to be skipped but never enables any.
 */
export async function surveyAfterJoin(witness: Witness, survey: Survey): Promise<Survey> {
  const storages = await listStorages(witness, (await witness.readMembers()).online[0]!)
  const recheck = (row: StorageRow | undefined) =>
    row && { ...row, shared: storages.find(({ storage }) => storage === row.storage)?.shared ?? 0 }

  const diskStorage = recheck(survey.diskStorage)
  const lacks = new Set(survey.lacks)
  if (!diskStorage?.shared) lacks.add('sharedStorage')
  return { ...survey, isoStorage: recheck(survey.isoStorage), diskStorage, lacks }
}

/**
 * Picks a bridge, preferring `vmbr*`. Uses the `act` token, because Proxmox only lists bridges that a token may see.
 */
async function chooseBridge(witness: Witness, node: string): Promise<string> {
  const bridges = await witness.get<{ iface: string }[]>(
    `/nodes/${node}/network?type=any_bridge`,
    witness.site.tokens.act,
  )
  const names = bridges.map(({ iface }) => iface).sort()
  return names.find((name) => name.startsWith('vmbr')) ?? names[0] ?? 'vmbr0'
}

async function listActiveStorages(witness: Witness, node: string): Promise<StorageRow[]> {
  return (await witness.get<StorageRow[]>(`/nodes/${node}/storage?enabled=1`)).filter(({ active }) => active)
}

/** Lists the node's active storages. A storage only keeps its `shared` flag if it is active on every online node. */
async function listStorages(witness: Witness, node: string): Promise<StorageRow[]> {
  const lists = await witness.askOnlineNodes(async (other) => [await listActiveStorages(witness, other)])
  const isEverywhere = (name: string) => lists.every((list) => list.some(({ storage }) => storage === name))

  const storages = await listActiveStorages(witness, node)
  return storages.map((row) => ({ ...row, shared: row.shared && isEverywhere(row.storage) ? 1 : 0 }))
}

/** Picks a storage that accepts this content type and has enough free space, preferring a shared one. */
function chooseStorage(storages: StorageRow[], content: keyof typeof neededBytes): StorageRow | undefined {
  const candidates = storages
    .filter((row) => row.content.split(',').includes(content) && (row.avail ?? 0) >= neededBytes[content])
    .sort((a, b) => a.storage.localeCompare(b.storage))
  return candidates.find(({ shared }) => shared) ?? candidates[0]
}

async function findMissingPrivileges(witness: Witness, paths: Record<PrivilegeScope, string>): Promise<Set<Need>> {
  const missing = new Set<Need>()
  for (const [scope, path] of Object.entries(paths)) {
    const granted = await witness.readPrivileges(path, witness.site.tokens.act)
    for (const privilege of privileges[scope as PrivilegeScope]) {
      if (!Object.hasOwn(granted, privilege)) missing.add(privilege)
    }
  }
  return missing
}

/**
 * Returns whether a QDevice (an external tie-breaker) gives its vote. We can't use `State`, which is `Connected` even
 * on a node that doesn't get the vote. This is only one node's view, but Quorum checks both nodes before a drill.
 */
async function hasQdeviceVote(witness: Witness): Promise<boolean> {
  const status = await witness.get<Record<string, string>>('/cluster/config/qdevice')
  return status['Last poll call']?.includes('(cast vote)') ?? false
}

export const listUsedStorages = ({ isoStorage, diskStorage }: Survey): string[] => [
  ...new Set([isoStorage, diskStorage].flatMap((row) => row?.storage ?? [])),
]
