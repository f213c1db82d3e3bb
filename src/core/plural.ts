/**
 * Texts are written for many things: `{count} steps are not possible`. When the number is 1, the words after it are put
 * into the singular, so that no text needs a second form. A new counted noun is one more entry here.
 */

/** Their singular lacks the last `s`. */
const regularPlurals = `
  backups characters checks chunks clusters commands containers cores days digits disks drills errors files findings groups
  guests hours images incidents jobs lessons lines minutes monitors nodes OSDs places points problems rules seconds snapshots
  sockets steps storages students tasks templates times values VMs volumes votes warnings weeks
  abiertos activos actualizados advertencias agregados almacenamientos aprobadas archivos caídos comandos concedidos conectadas
  conservados copias cupos desconocidas desconocidos detenidas detenidos días dígitos discos disponibles eliminados
  entradas estudiantes fallas fallidas fallidos filas fragmentos grupos hallazgos hechos horas incidentes líneas listos
  migrados minutos nodos núcleos ocupados omitidas pasos plantillas posibles problemas puntos recientes recuperados reglas respaldos
  segundos semanas simulacros tareas trabajos votos`

const singularByPlural = new Map<string, string>([
  ...regularPlurals
    .trim()
    .split(/\s+/)
    .map((plural): [string, string] => [plural, plural.slice(0, -1)]),
  ...Object.entries({
    copies: 'copy',
    entries: 'entry',
    are: 'is',
    were: 'was',
    have: 'has',
    remain: 'remains',
    stay: 'stays',
    hang: 'hangs',
    move: 'moves',
    migrate: 'migrates',
    caracteres: 'carácter',
    clústeres: 'clúster',
    comprobaciones: 'comprobación',
    contenedores: 'contenedor',
    errores: 'error',
    lecciones: 'lección',
    monitores: 'monitor',
    veces: 'vez',
    volúmenes: 'volumen',
    imágenes: 'imagen',
    están: 'está',
    fallaron: 'falló',
    migran: 'migra',
    pasan: 'pasa',
    quedan: 'queda',
    son: 'es',
    tienen: 'tiene',
  }),
])

/** They may stand between a number and the words that agree with it: `1 more HA group`. */
const invariableWords = new Set(['more', 'open', 'other', 'recent', 'HA', 'ISO', 'Ceph', 'VM', 'OSD', 'no', 'se'])

/** The template with the singular after each place whose value is 1. Values themselves are never changed. */
export function agreeWithCounts(template: string, values: Readonly<Record<string, unknown>>): string {
  return template.replace(/\{(\w+)\}((?: \p{L}+)+)/gu, (match, key: string, following: string) =>
    values[key] === 1 ? `{${key}} ${toSingular(following.trimStart())}` : match,
  )
}

/** Stops at the first word that does not depend on the number. */
function toSingular(phrase: string): string {
  const words = phrase.split(' ')
  for (const [index, word] of words.entries()) {
    const singular = singularByPlural.get(word)
    if (singular !== undefined) words[index] = singular
    else if (!invariableWords.has(word)) break
  }
  return words.join(' ')
}
