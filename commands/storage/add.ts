/**
 * The `storage add` command, which adds a storage to the cluster. workers/storage/storage-add.ts adds it and then
 * checks it on every node, because Proxmox only checks one. Passwords and keys are entered outside the chat.
 *
 * The dangerous case is an LVM storage on a LUN (a disk that a storage array offers over iSCSI), specified with
 * `base:`. If the volume group doesn't exist yet, Proxmox overwrites the LUN's first sector without checking for data.
 * We therefore require `wipe:true` and a second user's approval.
 *
 * Most of the warnings are about HA, which can only recover a guest on a node that can reach its disks.
 */

import { z } from 'zod'
import type { PlanDetails } from '../../src/cluster/guests/guest-command.ts'
import { refuseAttachedLun } from '../../src/cluster/guests/lun-users.ts'
import { describeRisk, redundancyRisks } from '../../src/cluster/ha/storage-risks.ts'
import { inspectLun, type Lun, paramsForLun } from '../../src/cluster/storage/lun.ts'
import { hasSameData, listDifferences } from '../../src/cluster/storage/storage-compare.ts'
import { canHoldDisks, sharingSupport } from '../../src/cluster/storage/storage-features.ts'
import {
  addLine,
  dependentStorageArgs,
  findSecretKind,
  forEachStorageArg,
  isStorageId,
  parseSettings,
  type StorageParams,
  type StorageType,
  storageParams,
  storageTypes,
} from '../../src/cluster/storage/storage-params.ts'
import { answer, defineCommand, type Plan, type PlanContext, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { pickOnlineNode } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { interpolate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import type { Node, StorageConfig } from '../../src/proxmox/port.ts'
import storageAdd from '../../workers/storage/storage-add.ts'
import { examples, phrases, text } from './add.text.ts'

/** The names of the storage types in the Proxmox web interface. */
const menuNames: Record<StorageType, string> = {
  nfs: 'NFS',
  cifs: 'SMB/CIFS',
  iscsi: 'iSCSI',
  lvm: 'LVM',
  lvmthin: 'LVM-Thin',
  zfspool: 'ZFS',
  dir: 'Directory',
  rbd: 'RBD',
  cephfs: 'CephFS',
  pbs: 'Proxmox Backup Server',
}

/** The storage that the user wants to add, and what we know about how it fits into the cluster. */
interface NewStorage {
  id: string
  type: StorageType
  params: StorageParams
  /** The nodes that may use it. */
  allowedNodes: Node[]
  isOnAllNodes: boolean
  isOnlyNode: boolean
  /** The names of existing storages that point to the same data. */
  sameDataAs: string[]
  lun: Lun | undefined
}

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['approval-for-some-plans'],
  // Wait for earlier work on this storage or the one in `base:`, and for nodes that are joining or leaving.
  subjects: { changes: ['storage:{id}'], uses: ['member:*', 'storage:{base?}'] },
  permissions: [readPermissions.storages, readPermissions.nodes, readPermissions.cluster],
  workers: [storageAdd],
  args: z.object({
    id: arg.text(),
    type: arg.choice(storageTypes),
    ...forEachStorageArg(() => arg.text().optional()),
    content: arg.text().optional(),
    nodes: arg.text().optional(),
    shared: arg.boolean().optional(),
    wipe: arg.boolean().optional(),
  }),
  positionals: ['id'],
  mainArguments: ['server', 'export'],
  dependentArguments: ({ type }) => dependentStorageArgs(type),
  text,
  phrases,
  examples,
  checkValues({ args: { id, type }, userError }) {
    if (!isStorageId(id)) throw userError('bad-id', { id, type })
  },
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
    const { id, type, base } = args
    if (!isStorageId(id)) throw userError('bad-id', { id, type })
    const unsupportedArgs = dependentStorageArgs(type).hidden.filter((name) => args[name] !== undefined)
    if (unsupportedArgs.length > 0) throw userError('not-of-type', { type, args: unsupportedArgs.join(', ') })

    const [storageConfigs, { nodes }] = await Promise.all([
      proxmox.storageConfig({ signal }),
      proxmox.resources({ signal }),
    ])
    const settings = parseSettings(args, nodes, cluster)
    const params = storageParams(type, { ...args, ...settings })

    const existing = storageConfigs.find(({ storage }) => storage.toLowerCase() === id.toLowerCase())
    if (existing) return answerForExisting(context, existing, { id, type, params })

    const sameDataAs = storageConfigs
      .filter((section) => hasSameData(section, { type, options: params }))
      .map(({ storage }) => storage)
    const [duplicate] = sameDataAs
    if (type === 'iscsi' && duplicate !== undefined) {
      throw userError('target-taken', { storage: duplicate, target: String(params.target) })
    }

    const allowedNodes = nodes.filter(({ name }) => settings.nodes?.includes(name) ?? true)
    const node = pickOnlineNode(allowedNodes)
    if (node === undefined) throw userError('no-node')

    // Check whether the LUN would be erased. Only the `lvm` type accepts `base:`, and that type requires a volume
    // group, so `vg` is set whenever there is a LUN.
    const vg = String(params.vgname)
    const readers = { proxmox, volumes: services.volumes(cluster) }
    const lun = base === undefined ? undefined : await inspectLun(readers, { base, vg, node, signal })
    // `unproved` means that the volume group doesn't exist, so the LUN may contain other data.
    const wipesLun = lun?.holds === 'unproved'
    if (base !== undefined && wipesLun && args.wipe !== true) {
      const line = `storage add ${id} type:lvm vg:${vg} base:${base}`
      throw new UserError('lun-not-proved', { base, size: formatSize(lun.size), line })
    }
    // Never erase a LUN that a guest uses directly as its disk.
    if (wipesLun) await refuseAttachedLun(proxmox, lun.volid, signal)

    // Build the job and describe it. `secret` only names the kind of secret, `password` or `keyring`, never its value.
    const secret = findSecretKind(type, args)
    const job = storageAdd.job({ id, type, params, secret, lun, node })

    // `base` is what makes Proxmox erase the LUN, so it is left out if the volume group already exists.
    const sentParams = paramsForLun(params, lun)
    const paramFields = Object.entries(sentParams).map(([name, value]) => ({ name, value: String(value) }))
    const fields: Field[] = paramFields.filter(({ name }) => name !== 'base' && name !== 'nodes')
    fields.push({
      name: strings.labels.node,
      value: settings.nodes?.join(', ') ?? translate('everyNode'),
    })
    if (lun) {
      const values = { size: formatSize(lun.size), lun: lun.volid, vg }
      const { groupKept } = strings.storage
      fields.push({ name: 'LUN', value: wipesLun ? translate('lunWiped', values) : interpolate(groupKept, values) })
    }
    if (secret) fields.push({ name: secret, value: translate('secret') })

    const isOnAllNodes = allowedNodes.length === nodes.length
    const isOnlyNode = !hasSecondNode(nodes)
    const storage: NewStorage = { id, type, params, allowedNodes, isOnAllNodes, isOnlyNode, sameDataAs, lun }
    const secretOption = secret ? ` --${secret} …` : ''
    const plan: PlanDetails = {
      title: translate('title', { id, type }),
      node,
      fields,
      warnings: [...warnOfLimits(context, storage), ...(await warnOfMissingRedundancy(context, storage))],
      explain: {
        shell: [addLine(type, id, sentParams) + secretOption],
        clicks: [
          `Datacenter → Storage → Add → ${menuNames[type]}`,
          translate('clickId', { id, fields: paramFields.map(({ name, value }) => `${name} ${value}`).join(', ') }),
        ],
      },
      state: { lun },
    }
    if (wipesLun) plan.risk = 'destroys'
    return planJob(job, plan)
  },
})

