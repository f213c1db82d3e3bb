/**
 * The English and Spanish texts about storages: their state on each node, their risks, and the errors of storage
 * commands. In an error, `says` is the message and `hint` is the suggested next step.
 */
import { defineTranslation } from '../../core/language.ts'

export const storageEn = {
  active: 'active',
  room: 'active, {free} of {total} free',
  inactive: 'NOT available: {line}',
  unsaid: 'Proxmox gives no reason',
  offline: 'node offline',
  disabled: 'disabled',
  warns: 'Node {node} cannot use {storage}: {line}. Guests with a disk or ISO image there cannot start on {node}.',
  full: '{storage} is full: {free} of {total} free on {node}. Delete something: storage contents {storage}',
  allReach: 'available on every node',
  onlyReach: 'available on {nodes}',
  someReach: 'available on {count} of {all} nodes',
  groupKept:
    '{lun}: not written to. The volume group {vg} ({size}) exists and is used as it is; Proxmox does not show on which LUN it is.',
  mayBeOnArray:
    'The volume group of {storage} may be on a LUN of {array}; Proxmox does not show that. If so, nodes lose {storage} by their next boot. Guests on it: {guests}',
  risks: {
    local: '{storage} is not shared. If {node} fails, HA cannot recover {guests} on another node.',
    unreplicated:
      'No replica of {guests} is known on {nodes}. Without one, HA cannot start a guest from {storage} there.',
    limited: '{storage} is not available on {nodes}, where HA may start {guests}. They would fail there. See: ha rules',
    unreached: '{nodes} cannot use {storage} now. HA may start {guests} there, and they would fail.',
    single:
      'The ZFS pool {pool} on {node} has one disk and no redundancy: if the disk fails, all data on {storage} is lost.',
    striped:
      'The ZFS pool {pool} on {node} is striped over {count} disks (RAID 0): if one fails, all data on {storage} is lost.',
    degraded: 'The ZFS pool {pool} on {node} is {state}: a disk is missing or faulty. See: node check {node}',
    spanned:
      'The volume group {vg} on {node} spans {count} disks without redundancy: if one fails, {storage} is lost, unless each disk is a RAID. Disks: {disks}',
    unlooked: 'The disk redundancy of {storage} could not be read on {nodes}.',
  },
} as const

export const storageEs = defineTranslation(storageEn, {
  active: 'activo',
  room: 'activo, {free} de {total} libres',
  inactive: 'NO disponible: {line}',
  unsaid: 'Proxmox no indica el motivo',
  offline: 'nodo fuera de línea',
  disabled: 'desactivado',
  warns:
    'El nodo {node} no puede usar {storage}: {line}. Los guests con un disco o una imagen ISO ahí no pueden iniciar en {node}.',
  full: '{storage} está lleno: {free} de {total} libres en {node}. Borra algo: storage contents {storage}',
  allReach: 'disponible en todos los nodos',
  onlyReach: 'disponible en {nodes}',
  someReach: 'disponible en {count} de {all} nodos',
  groupKept:
    '{lun}: no se escribe en ella. El grupo de volúmenes {vg} ({size}) ya existe y se usa tal como está; Proxmox no muestra en qué LUN está.',
  mayBeOnArray:
    'El grupo de volúmenes de {storage} puede estar en una LUN de {array}; Proxmox no lo muestra. En ese caso, los nodos pierden {storage} a más tardar al reiniciarse. Guests que lo usan: {guests}',
  risks: {
    local: '{storage} no es compartido. Si falla {node}, HA no puede recuperar {guests} en otro nodo.',
    unreplicated:
      'No se conoce ninguna réplica de {guests} en {nodes}. Sin ella, HA no puede iniciar ahí un guest de {storage}.',
    limited: '{storage} no está disponible en {nodes}, donde HA puede iniciar {guests}. Ahí fallarían. Mira: ha rules',
    unreached: '{nodes} no puede usar {storage} ahora. HA puede iniciar ahí {guests}, y fallarían.',
    single:
      'El pool ZFS {pool} en {node} tiene un solo disco, sin redundancia: si el disco falla, se pierden todos los datos de {storage}.',
    striped:
      'El pool ZFS {pool} en {node} está repartido en {count} discos (RAID 0): si falla uno, se pierden todos los datos de {storage}.',
    degraded: 'El pool ZFS {pool} en {node} está {state}: falta un disco o está fallando. Mira: node check {node}',
    spanned:
      'El grupo de volúmenes {vg} en {node} ocupa {count} discos sin redundancia: si falla uno, se pierde {storage}, salvo que cada disco sea un RAID. Discos: {disks}',
    unlooked: 'No se pudo leer en {nodes} la redundancia de los discos de {storage}.',
  },
})

