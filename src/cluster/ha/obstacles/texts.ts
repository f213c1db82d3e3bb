/** The errors of `vm migrate`, one for each kind of obstacle. Drains and HA changes use the shorter `stays` texts. */
import { defineTexts } from '../../../core/language.ts'

export const obstacleErrors = defineTexts({
  en: {
    'migrate-local-disk': {
      says: 'Disk {key} is on the local storage {storage}: it has to be copied, which takes longer.',
      hint: 'vm migrate {vmid} {node} local:true',
      button: 'Migrate with its disks',
    },
    'migrate-cdrom': {
      says: 'The disc in {key} is on {storage}, which {node} cannot read.',
      hint: 'vm cdrom {vmid} eject drive:{key}',
      button: 'Eject',
    },
    'migrate-storage': {
      says: 'Disk {key} is on {storage}, which {node} does not have.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Move the disk',
    },
    'migrate-storage-lost': {
      says: '{key} is on {storage}, which {node} cannot use now.',
      hint: 'storage show {storage}',
    },
    'migrate-disk-lost': {
      says: 'The VM cannot migrate live: its own node has lost {storage}, which holds {key}.',
      hint: 'storage show {storage}',
    },
    'migrate-host-file': {
      says: '{key} is {storage}, a file or device of its node.',
      hint: 'vm disk detach {vmid} {key}   # or, if every node has it, set shared=1 on it as root@pam',
    },
    'migrate-passthrough': {
      says: '{key} is a device of its node.',
      hint: 'vm device remove {vmid} {key}',
      button: 'Remove the device',
    },
    'migrate-snapshots': {
      says: 'Disk {key} on the local storage {storage} has snapshots, which cannot be copied.',
      hint: 'vm snapshots {vmid}',
      button: 'Show snapshots',
    },
    'migrate-cpu': {
      says: 'The VM uses all features of its present CPU, and {node} lacks some. It can migrate there only while stopped.',
      hint: 'vm shutdown {vmid}',
      button: 'Shut down',
    },
    'migrate-bridge': {
      says: '{key} uses the bridge {storage}, which is missing on {node}.',
      hint: 'node network {node}',
    },
    'migrate-mapping': {
      says: '{key} uses the mapping {storage}, which has no entry for {node}.',
      hint: 'vm device remove {vmid} {key}   # or add {node} under "Resource Mappings" in Proxmox',
    },
    'migrate-mapped-live': {
      says: 'With the mapped device {key}, the VM can migrate only while stopped.',
      hint: 'vm shutdown {vmid}',
      button: 'Shut down',
    },
    'migrate-unknown': {
      says: 'Whether the guest can run on {node} is unknown: the details of {key} cannot be read.',
      hint: 'vm show {vmid}   # to see a mapping, the read token needs Mapping.Audit',
    },
    'migrate-late': {
      says: 'Whether the guest can run on {node} is unknown: Proxmox did not answer in time about {key}.',
      hint: 'vm migrate {vmid} {node}',
    },
    'migrate-stranded': {
      says: 'The guest cannot leave its node: {key} is on {storage}, which that node does not have.',
      hint: 'why {vmid}',
    },
    'migrate-content': {
      says: 'The storage for {key} on {node} does not allow that content.',
      hint: 'storage show {storage}',
    },
    'migrate-snapshot-volume': {
      says: 'Snapshot {key} still holds {storage}, which cannot follow the guest to {node}.',
      hint: 'vm snapshots {vmid}',
      button: 'Show snapshots',
    },
    'migrate-linked-clone': {
      says: 'Disk {key} is a linked clone on the local storage {storage}. Moving it to another storage makes it a full copy.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Move the disk',
    },
    'migrate-foreign-disk': {
      says: 'Disk {key} on the local storage {storage} is named after another guest, so Proxmox does not copy it.',
      hint: 'vm disk detach {vmid} {key}   # or copy it in Proxmox with "Move Storage"',
    },
    'migrate-format': {
      says: 'Proxmox cannot convert {key} from {storage} to that kind of storage during this migration.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Move the disk',
    },
    'migrate-replication': {
      says: 'A replicated VM migrates live only to a target of its replication, such as {storage}.',
      hint: 'vm migrate {vmid} {storage}   # or shut it down first',
    },
    'migrate-replication-removal': {
      says: 'Its replication job to {node} is still being removed, which takes about a minute.',
      hint: 'vm migrate {vmid} {node}',
    },
    'migrate-threads': {
      says: 'The VM has {storage}, more than the threads of {node}: it cannot start there.',
      hint: 'vm migrate {vmid}',
    },
    'migrate-machine': {
      says: 'QEMU on {node} is too old for the machine type {storage}.',
      hint: 'node update-check {node}',
    },
    'migrate-shared-memory': {
      says: 'The VM shares memory with its node ({key}).',
      hint: 'Remove it in a shell on the node: qm set {vmid} --delete {key}',
    },
    'migrate-offline-only': {
      says: 'With {key}, the VM can migrate only while stopped.',
      hint: 'vm shutdown {vmid}',
      button: 'Shut down',
    },
  },
  es: {
    'migrate-local-disk': {
      says: 'El disco {key} está en el almacenamiento local {storage}: hay que copiarlo, y eso tarda más.',
      hint: 'vm migrate {vmid} {node} local:true',
      button: 'Migrar con sus discos',
    },
    'migrate-cdrom': {
      says: 'La imagen de {key} está en {storage}, que {node} no puede leer.',
      hint: 'vm cdrom {vmid} eject drive:{key}',
      button: 'Expulsar',
    },
    'migrate-storage': {
      says: 'El disco {key} está en {storage}, que {node} no tiene.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Mover el disco',
    },
    'migrate-storage-lost': '{key} está en {storage}, que {node} no puede usar ahora.',
    'migrate-disk-lost': 'La VM no puede migrar en caliente: su propio nodo perdió {storage}, donde está {key}.',
    'migrate-host-file': {
      says: '{key} es {storage}, un archivo o dispositivo de su nodo.',
      hint: 'vm disk detach {vmid} {key}   # o, si todos los nodos lo tienen, ponle shared=1 como root@pam',
    },
    'migrate-passthrough': {
      says: '{key} es un dispositivo de su nodo.',
      hint: 'vm device remove {vmid} {key}',
      button: 'Quitar el dispositivo',
    },
    'migrate-snapshots': {
      says: 'El disco {key} en el almacenamiento local {storage} tiene snapshots, que no se pueden copiar.',
      hint: 'vm snapshots {vmid}',
      button: 'Ver snapshots',
    },
    'migrate-cpu': {
      says: 'La VM usa todas las funciones de su CPU actual, y a {node} le faltan algunas. Solo puede migrar ahí detenida.',
      hint: 'vm shutdown {vmid}',
      button: 'Apagar',
    },
    'migrate-bridge': '{key} usa el bridge {storage}, que falta en {node}.',
    'migrate-mapping': {
      says: '{key} usa el mapeo {storage}, que no incluye a {node}.',
      hint: 'vm device remove {vmid} {key}   # o agrega {node} en «Resource Mappings» de Proxmox',
    },
    'migrate-mapped-live': {
      says: 'Con el dispositivo mapeado {key}, la VM solo puede migrar detenida.',
      hint: 'vm shutdown {vmid}',
      button: 'Apagar',
    },
    'migrate-unknown': {
      says: 'No se sabe si el guest puede funcionar en {node}: no se pueden leer los detalles de {key}.',
      hint: 'vm show {vmid}   # para ver un mapeo, el token de lectura necesita Mapping.Audit',
    },
    'migrate-late': 'No se sabe si el guest puede funcionar en {node}: Proxmox no respondió a tiempo sobre {key}.',
    'migrate-stranded': 'El guest no puede salir de su nodo: {key} está en {storage}, que ese nodo no tiene.',
    'migrate-content': 'El almacenamiento para {key} en {node} no admite ese contenido.',
    'migrate-snapshot-volume': {
      says: 'El snapshot {key} todavía conserva {storage}, que no puede seguir al guest a {node}.',
      hint: 'vm snapshots {vmid}',
      button: 'Ver snapshots',
    },
    'migrate-linked-clone': {
      says: 'El disco {key} es un clon enlazado en el almacenamiento local {storage}. Al moverlo a otro almacenamiento queda como copia completa.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Mover el disco',
    },
    'migrate-foreign-disk': {
      says: 'El disco {key} en el almacenamiento local {storage} lleva el nombre de otro guest, así que Proxmox no lo copia.',
      hint: 'vm disk detach {vmid} {key}   # o cópialo en Proxmox con «Move Storage»',
    },
    'migrate-format': {
      says: 'Proxmox no puede convertir {key} de {storage} a ese tipo de almacenamiento durante esta migración.',
      hint: 'vm disk move {vmid} {key}',
      button: 'Mover el disco',
    },
    'migrate-replication': {
      says: 'Una VM replicada solo migra en caliente a un destino de su replicación, como {storage}.',
      hint: 'vm migrate {vmid} {storage}   # o apágala antes',
    },
    'migrate-replication-removal':
      'Su trabajo de replicación hacia {node} todavía se está eliminando, lo que tarda cerca de un minuto.',
    'migrate-threads': 'La VM tiene {storage}, más que los hilos de {node}: ahí no se puede iniciar.',
    'migrate-machine': 'QEMU en {node} es muy antiguo para el tipo de máquina {storage}.',
    'migrate-shared-memory': {
      says: 'La VM comparte memoria con su nodo ({key}).',
      hint: 'Quítala en una terminal del nodo: qm set {vmid} --delete {key}',
    },
    'migrate-offline-only': {
      says: 'Con {key}, la VM solo puede migrar detenida.',
      hint: 'vm shutdown {vmid}',
      button: 'Apagar',
    },
  },
})
