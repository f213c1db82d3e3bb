import type { Language, Same } from '../../core/language.ts'

const byHand = {
  en: 'If `/usr/bin/ceph osd ok-to-stop` agrees for the OSDs that would stop, do it in Proxmox.',
  es: 'Si `/usr/bin/ceph osd ok-to-stop` lo aprueba para los OSD que se detendrían, hazlo en Proxmox.',
}

const en = {
  'no-data': 'No running OSD with data stops with {target}.',
  recovers:
    'Without {target}, {left} of {size} copies remain and disks keep working. After 10 minutes Ceph rebuilds the missing copies on other OSDs, if they have room and noout is not set.',
  'stays-degraded':
    'Without {target}, {left} of {size} copies remain and disks keep working. No other node can take the missing copy: data stays degraded until {target} is back, and one more failure can stop all disks on Ceph.',
  degraded:
    'Data on Ceph is degraded already. Without {target}, some of it could have one copy or none, and guests that use it would hang.',
  'below-min-size':
    'Without {target}, the Ceph pool {pool} has {left} of {size} copies and needs {minSize}: guests that use it would hang.',
  'last-copy': 'Without {target}, the Ceph pool {pool} has only one copy: one failed disk would then lose data.',
  'no-quorum':
    'Without {target}, {left} of {count} Ceph monitors remain, which is no quorum: all guests with disks on Ceph would hang.',
  unknown:
    'It is unknown whether Ceph keeps enough copies without {target}: Ceph does not answer, or has no current figures.',
  'unknown-rule': `Quorum does not understand the CRUSH rule {rule} of the Ceph pool {pool}, so it is unknown what remains without {target}. ${byHand.en}`,
  'unknown-machine':
    'It is unknown on which node of the cluster {osd} runs, and so what remains without {target}. Check its hostname with `/usr/bin/ceph osd metadata {osd}`; a restart of the OSD renews it.',
  'shared-machine': `The CRUSH rule {rule} can put several copies or chunks of the Ceph pool {pool} on {node}, so it is unknown what remains without {target}. Give the pool a rule with one for each node (failure domain host). ${byHand.en}`,
  'unknown-coding': `The Ceph pool {pool} is erasure-coded, and Proxmox does not report its k and m. Without {target}, {left} of {size} chunks remain, which may leave no redundancy. ${byHand.en}`,
}

const es: Same<typeof en> = {
  'no-data': 'Con {target} no se detiene ningún OSD activo con datos.',
  recovers:
    'Sin {target} quedan {left} de {size} copias y los discos siguen funcionando. A los 10 minutos Ceph reconstruye las copias que faltan en otros OSD, si tienen espacio y noout no está activo.',
  'stays-degraded':
    'Sin {target} quedan {left} de {size} copias y los discos siguen funcionando. Ningún otro nodo puede recibir la copia que falta: los datos siguen degradados hasta que {target} vuelva, y otra falla puede detener todos los discos en Ceph.',
  degraded:
    'Ya hay datos degradados en Ceph. Sin {target}, algunos podrían quedar con una copia o ninguna, y los guests que los usan se bloquearían.',
  'below-min-size':
    'Sin {target}, el pool {pool} de Ceph tiene {left} de {size} copias y necesita {minSize}: los guests que lo usan se bloquearían.',
  'last-copy':
    'Sin {target}, el pool {pool} de Ceph tiene una sola copia: si entonces falla un disco, se pierden datos.',
  'no-quorum':
    'Sin {target} quedan {left} de {count} monitores de Ceph, sin quórum: se bloquearían todos los guests con discos en Ceph.',
  unknown: 'No se sabe si Ceph conserva suficientes copias sin {target}: Ceph no responde o no tiene cifras actuales.',
  'unknown-rule': `Quorum no entiende la regla CRUSH {rule} del pool {pool} de Ceph, así que no se sabe qué queda sin {target}. ${byHand.es}`,
  'unknown-machine':
    'No se sabe en qué nodo del clúster se ejecuta {osd}, ni por tanto qué queda sin {target}. Revisa su hostname con `/usr/bin/ceph osd metadata {osd}`; se actualiza al reiniciar el OSD.',
  'shared-machine': `La regla CRUSH {rule} puede poner varias copias o fragmentos del pool {pool} de Ceph en {node}, así que no se sabe qué queda sin {target}. Asigna al pool una regla con uno por nodo (dominio de falla host). ${byHand.es}`,
  'unknown-coding': `El pool {pool} de Ceph usa erasure coding, y Proxmox no informa sus valores k y m. Sin {target} quedan {left} de {size} fragmentos, lo que puede dejarlo sin redundancia. ${byHand.es}`,
}

export const lossTexts: Record<Language, typeof en> = { en, es }

const erasureEn = {
  recovers:
    'Without {target}, the erasure-coded pool {pool} has {left} of {size} chunks, {spare} more than its data needs, and disks keep working. After 10 minutes Ceph rebuilds the missing chunks on other OSDs, if they have room and noout is not set.',
  'stays-degraded':
    'Without {target}, the erasure-coded pool {pool} has {left} of {size} chunks, {spare} more than its data needs, and disks keep working. No other node can take the missing chunk: data stays degraded until {target} is back, and one more failure can stop the disks on that pool.',
  'below-min-size':
    'Without {target}, the erasure-coded Ceph pool {pool} has {left} of {size} chunks and needs {minSize}: guests that use it would hang.',
  'last-copy':
    'Without {target}, the erasure-coded Ceph pool {pool} has {left} of {size} chunks and no redundancy: one failed disk would then lose data.',
}

const erasureEs: Same<typeof erasureEn> = {
  recovers:
    'Sin {target}, el pool {pool} (erasure coding) tiene {left} de {size} fragmentos, {spare} más de lo que necesitan sus datos, y los discos siguen funcionando. A los 10 minutos Ceph reconstruye los fragmentos que faltan en otros OSD, si tienen espacio y noout no está activo.',
  'stays-degraded':
    'Sin {target}, el pool {pool} (erasure coding) tiene {left} de {size} fragmentos, {spare} más de lo que necesitan sus datos, y los discos siguen funcionando. Ningún otro nodo puede recibir el fragmento que falta: los datos siguen degradados hasta que {target} vuelva, y otra falla puede detener los discos de ese pool.',
  'below-min-size':
    'Sin {target}, el pool {pool} de Ceph (erasure coding) tiene {left} de {size} fragmentos y necesita {minSize}: los guests que lo usan se bloquearían.',
  'last-copy':
    'Sin {target}, el pool {pool} de Ceph (erasure coding) tiene {left} de {size} fragmentos y ninguna redundancia: si entonces falla un disco, se pierden datos.',
}

/** They replace the texts of the same verdicts for an erasure-coded pool. */
export const erasureTexts: Record<Language, typeof erasureEn> = { en: erasureEn, es: erasureEs }

/** For the `refusals` of each command and worker that calls `requireSafeLoss`. */
export const lossRefusals = {
  en: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Ceph status' } },
  es: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Estado de Ceph' } },
}

export const impactCaveats: Record<Language, string> = {
  en: 'Guests with disks on Ceph are at risk on every node, whatever HA does. See: `ceph status`',
  es: 'Los guests con discos en Ceph corren riesgo en todos los nodos, haga lo que haga HA. Mira: `ceph status`',
}
