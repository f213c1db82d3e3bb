/** The English and Spanish messages about creating and cloning guests. `src/text/en.ts` and `es.ts` include them. */
import { defineTranslation } from '../../../core/language.ts'

export const newGuestEn = {
  bridgesUnknown: 'Node {node} shows no bridge to Quorum. If it has no {bridge}, the guest cannot start.',
  lacksMemory: 'Node {node} has less free memory than this guest may use.',
  overcommits: '{storage} has less free space than the new disks can grow to. If it fills up, all guests on it stop.',
  sameName: 'Same name as',
  source: 'Source',
  clone: 'Clone',
  needsSnippet: 'It starts only if {node} has its own copy of the snippet {snippet}.',
  linked: 'linked: ready in seconds, always needs the template',
  full: 'full: copies all data, independent of the source',
  copies: 'Data to copy',
  login: 'Log in',
  noAddress:
    'Quorum could not read its IP address. Look for {name} in your DHCP server, or set one: `vm nic set {vmid} ip:ADDRESS gateway:ADDRESS`',
  onlyStartLeft: 'It is complete. If it is not running: `vm start {vmid}`',
  unprovenGuest: 'VMID {vmid} has an unfinished guest, which may be that of another client.',
  cannotStart: 'Before it can start',
  unfitCard: '{key} needs {network}, which {node} does not offer.',
  inherited: 'Fixed addresses from the source',
  onboot: 'Start at boot',
  onbootCleared: 'no, although the source does',
  windowsHardware:
    '{iso} looks like Windows, which cannot be installed on this hardware. For Windows, create the VM with preset:{preset}.',
} as const

export const newGuestEs = defineTranslation(newGuestEn, {
  bridgesUnknown:
    'El nodo {node} no le muestra ningún bridge a Quorum. Si no tiene {bridge}, el guest no podrá iniciar.',
  lacksMemory: 'El nodo {node} tiene menos memoria libre de la que puede usar este guest.',
  overcommits:
    '{storage} tiene menos espacio libre del que pueden ocupar los discos nuevos. Si se llena, todos sus guests se detienen.',
  sameName: 'Mismo nombre que',
  source: 'Origen',
  clone: 'Clon',
  needsSnippet: 'Solo inicia si {node} tiene su propia copia del snippet {snippet}.',
  linked: 'enlazado: listo en segundos, siempre necesita la plantilla',
  full: 'completo: copia todos los datos, independiente del origen',
  copies: 'Datos por copiar',
  login: 'Para entrar',
  noAddress:
    'Quorum no pudo leer su dirección IP. Busca {name} en tu servidor DHCP, o asigna una: `vm nic set {vmid} ip:DIRECCIÓN gateway:DIRECCIÓN`',
  onlyStartLeft: 'La creación terminó. Si no está en ejecución: `vm start {vmid}`',
  unprovenGuest: 'El VMID {vmid} tiene un guest sin terminar, que puede ser de otro cliente.',
  cannotStart: 'Antes de poder iniciar',
  unfitCard: '{key} necesita {network}, que {node} no ofrece.',
  inherited: 'Direcciones fijas del origen',
  onboot: 'Iniciar al arrancar',
  onbootCleared: 'no, aunque el origen sí lo hace',
  windowsHardware:
    '{iso} parece ser Windows, que no se puede instalar en este hardware. Para Windows, crea la VM con preset:{preset}.',
})