/**
 * Handles a storage name that is already in use. Adding exactly the same storage again isn't an error.
 * @throws UserError `storage-taken` if the name belongs to a different storage, or `storage-differs` if only the
 *   settings differ
 */
function answerForExisting(
  { translate, userError }: Context,
  existing: StorageConfig,
  { id, type, params }: Pick<NewStorage, 'id' | 'type' | 'params'>,
): Plan {
  const values = { id: existing.storage, type: existing.type }
  const isSameStorage = existing.storage === id && hasSameData(existing, { type, options: params })
  if (!isSameStorage) throw userError('storage-taken', values)

  const differences = listDifferences(existing, params)
  if (differences.length > 0) throw userError('storage-differs', { ...values, differs: differences.join(' ') })
  return answer({ title: translate('there', values), state: 'ok' })
}

function warnOfLimits(
  { translate }: Context,
  { id, type, params, allowedNodes, isOnAllNodes, isOnlyNode, sameDataAs, lun }: NewStorage,
): string[] {
  const warnings: string[] = []
  if (lun?.holds === 'unproved') warnings.push(translate('wiped'))

  const isShared = sharingSupport(type) === 'always' || params.shared === true
  if (!isShared && canHoldDisks(type) && !isOnlyNode)
    warnings.push(type === 'lvm' ? translate('notShared') : translate('local', { id }))
  if (!isOnAllNodes) warnings.push(translate('some', { nodes: allowedNodes.map(({ name }) => name).join(', ') }))

  if (type === 'lvm') warnings.push(translate('thick'))
  if (sameDataAs.length > 0) warnings.push(translate('twin', { other: sameDataAs.join(', ') }))
  if (type === 'iscsi') warnings.push(translate('multipath'))
  return warnings
}

/** Returns warnings about disks that aren't redundant. Where Proxmox can't tell, it suggests a command to check. */
async function warnOfMissingRedundancy(
  { proxmox, translate, strings, signal }: Context,
  { id, type, params, allowedNodes, lun }: NewStorage,
): Promise<string[]> {
  if (lun) return []

  // Check the new storage as if it were already in the cluster's configuration.
  const options = Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)]))
  const section = { storage: id, type, content: [], shared: params.shared === true, disabled: false, options }
  const risks = await redundancyRisks(proxmox, [section], allowedNodes, signal)
  // `unlooked` means that we couldn't inspect the disks.
  const knownRisks = risks.filter(({ code }) => code !== 'unlooked')
  const warnings = knownRisks.map((risk) => describeRisk(risk, strings))

  // Only ZFS reports its redundancy. LVM and directories may sit on a RAID that Proxmox can't see.
  const isReported = type === 'zfspool' && knownRisks.length === risks.length
  const checkLine = findRedundancyCheck(type, params)
  if (!isReported && checkLine !== undefined) warnings.push(translate('redundancy', { look: checkLine }))
  return warnings
}

/**
 * Returns a shell command that shows whether the disks are redundant, or `undefined` for types that don't use the
 * node's own disks.
 */
function findRedundancyCheck(type: StorageType, params: StorageParams): string | undefined {
  switch (type) {
    case 'dir':
      return 'lsblk'
    case 'lvm':
    case 'lvmthin':
      return `pvs -S vg_name=${params.vgname}`
    case 'zfspool':
      return `zpool status ${params.pool}`
    default:
      return undefined
  }
}
