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
import { defineTexts, interpolate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import type { Node, StorageConfig } from '../../src/proxmox/port.ts'
import storageAdd from '../../workers/storage/storage-add.ts'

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

const text = defineTexts({
  en: {
    summary: 'Add a storage to the cluster, and check that every node can use it',
    act: 'Add a storage',
    args: {
      id: 'Name of the new storage',
      type: 'Storage type',
      server: 'Address of the server (NFS, CIFS, PBS)',
      export: 'Export path of the NFS server',
      share: 'Share name (CIFS)',
      portal: 'Address of the iSCSI portal',
      target: 'iSCSI target: iqn…',
      base: 'LUN for the volume group: array:0.0.0.scsi-36…',
      vg: 'LVM volume group',
      thinpool: 'Thin pool of the volume group',
      pool: 'ZFS or Ceph pool',
      path: 'Directory on the nodes',
      datastore: 'Datastore on the backup server',
      namespace: 'Namespace (PBS, RBD)',
      fingerprint: 'Certificate fingerprint of the backup server',
      username: 'User name on the server. You enter the password outside of the chat',
      domain: 'Domain of the user (CIFS)',
      monhost: 'Monitors of an external Ceph cluster. You enter its key outside of the chat',
      fsname: 'Name of the CephFS',
      content: 'Content types: iso, vztmpl, backup, images, rootdir, snippets, import, none',
      nodes: 'Only on these nodes. Default: on all',
      shared: 'Whether all nodes access the same data (LVM, directory). Default: yes with base',
      wipe: 'true: erase the LUN although it may contain data',
    },
    strings: {
      title: 'Add storage {id} ({type})',
      there: 'Storage {id} ({type}) already exists with these settings',
      lunWiped: '{lun} ({size}): will be erased for {vg}',
      everyNode: 'all',
      secret: 'entered outside of the chat',
      twin: '{other} has the same data: a file deleted on one of them is gone on both.',
      wiped:
        'Proxmox will overwrite the first sector of this LUN. Data on it will be lost. If it has a file system, Proxmox then fails until you clear it with wipefs.',
      local:
        'Storage {id} is not shared: each node has its own. HA cannot recover guests with a disk on it on another node.',
      notShared:
        'The volume group will not be marked as shared, so HA cannot recover its guests on another node. If every node can access it, add shared:true.',
      some: 'Only {nodes} can use it. HA cannot recover guests with a disk on it on other nodes.',
      redundancy:
        'Proxmox does not know whether its disks are redundant. A single disk or RAID 0 is not. To check: {look}',
      multipath: 'Proxmox does not know whether there are several paths to the array. To check: multipath -ll',
      thick:
        'Thick LVM supports no linked clones, and no snapshots unless you enable snapshot-as-volume-chain in Proxmox VE 9.',
      clickId: 'ID: {id}; enter: {fields}; click "Add"',
    },
    errors: {
      'bad-id': {
        says: '"{id}" is not a valid storage name: use letters, digits, - _ . and start with a letter.',
        hint: 'storage add NAME type:{type}',
      },
      'not-of-type': { says: 'Not valid for the storage type {type}: {args}.', hint: 'help storage add' },
      'storage-taken': { says: 'Storage {id} already exists ({type}).', hint: 'storage list' },
      'storage-differs': {
        says: 'Storage {id} ({type}) already exists with other settings: {differs}.',
        hint: 'storage update {id} {differs}',
      },
      'target-taken': {
        says: 'Storage {storage} already uses the target {target}.',
        hint: 'storage contents {storage}',
      },
      'no-node': { says: 'None of the nodes for this storage is online.', hint: 'node list' },
    },
  },
  es: {
    summary: 'Agregar un almacenamiento al clúster y revisar que todos los nodos puedan usarlo',
    act: 'Agregar almacenamiento',
    args: {
      id: 'Nombre del almacenamiento nuevo',
      type: 'Tipo de almacenamiento',
      server: 'Dirección del servidor (NFS, CIFS, PBS)',
      export: 'Ruta exportada por el servidor NFS',
      share: 'Nombre del recurso compartido (CIFS)',
      portal: 'Dirección del portal iSCSI',
      target: 'Destino iSCSI: iqn…',
      base: 'LUN para el grupo de volúmenes: array:0.0.0.scsi-36…',
      vg: 'Grupo de volúmenes LVM',
      thinpool: 'Thin pool del grupo de volúmenes',
      pool: 'Pool de ZFS o de Ceph',
      path: 'Directorio en los nodos',
      datastore: 'Datastore en el servidor de respaldos',
      namespace: 'Namespace (PBS, RBD)',
      fingerprint: 'Huella digital del certificado del servidor de respaldos',
      username: 'Usuario en el servidor. La contraseña se ingresa fuera del chat',
      domain: 'Dominio del usuario (CIFS)',
      monhost: 'Monitores de un clúster Ceph externo. Su clave se ingresa fuera del chat',
      fsname: 'Nombre del CephFS',
      content: 'Tipos de contenido: iso, vztmpl, backup, images, rootdir, snippets, import, none',
      nodes: 'Solo en estos nodos. Por defecto: en todos',
      shared: 'Si todos los nodos acceden a los mismos datos (LVM, directorio). Por defecto: sí con base',
      wipe: 'true: borrar la LUN aunque pueda contener datos',
    },
    strings: {
      title: 'Agregar el almacenamiento {id} ({type})',
      there: 'El almacenamiento {id} ({type}) ya existe con estos ajustes',
      lunWiped: '{lun} ({size}): se borrará para {vg}',
      everyNode: 'todos',
      secret: 'se ingresa fuera del chat',
      twin: '{other} tiene los mismos datos: un archivo borrado en uno desaparece en ambos.',
      wiped:
        'Proxmox sobrescribirá el primer sector de esta LUN. Se perderán los datos que contenga. Si tiene un sistema de archivos, Proxmox falla después, hasta que lo borres con wipefs.',
      local:
        'El almacenamiento {id} no es compartido: cada nodo tiene el suyo. HA no puede recuperar en otro nodo los guests con un disco ahí.',
      notShared:
        'El grupo de volúmenes no quedará marcado como compartido, así que HA no puede recuperar sus guests en otro nodo. Si todos los nodos tienen acceso, agrega shared:true.',
      some: 'Solo {nodes} puede usarlo. HA no puede recuperar en otros nodos los guests con un disco ahí.',
      redundancy:
        'Proxmox no sabe si sus discos son redundantes. Un solo disco o RAID 0 no lo es. Para revisarlo: {look}',
      multipath: 'Proxmox no sabe si hay varias rutas al arreglo. Para revisarlo: multipath -ll',
      thick:
        'LVM clásico no admite clones enlazados, ni instantáneas salvo que actives snapshot-as-volume-chain en Proxmox VE 9.',
      clickId: 'ID: {id}; completa: {fields}; clic en «Add»',
    },
    errors: {
      'bad-id': {
        says: '«{id}» no es un nombre válido de almacenamiento: usa letras, dígitos, - _ . y empieza con una letra.',
        hint: 'storage add NOMBRE type:{type}',
      },
      'not-of-type': 'No es válido para el tipo de almacenamiento {type}: {args}.',
      'storage-taken': 'El almacenamiento {id} ya existe ({type}).',
      'storage-differs': 'El almacenamiento {id} ({type}) ya existe con otros ajustes: {differs}.',
      'target-taken': 'El almacenamiento {storage} ya usa el destino {target}.',
      'no-node': 'Ninguno de los nodos para este almacenamiento está en línea.',
    },
  },
})

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  aliases: { es: ['agregar'] },
  role: 'admin',
  risk: 'endangers',
  // Wait for earlier work on this storage or the one in `base:`, and for nodes that are joining or leaving.
  subjects: { changes: ['storage:{id}'], uses: ['member:*', 'storage:{base?}'] },
  somePlansNeed: ['approval'],
  permissions: [readPermissions.storages, readPermissions.nodes, readPermissions.cluster],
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
  phrases: {
    en: [
      '(add|attach|mount|create|set up|new) (storage|nas)',
      ['(add|attach|mount|set up) (nfs|nfs share|nfs storage)', 'type:nfs'],
      ['(add|attach|mount|set up) (smb|cifs|samba) (|share)', 'type:cifs'],
      ['(add|attach|set up) iscsi', 'type:iscsi'],
      ['(add|attach|set up) (pbs|backup server)', 'type:pbs'],
    ],
    es: ['agregar almacenamiento'],
  },
  examples: [
    {
      input: 'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso,vztmpl',
      plans: 'storage-add',
    },
    {
      input: 'storage add array type:iscsi portal:172.16.1.30 target:iqn.2001-05.com.example:array.lun0',
      plans: 'storage-add',
    },
    { input: 'storage add NASAccess type:nfs server:172.16.1.20 export:/volume1/NASAccess', answers: true },
    { input: 'storage add NASAccess type:nfs server:172.16.1.21 export:/isos', refuses: 'storage-taken' },
    { input: 'storage add isos type:nfs server:172.16.1.20', asks: true },
    { input: 'storage add vg2 type:lvm vg:vg2 base:array:0.0.1.scsi-36001', refuses: 'no-such-base' },
    { input: 'storage add data type:zfspool pool:tank vg:data', refuses: 'not-of-type' },
  ],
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