/** The user errors about finding, creating and cloning guests. `says` states the problem, and `hint` the next step. */
export const newGuestErrorsEn = {
  'guest-names-unknown': {
    says: 'The names of the guests on {nodes} (offline or not answering) are unknown, so "{given}" may be one of them. Their VMIDs: {vmids}. No other guest has this name.',
    hint: 'why {node}',
  },
  'guest-names-unknown-near': {
    says: 'Did you mean {near}? "{given}" may also be a guest on {nodes} (offline or not answering), whose names are unknown. Their VMIDs: {vmids}.',
    hint: 'vm list',
  },
  'guests-unread': {
    says: 'These guests may use {what}, and cannot be read while their node does not answer: {guests}. Nothing was changed.',
    hint: 'why {node}',
  },
  'unknown-vmids': {
    says: 'vmids: names guests that this command cannot find: {vmids}. Nothing was done.',
    hint: '{group} list',
  },
  'template-in-vmids': {
    says: 'vmids: names templates, which cannot be selected: {vmids}. Nothing was done.',
    hint: '{group} list',
  },
  'no-safe-vmid': {
    says: 'Every free VMID below {limit}, the limit of the datacenter, has backups or may have some. Nothing was created.',
    hint: 'Choose one yourself with vmid:. To see which have backups: `backup list`',
  },
  'stopped-after-start': { says: 'The guest was started and has stopped again.', hint: 'why {vmid}' },
  'clone-of-node-path': {
    says: 'Proxmox cannot clone {source}: {key} is a folder or device of its node ({path}).',
    hint: 'vm show {source}',
  },
  'clone-of-device': {
    says: 'Proxmox lets only root@pam clone {source}, because {key} is a device of its node. Quorum uses a token.',
    hint: 'Clone it as root in the web interface of Proxmox, or remove {key} from it there.',
  },
  'clone-lacks-disc-storage': {
    says: 'Proxmox cannot clone {source}: its drive {key} holds an image from {storage}, which no longer exists.',
    hint: 'vm cdrom {source} eject drive:{key}',
  },
  'clone-to-older-node': {
    says: 'Proxmox clones from {from} only to nodes with version {version} or newer, and {node} has an older one.',
    hint: 'node update {node}',
  },
  'clone-needs-stop': {
    says: 'Proxmox does not copy the disks of {source} to {storage} while it runs, because they use io_uring, which can hang there.',
    hint: 'vm shutdown {vmid}',
    button: 'Shut down',
  },
  'clone-source-changed': {
    says: 'The source was started or stopped while Proxmox began to clone it.',
    hint: 'Type the command again.',
  },
  'storage-inactive': { says: 'Node {node} cannot use storage {storage} now.', hint: 'storage list node:{node}' },
  'volume-left-over': {
    says: 'The storage still has the volume {volume}, from an earlier guest with this VMID.',
    hint: 'Choose another VMID with vmid:. To find such volumes: `health`',
  },
  'image-needs-other-files': {
    says: 'The disk image refers to other files, so Proxmox does not import it.',
    hint: 'Convert it to one file with qemu-img, on the machine that it comes from, and upload that file.',
  },
  'image-damaged': {
    says: 'Proxmox cannot read the disk image. It is damaged, or not in the format that its name says.',
    hint: 'Download it again, with a checksum: `help storage download`',
  },
  'system-not-supported': {
    says: "This version of Proxmox cannot set up the template's operating system.",
    hint: 'Choose another template, or update the node. To see the templates: `storage templates`',
  },
  'template-not-unpacked': {
    says: 'Proxmox could not unpack the template. The disk is too small for it, or the file is damaged.',
    hint: 'Give a larger disk:, or download the template again. To see the templates: `storage templates`',
  },
  'not-a-template': {
    says: '{source} is not a template, and only templates have linked clones.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'no-links': {
    says: 'Storage {storage} ({type}) does not support linked clones of {source}.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'no-base-volume': {
    says: 'The disk {volid} of {source} is not a base volume, which a linked clone needs.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'linked-stays': {
    says: 'A linked clone uses the storage of its template. Only full clones can use another one.',
    hint: 'vm clone {source} name:{new} storage:{storage} full:true',
  },
  'not-on-target': { says: 'Node {node} cannot reach storage {storage}.', hint: 'storage list node:{node}' },
  'raw-disk-without-snapshots': {
    says: 'On {storage} only qcow2 images support snapshots. These disks have another format: {disks}. They can be converted in place, one by one; a TPM state only while the VM is stopped.',
    hint: '`vm disk move {vmid} disk:{disk} storage:{storage} format:qcow2`, or instead of a snapshot: `backup run {vmid}`',
    button: 'Convert the disk',
  },
} as const

