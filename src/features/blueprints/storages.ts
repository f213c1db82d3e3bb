/**
 * Plans the `storage` section of a blueprint (a YAML file that describes a cluster). Missing storages get a step that
 * adds them, and existing ones are only compared.
 *
 * Adding a storage usually just adds an entry to the cluster's configuration. An LVM storage with a `base` is the
 * dangerous case: Proxmox creates a volume group on that LUN (a disk offered by an iSCSI storage), which destroys its
 * contents. If the volume group already exists (`holds: 'ours'`), the LUN isn't touched. Otherwise it may contain data
 * (`holds: 'unproved'`), so we only use it if the blueprint says `wipe: true`.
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
 * Plans one step for each storage, in file order, so a storage must be listed after any storage that it depends on.
 * Storages of type `ceph` are skipped, because ceph.ts plans them.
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
  // If inspecting the LUN failed, `lun` is the `UserError` that says why.
  if (lun && 'code' in lun) return { title, state: 'impossible', reason: { code: 'refused', values: {}, refused: lun } }

  // The LUN isn't visible yet, which is only acceptable if an earlier step adds its iSCSI storage.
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

  // If the LUN isn't visible yet, go by the `wipe` flag. The job inspects the LUN before writing anything to it.
  const holds = lun?.holds ?? (wanted.wipe ? 'unproved' : 'ours')
  job.payload = { ...payload, lun: { volid: base, holds, size: lun?.size } }
  // `paramsForLun` drops `base` unless the LUN is to be erased.
  job.shell = addLine(type, id, paramsForLun(params, { holds }))
  if (holds === 'unproved') job.wipes = lun ? `${base} (${formatSize(lun.size)})` : base
  return job
}

/**
 * Picks the node to add the storage from. Prefers an online node that will have the storage, and otherwise falls back
 * to a node from the blueprint, which an earlier step may add.
 */
function chooseNode({ nodes }: BlueprintStorage, blueprint: Blueprint, current: ApplyFacts): string {
  const willHaveStorage = (name: string) => nodes === undefined || nodes.includes(name)
  const online = pickOnlineNode(current.ha.nodes.filter(({ name }) => willHaveStorage(name)))
  return online ?? nodes?.[0] ?? blueprint.cluster?.first ?? ''
}

/** Returns a `done` step if the existing storage matches the blueprint, and an `impossible` step otherwise. */
function compareStorage(wanted: BlueprintStorage, existing: StorageConfig): ApplyStep {
  const { type, content = [], nodes, shared = existing.shared } = wanted
  const settings: Setting[] = [['type', existing.type, type]]

  for (const [name, value] of Object.entries(dataParams(type, wanted))) {
    // Don't compare `base` if the storage has none. That happens if its volume group existed before it was added.
    if (name === 'base' && existing.options.base === undefined) continue
    settings.push([name, existing.options[name], value])
  }

  // It's fine if the storage allows more content types than the blueprint asks for.
  const hasAllContent = content.every((kind) => kind === 'none' || existing.content.includes(kind))
  if (!hasAllContent) settings.push(['content', joinSorted(existing.content), joinSorted(content)])

  settings.push(['nodes', joinSorted(existing.nodes), joinSorted(nodes)])
  settings.push(['shared', String(existing.shared), String(shared)])
  return compareSettings(makeTitle(wanted), settings)
}

const joinSorted = (names: readonly string[] | undefined) => names?.toSorted().join(',')

const makeTitle = ({ id, type }: BlueprintStorage): StepTitle => ({ kind: 'storage', values: { id, type } })

/** Returns the chat command that a user would type to add the same storage. */
function formatChatCommand({ id, wipe: _, content, nodes, shared, ...settings }: BlueprintStorage): string {
  const options = { ...settings, content: content?.join(','), nodes: nodes?.join(','), shared }
  const parts = ['storage add', id]
  for (const [name, value] of Object.entries(options)) {
    if (value !== undefined) parts.push(`${name}:${value}`)
  }
  return parts.join(' ')
}
