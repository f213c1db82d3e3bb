/**
 * Converts a text template to the singular when a count is 1, so that each text only needs a plural form.
 *
 * For example, `{count} steps are not possible` becomes `{count} step is not possible`. This works from lists of
 * English and Spanish words, so add an entry here when a text counts a new noun.
 */

/** Words whose singular is formed by dropping the final `s`. */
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

/** Words that may come between a number and its noun without changing, as in `1 more HA group`. */
const invariableWords = new Set(['more', 'open', 'other', 'recent', 'HA', 'ISO', 'Ceph', 'VM', 'OSD', 'no', 'se'])

/**
 * Returns the template with the words after each placeholder in the singular if that placeholder's value is 1. The
 * placeholders themselves are left as they are.
 */
export function agreeWithCounts(template: string, values: Readonly<Record<string, unknown>>): string {
  // Match each placeholder together with the run of words that follows it.
  return template.replace(/\{(\w+)\}((?: \p{L}+)+)/gu, (match, key: string, following: string) =>
    values[key] === 1 ? `{${key}} ${toSingular(following.trimStart())}` : match,
  )
}

/**
 * Converts the leading words of a phrase to the singular. Stops at the first word that is neither a known plural nor in
 * `invariableWords`.
 */
function toSingular(phrase: string): string {
  const words = phrase.split(' ')
  for (const [index, word] of words.entries()) {
    const singular = singularByPlural.get(word)
    if (singular !== undefined) words[index] = singular
    else if (!invariableWords.has(word)) break
  }
  return words.join(' ')
}