export const newGuestErrorsEs = defineTranslation(newGuestErrorsEn, {
  'guest-names-unknown':
    'Se desconocen los nombres de los guests de {nodes} (fuera de línea o sin respuesta), así que «{given}» puede ser uno de ellos. Sus VMID: {vmids}. Ningún otro guest tiene ese nombre.',
  'guest-names-unknown-near':
    '¿Quisiste decir {near}? «{given}» también puede ser un guest de {nodes} (fuera de línea o sin respuesta), cuyos nombres se desconocen. Sus VMID: {vmids}.',
  'guests-unread':
    'Estos guests podrían usar {what}, y no se pueden leer mientras su nodo no responda: {guests}. No se cambió nada.',
  'unknown-vmids': 'vmids: nombra guests que este comando no encuentra: {vmids}. No se hizo nada.',
  'template-in-vmids': 'vmids: nombra plantillas, que no se pueden seleccionar: {vmids}. No se hizo nada.',
  'no-safe-vmid': {
    says: 'Todos los VMID libres por debajo de {limit}, el límite del centro de datos, tienen o pueden tener respaldos. No se creó nada.',
    hint: 'Elige uno con vmid:. Para ver cuáles tienen respaldos: `backup list`',
  },
  'stopped-after-start': 'El guest se inició y volvió a detenerse.',
  'clone-of-node-path': 'Proxmox no puede clonar {source}: {key} es una carpeta o un dispositivo de su nodo ({path}).',
  'clone-of-device': {
    says: 'Proxmox solo deja clonar {source} a root@pam, porque {key} es un dispositivo de su nodo. Quorum usa un token.',
    hint: 'Clónalo como root en la interfaz web de Proxmox, o quítale ahí {key}.',
  },
  'clone-lacks-disc-storage':
    'Proxmox no puede clonar {source}: su unidad {key} tiene una imagen de {storage}, que ya no existe.',
  'clone-to-older-node':
    'Proxmox solo clona de {from} a nodos con la versión {version} o posterior, y {node} tiene una anterior.',
  'clone-needs-stop': {
    says: 'Proxmox no copia los discos de {source} a {storage} mientras está en ejecución, porque usan io_uring, que ahí puede bloquearse.',
    hint: 'vm shutdown {vmid}',
    button: 'Apagar',
  },
  'clone-source-changed': {
    says: 'El origen se inició o se detuvo mientras Proxmox empezaba a clonarlo.',
    hint: 'Escribe el comando otra vez.',
  },
  'storage-inactive': 'El nodo {node} no puede usar el almacenamiento {storage} ahora.',
  'volume-left-over': {
    says: 'El almacenamiento todavía tiene el volumen {volume}, de un guest anterior con este VMID.',
    hint: 'Elige otro VMID con vmid:. Para encontrar esos volúmenes: `health`',
  },
  'image-needs-other-files': {
    says: 'La imagen de disco hace referencia a otros archivos, así que Proxmox no la importa.',
    hint: 'Conviértela en un solo archivo con qemu-img, en la máquina de la que viene, y sube ese archivo.',
  },
  'image-damaged': {
    says: 'Proxmox no puede leer la imagen de disco. Está dañada, o no tiene el formato que indica su nombre.',
    hint: 'Descárgala otra vez, con una suma de verificación: `help storage download`',
  },
  'system-not-supported': {
    says: 'Esta versión de Proxmox no puede configurar el sistema operativo de la plantilla.',
    hint: 'Elige otra plantilla o actualiza el nodo. Para ver las plantillas: `storage templates`',
  },
  'template-not-unpacked': {
    says: 'Proxmox no pudo descomprimir la plantilla. El disco es demasiado pequeño, o el archivo está dañado.',
    hint: 'Indica un disk: mayor, o descarga la plantilla otra vez. Para ver las plantillas: `storage templates`',
  },
  'not-a-template': '{source} no es una plantilla, y solo las plantillas tienen clones enlazados.',
  'no-links': 'El almacenamiento {storage} ({type}) no admite clones enlazados de {source}.',
  'no-base-volume': 'El disco {volid} de {source} no es un volumen base, que un clon enlazado necesita.',
  'linked-stays': 'Un clon enlazado usa el almacenamiento de su plantilla. Solo un clon completo puede usar otro.',
  'not-on-target': 'El nodo {node} no llega al almacenamiento {storage}.',
  'raw-disk-without-snapshots': {
    says: 'En {storage} solo las imágenes qcow2 admiten snapshots. Estos discos tienen otro formato: {disks}. Se pueden convertir ahí mismo, uno por uno; el estado del TPM solo con la VM detenida.',
    hint: '`vm disk move {vmid} disk:{disk} storage:{storage} format:qcow2`, o en lugar de un snapshot: `backup run {vmid}`',
    button: 'Convertir el disco',
  },
})