export const storageErrorsEn = {
  'no-such-base': {
    says: '{base} is not a LUN: no iSCSI storage is called "{array}".',
    hint: 'storage add {array} type:iscsi portal:ADDRESS target:IQN',
  },
  'no-such-lun': {
    says: '{array} does not list the LUN {base}: it does not exist, or another volume group uses it. Available: {luns}.',
    hint: 'storage contents {array}',
  },
  'lun-not-proved': {
    says: 'The LUN {base} ({size}) may contain data. Proxmox would overwrite its first sector, so nothing was changed.',
    hint: '{line} wipe:true   # only if its data can be lost; another person must approve',
  },
  'lun-in-use': { says: 'Storage {storage} already uses the LUN {base}.', hint: 'storage list' },
  'vg-elsewhere': {
    says: 'The volume group {vg} is on the disk {disk} of {node}, not on the LUN {base}. Nothing was changed.',
    hint: 'Choose another name with vg:, or leave out base: to use that disk',
  },
  'storage-used': {
    says: 'Guests have disks or CD-ROMs on {storage}: {guests}.',
    hint: 'Move the disks or eject the CD-ROMs first: storage contents {storage}',
  },
  'storage-gone': { says: 'Storage {id} does not exist any more.', hint: 'storage list' },
  'storage-other': {
    says: 'Somebody has added or changed storage {id} ({type}) since this job was planned. Nothing was changed.',
    hint: 'storage show {id}',
  },
  'unknown-content': { says: 'Unknown content type: {given}.', hint: 'One or more of: {contents}' },
  'storage-not-online': {
    says: 'The storage server does not answer.',
    hint: 'Check that it is on and that the node can reach it, then try again',
  },
  'mount-refused': {
    says: 'The storage server does not allow this node to mount it.',
    hint: 'Allow the addresses of all nodes on the server, then try again',
  },
  'storage-login': {
    says: 'The storage server refused the user name or password.',
    hint: 'Check them on the server, then try again: you are asked for the password',
  },
  'no-datastore': {
    says: 'The backup server has no datastore {datastore}, or this user has no access to it.',
    hint: 'proxmox-backup-manager datastore list   # on the backup server; the user needs DatastoreBackup on /datastore/{datastore}',
  },
  'storage-fingerprint': {
    says: 'The certificate of the backup server does not match the fingerprint.',
    hint: 'proxmox-backup-manager cert info   # on the backup server; then try again with fingerprint:',
  },
  'no-volume-group': { says: 'The node has no volume group {vg}.', hint: 'node check   # a disk may be missing' },
  'no-zfs-pool': {
    says: 'The node has no ZFS pool {pool}.',
    hint: 'zpool import   # in a shell on the node: lists pools that are not imported',
  },
  'no-folder': {
    says: 'The directory {path} does not exist on the node, or its mount does not answer.',
    hint: 'ls -ld {path}   # in a shell on the node',
  },
  'no-export': {
    says: '{server} does not export {wanted}. Available: {there}.',
    hint: 'storage add {id} type:nfs server:{server} export:{first}',
  },
  'no-target': {
    says: '{server} has no target {wanted}. Available: {there}.',
    hint: 'storage add {id} type:iscsi portal:{server} target:{first}',
  },
  'no-group': {
    says: 'Node {server} has no volume group {wanted}. Available: {there}.',
    hint: 'storage add {id} type:lvm vg:{first}',
  },
  'no-pool': {
    says: 'Node {server} has no ZFS pool {wanted}. Available: {there}.',
    hint: 'storage add {id} type:zfspool pool:{first}',
  },
  'no-thin-pool': {
    says: 'Volume group {vg} on {server} has no thin pool {wanted}. Available: {there}.',
    hint: 'storage add {id} type:lvmthin vg:{vg} thinpool:{first}',
  },
  'no-share': {
    says: '{server} has no share {wanted}. Available: {there}.',
    hint: 'storage add {id} type:cifs server:{server} share:{first}',
  },
  'no-storage': { says: 'Cluster {cluster} has no storage "{given}". Available: {storages}.', hint: 'storage list' },
  'storage-of-kind': {
    says: 'storage: is only valid with kind:storage, not with kind:{kind}.',
    hint: 'drill plan {node} kind:storage storage:{storage}',
  },
  'no-storage-near': { says: 'Cluster {cluster} has no storage "{given}". Did you mean {near}?', hint: 'storage list' },
  'iso-elsewhere': {
    says: 'Node {node} does not reach the ISO image {given}. It is available on: {nodes}.',
    hint: 'Choose that node: node:{first}',
  },
  'no-such-iso': { says: 'Node {node} has no ISO image "{given}".', hint: 'storage contents' },
  'no-such-iso-near': {
    says: 'Node {node} has no ISO image "{given}". Did you mean {near}?',
    hint: 'storage contents',
  },
  'volume-of-guest': {
    says: '{volid} belongs to {name} ({vmid}) on {node}{drive}.',
    hint: 'vm show {vmid}   # detach the disk there first; or: vm delete {vmid}',
  },
  'volume-used': {
    says: '{volid} is in a CD-ROM drive: {guests}. These guests could not start without it.',
    hint: 'vm cdrom {vmid} eject drive:{drive}   # then try again',
  },
  'volume-linked': { says: 'Linked clones use this disk, so it cannot be deleted.', hint: 'vm list' },
  'volume-protected': {
    says: 'This backup is protected, so it cannot be deleted.',
    hint: 'storage delete {storage}:{volume} unprotect:true   # only if it can be lost',
  },
  'content-not-taken': { says: 'This type of storage does not support {content}.', hint: 'storage list' },
  'vg-of-another': {
    says: 'The disk already belongs to the volume group {vg}. Nothing was changed.',
    hint: 'storage contents   # choose another LUN, or use vg:{vg}',
  },
  'lun-has-signature': {
    says: 'Proxmox overwrote the first sector of the LUN. LVM then found the signature of a file system or other data on it, and created no volume group.',
    hint: 'wipefs --all {device}   # in a shell on a node, only if its data can be lost; then try again',
  },
  'storage-not-writable': {
    says: "The node's root may not create directories on this storage. An NFS export forbids that with root_squash, which is Linux's default, or if it is read-only.",
    hint: 'Allow writing on the server (NFS: rw,no_root_squash), then try again',
  },
  'storage-base-used': {
    says: 'Another storage uses this one as its base, so it cannot be removed.',
    hint: 'storage list',
  },
  'url-gone': {
    says: 'Quorum no longer has the hidden part of this URL.',
    hint: 'Send the command again with the whole URL',
  },
  'url-local': {
    says: '{host} is a local address of the node. Files cannot be downloaded from there.',
    hint: 'storage download https://…',
  },
  'checksum-mismatch': {
    says: 'The checksum of the downloaded file is wrong, so Proxmox deleted it.',
    hint: "Compare the checksum and the URL with the publisher's page",
  },
  'download-failed': {
    says: 'The node could not download the URL: it does not exist, or the node cannot reach it.',
    hint: 'job log {job}',
  },
} as const

