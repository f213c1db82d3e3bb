import type { Language, Same } from '../core/language.ts'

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
}

export const lossTexts: Record<Language, typeof en> = { en, es }

/** For the `refusals` of each command and worker that calls `requireSafeLoss`. */
export const lossRefusals = {
  en: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Ceph status' } },
  es: { 'ceph-unsafe': { says: '{reason}', hint: 'ceph status', button: 'Estado de Ceph' } },
}

export const impactCaveats: Record<Language, string> = {
  en: 'Guests with disks on Ceph are at risk on every node, whatever HA does. See: `ceph status`',
  es: 'Los guests con discos en Ceph corren riesgo en todos los nodos, haga lo que haga HA. Mira: `ceph status`',
}
