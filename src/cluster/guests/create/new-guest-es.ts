import type { Same } from '../../../core/language.ts'
import { translateErrors } from '../../../core/translate.ts'
import { type newGuestEn, newGuestErrorsEn } from './new-guest-en.ts'

export const newGuestEs: Same<typeof newGuestEn> = {
  bridgesUnknown:
    'El nodo {node} no le muestra ningún bridge a Quorum. Si no tiene {bridge}, el guest no podrá iniciar.',
  source: 'Origen',
  clone: 'Clon',
  linked: 'enlazado: listo en segundos, siempre necesita la plantilla',
  full: 'completo: copia todos los datos, independiente del origen',
  copies: 'Datos por copiar',
  login: 'Para entrar',
  noAddress:
    'No informó ninguna dirección IP en un minuto. Busca {name} en tu servidor DHCP, o asigna una: `vm nic set {vmid} ip:DIRECCIÓN gateway:DIRECCIÓN`',
  onlyStartLeft: 'La creación terminó. Si no está en ejecución: `vm start {vmid}`',
}

export const newGuestErrorsEs: Same<typeof newGuestErrorsEn> = translateErrors(newGuestErrorsEn, {
  'guest-names-unknown':
    'Se desconocen los nombres de los guests de {nodes} (fuera de línea o sin respuesta), así que «{given}» puede ser uno de ellos. Sus VMID: {vmids}. Ningún otro guest tiene ese nombre.',
  'guest-names-unknown-near':
    '¿Quisiste decir {near}? «{given}» también puede ser un guest de {nodes} (fuera de línea o sin respuesta), cuyos nombres se desconocen. Sus VMID: {vmids}.',
  'guests-unread':
    'Estos guests podrían usar {what}, y no se pueden leer mientras su nodo no responda: {guests}. No se cambió nada.',
  'unknown-vmids': 'vmids: nombra guests que este comando no encuentra: {vmids}. No se hizo nada.',
  'template-in-vmids': 'vmids: nombra plantillas, que no se pueden seleccionar: {vmids}. No se hizo nada.',
  'stopped-after-start': 'El guest se inició y volvió a detenerse.',
  'clone-of-node-path': 'Proxmox no puede clonar {source}: {key} es una carpeta o un dispositivo de su nodo ({path}).',
  'clone-to-local-storage': 'Proxmox solo clona hacia otro nodo en un almacenamiento compartido, y {storage} no lo es.',
  'not-a-template': {
    says: '{source} no es una plantilla, y solo las plantillas tienen clones enlazados.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'no-links': {
    says: 'El almacenamiento {storage} ({type}) no admite clones enlazados de {source}.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'linked-stays': {
    says: 'Un clon enlazado usa el almacenamiento de su plantilla. Solo un clon completo puede usar otro.',
    hint: 'vm clone {source} name:{new} storage:{storage} full:true',
  },
  'not-on-target': 'El nodo {node} no llega al almacenamiento {storage}.',
  'raw-disk-without-snapshots': {
    says: 'En {storage} solo las imágenes qcow2 admiten snapshots. Estos discos tienen otro formato: {disks}. Se pueden convertir ahí mismo, uno por uno; el estado del TPM solo con la VM detenida.',
    hint: '`vm disk move {vmid} disk:{disk} storage:{storage} format:qcow2`, o en lugar de un snapshot: `backup run {vmid}`',
    button: 'Convertir el disco',
  },
})
