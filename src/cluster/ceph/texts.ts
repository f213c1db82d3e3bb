/**
 * English and Spanish messages about Ceph: explanations of Proxmox's Ceph errors, and the predictions that loss.ts
 * makes about stopping a node or an OSD.
 */
import { defineTexts, defineTranslation } from '../../core/language.ts'
import type { Placeholders } from '../../core/placeholders.ts'

/** Explanations of the Ceph errors that Proxmox returns. `says` is the message and `hint` a command to try next. */
export const cephErrorsEn = {
  'pve-ceph-not-installed': { says: 'Ceph is not installed on that node.', hint: 'ceph plan' },
  'pve-ceph-not-initialized': { says: 'Ceph is installed, but not set up yet.', hint: 'ceph setup' },
  'pve-ceph-no-monitor': { says: 'Ceph has no monitor yet.', hint: 'ceph setup' },
  'pve-ceph-no-answer': {
    says: 'Ceph does not answer. Its monitors may be electing a leader, which takes seconds, or it lacks a majority of monitors or an active manager.',
    hint: 'ceph status',
  },
  'pve-ceph-no-address': {
    says: "{node} has no active address in Ceph's network {network}.",
    hint: 'node network {node}',
  },
  'pve-ceph-several-addresses': {
    says: '{node} has several addresses in {network}, and a monitor needs exactly one.',
    hint: 'node network {node}',
  },
  'pve-ceph-wrong-address': {
    says: "{address} is not an active address of {node} in Ceph's network.",
    hint: 'node network {node}',
  },
  'pve-ceph-monitor-exists': {
    says: 'A monitor with that address or name already exists. One per node is enough.',
    hint: 'ceph status',
  },
  'pve-ceph-last-monitor': {
    says: 'That is the last monitor, and Ceph cannot work without one.',
    hint: 'ceph setup   # adds the missing monitors',
  },
  'pve-ceph-service-exists': {
    says: 'The node already has that Ceph service, or the remains of an earlier one.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-service': {
    says: 'The node does not have that Ceph service. It may be on another node.',
    hint: 'ceph status',
  },
  'pve-ceph-service-failed': { says: 'The service {unit} failed, or is not on that node.', hint: 'ceph status' },
  'pve-ceph-unhealthy': {
    says: "Proxmox does not restart Ceph's services while Ceph has problems.",
    hint: 'ceph status',
  },
  'pve-ceph-no-such-disk': {
    says: 'The node has no usable disk at that path. A path looks like /dev/sdb.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-disk-in-use': {
    says: '{disk} is in use: it has partitions, a file system, LVM or an OSD.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-wipe-failed': {
    says: '{disk} could not be wiped. Something still uses it, or it is faulty.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-unsuited-db-disk': {
    says: "The disk for the OSD's database or log is too small, or is used for something else.",
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-volume-failed': {
    says: 'Ceph could not prepare or clean the disk. It may be faulty, or hold the remains of an OSD.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-no-such-osd': { says: 'Ceph has no OSD with that number.', hint: 'ceph status' },
  'pve-ceph-osd-elsewhere': {
    says: '{osd} is not on {node}: it is on another node, or does not exist.',
    hint: 'ceph status',
  },
  'pve-ceph-osd-without-lvm': {
    says: 'The node has no LVM volume for osd.{id}. Its disk is missing, or it was created without LVM.',
    hint: 'ceph status',
  },
  'pve-ceph-osd-in': {
    says: 'Ceph still places data on that OSD. It must be out and stopped before it is destroyed.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-osd-up': {
    says: 'That OSD is still running. It must be stopped before it is destroyed.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-storage-name': {
    says: '{storage} cannot be the name of a storage. Start with a letter, and use letters, digits and hyphens.',
    hint: 'storage list   # shows the names that are taken',
  },
  'pve-ceph-storage-exists': {
    says: 'The pool {pool} exists, but no storage was added for it: there already is one with that name.',
    hint: 'storage show {pool}',
  },
  'pve-ceph-too-many-pgs': {
    says: 'The OSDs cannot carry that many placement groups. The pool needs fewer of them, or Ceph more disks.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-pool-settings': {
    says: 'The pool exists, but Ceph refused these settings: {settings}. size must be at least 2, min_size at most size, and the CRUSH rule must exist.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-pool': { says: 'Ceph has no pool {pool}.', hint: 'ceph status' },
  'pve-ceph-pool-in-use': {
    says: 'The pool {pool} still holds disks of guests. Move or delete them first.',
    hint: 'storage show {storage}',
  },
  'pve-ceph-fs-no-mds': {
    says: 'A new CephFS needs a metadata server (MDS) on standby, and there is none.',
    hint: 'pveceph mds create   # in a shell on a node',
  },
  'pve-ceph-fs-mds-name': {
    says: 'The name of a metadata server (MDS) cannot start with a digit.',
    hint: 'pveceph mds create --name mds1   # in a shell on a node',
  },
  'pve-ceph-fs-active': {
    says: 'A CephFS cannot be removed while a metadata server (MDS) serves it.',
    hint: 'pveceph stop --service mds   # on each node; this stops every CephFS',
  },
  'pve-ceph-fs-exists': {
    says: 'A CephFS with that name, or one of its pools, already exists.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # in a shell on a node',
  },
  'pve-ceph-fs-unknown': {
    says: 'There is no CephFS {name}.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # in a shell on a node',
  },
  'pve-ceph-unsupported': {
    says: 'This version of Proxmox does not offer that operation for Ceph.',
    hint: 'ceph status',
  },
  'pve-ceph-refused': { says: 'Ceph itself refused the request.', hint: 'ceph status' },
  'storage-timeout': {
    says: 'The storage or its node did not answer in time. A Ceph pool hangs like this while too few copies of its data are available.',
    hint: 'node list   # for Ceph: `ceph status`',
  },
} as const

/** The Spanish translation of `cephErrorsEn`. */
export const cephErrorsEs = defineTranslation(cephErrorsEn, {
  'pve-ceph-not-installed': 'Ceph no está instalado en ese nodo.',
  'pve-ceph-not-initialized': 'Ceph está instalado, pero aún no está configurado.',
  'pve-ceph-no-monitor': 'Ceph aún no tiene ningún monitor.',
  'pve-ceph-no-answer':
    'Ceph no responde. Puede que sus monitores estén eligiendo un líder, lo que toma segundos, o que le falte la mayoría de los monitores o un manager activo.',
  'pve-ceph-no-address': '{node} no tiene ninguna dirección activa en la red de Ceph {network}.',
  'pve-ceph-several-addresses': '{node} tiene varias direcciones en {network}, y un monitor necesita exactamente una.',
  'pve-ceph-wrong-address': '{address} no es una dirección activa de {node} en la red de Ceph.',
  'pve-ceph-monitor-exists': 'Ya existe un monitor con esa dirección o ese nombre. Basta uno por nodo.',
  'pve-ceph-last-monitor': {
    says: 'Ese es el último monitor, y Ceph no puede funcionar sin él.',
    hint: 'ceph setup   # agrega los monitores que faltan',
  },
  'pve-ceph-service-exists': 'El nodo ya tiene ese servicio de Ceph, o los restos de uno anterior.',
  'pve-ceph-no-such-service': 'El nodo no tiene ese servicio de Ceph. Puede estar en otro nodo.',
  'pve-ceph-service-failed': 'El servicio {unit} falló o no está en ese nodo.',
  'pve-ceph-unhealthy': 'Proxmox no reinicia los servicios de Ceph mientras Ceph tenga problemas.',
  'pve-ceph-no-such-disk': {
    says: 'El nodo no tiene un disco utilizable en esa ruta. Una ruta tiene la forma /dev/sdb.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-disk-in-use': {
    says: '{disk} está en uso: tiene particiones, un sistema de archivos, LVM o un OSD.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-wipe-failed': {
    says: 'No se pudo borrar {disk}. Algo lo sigue usando, o está dañado.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-unsuited-db-disk': {
    says: 'El disco para la base de datos o el registro del OSD es muy pequeño, o se usa para otra cosa.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-volume-failed': {
    says: 'Ceph no pudo preparar o limpiar el disco. Puede estar dañado o tener los restos de un OSD.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-no-such-osd': 'Ceph no tiene ningún OSD con ese número.',
  'pve-ceph-osd-elsewhere': '{osd} no está en {node}: está en otro nodo o no existe.',
  'pve-ceph-osd-without-lvm': 'El nodo no tiene un volumen LVM para osd.{id}. Falta su disco, o se creó sin LVM.',
  'pve-ceph-osd-in': 'Ceph aún coloca datos en ese OSD. Debe estar fuera (out) y detenido antes de destruirlo.',
  'pve-ceph-osd-up': 'Ese OSD sigue en ejecución. Debe estar detenido antes de destruirlo.',
  'pve-ceph-storage-name': {
    says: '{storage} no sirve como nombre de un almacenamiento. Empieza con una letra y usa letras, dígitos y guiones.',
    hint: 'storage list   # muestra los nombres ocupados',
  },
  'pve-ceph-storage-exists':
    'El pool {pool} existe, pero no se le agregó un almacenamiento: ya hay uno con ese nombre.',
  'pve-ceph-too-many-pgs': {
    says: 'Los OSD no soportan tantos grupos de colocación. El pool necesita menos grupos, o Ceph más discos.',
    hint: 'ceph plan   # muestra los discos libres',
  },
  'pve-ceph-pool-settings':
    'El pool existe, pero Ceph rechazó estos ajustes: {settings}. size debe ser al menos 2, min_size no puede superar a size y la regla CRUSH debe existir.',
  'pve-ceph-no-such-pool': 'Ceph no tiene ningún pool {pool}.',
  'pve-ceph-pool-in-use': 'El pool {pool} aún contiene discos de guests. Muévelos o elimínalos primero.',
  'pve-ceph-fs-no-mds': {
    says: 'Un CephFS nuevo necesita un servidor de metadatos (MDS) en espera, y no hay ninguno.',
    hint: 'pveceph mds create   # en una shell de un nodo',
  },
  'pve-ceph-fs-mds-name': {
    says: 'El nombre de un servidor de metadatos (MDS) no puede empezar con un dígito.',
    hint: 'pveceph mds create --name mds1   # en una shell de un nodo',
  },
  'pve-ceph-fs-active': {
    says: 'No se puede eliminar un CephFS mientras lo atienda un servidor de metadatos (MDS).',
    hint: 'pveceph stop --service mds   # en cada nodo; esto detiene todos los CephFS',
  },
  'pve-ceph-fs-exists': {
    says: 'Ya existe un CephFS con ese nombre, o uno de sus pools.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # en una shell de un nodo',
  },
  'pve-ceph-fs-unknown': {
    says: 'No existe ningún CephFS {name}.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # en una shell de un nodo',
  },
  'pve-ceph-unsupported': 'Esta versión de Proxmox no ofrece esa operación para Ceph.',
  'pve-ceph-refused': 'El propio Ceph rechazó la solicitud.',
  'storage-timeout': {
    says: 'El almacenamiento o su nodo no respondió a tiempo. Un pool de Ceph se bloquea así mientras hay muy pocas copias de sus datos disponibles.',
    hint: 'node list   # para Ceph: `ceph status`',
  },
})

const manualCheckAdvice = {
  en: 'If `/usr/bin/ceph osd ok-to-stop` agrees for the OSDs that would stop, do it in Proxmox.',
  es: 'Si `/usr/bin/ceph osd ok-to-stop` lo aprueba para los OSD que se detendrían, hazlo en Proxmox.',
} as const

const en = {
  'no-data': 'No running OSD with data would stop with {target}.',
  recovers:
    'Without {target}, {left} of {size} copies would remain and disks would keep working. After 10 minutes Ceph would rebuild the missing copies on other OSDs, if they have room and noout is not set.',
  'stays-degraded':
    'Without {target}, {left} of {size} copies would remain and disks would keep working. No other node can take the missing copy: data would stay degraded until {target} is back, and one more failure can stop all disks on Ceph.',
  degraded:
    'Data on Ceph is degraded already. Without {target}, some of it could have one copy or none, and guests that use it would hang.',
  'below-min-size':
    'Without {target}, the Ceph pool {pool} would have {left} of {size} copies and needs {minSize}: guests that use it would hang.',
  'last-copy': 'Without {target}, the Ceph pool {pool} would have only one copy: one failed disk would then lose data.',
  'no-quorum':
    'Without {target}, {left} of {count} Ceph monitors would remain, which is no quorum: all guests with disks on Ceph would hang.',
  unknown:
    'It is unknown whether Ceph keeps enough copies without {target}: Ceph does not answer, or has no current figures.',
  'unknown-rule': `Quorum does not understand the CRUSH rule {rule} of the Ceph pool {pool}, so it is unknown what remains without {target}. ${manualCheckAdvice.en}`,
  'unknown-machine':
    'It is unknown on which node of the cluster {osd} runs, and so what remains without {target}. Check its hostname with `/usr/bin/ceph osd metadata {osd}`; a restart of the OSD renews it.',
  'shared-machine': `The CRUSH rule {rule} can put several copies or chunks of the Ceph pool {pool} on {node}, so it is unknown what remains without {target}. Give the pool a rule with one for each node (failure domain host). ${manualCheckAdvice.en}`,
  'unknown-coding': `The Ceph pool {pool} is erasure-coded, and Proxmox does not report its k and m. Without {target}, {left} of {size} chunks would remain, which may leave no redundancy. ${manualCheckAdvice.en}`,
} as const

const es = defineTranslation(en, {
  'no-data': 'Con {target} no se detendría ningún OSD activo con datos.',
  recovers:
    'Sin {target} quedarían {left} de {size} copias y los discos seguirían funcionando. A los 10 minutos Ceph reconstruiría las copias que faltan en otros OSD, si tienen espacio y noout no está activo.',
  'stays-degraded':
    'Sin {target} quedarían {left} de {size} copias y los discos seguirían funcionando. Ningún otro nodo puede recibir la copia que falta: los datos seguirían degradados hasta que {target} vuelva, y otra falla puede detener todos los discos en Ceph.',
  degraded:
    'Ya hay datos degradados en Ceph. Sin {target}, algunos podrían quedar con una copia o ninguna, y los guests que los usan se bloquearían.',
  'below-min-size':
    'Sin {target}, el pool {pool} de Ceph tendría {left} de {size} copias y necesita {minSize}: los guests que lo usan se bloquearían.',
  'last-copy':
    'Sin {target}, el pool {pool} de Ceph tendría una sola copia: si entonces falla un disco, se pierden datos.',
  'no-quorum':
    'Sin {target} quedarían {left} de {count} monitores de Ceph, sin quórum: se bloquearían todos los guests con discos en Ceph.',
  unknown: 'No se sabe si Ceph conserva suficientes copias sin {target}: Ceph no responde o no tiene cifras actuales.',
  'unknown-rule': `Quorum no entiende la regla CRUSH {rule} del pool {pool} de Ceph, así que no se sabe qué queda sin {target}. ${manualCheckAdvice.es}`,
  'unknown-machine':
    'No se sabe en qué nodo del clúster se ejecuta {osd}, ni por tanto qué queda sin {target}. Revisa su hostname con `/usr/bin/ceph osd metadata {osd}`; se actualiza al reiniciar el OSD.',
  'shared-machine': `La regla CRUSH {rule} puede poner varias copias o fragmentos del pool {pool} de Ceph en {node}, así que no se sabe qué queda sin {target}. Asigna al pool una regla con uno por nodo (dominio de falla host). ${manualCheckAdvice.es}`,
  'unknown-coding': `El pool {pool} de Ceph usa erasure coding, y Proxmox no informa sus valores k y m. Sin {target} quedarían {left} de {size} fragmentos, lo que puede dejarlo sin redundancia. ${manualCheckAdvice.es}`,
})

/** The message for each predicted outcome of stopping `{target}`, which is a node or an OSD. */
export const lossTexts = defineTexts({ en, es })

const erasureEn = {
  recovers:
    'Without {target}, the erasure-coded pool {pool} would have {left} of {size} chunks, {spare} more than its data needs, and disks would keep working. After 10 minutes Ceph would rebuild the missing chunks on other OSDs, if they have room and noout is not set.',
  'stays-degraded':
    'Without {target}, the erasure-coded pool {pool} would have {left} of {size} chunks, {spare} more than its data needs, and disks would keep working. No other node can take the missing chunk: data would stay degraded until {target} is back, and one more failure can stop the disks on that pool.',
  'below-min-size':
    'Without {target}, the erasure-coded Ceph pool {pool} would have {left} of {size} chunks and needs {minSize}: guests that use it would hang.',
  'last-copy':
    'Without {target}, the erasure-coded Ceph pool {pool} would have {left} of {size} chunks and no redundancy: one failed disk would then lose data.',
} as const

const erasureEs = defineTranslation(erasureEn, {
  recovers:
    'Sin {target}, el pool {pool} (erasure coding) tendría {left} de {size} fragmentos, {spare} más de lo que necesitan sus datos, y los discos seguirían funcionando. A los 10 minutos Ceph reconstruiría los fragmentos que faltan en otros OSD, si tienen espacio y noout no está activo.',
  'stays-degraded':
    'Sin {target}, el pool {pool} (erasure coding) tendría {left} de {size} fragmentos, {spare} más de lo que necesitan sus datos, y los discos seguirían funcionando. Ningún otro nodo puede recibir el fragmento que falta: los datos seguirían degradados hasta que {target} vuelva, y otra falla puede detener los discos de ese pool.',
  'below-min-size':
    'Sin {target}, el pool {pool} de Ceph (erasure coding) tendría {left} de {size} fragmentos y necesita {minSize}: los guests que lo usan se bloquearían.',
  'last-copy':
    'Sin {target}, el pool {pool} de Ceph (erasure coding) tendría {left} de {size} fragmentos y ninguna redundancia: si entonces falla un disco, se pierden datos.',
})

/** Messages that override those in `lossTexts` when the pool is erasure-coded. */
export const erasureTexts = defineTexts({ en: erasureEn, es: erasureEs })

type LossReason = keyof typeof en

/** The placeholders in a reason's messages, except `target`, which is added by the code that formats the message. */
type ValueName<Reason extends LossReason> = Exclude<
  Placeholders<(typeof en)[Reason] | (typeof erasureEn)[Reason & keyof typeof erasureEn]>,
  'target'
>

/** A key of `lossTexts`, together with the values that its placeholders need. */
export type LossFinding<Reason extends LossReason = LossReason> = {
  [Key in Reason]: [ValueName<Key>] extends [never]
    ? { reason: Key; values?: never }
    : { reason: Key; values: Record<ValueName<Key>, string | number> }
}[Reason]

/** The error of `requireSafeLoss`. Each command or worker that calls it must include this in its `errors`. */
export const lossErrors = defineTexts({
  en: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Ceph status' } },
  es: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Estado de Ceph' } },
})

/** The warning added to an HA failure prediction if losing the node would be unsafe for Ceph. */
export const impactCaveats = defineTexts({
  en: 'Guests with disks on Ceph would be at risk on every node, whatever HA does. See: `ceph status`',
  es: 'Los guests con discos en Ceph correrían riesgo en todos los nodos, haga lo que haga HA. Mira: `ceph status`',
})