export const storageErrorsEs = defineTranslation(storageErrorsEn, {
  'no-such-base': {
    says: '{base} no es una LUN: ningún almacenamiento iSCSI se llama «{array}».',
    hint: 'storage add {array} type:iscsi portal:DIRECCIÓN target:IQN',
  },
  'no-such-lun': '{array} no lista la LUN {base}: no existe, o la usa otro grupo de volúmenes. Disponibles: {luns}.',
  'lun-not-proved': {
    says: 'La LUN {base} ({size}) puede contener datos. Proxmox sobrescribiría su primer sector, así que no se cambió nada.',
    hint: '{line} wipe:true   # solo si sus datos se pueden perder; otra persona debe aprobar',
  },
  'lun-in-use': 'El almacenamiento {storage} ya usa la LUN {base}.',
  'vg-elsewhere': {
    says: 'El grupo de volúmenes {vg} está en el disco {disk} de {node}, no en la LUN {base}. No se cambió nada.',
    hint: 'Elige otro nombre con vg:, u omite base: para usar ese disco',
  },
  'storage-used': {
    says: 'Hay guests con discos o CD-ROM en {storage}: {guests}.',
    hint: 'Primero mueve los discos o expulsa los CD-ROM: storage contents {storage}',
  },
  'storage-gone': 'El almacenamiento {id} ya no existe.',
  'storage-other':
    'Alguien agregó o cambió el almacenamiento {id} ({type}) después de planificar este trabajo. No se cambió nada.',
  'unknown-content': { says: 'Tipo de contenido desconocido: {given}.', hint: 'Uno o más de: {contents}' },
  'storage-not-online': {
    says: 'El servidor de almacenamiento no responde.',
    hint: 'Revisa que esté encendido y que el nodo lo alcance, y prueba otra vez',
  },
  'mount-refused': {
    says: 'El servidor de almacenamiento no permite que este nodo lo monte.',
    hint: 'Permite en el servidor las direcciones de todos los nodos, y prueba otra vez',
  },
  'storage-login': {
    says: 'El servidor de almacenamiento rechazó el usuario o la contraseña.',
    hint: 'Revísalos en el servidor y prueba otra vez: se te pedirá la contraseña',
  },
  'no-datastore': {
    says: 'El servidor de respaldos no tiene el datastore {datastore}, o este usuario no tiene acceso.',
    hint: 'proxmox-backup-manager datastore list   # en el servidor de respaldos; el usuario necesita DatastoreBackup en /datastore/{datastore}',
  },
  'storage-fingerprint': {
    says: 'El certificado del servidor de respaldos no coincide con la huella digital.',
    hint: 'proxmox-backup-manager cert info   # en el servidor de respaldos; luego prueba otra vez con fingerprint:',
  },
  'no-volume-group': {
    says: 'El nodo no tiene el grupo de volúmenes {vg}.',
    hint: 'node check   # puede faltar un disco',
  },
  'no-zfs-pool': {
    says: 'El nodo no tiene el pool ZFS {pool}.',
    hint: 'zpool import   # en una consola del nodo: muestra los pools que no están importados',
  },
  'no-folder': {
    says: 'El directorio {path} no existe en el nodo, o su montaje no responde.',
    hint: 'ls -ld {path}   # en una consola del nodo',
  },
  'no-export': '{server} no exporta {wanted}. Disponibles: {there}.',
  'no-target': '{server} no tiene el destino {wanted}. Disponibles: {there}.',
  'no-group': 'El nodo {server} no tiene el grupo de volúmenes {wanted}. Disponibles: {there}.',
  'no-pool': 'El nodo {server} no tiene el pool ZFS {wanted}. Disponibles: {there}.',
  'no-thin-pool': 'El grupo de volúmenes {vg} en {server} no tiene el thin pool {wanted}. Disponibles: {there}.',
  'no-share': '{server} no tiene el recurso {wanted}. Disponibles: {there}.',
  'no-storage': 'El clúster {cluster} no tiene el almacenamiento «{given}». Disponibles: {storages}.',
  'storage-of-kind': 'storage: solo es válido con kind:storage, no con kind:{kind}.',
  'no-storage-near': 'El clúster {cluster} no tiene el almacenamiento «{given}». ¿Quisiste decir {near}?',
  'iso-elsewhere': {
    says: 'El nodo {node} no alcanza la imagen ISO {given}. Está disponible en: {nodes}.',
    hint: 'Elige ese nodo: node:{first}',
  },
  'no-such-iso': 'El nodo {node} no tiene la imagen ISO «{given}».',
  'no-such-iso-near': 'El nodo {node} no tiene la imagen ISO «{given}». ¿Quisiste decir {near}?',
  'volume-of-guest': {
    says: '{volid} pertenece a {name} ({vmid}) en {node}{drive}.',
    hint: 'vm show {vmid}   # primero desconecta ahí el disco; o: vm delete {vmid}',
  },
  'volume-used': {
    says: '{volid} está en una unidad de CD-ROM: {guests}. Estos guests no podrían iniciar sin él.',
    hint: 'vm cdrom {vmid} eject drive:{drive}   # luego prueba otra vez',
  },
  'volume-linked': 'Hay clones enlazados que usan este disco, así que no se puede borrar.',
  'volume-protected': {
    says: 'Este respaldo está protegido, así que no se puede borrar.',
    hint: 'storage delete {storage}:{volume} unprotect:true   # solo si se puede perder',
  },
  'content-not-taken': 'Este tipo de almacenamiento no admite {content}.',
  'vg-of-another': {
    says: 'El disco ya pertenece al grupo de volúmenes {vg}. No se cambió nada.',
    hint: 'storage contents   # elige otra LUN, o usa vg:{vg}',
  },
  'lun-has-signature': {
    says: 'Proxmox sobrescribió el primer sector de la LUN. Después LVM encontró en ella la firma de un sistema de archivos u otros datos, y no creó el grupo de volúmenes.',
    hint: 'wipefs --all {device}   # en una consola de un nodo, solo si sus datos se pueden perder; luego intenta otra vez',
  },
  'storage-not-writable': {
    says: 'El root del nodo no puede crear directorios en este almacenamiento. Una exportación NFS lo impide con root_squash, que Linux usa por defecto, o si es de solo lectura.',
    hint: 'Permite escribir en el servidor (NFS: rw,no_root_squash) e intenta otra vez',
  },
  'storage-base-used': 'Otro almacenamiento usa este como base, así que no se puede quitar.',
  'url-gone': {
    says: 'Quorum ya no tiene la parte oculta de esta URL.',
    hint: 'Envía el comando de nuevo con la URL completa',
  },
  'url-local': '{host} es una dirección local del nodo. De ahí no se pueden descargar archivos.',
  'checksum-mismatch': {
    says: 'La suma de verificación del archivo descargado es incorrecta, así que Proxmox lo borró.',
    hint: 'Compara la suma y la URL con la página de quien publica el archivo',
  },
  'download-failed': 'El nodo no pudo descargar la URL: no existe, o el nodo no la alcanza.',
})
