import { z } from 'zod'
import { lookAtLun } from '../../src/cluster/storage/lun.ts'
import { differencesOf, hasSameData } from '../../src/cluster/storage/storage-compare.ts'
import { canHoldDisks, sharingOf } from '../../src/cluster/storage/storage-features.ts'
import {
  addLine,
  dependentStorageArgs,
  forEachStorageArg,
  isStorageId,
  parseSettings,
  type StorageType,
  secretOf,
  storageParams,
  storageTypes,
} from '../../src/cluster/storage/storage-params.ts'
import { describeRisk, redundancyRisks } from '../../src/cluster/storage/storage-risks.ts'
import { arg, formatSize } from '../../src/core/args.ts'
import { answer, defineCommand, type Plan, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import type { StorageConfig } from '../../src/proxmox/port.ts'
import storageAdd from '../../workers/storage/storage-add.ts'

/** Names of the storage types in the web interface. */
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

/** How to check by hand whether the disks are redundant, for types on disks of the node. */
const redundancyChecks: Partial<
  Record<StorageType, (args: { [name in 'vg' | 'pool']?: string | undefined }) => string>
> = {
  dir: () => 'lsblk',
  lvm: ({ vg }) => `pvs -S vg_name=${vg}`,
  lvmthin: ({ vg }) => `pvs -S vg_name=${vg}`,
  zfspool: ({ pool }) => `zpool status ${pool}`,
}

/**
 * Adds a storage to the cluster. If its LUN may contain data, another person must approve, because Proxmox overwrites
 * the first sector without a check.
 */
export default defineCommand({
  aliases: { es: ['agregar'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.storages, reads.nodes, reads.cluster],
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
  mainArguments: ['server', 'export', 'path', 'content', 'nodes'],
  dependentArguments: ({ type }) => dependentStorageArgs(type),
  text: {
    en: {
      summary: 'Add a storage to the cluster, and check that every node can use it',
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
      words: {
        title: 'Add storage {id} ({type})',
        there: 'Storage {id} ({type}) already exists with these settings',
        lunOurs: '{lun} ({size}): already contains {vg}, which is kept',
        lunWiped: '{lun} ({size}): will be erased for {vg}',
        everyNode: 'all',
        secret: 'entered outside of the chat',
        twin: '{other} has the same data: a file deleted on one of them is gone on both.',
        wiped: 'Proxmox will overwrite the first sector of this LUN. Data on it will be lost.',
        local:
          'Storage {id} is not shared: each node has its own. HA cannot recover guests with a disk on it on another node.',
        notShared:
          'The volume group will not be marked as shared, so HA cannot recover its guests on another node. If every node can access it, add shared:true.',
        some: 'Only {nodes} can use it. HA cannot recover guests with a disk on it on other nodes.',
        redundancy:
          'Proxmox does not know whether its disks are redundant. A single disk or RAID 0 is not. To check: {look}',
        multipath: 'Proxmox does not know whether there are several paths to the array. To check: multipath -ll',
        thick: 'Thick LVM supports no linked clones, and snapshots only from Proxmox VE 9 on.',
        clickId: 'ID: {id}; enter: {fields}; click "Add"',
      },
      refusals: {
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
      words: {
        title: 'Agregar el almacenamiento {id} ({type})',
        there: 'El almacenamiento {id} ({type}) ya existe con estos ajustes',
        lunOurs: '{lun} ({size}): ya contiene {vg}, que se conserva',
        lunWiped: '{lun} ({size}): se borrará para {vg}',
        everyNode: 'todos',
        secret: 'se ingresa fuera del chat',
        twin: '{other} tiene los mismos datos: un archivo borrado en uno desaparece en ambos.',
        wiped: 'Proxmox sobrescribirá el primer sector de esta LUN. Se perderán los datos que contenga.',
        local:
          'El almacenamiento {id} no es compartido: cada nodo tiene el suyo. HA no puede recuperar en otro nodo los guests con un disco ahí.',
        notShared:
          'El grupo de volúmenes no quedará marcado como compartido, así que HA no puede recuperar sus guests en otro nodo. Si todos los nodos tienen acceso, agrega shared:true.',
        some: 'Solo {nodes} puede usarlo. HA no puede recuperar en otros nodos los guests con un disco ahí.',
        redundancy:
          'Proxmox no sabe si sus discos son redundantes. Un solo disco o RAID 0 no lo es. Para revisarlo: {look}',
        multipath: 'Proxmox no sabe si hay varias rutas al arreglo. Para revisarlo: multipath -ll',
        thick: 'LVM clásico no admite clones enlazados, e instantáneas solo desde Proxmox VE 9.',
        clickId: 'ID: {id}; completa: {fields}; clic en «Add»',
      },
      refusals: {
        'bad-id': {
          says: '«{id}» no es un nombre válido de almacenamiento: usa letras, dígitos, - _ . y empieza con una letra.',
          hint: 'storage add NOMBRE type:{type}',
        },
        'not-of-type': {
          says: 'No es válido para el tipo de almacenamiento {type}: {args}.',
          hint: 'help storage add',
        },
        'storage-taken': { says: 'El almacenamiento {id} ya existe ({type}).', hint: 'storage list' },
        'storage-differs': {
          says: 'El almacenamiento {id} ({type}) ya existe con otros ajustes: {differs}.',
          hint: 'storage update {id} {differs}',
        },
        'target-taken': {
          says: 'El almacenamiento {storage} ya usa el destino {target}.',
          hint: 'storage contents {storage}',
        },
        'no-node': { says: 'Ninguno de los nodos para este almacenamiento está en línea.', hint: 'node list' },
      },
    },
  },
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
      say: 'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso,vztmpl',
      plans: 'storage-add',
    },
    {
      say: 'storage add array type:iscsi portal:172.16.1.30 target:iqn.2001-05.com.example:array.lun0',
      plans: 'storage-add',
    },
    { say: 'storage add NASAccess type:nfs server:172.16.1.20 export:/volume1/NASAccess', answers: true },
    { say: 'storage add NASAccess type:nfs server:172.16.1.21 export:/isos', refuses: 'storage-taken' },
    { say: 'storage add isos type:nfs server:172.16.1.20', asks: true },
    { say: 'storage add vg2 type:lvm vg:vg2 base:array:0.0.1.scsi-36001', refuses: 'no-such-base' },
    { say: 'storage add data type:zfspool pool:tank vg:data', refuses: 'not-of-type' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { id, type, base, vg } = args
    const words = services.words[asker.language]
    if (!isStorageId(id)) throw new Refused('bad-id', { id, type })
    const wrong = dependentStorageArgs(type).hidden.filter((name) => args[name] !== undefined)
    if (wrong.length > 0) throw new Refused('not-of-type', { type, args: wrong.join(', ') })
    const [sections, { nodes }] = await Promise.all([proxmox.storageConfig({ signal }), proxmox.resources({ signal })])
    const settings = parseSettings(args, nodes, cluster)
    const params = storageParams(type, { ...args, ...settings })
    const existing = sections.find(({ storage }) => storage.toLowerCase() === id.toLowerCase())
    if (existing) return answerExisting(existing)
    const sameData = sections.filter((one) => hasSameData(one, { type, options: params }))
    if (type === 'iscsi' && sameData[0]) {
      throw new Refused('target-taken', { storage: sameData[0].storage, target: args.target })
    }
    const usable = nodes.filter(({ name }) => settings.nodes?.includes(name) ?? true)
    const node = usable.find(({ status }) => status === 'online')?.name
    if (node === undefined) throw new Refused('no-node')
    const lun = base === undefined ? undefined : await lookAtLun(proxmox, { base, vg: vg!, node, signal })
    const wipes = lun?.holds === 'unproved'
    if (lun && wipes && args.wipe !== true) {
      const line = `storage add ${id} type:lvm vg:${vg} base:${base}`
      throw new Refused('lun-not-proved', { base, size: formatSize(lun.size), line })
    }
    const secret = secretOf(type, args)
    const fields = Object.entries(params).map(([name, value]) => ({ name, value: String(value) }))
    const about = { size: formatSize(lun?.size ?? 0), lun: lun?.volid, vg }
    const plan = run(storageAdd.job({ id, type, params, secret, lun, node }), {
      title: say('title', { id, type }),
      node,
      shows: [
        ...fields.filter(({ name }) => name !== 'base' && name !== 'nodes'),
        { name: words.labels.node, value: settings.nodes?.join(', ') ?? say('everyNode') },
        ...(lun ? [{ name: 'LUN', value: say(wipes ? 'lunWiped' : 'lunOurs', about) }] : []),
        ...(secret ? [{ name: secret, value: say('secret') }] : []),
      ],
      warnings: [...(wipes ? [say('wiped')] : []), ...haWarnings(), ...(await diskWarnings())],
      explain: {
        shell: [`${addLine(type, id, params)}${secret ? ` --${secret} …` : ''}`],
        clicks: [
          `Datacenter → Storage → Add → ${menuNames[type]}`,
          say('clickId', { id, fields: fields.map(({ name, value }) => `${name} ${value}`).join(', ') }),
        ],
      },
      state: { lun },
    })
    return wipes && plan.kind === 'run' ? { ...plan, risk: 'destroys' } : plan

    function answerExisting(current: StorageConfig): Plan {
      const taken = { id: current.storage, type: current.type }
      if (current.storage !== id || !hasSameData(current, { type, options: params })) {
        throw new Refused('storage-taken', taken)
      }
      const differs = differencesOf(current, params)
      if (differs.length > 0) throw new Refused('storage-differs', { ...taken, differs: differs.join(' ') })
      return answer({ title: say('there', taken), state: 'ok' })
    }

    function haWarnings(): string[] {
      const isLocal = sharingOf(type) !== 'always' && params.shared !== true && canHoldDisks(type)
      return [
        ...(isLocal ? [type === 'lvm' ? say('notShared') : say('local', { id })] : []),
        ...(usable.length < nodes.length ? [say('some', { nodes: usable.map(({ name }) => name).join(', ') })] : []),
        ...(type === 'lvm' ? [say('thick')] : []),
      ]
    }

    async function diskWarnings(): Promise<string[]> {
      const known = [
        ...(sameData.length > 0 ? [say('twin', { other: sameData.map(({ storage }) => storage).join(', ') })] : []),
        ...(type === 'iscsi' ? [say('multipath')] : []),
      ]
      if (lun) return known
      const options = Object.fromEntries(fields.map(({ name, value }) => [name, value]))
      const section = { storage: id, type, content: [], shared: params.shared === true, disabled: false, options }
      const risks = await redundancyRisks(proxmox, [section], usable, signal)
      const read = risks.filter(({ code }) => code !== 'unlooked')
      // Only ZFS reports its redundancy. Below LVM and directories there may be a RAID that Proxmox cannot see.
      const isReported = type === 'zfspool' && risks.length === read.length
      const check = isReported ? undefined : redundancyChecks[type]?.(args)
      return [
        ...known,
        ...read.map((risk) => describeRisk(risk, words)),
        ...(check === undefined ? [] : [say('redundancy', { look: check })]),
      ]
    }
  },
})
