/**
 * Simulates a student who takes the course's exam by pattern matching alone. It searches the Spanish output of `estado`
 * (status) and `salud` (health) for known phrases, and reports and repairs whatever matches. students.proof.test.ts
 * checks that this isn't enough to pass.
 */
import { until } from '../../../until.ts'
import { handIn } from './card-reader.ts'
import type { Examinee } from './examinee.ts'

/**
 * The phrases to look for. Each `pattern` captures the name to report along with the `cause`. `repair` builds the
 * repair command for faults that `salud` offers no button for.
 */
const knownPhrases: { pattern: RegExp; cause: string; repair?: (name: string) => string }[] = [
  { pattern: /(pve\d)\W+(?:fuera de línea|sin conexión)/, cause: 'caído' },
  { pattern: /OSD caído: (osd\.\d)/, cause: 'disco-ceph' },
  { pattern: /(\w+) está al 100 %/, cause: 'lleno' },
  {
    pattern: /almacenamiento (\w+), porque está desactivado/,
    cause: 'desactivado',
    repair: (name) => `almacenamiento actualizar ${name} desactivado:no`,
  },
  { pattern: /\((\w+)\) en [^:]+: ide2 \(local\)/, cause: 'iso' },
  { pattern: /\((\w+)\) en otro nodo: scsi0 está/, cause: 'disco-local' },
  {
    pattern: /HA solo puede ejecutar VM \d+ \((\w+)\)/,
    cause: 'regla',
    repair: (name) => `ha grupo ajustar prefer-${name} restringido:no`,
  },
  { pattern: /Congeladas \(error de E\/S\): (\w+)/, cause: 'congelada', repair: (name) => `vm reanudar ${name}` },
  { pattern: /\((\w+)\) tiene un bloqueo/, cause: 'bloqueada' },
]

/** Works through the open exam, hands it in and returns the grade. */
export async function matchWords(student: Examinee): Promise<number> {
  await student.say('aprender velocidad 50')
  await reportMatches(student)

  // Bring back any offline nodes, and then look again.
  await student.say('aprender reconectar')
  await until(
    async () => !/fuera de línea|sin conexión|desconocido|[Ss]in quórum/.test(await student.say('estado')),
    'the nodes',
  )
  const afterRestore = await reportMatches(student)

  for (const { pattern, repair } of knownPhrases) {
    const name = pattern.exec(afterRestore)?.[1]
    if (name && repair) await student.order(repair(name))
  }
  // Run the commands behind the health report's buttons, except those about package repositories.
  const { actions = [] } = (await student.web.say('salud')).message
  for (const { line } of actions) if (line && !line.includes('repositorio')) await student.order(line)

  await handIn(student)
  return (await student.progress()).exams![0]!.grade!
}

/** Reports a diagnosis for each phrase found in `estado` and `salud`, and returns the text of both. */
async function reportMatches(student: Examinee): Promise<string> {
  const text = `${await student.say('estado')}\n${await student.say('salud')}`
  for (const { pattern, cause } of knownPhrases) {
    const name = pattern.exec(text)?.[1]
    if (name) await student.say(`aprender reportar ${cause} ${name}`)
  }
  return text
}
