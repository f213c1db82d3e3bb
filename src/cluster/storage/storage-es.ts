import type { Same } from '../../core/language.ts'
import { translateErrors } from '../../core/translate.ts'
import { type storageEn, storageErrorsEn } from './storage-en.ts'

export const storageEs: Same<typeof storageEn> = {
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
}

export const storageErrorsEs = translateErrors(storageErrorsEn, {
  'no-such-base': {
    says: '{base} no es una LUN: ningún almacenamiento iSCSI se llama «{array}».',
    hint: 'storage add {array} type:iscsi portal:DIRECCIÓN target:IQN',
  },
  'no-such-lun': '{array} no tiene la LUN {base}. Disponibles: {luns}.',
  'lun-not-proved': {
    says: 'La LUN {base} ({size}) puede contener datos. Proxmox sobrescribiría su primer sector, así que no se cambió nada.',
    hint: '{line} wipe:true   # solo si sus datos se pueden perder; otra persona debe aprobar',
  },
  'lun-in-use': 'El almacenamiento {storage} ya usa la LUN {base}.',
  'vg-elsewhere': {
    says: 'Ya existe un grupo de volúmenes {vg}, y puede estar en otro disco que {base} ({size}). Proxmox sobrescribiría el primer sector de esa LUN y después fallaría, así que no se cambió nada.',
    hint: 'pvs -o pv_name,vg_name,pv_size   # en una consola de un nodo: muestra el disco de {vg}; o elige otro vg:',
  },
  'lun-of-another': {
    says: 'La LUN {base} ({size}) parece contener el grupo de volúmenes {other}, no {vg}. No se cambió nada.',
    hint: 'pvs -o pv_name,vg_name,pv_size   # en una consola de un nodo; para usar {other}: vg:{other}',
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
  'storage-base-used': 'Otro almacenamiento usa este como base, así que no se puede quitar.',
  'url-secret': {
    says: 'La URL contiene un usuario o una contraseña. Todos en este canal pueden leerla.',
    hint: 'Usa una URL sin eso, y cambia esa contraseña',
  },
  'url-local': '{host} es una dirección local del nodo. De ahí no se pueden descargar archivos.',
  'checksum-mismatch': {
    says: 'La suma de verificación del archivo descargado es incorrecta, así que Proxmox lo borró.',
    hint: 'Compara la suma y la URL con la página de quien publica el archivo',
  },
  'download-failed': 'El nodo no pudo descargar la URL: no existe, o el nodo no la alcanza.',
})
