/** Reads what a cluster offers to the story, chooses its nodes and storages, and says what a step would lack. It changes nothing. */
import { tag } from './marks.ts'
import type { Witness } from './witness.ts'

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
  /** Where the VMs are created. */
  home: string
  /** Where they migrate to, and the node of the drill. On a lone host it is `home`. */
  away: string
  isoStorage: StorageRow | undefined
  diskStorage: StorageRow | undefined
  bridge: string
  hasCeph: boolean
  shutdownPolicy: string
  lacks: ReadonlySet<Need>
}

/** The privileges that the steps and the clean-up need, by where Proxmox checks them. */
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

type Place = keyof typeof privileges

export type Need =
  | (typeof privileges)[Place][number]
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

/** Eight disks of 1 GiB, and some room. */
const neededBytes = { images: 10 * 2 ** 30, iso: 2 ** 20 }

/** @param joining hosts that count as members, although they cannot be asked yet */
export async function surveyCluster(witness: Witness, joining: string[], drillNode?: string): Promise<Survey> {
  const { online } = await witness.readMembers()
  const nodes = [...new Set([...online, ...joining])]
  const home = nodes.find((node) => node !== drillNode) ?? nodes[0]!
  const away = drillNode ?? nodes[1] ?? home

  const askedNode = online.includes(home) ? home : online[0]!
  const bridge = await chooseBridge(witness, askedNode)
  const hasCeph = (await witness.readNoout()) !== 'no-answer'
  const storages = await listStorages(witness, askedNode)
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
  // That privilege came with Proxmox VE 8.
  if (version.startsWith('7.')) lacks.delete('SDN.Use')
  // A drill needs it only to set Ceph's noout.
  if (!hasCeph) lacks.delete('Sys.Modify')
  if (!isoStorage) lacks.add('isoStorage')
  if (!diskStorage) lacks.add('diskStorage')
  if (!diskStorage?.shared) lacks.add('sharedStorage')
  if (nodes.length < 2) lacks.add('secondNode')
  if (nodes.length < 3 && !(await hasQdeviceVote(witness))) lacks.add('thirdVote')
  if (shutdownPolicy === 'freeze') lacks.add('failoverPolicy')

  return { version, nodes, home, away, isoStorage, diskStorage, bridge, hasCeph, shutdownPolicy, lacks }
}

/** Only a join shows whether the new node has the shared storage. The person has agreed to the plan, so steps can only drop out of it. */
export async function surveyAfterJoin(witness: Witness, survey: Survey): Promise<Survey> {
  const storages = await listStorages(witness, (await witness.readMembers()).online[0]!)
  const recheck = (row: StorageRow | undefined) =>
    row && { ...row, shared: storages.find(({ storage }) => storage === row.storage)?.shared ?? 0 }

  const diskStorage = recheck(survey.diskStorage)
  const lacks = new Set(survey.lacks)
  if (!diskStorage?.shared) lacks.add('sharedStorage')
  return { ...survey, isoStorage: recheck(survey.isoStorage), diskStorage, lacks }
}

/** Proxmox lists only the bridges that the token may see. */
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

/** A storage counts as shared only if every node has it. */
async function listStorages(witness: Witness, node: string): Promise<StorageRow[]> {
  const lists = await witness.askOnlineNodes(async (other) => [await listActiveStorages(witness, other)])
  const isEverywhere = (name: string) => lists.every((list) => list.some(({ storage }) => storage === name))

  const storages = await listActiveStorages(witness, node)
  return storages.map((row) => ({ ...row, shared: row.shared && isEverywhere(row.storage) ? 1 : 0 }))
}

function chooseStorage(storages: StorageRow[], content: keyof typeof neededBytes): StorageRow | undefined {
  const fitting = storages
    .filter((row) => row.content.split(',').includes(content) && (row.avail ?? 0) >= neededBytes[content])
    .sort((a, b) => a.storage.localeCompare(b.storage))
  return fitting.find(({ shared }) => shared) ?? fitting[0]
}

async function findMissingPrivileges(witness: Witness, paths: Record<Place, string>): Promise<Set<Need>> {
  const missing = new Set<Need>()
  for (const [place, path] of Object.entries(paths)) {
    const granted = await witness.readPrivileges(path, witness.site.tokens.act)
    for (const privilege of privileges[place as Place]) {
      if (!Object.hasOwn(granted, privilege)) missing.add(privilege)
    }
  }
  return missing
}

/** `State` is `Connected` also on a node that lacks the vote. This is one node's view; Quorum checks both before a drill. */
async function hasQdeviceVote(witness: Witness): Promise<boolean> {
  const status = await witness.get<Record<string, string>>('/cluster/config/qdevice')
  return status['Last poll call']?.includes('(cast vote)') ?? false
}

export const listUsedStorages = ({ isoStorage, diskStorage }: Survey): string[] => [
  ...new Set([isoStorage, diskStorage].flatMap((row) => row?.storage ?? [])),
]
