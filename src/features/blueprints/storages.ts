import { addLine, dataParams, type StorageType, secretOf, storageParams } from '../../cluster/storage/storage-params.ts'
import { formatSize } from '../../core/args.ts'
import type { StorageConfig } from '../../proxmox/port.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { compared, impossible, type Step, type StepTitle, todo } from './step.ts'

type Wanted = Blueprint['storage'][number] & { type: StorageType }

/**
 * Steps that add storages, in the order of the file: a storage comes after the one that it uses. An existing storage is
 * compared and never changed.
 */
export const storageSteps = (blueprint: Blueprint, current: ClusterFacts): Step[] =>
  blueprint.storage
    .filter((wanted): wanted is Wanted => wanted.type !== 'ceph')
    .map((wanted) => {
      const existing = current.storages.find(({ storage }) => storage.toLowerCase() === wanted.id.toLowerCase())
      return existing ? compareStep(wanted, existing) : addStep(wanted, blueprint, current)
    })

function addStep(wanted: Wanted, { cluster, storage: planned }: Blueprint, current: ClusterFacts): Step {
  const { id, type, base, nodes } = wanted
  const title = titleOf(wanted)
  const lun = current.luns.get(id)
  if (lun && 'code' in lun) return { title, state: 'impossible', reason: { code: 'refused', values: {}, refused: lun } }
  const array = base?.slice(0, base.indexOf(':'))
  const before = planned.slice(0, planned.indexOf(wanted))
  if (base !== undefined && !lun && !before.some((one) => one.id === array && one.type === 'iscsi')) {
    return impossible(title, 'no-array', { base, array })
  }
  const command = commandOf(wanted)
  if (lun?.holds === 'unproved' && !wanted.wipe) {
    return impossible(title, 'wipes', { base, size: formatSize(lun.size), command: `${command} wipe:true` })
  }
  // A LUN that is not visible yet is checked by the job before anything is written to it.
  const holds = lun?.holds ?? (wanted.wipe ? 'unproved' : 'ours')
  const params = storageParams(type, wanted)
  const online = current.ha.nodes.filter(({ status }) => status === 'online').map(({ name }) => name)
  return todo(title, {
    worker: 'storage-add',
    payload: {
      ...{ id, type, params, secret: secretOf(type, wanted) },
      node: online.find((name) => nodes?.includes(name) ?? true) ?? nodes?.[0] ?? cluster?.first ?? '',
      ...(base === undefined ? {} : { lun: { volid: base, holds, size: lun?.size } }),
    },
    command,
    shell: addLine(type, id, params),
    ...(base !== undefined && holds === 'unproved'
      ? { wipes: lun === undefined ? base : `${base} (${formatSize(lun.size)})` }
      : {}),
  })
}

const titleOf = ({ id, type }: Wanted): StepTitle => ({ kind: 'storage', values: { id, type } })

function compareStep(wanted: Wanted, { options, ...current }: StorageConfig): Step {
  const { type, content = [], nodes, shared = current.shared } = wanted
  const listed = (names: readonly string[] | undefined) => names?.toSorted().join(',')
  // More content types than the blueprint wants are no difference.
  const isContentThere = content.every((one) => one === 'none' || current.content.includes(one))
  const data = Object.entries(dataParams(type, wanted))
    // Newer versions of Proxmox store a base where older ones did not; a missing base is no difference.
    .filter(([name]) => name !== 'base' || options.base !== undefined)
  return compared(titleOf(wanted), [
    ['type', current.type, type],
    ...data.map(([name, value]): [string, string | undefined, string] => [name, options[name], value]),
    ['content', listed(current.content), listed(isContentThere ? current.content : content)],
    ['nodes', listed(current.nodes), listed(nodes)],
    ['shared', String(current.shared), String(shared)],
  ])
}

function commandOf({ id, wipe: _, content, nodes, shared, ...wanted }: Wanted): string {
  const lists = { content: content?.join(','), nodes: nodes?.join(','), shared }
  const typed = Object.entries({ ...wanted, ...lists }).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}:${value}`],
  )
  return ['storage add', id, ...typed].join(' ')
}
