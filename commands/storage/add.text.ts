/** The texts, phrases and examples of `storage add`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add a storage to the cluster, and check that every node can use it',
    act: 'Add a storage',
    aliases: [],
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
    aliases: ['agregar'],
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

export const phrases: Phrases = {
  en: [
    '(add|attach|mount|create|set up|new) (storage|nas)',
    ['(add|attach|mount|set up) (nfs|nfs share|nfs storage)', 'type:nfs'],
    ['(add|attach|mount|set up) (smb|cifs|samba) (|share)', 'type:cifs'],
    ['(add|attach|set up) iscsi', 'type:iscsi'],
    ['(add|attach|set up) (pbs|backup server)', 'type:pbs'],
  ],
  es: ['agregar almacenamiento'],
}

export const examples: Example[] = [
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
]
