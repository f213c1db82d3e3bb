import { parseConfig } from '../../cluster/guests/config/parse.ts'
import { createLine, driversAmong, wantsDrivers } from '../../cluster/guests/create/presets.ts'
import { chooseBridge } from '../../cluster/guests/network.ts'
import { formatSize, parseSize } from '../../core/args.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import { volidOf } from './downloads.ts'
import type { Blueprint } from './schema.ts'
import { compared, impossible, type Step, type StepTitle, todo } from './step.ts'

type Wanted = Blueprint['guests'][number]

const MiB = 1024 ** 2
const GiB = 1024 ** 3

/** Steps that create VMs. An existing VM is compared and never changed; `vm set` can do that. */
export const guestSteps = (blueprint: Blueprint, current: ClusterFacts): Step[] =>
  blueprint.guests.map((wanted) => guestStep(wanted, blueprint, current))

function guestStep(wanted: Wanted, blueprint: Blueprint, current: ClusterFacts): Step {
  const { id, name, node, cores } = wanted
  const title: StepTitle = { kind: 'guest', values: { id, name, node } }
  const existing = current.ha.guests.find(({ vmid }) => vmid === id)
  const config = current.configs.get(id)
  if (existing && !config) return impossible(title, 'no-node', { node: existing.node })
  if (existing && existing.name !== name) return impossible(title, 'vmid-taken', { id, is: existing.name })
  if (config) {
    const parsed = parseConfig(config)
    return compared(title, [
      ['cores', parsed.cores, cores],
      ['memory', parsed.memoryMiB, memoryMiB(wanted)],
    ])
  }
  const obstacle = findObstacle(title, wanted, blueprint, current)
  if (obstacle) return obstacle
  const payload = payloadOf(wanted, blueprint, current)
  const shell = createLine(id, {
    ...payload,
    version: current.version,
    storageType: storageTypeOf(wanted.disk.storage, blueprint, current),
    bridge: chooseBridge(current.bridges.get(node) ?? []),
  })
  return todo(title, { worker: 'vm-create', payload, command: commandOf(wanted), shell })
}

function storageTypeOf(name: string, blueprint: Blueprint, { storages }: ClusterFacts): string {
  const section = storages.find(({ storage }) => storage === name) ?? blueprint.storage.find(({ id }) => id === name)
  if (section?.type === 'ceph') return 'rbd'
  return section?.type ?? 'unknown'
}

const memoryMiB = ({ memory }: Wanted) => Math.floor(parseSize(memory, 'M')! / MiB)

/** Why the VM cannot be created. Nodes and storages that the blueprint creates earlier count as available. */
function findObstacle(
  title: StepTitle,
  { node, iso, disk: { storage, size } }: Wanted,
  { cluster, storage: planned, downloads }: Blueprint,
  { ha, storages, files }: ClusterFacts,
): Step | undefined {
  const host = ha.nodes.find(({ name }) => name === node)
  const isNodeAdded = [cluster?.first, ...(cluster?.join ?? [])].includes(node)
  if (host ? host.status !== 'online' : !isNodeAdded) return impossible(title, 'no-node', { node })
  const isStorageAdded = (name: string) => planned.some(({ id }) => id === name)
  const existing = ha.storages.find((one) => one.storage === storage && one.node === node)
  if (!existing && !isStorageAdded(storage)) return impossible(title, 'no-storage', { storage, node })
  if (existing && !existing.content.includes('images')) return impossible(title, 'no-images', { storage })
  const need = parseSize(size, 'G')!
  const { total, used } = existing ?? {}
  if (total !== undefined && used !== undefined && total - used < need) {
    return impossible(title, 'no-space', { storage, free: formatSize(total - used), need: formatSize(need) })
  }
  if (iso === undefined) return undefined
  const source = iso.split(':')[0]!
  const isDownloaded = downloads.some((one) => volidOf(one) === iso)
  if (!isDownloaded && files.get(source)?.includes(iso) === false) return impossible(title, 'no-iso', { iso })
  const isSourceThere = storages.some((one) => one.storage === source) || isStorageAdded(source)
  return isSourceThere ? undefined : impossible(title, 'no-storage', { storage: source, node })
}

function payloadOf(wanted: Wanted, blueprint: Blueprint, current: ClusterFacts) {
  const { id, name, node, cores, disk, iso, preset } = wanted
  return {
    ...{ name, node, cores, vmid: id, storage: disk.storage },
    diskGiB: Math.max(1, Math.ceil(parseSize(disk.size, 'G')! / GiB)),
    memoryMiB: memoryMiB(wanted),
    ...(iso === undefined ? {} : { iso }),
    ...(preset === undefined || preset === 'linux' ? {} : { preset }),
    ...(wantsDrivers(preset) ? driversOf(node, blueprint, current) : {}),
  }
}

/** The Windows drivers on a storage of the blueprint; otherwise the job that creates the VM looks for them. */
function driversOf(
  node: string,
  { downloads }: Blueprint,
  { ha, files }: ClusterFacts,
): { drivers: string } | { findDrivers: true } {
  const storages = ha.storages.filter((one) => one.node === node).map(({ storage }) => storage)
  const existing = [...files].filter(([storage]) => storages.includes(storage)).flatMap(([, volids]) => volids)
  const drivers = driversAmong([...existing, ...downloads.map(volidOf)])
  return drivers === undefined ? { findDrivers: true } : { drivers }
}

const commandOf = ({ id, name, node, cores, memory, disk, iso, preset }: Wanted) =>
  `vm create ${name} vmid:${id} node:${node} cores:${cores} memory:${memory} disk:${disk.storage}:${disk.size}${iso === undefined ? '' : ` iso:${iso}`}${preset === undefined ? '' : ` preset:${preset}`}`
