/**
 * Compares the storages of a blueprint (a YAML file that describes a cluster) with the cluster, and plans the missing
 * ones.
 *
 * Most storages are only an entry in the cluster's configuration. An LVM storage with a `base` is different: Proxmox
 * creates a volume group on that LUN, a disk that an iSCSI storage offers, which destroys what was on it. So a LUN that
 * may hold data (`unproved`) is used only if the blueprint says `wipe: true`.
 */
import { type Lun, paramsForLun } from '../../cluster/storage/lun.ts'
import {
  addLine,
  dataParams,
  findSecretKind,
  type StorageType,
  storageParams,
} from '../../cluster/storage/storage-params.ts'
import { pickOnlineNode } from '../../core/evidence/node-liveness.ts'
import { formatSize } from '../../core/values/args.ts'
import type { StorageConfig } from '../../proxmox/port.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, compareSettings, impossible, type Job, type Setting, type StepTitle, todo } from './step.ts'

type BlueprintStorage = Blueprint['storage'][number] & { type: StorageType }

/**
 * Plans one step for each storage, in the order of the file: a storage comes after the one that it uses. An existing storage
 * is compared and never changed. Ceph has steps of its own.
 */
export function storageSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  const storages = blueprint.storage.filter((wanted): wanted is BlueprintStorage => wanted.type !== 'ceph')
  return storages.map((wanted) => {
    const existing = current.storages.find(({ storage }) => storage.toLowerCase() === wanted.id.toLowerCase())
    return existing ? compareStorage(wanted, existing) : planNewStorage(wanted, blueprint, current)
  })
}

function planNewStorage(wanted: BlueprintStorage, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const title = makeTitle(wanted)

  // `base` is the iSCSI LUN on which an LVM storage is created, such as `array:0.0.0.scsi-36001`.
  const { base } = wanted
  const lun = current.luns.get(wanted.id)
  if (lun && 'code' in lun) return { title, state: 'impossible', reason: { code: 'refused', values: {}, refused: lun } }

  if (base !== undefined && !lun) {
    const array = base.slice(0, base.indexOf(':'))
    const earlierStorages = blueprint.storage.slice(0, blueprint.storage.indexOf(wanted))
    const isArrayAddedFirst = earlierStorages.some(({ id, type }) => id === array && type === 'iscsi')
    if (!isArrayAddedFirst) return impossible(title, 'no-array', { base, array })
  }

  if (lun?.holds === 'unproved' && !wanted.wipe) {
    const command = `${formatChatCommand(wanted)} wipe:true`
    return impossible(title, 'wipes', { base: lun.volid, size: formatSize(lun.size), command })
  }

  return todo(title, buildJob(wanted, chooseNode(wanted, blueprint, current), lun))
}

function buildJob(wanted: BlueprintStorage, node: string, lun: Lun | undefined): Job {
  const { id, type, base } = wanted
  const params = storageParams(type, wanted)
  const payload = { id, type, params, secret: findSecretKind(type, wanted), node }
  const job: Job = {
    worker: 'storage-add',
    payload,
    command: formatChatCommand(wanted),
    shell: addLine(type, id, params),
  }
  if (base === undefined) return job

  // A LUN that is not visible yet is checked by the job before anything is written to it.
  const holds = lun?.holds ?? (wanted.wipe ? 'unproved' : 'ours')
  job.payload = { ...payload, lun: { volid: base, holds, size: lun?.size } }
  job.shell = addLine(type, id, paramsForLun(params, { holds }))
  if (holds === 'unproved') job.wipes = lun ? `${base} (${formatSize(lun.size)})` : base
  return job
}

/** Prefers an online node that gets the storage. Without one, it takes a node that the blueprint adds. */
function chooseNode({ nodes }: BlueprintStorage, blueprint: Blueprint, current: ApplyFacts): string {
  const getsStorage = (name: string) => nodes === undefined || nodes.includes(name)
  const online = pickOnlineNode(current.ha.nodes.filter(({ name }) => getsStorage(name)))
  return online ?? nodes?.[0] ?? blueprint.cluster?.first ?? ''
}

function compareStorage(wanted: BlueprintStorage, existing: StorageConfig): ApplyStep {
  const { type, content = [], nodes, shared = existing.shared } = wanted
  const settings: Setting[] = [['type', existing.type, type]]

  for (const [name, value] of Object.entries(dataParams(type, wanted))) {
    // A volume group that existed before its storage is added without a base.
    if (name === 'base' && existing.options.base === undefined) continue
    settings.push([name, existing.options[name], value])
  }

  // More content types than the blueprint wants are no difference.
  const hasAllContent = content.every((kind) => kind === 'none' || existing.content.includes(kind))
  if (!hasAllContent) settings.push(['content', joinSorted(existing.content), joinSorted(content)])

  settings.push(['nodes', joinSorted(existing.nodes), joinSorted(nodes)])
  settings.push(['shared', String(existing.shared), String(shared)])
  return compareSettings(makeTitle(wanted), settings)
}

const joinSorted = (names: readonly string[] | undefined) => names?.toSorted().join(',')

const makeTitle = ({ id, type }: BlueprintStorage): StepTitle => ({ kind: 'storage', values: { id, type } })

/** The command that a person would type to add the same storage. */
function formatChatCommand({ id, wipe: _, content, nodes, shared, ...settings }: BlueprintStorage): string {
  const options = { ...settings, content: content?.join(','), nodes: nodes?.join(','), shared }
  const parts = ['storage add', id]
  for (const [name, value] of Object.entries(options)) {
    if (value !== undefined) parts.push(`${name}:${value}`)
  }
  return parts.join(' ')
}
